"""NodeWatch: the current Stat of one node. Used by the event loop's thread only."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Sequence

from pando._bridge import background, wait_async
from pando._client import Client
from pando._subscriptions import REFUSAL_PAUSE, Subscription, is_refusal
from pando.errors import CompactedError, NoNodeError, PandoError, TimedOutError
from pando.v1 import common_pb2 as common
from pando.v1 import tree_pb2 as tree
from pando.watches import watch_node


class NodeWatch:
    """Calls `on_change` when `stat` or `error` may have changed.

    After a refusal of the watch, COMPACTED or TIMEOUT, it polls the node and tries to watch again.
    """

    def __init__(self, client: Client, path: str, on_change: Callable[[], None]) -> None:
        self.stat: common.Stat | None = None  # None: the node does not exist, or is not read yet
        self.is_read = False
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

    async def open(self, seconds: float | None, *, may_poll: bool) -> None:
        """Returns once it watches or, if it may, polls. Call close() also if it fails."""
        try:
            await self._client.core.subscribe(self._subscription, seconds)
        except PandoError:
            if not may_poll or self._polling is None:
                raise

    async def read(self, seconds: float | None) -> None:
        """Asks for the node. Raises if the session may not read it, even if it is its own."""
        known = self.revision
        request = tree.GetRequest(path=self._path, without_data=True)
        try:
            response = await wait_async(self._client.submit(request, seconds))
            stat, revision = response.stat, response.header.revision
        except NoNodeError:
            stat, revision = None, known
        # Drop the answer if a watch event with a newer state has arrived during the read.
        if self.revision == known:
            self.stat, self.revision, self.is_read = stat, revision, True
            self._on_change()

    def close(self) -> None:
        if self._polling is not None:
            self._polling.cancel()
        self._client.core.subscriptions.remove(self._subscription)

    def start(self, initial: Sequence[tree.WalkEntry], revision: int) -> None:
        self.stat, self.revision = initial[0].stat if initial else None, revision
        self.is_read = True
        self._on_change()

    def take(self, events: Sequence[tree.WatchEvent]) -> bool:
        last = events[-1]
        self.stat = None if last.kind == tree.EVENT_KIND_DELETED else last.stat
        self.revision = last.revision
        self._on_change()
        return True

    def end(self, error: PandoError) -> None:
        self.close()
        core = self._client.core
        may_pass = isinstance(error, CompactedError | TimedOutError) or is_refusal(error)
        if core.end is None and may_pass:
            self._subscription = Subscription(self._request, self)
            core.subscriptions.hold(self._subscription)
            self._polling = background(self._poll())
        else:
            self.error = error
            self._on_change()

    async def _poll(self) -> None:
        """One round. If the watch is refused again, end() starts the next."""
        # Errors can be ignored here, because the watch also reports the lasting ones: a lost
        # session, or a namespace that denies access.
        with contextlib.suppress(PandoError):
            await self.read(None)
        await asyncio.sleep(REFUSAL_PAUSE)
        core = self._client.core
        self._subscription.seen = core.header().min_revision
        core.subscriptions.resume(self._subscription)
