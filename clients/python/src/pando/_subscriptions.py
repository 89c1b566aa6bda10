"""Subscriptions: the watches of a session on one WatchMany stream, and the replies they hold up.

    add ──► unsent ──next_request──► sent ──started──► active ──its sink is full──► paused
              ▲                        │                 │                            │
              └──────disconnected──────┴─────────────────┴───────────resume───────────┘

It does no I/O, and is used by the event loop's thread only.
"""

from __future__ import annotations

import asyncio
import bisect
from collections.abc import Sequence
from typing import Protocol

from pando._backlog import MESSAGE_BYTES_MAX, REQUEST_BYTES_MAX
from pando.errors import NoSpaceError, OverloadedError, PandoError, _too_large, operation_error
from pando.v1 import common_pb2 as common
from pando.v1 import tree_pb2 as tree

_CANCELS_PER_MESSAGE_MAX = 50_000
# Seconds before an object whose watch was refused asks for it again.
REFUSAL_PAUSE = 0.5
# Seconds for which a stream may stay silent after a heartbeat has shown that it owes events.
_OVERDUE = 1.0


class Sink(Protocol):
    """Receives what a subscription delivers. Called before the replies that follow it."""

    def start(self, initial: Sequence[tree.WalkEntry], revision: int) -> None:
        """The watch is active, and will deliver the events after `revision`."""

    def take(self, events: Sequence[tree.WatchEvent]) -> bool:
        """Takes whole revisions. False pauses the subscription until it is resumed."""

    def end(self, error: PandoError) -> None:
        """The watch or its session has ended. Not called for a subscription that was removed."""


def is_refusal(error: PandoError) -> bool:
    """Returns whether a watch that has ended with this error may be accepted later."""
    return error.retriable or isinstance(error, NoSpaceError | OverloadedError)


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


class Subscription:
    def __init__(self, request: tree.AddWatch, sink: Sink) -> None:
        self.request = request
        self.sink = sink
        self.size = request.ByteSize()
        # Done once it has started for the first time, or with the error that ended it before.
        self.opened: asyncio.Future[PandoError | None] = asyncio.get_running_loop().create_future()
        self.seen = 0  # the session's revision when it was added
        self.initial: list[tree.WalkEntry] = []
        # Events up to here were delivered; while it is active, also those up to the stream's
        # progress. Only meaningful if `has_started`.
        self.cursor = 0
        self.has_started = False
        self.watch_id = 0  # 0: not on the stream
        # It is active, and has caught up. Any thread may read this.
        self.is_current = False

    def as_requested(self, event: tree.WatchEvent) -> tree.WatchEvent:
        """Returns an event without the data that only another watch has asked for."""
        targets = self.request.targets
        if not event.HasField("data") or any(t.with_data and matches(t, event) for t in targets):
            return event
        return tree.WatchEvent(
            revision=event.revision, kind=event.kind, path=event.path, stat=event.stat
        )


class _Progress:
    """The progress of a stream, which falls when a watch starts in the past."""

    def __init__(self) -> None:
        self.now = 0
        self.messages = 0
        # Pairs of (message number, progress) for each message whose progress no later message has
        # reached. Along the list, the numbers rise and the progress falls.
        self._peaks: list[tuple[int, int]] = []

    def record(self, revision: int) -> None:
        while self._peaks and self._peaks[-1][1] <= revision:
            self._peaks.pop()
        self._peaks.append((self.messages, revision))
        self.now = revision
        self.messages += 1

    def highest_since(self, message: int) -> int:
        index = bisect.bisect_left(self._peaks, (message, 0))
        return self._peaks[index][1] if index < len(self._peaks) else 0


class _Stream:
    """What is known of one WatchMany stream."""

    def __init__(self) -> None:
        self.sent: dict[int, Subscription] = {}  # by watch_id
        self.active: dict[Subscription, int] = {}  # with the message that started each
        # The subscriptions whose initial state was older than their `seen`. They start again when
        # the server has caught up.
        self.stale: set[Subscription] = set()
        # The subscriptions that are not current yet, each with the revision that it has to reach.
        self.catching_up: dict[Subscription, int] = {}
        self.cancels: list[int] = []
        self.partial: list[tuple[tree.WatchEvent, tree.WatchMatch]] = []
        self.progress = _Progress()
        self.server_id = 0
        self.last_start = 0  # the server's revision when it last started a watch
        self.report_wanted = 0
        self.report_asked = 0
        # From a heartbeat that shows the stream to be behind until the stream's next message.
        self.overdue_timer: asyncio.TimerHandle | None = None
        self.is_overdue = False

    def clear_overdue(self) -> None:
        if self.overdue_timer is not None:
            self.overdue_timer.cancel()
        self.overdue_timer, self.is_overdue = None, False


