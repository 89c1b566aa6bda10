"""Small volumes, which a test can fill while a server writes to them."""

import errno
import os
import subprocess


def mount(test, folder, size):
    """Mounts a volume of `size` bytes on the new `folder`, until the end of `test`."""
    folder.mkdir()
    mounted = subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", str(folder)],
                             capture_output=True, text=True)
    if mounted.returncode != 0:
        test.skipTest(f"cannot mount a tmpfs: {mounted.stderr.strip()}")
    test.addCleanup(subprocess.run, ["umount", "-l", str(folder)], check=True)


def free_bytes(folder):
    volume = os.statvfs(folder)
    return volume.f_bavail * volume.f_frsize


def fill(folder, leave=0):
    """Takes the space that is free now, except for `leave` bytes, with the file `filler`.

    It takes less if a server writes meanwhile, and leaves what a server frees meanwhile.
    """
    remaining = free_bytes(folder) - leave
    with open(folder / "filler", "ab", buffering=0) as filler:
        try:
            while (size := min(remaining, free_bytes(folder) - leave, 1 << 20)) > 0:
                remaining -= filler.write(bytes(size))
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise
