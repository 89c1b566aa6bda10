"""Clients come back: after a restore, on other addresses, and on a new session."""

from __future__ import annotations

import asyncio
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import grpc.aio
import pytest
from conftest import PATIENCE, Connect, describe, eventually, lose
from ensemble import Ensemble
from test_scenarios import until

import pando
from pando import SessionEvent
from pando._endpoints import Endpoints
from pando._loop import shared_loop
from pando.v1 import tree_pb2 as tree

BRIEF = {"session_timeout": 3, "connect_timeout": 3}


def await_counts(ensemble: Ensemble, name: str, counts: list[int]) -> None:
    def has_counts() -> bool:
        time.sleep(0.3)
        return ensemble.attached(name) == counts

    eventually(has_counts)


def test_restore_followed(ensemble: Ensemble, connect: Connect) -> None:
    server = ensemble.other("stranger")
    session = connect(server, **BRIEF)
    registration, cache = session.register("/web/a"), session.cache("/web")
    leaders = session.observe("/boss")
    assert leaders.get(PATIENCE) is None
    ensemble.fault("backup", server)
    session.create("/web/dropped")
    ensemble.fault("restore", server)
    other = connect(server)
    other.create("/web/new")
    other.campaign("/boss", "ann")
    eventually(lambda: cache.children("/web") == ["a", "new"])
    eventually(lambda: registration.registered and not cache.stale)
    assert eventually(lambda: leaders.get(PATIENCE)).data == b"ann"


@pytest.mark.parametrize("fault", ["restore", "replace"])
def test_restore_refused(ensemble: Ensemble, connect: Connect, fault: str) -> None:
    server = ensemble.other("stranger")
    named = connect(server).get("/").header.cluster_id if fault == "restore" else 0
    session = connect(server, cluster_id=named, reopen=True, **BRIEF)
    registration, cache = session.register("/web/a"), session.cache("/web")
    leaders, events = session.observe("/boss"), session.events()
    leaders.get(PATIENCE)
    ensemble.fault("backup", server)
    ensemble.fault(fault, server)
    until(SessionEvent.LOST, events, PATIENCE)
    for waits in (session.sync, leaders.get, events.get):
        with pytest.raises(pando.WrongClusterError):
            waits(timeout=PATIENCE)
    assert eventually(lambda: registration.error).reason == "WRONG_CLUSTER"
    assert eventually(lambda: cache.error).reason == "WRONG_CLUSTER"
    assert cache.stale


def test_lock_lost_at_restore(ensemble: Ensemble, connect: Connect) -> None:
    server = ensemble.other("stranger")
    session = connect(server, session_timeout=30)
    lock = session.lock("/job")
    ensemble.fault("backup", server)
    ensemble.fault("restore", server)
    assert lock.lost.wait(1)
    assert not lock.held
    assert session.state is SessionEvent.LOST


def test_slow_start(ensemble: Ensemble, connect: Connect) -> None:
    sluggish = [ensemble.sluggish(server, 0.7) for server in (1, 2, 3)]
    assert connect(sluggish, attempt_timeout=0.2).exists("/")


def test_a_connection_resets_the_attempt_timeout(
    ensemble: Ensemble, connect: Connect, monkeypatch: pytest.MonkeyPatch
) -> None:
    timeouts, advance = [], Endpoints.advance

    async def record_timeout(endpoints: Endpoints) -> None:
        await advance(endpoints)
        if endpoints.current.endpoint == "a.test:1":
            timeouts.append(endpoints.attempt_timeout)

    monkeypatch.setattr(Endpoints, "advance", record_timeout)
    addresses, front = [ensemble.other("silent")], ensemble.front(1)
    rounds = iter([addresses] * 4 + [[front]])
    later = [*addresses, ensemble.endpoint(2)]
    # Four rounds time out, so the attempt that works has a longer timeout.
    session = connect("a.test:1", resolver=lambda _: next(rounds, later), attempt_timeout=0.1)
    assert timeouts[-1] > 0.1
    timeouts.clear()
    events = session.events()
    ensemble.fault("cut", front)
    until(SessionEvent.RECONNECTED, events, PATIENCE)
    assert timeouts[0] == 0.1


def test_name_with_addresses(ensemble: Ensemble, connect: Connect) -> None:
    addresses = first, second = [ensemble.front(1), ensemble.front(2)]
    session = connect("ensemble.test:7400", resolver=lambda _: addresses)
    events = session.events()
    ensemble.fault("silence", first)
    until(SessionEvent.RECONNECTED, events, PATIENCE)
    addresses = [ensemble.endpoint(3)]
    ensemble.fault("silence", second)
    until(SessionEvent.RECONNECTED, events, PATIENCE)
    assert session.exists("/")
    assert connect(ensemble.endpoint(1).replace("127.0.0.1", "localhost")).exists("/")


