"""TreeCache, and the feed of its changes."""

from __future__ import annotations

import queue
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import PATIENCE, Connect, eventually, lose
from ensemble import Ensemble

import pando
from pando.changes import CHANGES_MAX


def assert_equals_the_tree(cache: pando.TreeCache, session: pando.Session) -> None:
    entries = session.walk(cache.path)[1]
    assert {e.path: (e.data, e.HasField("data"), e.stat.modify_revision) for e in entries} == {
        path: (node.data, node.has_data, node.modify_revision)
        for path, node in cache.snapshot().nodes.items()
    }
    for entry in entries:
        assert cache.children(entry.path) == [child.name for child in session.children(entry.path)]


def next_changes(changes: pando.Changes, count: int) -> list[str]:
    taken = [changes.get(PATIENCE) for _ in range(count)]
    return [f"{change.kind.name} {change.name}" for change in taken]


def test_tree_cache(connect: Connect, root: str) -> None:
    session, writer = connect(), connect()
    session.transaction().create(f"{root}/a", "0").create(f"{root}/b", "0").commit()
    cache = session.cache(root)
    assert_equals_the_tree(cache, session)

    heard: queue.Queue[tuple[bytes, bytes]] = queue.Queue()
    unblocked = threading.Event()

    def listener(change: pando.Change) -> None:
        if change.name == "a" and change.old and change.new:
            assert session.exists(change.path)
            heard.put((change.old.data, change.new.data))
            raise ZeroDivisionError

    listening = cache.listen(listener)
    cache.listen(lambda _: unblocked.wait())

    def write() -> None:
        for i in range(1, 51):
            writer.transaction().set(f"{root}/a", str(i)).set(f"{root}/b", str(i)).commit()

    with ThreadPoolExecutor(1) as pool:
        writing = pool.submit(write)
        while not writing.done():
            session.exists(root)
            nodes = cache.snapshot().nodes
            assert nodes[f"{root}/a"].data == nodes[f"{root}/b"].data
    assert [heard.get(timeout=PATIENCE) for _ in range(50)] == [
        (b"%d" % i, b"%d" % (i + 1)) for i in range(50)
    ]
    listening.close()

    generator = random.Random(1)
    for step in range(60):
        path = root + "".join(generator.choices(["/x", "/y"], k=generator.randint(1, 3)))
        if cache.get(path) is None:
            revision = session.create(path, create_parents=True).header.revision
        elif step % 3 == 0:
            revision = session.delete(path, recursive=True).header.revision
        elif step % 3 == 1:
            revision = session.set(path, str(step)).header.revision
        else:
            twice = session.transaction().set_acl(path, "world:anyone:cdrwa")
            revision = twice.set_acl(path, "world:anyone:cdrwa").commit().header.revision
        assert cache.revision == revision
    assert_equals_the_tree(cache, session)

    changes = cache.changes(initial=True)
    cache.close()
    assert {change.path for change in changes} == cache.snapshot().nodes.keys()
    session.create(f"{root}/late")
    assert cache.get(f"{root}/late") is None
    unblocked.set()


@pytest.mark.parametrize("cause", ["compacted", "lost"])
def test_tree_cache_recovers(ensemble: Ensemble, connect: Connect, cause: str) -> None:
    front, direct = ensemble.forgetful()
    session = connect([front], session_timeout=3 if cause == "lost" else 120)
    other = connect([direct])
    for name in ("changed", "deleted", "kept", "replaced"):
        other.create(f"/tree/{name}", "old", create_parents=True)
    cache = session.cache("/tree")
    changes = cache.changes()
    ensemble.fault("silence", front)
    other.set("/tree/changed", "between")
    other.set("/tree/changed", "new")
    other.delete("/tree/deleted")
    other.delete("/tree/replaced")
    other.create("/tree/replaced", "old")
    other.create("/tree/created")
    if cause == "lost":
        lose(ensemble, front, session)
    else:
        ensemble.fault("compact", front)
    ensemble.fault("cut", front)
    assert next_changes(changes, 5) == [
        "DELETED replaced",
        "DELETED deleted",
        "CHANGED changed",
        "CREATED created",
        "CREATED replaced",
    ]
    assert_equals_the_tree(cache, other)
    other.delete("/tree/kept")
    assert next_changes(changes, 1) == ["DELETED kept"]


def test_a_cache_reports_that_it_may_not_read(
    ensemble: Ensemble, connect: Connect, root: str
) -> None:
    front = ensemble.front(1)
    session, other = connect([front], session_timeout=3), connect()
    cache = session.cache(root)
    changes = cache.changes()
    lose(ensemble, front, session)
    other.set_acl(root, "world:anyone:a")
    with pytest.raises(pando.PermissionDeniedError):
        other.cache(root)
    ensemble.fault("cut", front)
    assert eventually(lambda: cache.error).path == root
    assert cache.stale
    other.set_acl(root, "world:anyone:cdrwa")
    other.set(root, "readable")
    assert changes.get(PATIENCE).path == root
    eventually(lambda: cache.error is None and not cache.stale)


def test_a_reader_far_behind_gets_merged_changes_that_lead_to_the_same_tree() -> None:
    generator = random.Random(2)
    changes = pando.Changes(lambda _: True)
    tree: dict[str, pando.Node] = {}
    for revision in range(3 * CHANGES_MAX):
        path = f"/{generator.randrange(20)}"
        old = tree.pop(path, None)
        if old is None or generator.random() < 0.7:
            created = old.create_revision if old else revision
            tree[path] = pando.Node(path, b"", True, 0, created, revision, 0, 0, 0)
        changes._put([pando.Change(path, old, tree.get(path))])
        assert len(changes) <= CHANGES_MAX + 1
    replayed: dict[str, pando.Node] = {}
    while len(changes):
        change = changes.get()
        assert replayed.pop(change.path, None) == change.old
        if change.new is not None:
            replayed[change.path] = change.new
    assert replayed == tree
