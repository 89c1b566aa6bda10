"""Leaderships and Leaders: what Session.leaderships and Session.observe return."""

from __future__ import annotations

from collections.abc import Callable, Generator
from typing import Any

from pando._denial import Denial
from pando.errors import PandoError
from pando.feed import ClosableFeed
from pando.lock import Leadership
from pando.v1 import election_pb2

# Of more unread leaders than this, the oldest are dropped.
_UNREAD_MAX = 10_000


class Leaderships(Generator[Leadership]):
    """A generator that yields a Leadership each time its candidate is elected."""

    def __init__(self, terms: Generator[Leadership], denial: Denial) -> None:
        self._terms = terms
        self._denial = denial

    @property
    def error(self) -> PandoError | None:
        """The denial that keeps the candidate out of the queue for now. Thread-safe."""
        return self._denial.error

    def send(self, value: None) -> Leadership:
        return self._terms.send(value)

    def throw(self, *error: Any) -> Leadership:
        return self._terms.throw(*error)

    def close(self) -> None:
        self._terms.close()


class Leaders(ClosableFeed[election_pb2.ElectionLeader | None]):
    """The leader of an election, and then each change. None means that nobody leads."""

    def __init__(
        self, problem: Callable[[], PandoError | None], is_stale: Callable[[], bool]
    ) -> None:
        super().__init__(_UNREAD_MAX)
        self._problem = problem
        self._is_stale = is_stale

    @property
    def stale(self) -> bool:
        """Whether a change may be missing: the feed has no server or access, or has ended."""
        return self._is_stale()

    @property
    def error(self) -> PandoError | None:
        """The denial that holds up the feed for now, or the error that has ended it for good."""
        return self._problem()