def test_a_name_that_hangs_or_fails_hides_no_other(ensemble: Ensemble, connect: Connect) -> None:
    may_answer = threading.Event()

    def resolver(_: str) -> list[str]:
        may_answer.wait(PATIENCE)
        raise socket.gaierror("unknown host")

    for says in ("not resolved yet", "unknown host"):
        with pytest.raises(pando.UnavailableError, match=f"a.test:1: .*{says}"):
            connect("a.test:1", resolver=resolver, connect_timeout=1)
        assert connect(["a.test:1", ensemble.endpoint(1)], resolver=resolver).exists("/")
        may_answer.set()


def test_the_certificate_must_have_the_name(ensemble: Ensemble, connect: Connect) -> None:
    server = ensemble.tls("server")
    tls = pando.Tls(*(server[name].encode() for name in ("ca", "certificate", "key")))
    options = {"tls": tls, "resolver": lambda _: [server["endpoint"]]}
    assert connect("localhost:1", **options).exists("/")
    with pytest.raises(pando.UnavailableError, match=r"(?i)hostname|peer name"):
        connect("a.test:1", connect_timeout=2, **options)
    assert connect("a.test:1,localhost:1", **options).exists("/")


def test_a_successor_keeps_the_addresses(ensemble: Ensemble, connect: Connect) -> None:
    addresses = [ensemble.endpoint(1)]
    session = connect("a.test:1", resolver=lambda _: addresses, reopen=True)
    events = session.events()
    addresses.clear()
    ensemble.expire(session.id)
    until(SessionEvent.LOST, events, PATIENCE)
    assert session.exists("/")


def test_a_stray_server_among_unresolved_names(
    ensemble: Ensemble, connect: Connect, caplog: pytest.LogCaptureFixture
) -> None:
    known = {"a.test:1": [ensemble.endpoint(1)]}
    session = connect("a.test:1,b.test:1,c.test:1", resolver=known.get, reopen=True, **BRIEF)
    known["a.test:1"] = [ensemble.other("stranger")]
    ensemble.expire(session.id)
    eventually(lambda: "cannot replace" in caplog.text)
    assert "will try again" in caplog.text
    known["b.test:1"] = [ensemble.endpoint(1)]
    assert session.exists("/")


def test_spreading(ensemble: Ensemble, connect: Connect) -> None:
    options = {"session_timeout": 8, "attempt_timeout": 3}
    sessions = [connect(name="spread", ordered_endpoints=False, **options) for _ in range(40)]
    for _ in range(5):
        connect(name="ordered", **options)
    assert ensemble.attached("ordered") == [5, 0, 0]
    before = ensemble.attached("spread")
    assert all(before)
    ensemble.roll()
    await_counts(ensemble, "spread", before)
    assert all(session.exists("/") for session in sessions)


def test_a_move_has_no_events_and_costs_no_place(
    ensemble: Ensemble, connect: Connect, root: str
) -> None:
    server, lookups = 1, []

    def resolver(name: str) -> list[str]:
        lookups.append(name)
        return [ensemble.endpoint(server)]

    session = connect("a.test:1", resolver=resolver, name="mover", ordered_endpoints=False, **BRIEF)
    with ThreadPoolExecutor() as pool, session.lock(root):
        waiting = pool.submit(session.lock, root)
        eventually(lambda: describe(session, root).waiting)
        server = 2
        eventually(lambda: len(lookups) >= 3)
        assert ensemble.attached("mover") == [1, 0, 0]
    await_counts(ensemble, "mover", [0, 1, 0])
    assert waiting.result().held
    assert session.state is SessionEvent.CONNECTED


def test_closing_during_a_move(ensemble: Ensemble, connect: Connect, root: str) -> None:
    addresses, attaching = [ensemble.endpoint(1)], threading.Event()

    class Delay(grpc.aio.StreamStreamClientInterceptor):
        async def intercept_stream_stream(self, proceed: Any, details: Any, requests: Any) -> Any:
            if details.method.endswith(b"/Pipeline"):
                attaching.set()
                await asyncio.sleep(0.1)
            return await proceed(details, requests)

    options = {"resolver": lambda _: addresses, "interceptors": [Delay()], **BRIEF}
    other, session = connect(), connect("a.test:1", ordered_endpoints=False, **options)
    session.lock(root)
    attaching.clear()
    addresses[0] = ensemble.endpoint(2)
    assert attaching.wait(PATIENCE)
    session.close()
    assert other.lock(root, timeout=0).held


