"""Mirror: the copy of a subtree behind a TreeCache or a Discovery."""

from __future__ import annotations

import asyncio
import dataclasses
import threading
import weakref
from collections.abc import Callable, Sequence

from pando._client import Client
from pando._subscriptions import Subscription
from pando._survivor import Survivor
from pando.changes import Change, Changes, Node, Snapshot, differences
from pando.errors import PandoError, PermissionDeniedError
from pando.v1 import tree_pb2 as tree
from pando.watches import watch_subtree


class Mirror(Survivor):
    """Written by the event loop's thread, whole revisions at a time. Any thread may read it."""

    def __init__(self, client: Client, path: str) -> None:
        super().__init__(client, f"the cache of {path}")
        self.path = path
        self.revision = 0
        self._request = tree.AddWatch(targets=[watch_subtree(path)], send_initial=True)
        self._watch_errors: asyncio.Queue[PandoError] = asyncio.Queue()
        self._lock = threading.Lock()
        self._nodes: dict[str, Node] = {}
        self._children: dict[str, dict[str, Node]] = {}  # by the parent's path, then by name
        # Weak, so that a feed lives only as long as the program uses it.
        self._feeds: weakref.WeakSet[Changes] = weakref.WeakSet()
        self._has_ended = False
        self._source: tuple[Client, Subscription] | None = None

    # --- For readers --------------------------------------------------------------------------

    @property
    def stale(self) -> bool:
        assert self._source is not None
        client, subscription = self._source
        return client.core.subscriptions.is_stale(subscription) or not client.is_guaranteed

    def get(self, path: str) -> Node | None:
        with self._lock:
            return self._nodes.get(path)

    def children(self, path: str) -> dict[str, Node]:
        with self._lock:
            return dict(self._children.get(path, {}))

    def snapshot(self) -> Snapshot:
        with self._lock:
            return Snapshot(self.revision, dict(self._nodes))

    def changes(self, selects: Callable[[str], bool], initial: bool) -> Changes:
        feed = Changes(selects)
        with self._lock:
            if initial:
                feed._put(differences({}, self._nodes))
            if self._has_ended:
                feed._end(self.error)
            else:
                self._feeds.add(feed)
        return feed

    # --- For the subscription -----------------------------------------------------------------

    def start(self, initial: Sequence[tree.WalkEntry], revision: int) -> None:
        nodes = {entry.path: _node_of(entry) for entry in initial}
        changes = differences(self._nodes, nodes)
        with self._lock:
            for change in changes:
                self._apply(change)
            self._publish(changes, revision)

    def take(self, events: Sequence[tree.WatchEvent]) -> bool:
        changes = []
        with self._lock:
            for event in events:
                change = _change_of(event, self._nodes.get(event.path))
                if change.old != change.new:
                    self._apply(change)
                    changes.append(change)
            self._publish(changes, events[-1].revision)
        return True

    def end(self, error: PandoError) -> None:
        self._watch_errors.put_nowait(error)

    # --- Steps --------------------------------------------------------------------------------

    async def _follow(self, client: Client) -> None:
        while True:
            self._watch_errors = asyncio.Queue()
            subscription = Subscription(self._request, self)
            self._source = client, subscription
            try:
                await client.core.subscribe(subscription, None)
                self._mark_working()
                error = await self._watch_errors.get()
            finally:
                client.core.subscriptions.remove(subscription)
            # A running watch ends if an ACL hides one of its nodes. The next one starts without
            # that node, or is refused if the whole subtree is hidden.
            if not isinstance(error, PermissionDeniedError):
                raise error

    def _apply(self, change: Change) -> None:
        if change.new is None:
            del self._nodes[change.path]
        else:
            self._nodes[change.path] = change.new
        parent = parent_of(change.path)
        siblings = self._children.setdefault(parent, {})
        if change.new is None:
            del siblings[change.name]
        else:
            siblings[change.name] = change.new
        if not siblings:
            del self._children[parent]

    def _publish(self, changes: Sequence[Change], revision: int) -> None:
        self.revision = revision
        for feed in self._feeds:
            feed._put(changes)

    def _ended(self) -> None:
        with self._lock:
            self._has_ended = True
            for feed in self._feeds:
                feed._end(self.error)
            self._feeds.clear()


def parent_of(path: str) -> str:
    """Returns "" for the root."""
    return "" if path == "/" else path.rpartition("/")[0] or "/"


def _node_of(entry: tree.WalkEntry | tree.WatchEvent) -> Node:
    stat = entry.stat
    return Node(
        entry.path,
        entry.data,
        entry.HasField("data"),
        stat.version,
        stat.create_revision,
        stat.modify_revision,
        stat.ctime_ms,
        stat.mtime_ms,
        stat.ephemeral_owner,
    )


def _change_of(event: tree.WatchEvent, old: Node | None) -> Change:
    if event.kind == tree.EVENT_KIND_DELETED:
        return Change(event.path, old, None)
    new = _node_of(event)
    # If a transaction changes a node's ACL several times, only the last event has the data.
    if old is not None and event.kind == tree.EVENT_KIND_ACL_CHANGED and not new.has_data:
        new = dataclasses.replace(new, data=old.data, has_data=old.has_data)
    return Change(event.path, old, new)
