"""Starts a real ZooKeeper on the files of `pando snapshot to-zookeeper`, and compares it with the
Pando that they came from."""

import contextlib
import shutil

import harness
from compat import tree_dump
from compat.random_writes import Writer, create, create_ttl
from compat.released_zookeeper import ReleasedZooKeeper, superuser
from compat.tree_dump import buffer, call_all, number
from harness import zookeeper_client as zk

KINDS = "/kinds"
TTL_MS = 1000


def add_each_kind(writer: Writer) -> None:
    """Each of these nodes has a child or a session, without which it is deleted."""
    call_all(writer.sessions[0].client, [
        create(KINDS), create(f"{KINDS}/ephemeral", flags=zk.EPHEMERAL),
        create(f"{KINDS}/container", flags=zk.CONTAINER, opcode=zk.CREATE_CONTAINER),
        create(f"{KINDS}/container/child"),
        create_ttl(f"{KINDS}/ttl", TTL_MS), create(f"{KINDS}/ttl/child")])


def check_each_kind_ends(writer: Writer) -> None:
    owner, other = writer.sessions[0].client, writer.sessions[1].client
    call_all(owner, [(zk.DELETE, buffer(f"{KINDS}/{name}/child") + number(-1))
                     for name in ("container", "ttl")])
    owner.call(zk.CLOSE)
    harness.wait_until(lambda: not other.children(KINDS),
                       "ZooKeeper deletes the container, the TTL node and the ephemeral node")


def compare(pando: harness.Server, zookeeper: ReleasedZooKeeper, writer: Writer) -> list[str]:
    """`pando` runs, and has the sessions of `writer`. Replaces the files of `zookeeper`."""
    zookeeper.kill()
    for folder in {zookeeper.data_dir, zookeeper.log_dir}:
        shutil.rmtree(folder / "version-2")
    writer.port = pando.ports[3]
    writer.reconnect()
    add_each_kind(writer)
    with contextlib.closing(superuser(pando.ports[3])) as client:
        ours = tree_dump.as_converted(tree_dump.dump(client))
    pando.kill()
    done = pando.pando("snapshot", "to-zookeeper", pando.data_dir, zookeeper.data_dir, "--log-dir",
                       zookeeper.log_dir)
    print(f"  back: {done.stdout.split(' of revision')[0]}", flush=True)
    zookeeper.reap_interval_ms = 200
    zookeeper.start()
    writer.port = zookeeper.port
    sessions = [session.id for session in writer.sessions]
    writer.reconnect()
    if [session.id for session in writer.sessions] != sessions:
        return ["ZooKeeper refuses a session"]
    with contextlib.closing(superuser(zookeeper.port)) as old:
        found = tree_dump.differences(tree_dump.as_converted(tree_dump.dump(old)), ours)
        if old.zxid <= client.zxid:
            found.append(f"ZooKeeper's zxid {old.zxid:#x} is not above Pando's {client.zxid:#x}")
        check_each_kind_ends(writer)
        lasting = {path: node for path, node in ours.items()
                   if not path.startswith(KINDS) and node["ephemeralOwner"] != sessions[0]}
        theirs = tree_dump.count_on(old, lasting)
    pando.start()
    with contextlib.closing(superuser(pando.ports[3])) as new:
        return found + tree_dump.differences(theirs, tree_dump.count_on(new, lasting))
