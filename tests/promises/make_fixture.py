"""make_fixture.py ARCHIVE: stores data with the programs in PANDO_BIN, for stored_data_test.py.

The archive has a backup, and the data directories of one server and of three, each after a clean
stop and after kill -9. Beside each is expected.json, with what those programs have read from it.
"""

import contextlib
import json
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile

import contents
import harness
from compat.convert_fixture import ARCHIVE
from compat.random_writes import multi
from fixture_servers import pack, running
from harness import api, http2, wall_clock
from harness import zookeeper_client as zk
from harness.protobuf import field, varint
from harness.sorting_mutex import SortingMutex

FUTURE_VOTER = 9
CHECK_STAT, TRY_REMOVE = 504, 505


def found_with_a_wrong_clock(folder, count):
    """The next start then finds that the clock has stepped, and stores an offset."""
    with wall_clock.an_hour_ahead(), running(folder, count):
        pass


def write_kinds_of_version_3(server, top):
    """The programs of the first release cannot write these."""
    contents.pando(server, "create", f"{top}/imported")
    # Fields 2 to 6 of an ImportStatOperation: the versions, the next number, and the times.
    numbers = enumerate((7, 3, 40, 1_500_000_000_000, 1_600_000_000_000), start=2)
    operation = field(f"{top}/imported".encode()) + b"".join(
        varint(number << 3) + varint(value) for number, value in numbers)
    with http2.Call(server.ports[0], "/pando.v1.TreeService/Transact") as call:
        call.send(field(field(operation, 7), 3))
        call.half_close()
        assert call.read_to_end(), call.header_blocks
    with contents.superuser(server) as client:
        client.create(f"{top}/for-kafka", acl=[(31, "sasl", "kafka")])


def write_kinds_of_version_4(server, top):
    """Each session has also got the record of its client."""
    for line in ("create @/shared --max-nodes 9 --writes-per-second 1000",
                 "set @/shared --max-nodes 2", "grant @/shared sasl:gone admin",
                 "revoke @/shared sasl:gone",
                 f"grant @/shared digest:{contents.digest('owl:night')} write",
                 "create @/removed", "rm @/removed"):
        contents.pando(server, "namespace", *line.replace("@", top).split())
    server.pando("--auth=digest:owl:night", "create", f"{top}/shared/key", "hidden")
    with contextlib.closing(zk.Client(server)) as reader:
        reader.connect()
        reader.add_auth("digest", "owl:night")
        reader.get(f"{top}/shared/key")
        reader.call(zk.CLOSE)


def write_kinds_of_version_5(server):
    """The server never runs, so the membership keeps a learner that becomes a voter."""
    contents.pando(server, "member", "add", FUTURE_VOTER, "127.0.0.1:17491", "--voter")


def begin_with_zookeepers_data(folder, count):
    """The state then has the record of a move, from version 6."""
    with tempfile.TemporaryDirectory() as scratch, tarfile.open(ARCHIVE) as archive:
        archive.extractall(scratch)
        backup = f"{scratch}/moved.backup"
        subprocess.run([harness.PANDO, "snapshot", "from-zookeeper", f"{scratch}/3.4.14/data",
                        backup, "--reversible"], check=True)
        for server_id in range(1, count + 1):
            subprocess.run([harness.PANDOD, f"--id={server_id}", f"--data-dir={folder}/{server_id}",
                            f"--restore={backup}"], check=True)


def write_kinds_of_version_6(server, top):
    contents.pando(server, "finalize-move", "--enforce-quotas")
    with contents.superuser(server) as client:
        path = zk.text(client.create(f"{top}/tried")) + bytes(4)
        stat = client.call(zk.EXISTS, zk.text(f"{top}/tried") + b"\0")
        parts = (CHECK_STAT, path + stat), (TRY_REMOVE, path), (TRY_REMOVE, path)
        client.call(*multi(parts))
        assert "tried" not in client.children(top)


def write_kinds_of_version_7(server, top):
    """The ordinary child makes one of the lock's two parents persistent."""
    caller = api.Caller(server.ports[0]).with_session()
    caller.ask("LockService/Lock", name=f"{top}/locks/a")
    caller.ask("SessionService/Close")
    contents.pando(server, "create", f"{top}/locks/note")


