"""Locks, registrations, caches and transactions. The classes of `pando` describe them."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import Callable
from typing import Self

from pando._blocks import Blocks
from pando._bridge import background, running_inbox, wait_async
from pando._claim import Claim
from pando._values import Data
from pando.aio.feeds import ClosableFeed
from pando.cache import BaseDiscovery, BaseTreeCache, BaseView
from pando.changes import Change
from pando.errors import PandoError
from pando.lock import BaseLock
from pando.registration import BaseRegistration
from pando.transaction import BaseTransaction
from pando.v1 import tree_pb2 as tree


class Lock(BaseLock):
    """A lock that has been acquired; see pando.Lock."""

    # Set when the session is lost or closed, or the lock's node is deleted; not by a release.
    lost: asyncio.Event

    def _follow(self, claim: Claim, earlier: Claim | None) -> None:
        if earlier is None or earlier.lost.done():
            self.lost = asyncio.Event()
        inbox, lost = running_inbox(), self.lost
        claim.lost.add_done_callback(lambda _: inbox.post(lost.set))

    async def release(self, *, timeout: float | None = None) -> None:
        """Releases the lock. If this is cancelled or times out, the release goes on."""
        await wait_async(self._release(timeout))

    async def __aenter__(self) -> Self:
        await wait_async(self._enter(asyncio.current_task()))
        return self._entered()

    async def __aexit__(self, *_: object) -> None:
        await wait_async(self._leave())


class Mutex:
    """An exclusive lock that is held only inside an `async with` block; see pando.Mutex."""

    def __init__(self, blocks: Blocks) -> None:
        self._blocks = blocks

    async def __aenter__(self) -> Lock:
        return Lock((await wait_async(self._blocks.begin())).holding)

    async def __aexit__(self, *_: object) -> None:
        await wait_async(self._blocks.end())


class Leadership(Lock):
    """The leadership of an election; see pando.Leadership."""

    async def proclaim(self, data: Data, *, timeout: float | None = None) -> None:
        """Changes the data that others see. Raises NoNodeError if the leadership has ended."""
        await wait_async(self._proclaim(data, timeout))

    async def resign(self, *, timeout: float | None = None) -> None:
        """The same as release()."""
        await self.release(timeout=timeout)


class Registration(BaseRegistration):
    """An ephemeral node that comes back by itself; see pando.Registration."""

    async def set_data(self, data: Data, *, timeout: float | None = None) -> None:
        """Sets the data of the node, and of those that replace it."""
        await wait_async(self._set_data(data, timeout))

    async def close(self, *, timeout: float | None = None) -> None:
        """Deletes the node if it is its own. If this is cancelled or times out, that goes on."""
        await wait_async(self._close(timeout))

    async def __aenter__(self) -> Self:
        return self._enter()

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class _View(BaseView):
    def changes(self, *, initial: bool = False) -> ClosableFeed[Change]:
        """Returns a feed of the later changes; with `initial`, first a CREATED for each node."""
        return ClosableFeed(self._changes(initial))

    def listen(
        self, listener: Callable[[Change], object], *, initial: bool = False
    ) -> ClosableFeed[Change]:
        """Calls `listener` for each of changes(), in a task of its own, until they are closed.

        The listener may be a coroutine function. Its exceptions are logged.
        """
        changes = self.changes(initial=initial)
        background(self._listen(changes, listener))
        return changes

    async def close(self) -> None:
        """Ends the updates. The last state can still be read."""
        await wait_async(self._close())

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def _listen(
        self, changes: ClosableFeed[Change], listener: Callable[[Change], object]
    ) -> None:
        with contextlib.suppress(PandoError):  # the cache has logged it
            async for change in changes:
                try:
                    if inspect.isawaitable(result := listener(change)):
                        await result
                except Exception:
                    self._report_listener(change)


class TreeCache(BaseTreeCache, _View):
    """A local copy of a subtree, always at one revision; see pando.TreeCache."""


class Discovery(BaseDiscovery, _View):
    """The children of a node; see pando.Discovery."""


class Transaction(BaseTransaction):
    """Conditions and two branches of operations; see pando.Transaction."""

    async def commit(self, *, timeout: float | None = None) -> tree.TransactResponse:
        """Applies one branch, all of it or nothing; see pando.Transaction.commit."""
        response = await wait_async(self._commit(timeout))
        if guards := self._confirm_guards(response, timeout):
            self._require_true(await wait_async(guards))
        return response

    async def commit_or_fail(self, *, timeout: float | None = None) -> tree.TransactResponse:
        """Commits, and raises CompareFailedError if any condition is false."""
        return self._require_true(await wait_async(self._commit(timeout)))