class Subscriptions:
    def __init__(self) -> None:
        self._unsent: dict[Subscription, None] = {}  # in order
        self._paused: set[Subscription] = set()
        # The subscriptions that have started before, and are neither active nor paused. Replies are
        # held back until they are active again.
        self._resuming: set[Subscription] = set()
        self._stream = _Stream()
        self._last_watch_id = 0
        self._end: PandoError | None = None
        self._moved = asyncio.Event()
        self._interrupted = asyncio.Event()  # A subscription may have become stale.
        self.changed = asyncio.Event()  # next_request() may have something

    # --- For the session ----------------------------------------------------------------------

    def add(self, subscription: Subscription, seen: int) -> None:
        """Unless it names a start revision, the watch starts no earlier than revision `seen`."""
        subscription.seen = seen
        if self._end is not None:
            self._fail(subscription, self._end)
        elif subscription.size > REQUEST_BYTES_MAX:
            self._fail(subscription, _too_large(subscription.size, REQUEST_BYTES_MAX))
        else:
            self._enqueue(subscription)

    def remove(self, subscription: Subscription) -> None:
        self._leave_stream(subscription)
        self._unsent.pop(subscription, None)
        self._paused.discard(subscription)
        self._resuming.discard(subscription)
        self._notify()

    def hold(self, subscription: Subscription) -> None:
        """Adds it as paused, so that its sink hears at once of an end of the session."""
        self._paused.add(subscription)

    def resume(self, subscription: Subscription) -> None:
        if subscription in self._paused:
            self._paused.remove(subscription)
            self._enqueue(subscription)

    def end(self, error: PandoError) -> None:
        self._end = error
        for subscription in [*self._stream.sent.values(), *self._unsent, *self._paused]:
            self._fail(subscription, error)

    async def precede(self, header: common.ResponseHeader) -> None:
        """Returns once the events that precede a reply with this header are delivered."""
        while self.holds(header):
            await self._moved.wait()

    def holds(self, header: common.ResponseHeader) -> bool:
        """Returns whether a reply with this header has to wait for events."""
        return bool(self._resuming) or self._is_behind(header)

    def is_stale(self, subscription: Subscription) -> bool:
        """Returns whether events may be missing for now. Thread-safe."""
        return not subscription.is_current or self._stream.is_overdue

    async def interruption(self) -> None:
        """Returns when a stream has ended or is overdue, or when a subscription has failed."""
        await self._interrupted.wait()

    # --- For the link -------------------------------------------------------------------------

    @property
    def needs_stream(self) -> bool:
        return bool(self._unsent)

    def next_request(self) -> tree.WatchManyRequest | None:
        stream = self._stream
        request = tree.WatchManyRequest()
        if stream.report_wanted and not stream.report_asked:
            request.report_revision = stream.report_asked = stream.report_wanted
            stream.report_wanted = 0
        if stream.cancels:
            request.cancel.extend(stream.cancels[:_CANCELS_PER_MESSAGE_MAX])
            del stream.cancels[:_CANCELS_PER_MESSAGE_MAX]
            return request
        for subscription in self._take_unsent():
            self._last_watch_id += 1
            subscription.watch_id = self._last_watch_id
            stream.sent[subscription.watch_id] = subscription
            add = request.add.add()
            add.CopyFrom(subscription.request)
            add.watch_id = subscription.watch_id
            if subscription.has_started:
                add.start_revision, add.send_initial = subscription.cursor + 1, False
        return request if request.add or request.report_revision else None

    def note_heartbeat(self, header: common.ResponseHeader) -> None:
        """Finds a silent stream long before its limit on silence is reached, if it owes events."""
        stream = self._stream
        if stream.overdue_timer is None and self._is_behind(header):
            loop = asyncio.get_running_loop()
            stream.overdue_timer = loop.call_later(_OVERDUE, self._mark_overdue)

    def take(self, response: tree.WatchManyResponse) -> None:
        stream = self._stream
        stream.clear_overdue()
        stream.server_id = response.header.server_id
        for part in response.initial:
            if subscription := stream.sent.get(part.watch_id):
                subscription.initial.extend(part.nodes)
        for started in response.started:
            stream.last_start = response.header.revision
            if subscription := stream.sent.get(started.watch_id):
                self._start(subscription, started.progress_revision)
        full = self._deliver(self._whole_revisions(response))
        stream.progress.record(response.progress_revision)
        if stream.report_asked <= stream.progress.now:
            stream.report_asked = 0
        for subscription in full:
            if subscription in stream.active:
                self._leave_stream(subscription)
                self._paused.add(subscription)
        for ended in response.ended:
            if subscription := stream.sent.get(ended.watch_id):
                self._fail(subscription, operation_error(ended.error))
        for subscription, revision in list(stream.catching_up.items()):
            if subscription.cursor >= revision or self._has_reached(revision):
                subscription.is_current = True
                del stream.catching_up[subscription]
        for subscription in list(stream.stale):
            if self._has_reached(subscription.seen):
                self._leave_stream(subscription)
                self._enqueue(subscription)
        self._notify()

    def disconnected(self) -> None:
        """Queues the watches of the stream for the next one."""
        for subscription in list(self._stream.sent.values()):
            self._leave_stream(subscription)
            self._enqueue(subscription)
        self._stream.clear_overdue()
        self._stream = _Stream()
        self._interrupt()

    # --- Steps --------------------------------------------------------------------------------

    def _mark_overdue(self) -> None:
        self._stream.is_overdue = True
        self._interrupt()

    def _interrupt(self) -> None:
        self._interrupted.set()
        self._interrupted.clear()

    def _enqueue(self, subscription: Subscription) -> None:
        self._unsent[subscription] = None
        if subscription.has_started:
            self._resuming.add(subscription)
        self.changed.set()

    def _take_unsent(self) -> list[Subscription]:
        taken: list[Subscription] = []
        size = 0
        for subscription in self._unsent:
            size += subscription.size
            if taken and size > MESSAGE_BYTES_MAX // 2:  # the other half is for their ids
                break
            taken.append(subscription)
        for subscription in taken:
            del self._unsent[subscription]
        return taken

    def _start(self, subscription: Subscription, revision: int) -> None:
        initial, subscription.initial = subscription.initial, []
        # Behind a proxy, the stream's server may lag behind the servers that answered the session's
        # calls. A new watch must not start before a revision that the session has seen.
        if not subscription.has_started and not subscription.request.start_revision:
            if subscription.request.send_initial and revision < subscription.seen:
                self._stream.stale.add(subscription)
                return
            revision = max(revision, subscription.seen)
        self._stream.active[subscription] = self._stream.progress.messages
        self._resuming.discard(subscription)
        if subscription.has_started:
            self._stream.catching_up[subscription] = self._stream.last_start
        else:
            subscription.has_started, subscription.cursor = True, revision
            subscription.is_current = True
            if not subscription.opened.done():
                subscription.opened.set_result(None)
            subscription.sink.start(initial, revision)

    def _whole_revisions(
        self, response: tree.WatchManyResponse
    ) -> list[tuple[tree.WatchEvent, tree.WatchMatch]]:
        """Returns the events of whole revisions, and keeps those of an incomplete one.

        If a part were delivered and the stream broke, the next stream would repeat that part.
        """
        events = self._stream.partial
        events.extend(zip(response.events, response.matches, strict=True))
        whole = len(events)
        if response.partial and events:
            whole = bisect.bisect_left(events, events[-1][0].revision, key=lambda e: e[0].revision)
        self._stream.partial = events[whole:]
        return events[:whole]

    def _deliver(self, events: list[tuple[tree.WatchEvent, tree.WatchMatch]]) -> list[Subscription]:
        """Returns the subscriptions whose sinks are full."""
        stream = self._stream
        batches: dict[Subscription, list[tree.WatchEvent]] = {}
        for event, match in events:
            watch_ids = match.watch_ids
            for watch_id in watch_ids:
                subscription = stream.sent.get(watch_id)
                if subscription in stream.active and event.revision > subscription.cursor:
                    own = event if len(watch_ids) == 1 else subscription.as_requested(event)
                    batches.setdefault(subscription, []).append(own)
        full = []
        for subscription, batch in batches.items():
            subscription.cursor = batch[-1].revision
            if not subscription.sink.take(batch):
                full.append(subscription)
        return full

    def _leave_stream(self, subscription: Subscription) -> None:
        stream = self._stream
        if stream.sent.pop(subscription.watch_id, None) is None:
            return
        if (since := stream.active.pop(subscription, None)) is not None:
            subscription.cursor = max(subscription.cursor, stream.progress.highest_since(since))
        stream.stale.discard(subscription)
        stream.catching_up.pop(subscription, None)
        subscription.is_current = False
        stream.cancels.append(subscription.watch_id)
        subscription.watch_id, subscription.initial = 0, []
        self.changed.set()

    def _fail(self, subscription: Subscription, error: PandoError) -> None:
        self.remove(subscription)
        if not subscription.opened.done():
            subscription.opened.set_result(error)
        subscription.sink.end(error)
        self._interrupt()

    def _is_behind(self, header: common.ResponseHeader) -> bool:
        stream = self._stream
        if not stream.active:
            return False
        # stream_revision covers only the watches that the reply's server knew when it answered. So
        # it can be used only if that is the stream's server, and no watch has started since.
        if header.server_id == stream.server_id and header.revision > stream.last_start:
            return stream.progress.now < header.stream_revision
        return not self._has_reached(header.revision)

    def _has_reached(self, revision: int) -> bool:
        """Returns whether the stream has reached `revision`, and else requests a report of it."""
        stream = self._stream
        if stream.progress.now >= revision:
            return True
        if not stream.report_asked:
            stream.report_wanted = max(stream.report_wanted, revision)
            self.changed.set()
        return False

    def _notify(self) -> None:
        self._moved.set()
        self._moved.clear()
