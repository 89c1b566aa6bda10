"""The servers of the fixtures. Their ports are fixed, because a data directory has the addresses of
all members."""

import contextlib
import socket

import harness
from contents import flags

FIRST_PORT = 17400


def takes(lock):
    """Only one socket in a network namespace can have this name."""
    try:
        lock.bind("\0pando-fixture-ports")
    except OSError:
        return False
    return True


@contextlib.contextmanager
def running(folder, count, **others):
    """Starts servers 1 to `count` on the data directories 1, 2, … in `folder`, and yields them."""
    ports = {i: [FIRST_PORT + 10 * i + offset for offset in range(4)] for i in range(1, count + 1)}
    members = ",".join(f"{i}=127.0.0.1:{own[1]}" for i, own in ports.items())
    servers = [harness.Server(folder, *flags(initial_cluster=members, **others), server_id=i,
                              data_dir=folder / str(i), ports=own) for i, own in ports.items()]
    with contextlib.ExitStack() as stack:
        lock = stack.enter_context(socket.socket(socket.AF_UNIX))
        harness.wait_until(lambda: takes(lock), "another test frees the ports", deadline_s=300)
        for server in servers:
            stack.callback(server.close)
            server.spawn()
        for server in servers:
            server.wait_ready()
        yield servers
