"""The states that the tree went through, made from the changes that the witness saw."""

import bisect
import collections
import dataclasses
from collections.abc import Iterable

from history import NEVER, Change

NOBODY = ""


@dataclasses.dataclass
class Span:
    """A value that held from the revision `first` until before the revision `end`."""

    value: str
    first: int
    end: float = NEVER
    hidden: bool = False

    def covers(self, revision: int) -> bool:
        return self.first <= revision < self.end


@dataclasses.dataclass
class Place:
    """A node in the queue of a lock or an election."""

    call: str
    queue: str
    session: int
    token: int
    seen: float  # a time after its creation


def is_below(path: str, top: str) -> bool:
    return f"{path}/".startswith(f"{top}/")


class Timeline:
    def __init__(self, changes: Iterable[Change]) -> None:
        self.changes = list(changes)
        # The keys of these two are the paths of a node and of a queue.
        self.values: dict[str, list[Span]] = collections.defaultdict(list)
        self.holders: dict[str, list[Span]] = collections.defaultdict(lambda: [Span(NOBODY, 0)])
        self.writes: dict[str, list[Change]] = collections.defaultdict(list)  # by their data
        self.places: list[Place] = []
        # The places that are left after the last change, by queue and by path, the holder first.
        self.queues: dict[str, dict[str, Place]] = collections.defaultdict(dict)
        self._subtrees: dict[str, tuple[set[str], list[Change]]] = {}  # their paths and changes
        for change in self.changes:
            self._apply(change)

    def readable_nodes(self, top: str, revision: int) -> set[str]:
        """Returns PATH=DATA for each node of a subtree that the drivers may read at `revision`."""
        nodes = set()
        for path in self._subtree(top)[0]:
            spans = self.values[path]
            span = spans[bisect.bisect_right(spans, revision, key=lambda one: one.first) - 1]
            if span.covers(revision) and not span.hidden:
                nodes.add(f"{path}={span.value}")
        return nodes

    def changes_below(self, top: str) -> list[Change]:
        return self._subtree(top)[1]

    def _subtree(self, top: str) -> tuple[set[str], list[Change]]:
        if top not in self._subtrees:
            changes = [change for change in self.changes if is_below(change.path, top)]
            self._subtrees[top] = ({change.path for change in changes}, changes)
        return self._subtrees[top]

    def _apply(self, change: Change) -> None:
        parent, _, name = change.path.rpartition("/")
        if name.startswith("session-"):
            self._apply_to_queue(parent, change)
            return
        values = self.values[change.path]
        if values:
            values[-1].end = min(values[-1].end, change.revision)
        if change.kind == "DELETED":
            return
        values.append(Span(change.data, change.revision, hidden=change.hidden))
        if change.kind != "ACL_CHANGED":
            self.writes[change.data].append(change)

    def _apply_to_queue(self, path: str, change: Change) -> None:
        queue, holders = self.queues[path], self.holders[path]
        if change.kind == "CREATED":
            queue[change.path] = Place(change.data, path, change.owner, change.revision,
                                       change.seen)
            self.places.append(queue[change.path])
        elif change.kind == "DELETED":
            del queue[change.path]
        holder = next((str(place.token) for place in queue.values()), NOBODY)
        if holder != holders[-1].value:
            holders[-1].end = change.revision
            holders.append(Span(holder, change.revision))