def write_kinds_of_version_8(server, top):
    """A session deletes its own node without the permission. The flags set the lease grace."""
    owner = api.Caller(server.ports[0], user=contents.SUPERUSER).with_session()
    only_reading = [{"permissions": 1, "identity": {"scheme": "world", "id": "anyone"}}]
    owner.ask("TreeService/Create", path=f"{top}/closed/own", kind="NODE_KIND_EPHEMERAL",
              create_parents=True, acl=only_reading)
    owner.but(user="").ask("TreeService/Delete", path=f"{top}/closed/own")
    owner.ask("SessionService/Close")


def write_kinds_of_version_9(server, top):
    """A node is beyond the limits of earlier versions, and its command has format 3."""
    node = {"path": f"{top}/".ljust(4097, "p"), "data": bytes((2 << 20) + 1)}
    exists = {"path": node["path"], "subject": "COMPARE_SUBJECT_EXISTS", "number": 1,
              "relation": "COMPARE_RELATION_EQUAL"}
    api.Caller(server.ports[0], user=contents.SUPERUSER).ask(
        "TreeService/Transact", compares=[exists], then_operations=[{"set": node}],
        else_operations=[{"create": node}])


def write_kinds_of_version_11(server, top):
    """Writes a command of format 3, with less than 2 MiB of data."""
    node = {"path": f"{top}/shared", "data": bytes(20_000)}
    exists = {"path": node["path"], "subject": "COMPARE_SUBJECT_EXISTS", "number": 1,
              "relation": "COMPARE_RELATION_EQUAL"}
    api.Caller(server.ports[0], user=contents.SUPERUSER).ask(
        "TreeService/Transact", compares=[exists], then_operations=[{"set": node}],
        else_operations=[{"create": {"create_parents": True}}])


def write_kinds_of_version_12(server, top):
    """Leaves a namespace without a top node, because a member has deleted it."""
    owl = {"scheme": "digest", "id": contents.digest("owl:night")}
    api.Caller(server.ports[0], user=contents.SUPERUSER).ask(
        "NamespaceService/CreateNamespace", path=f"{top}/owned/top", members_own_top_node=True,
        members=[{"identity": owl, "role": "NAMESPACE_ROLE_WRITE"}])
    contents.pando(server, "acl", "set", f"{top}/owned", "world:anyone:r")
    for command in "create", "rm":
        server.pando("--auth=digest:owl:night", command, f"{top}/owned/top")


def write_kinds_of_version_13(server, top):
    """Leaves a place with a stand-in. The stand-in of a second place is first replaced, and then
    deleted together with that place."""
    path = f"{top}/mixed"
    first, second = (api.Caller(server.ports[0]).with_session() for _ in range(2))
    shared = {"name": path, "mode": "LOCK_MODE_SHARED", "claim_id": 1}
    place = first.ask("LockService/Lock", **shared)["ownership_path"]
    second.ask("LockService/Lock", **shared, data=b"second")
    with contextlib.closing(zk.Client(server)) as client:
        client.connect(timeout_ms=contents.SESSION_MS)
        waiter = SortingMutex(client, path, data=b"waiter")
        first.ask("TreeService/Set", path=place, data=b"first")
        first.ask("LockService/Unlock", ownership_path=place)
        assert waiter.names() == [b"second", b"waiter"]


def write_kinds_of_version_14(server, top):
    """A session has released its claim 7. The node `claims` has the session's id and token."""
    caller = api.Caller(server.ports[0]).with_session()
    caller.ask("LockService/Unlock", name=f"{top}/claims", claim_id=7,
               metadata={"pando-claim-ids": "ascending"})
    server.pando("create", f"{top}/claims", f"{caller.session} {caller.token.hex()}")


def write_kinds_of_version_15(server, top):
    """A session's request 1 has taken a job. The node `worker` has the session's id and token."""
    caller = api.Caller(server.ports[0]).with_session()
    caller.ask("TreeService/Create", path=f"{top}/job", data=b"work")
    contents.take_job(caller, f"{top}/job")
    server.pando("create", f"{top}/worker", f"{caller.session} {caller.token.hex()}")


