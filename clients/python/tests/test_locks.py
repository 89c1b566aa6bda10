"""The scenarios of locks and elections."""

from __future__ import annotations

import asyncio
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from conftest import PATIENCE, Connect, describe, eventually, lose
from ensemble import Ensemble

import pando
from pando._bridge import wait_async
from pando._node_watch import NodeWatch
from pando.v1 import tree_pb2 as tree


def wait_for_queue(session: pando.Session, path: str, waiting: int) -> None:
    eventually(lambda: describe(session, path).waiting_count == waiting)


def test_lock_excludes(connect: Connect, root: str) -> None:
    first, second = connect(), connect()
    inside: list[pando.Lock] = []
    tokens: list[int] = []

    def work(session: pando.Session) -> None:
        for _ in range(10):
            with session.lock(root) as lock:
                inside.append(lock)
                tokens.append(lock.fencing_token)
                assert session.transaction().when(lock.guard).commit().compared_true
                assert inside == [lock]
                assert lock.held
                inside.clear()

    with ThreadPoolExecutor(3) as pool:
        list(pool.map(work, [first, first, second]))
    assert tokens == sorted(set(tokens))
    assert len(tokens) == 30
    lock = first.lock(root, data="ann")
    assert describe(first, root).holder.data == b"ann"
    lock.release()
    lock.release()
    with pytest.raises(pando.CompareFailedError):
        first.transaction().when(lock.guard).commit()
    assert not lock.held
    assert not lock.lost.is_set()


def test_lock_shared(connect: Connect, root: str) -> None:
    session = connect()
    readers = [session.lock(root, shared=True, timeout=0) for _ in range(2)]
    with ThreadPoolExecutor(2) as pool:
        writer = pool.submit(session.lock, root, timeout=PATIENCE)
        wait_for_queue(session, root, 1)
        later = pool.submit(session.lock, root, shared=True, timeout=PATIENCE)
        wait_for_queue(session, root, 2)
        readers[0].release()
        assert describe(session, root).waiting_count == 2
        readers[1].release()
        with writer.result():
            assert describe(session, root).waiting_count == 1
            assert not later.done()
        assert later.result().held


def test_lock_permits(connect: Connect, root: str) -> None:
    session = connect()
    holders = [session.lock(root, permits=3, timeout=0) for _ in range(3)]
    with pytest.raises(pando.TimedOutError, match=f"did not get the lock {root}"):
        session.lock(root, permits=3, timeout=0)
    for permits in (2, 0, -1):
        with pytest.raises(pando.InvalidError):
            session.lock(root, permits=permits)
    with pytest.raises(ValueError, match="not both"):
        session.lock(root, permits=3, shared=True)
    with ThreadPoolExecutor(1) as pool:
        fourth = pool.submit(session.lock, root, permits=3, timeout=PATIENCE)
        wait_for_queue(session, root, 1)
        holders[1].release()
        assert fourth.result().held


def test_lock_waits(ensemble: Ensemble, connect: Connect, root: str) -> None:
    own, other = ensemble.followers()
    holder, waiter = (
        connect(ensemble.first(other)),
        connect(ensemble.first(own), operation_timeout=1),
    )
    held = holder.lock(root)
    with ThreadPoolExecutor(1) as pool:
        try:
            waiting = pool.submit(waiter.lock, root)
            wait_for_queue(holder, root, 1)
            began = time.monotonic()
            with pytest.raises(pando.TimedOutError):
                holder.lock(root, timeout=1.2)
            assert time.monotonic() - began >= 1.2
            wait_for_queue(holder, root, 1)
            ensemble.kill(own)
            eventually(lambda: waiter.state is pando.SessionEvent.RECONNECTED)
            assert not waiting.done()
            held.release()
            assert waiting.result(PATIENCE).fencing_token > held.fencing_token
        finally:
            waiter.close()


