"""The limits on a server's silence.

Heartbeats do not show that a call is alive, because a proxy may send each call to another server.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable

from pando.errors import UnavailableError

# Seconds after which a silent call is given up and made again, unless it has a SilenceLimit.
CALL_SILENCE_MAX = 20.0
_GROWTH_MAX = 8
# An alarm wakes up this often within its limit, to notice whether the event loop was blocked.
_LOOKS_PER_LIMIT = 4


class SilenceError(UnavailableError):
    """A call was given up after CALL_SILENCE_MAX."""


class SilenceLimit:
    """Doubles while a stream stays silent, so that a large message gets through a slow network."""

    def __init__(self) -> None:
        self.factor = 1  # The stream's usual limit is multiplied by this.

    def note_silence(self) -> None:
        self.factor = min(2 * self.factor, _GROWTH_MAX)

    def note_answer(self) -> None:
        self.factor = 1


class PipelineAlarm:
    """Notices a Pipeline that owes results and stays silent, even if their callers have given up.

    Time in which the program has blocked the event loop is not the server's silence.
    """

    def __init__(self, limit: SilenceLimit) -> None:
        self._limit = limit
        self._owed_count = 0
        self._silent_since = 0.0
        self._is_owed = asyncio.Event()

    def note_request(self, operations_count: int) -> None:
        if not self._owed_count:
            self._silent_since = time.monotonic()
            self._is_owed.set()
        self._owed_count += operations_count

    def note_response(self, results_count: int) -> None:
        self._limit.note_answer()
        self._owed_count -= results_count
        self._silent_since = time.monotonic()

    async def run(self, usual: float) -> None:
        """Raises UnavailableError once the silence has reached its limit."""
        while True:
            while not self._owed_count:
                self._is_owed.clear()
                await self._is_owed.wait()
                self._silent_since = time.monotonic()
            seconds, now = usual * self._limit.factor, time.monotonic()
            left = self._silent_since + seconds - now
            if left <= 0:
                self._limit.note_silence()
                raise UnavailableError(f"the server has answered no request for {seconds} s")
            pause = min(left, usual / _LOOKS_PER_LIMIT)
            await asyncio.sleep(pause)
            woken = time.monotonic()
            if (blocked := woken - now - pause) > usual / _LOOKS_PER_LIMIT:
                self._silent_since = min(self._silent_since + blocked, woken)


async def unless_silent[Answer](step: Awaitable[Answer]) -> Answer:
    """Awaits the next message of a call. Raises SilenceError if none arrives in time."""
    try:
        async with asyncio.timeout(CALL_SILENCE_MAX) as limit:
            return await step
    except TimeoutError:
        if not limit.expired():  # A server's TIMEOUT is a TimeoutError, too.
            raise
        raise SilenceError(f"the server has been silent for {CALL_SILENCE_MAX} s") from None
