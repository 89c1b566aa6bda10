"""Calls behind a proxy that lets the heartbeats through while it fails other calls."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import grpc
import pytest
from conftest import PATIENCE, Connect, describe, eventually
from ensemble import Ensemble

import pando
from pando import _silence
from pando.v1 import tree_pb2 as tree


@pytest.fixture
def pool() -> Iterator[ThreadPoolExecutor]:
    """Does not wait for its calls, because those of a failed test end only with their session."""
    pool = ThreadPoolExecutor()
    yield pool
    pool.shutdown(wait=False)


@pytest.fixture
def impatient(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_silence, "CALL_SILENCE_MAX", 1.0)


def test_the_limit_on_silence_doubles_up_to_eight_times_and_is_reset() -> None:
    limit, factors = _silence.SilenceLimit(), []
    for _ in range(4):
        limit.note_silence()
        factors.append(limit.factor)
    limit.note_answer()
    assert [*factors, limit.factor] == [2, 4, 8, 8, 1]


def test_a_blocked_event_loop_is_no_silent_server() -> None:
    async def main() -> None:
        alarm = _silence.PipelineAlarm(_silence.SilenceLimit())
        ringing = asyncio.create_task(alarm.run(0.4))
        alarm.note_request(1)
        await asyncio.sleep(0)
        time.sleep(0.6)  # noqa: ASYNC251
        unblocked = time.monotonic()
        with pytest.raises(pando.UnavailableError):
            await ringing
        assert time.monotonic() - unblocked >= 0.25

    asyncio.run(main())


@pytest.mark.parametrize("faults", [("unroute", "cut"), ("silence",)])
def test_watch_without_route(
    ensemble: Ensemble, connect: Connect, root: str, faults: tuple[str, ...]
) -> None:
    proxy, other = ensemble.fickle("WatchMany"), connect()
    session = connect(proxy, session_timeout=20)
    lock, kept = session.lock(f"{root}/lock"), session.lock(f"{root}/kept")
    leadership, member = session.campaign(f"{root}/boss"), session.register(f"{root}/member")
    cache = session.cache(root)
    session.set_acl(kept.ownership_path, "world:anyone:cdwa")
    watch = session.watch(pando.watch_node(root))
    eventually(lambda: not cache.stale and not watch.stale)
    events = session.events()
    for fault in faults:
        ensemble.fault(fault, proxy)
    other.transaction().delete(lock.ownership_path).create(lock.ownership_path).commit()
    other.delete(leadership.ownership_path)
    other.delete(member.path)
    # Their replies wait for the events, and must not hold up the checks.
    writes = [session.submit(tree.SetRequest(path=root), 2 * PATIENCE) for _ in range(6)]
    assert lock.lost.wait(20)
    assert leadership.lost.wait(20)
    assert (cache.stale, watch.stale, kept.held) == (True, True, True)
    eventually(lambda: other.children(root, prefix="member"))
    assert not any(write.done() for write in writes)
    ensemble.fault("reroute", proxy)
    ensemble.fault("cut", proxy)
    assert [write.result(PATIENCE).stat.version for write in writes] == [1, 2, 3, 4, 5, 6]
    eventually(lambda: not cache.stale and not watch.stale and member.registered)
    assert (kept.held, len(events)) == (True, 1)


def test_a_lock_is_granted_and_lost_without_any_watch(
    ensemble: Ensemble, connect: Connect, root: str
) -> None:
    proxy, other = ensemble.fickle("WatchMany"), connect()
    ensemble.fault("silence", proxy)
    lock = connect(proxy).lock(root, timeout=PATIENCE)
    other.delete(lock.ownership_path)
    assert lock.lost.wait(20)


def test_observer_without_route(ensemble: Ensemble, connect: Connect, root: str) -> None:
    proxy, other = ensemble.fickle("Observe"), connect()
    leaders = connect(proxy, session_timeout=60).observe(root)
    assert (leaders.get(PATIENCE), leaders.stale) == (None, False)
    ensemble.fault("unroute", proxy)
    ensemble.fault("cut", proxy)
    other.campaign(root, "ann")
    eventually(lambda: leaders.stale)
    ensemble.fault("reroute", proxy)
    leader = leaders.get(PATIENCE)
    assert leader is not None
    assert (leader.data, leaders.stale) == (b"ann", False)
    leaders.close()
    eventually(lambda: leaders.stale)


def test_silent_pipeline(ensemble: Ensemble, connect: Connect, root: str) -> None:
    proxy = ensemble.fickle("Pipeline")
    session = connect(proxy)
    events = session.events()
    ensemble.fault("silence", proxy)
    ensemble.fault("reroute", proxy)
    with pytest.raises(pando.TimedOutError):
        session.set(root, "given up", timeout=0.1)
    # No caller waits any more, and still the client replaces the Pipeline.
    assert [events.get(PATIENCE).name for _ in range(3)][1:] == ["SUSPENDED", "RECONNECTED"]
    assert session.set(root, "new").stat.version == 1
    assert session._client.core.pipeline_silence.factor == 1


@pytest.mark.usefixtures("impatient")
@pytest.mark.parametrize("rpc", ["Lock", "Campaign"])
def test_silent_calls(
    ensemble: Ensemble, connect: Connect, root: str, pool: ThreadPoolExecutor, rpc: str
) -> None:
    proxy, other = ensemble.fickle(rpc), connect()
    session, acquire = connect(proxy), getattr(pando.Session, rpc.lower())
    held, waiting = acquire(other, root), pool.submit(acquire, session, root)
    (place,) = eventually(lambda: describe(other, root).waiting)
    ensemble.fault("silence", proxy)
    held.release()
    ensemble.fault("reroute", proxy)
    assert waiting.result(PATIENCE).fencing_token == place.fencing_token


@pytest.mark.usefixtures("impatient")
def test_a_silent_observer_is_opened_anew(ensemble: Ensemble, connect: Connect, root: str) -> None:
    proxy, other = ensemble.fickle("Observe"), connect()
    leaders = connect(proxy).observe(root)
    assert leaders.get(PATIENCE) is None
    ensemble.fault("silence", proxy)
    other.campaign(root, "ann")
    ensemble.fault("reroute", proxy)
    leader = leaders.get(PATIENCE)
    assert leader is not None
    assert leader.data == b"ann"
    with pytest.raises(TimeoutError):  # The next streams do not repeat the leader.
        leaders.get(2.5)


@pytest.mark.usefixtures("impatient")
def test_a_silent_walk_is_repeated(
    ensemble: Ensemble, connect: Connect, root: str, pool: ThreadPoolExecutor
) -> None:
    proxy = ensemble.fickle("Walk")
    session = connect(proxy)
    ensemble.fault("silence", proxy)
    walking = pool.submit(session.walk, root, timeout=3600)
    with pytest.raises(TimeoutError):
        walking.result(0.5)
    ensemble.fault("reroute", proxy)
    assert [entry.path for entry in walking.result(PATIENCE)[1]] == [root]


def test_waiter_keeps_position(
    ensemble: Ensemble, connect: Connect, root: str, pool: ThreadPoolExecutor
) -> None:
    front, other = ensemble.front(1), connect()
    session, held = connect(front, session_timeout=60), other.lock(root)
    earlier = pool.submit(session.lock, root)
    (place,) = eventually(lambda: describe(other, root).waiting)
    later = pool.submit(other.lock, root)
    eventually(lambda: len(describe(other, root).waiting) == 2)
    ensemble.fault("cut", front)
    ensemble.fault("silence", front)
    with pytest.raises(TimeoutError):  # A place without keep_place would last only 5 s.
        earlier.result(6)
    ensemble.fault("cut", front)
    held.release()
    with earlier.result(PATIENCE) as lock:
        assert lock.fencing_token == place.fencing_token
    later.result(PATIENCE)


@pytest.mark.parametrize("fault", ["unroute", "silence"])
def test_release_repeated(ensemble: Ensemble, connect: Connect, root: str, fault: str) -> None:
    proxy, other = ensemble.fickle("Unlock"), connect()
    lock = connect(proxy, session_timeout=60, operation_timeout=3).lock(root)
    ensemble.fault(fault, proxy)
    with pytest.raises(pando.TimedOutError):
        lock.release(timeout=0.5)
    ensemble.fault("reroute", proxy)
    other.lock(root, timeout=PATIENCE)


def test_a_cancelled_wait_leaves_the_queue_after_a_404(
    ensemble: Ensemble, connect: Connect, root: str
) -> None:
    proxy, other = ensemble.fickle("Lock"), connect()
    other.lock(root)

    async def main() -> None:
        async with pando.aio.connect(proxy, session_timeout=60) as session:
            waiting = asyncio.ensure_future(session.lock(root))
            await asyncio.to_thread(eventually, lambda: describe(other, root).waiting)
            ensemble.fault("unroute", proxy)
            waiting.cancel()
            with pytest.raises(pando.TimedOutError):
                await session.leader(root, timeout=0.5)
            ensemble.fault("reroute", proxy)
            await asyncio.to_thread(eventually, lambda: not describe(other, root).waiting)

    asyncio.run(main())


def test_only_a_generic_call_passes_on_a_404(
    ensemble: Ensemble, connect: Connect, root: str, pool: ThreadPoolExecutor
) -> None:
    proxy = ensemble.fickle("Lock")
    session = connect(proxy + root, session_timeout=60, operation_timeout=PATIENCE)
    ensemble.fault("unroute", proxy)
    with pytest.raises(pando.PandoError) as refused:
        describe(session, "/lock")
    assert refused.value.code is grpc.StatusCode.UNIMPLEMENTED
    locking = pool.submit(session.lock, "/lock")
    with pytest.raises(TimeoutError):
        locking.result(0.5)
    watching = pool.submit(session.watch, pando.watch_node("/"))
    with pytest.raises(TimeoutError):
        watching.result(0.5)
    ensemble.fault("reroute", proxy)
    assert watching.result(PATIENCE).start_revision > 0
    assert locking.result(PATIENCE).held
    assert session.state is pando.SessionEvent.CONNECTED