@pytest.mark.parametrize("fault", ["no server", "silent", "no leader"])
def test_lock_busy(ensemble: Ensemble, connect: Connect, root: str, fault: str) -> None:
    front = ensemble.front(1)
    session = connect(front, session_timeout=30, operation_timeout=2)
    attempts = [
        (take, timeout) for take in (session.lock, session.campaign) for timeout in (0, 0.3)
    ]
    with connect().lock(root):
        for take, timeout in attempts:
            with pytest.raises(pando.LockBusyError, match=root) as busy:
                take(root, timeout=timeout)
            assert isinstance(busy.value, pando.TimedOutError)
            assert (busy.value.reason, busy.value.metadata["busy"]) == ("TIMEOUT", "true")
    if fault == "silent":
        ensemble.fault("silence", front)
    for server in {"no server": [1], "silent": [], "no leader": [2, 3]}[fault]:
        ensemble.kill(server)
    for take, timeout in attempts:
        with pytest.raises(pando.UnavailableError, match=front) as outage:
            take(root, timeout=timeout)
        assert not isinstance(outage.value, TimeoutError)


def test_lock_behind_nginx(ensemble: Ensemble, connect: Connect, root: str) -> None:
    proxy = ensemble.other("nginx")
    holder, waiter = (connect(proxy, session_timeout=30) for _ in range(2))
    held, watch = holder.lock(f"{root}/lock"), waiter.watch(pando.watch_node(root))
    with ThreadPoolExecutor(1) as pool, waiter:
        waiting = pool.submit(waiter.lock, f"{root}/lock")
        wait_for_queue(holder, f"{root}/lock", 1)
        for server in (1, 2, 3):
            ensemble.kill(server)
            holder.set(root, str(server), timeout=PATIENCE)
            ensemble.start(server)
            assert held.held
            assert not waiting.done()
        held.release()
        assert waiting.result(PATIENCE).fencing_token > held.fencing_token
        assert [watch.get(PATIENCE).data for _ in range(3)] == [b"1", b"2", b"3"]
        assert not held.lost.is_set()


def test_a_wait_whose_place_is_deleted_takes_a_new_one(connect: Connect, root: str) -> None:
    session = connect()
    held = session.lock(root)
    with ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(session.lock, root, timeout=PATIENCE)
        place = eventually(lambda: describe(session, root).waiting)[0].ownership_path
        session.delete(place)
        held.release()
        assert waiting.result().ownership_path != place
        assert waiting.result().held


