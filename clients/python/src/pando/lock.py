"""Lock and Leadership: what Session.lock and Session.campaign return."""

from __future__ import annotations

import threading
from concurrent.futures import Future
from typing import Self

from pando._bridge import wait
from pando._claim import Claim
from pando._values import Data, to_bytes
from pando.v1 import tree_pb2 as tree


class BaseLock:
    """What the blocking and the asyncio Lock have in common."""

    def __init__(self, claim: Claim) -> None:
        self._claim = claim

    @property
    def fencing_token(self) -> int:
        """Higher than that of every earlier holder that this one excludes."""
        return self._claim.fencing_token

    @property
    def ownership_path(self) -> str:
        """The ephemeral node that stands for this holder."""
        return self._claim.ownership_path

    @property
    def guard(self) -> tree.Compare:
        """A condition for transactions, which is true only while this is held."""
        return self._claim.guard

    @property
    def held(self) -> bool:
        """False once it is released or lost."""
        return self._claim.held

    def _release(self, timeout: float | None) -> Future[None]:
        client = self._claim.client
        return client.clean_up(self._claim.release(client.seconds(timeout)))

    def _proclaim(self, data: Data, timeout: float | None) -> Future[None]:
        client = self._claim.client
        return client.run(self._claim.proclaim(to_bytes(data), client.seconds(timeout)))


class Lock(BaseLock):
    """A lock that has been acquired. As a context manager, it is released at the end."""

    def __init__(self, claim: Claim) -> None:
        super().__init__(claim)
        # Set when the session is lost or closed, or the lock's node is deleted; not by a release.
        self.lost = threading.Event()
        claim.lost.add_done_callback(lambda _: self.lost.set())

    def release(self, *, timeout: float | None = None) -> None:
        """Releases the lock, unless it is released or lost.

        After TimedOutError, the release goes on in the background.
        """
        wait(self._release(timeout))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.release()


class Leadership(Lock):
    """The leadership of an election. As a context manager, it resigns at the end."""

    def proclaim(self, data: Data, *, timeout: float | None = None) -> None:
        """Changes the data that others see. Raises NoNodeError if the leadership has ended."""
        wait(self._proclaim(data, timeout))

    def resign(self, *, timeout: float | None = None) -> None:
        """The same as release()."""
        self.release(timeout=timeout)
