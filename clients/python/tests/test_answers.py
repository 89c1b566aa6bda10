"""What a call returns with success is what happened, and a watch follows or says that it cannot."""

from __future__ import annotations

import asyncio
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from conftest import PATIENCE, Connect, describe, eventually
from ensemble import Ensemble

import pando
from pando._calls import Calls
from pando.v1 import tree_pb2 as tree

OPEN, HIDDEN = "world:anyone:cdrwa", "world:anyone:cdwa"
PAGE_SIZE = 10_000


@pytest.mark.parametrize("size", [10, 300 << 10])
def test_response_lost(ensemble: Ensemble, connect: Connect, root: str, size: int) -> None:
    front, job, data = ensemble.front(1), f"{root}/job", b"x" * size
    session, other = connect(front, session_timeout=60), connect()
    session.create(job, data)
    other.sync()
    ensemble.fault("mute", front)
    with ThreadPoolExecutor() as pool:
        taken = pool.submit(session.transaction().get(job).delete(job).commit, timeout=PATIENCE)
        eventually(lambda: not other.exists(job))
        ensemble.fault("cut", front)
    if size == 10:
        assert taken.result().results[0].get.data == data
        return
    with pytest.raises(pando.ResponseLostError, match="was applied") as lost:
        taken.result()
    assert lost.value.maybe_applied
    assert not lost.value.retriable
    assert session.put(job, data).stat.version == 0


@pytest.mark.parametrize("is_compacted", [False, True])
def test_list_of_one_revision(
    ensemble: Ensemble, connect: Connect, monkeypatch: pytest.MonkeyPatch, is_compacted: bool
) -> None:
    front, direct = ensemble.forgetful()
    session = connect(direct, session_timeout=60, operation_timeout=600)
    names = [f"m{number:05}" for number in range(PAGE_SIZE + 1)]
    session.create("/list")
    for created in [session.submit(tree.CreateRequest(path=f"/list/{name}")) for name in names]:
        created.result()
    first_pages: list[bool] = []

    async def rename_after_the_first_page(calls: Calls, request: Any, *more: Any) -> Any:
        if isinstance(request, tree.ListRequest):
            first_pages.append(not request.page_token)
            if first_pages == [True, False]:
                session.transaction().delete(f"/list/{names[0]}").create("/list/z").commit()
                if is_compacted:
                    ensemble.fault("compact", front)
        return await ask(calls, request, *more)

    ask = Calls._ask
    monkeypatch.setattr(Calls, "_ask", rename_after_the_first_page)
    listed = [entry.name for entry in session.children("/list")]
    assert listed == ([*names[1:], "z"] if is_compacted else names)
    assert first_pages == [True, False] * (2 if is_compacted else 1)


def test_read_without_leader(ensemble: Ensemble, connect: Connect, root: str) -> None:
    own, other = ensemble.followers()
    session = connect(ensemble.endpoint(own), session_timeout=60)
    session.sync()
    ensemble.kill(ensemble.leader())
    ensemble.kill(other)

    def fails(read: Any, path: str) -> bool:
        try:
            read(path, timeout=1)
        except pando.TimedOutError:
            return True
        return False

    eventually(lambda: fails(session.leader, root))
    for read in (session.walk, session.get, session.exists, session.children):
        assert fails(read, root)
    ensemble.heal()
    assert session.leader(root, timeout=PATIENCE) is None


