"""Watches: all watches of a session, on one stream.

A reply must wait for the events that precede it. Its `stream_revision` covers all streams of the
session together, and a stream without events reports its progress only once a second, so separate
streams would delay replies. Each watch has its own cursor: the stream starts at the lowest one, and
each watch takes the events above its own.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Sequence

from pando.errors import CompactedError, InvalidError
from pando.feed import Feed
from pando.v1 import common_pb2 as common
from pando.v1 import tree_pb2 as tree

# A watch with more unread events than this is lagging: it leaves the stream until half are read.
EVENTS_MAX = 10_000
TARGETS_MAX = 10_000

_NEVER = 1 << 63


def watch_node(path: str, *, with_data: bool = False) -> tree.WatchTarget:
    """Returns a target for all changes of one node."""
    return tree.WatchTarget(path=path, kind=tree.WATCH_KIND_NODE, with_data=with_data)


def watch_children(path: str) -> tree.WatchTarget:
    """Returns a target for the creation and deletion of a node's children."""
    return tree.WatchTarget(path=path, kind=tree.WATCH_KIND_CHILDREN)


def watch_subtree(path: str, *, with_data: bool = False) -> tree.WatchTarget:
    """Returns a target for all changes of a node and its descendants."""
    return tree.WatchTarget(path=path, kind=tree.WATCH_KIND_SUBTREE, with_data=with_data)


def matches(target: tree.WatchTarget, event: tree.WatchEvent) -> bool:
    """Returns whether the target selects the event, by the same rules as the server."""
    if target.kind == tree.WATCH_KIND_CHILDREN:
        parent = event.path.rpartition("/")[0] or "/"
        created_or_deleted = event.kind in (tree.EVENT_KIND_CREATED, tree.EVENT_KIND_DELETED)
        return created_or_deleted and event.path != "/" and parent == target.path
    if event.path == target.path:
        return True
    below = target.path.rstrip("/") + "/"
    return target.kind == tree.WATCH_KIND_SUBTREE and event.path.startswith(below)


class Watch(Feed[tree.WatchEvent]):
    """The events of some targets, each exactly once, in order and without gaps.

    Iterate over the watch, or get() one event at a time. It ends with CompactedError if changes it
    needs have been discarded, and when the session ends.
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
        self._cursor = (
            cursor  # events up to here were delivered; used by the event loop's thread only
        )
        self._lagging = False
        # Whether the current stream was opened for this watch. A stream that was not does not carry
        # its events, and must not move its cursor.
        self._streamed = False
        self._home: tuple[Watches, asyncio.AbstractEventLoop] | None = None

    def get(self, timeout: float | None = None) -> tree.WatchEvent:
        event = super().get(timeout)
        if self._lagging and len(self) <= EVENTS_MAX // 2:
            self._ask(Watches.resume)
        return event

    def close(self) -> None:
        """Ends the watch."""
        self._ask(Watches.remove)
        self._end()

    def _ask(self, change: Callable[[Watches, Watch], None]) -> None:
        assert self._home is not None
        watches, loop = self._home
        loop.call_soon_threadsafe(change, watches, self)


class Watches:
    """Used by the event loop's thread only."""

    def __init__(self) -> None:
        self._all: list[Watch] = []
        self._partial: list[tree.WatchEvent] = []
        self._opened_at = _NEVER
        self._moved = asyncio.Event()
        self.changed = asyncio.Event()  # the stream must be reopened

    def add(self, watch: Watch) -> None:
        if sum(len(w.targets) for w in self._all) + len(watch.targets) > TARGETS_MAX:
            raise InvalidError(f"a session watches at most {TARGETS_MAX} targets", "TOO_LARGE")
        watch._home = (self, asyncio.get_running_loop())
        self._all.append(watch)
        self._change()

    def remove(self, watch: Watch) -> None:
        if watch in self._all:
            self._all.remove(watch)
            self._change()

    def resume(self, watch: Watch) -> None:
        if watch in self._all and watch._lagging:
            watch._lagging = False
            self._change()

    def request(self, header: common.RequestHeader) -> tree.WatchRequest | None:
        """Returns the request that opens the stream, or None if there is nothing to watch."""
        self.changed.clear()
        self.disconnected()
        live = self._live()
        for watch in live:
            watch._streamed = True
        if not live:
            return None
        return tree.WatchRequest(
            header=header,
            targets=[target for watch in live for target in watch.targets],
            start_revision=self._cursor() + 1,
            batch_revisions=True,
        )

    def disconnected(self) -> None:
        self._opened_at = _NEVER
        self._partial.clear()

    def take(self, response: tree.WatchResponse) -> None:
        """Gives the events of a message to the watches."""
        if self._opened_at == _NEVER:
            self._opened_at = response.header.revision
        self._partial.extend(response.events)
        if response.partial:
            return  # a new stream would start this revision again
        events, self._partial = self._partial, []
        for watch in [watch for watch in self._all if watch._streamed]:
            self._tell(watch, events, response.progress_revision)
        self._notify()

    def compacted(self, error: CompactedError) -> None:
        """Ends the watches that need changes below error.oldest_revision."""
        live = self._live()
        for watch in [w for w in live if w._cursor + 1 < error.oldest_revision] or live:
            self._all.remove(watch)
            watch._end(error)
        self._change()

    async def precede(self, header: common.ResponseHeader) -> None:
        """Returns once the events that precede a reply with this header are delivered."""
        while self._due(header) > self._cursor():
            await self._moved.wait()

    def end(self, error: Exception | None) -> None:
        for watch in self._all:
            watch._end(error)
        self._all.clear()
        self._notify()

    def _tell(self, watch: Watch, events: Iterable[tree.WatchEvent], progress: int) -> None:
        wanted = [
            event
            for event in events
            if event.revision > watch._cursor
            and any(matches(target, event) for target in watch.targets)
        ]
        watch._cursor = max(watch._cursor, progress)
        # Set before the events can be taken, because their reader must see it to resume the watch.
        if len(watch) + len(wanted) > EVENTS_MAX:
            watch._lagging = True
            watch._streamed = False
            self.changed.set()
        watch._put(wanted)

    def _due(self, header: common.ResponseHeader) -> int:
        # When the server sent a reply as old as the stream, it may not have known the stream.
        if header.revision <= self._opened_at:
            return header.revision
        return header.stream_revision

    def _live(self) -> list[Watch]:
        return [watch for watch in self._all if not watch._lagging]

    def _cursor(self) -> int:
        return min((watch._cursor for watch in self._live()), default=_NEVER)

    def _change(self) -> None:
        self.changed.set()
        self._notify()

    def _notify(self) -> None:
        self._moved.set()
        self._moved = asyncio.Event()
