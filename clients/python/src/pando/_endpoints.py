"""Endpoints: which address a session tries next, and why the others have failed."""

from __future__ import annotations

import asyncio
import itertools
import math
import time

from pando._addresses import Address, Addresses
from pando.errors import PandoError, WrongClusterError
from pando.options import Options

# Seconds between two rounds in which no address worked. The pause doubles each time.
_PAUSE_MIN = 0.02
_PAUSE_MAX = 0.5


class Endpoints:
    """Goes through the addresses in rounds. Used by the event loop's thread only."""

    def __init__(self, options: Options, predecessor: Endpoints | None) -> None:
        self._addresses: Addresses = predecessor._addresses if predecessor else Addresses(options)
        self._untried: list[Address] = []
        self._failures: dict[Address, PandoError] = {}
        self._pause = 0.0
        self._options = options
        self._attempt_end = math.inf  # When the attempt at `current` times out, if it is under way.
        self._has_timed_out = False  # Whether an attempt of this round has timed out.
        self.attempt_timeout = options.attempt_timeout
        self.current = Address("", "")

    @property
    def is_round_over(self) -> bool:
        return not self._untried

    @property
    def is_settled(self) -> bool:
        """Whether no address can ever rank before `current`."""
        return not self._addresses.names and self.current == self._addresses.ranked[0]

    async def advance(self) -> None:
        """Sets `current` to the next address. Between rounds, it pauses and resolves the names."""
        while not self._untried:
            await asyncio.sleep(self._pause)
            self._pause = min(max(self._pause * 2, _PAUSE_MIN), _PAUSE_MAX)
            if self._has_timed_out:
                # The timeout may be too short for a slow process or a distant server. It needs no
                # upper limit, because the session's lease limits each attempt.
                self._has_timed_out = False
                self.attempt_timeout *= 2
            await self._addresses.resolve()
            self._untried = list(self._addresses.ranked)
            self._failures = {a: why for a, why in self._failures.items() if a in self._untried}
        self.current = self._untried.pop(0)
        self._attempt_end = time.monotonic() + self.attempt_timeout

    def succeed(self) -> None:
        """Must be called when the attempt at `current` has worked."""
        self.attempt_timeout = self._options.attempt_timeout
        self._attempt_end, self._has_timed_out = math.inf, False

    def fail(self, error: PandoError) -> None:
        # A timeout is detected by the clock, because gRPC reports it like any failed connection.
        self._has_timed_out |= time.monotonic() >= self._attempt_end
        self._failures[self.current] = error

    def reset(self) -> None:
        """Forgets the failures, and begins a round of the addresses other than `current`."""
        self._failures.clear()
        self._pause = _PAUSE_MIN
        self._untried = [one for one in self._addresses.ranked if one != self.current]

    def go_to(self, address: Address) -> None:
        """Makes `address` the next one, and `current` the one to fall back on."""
        self._untried = list(dict.fromkeys([address, self.current, *self._untried]))

    async def preferred(self) -> list[Address]:
        """Resolves the names, and returns the addresses that rank before `current`."""
        await self._addresses.resolve()
        return list(itertools.takewhile(lambda one: one != self.current, self._addresses.ranked))

    @property
    def _count(self) -> int:
        """Returns the number of servers. A name that does not resolve counts as one server."""
        return len(self._addresses.ranked) + len(self._addresses.unresolved)

    @property
    def are_of_another_cluster(self) -> bool:
        """Whether at least half of the servers have answered WRONG_CLUSTER.

        One such answer is not enough: during an outage, a single stray server must not end the
        client.
        """
        count = sum(isinstance(error, WrongClusterError) for error in self._failures.values())
        return count > 0 and 2 * count >= self._count

    @property
    def restored_cluster_id(self) -> int:
        """The id of an ensemble that was restored from the one that was asked for, or 0."""
        ids = (error.metadata.get("restored_cluster_id") for error in self._failures.values())
        return int(next(filter(None, ids), 0))

    @property
    def problems(self) -> str:
        waiting = {self.current: "has not answered yet"} if self.current.target else {}
        said = [*(waiting | self._failures).items(), *self._addresses.unresolved.items()]
        return "; ".join(f"{where}: {why}" for where, why in said)
