"""Watch, and the functions that make its targets."""

from __future__ import annotations

import functools
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING

from pando._bridge import Resource
from pando._subscriptions import Subscription
from pando.errors import PandoError, SessionClosedError
from pando.feed import ClosableFeed
from pando.v1 import tree_pb2 as tree

if TYPE_CHECKING:
    from pando._client import Client

# A watch with more unread events than this is lagging: it leaves the stream until half are read.
EVENTS_MAX = 10_000


def watch_node(path: str, *, with_data: bool = True) -> tree.WatchTarget:
    """Returns a target for all changes of one node."""
    return tree.WatchTarget(path=path, kind=tree.WATCH_KIND_NODE, with_data=with_data)


def watch_children(path: str, *, with_data: bool = True) -> tree.WatchTarget:
    """Returns a target for the creation and deletion of a node's children."""
    return tree.WatchTarget(path=path, kind=tree.WATCH_KIND_CHILDREN, with_data=with_data)


def watch_subtree(path: str, *, with_data: bool = True) -> tree.WatchTarget:
    """Returns a target for all changes of a node and its descendants."""
    return tree.WatchTarget(path=path, kind=tree.WATCH_KIND_SUBTREE, with_data=with_data)


class Watch(ClosableFeed[tree.WatchEvent], Resource):
    """The events of some targets, each exactly once, in order and without gaps.

    Iterate over the watch, or get() one event at a time. It ends with CompactedError if changes it
    needs have been discarded, with PermissionDeniedError if an ACL hides a node that it follows,
    and when the session ends.
    """

    def __init__(
        self,
        targets: Sequence[tree.WatchTarget],
        initial: Sequence[tree.WalkEntry],
        cursor: int,
    ) -> None:
        super().__init__()
        self.targets = tuple(targets)
        # With send_initial: the state before the events.
        self.initial = tuple(initial)
        # The revision from which the watch has all events.
        self.start_revision = cursor + 1
        self._resume: Callable[[], None] | None = None  # set while it is lagging
        self._is_stale: Callable[[], bool] = lambda: True

    @property
    def stale(self) -> bool:
        """Whether events are held up: the watch has no server, is catching up, or has ended."""
        return self._is_stale()

    def _taken(self) -> None:
        if self._resume is not None and len(self) <= EVENTS_MAX // 2:
            resume, self._resume = self._resume, None
            resume()

    def _abandon(self) -> None:
        self.close()


class _WatchSink:
    """Fills a Watch."""

    def __init__(self, client: Client, request: tree.AddWatch) -> None:
        self._client = client
        self.subscription = Subscription(request, self)
        self.watch = Watch(request.targets, (), 0)
        self.watch._on_close = self._posted(client.core.subscriptions.remove)
        self.watch._is_stale = functools.partial(
            client.core.subscriptions.is_stale, self.subscription
        )

    def start(self, initial: Sequence[tree.WalkEntry], revision: int) -> None:
        self.watch.initial, self.watch.start_revision = tuple(initial), revision + 1

    def take(self, events: Sequence[tree.WatchEvent]) -> bool:
        # Under the feed's lock, so that the reader of the last event sees that it must resume.
        with self.watch._condition:
            self.watch._put(events)
            if len(self.watch) <= EVENTS_MAX:
                return True
            self.watch._resume = self._posted(self._client.core.subscriptions.resume)
            return False

    def end(self, error: PandoError) -> None:
        self.watch._end(None if isinstance(error, SessionClosedError) else error)

    def _posted(self, change: Callable[[Subscription], None]) -> Callable[[], None]:
        return functools.partial(self._client.post, change, self.subscription)


async def _open_watch(client: Client, request: tree.AddWatch, seconds: float) -> Watch:
    sink = _WatchSink(client, request)
    await client.core.subscribe(sink.subscription, seconds)
    return sink.watch