def write_kinds_of_version_17(server):
    """Leaves the storage id of a removed learner in the membership."""
    api.Caller(server.ports[0], user=contents.SUPERUSER).ask(
        "ClusterService/AddMember", id=77, storage_id=77, addresses={"peer": "127.0.0.1:17477"})
    contents.pando(server, "member", "rm", 77)


def describe(server, folder, owners):
    """`owners` is {the top of a call of write_every_kind: its session}, the oldest first."""
    last = f"{list(owners)[-1]}/members/a"
    expected = {"owners": owners, "nodes": contents.nodes(server),
                "history": contents.history(server, "/app", last=last),
                "future_voter": FUTURE_VOTER}
    (folder / "expected.json").write_text(json.dumps(expected))


def store(top, name, count):
    clean, killed = top / f"{name}-clean", top / f"{name}-killed"
    clean.mkdir()
    begin_with_zookeepers_data(clean, count)
    found_with_a_wrong_clock(clean, count)
    with running(clean, count, zookeeper_enable="keeper", election_timeout="500ms",
                 max_value_bytes="3MiB", changes_bytes="32MiB") as servers:
        owners = {"/app/old": contents.write_every_kind(servers[0], "/app/old")}
        write_kinds_of_version_3(servers[0], "/app/old")
        write_kinds_of_version_4(servers[0], "/app/old")
        write_kinds_of_version_5(servers[0])
        write_kinds_of_version_6(servers[0], "/app/old")
        write_kinds_of_version_7(servers[0], "/app/old")
        write_kinds_of_version_8(servers[0], "/app/old")
        write_kinds_of_version_9(servers[0], "/app/old")
        write_kinds_of_version_11(servers[0], "/app/old")
        write_kinds_of_version_12(servers[0], "/app/old")
        write_kinds_of_version_13(servers[0], "/app/old")
        write_kinds_of_version_14(servers[0], "/app/old")
        write_kinds_of_version_15(servers[0], "/app/old")
        write_kinds_of_version_17(servers[0])
        for server in servers:
            harness.wait_until(lambda at=server.data_dir: list(at.glob("snapshots/*.snapshot")),
                               "a snapshot")
        assert "clock has stepped" in "".join(server.log() for server in servers)
        describe(servers[0], clean, owners)
        if count > 1:
            (top / "backup").mkdir()
            contents.pando(servers[0], "snapshot", "save", top / "backup/backup.snapshot")
            shutil.copy(clean / "expected.json", top / "backup")
        for server in servers:
            assert server.stop() == 0, server.log()

    shutil.copytree(clean, killed)
    # The new writes are only in the write-ahead log, and the third server misses them.
    with running(killed, count, store_interval="10s", snapshot_wal_bytes="1GiB",
                 zookeeper_enable="keeper", election_timeout="600ms",
                 max_value_bytes="3MiB", changes_bytes="32MiB") as servers:
        if count > 1:
            servers[2].kill()
        owners["/app/new"] = contents.write_every_kind(servers[0], "/app/new")
        write_kinds_of_version_3(servers[0], "/app/new")
        write_kinds_of_version_4(servers[0], "/app/new")
        write_kinds_of_version_6(servers[0], "/app/new")
        write_kinds_of_version_7(servers[0], "/app/new")
        write_kinds_of_version_8(servers[0], "/app/new")
        write_kinds_of_version_9(servers[0], "/app/new")
        write_kinds_of_version_11(servers[0], "/app/new")
        write_kinds_of_version_12(servers[0], "/app/new")
        write_kinds_of_version_13(servers[0], "/app/new")
        write_kinds_of_version_14(servers[0], "/app/new")
        write_kinds_of_version_15(servers[0], "/app/new")
        describe(servers[0], killed, owners)


def main(archive):
    with tempfile.TemporaryDirectory() as folder:
        top = pathlib.Path(folder)
        store(top, "single", 1)
        store(top, "ensemble", 3)
        pack(top, archive)


if __name__ == "__main__":
    main(*sys.argv[1:])
