"""Events: the latest event of a session, and the feeds that get the later ones."""

from __future__ import annotations

import threading
import weakref

from pando._core import SessionEvent
from pando.errors import PandoError
from pando.feed import Feed


class Events:
    """Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        # A feed lives only as long as the program uses it.
        self._feeds: weakref.WeakSet[Feed[SessionEvent]] = weakref.WeakSet()
        self._has_ended = False
        self._error: PandoError | None = None
        self.latest = SessionEvent.CONNECTED

    def feed(self) -> Feed[SessionEvent]:
        feed: Feed[SessionEvent] = Feed()
        with self._lock:
            feed._put([self.latest])
            if self._has_ended:
                feed._end(self._error)
            else:
                self._feeds.add(feed)
        return feed

    def emit(self, event: SessionEvent) -> None:
        with self._lock:
            self.latest, self._has_ended = event, False
            for feed in self._feeds:
                feed._put([event])

    def end(self, error: PandoError | None = None) -> None:
        with self._lock:
            self._has_ended, self._error = True, error
            for feed in self._feeds:
                feed._end(error)
            self._feeds.clear()
