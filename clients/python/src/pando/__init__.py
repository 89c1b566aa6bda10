"""The Pando client for Python. Start with connect() or aio.connect(); see README.md."""

from pando import aio
from pando._core import SessionEvent
from pando.cache import Discovery, TreeCache
from pando.changes import Change, ChangeKind, Changes, Node, Snapshot
from pando.elections import Leaders, Leaderships
from pando.errors import (
    BadVersionError,
    BehindError,
    CompactedError,
    CompareFailedError,
    InvalidError,
    LockBusyError,
    NodeExistsError,
    NoLeaderError,
    NoNodeError,
    NoParentError,
    NoSpaceError,
    NotEmptyError,
    OverloadedError,
    PandoError,
    PermissionDeniedError,
    ResponseLostError,
    SessionClosedError,
    SessionLostError,
    SessionMovedError,
    TimedOutError,
    UnauthenticatedError,
    UnavailableError,
    WrongClusterError,
)
from pando.feed import ClosableFeed, Feed
from pando.lock import Leadership, Lock, Mutex
from pando.options import Options, Tls, identities_file
from pando.registration import Registration
from pando.session import Session, connect
from pando.transaction import Transaction
from pando.watches import Watch, watch_children, watch_node, watch_subtree

__all__ = [
    "BadVersionError",
    "BehindError",
    "Change",
    "ChangeKind",
    "Changes",
    "ClosableFeed",
    "CompactedError",
    "CompareFailedError",
    "Discovery",
    "Feed",
    "InvalidError",
    "Leaders",
    "Leadership",
    "Leaderships",
    "Lock",
    "LockBusyError",
    "Mutex",
    "NoLeaderError",
    "NoNodeError",
    "NoParentError",
    "NoSpaceError",
    "Node",
    "NodeExistsError",
    "NotEmptyError",
    "Options",
    "OverloadedError",
    "PandoError",
    "PermissionDeniedError",
    "Registration",
    "ResponseLostError",
    "Session",
    "SessionClosedError",
    "SessionEvent",
    "SessionLostError",
    "SessionMovedError",
    "Snapshot",
    "TimedOutError",
    "Tls",
    "Transaction",
    "TreeCache",
    "UnauthenticatedError",
    "UnavailableError",
    "Watch",
    "WrongClusterError",
    "aio",
    "connect",
    "identities_file",
    "watch_children",
    "watch_node",
    "watch_subtree",
]
