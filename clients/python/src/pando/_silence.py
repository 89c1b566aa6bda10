"""The limits on a server's silence.

Heartbeats do not show that a call is alive, because a proxy may send each call to another server.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable

from pando.errors import UnavailableError

# Seconds after which a silent call is given up and made again, unless it has a SilenceLimit.
CALL_SILENCE_MAX = 20.0
_GROWTH_MAX = 8


class SilenceLimit:
    """Doubles while a stream stays silent, so that a large message gets through a slow network."""

    def __init__(self) -> None:
        self.factor = 1  # The stream's usual limit is multiplied by this.

    def note_silence(self) -> None:
        self.factor = min(2 * self.factor, _GROWTH_MAX)

    def note_answer(self) -> None:
        self.factor = 1


async def unless_silent[Answer](step: Awaitable[Answer]) -> Answer:
    """Awaits the next message of a call. Raises UnavailableError if none arrives in time."""
    try:
        async with asyncio.timeout(CALL_SILENCE_MAX) as limit:
            return await step
    except TimeoutError:
        if not limit.expired():  # A server's TIMEOUT is a TimeoutError, too.
            raise
        raise UnavailableError(f"the server has been silent for {CALL_SILENCE_MAX} s") from None
