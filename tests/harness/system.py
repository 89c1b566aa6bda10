"""What every launcher needs of the machine: folders, free ports, and a process's memory."""

import atexit
import contextlib
import os
import pathlib
import socket

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
BIN = pathlib.Path(os.environ.get("PANDO_BIN", ROOT / "build" / "release" / "bin"))

SANITIZED = "SANITIZER" in os.environ  # set by scripts/sanitize


def clean_environment():
    """Returns the environment without the variables that set options of servers and clients.

    The size of log segments is kept. Each new server writes two segments of zeros, so ctest makes
    them small: otherwise hundreds of servers would keep the disk busy for minutes."""
    return {name: value for name, value in os.environ.items()
            if not name.startswith("PANDO_") or name == "PANDO_WAL_SEGMENT_BYTES"}


def hold_port(port=0):
    """Reserves the port, or any free one for 0, until this process ends, and returns it.

    Its socket is bound but does not listen, so that a server with SO_REUSEADDR can."""
    holder = socket.socket()
    try:
        holder.bind(("127.0.0.1", port))
    except (OSError, OverflowError):
        holder.close()
        raise
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    atexit.register(holder.close)
    return holder.getsockname()[1]


def free_ports(count):
    return [hold_port() for _ in range(count)]


def free_base_port(count=4):
    """Returns the first of `count` consecutive free ports."""
    while True:
        base = hold_port()
        with contextlib.suppress(OSError, OverflowError):
            for port in range(base + 1, base + count):
                hold_port(port)
            return base


def resident_bytes(pid, of="VmRSS"):
    """0 under a sanitizer, whose shadow memory and quarantine would hide the server's own use."""
    if SANITIZED:
        return 0
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return int(status.split(f"{of}:")[1].split()[0]) * 1024
