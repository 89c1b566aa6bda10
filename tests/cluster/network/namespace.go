package network

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

const threadNamespace = "/proc/thread-self/ns/net"

// Namespace is a network namespace without a name. The kernel removes it, with its devices and
// rules, once it is closed and its processes have ended, so it cannot outlive the test. A nil
// Namespace is that of the test itself. Safe for concurrent use.
type Namespace struct{ file *os.File }

func newNamespace() (*Namespace, error) {
	n := &Namespace{}
	return n, visit(func() (err error) {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return os.NewSyscallError("unshare", err)
		}
		n.file, err = os.Open(threadNamespace)
		return err
	})
}

// Do calls `work` inside the namespace. The sockets and processes that it creates stay there.
func (n *Namespace) Do(work func() error) error {
	if n == nil {
		return work()
	}
	return visit(func() error {
		if err := enter(n.file); err != nil {
			return err
		}
		return work()
	})
}

// Dial opens a TCP connection from inside the namespace.
func (n *Namespace) Dial(address string) (connection net.Conn, err error) {
	err = n.Do(func() error {
		connection, err = net.Dial("tcp4", address)
		return err
	})
	return connection, err
}

// run runs a command inside the namespace, and gives it `input` on its standard input.
func (n *Namespace) run(input string, words ...string) error {
	return n.Do(func() error {
		command := exec.Command(words[0], words[1:]...)
		command.Stdin = strings.NewReader(input)
		if output, err := command.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", command, err, output)
		}
		return nil
	})
}

// path returns a name by which other programs can open the namespace.
func (n *Namespace) path() string { return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), n.file.Fd()) }

// visit calls `work`, which may move its thread to another namespace, and then moves the thread
// back. The thread must not end instead: that would kill the servers that it has started.
func visit(work func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	home, err := os.Open(threadNamespace)
	if err != nil {
		return err
	}
	defer home.Close()
	// In a user namespace, a thread may leave but not return. So the way back is tried first.
	if err := enter(home); err != nil {
		return fmt.Errorf("network namespaces need root: %w", err)
	}
	defer func() {
		if err := enter(home); err != nil {
			panic(err)
		}
	}()
	return work()
}

func enter(namespace *os.File) error {
	return os.NewSyscallError("setns", unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET))
}
