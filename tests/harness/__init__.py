"""What all tests and benchmarks in Python share. `scripts/python FILE` runs one that imports it.

    import harness                      servers and ensembles of Pando, its CLI, ports and waits
    from harness import servers         Pando, ZooKeeper and etcd behind one interface
    from harness import replacement     machines on which ZooKeeper and Pando replace each other
    from harness import careless        the rules of the tests that play a careless operator
    from harness import proxies         a TCP proxy that injects faults in front of one port
    from harness import partitions      a network between servers that can be cut
    from harness import own_network     a network namespace for one test, and narrow links in it
    from harness import own_process     clients that hundreds of busy threads must not hold up
    from harness import reverse_proxies HAProxy and nginx
    from harness import certs           a certificate authority
    from harness import initialized     a server as `pando init` sets it up
    from harness import zookeeper_client, http2, protobuf
                                        clients that share no code with the server's codecs
"""

from .pando import PANDO, PANDOD, Ensemble, Server, TestCase, Watcher, bench, bench_command, help_of
from .proxies import SilentListener
from .runner import floods, main, scratch_folder, smoke, timed
from .system import (BIN, ROOT, SANITIZED, clean_environment, free_base_port, free_ports, hold_port,
                     resident_bytes)
from .waiting import (BEYOND_DEADLINE_S, BOUNDS_APPLY, DEADLINE_S, Lines, poll, takes_at_most,
                      wait_until)

__all__ = [
    "BEYOND_DEADLINE_S", "BIN", "BOUNDS_APPLY", "DEADLINE_S", "PANDO", "PANDOD", "ROOT",
    "SANITIZED", "Ensemble", "Lines", "Server", "SilentListener", "TestCase", "Watcher", "bench",
    "bench_command", "clean_environment", "floods", "free_base_port", "free_ports", "help_of",
    "hold_port", "main", "poll", "resident_bytes", "scratch_folder", "smoke", "takes_at_most",
    "timed", "wait_until",
]
