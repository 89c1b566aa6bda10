"""What all tests and benchmarks in Python share. `scripts/python FILE` runs one that imports it.

    import harness                      servers and ensembles of Pando, its CLI, ports and waits
    from harness import servers         Pando, ZooKeeper and etcd behind one interface
    from harness import replacement     machines on which ZooKeeper and Pando replace each other
    from harness import careless        the rules of the tests that play a careless operator
    from harness import proxies         TCP proxies that inject faults
    from harness import own_network     a network namespace for one test, and narrow links in it
    from harness import reverse_proxies HAProxy and nginx
    from harness import certs           a certificate authority
    from harness import initialized     a server as `pando init` sets it up
    from harness import zookeeper_client, http2, protobuf
                                        clients that share no code with the server's codecs
"""

from .pando import (PANDO, PANDOD, START_S, STOP_S, Ensemble, Server, TestCase, Watcher, bench,
                    bench_command)
from .proxies import SilentListener
from .system import (BIN, ROOT, SANITIZED, Lines, clean_environment, free_base_port, free_ports,
                     hold_port, resident_bytes, wait_until)

__all__ = [
    "BIN", "PANDO", "PANDOD", "ROOT", "SANITIZED", "START_S", "STOP_S", "Ensemble", "Lines",
    "Server", "SilentListener", "TestCase", "Watcher", "bench", "bench_command",
    "clean_environment", "free_base_port", "free_ports", "hold_port", "resident_bytes",
    "wait_until",
]
