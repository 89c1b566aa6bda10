"""Failing calls, the end of a session, callbacks, garbage collection and forked processes."""

from __future__ import annotations

import gc
import subprocess
import sys
import weakref
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
from conftest import Connect, describe, eventually, lock
from ensemble import Ensemble

import pando
from pando import SessionEvent
from pando._backlog import Backlog
from pando.v1 import tree_pb2 as tree


def test_a_lock_call_that_times_out_leaves_the_queue(connect: Connect, root: str) -> None:
    holder, waiter = connect(), connect()
    lock(holder, root)
    with pytest.raises(pando.TimedOutError):
        lock(waiter, root, timeout=2)
    # The client's clock may end the call before the server has deleted the place.
    eventually(lambda: not describe(holder, root).waiting)
    assert describe(holder, root).holder.session_id == holder.id


def test_a_too_large_request_fails_without_affecting_others(connect: Connect, root: str) -> None:
    session = connect()
    for size in (4 << 20, 6 << 20):
        large = session.submit(tree.SetRequest(path=root, data=b"x" * size))
        session.set(root, b"small", timeout=2)
        with pytest.raises(pando.InvalidError) as refused:
            large.result(1)
        assert refused.value.reason == "TOO_LARGE"
        assert not refused.value.maybe_applied
    assert session.state is SessionEvent.CONNECTED


def test_an_internal_error_ends_the_session(
    connect: Connect, root: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    session = connect()
    events = session.events()

    def fail(*_: Any) -> None:
        raise ZeroDivisionError

    with monkeypatch.context() as patch:
        patch.setattr(Backlog, "answered", fail)
        with pytest.raises(pando.SessionLostError, match="ZeroDivisionError"):
            session.get(root, timeout=5)
    assert [*events] == [SessionEvent.CONNECTED, SessionEvent.LOST]
    assert session.state is SessionEvent.LOST


def test_closing_a_session_ends_its_waiting_calls(connect: Connect, root: str) -> None:
    holder, session = connect(), connect()
    lock(holder, root)
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(lock, session, root)
        while not describe(holder, root).waiting:
            pass
        session.close()
        with pytest.raises(pando.SessionClosedError):
            waiting.result(5)


def test_an_unused_event_feed_is_garbage_collected(connect: Connect) -> None:
    session = connect()
    dropped = weakref.ref(session.events())
    gc.collect()
    assert dropped() is None


# Both print what became of connect() and of the inherited session in a forked process.
_FORK = """
import os, sys, pando

def child():
    try:
        with pando.connect(sys.argv[1]) as own:
            print("connected:", own.exists("/"), flush=True)
    except RuntimeError as error:
        print("refused:", "fork" in str(error), flush=True)
    try:
        session.get("/")
    except pando.SessionClosedError as error:
        print("inherited:", error, flush=True)
    session.close()

session = pando.connect(sys.argv[1])
if sys.argv[2] == "closed":
    session.close()
if (process := os.fork()) == 0:
    child()
    os._exit(0)
assert os.waitpid(process, 0)[1] == 0
if sys.argv[2] == "open":
    assert session.exists("/")
    session.close()
"""


@pytest.mark.parametrize(
    ("state", "connected"), [("closed", "connected: True"), ("open", "refused: True")]
)
def test_fork(ensemble: Ensemble, state: str, connected: str) -> None:
    command = [sys.executable, "-c", _FORK, ",".join(ensemble.endpoints), state]
    out = subprocess.check_output(command, text=True, timeout=20).splitlines()
    assert out[0] == connected
    assert out[1].startswith("inherited: the session belongs to the process")


# Prints the wait statuses of forked processes that do not use Pando, and the session's state.
_FORK_WORKERS = """
import os, sys, time, pando

with pando.connect(sys.argv[1]) as session:
    watch = session.watch(pando.watch_node("/"))
    statuses = set()
    for _ in range(30):
        session.submit(pando.v1.tree_pb2.GetRequest(path="/"))
        if (process := os.fork()) == 0:
            time.sleep(0.02)
            os._exit(0)
        statuses.add(os.waitpid(process, 0)[1])
    print(statuses, session.exists("/"), session.state.name)
"""


def test_workers_forked_beside_an_open_session_do_not_crash(ensemble: Ensemble) -> None:
    command = [sys.executable, "-c", _FORK_WORKERS, ",".join(ensemble.endpoints)]
    assert subprocess.check_output(command, text=True, timeout=60) == "{0} True CONNECTED\n"
