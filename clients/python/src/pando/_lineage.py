"""Lineage: a session and the successors that replace it, one by one, when it is lost."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Coroutine
from concurrent.futures import Future
from typing import Any, Generic, Protocol, TypeVar

from pando._bridge import background, wait_async
from pando._core import Core
from pando.errors import PandoError, SessionClosedError, _timed_out

_log = logging.getLogger("pando")

# Seconds between two attempts to open a successor. Each tries all endpoints for connect_timeout.
_OPEN_PAUSE = 0.5

ClientT = TypeVar("ClientT", bound="Replaceable")


class Replaceable(Protocol):
    """A lineage uses only this part of a session's client."""

    core: Core
    opened: Future[None]

    def successor(self: ClientT) -> ClientT: ...

    def close(self) -> Future[None]: ...

    async def end(self) -> None: ...


class Lineage(Generic[ClientT]):
    """Used by the event loop's thread only."""

    def __init__(self, first: ClientT) -> None:
        self.first = first
        self.latest = first  # the last that was open
        self.ended_ids: set[int] = set()  # of the sessions that have been replaced
        self._opening: asyncio.Task[None] | None = None
        self._tasks: set[asyncio.Task[None]] = set()
        self._closed = False

    async def current(self, seconds: float | None = None) -> ClientT:
        """Returns the session that has not ended, once there is one."""
        while not self._closed:
            if self.latest.core.end is None:
                return self.latest
            if self._opening is None or self._opening.done():
                self._opening = self.run(self._open_successor())
            if not (await asyncio.wait([self._opening], timeout=seconds))[0]:
                raise _timed_out(f"no session has replaced the lost one within {seconds} s")
        raise SessionClosedError("the session was closed")

    def run(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Starts a task that is cancelled when the first session is closed."""
        task = background(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        if self._closed:
            task.cancel()
        return task

    async def close(self) -> None:
        self._closed = True
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        await self.latest.end()

    async def _open_successor(self) -> None:
        self.ended_ids.add(self.latest.core.session_id)
        while True:
            successor = self.latest.successor()
            try:
                await wait_async(successor.opened)
            except PandoError as error:
                _log.warning("cannot replace the lost session, and will try again: %s", error)
                await asyncio.sleep(_OPEN_PAUSE)
            except asyncio.CancelledError:
                await wait_async(successor.close())
                raise
            else:
                self.latest = successor
                return
