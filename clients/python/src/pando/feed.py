"""Feed: a queue of items that threads wait for."""

from __future__ import annotations

import threading
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from typing import Generic, Self, TypeVar

Item = TypeVar("Item")


class Feed(Generic[Item]):
    """Items in order, and then an end or an error. Thread-safe.

    Iterate over the feed, or get() one item at a time.
    """

    def __init__(self, unread_max: int | None = None) -> None:
        self._condition = threading.Condition()
        self._items: deque[Item] = deque(maxlen=unread_max)
        self._ended = False
        self._error: Exception | None = None
        # Called when an item or the end arrives, for readers that do not wait in a thread.
        self._wakers: set[Callable[[], None]] = set()

    def get(self, timeout: float | None = None) -> Item:
        """Returns the next item, waiting for it if necessary.

        Raises TimeoutError if none arrives in time. After the last item, raises the error that
        ended the feed, or StopIteration.
        """
        with self._condition:
            if not self._condition.wait_for(lambda: self._items or self._ended, timeout):
                raise TimeoutError(f"nothing came within {timeout} s")
            if self._items:
                item = self._items.popleft()
                self._taken()
                return item
            raise self._error or StopIteration

    def __iter__(self) -> Iterator[Item]:
        return self

    def __next__(self) -> Item:
        return self.get()

    def __len__(self) -> int:
        """Returns how many items can be taken without waiting."""
        return len(self._items)

    def _put(self, items: Sequence[Item]) -> None:
        with self._condition:
            if items and not self._ended:
                self._items.extend(items)
                self._wake()

    def _end(self, error: Exception | None = None) -> None:
        """Ends the feed after the present items, with an error unless that is None."""
        with self._condition:
            if not self._ended:
                self._ended, self._error = True, error
                self._wake()

    def _wake(self) -> None:
        self._condition.notify_all()
        for waker in self._wakers:
            waker()

    def _taken(self) -> None:
        """Called with the lock held, after an item was taken."""


class ClosableFeed(Feed[Item]):
    """A feed that its reader can end. As a context manager, it is closed at the end."""

    _on_close: Callable[[], None] | None = None

    def close(self) -> None:
        """Ends the feed after the items that have arrived."""
        self._end()
        if self._on_close is not None:
            self._on_close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
