"""TreeCache and Discovery: what Session.cache and Session.discover return."""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Self

from pando._bridge import wait
from pando._mirror import Mirror, parent_of
from pando.changes import Change, Changes, Node, Snapshot
from pando.errors import PandoError

_log = logging.getLogger("pando")


class BaseView:
    """What all caches have in common. Their reads are local, and never wait."""

    def __init__(self, mirror: Mirror) -> None:
        self._mirror = mirror

    @property
    def path(self) -> str:
        return self._mirror.path

    @property
    def revision(self) -> int:
        """The revision of the state: that of its last change, or at which it was read."""
        return self._mirror.revision

    @property
    def stale(self) -> bool:
        """Whether changes may be missing: it has no server or access, is behind, or has ended."""
        return self._mirror.stale

    @property
    def error(self) -> PandoError | None:
        """The denial that holds up the updates for now, or the error that has ended them."""
        return self._mirror.problem

    def _selects(self, path: str) -> bool:
        return True

    def _changes(self, initial: bool) -> Changes:
        return self._mirror.changes(self._selects, initial)

    def _close(self) -> Future[None]:
        return self._mirror.client.clean_up(self._mirror.close())

    def _report_listener(self, change: Change) -> None:
        _log.exception("a listener of %s has failed on a change of %s", self.path, change.path)


class BaseTreeCache(BaseView):
    def get(self, path: str) -> Node | None:
        """Returns the node at an absolute path, or None."""
        return self._mirror.get(path)

    def children(self, path: str) -> list[str]:
        """Returns the names of a node's children, in order. A missing node has none."""
        return sorted(self._mirror.children(path))

    def snapshot(self) -> Snapshot:
        """Returns a copy of all nodes at one revision. Two other reads may see two revisions."""
        return self._mirror.snapshot()


class BaseDiscovery(BaseView):
    def members(self) -> dict[str, bytes]:
        """Returns the data of the children by name, in order of name."""
        children = self._mirror.children(self.path)
        return {name: children[name].data for name in sorted(children)}

    def _selects(self, path: str) -> bool:
        return parent_of(path) == self.path


class _BlockingView(BaseView):
    def changes(self, *, initial: bool = False) -> Changes:
        """Returns a feed of the later changes; with `initial`, first a CREATED for each node.

        A change arrives after its whole revision is applied. If an error ends the cache, the feed
        raises it.
        """
        return self._changes(initial)

    def listen(self, listener: Callable[[Change], object], *, initial: bool = False) -> Changes:
        """Calls `listener` for each of changes(), in a thread of its own, until they are closed.

        The listener may block and call the session. Its exceptions are logged.
        """
        changes = self._changes(initial)
        threading.Thread(
            target=self._listen, args=(changes, listener), name="pando listener", daemon=True
        ).start()
        return changes

    def close(self) -> None:
        """Ends the updates. The last state can still be read."""
        wait(self._close())

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _listen(self, changes: Changes, listener: Callable[[Change], object]) -> None:
        try:
            for change in changes:
                try:
                    listener(change)
                except Exception:
                    self._report_listener(change)
        except PandoError:
            pass  # the cache has logged it


class TreeCache(BaseTreeCache, _BlockingView):
    """A local copy of a subtree, always at one revision. Thread-safe.

    It shows a write of its session as soon as the write has returned. After COMPACTED or a lost
    session, it reads the subtree again and reports the differences as changes. A node that an ACL
    hides is reported as deleted.
    """


class Discovery(BaseDiscovery, _BlockingView):
    """The children of a node, such as the registrations of a service. Recovers as a TreeCache."""
