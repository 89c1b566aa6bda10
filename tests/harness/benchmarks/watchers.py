"""What watchers cost: the writer of their node, and a server's memory (four minutes).

One client sets a node at the leader of three servers. Its watchers, on all three, are in another
process. Then a single server gets connections, and a million watches of different nodes.
"""

import argparse
import concurrent.futures
import time
from typing import Any

import harness
from harness import servers

from . import systems
from .results import EVENTS, P50, P99, RATE, Results

Report = dict[str, Any]

NAMES = {"pipeline": "Pando, Pipeline", "zookeeper": "Pando, ZooKeeper port"}
# Watches, and their connections. The first is what the others are compared with.
AUDIENCES = {"pipeline": ((1, 1), (1_000, 1_000), (1_000, 20)),
             "zookeeper": ((1, 1), (1_000, 1_000))}
RATES = {"one set after another": (), "50 sets/s": ("--rate", 50)}
WRITER = ("--nodes", 1, "--connections", 1, "--outstanding", 1, "--warmup", "200ms")
WITH_MNTR = "--zookeeper-words=srvr,mntr"
CONNECTIONS = 5_000
WATCHES = 1_000_000


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--repeat", type=int, default=5)
    parser.add_argument("--seconds", type=float, default=2)
    parser.add_argument("--only", choices=("writer", "memory"))


def watches_of(system: Any) -> int:
    """Of both ports."""
    return sum(int(server.metrics()["pando_watch_targets"]) + int(words[1])
               for server in system.ensemble.servers.values()
               for words in map(str.split, servers.four_letters(f"127.0.0.1:{server.ports[3]}",
                                                                "mntr").splitlines())
               if words[0] == "zk_watch_count")


def write(system: Any, protocol: str, audience: tuple[int, int], flags: tuple[Any, ...],
          seconds: float) -> tuple[Report, Report]:
    """The reports of the writer and of its watchers."""
    watches, connections = audience
    harness.wait_until(lambda: watches_of(system) == 0, "no watches")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        watchers = pool.submit(systems.load, system, protocol, "watch", "--listen-only",
                               "--watches", watches, "--connections", connections,
                               "--warmup", "400ms",
                               "--duration", f"{round(seconds * 1000) + 300}ms")
        harness.wait_until(lambda: watchers.done() or watches_of(system) == watches, "watches")
        writer = systems.load(system, protocol, "set", *WRITER, *flags,
                              "--duration", f"{round(seconds * 1000)}ms")
    if watchers.result()["events"] == 0:
        raise AssertionError("the watchers saw no write: is the machine busy with other work?")
    return writer, watchers.result()


def busy_node(options: argparse.Namespace, results: Results) -> None:
    with systems.running(systems.Pando, WITH_MNTR) as system, systems.awake():
        for protocol, audiences in list(AUDIENCES.items()) * options.repeat:
            for rate, flags in RATES.items():
                alone = 0.0
                for audience in audiences:
                    writer, watchers = write(system, protocol, audience, flags, options.seconds)
                    alone = alone or writer["operation_p50_ms"]
                    results.add(f"{rate}, {audience[0]:,} watches on {audience[1]:,} connections",
                                {"p50 : p50 with one watch": writer["operation_p50_ms"] / alone,
                                 P50: writer["operation_p50_ms"], P99: writer["operation_p99_ms"],
                                 RATE: writer["operations_per_second"],
                                 EVENTS: watchers["events_per_second"]}, NAMES[protocol])


def memory(protocol: str, connections: int, idle: int) -> tuple[float, float]:
    """The bytes that a new server grows by, and the seconds until it has all watches."""
    with systems.running(systems.Pando, WITH_MNTR, count=1) as system, \
            concurrent.futures.ThreadPoolExecutor() as pool:
        server = system.ensemble.leader()
        before, start = server.resident_bytes(), time.monotonic()
        load = pool.submit(systems.load, system, protocol, "watch", "--listen-only", "--timeout",
                           "60s", "--connections", connections, "--idle-watches", idle,
                           "--duration", "3s")
        harness.wait_until(lambda: load.done() or watches_of(system) == connections + idle,
                           "watches")
        seconds = time.monotonic() - start
        return load.result()["servers_resident_bytes"] - before, seconds


def run(options: argparse.Namespace, results: Results) -> None:
    if options.only != "memory":
        busy_node(options, results)
    if options.only != "writer":
        for protocol, name in NAMES.items():
            grown, _ = memory(protocol, CONNECTIONS, 0)
            results.add("a connection with one watch", {"bytes": grown / CONNECTIONS}, name)
            grown, seconds = memory(protocol, 20, WATCHES)
            results.add(f"{WATCHES:,} watches of different nodes",
                        {"bytes each": grown / WATCHES, "s to add": seconds}, name)
