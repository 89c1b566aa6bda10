"""The future of submit() behaves like a plain one, whose private attributes it relies on."""

from __future__ import annotations

import asyncio
import concurrent.futures as futures

import pytest
from conftest import PATIENCE, Connect, eventually
from ensemble import Ensemble

import pando
from pando._future import LightFuture
from pando.v1 import tree_pb2 as tree


def test_wait_and_as_completed_see_every_outcome(ensemble: Ensemble, connect: Connect) -> None:
    front = ensemble.front(1)
    session = connect(front)
    ensemble.fault("mute", front)
    good, bad, cancelled = (session.submit(tree.GetRequest(path=p)) for p in ("/", "/no", "/"))
    assert not futures.wait([good, bad, cancelled], timeout=0.01).done
    assert cancelled.cancel()
    assert cancelled.cancel()
    completed = futures.as_completed([good, bad, cancelled], PATIENCE)
    assert next(completed) is cancelled
    ensemble.fault("cut", front)
    assert set(completed) == {good, bad}
    assert good.result().HasField("stat")
    assert not good.cancel()
    with pytest.raises(pando.NoNodeError):
        bad.result()
    with pytest.raises(futures.CancelledError):
        cancelled.result()

    async def wrapped() -> tree.GetResponse:
        return await asyncio.wrap_future(session.submit(tree.GetRequest(path="/")))

    assert asyncio.run(wrapped()).HasField("stat")


def test_all_sleepers_wake_and_those_that_time_out_leave() -> None:
    future = LightFuture()
    for timeout in (-1, 0, 0.001):
        with pytest.raises(TimeoutError):
            future.result(timeout)
    with futures.ThreadPoolExecutor(3) as pool:
        sleepers = [pool.submit(future.result, PATIENCE) for _ in range(2)]
        first_error = pool.submit(futures.wait, [future, LightFuture()], None, "FIRST_EXCEPTION")
        eventually(lambda: len(future._condition.sleepers) == 2 and future._waiters)
        future.settle(None, error := KeyError())
        assert [sleeper.exception() for sleeper in sleepers] == [error, error]
        assert first_error.result().done == {future}


def test_each_call_expires_at_its_own_deadline(ensemble: Ensemble, connect: Connect) -> None:
    front = ensemble.front(1)
    session = connect(front)
    ensemble.fault("mute", front)
    request = tree.GetRequest(path="/")
    patient, *hasty = (session.submit(request, timeout) for timeout in (PATIENCE, 0.2, 0.01, 0.3))
    for future in hasty:
        assert isinstance(future.exception(PATIENCE / 2), pando.TimedOutError)
    request.path = "/changed-after-submit"
    ensemble.fault("cut", front)
    assert patient.result().HasField("stat")