def test_hidden_node(connect: Connect, root: str) -> None:
    session, path = connect(), f"{root}/db"
    session.create(path, "one")
    watch, cache = session.watch(pando.watch_node(path)), session.cache(root)
    changes = cache.changes()

    session.set_acl(path, HIDDEN)
    assert cache.stale or cache.get(path) is None
    with pytest.raises(pando.PermissionDeniedError):
        watch.get(PATIENCE)
    with pytest.raises(pando.PermissionDeniedError):
        session.watch(pando.watch_node(path))
    with pytest.raises(pando.PermissionDeniedError):
        session.cache(path)
    change = changes.get(PATIENCE)
    assert (change.kind, change.path, cache.error) == (pando.ChangeKind.DELETED, path, None)
    eventually(lambda: not cache.stale)

    session.set(path, "two")
    session.set_acl(path, OPEN)
    assert changes.get(PATIENCE).kind is pando.ChangeKind.CREATED
    assert [node.data for node in cache.snapshot().nodes.values()] == [b"", b"two"]

    session.set_acl(root, HIDDEN)
    assert isinstance(eventually(lambda: cache.error), pando.PermissionDeniedError)
    assert cache.stale
    session.set_acl(root, OPEN)
    eventually(lambda: cache.error is None and not cache.stale)


def test_own_nodes_may_be_hidden(connect: Connect, root: str) -> None:
    session, other = connect(), connect()
    registration = session.register(f"{root}/member", acl=HIDDEN)
    lock = session.lock(f"{root}/lock")
    session.set_acl(lock.ownership_path, HIDDEN)
    session.sync()
    assert (lock.held, registration.registered) == (True, True)
    other.delete(lock.ownership_path)
    assert lock.lost.wait(PATIENCE)
    other.delete(registration.path)
    eventually(lambda: other.children(root, prefix="member"))


def test_hidden_place(connect: Connect, root: str) -> None:
    session, other = connect(), connect()
    held = other.lock(root)
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(session.lock, root, timeout=PATIENCE)
        (place,) = eventually(lambda: describe(other, root).waiting)
        other.set_acl(place.ownership_path, HIDDEN)
        held.release()
        lock = waiting.result()
    assert (lock.held, lock.fencing_token) == (True, place.fencing_token)
    other.delete(lock.ownership_path)
    assert lock.lost.wait(PATIENCE)


@pytest.mark.parametrize("acl", [OPEN, HIDDEN])
def test_register_behind_hidden_node(connect: Connect, root: str, acl: str) -> None:
    session, other, path = connect(), connect(), f"{root}/member"
    other.create(path, ephemeral=True, acl=HIDDEN)
    session.sync()
    with pytest.raises(pando.NodeExistsError):
        session.register(path)
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(session.register, path, acl=acl, wait=True, timeout=PATIENCE)
        with pytest.raises(TimeoutError):
            waiting.result(0.5)
        other.delete(path)
    registration = waiting.result()
    assert registration.registered
    # It comes to rest, although it may not see its own node.
    version = session.get(root).stat.children_version
    time.sleep(0.5)
    assert session.get(root).stat.children_version == version

    other.transaction().delete(path).create(path, acl=HIDDEN).commit()
    eventually(lambda: not registration.registered)
    assert registration.error is None
    other.delete(path)
    eventually(lambda: registration.registered)


@pytest.mark.parametrize("mode", [{}, {"shared": True}, {"permits": 2}])
def test_false_guard(connect: Connect, root: str, mode: dict[str, Any]) -> None:
    session = connect()
    lock = session.lock(f"{root}/lock", **mode)

    def write() -> pando.Transaction:
        return session.transaction().when(lock.guard).set(root, "late")

    assert not write().when_version(root, 7).commit().compared_true
    lock.release()
    for transaction in (write(), write().when_version(root, 0), write().when_version(root, 7)):
        with pytest.raises(pando.CompareFailedError):
            transaction.commit()
    assert not write().otherwise().get(root).commit().compared_true
    assert session.get(root).stat.version == 0


def test_a_false_guard_fails_an_asyncio_commit(ensemble: Ensemble, root: str) -> None:
    async def main() -> None:
        async with pando.aio.connect(ensemble.endpoints) as session:
            async with session.lock(f"{root}/lock") as lock:
                mixed = session.transaction().when(lock.guard).when_missing(root)
                assert not (await mixed.commit()).compared_true
            for transaction in (mixed, session.transaction().when(lock.guard)):
                with pytest.raises(pando.CompareFailedError):
                    await transaction.commit()

    asyncio.run(main())
