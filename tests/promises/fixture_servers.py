"""The fixtures' archives, and their servers. The ports are fixed, because a data directory has the
addresses of all members."""

import contextlib
import pathlib
import socket
import tarfile

import harness
from contents import flags

FIXTURES = pathlib.Path(__file__).parent / "fixtures"
FIRST_PORT = 17400


def pack(top, archive):
    """Writes a new archive of all that is in the folder `top`, except the servers' logs."""
    with tarfile.open(archive, "x:xz") as tar:
        for file in sorted(top.rglob("*")):
            if not file.name.startswith("pandod-"):
                tar.add(file, file.relative_to(top), recursive=False)


def unpack(name, top):
    """Unpacks the archive `name` of FIXTURES into the folder `top`, and returns that folder."""
    with tarfile.open(FIXTURES / name) as tar:
        tar.extractall(top)
    return top


def takes(lock):
    """Only one socket in a network namespace can have this name."""
    try:
        lock.bind("\0pando-fixture-ports")
    except OSError:
        return False
    return True


@contextlib.contextmanager
def fixed_ports():
    """Keeps all other tests away from the ports of the fixtures."""
    with socket.socket(socket.AF_UNIX) as lock:
        harness.wait_until(lambda: takes(lock), "another test frees the ports", deadline_s=300)
        yield


@contextlib.contextmanager
def prepared(folder, count, **others):
    """Yields servers 1 to `count` on the data directories 1, 2, … in `folder`, without starting
    them."""
    ports = {i: [FIRST_PORT + 10 * i + offset for offset in range(4)] for i in range(1, count + 1)}
    members = ",".join(f"{i}=127.0.0.1:{own[1]}" for i, own in ports.items())
    servers = [harness.Server(folder, *flags(initial_cluster=members, **others), server_id=i,
                              data_dir=folder / str(i), ports=own) for i, own in ports.items()]
    with fixed_ports(), contextlib.ExitStack() as stack:
        for server in servers:
            stack.callback(server.close)
        yield servers


def start(servers):
    for server in servers:
        server.spawn()
    for server in servers:
        server.wait_ready()


@contextlib.contextmanager
def running(folder, count, **others):
    """Is `prepared`, with servers that are ready."""
    with prepared(folder, count, **others) as servers:
        start(servers)
        yield servers
