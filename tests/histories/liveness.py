"""The rules for what must have happened by the end of a checkpoint.

The workload gives up every lock after a moment, and never stops writing. So every place, call and
change from before a checkpoint must be dealt with soon, however the faults have delayed it.
"""

from collections.abc import Iterator

from history import Call, Checkpoint, History
from safety import ACQUISITIONS, Violation, violation, watched_changes
from timeline import Place, Timeline


class Liveness:
    """Knows only what had happened at the end of the checkpoint. The text of a violation stays the
    same at later checkpoints."""

    def __init__(self, history: History, checkpoint: Checkpoint) -> None:
        self._checkpoint = checkpoint
        self._tree = Timeline(one for one in history.changes if one.seen <= checkpoint.ended)
        self._calls = {call.id: call for call in list(history.calls)
                       if call.began <= checkpoint.ended}
        self._old_calls = [call for call in self._calls.values() if call.began < checkpoint.began
                           and call.client not in checkpoint.frozen_clients]

    def violations(self) -> Iterator[Violation]:
        yield from self._queues()
        yield from self._unanswered_calls()
        yield from self._workers()
        yield from self._caches()
        yield from self._watches()
        yield from self._observers()

    def _runs(self, call: Call) -> bool:
        return call.ended > self._checkpoint.ended

    def _running(self, command: str) -> Iterator[Call]:
        return (call for call in self._old_calls if call.command == command and self._runs(call))

    def _new_successes(self, command: str) -> Iterator[Call]:
        return (call for call in self._calls.values() if call.command == command
                and call.began >= self._checkpoint.began and not self._runs(call)
                and call.succeeded)

    def _events(self, call: Call) -> list[list[str]]:
        return [event for time, event in call.events if time <= self._checkpoint.ended]

    def _queues(self) -> Iterator[Violation]:
        for queue in self._tree.queues.values():
            # The other places only wait for the first one.
            first = next(iter(queue.values()), None)
            if first and first.token <= self._checkpoint.revision:
                yield self._blame(first)

    def _blame(self, place: Place) -> Violation:
        call = self._calls[place.call]
        if call.client in self._checkpoint.frozen_clients:
            return violation("frozen client", call, "keeps its place although its client is frozen")
        if self._runs(call):
            return violation("abandoned lock", call, "has the lock, and was never told")
        given_up = f"failed with {call.reason}" if call.reason else "was released"
        return violation("abandoned lock", call, f"{given_up}, but its place stays")

    def _unanswered_calls(self) -> Iterator[Violation]:
        queued = {place.call for queue in self._tree.queues.values() for place in queue.values()}
        for call in self._old_calls:
            may_wait = call.command in ("watch", "observe") or (
                call.command in ACQUISITIONS and call.id in queued)
            if self._runs(call) and not may_wait:
                yield violation("progress", call, "never ends")

    def _workers(self) -> Iterator[Violation]:
        workers = {call.client: call.driver for call in self._old_calls if call.command == "put"}
        for client in workers.keys() - {call.client for call in self._new_successes("put")}:
            yield Violation("progress", workers[client], f"no put of {client} succeeds any more")

    def _caches(self) -> Iterator[Violation]:
        revisions = {call.target: int(call.result[1]) for call in self._new_successes("snapshot")
                     if call.result[0] == "false"}
        for cache in self._old_calls:
            if cache.command == "cache" and cache.succeeded:
                due = max((change.revision for change in self._tree.changes_below(cache.path)
                           if change.revision <= self._checkpoint.revision and not change.hidden),
                          default=0)
                if revisions.get(cache.id, -1) < due:
                    yield violation("progress", cache, "does not catch up")

    def _watches(self) -> Iterator[Violation]:
        revision = self._checkpoint.revision
        for call in self._running("watch"):
            changes, end = watched_changes(self._tree.changes_below(call.path), int(call.argument))
            if end <= revision:
                yield violation("watch", call, f"goes on, although revision {end} hid a node")
            elif len(self._events(call)) < sum(change.revision <= revision for change in changes):
                yield violation("progress", call, "neither catches up nor ends")

    def _observers(self) -> Iterator[Violation]:
        for call in self._running("observe"):
            recent = {span.value for span in self._tree.holders[call.path]
                      if span.end > self._checkpoint.revision}
            events = self._events(call)
            if not events or "".join(events[-1]) not in recent:
                yield violation("progress", call, "neither catches up nor ends")
