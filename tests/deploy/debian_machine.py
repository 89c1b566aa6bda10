"""A Debian 12 with Pando's package, which runs under a real systemd in systemd-nspawn. It has a
network namespace of its own, without a way out. All of this needs root."""

import contextlib
import os
import pathlib
import shutil
import subprocess

import harness

# These would change the kernel that the container shares with this machine, or need a terminal.
MASKED_UNITS = ["systemd-binfmt.service", "proc-sys-fs-binfmt_misc.automount",
                "systemd-sysctl.service", "systemd-modules-load.service", "console-getty.service"]


def install_system(root, *packages):
    subprocess.run([harness.ROOT / "scripts/debian-base", root], check=True)
    (package,) = harness.ROOT.glob("build/package/pando_*.deb")
    shutil.copy(package, root / "pando.deb")
    subprocess.run(["unshare", "--mount", "chroot", root, "sh", "-ec", r"""
        mount -t proc proc /proc
        printf '#!/bin/sh\nexit 101\n' | install -m 755 /dev/stdin /usr/sbin/policy-rc.d
        mkdir -p /usr/share/man/man1
        apt-get update -qq
        DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends \
          systemd systemd-sysv /pando.deb "$@"
        rm /usr/sbin/policy-rc.d""", "sh", *packages], check=True, stdout=subprocess.DEVNULL)


@contextlib.contextmanager
def control_groups(name):
    """Yields a new group below that of this process, in each hierarchy that systemd uses. Two
    systems in one group would take each other's services for their own."""
    own = dict(line.split(":", 2)[1:]
               for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    mounts = {"": "", "unified": "", "systemd": "name=systemd"}
    groups = [pathlib.Path(f"/sys/fs/cgroup/{mount}{own[hierarchy]}/{name}")
              for mount, hierarchy in mounts.items()
              if os.path.exists(f"/sys/fs/cgroup/{mount}/cgroup.procs")]
    try:
        for group in groups:
            group.mkdir()
        yield groups
    finally:
        for group in groups:
            for folder, _, _ in os.walk(group, topdown=False):
                os.rmdir(folder)


class Machine:
    """A subclass sets `root` to a folder that install_system has filled."""

    root = None
    systemd = None  # its process id, once it has booted

    @contextlib.contextmanager
    def booted(self):
        name = f"pando-{os.getpid()}-{self.root.name}"
        # With a /run of its own, systemd-nspawn leaves nothing behind on this machine.
        prepare = """for group in $0; do echo $$ >"$group/cgroup.procs"; done
                     mount -t tmpfs tmpfs /run && exec "$@" """
        with control_groups(name) as groups, subprocess.Popen(
                ["unshare", "--mount", "sh", "-ec", prepare, " ".join(map(str, groups)),
                 "systemd-nspawn", "--quiet", f"--directory={self.root}", "--register=no",
                 f"--machine={name}", "--keep-unit",
                 "--private-network", "--console=pipe", "--resolv-conf=off", "--link-journal=no",
                 "--boot", *(f"systemd.mask={unit}" for unit in MASKED_UNITS)],
                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as nspawn:
            def find_systemd():
                assert nspawn.poll() is None, "systemd-nspawn has ended"
                children = pathlib.Path(f"/proc/{nspawn.pid}/task/{nspawn.pid}/children")
                return next((pid for pid in children.read_text().split()
                             if os.path.exists(f"/proc/{pid}/root/run/systemd/private")), None)

            try:
                self.systemd = harness.wait_until(find_systemd, "systemd")
                self.shell("systemctl is-system-running --wait")
                yield self
            finally:
                nspawn.terminate()

    def shell(self, script):
        return subprocess.run(
            ["nsenter", "--all", f"--target={self.systemd}", "bash", "-ec", f"cd; {script}"],
            env={"PATH": "/usr/sbin:/usr/bin", "HOME": "/root"}, stdin=subprocess.DEVNULL,
            capture_output=True, text=True, timeout=300, check=False)

    def output(self, script):
        done = self.shell(script)
        assert done.returncode == 0, f"{script}: {done.stdout}{done.stderr}"
        return done.stdout.strip()

    def wait_for(self, script):
        try:
            harness.wait_until(lambda: self.shell(script).returncode == 0, script)
        except AssertionError as error:
            last, log = self.shell(script), self.output("journalctl --lines=30 --output=cat")
            raise AssertionError(f"{error}\n{last.stdout}{last.stderr}{log}") from None

    def state(self, unit):
        return self.output(f"systemctl show --value --property=ActiveState {unit}")
