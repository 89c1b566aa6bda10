"""A network namespace for one test, and links in it whose rate the kernel limits."""

import functools
import inspect
import os
import subprocess
import sys
import unittest
from collections.abc import Callable
from typing import Any

from . import replacement

Test = Callable[[unittest.TestCase], None]
QUEUE_BYTES = 64 << 10


def in_own_network(test: Test) -> Test:
    """Runs `test` in a process with a network of its own, where machines have private addresses."""
    @functools.wraps(test)
    def run(self: unittest.TestCase) -> None:
        if replacement.OWN_NETWORK in os.environ:
            replacement.SUBNET = "10.77.0"
            replacement.enter_own_network()
            test(self)
        elif os.geteuid() != 0:
            self.skipTest("a network of its own needs root")
        else:
            name = f"{type(self).__name__}.{test.__name__}"
            subprocess.run(["unshare", "--net", sys.executable, inspect.getfile(test), name],
                           check=True, env={**os.environ, replacement.OWN_NETWORK: "1"})

    return run


def narrow_links(ensemble: Any, bytes_per_second: int) -> None:
    """Limits what each server receives from the others together.

    A proxy would not do for this. It stops whenever the test's process does, and the servers
    rightly take that for a broken network."""
    if replacement.OWN_NETWORK not in os.environ:
        raise RuntimeError("narrow_links needs a test that is marked with @in_own_network")
    subprocess.run(["ip", "link", "set", "lo", "mtu", "1500", "gso_max_size", "16384"], check=True)
    commands = ["qdisc add dev lo root handle 1: htb"]
    for server in ensemble.servers.values():
        link = f"1:{server.id}"
        commands += [
            f"class add dev lo parent 1: classid {link} htb rate {bytes_per_second}bps "
            "burst 16k cburst 16k quantum 1514",
            f"qdisc add dev lo parent {link} bfifo limit {QUEUE_BYTES}",
            f"filter add dev lo parent 1: protocol ip u32 match ip dport {server.ports[1]} 0xffff "
            f"flowid {link}"]
    subprocess.run(["tc", "-batch", "-"], input="\n".join(commands) + "\n", text=True, check=True)
