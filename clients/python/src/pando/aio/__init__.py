"""The asyncio API. It has the classes of the blocking one, and shares its errors and options.

What returns an object can be awaited, or used in `async with`, which closes the object at the end.
A cancelled call leaves no lock, watch or registration behind; a write that was sent may be applied.
"""

from pando.aio.elections import Leaders, Leaderships
from pando.aio.feeds import ClosableFeed, Feed, Watch
from pando.aio.objects import (
    Discovery,
    Leadership,
    Lock,
    Mutex,
    Registration,
    Transaction,
    TreeCache,
)
from pando.aio.session import Session, connect

__all__ = [
    "ClosableFeed",
    "Discovery",
    "Feed",
    "Leaders",
    "Leadership",
    "Leaderships",
    "Lock",
    "Mutex",
    "Registration",
    "Session",
    "Transaction",
    "TreeCache",
    "Watch",
    "connect",
]