def test_a_place_that_is_deleted_before_it_is_watched_is_taken_anew(
    connect: Connect, root: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    session, deleted, open_watch = connect(), [], NodeWatch.open

    async def delete_first(node: NodeWatch, *arguments: Any, **options: Any) -> None:
        monkeypatch.undo()
        deleted.append(path := node._request.targets[0].path)
        await wait_async(session.submit(tree.DeleteRequest(path=path)))
        await open_watch(node, *arguments, **options)

    for timeout in (None, 0):
        monkeypatch.setattr(NodeWatch, "open", delete_first)
        with session.lock(root, timeout=timeout) as lock:
            assert lock.held
            assert describe(session, root).holder.ownership_path == lock.ownership_path
            assert lock.ownership_path != deleted.pop()


def test_lock_attempt_arrives_late(ensemble: Ensemble, connect: Connect, root: str) -> None:
    front = ensemble.other(f"strand 1 {root}")
    session = connect(front)
    session.lock(root).release()
    ensemble.fault("deliver", front)
    with session.lock(root, timeout=0) as lock:
        assert lock.held


def test_lock_cancelled(ensemble: Ensemble, connect: Connect, root: str) -> None:
    holder = connect()

    async def body() -> None:
        async with pando.aio.connect(ensemble.endpoints) as session:
            with holder.lock(root):
                waiting = asyncio.create_task(session.lock(root))
                await asyncio.to_thread(wait_for_queue, holder, root, 1)
                waiting.cancel()
                await asyncio.to_thread(wait_for_queue, holder, root, 0)
            # Granted, but cancelled before its task runs again: this loop is busy meanwhile.
            waiting = asyncio.create_task(session.lock(root))
            await asyncio.sleep(0)
            eventually(lambda: describe(holder, root).HasField("holder"))
            waiting.cancel()
            await asyncio.wait([waiting])
            holder.lock(root, timeout=PATIENCE).release()
            # And at every point in between.
            for step in range(30):
                waiting = asyncio.create_task(session.lock(root))
                await asyncio.sleep(step * 0.0005)
                if not waiting.cancel():
                    await waiting.result().release()
            await asyncio.to_thread(eventually, lambda: not holder.children(root))

    asyncio.run(body())


def test_lock_lost(ensemble: Ensemble, connect: Connect, root: str) -> None:
    front = ensemble.front(1)
    session, other = connect([front], session_timeout=3), connect()
    lock = session.lock(root)
    other.delete(lock.ownership_path)
    assert lock.lost.wait(PATIENCE)
    assert not lock.held
    lock.release()

    lock = session.lock(root)
    ensemble.fault("silence", front)
    following = other.lock(root, timeout=PATIENCE)
    assert not lock.held
    assert lock.lost.wait(PATIENCE)
    lock.release()
    other.close()
    assert following.lost.is_set()


def test_a_release_that_times_out_goes_on(ensemble: Ensemble, connect: Connect, root: str) -> None:
    front = ensemble.front(1)
    session = connect([front], session_timeout=60)
    lock = session.lock(root)
    ensemble.fault("silence", front)
    with pytest.raises(pando.TimedOutError):
        lock.release(timeout=0.1)
    ensemble.fault("cut", front)
    assert connect().lock(root, timeout=PATIENCE).held
    assert not lock.lost.is_set()


def test_a_lock_is_kept_over_compaction(ensemble: Ensemble, connect: Connect) -> None:
    front, direct = ensemble.forgetful()
    session, other = connect([front], session_timeout=120), connect([direct])
    kept, deleted = session.lock("/kept"), session.lock("/deleted")
    ensemble.fault("silence", front)
    other.delete(deleted.ownership_path)
    ensemble.fault("compact", front)
    ensemble.fault("cut", front)
    assert deleted.lost.wait(PATIENCE)
    assert kept.held
    other.delete(kept.ownership_path)
    assert kept.lost.wait(PATIENCE)


def test_election(ensemble: Ensemble, connect: Connect, root: str) -> None:
    own, other = ensemble.followers()
    ann, bob = connect(ensemble.first(other)), connect(ensemble.first(other))
    observer = connect(ensemble.first(own))
    leaders = observer.observe(root)

    def next_leader() -> bytes | None:
        leader = leaders.get(PATIENCE)
        return None if leader is None else leader.data

    assert next_leader() is None
    assert ann.leader(root) is None
    first = ann.campaign(root, "ann")
    assert next_leader() == b"ann"
    with ThreadPoolExecutor(1) as pool:
        second = pool.submit(bob.campaign, root, "bob", timeout=PATIENCE)
        eventually(lambda: len(ann.children(root)) == 2)
        ensemble.kill(own)
        eventually(lambda: observer.state is pando.SessionEvent.RECONNECTED)
        first.proclaim("ann at work")
        assert next_leader() == b"ann at work"
        first.resign()
        assert next_leader() == b"bob"
    with pytest.raises(pando.NoNodeError, match="has ended"):
        first.proclaim("too late")
    leader = observer.leader(root, linearizable=True)
    assert leader is not None
    assert leader.fencing_token == second.result().fencing_token > first.fencing_token
    second.result().resign()
    assert next_leader() is None
    leaders.close()
    assert list(leaders) == []
    with pytest.raises(pando.InvalidError, match="INVALID_PATH"):
        observer.observe("no-slash")


def test_an_observer_outlives_its_session(ensemble: Ensemble, connect: Connect, root: str) -> None:
    front = ensemble.front(1)
    session, other = connect([front], session_timeout=3), connect()
    leadership = other.campaign(root, "one")
    leaders = session.observe(root)
    lose(ensemble, front, session)
    ensemble.fault("cut", front)
    successor = session.current(timeout=PATIENCE)
    assert successor.id != session.id
    leadership.proclaim("two")
    seen = [leaders.get(PATIENCE) for _ in range(2)]
    assert [leader and leader.data for leader in seen] == [b"one", b"two"]
    session.close()
    assert list(leaders) == []
    with pytest.raises(pando.SessionClosedError):
        successor.get(root)
