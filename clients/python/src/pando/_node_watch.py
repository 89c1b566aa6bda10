"""NodeWatch: the current Stat of one node. Used by the event loop's thread only."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Sequence

from pando._bridge import background, wait_async
from pando._client import Client
from pando._subscriptions import REFUSAL_PAUSE, Subscription, is_refusal
from pando.errors import CompactedError, NoNodeError, PandoError, TimedOutError, _timed_out
from pando.v1 import common_pb2 as common
from pando.v1 import tree_pb2 as tree
from pando.watches import watch_node

# Seconds between two checks of a node whose watch is stale.
_CHECK_PAUSE = 0.5


class NodeWatch:
    """Calls `on_change` when `stat` or `error` may have changed.

    After a refusal of the watch, COMPACTED or TIMEOUT, it polls the node and tries to watch again.
    While the watch is stale for any reason, it checks that a node of the session's own exists.
    """

    def __init__(self, client: Client, path: str, on_change: Callable[[], None]) -> None:
        self.stat: common.Stat | None = None  # None: the node does not exist, or is not read yet
        self.revision = 0  # `stat` is at least as new
        self.error: PandoError | None = None  # what has ended the watch
        self._client = client
        self._path = path
        self._on_change = on_change
        self._request = tree.AddWatch(
            targets=[watch_node(path, with_data=False)], send_initial=True
        )
        self._subscription = Subscription(self._request, self)
        self._polling: asyncio.Task[None] | None = None
        self._checking: asyncio.Task[None] | None = None
        self._refusal: PandoError | None = None
        self._is_answered = asyncio.Event()  # A server has answered the watch or a check.

    async def open(self, seconds: float | None, *, may_poll: bool) -> None:
        """Returns once it watches or, if it may, polls or checks. Call close() also if it fails."""
        core = self._client.core
        self._checking = background(self._check_while_stale())
        core.subscriptions.add(self._subscription, core.header().min_revision)
        try:
            async with asyncio.timeout(seconds):
                await self._is_answered.wait()
        except TimeoutError:
            raise _timed_out(f"the watch did not start within {seconds} s") from None
        if error := self.error or (None if may_poll else self._refusal):
            raise error

    def close(self) -> None:
        if self._checking is not None:
            self._checking.cancel()
        self._stop_watching()

    def start(self, initial: Sequence[tree.WalkEntry], revision: int) -> None:
        self.stat, self.revision = initial[0].stat if initial else None, revision
        self._is_answered.set()
        self._on_change()

    def take(self, events: Sequence[tree.WatchEvent]) -> bool:
        last = events[-1]
        self.stat = None if last.kind == tree.EVENT_KIND_DELETED else last.stat
        self.revision = last.revision
        self._on_change()
        return True

    def end(self, error: PandoError) -> None:
        self._stop_watching()
        self._is_answered.set()
        core = self._client.core
        may_pass = isinstance(error, CompactedError | TimedOutError) or is_refusal(error)
        if core.end is None and may_pass:
            self._refusal = error
            self._subscription = Subscription(self._request, self)
            core.subscriptions.hold(self._subscription)
            self._polling = background(self._poll())
        else:
            self.close()
            self.error = error
            self._on_change()

    def _stop_watching(self) -> None:
        if self._polling is not None:
            self._polling.cancel()
        self._client.core.subscriptions.remove(self._subscription)

    async def _read(self) -> None:
        known = self.revision
        request = tree.GetRequest(path=self._path, without_data=True)
        try:
            response = await wait_async(self._client.submit(request))
            stat, revision = response.stat, response.header.revision
        except NoNodeError:
            stat, revision = None, known
        # Drop the answer if a watch event with a newer state has arrived during the read.
        if self.revision == known:
            self.stat, self.revision = stat, revision
            self._on_change()

    async def _poll(self) -> None:
        """One round. If the watch is refused again, end() starts the next."""
        # Errors can be ignored here, because the watch also reports the lasting ones: a lost
        # session, or a namespace that denies access.
        with contextlib.suppress(PandoError):
            await self._read()
        await asyncio.sleep(REFUSAL_PAUSE)
        core = self._client.core
        self._subscription.seen = core.header().min_revision
        core.subscriptions.resume(self._subscription)

    async def _check_while_stale(self) -> None:
        core = self._client.core
        while True:
            while not core.subscriptions.is_stale(self._subscription):
                await core.subscriptions.interruption()
            await asyncio.sleep(_CHECK_PAUSE)
            stat = self.stat
            is_own = stat is not None and stat.ephemeral_owner == core.session_id
            if stat is not None and is_own and core.subscriptions.is_stale(self._subscription):
                with contextlib.suppress(PandoError):  # The watch reports the lasting errors.
                    await self._check(stat.create_revision)

    async def _check(self, create_revision: int) -> None:
        core = self._client.core
        exists = await core.has_own_node(self._path, create_revision)
        self._is_answered.set()
        if exists or self.stat is None or self.stat.create_revision != create_revision:
            return
        # A new watch holds up no replies while it waits, and has no events older than the deletion.
        self._stop_watching()
        self._subscription = Subscription(self._request, self)
        core.subscriptions.add(self._subscription, core.header().min_revision)
        self.stat = None
        self._on_change()
