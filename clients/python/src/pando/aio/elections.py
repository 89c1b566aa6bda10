"""What Session.leaderships and Session.observe return. The classes of `pando` describe them."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Coroutine
from typing import Any

from pando import elections
from pando._denial import Denial
from pando.aio.feeds import ClosableFeed
from pando.aio.objects import Leadership
from pando.errors import PandoError
from pando.v1 import election_pb2


class Leaderships(AsyncGenerator[Leadership]):
    """An asynchronous generator that yields a Leadership each time its candidate is elected."""

    def __init__(self, terms: AsyncGenerator[Leadership], denial: Denial) -> None:
        self._terms = terms
        self._denial = denial

    @property
    def error(self) -> PandoError | None:
        """The denial that keeps the candidate out of the queue for now."""
        return self._denial.error

    def asend(self, value: None) -> Coroutine[Any, Any, Leadership]:
        return self._terms.asend(value)

    def athrow(self, *error: Any) -> Coroutine[Any, Any, Leadership]:
        return self._terms.athrow(*error)

    def aclose(self) -> Coroutine[Any, Any, None]:
        return self._terms.aclose()


class Leaders(ClosableFeed[election_pb2.ElectionLeader | None]):
    """The leader of an election, and then each change; see pando.Leaders."""

    def __init__(self, source: elections.Leaders) -> None:
        super().__init__(source)
        self._leaders = source

    @property
    def stale(self) -> bool:
        """Whether a change may be missing: the feed has no server or access, or has ended."""
        return self._leaders.stale

    @property
    def error(self) -> PandoError | None:
        """The denial that holds up the feed for now, or the error that has ended it for good."""
        return self._leaders.error
