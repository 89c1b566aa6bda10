"""Deadlines: one timer for all operations, which looks through the backlog when it rings.

Nearly all operations are answered in time, so they pay for no timer and no heap entry of their own.
"""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Callable, Iterable

from pando._operation import Operation

# Least seconds between two searches, so that a long backlog expires in batches.
_SEARCH_PAUSE = 0.05


class Deadlines:
    """Calls `expire` for each operation that is not done by its deadline. Event loop only."""

    def __init__(self, backlog: Iterable[Operation], expire: Callable[[Operation], None]) -> None:
        self._backlog = backlog
        self._expire = expire
        self._timer: asyncio.TimerHandle | None = None
        self.next = math.inf  # when the timer rings, by time.monotonic()

    def ring_at(self, when: float) -> None:
        """Must be called for a new operation whose deadline is before `next`."""
        self.stop()
        self.next = when
        self._timer = asyncio.get_running_loop().call_later(when - time.monotonic(), self._ring)

    def stop(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer, self.next = None, math.inf

    def _ring(self) -> None:
        self.stop()
        now, earliest = time.monotonic(), math.inf
        for operation in self._backlog:
            if operation.done:
                continue
            if operation.deadline <= now:
                self._expire(operation)
            elif operation.deadline < earliest:
                earliest = operation.deadline
        if earliest < math.inf:
            self.ring_at(max(earliest, now + _SEARCH_PAUSE))
