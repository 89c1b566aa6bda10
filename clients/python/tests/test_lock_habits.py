"""What users of kazoo and of threading.Lock do by habit: it works, or it fails at once."""

from __future__ import annotations

import asyncio
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import PATIENCE, Connect, describe, eventually
from ensemble import Ensemble

import pando
from pando import aio


def is_holder(session: pando.Session, lock: pando.Lock) -> bool:
    return lock.held and session.transact(compares=[lock.guard]).compared_true


@pytest.mark.parametrize("method", ["lock", "campaign"])
def test_each_block_holds_the_lock(connect: Connect, root: str, method: str) -> None:
    session = connect()
    own = getattr(connect(), method)(root)
    own.release()
    shared = getattr(session, method)(root)
    tokens: list[int] = []

    def work(lock: pando.Lock) -> None:
        for _ in range(10):
            with lock:
                tokens.append(token := lock.fencing_token)
                assert is_holder(session, lock)
                assert tokens[-1] == token

    with ThreadPoolExecutor(3) as pool:
        list(pool.map(work, [shared, shared, own]))
    assert tokens == sorted(set(tokens))
    assert not describe(session, root).HasField("holder")


def test_a_nested_block_raises_and_keeps_the_lock(connect: Connect, root: str) -> None:
    session = connect()
    with session.lock(root) as lock:
        with pytest.raises(RuntimeError, match=f"the lock {root} is not reentrant"), lock:
            pass
        assert is_holder(session, lock)


@pytest.mark.parametrize("method", ["lock", "campaign"])
def test_a_new_call_waits_for_a_block_that_its_thread_has_begun(
    connect: Connect, root: str, method: str
) -> None:
    """A web framework begins the blocks of many requests in one thread, and ends them in others."""
    session = connect()

    def begin() -> pando.Lock:
        lock: pando.Lock = getattr(session, method)(root)
        return lock.__enter__()

    with ThreadPoolExecutor(1) as pool:
        first = pool.submit(begin).result()
        second = pool.submit(begin)
        eventually(lambda: second.done() or describe(session, root).waiting)
        first.__exit__()
        assert is_holder(session, second.result(PATIENCE))


def test_each_block_has_the_first_timeout(connect: Connect, root: str) -> None:
    session = connect()
    with session.lock(root, timeout=0) as lock, ThreadPoolExecutor(1) as pool:
        assert isinstance(pool.submit(lock.__enter__).exception(), pando.LockBusyError)
    with session.lock(root), pytest.raises(pando.LockBusyError), lock:
        pass
    with lock:
        assert is_holder(session, lock)


def test_a_lost_lock_is_acquired_again_while_its_session_lives(connect: Connect, root: str) -> None:
    session = connect()
    with session.lock(root) as lock:
        lost = lock.lost
    with lock:
        session.delete(lock.ownership_path)
        assert lost.wait(PATIENCE)
    with lock:
        assert is_holder(session, lock)
        assert not lock.lost.is_set()
    session.close()
    with pytest.raises(pando.SessionClosedError), lock:
        pass


def test_a_term_ends_with_its_step_of_the_loop(connect: Connect, root: str) -> None:
    session = connect()
    terms = session.leaderships(root)
    term = next(terms)
    term.resign()
    assert is_holder(session, term.__enter__())
    later = next(terms)
    assert term.lost.is_set()
    terms.close()
    with pytest.raises(RuntimeError, match="take the next one from its loop"), later:
        pass


def test_a_registration_has_one_block(connect: Connect, root: str) -> None:
    with connect().register(f"{root}/member") as registration:
        with pytest.raises(RuntimeError, match="block already"), registration:
            pass
        assert registration.registered
    with pytest.raises(pando.SessionClosedError, match="member is closed"), registration:
        pass


def test_tasks_take_turns_with_one_object(ensemble: Ensemble, root: str) -> None:
    async def job(lock: aio.Lock) -> int:
        async with lock:
            await asyncio.sleep(0)
            assert lock.held
            return lock.fencing_token

    async def main() -> None:
        async with aio.connect(ensemble.endpoints) as session:
            async with session.lock(root) as lock:
                with pytest.raises(RuntimeError, match="not reentrant"):
                    await job(lock)
                cancelled, *jobs = [asyncio.create_task(job(lock)) for _ in range(4)]
                await session.sync()
                cancelled.cancel()
            assert len(set(await asyncio.gather(*jobs))) == 3
            assert not await session.children(root)

    asyncio.run(asyncio.wait_for(main(), PATIENCE))


_FORK = """
import os, sys, pando

session = pando.connect(sys.argv[1])
lock, member = session.lock(sys.argv[2]), session.register(sys.argv[2] + "-member")
if (child := os.fork()) != 0:
    os.waitpid(child, 0)
print(lock.held, lock.lost.is_set(), lock.lost.wait(0), member.registered, flush=True)
for inherited in (lock, member):
    try:
        with inherited:
            print("entered", flush=True)
    except pando.SessionClosedError:
        print("refused", flush=True)
if child == 0:
    os._exit(0)
"""


def test_a_forked_process_holds_nothing(ensemble: Ensemble, root: str) -> None:
    command = [sys.executable, "-c", _FORK, ",".join(ensemble.endpoints), root]
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE, check=True)
    child = ["False True True False", "refused", "refused"]
    parent = ["True False False True", "entered", "entered"]
    assert done.stdout.splitlines() == child + parent
