"""Hundreds of watchers that read a large node again at each change (two minutes).

All watchers use the leader's ZooKeeper port. A writer changes the node as soon as all have read
it. Each herd has new servers. Needs Java and Maven.
"""

import argparse
import contextlib
import os
import statistics
import struct
import time
from typing import Any, NamedTuple

from .. import herd
from .. import zookeeper_client as zk
from ..system import resident_bytes
from . import large_values, systems
from .results import Results

LAST_READER, PEAK = "until the last has read it: ms", "the server's peak: MiB"
SYSTEMS = large_values.SYSTEMS
NAME_BYTES = 96


class Herd(NamedTuple):
    name: str
    watchers: int
    opcode: int
    size: int


HERDS = (Herd("600 watchers of 900 kB", 600, zk.GET_DATA, 900_000),
         Herd("100 watchers of 3 MB", 100, zk.GET_DATA, 3_000_000),
         Herd("200 watchers of a list of 1.4 MB", 200, zk.GET_CHILDREN, 1_400_000))


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--repeat", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=5, help="of each round (default 5)")


def connect(address: str, stack: contextlib.ExitStack) -> zk.Client:
    client = zk.Client(None, port=int(address.rpartition(":")[2]))
    stack.callback(client.close)
    client.connect()
    return client


def gather(system: Any, one: Herd, stack: contextlib.ExitStack) -> list[zk.Client]:
    """Returns the writer, and after it the watchers."""
    address = system.endpoints("zookeeper")[0]
    writer = connect(address, stack)
    writer.create("/herd")
    if one.opcode == zk.GET_CHILDREN:
        for first in range(0, one.size // (NAME_BYTES + 4), 500):
            names = (f"/herd/{i:0{NAME_BYTES}}" for i in range(first, first + 500))
            for xid in [writer.ask_create(name) for name in names]:
                writer.answer(xid)
    watchers = [connect(address, stack) for _ in range(one.watchers)]
    for watcher in watchers:
        watcher.call(one.opcode, zk.text("/herd") + b"\1")
    return [writer, *watchers]


def play(clients: list[zk.Client], one: Herd, seconds: float) -> float:
    """Returns the median time from a write until the last watcher has its reply, in ms."""
    writer, *watchers = clients
    times = []
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        record = zk.text("/herd") + zk.text(os.urandom(one.size)) + struct.pack(">i", -1)
        started = time.monotonic()
        xid = (writer.ask(zk.SET_DATA, record) if one.opcode == zk.GET_DATA
               else writer.ask_create("/herd/new", flags=zk.SEQUENTIAL))
        herd.read_again(watchers, one.opcode, "/herd")
        times.append(time.monotonic() - started)
        writer.answer(xid)
    return 1_000 * statistics.median(times)


def run(options: argparse.Namespace, results: Results) -> None:
    for one in HERDS:
        with contextlib.ExitStack() as stack:
            running = (
                stack.enter_context(systems.running(systems.Pando, "--max-value-bytes=16MiB")),
                stack.enter_context(systems.running(large_values.ZooKeeper)))
            gathered = [(system, gather(system, one, stack)) for system in running]
            for system, clients in gathered * options.repeat:
                taken = play(clients, one, options.seconds)
                peak = max(resident_bytes(pid, "VmHWM") for pid in system.pids())
                results.add(one.name, {LAST_READER: taken, PEAK: peak / (1 << 20)}, system.name)
