"""One ensemble for the tests of each process, with all its servers running before each."""

from __future__ import annotations

import asyncio
import itertools
import os
import time
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

import pytest
from ensemble import DRIVER, Ensemble

import pando
from pando._loop import shared_loop
from pando.v1 import lock_pb2

Value = TypeVar("Value")

# Seconds after which a test stops waiting for an event, and fails.
PATIENCE = 30
# Only `scripts/bench client-bounds`, which has the machine to itself, enforces speeds.
BOUNDS_APPLY = "TIME_BOUNDS" in os.environ

_NAMES = itertools.count(1)

os.environ.setdefault("PANDO_BIN", str(DRIVER.parents[2] / "build" / "release" / "bin"))


def pytest_xdist_auto_num_workers() -> int:
    """The tests mostly wait, so several processes run them, unless speeds are enforced."""
    return 0 if BOUNDS_APPLY else 4


@pytest.fixture(scope="session")
def _ensemble() -> Iterator[Ensemble]:
    ensemble = Ensemble()
    yield ensemble
    ensemble.close()


@pytest.fixture
def ensemble(_ensemble: Ensemble) -> Ensemble:
    _ensemble.heal()
    return _ensemble


Connect = Callable[..., pando.Session]


@pytest.fixture
def connect(ensemble: Ensemble) -> Iterator[Connect]:
    """pando.connect, by default to the ensemble. Closes the sessions and checks for leaks."""
    sessions: list[pando.Session] = []

    def connect(endpoints: Any = None, **options: Any) -> pando.Session:
        options.setdefault("ordered_endpoints", True)
        sessions.append(pando.connect(endpoints or ensemble.endpoints, **options))
        return sessions[-1]

    yield connect
    for session in sessions:
        session.close()
    deadline = time.monotonic() + PATIENCE  # gRPC's tasks end a little later
    while tasks := asyncio.all_tasks(shared_loop()):
        assert time.monotonic() < deadline, tasks
        time.sleep(0.01)


@pytest.fixture
def root(connect: Connect) -> str:
    """The path of a node for this test only."""
    return connect().create(f"/test-{next(_NAMES)}").path


def lock(session: pando.Session, name: str, timeout: float = 30) -> lock_pb2.LockResponse:
    request = lock_pb2.LockRequest(name=name)
    return session.call("/pando.v1.LockService/Lock", request, lock_pb2.LockResponse, timeout)


def describe(session: pando.Session, name: str) -> lock_pb2.DescribeResponse:
    request = lock_pb2.DescribeRequest(name=name)
    return session.call("/pando.v1.LockService/Describe", request, lock_pb2.DescribeResponse)


def eventually(condition: Callable[[], Value | None]) -> Value:
    """Returns the first true value of `condition`."""
    deadline = time.monotonic() + PATIENCE
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition stays false"
        time.sleep(0.01)
    return value


def lose(ensemble: Ensemble, front: str, session: pando.Session) -> None:
    """Silences the session's front until it is lost. `cut` lets its successor connect."""
    ensemble.fault("silence", front)
    eventually(lambda: session.state is pando.SessionEvent.LOST)
