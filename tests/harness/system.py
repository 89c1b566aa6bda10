"""What every launcher needs of the machine: folders, free ports, and a process's memory."""

import atexit
import contextlib
import os
import pathlib
import socket
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
BIN = pathlib.Path(os.environ.get("PANDO_BIN", ROOT / "build" / "release" / "bin"))

SANITIZED = "SANITIZER" in os.environ  # set by scripts/sanitize


def clean_environment():
    """Returns the environment without the variables that set options of servers and clients.

    It also leaves out MAKEFLAGS, through which a `make` in a test would get the ARGS of the `make`
    that runs the test.

    The size of log segments is kept. Each new server writes two segments of zeros, so ctest makes
    them small: otherwise hundreds of servers would keep the disk busy for minutes."""
    return {name: value for name, value in os.environ.items()
            if not name.startswith(("PANDO_", "MAKEFLAGS")) or name == "PANDO_WAL_SEGMENT_BYTES"}


def _hold_ports(count):
    """Reserves `count` consecutive ports until this process ends, and returns the first. If one of
    them is taken, it reserves none and raises an error.

    Each socket is bound but does not listen, so that a server with SO_REUSEADDR can."""
    with contextlib.ExitStack() as holders:
        first = 0
        for offset in range(count):
            holder = holders.enter_context(socket.socket())
            holder.bind(("127.0.0.1", first + offset))
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            first = first or holder.getsockname()[1]
        atexit.register(holders.pop_all().close)
    return first


def hold_port():
    """Reserves a free port until this process ends, and returns it."""
    return _hold_ports(1)


def free_ports(count):
    return [hold_port() for _ in range(count)]


def free_base_port(count=4):
    """Returns the first of `count` consecutive free ports. After a test with thousands of
    connections, there may be none for up to a minute."""
    while True:
        with contextlib.suppress(OSError, OverflowError):
            return _hold_ports(count)
        time.sleep(0.001)


def resident_bytes(pid, of="VmRSS"):
    """0 under a sanitizer, whose shadow memory and quarantine would hide the server's own use."""
    if SANITIZED:
        return 0
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(status.split(f"{of}:")[1].split()[0]) * 1024
