"""Client: one session as other threads see it. The blocking and the asyncio API both wrap it."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import threading
import weakref
from collections.abc import Callable, Coroutine
from concurrent.futures import Future, InvalidStateError
from typing import Any, TypeVar

from pando._bridge import Inbox, spawn
from pando._core import Core, SessionEvent
from pando._lineage import Lineage
from pando._loop import is_inherited, shared_loop
from pando._operation import Operation, Request
from pando._values import to_acl
from pando.errors import PandoError, SessionClosedError
from pando.feed import Feed
from pando.options import Options

Result = TypeVar("Result")


class Client:
    """Begins to connect at once. Its methods are thread-safe and do not block.

    `core` and `lineage` are for the event loop's thread.
    """

    def __init__(self, options: Options, lineage: Lineage[Client] | None = None) -> None:
        self.options = options
        self.core = Core(options, self._emit)
        self.lineage: Lineage[Client] = lineage or Lineage(self)
        self.opened: Future[None] = Future()
        self._default_acl = to_acl(options.default_acl)
        self._inbox = Inbox(shared_loop())
        # Weak, so that a feed lives only as long as the program uses it.
        self._feeds: weakref.WeakSet[Feed[SessionEvent]] = weakref.WeakSet()
        self._latest: list[SessionEvent] = []  # empty until the session is open
        self._feeds_lock = threading.Lock()
        self._has_ended = False
        self._life = spawn(self._inbox, self._live(), cancellable=False)

    @property
    def state(self) -> SessionEvent:
        with self._feeds_lock:
            return self._latest[0]

    def events(self) -> Feed[SessionEvent]:
        feed: Feed[SessionEvent] = Feed()
        with self._feeds_lock:
            feed._put(self._latest)
            if self._has_ended:
                feed._end()
            else:
                self._feeds.add(feed)
        return feed

    def seconds(self, timeout: float | None) -> float:
        return self.options.operation_timeout if timeout is None else timeout

    def submit(
        self, request: Request, timeout: float | None = None, linearizable: bool = False
    ) -> Future[Any]:
        operation = Operation(request, self.seconds(timeout), linearizable, self._default_acl)
        if is_inherited(self._inbox.loop):
            operation.fail(_inherited())
        else:
            self._inbox.post(self.core.submit, operation)
        return operation.future

    def post(self, callback: Callable[..., object], *arguments: object) -> None:
        """Calls `callback` on the event loop."""
        if not is_inherited(self._inbox.loop):
            self._inbox.post(callback, *arguments)

    def run(self, work: Coroutine[Any, Any, Result]) -> Future[Result]:
        """Runs `work` on the event loop, until it ends or the future is cancelled."""
        if is_inherited(self._inbox.loop):
            work.close()
            raise _inherited()
        return spawn(self._inbox, work, cancellable=True)

    def clean_up(self, work: Coroutine[Any, Any, None]) -> Future[None]:
        """Runs `work` to its end even if the future is cancelled, and not in a forked process."""
        if not is_inherited(self._inbox.loop):
            return spawn(self._inbox, work, cancellable=False)
        work.close()
        skipped: Future[None] = Future()
        skipped.set_result(None)
        return skipped

    def close(self) -> Future[None]:
        return self.clean_up(self.lineage.close() if self.lineage.first is self else self.end())

    def successor(self) -> Client:
        options = dataclasses.replace(self.options, cluster_id=self.core.header().cluster_id)
        return Client(options, self.lineage)

    async def end(self) -> None:
        """Closes this session alone."""
        await self.core.close()
        await asyncio.wrap_future(self._life)

    async def _live(self) -> None:
        try:
            await self.core.run(self._tell_opened)
        finally:
            with self._feeds_lock:
                self._has_ended = True
                for feed in self._feeds:
                    feed._end()
                self._feeds.clear()

    def _tell_opened(self, error: PandoError | None) -> None:
        with contextlib.suppress(InvalidStateError):  # the caller has stopped waiting
            if error is None:
                self.opened.set_result(None)
            else:
                self.opened.set_exception(error)

    def _emit(self, event: SessionEvent) -> None:
        with self._feeds_lock:
            self._latest = [event]
            for feed in self._feeds:
                feed._put([event])


def _inherited() -> PandoError:
    return SessionClosedError("the session belongs to the process that this one was forked from")
