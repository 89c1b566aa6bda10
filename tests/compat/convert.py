#!/usr/bin/env python3
"""Compares `pando snapshot from-zookeeper` and `to-zookeeper` with each minor release of ZooKeeper.

Each gets random writes, takes many snapshots meanwhile, and is killed twice: in the middle of a
burst, and when it is idle. After each kill, its files are converted and restored. Pando must have
every node as ZooKeeper has it after its restart, or had it before the second kill; take every
session; and give each node the same next version and sequence number. Since 3.6, the backup must
also be the same whichever snapshot the conversion starts from. Those releases then take
Pando's state back (compat/way_back.py).
"""

import argparse
import contextlib
import json
import pathlib
import random
import subprocess
import sys
import tempfile

import harness
from compat import tree_dump, way_back
from compat.random_writes import Writer
from compat.released_zookeeper import SESSION_TIMEOUT_MS, ReleasedZooKeeper, superuser
from harness import servers
from harness import zookeeper_client as zk

VERSIONS = ["3.4.14", "3.5.10", "3.6.4", "3.7.2", "3.8.4", "3.9.7", "3.10.0"]
DIFFERENCES_SHOWN = 10
PANDO_FLAGS = ["--super-digest", servers.SUPER_DIGEST]


def minor(version: str) -> int:
    return int(version.split(".")[1])


def random_server(folder: pathlib.Path, version: str, choices: random.Random) -> ReleasedZooKeeper:
    properties: dict[str, object] = {"snapCount": choices.choice([400, 1500]),
                                     "preAllocSize": choices.choice([16, 1024])}
    if minor(version) >= 6:
        properties["snapshot.compression.method"] = choices.choice(["", "gz", "snappy"])
        properties["digest.enabled"] = choices.choice(["true", "true", "true", "false"])
    myid = choices.choice([None, 0, 3, 100, 200]) if minor(version) >= 5 else None
    return ReleasedZooKeeper(folder, version, properties, myid, log_dir=choices.random() < 0.5)


def move(zookeeper: ReleasedZooKeeper, pando: harness.Server) -> str:
    """Converts, restores and starts. Returns what the conversion says."""
    backup = pando.folder / "backup"
    done = subprocess.run(zookeeper.convert_command(backup, "--keep-sessions", "-o", "json"),
                          capture_output=True, text=True, check=False)
    if done.returncode != 0 or "do not have the digest" in done.stderr:
        raise AssertionError(done.stderr)
    pando.pando("snapshot", "restore", backup, "--data-dir", pando.data_dir)
    pando.start()
    report = json.loads(done.stdout)
    return (f"{pathlib.Path(report['snapshot']).name or 'no snapshot'} and "
            f"{report['transactions']} transactions, {report['nodes']} nodes"
            f"{', digest matches' if report['digest_matches'] else ''}")


def go_back_through_snapshots(zookeeper: ReleasedZooKeeper, backup: pathlib.Path) -> list[str]:
    """Deletes all snapshots but the empty one, and converts again after each.

    That also makes ZooKeeper replay its whole log when it starts, which is exact. On a fuzzy
    snapshot, most releases can lose an ACL or set a pzxid back.
    """
    found = []
    again = backup.with_suffix(".again")
    snapshots = {int(path.suffixes[0][1:], 16): path
                 for path in zookeeper.data_dir.glob("version-2/snapshot.*")}
    for zxid in sorted(snapshots.keys() - {0}, reverse=True):
        snapshots[zxid].unlink()
        subprocess.run(zookeeper.convert_command(again, "--keep-sessions"), check=True,
                       stdout=subprocess.DEVNULL)
        if minor(zookeeper.version) >= 6 and again.read_bytes() != backup.read_bytes():
            found.append(f"the snapshot before {snapshots[zxid].name} gives another backup")
    return found


def refused_sessions(writer: Writer, pando: harness.Server) -> list[str]:
    refused = []
    for session in writer.sessions:
        with contextlib.closing(zk.Client(pando)) as client:
            answer = client.connect(session.id, session.password, session.client.zxid,
                                    SESSION_TIMEOUT_MS)
        if answer is None or answer[1:] != (session.id, session.password):
            refused.append(f"session {session.id:#x} is refused")
    return refused


def excuse_lost_pzxids(theirs: tree_dump.Tree, ours: tree_dump.Tree, closing: set[int]) -> None:
    """Before 3.6, the end of a session does not log its nodes. If a fuzzy snapshot has a parent
    from before that, and not the child, the parent's pzxid is in no file."""
    for path in theirs.keys() & ours.keys():
        if theirs[path]["pzxid"] in closing and ours[path]["pzxid"] < theirs[path]["pzxid"]:
            del theirs[path]["pzxid"]


def kill_and_compare(zookeeper: ReleasedZooKeeper, writer: Writer, folder: pathlib.Path,
                     idle: bool) -> list[str]:
    def read(port: int) -> tree_dump.Tree:
        with contextlib.closing(superuser(port)) as client:
            return tree_dump.dump(client)

    if idle:
        theirs = read(zookeeper.port)
    else:
        client, asked = writer.send_burst(300)
        for _, xid in asked[:20]:
            with contextlib.suppress(zk.Failed):
                client.answer(xid)
    zookeeper.kill()
    folder.mkdir()
    with contextlib.closing(harness.Server(folder, *PANDO_FLAGS)) as pando:
        print(f"  killed {'idle' if idle else 'busy'}: {move(zookeeper, pando)}", flush=True)
        found = go_back_through_snapshots(zookeeper, folder / "backup")
        zookeeper.start()
        if not idle:
            theirs = read(zookeeper.port)
        ours = read(pando.ports[3])
        theirs = tree_dump.as_converted(theirs)
        if minor(zookeeper.version) < 6:
            excuse_lost_pzxids(theirs, ours, writer.closing_zxids)
        found += tree_dump.differences(theirs, ours) + refused_sessions(writer, pando)
        if found or not idle:
            return found
        with contextlib.closing(superuser(zookeeper.port)) as old, \
                contextlib.closing(superuser(pando.ports[3])) as new:
            found = tree_dump.differences(tree_dump.count_on(old, theirs),
                                          tree_dump.count_on(new, theirs))
        if found or minor(zookeeper.version) < 6:
            return found
        return way_back.compare(pando, zookeeper, writer)


def run(version: str, seed: int, writes: int, folder: pathlib.Path) -> list[str]:
    zookeeper = random_server(folder / "zookeeper", version, random.Random(f"{seed} {version}"))
    try:
        zookeeper.start()
        with contextlib.closing(Writer(f"{version} {seed}", zookeeper.port,
                                       has_kinds=minor(version) >= 5)) as writer:
            writer.write(writes // 2)
            if found := kill_and_compare(zookeeper, writer, folder / "busy", idle=False):
                return found
            writer.reconnect()
            writer.write(writes // 2)
            return kill_and_compare(zookeeper, writer, folder / "idle", idle=True)
    finally:
        zookeeper.kill()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("versions", nargs="*", default=VERSIONS)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    parser.add_argument("--writes", type=int, default=10_000, help="for each version")
    arguments = parser.parse_args()
    failed = False
    for version in arguments.versions:
        print(f"ZooKeeper {version}, seed {arguments.seed}", flush=True)
        with tempfile.TemporaryDirectory(prefix="pando-convert-") as folder:
            found = run(version, arguments.seed, arguments.writes, pathlib.Path(folder))
        for line in found[:DIFFERENCES_SHOWN]:
            print(f"  {line}")
        print(f"  {len(found)} differences", flush=True)
        failed |= bool(found)
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
