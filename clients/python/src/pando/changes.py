"""The nodes of a TreeCache, and their changes."""

from __future__ import annotations

import enum
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from pando.feed import ClosableFeed

# When a reader has more unread changes than this, those of each node are merged.
CHANGES_MAX = 10_000


@dataclass(frozen=True, slots=True)
class Node:
    """A node's data, and the fields of its Stat that do not depend on its children or its ACL."""

    path: str
    data: bytes
    has_data: bool  # False: the data is null, and `data` is empty
    version: int
    create_revision: int
    modify_revision: int
    ctime_ms: int
    mtime_ms: int
    ephemeral_owner: int


@dataclass(frozen=True, slots=True)
class Snapshot:
    """A subtree as of one revision."""

    revision: int
    nodes: Mapping[str, Node]  # by path


class ChangeKind(enum.Enum):
    CREATED = "CREATED"
    CHANGED = "CHANGED"
    DELETED = "DELETED"


@dataclass(frozen=True, slots=True)
class Change:
    path: str
    old: Node | None  # None: the node was created
    new: Node | None  # None: the node was deleted

    @property
    def kind(self) -> ChangeKind:
        if self.old is None:
            return ChangeKind.CREATED
        return ChangeKind.DELETED if self.new is None else ChangeKind.CHANGED

    @property
    def name(self) -> str:
        """The last component of the path."""
        return self.path.rpartition("/")[2]


def differences(before: Mapping[str, Node], after: Mapping[str, Node]) -> list[Change]:
    """Returns the deletions, children first, and then the other changes, parents first."""
    kept = {
        path: old
        for path, old in before.items()
        if path in after and after[path].create_revision == old.create_revision
    }
    deleted = sorted(before.keys() - kept.keys(), reverse=True)
    changed = sorted(path for path, new in after.items() if kept.get(path) != new)
    return [Change(path, before[path], None) for path in deleted] + [
        Change(path, kept.get(path), after[path]) for path in changed
    ]


class Changes(ClosableFeed[Change]):
    """The changes of a TreeCache or a Discovery, in order. It ends with the cache.

    A reader that is more than CHANGES_MAX behind skips the intermediate states of nodes, so that
    it takes memory for the size of the tree and not for the length of its history.
    """

    def __init__(self, selects: Callable[[str], bool]) -> None:
        super().__init__()
        self._selects = selects
        self._unread_max = CHANGES_MAX

    def close(self) -> None:
        """Ends the feed, and drops the unread changes."""
        with self._condition:
            self._items.clear()
            super().close()

    def _put(self, items: Sequence[Change]) -> None:
        with self._condition:
            if len(self._items) > self._unread_max:
                self._merge()
            super()._put([change for change in items if self._selects(change.path)])

    def _merge(self) -> None:
        first = {change.path: change.old for change in reversed(self._items)}
        last = {change.path: change.new for change in self._items}
        self._items.clear()
        self._items.extend(differences(_existing(first), _existing(last)))
        self._unread_max = max(CHANGES_MAX, 2 * len(self._items))


def _existing(nodes: Mapping[str, Node | None]) -> dict[str, Node]:
    return {path: node for path, node in nodes.items() if node is not None}
