#!/usr/bin/env python3
"""Times `pando snapshot from-zookeeper` against the start of a ZooKeeper on the same files."""

import argparse
import contextlib
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

import harness
from compat import tree_dump
from compat.random_writes import create, multi
from compat.released_zookeeper import ReleasedZooKeeper, superuser

VERSION = "3.10.0"
CHILDREN = 1000
DATA = bytes(range(100))


def fill(zookeeper: ReleasedZooKeeper, nodes: int) -> None:
    """Leaves nine tenths in a snapshot, and the rest in the log."""
    parents = nodes // CHILDREN
    for part in (range(parents * 9 // 10), range(parents * 9 // 10, parents)):
        zookeeper.start()  # takes a snapshot
        with contextlib.closing(superuser(zookeeper.port)) as client:
            for parent in part:
                paths = [f"/parent-{parent}/child-{i:010}" for i in range(CHILDREN - 1)]
                requests = [create(path, DATA) for path in [f"/parent-{parent}", *paths]]
                tree_dump.call_all(client, requests if part.start else [multi(requests)])
        zookeeper.kill()


def seconds_of(command: list[str]) -> float:
    started = time.monotonic()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return time.monotonic() - started


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=1_000_000)
    parser.add_argument("--runs", type=int, default=3)
    arguments = parser.parse_args()
    times: dict[str, list[float]] = {"conversion": [], "restore": [], "ZooKeeper's start": []}
    with tempfile.TemporaryDirectory(prefix="pando-convert-") as name:
        folder = pathlib.Path(name)
        zookeeper = ReleasedZooKeeper(folder / "zookeeper", VERSION, {"snapCount": 10**9})
        # As ZooKeeper is usually run, and with a heap that does not have to grow.
        zookeeper.java = ["java", "-Xms2g", "-Xmx2g"]
        try:
            fill(zookeeper, arguments.nodes)
            shutil.copytree(zookeeper.data_dir, folder / "files")
            for _ in range(arguments.runs):
                shutil.rmtree(zookeeper.data_dir)
                shutil.rmtree(folder / "restored", ignore_errors=True)
                shutil.copytree(folder / "files", zookeeper.data_dir)
                times["conversion"].append(seconds_of(zookeeper.convert_command(folder / "backup")))
                times["restore"].append(seconds_of(
                    [harness.PANDO, "snapshot", "restore", str(folder / "backup"), "--data-dir",
                     str(folder / "restored")]))
                started = time.monotonic()
                zookeeper.start()
                times["ZooKeeper's start"].append(time.monotonic() - started)
                zookeeper.kill()
        finally:
            zookeeper.kill()
    medians = {what: statistics.median(seconds) for what, seconds in times.items()}
    for what, seconds in times.items():
        print(f"{what}: {medians[what]:.2f} s ({min(seconds):.2f} to {max(seconds):.2f})")
    ratio = medians["conversion"] / medians["ZooKeeper's start"]
    print(f"{arguments.nodes} nodes: the conversion takes {ratio:.2f} of ZooKeeper's start")
    return int(ratio >= 1)


if __name__ == "__main__":
    sys.exit(main())
