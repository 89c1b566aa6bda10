"""The scenarios of roots, session names and namespaces."""

from __future__ import annotations

import asyncio
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import PATIENCE, Connect, describe, eventually
from ensemble import Ensemble

import pando
from pando.options import Options
from pando.v1 import inspection_pb2


def test_root(ensemble: Ensemble, connect: Connect, root: str) -> None:
    plain, front, top = connect(), ensemble.front(1), f"{root}/grün"
    plain.create(top)
    session = connect(f"{front},{front}{top}")
    watch = session.watch(pando.watch_subtree("/"))
    assert session.create("/a", "1").path == "/a"
    assert plain.get(f"{top}/a", linearizable=True).data == b"1"
    assert watch.get(PATIENCE).path == "/a"
    ensemble.fault("cut", front)
    job = session.create("/job-", sequential=True).path
    assert job.startswith("/job-0")
    assert watch.get(PATIENCE).path == job
    done = session.transaction().delete(job).create("/b", "2").commit()
    assert done.results[1].create.path == "/b"
    assert [entry.name for entry in plain.children(top, linearizable=True)] == ["a", "b"]
    assert session.cache("/").children("/") == ["a", "b"]
    with pytest.raises(pando.NoNodeError) as missing:
        session.get("/missing")
    assert missing.value.path == "/missing"
    with session.lock("/lock") as lock:
        assert lock.ownership_path.startswith("/lock/")
        assert session.transaction().when(lock.guard).commit().compared_true
        with pytest.raises(pando.TimedOutError):
            plain.lock(f"{top}/lock", timeout=0)


def test_root_refused(ensemble: Ensemble, connect: Connect, root: str) -> None:
    for given, parts in (
        ("a:1/x,b:2/x", (["a:1", "b:2"], "/x")),
        ("[::1]:1/", (["[::1]:1"], "")),
        ("dns:///a:1", (["dns:///a:1"], "")),
        ("a:1/" + "x" * 4095, (["a:1"], "/" + "x" * 4095)),
    ):
        assert (Options(given).addresses, Options(given).root) == parts
    for wrong, says in (
        ("a:1/x,b:2/y", "different roots"),
        ("a:1/x,b:2", "different roots"),
        ("a:1/x/", "not a valid path"),
        ("a:1/x/../y", "not a valid path"),
        ("a:1/" + "x" * 4096, "not a valid path"),
        ("a/x", "HOST:PORT"),
    ):
        with pytest.raises(ValueError, match=says):
            pando.connect(wrong)
    with pytest.raises(pando.InvalidError):
        connect(f"{ensemble.endpoint(1)}/\uf000")


def test_session_name(connect: Connect) -> None:
    session = connect(name="Zürich 1")
    request = inspection_pb2.GetSessionRequest(session_id=session.id)
    method = "/pando.v1.InspectionService/GetSession"
    shown = session.call(method, request, inspection_pb2.GetSessionResponse)
    assert shown.session.name == "Zürich 1"


def test_shut_out(ensemble: Ensemble, connect: Connect, root: str) -> None:
    front, closed, full = ensemble.front(1), f"{root}/closed", f"{root}/full"
    session = connect(front)
    registration = session.register(f"{closed}/member")
    lock, cache = session.lock(f"{closed}/lock"), session.cache(closed)
    watch = session.watch(pando.watch_node(closed))
    ensemble.fault("enclose", closed)
    with pytest.raises(pando.PermissionDeniedError):
        watch.get(PATIENCE)
    assert lock.lost.wait(PATIENCE)
    assert isinstance(eventually(lambda: cache.error), pando.PermissionDeniedError)
    assert isinstance(eventually(lambda: registration.error), pando.PermissionDeniedError)
    ensemble.fault("ration", full)
    session.sync()
    with session.watch(pando.watch_node(full)), pytest.raises(pando.NoSpaceError):
        session.cache(full)
    ensemble.fault("calm", front)
    assert session.exists(root)
    assert cache.stale
    assert not registration.registered
    registration.close()
    lock.release()
    ensemble.grant(closed, "ann:secret")
    member = connect(identities="digest:ann:secret")
    eventually(lambda: not member.exists(lock.ownership_path, linearizable=True))
    assert not member.exists(registration.path)


