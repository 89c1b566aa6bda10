package ensemble

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// The ioctl EXT4_IOC_SHUTDOWN, and its flag to write neither data nor the journal any more.
const (
	ext4Shutdown   = 0x8004587d
	ext4NoLogFlush = 2
)

// MountLoopDisks gives each member an ext4 on a loop device for its data. It requires root. Call it
// before the members are started for the first time.
func (e *Ensemble) MountLoopDisks() error {
	for _, member := range e.Members {
		disk := filepath.Join(e.folder, fmt.Sprintf("disk-%d", member.ID))
		if err := os.Mkdir(disk, 0o755); err != nil {
			return err
		}
		size := fmt.Sprintf("%dk", diskBytes>>10)
		if err := execute("mkfs.ext4", "-q", "-b", "4096", disk+".img", size); err != nil {
			return err
		}
		if err := mountImage(disk); err != nil {
			return err
		}
		member.disk, member.DataDir = disk, filepath.Join(disk, "data")
	}
	return nil
}

// mountImage mounts DISK.img on DISK. The kernel frees the loop device when it is unmounted.
func mountImage(disk string) error {
	if err := execute("mount", "-o", "loop", disk+".img", disk); err != nil {
		return fmt.Errorf("loop devices need root: %w", err)
	}
	return nil
}

// CutPower stops the disks of the members at once, kills their processes, and mounts the disks
// again. What was not synced is lost. REQUIRES: MountLoopDisks.
func CutPower(members ...*Member) error {
	results := make(chan error)
	for _, member := range members {
		go func() { results <- member.cutPower() }()
	}
	var failed error
	for range members {
		failed = errors.Join(failed, <-results)
	}
	return failed
}

func (m *Member) cutPower() error {
	root, err := os.Open(m.disk)
	if err != nil {
		return err
	}
	// The disk stops first. If the process ended first, the kernel would finish its current sync.
	err = unix.IoctlSetPointerInt(int(root.Fd()), ext4Shutdown, ext4NoLogFlush)
	if err := errors.Join(os.NewSyscallError("ioctl", err), root.Close(), m.Kill()); err != nil {
		return err
	}
	// A child process has a copy of `root` from its fork to its exec, and keeps the disk busy.
	err = await(stopTimeout, "unmount "+m.disk, func() (bool, error) {
		if err := m.unmountDisk(); !errors.Is(err, unix.EBUSY) {
			return true, err
		}
		return false, nil
	})
	if err != nil {
		return err
	}
	return mountImage(m.disk)
}

func execute(program string, arguments ...string) error {
	command := exec.Command(program, arguments...)
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", command, err, output)
	}
	return nil
}
