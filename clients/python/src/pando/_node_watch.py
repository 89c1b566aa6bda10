"""NodeWatch: the current Stat of one node. Used by the event loop's thread only."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence

from pando._core import Core
from pando._subscriptions import Subscription
from pando.errors import CompactedError, PandoError
from pando.v1 import common_pb2 as common
from pando.v1 import tree_pb2 as tree
from pando.watches import watch_node

# Seconds before a watch that the server has ended is made again.
_RETRY_PAUSE = 0.1


class NodeWatch:
    """Calls `on_change` when `stat` or `error` has changed. Reads anew after COMPACTED."""

    def __init__(self, core: Core, path: str, on_change: Callable[[], None]) -> None:
        self.stat: common.Stat | None = None  # None: the node does not exist
        self.revision = 0  # of `stat`
        self.error: PandoError | None = None  # what has ended the watch
        self._core = core
        self._on_change = on_change
        self._request = tree.AddWatch(
            targets=[watch_node(path, with_data=False)], send_initial=True
        )
        self._subscription = Subscription(self._request, self)
        self._retry: asyncio.TimerHandle | None = None

    async def open(self, seconds: float | None) -> None:
        """Returns once `stat` is known. Call close() also if it fails."""
        await self._core.subscribe(self._subscription, seconds)

    def close(self) -> None:
        if self._retry is not None:
            self._retry.cancel()
        self._core.subscriptions.remove(self._subscription)

    def start(self, initial: Sequence[tree.WalkEntry], revision: int) -> None:
        self.stat, self.revision = initial[0].stat if initial else None, revision
        self._on_change()

    def take(self, events: Sequence[tree.WatchEvent]) -> bool:
        last = events[-1]
        self.stat = None if last.kind == tree.EVENT_KIND_DELETED else last.stat
        self.revision = last.revision
        self._on_change()
        return True

    def end(self, error: PandoError) -> None:
        if isinstance(error, CompactedError) or error.retriable:
            self._retry = asyncio.get_running_loop().call_later(_RETRY_PAUSE, self._watch_again)
        else:
            self.error = error
            self._on_change()

    def _watch_again(self) -> None:
        self._subscription = Subscription(self._request, self)
        self._core.subscriptions.add(self._subscription, self.revision)