@pytest.mark.parametrize("loses_session", [False, True])
def test_access_revoked(
    ensemble: Ensemble,
    connect: Connect,
    root: str,
    caplog: pytest.LogCaptureFixture,
    loses_session: bool,
) -> None:
    ensemble.fault("enclose", root)
    ensemble.grant(root, "ann:one")
    ensemble.grant(root, "bob:two")
    front = ensemble.front(ensemble.leader())
    with ThreadPoolExecutor() as pool:
        ann = connect(front + root, identities="digest:ann:one", session_timeout=30)
        bob = connect(ensemble.front(ensemble.leader()) + root, identities="digest:bob:two")
        with ann, bob:
            registration, members = ann.register("/web/ann"), ann.discover("/web")
            leaders, terms = ann.observe("/boss"), ann.leaderships("/boss", "ann")
            first, rival = next(terms), pool.submit(bob.campaign, "/boss", "bob")
            eventually(lambda: describe(bob, "/boss").waiting)

            ensemble.revoke(root, "ann:one")
            following = rival.result(5)
            assert first.lost.is_set()
            second = pool.submit(next, terms)
            eventually(lambda: not bob.exists(registration.path))

            def denials() -> list[bool]:
                errors = registration.error, members.error, leaders.error, terms.error
                return [isinstance(error, pando.PermissionDeniedError) for error in errors]

            eventually(lambda: all(denials()))
            assert members.stale
            for make in (ann.register, ann.cache, ann.observe, lambda p: next(ann.leaderships(p))):
                with pytest.raises(pando.PermissionDeniedError):
                    make("/new")
            if loses_session:
                ensemble.expire(ann.id)
                eventually(lambda: ann.state is pando.SessionEvent.LOST)
            bob.create("/web/bob")
            ensemble.fault("calm", front)
            assert caplog.text.count("is denied access") == 4

            ensemble.grant(root, "ann:one")
            eventually(lambda: not any(denials()))
            eventually(lambda: list(members.members()) == ["ann", "bob"] and not members.stale)
            assert registration.registered
            eventually(lambda: (leader := leaders.get(PATIENCE)) and leader.data == b"bob")
            following.resign()
            assert second.result(PATIENCE).held


def test_an_asyncio_candidate_that_waits_outlasts_a_denial(
    ensemble: Ensemble, connect: Connect, root: str
) -> None:
    ensemble.fault("enclose", root)
    ensemble.grant(root, "ann:one")
    ensemble.grant(root, "bob:two")
    server = ensemble.endpoint(ensemble.leader())
    bob = connect(server, identities="digest:bob:two")
    rival = bob.campaign(f"{root}/boss")

    async def main() -> None:
        async with pando.aio.connect(server, identities=lambda: ["digest:ann:one"]) as ann:
            terms, leaders = ann.leaderships(f"{root}/boss"), await ann.observe(f"{root}/boss")
            waiting = asyncio.ensure_future(anext(terms))
            await asyncio.sleep(0.5)
            await asyncio.to_thread(eventually, lambda: describe(bob, f"{root}/boss").waiting)
            ensemble.revoke(root, "ann:one")
            await asyncio.to_thread(eventually, lambda: terms.error and leaders.error)
            ensemble.grant(root, "ann:one")
            rival.resign()
            assert (await waiting).held
            assert terms.error is None
            await terms.aclose()
            assert bob.leader(f"{root}/boss", linearizable=True) is None

    asyncio.run(asyncio.wait_for(main(), PATIENCE))


def test_watch_refused_after_failover(ensemble: Ensemble, connect: Connect, root: str) -> None:
    first, second = ensemble.front(1), ensemble.front(2)
    session, other = connect([first, second]), connect(ensemble.endpoint(2))
    # Each object gets its own namespace, because a namespace here allows one watch per server.
    spaces = locks, members, settings = [f"{root}/{name}" for name in "abc"]
    for space in spaces:
        ensemble.fault("ration", space)
    session.sync()
    other.sync()
    blockers = [other.watch(pando.watch_node(space)) for space in spaces]
    lock, registration = session.lock(locks), session.register(f"{members}/member")
    cache = session.cache(settings)
    changes, created = cache.changes(), other.get(registration.path, linearizable=True).stat

    ensemble.fault("cut", first)
    eventually(lambda: session.state is pando.SessionEvent.RECONNECTED)
    session.create(f"{settings}/missed")
    ensemble.fault("calm", second)
    assert cache.get(f"{settings}/missed") is None
    assert lock.held
    assert other.exists(lock.ownership_path, linearizable=True)
    assert registration.registered
    assert other.get(registration.path).stat == created

    other.delete(lock.ownership_path)
    assert lock.lost.wait(PATIENCE)
    other.delete(registration.path)
    eventually(lambda: other.exists(registration.path))

    for blocker in blockers:
        blocker.close()
    assert changes.get(PATIENCE).path == f"{settings}/missed"
    assert (cache.error, registration.error) == (None, None)


def test_a_refused_first_watch(ensemble: Ensemble, connect: Connect, root: str) -> None:
    session, other = connect(ensemble.endpoint(1)), connect(ensemble.endpoint(1))
    ensemble.fault("ration", root)
    other.sync()
    blocker = other.watch(pando.watch_node(root))
    for make in (session.cache, session.discover, session.register):
        with pytest.raises(pando.NoSpaceError):
            make(f"{root}/a")
    assert not session.children(root)
    lock, leadership = session.lock(f"{root}/lock"), session.campaign(f"{root}/election")
    other.delete(lock.ownership_path)
    assert lock.lost.wait(PATIENCE)
    assert leadership.held
    session.close()
    assert leadership.lost.is_set()
    blocker.close()
