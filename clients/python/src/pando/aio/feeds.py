"""Feeds that tasks wait for."""

from __future__ import annotations

import asyncio
import functools
from typing import Self

from pando import feed, watches
from pando._bridge import running_inbox
from pando.v1 import tree_pb2 as tree

# The events that tasks are waiting for. Sessions hold only weak references to some feeds, and event
# loops hold only weak references to their tasks. Without this set, the garbage collector could
# destroy a task that waits for such a feed.
_awaited: set[asyncio.Event] = set()


class Feed[Item]:
    """Items in order, and then an end or an error. Use `async for`, or get() one at a time."""

    def __init__(self, source: feed.Feed[Item]) -> None:
        self._source = source

    async def get(self, timeout: float | None = None) -> Item:
        """Returns the next item, waiting for it if necessary. A cancelled wait loses none.

        Raises TimeoutError if none arrives in time. After the last item, raises the error that
        ended the feed, or StopAsyncIteration.
        """
        source = self._source
        deadline = None if timeout is None else asyncio.get_running_loop().time() + timeout
        while True:
            with source._condition:
                if len(source) or source._ended:
                    try:
                        return source.get()
                    except StopIteration:
                        raise StopAsyncIteration from None
                arrived = asyncio.Event()
                waker = functools.partial(running_inbox().post, arrived.set)
                source._wakers.add(waker)
            _awaited.add(arrived)
            try:
                async with asyncio.timeout_at(deadline):
                    await arrived.wait()
            except TimeoutError:
                raise TimeoutError(f"nothing came within {timeout} s") from None
            finally:
                _awaited.discard(arrived)
                with source._condition:
                    source._wakers.discard(waker)

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Item:
        return await self.get()

    def __len__(self) -> int:
        """Returns how many items can be taken without waiting."""
        return len(self._source)


class ClosableFeed[Item](Feed[Item]):
    """A feed that its reader can end."""

    def __init__(self, source: feed.ClosableFeed[Item]) -> None:
        super().__init__(source)
        self._close = source.close

    async def close(self) -> None:
        self._close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()


class Watch(ClosableFeed[tree.WatchEvent]):
    """The events of some targets; see pando.Watch."""

    def __init__(self, source: watches.Watch) -> None:
        super().__init__(source)
        self.targets = source.targets
        self.initial = source.initial
        self.start_revision = source.start_revision
        self._watch = source

    @property
    def stale(self) -> bool:
        """Whether events are held up: the watch has no server, is catching up, or has ended."""
        return self._watch.stale