def test_reopen(ensemble: Ensemble, connect: Connect, root: str) -> None:
    session = connect(reopen=True)
    first, events, lock = session.id, session.events(), session.lock(root)
    built = session.transaction().set(root, "later")
    ensemble.expire(first)
    until(SessionEvent.LOST, events, PATIENCE)
    assert events.get(PATIENCE) is SessionEvent.CONNECTED
    assert session.id != first
    assert session.current() is session
    watch = session.watch(pando.watch_node(root))
    built.commit()
    assert watch.get(0).data == b"later"
    assert lock.lost.is_set()
    assert session.lock(root).held
    session.close()
    assert SessionEvent.LOST not in list(events)
    with pytest.raises(pando.SessionClosedError):
        session.get("/")


def test_calls_between_two_sessions_wait(ensemble: Ensemble, connect: Connect, root: str) -> None:
    front = ensemble.front(1)
    session = connect(front, reopen=True, **BRIEF)
    lose(ensemble, front, session)
    writes = [session.submit(tree.SetRequest(path=root, data=d), PATIENCE) for d in (b"1", b"2")]
    with pytest.raises(pando.TimedOutError) as late:
        session.set(root, "3", timeout=0.05)
    assert not late.value.maybe_applied
    with pytest.raises(pando.UnavailableError, match="no session has replaced the lost one"):
        session.lock(root, timeout=0.05)
    ensemble.fault("cut", front)
    assert session.lock(root).held
    assert [write.result().stat.version for write in writes] == [1, 2]
    assert session.get(root).data == b"2"


def test_election_requeues(ensemble: Ensemble, connect: Connect, root: str) -> None:
    session, rival = connect(), connect()
    terms = session.leaderships(root, "ann")
    with ThreadPoolExecutor() as pool, rival.campaign(root):
        waiting = pool.submit(lambda: next(terms))
        eventually(lambda: describe(rival, root).waiting)
        ensemble.expire(session.id)
    term = waiting.result()
    ensemble.expire(session.current().id)
    assert term.lost.wait(PATIENCE)
    assert next(terms).fencing_token > term.fencing_token
    terms.close()
    assert rival.leader(root, linearizable=True) is None


def test_the_term_of_a_dropped_generator_is_lost(connect: Connect, root: str) -> None:
    term = next(connect().leaderships(root))
    assert term.lost.is_set()


def test_a_generator_finalized_on_the_loop_resigns(connect: Connect, root: str) -> None:
    terms = connect().leaderships(root)
    term = next(terms)
    shared_loop().call_soon_threadsafe(terms.close)
    assert connect().campaign(root, timeout=5).held
    assert term.lost.is_set()


def test_an_asyncio_candidate_resigns_when_cancelled(ensemble: Ensemble, root: str) -> None:
    async def main() -> None:
        terms: asyncio.Queue[pando.aio.Leadership] = asyncio.Queue()

        async def lead() -> None:
            async for term in session.leaderships(root):
                await session.transaction().when(term.guard).set(root, "led").commit_or_fail()
                terms.put_nowait(term)
                await term.lost.wait()

        async with pando.aio.connect(ensemble.endpoints, reopen=True) as session:
            first = asyncio.create_task(lead())
            await terms.get()
            ensemble.expire(session.id)
            term = await terms.get()
            second = asyncio.create_task(lead())
            first.cancel()
            assert (await terms.get()).fencing_token > term.fencing_token
            assert term.lost.is_set()
        await second

    asyncio.run(asyncio.wait_for(main(), PATIENCE))


def test_cache_stale(ensemble: Ensemble, connect: Connect, root: str) -> None:
    front = ensemble.front(1)
    session = connect(front)
    cache, quiet = session.cache(root), session.discover(f"{root}/quiet")
    assert [cache.stale, quiet.stale] == [False, False]
    ensemble.fault("silence", front)
    connect().create(f"{root}/new")
    eventually(lambda: cache.stale and quiet.stale)
    ensemble.fault("cut", front)
    eventually(lambda: not cache.stale and not quiet.stale)
    assert cache.children(root) == ["new"]
    cache.close()
    assert cache.stale


def test_register_waits(connect: Connect, root: str) -> None:
    session = connect()
    with ThreadPoolExecutor() as pool, connect() as old:
        path = old.create(f"{root}/a", "old", ephemeral=True).path
        waiting = pool.submit(session.register, path, "new", wait=True)
        with pytest.raises(pando.TimedOutError):
            session.register(path, "late", wait=True, timeout=0.2)
        assert session.get(path).data == b"old"
    assert waiting.result().registered
    assert session.get(path).data == b"new"
