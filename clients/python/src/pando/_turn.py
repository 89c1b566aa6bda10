"""Turn: lets one `with` block of a shared object be open at a time."""

from __future__ import annotations

import asyncio
import contextlib

import grpc

from pando.errors import LockBusyError


class Turn:
    """Used by the event loop's thread only. Callers get the turn in the order of asking."""

    def __init__(self, description: str, timeout: float | None) -> None:
        self._description = description
        self._timeout = timeout
        self._taken = asyncio.Lock()

    async def take(self) -> float | None:
        """Waits for the turn, and returns what is left of the timeout."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(self._timeout) as limit:
                await self._taken.acquire()
            if (deadline := limit.when()) is None:
                return None
            return max(round(deadline - asyncio.get_running_loop().time(), 3), 0.0)
        raise LockBusyError(
            f"did not get {self._description} within {self._timeout} s, because another thread"
            " or task uses the same object",
            "TIMEOUT",
            grpc.StatusCode.DEADLINE_EXCEEDED,
            {"busy": "true"},
        )

    def give_back(self) -> None:
        self._taken.release()
