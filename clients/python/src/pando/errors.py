"""The errors of calls, with a class for each reason of protos/pando/v1/common.proto."""

from __future__ import annotations

from collections.abc import Mapping

import grpc
from google.rpc import error_details_pb2, status_pb2

from pando.v1 import common_pb2

_CODES = {code.value[0]: code for code in grpc.StatusCode}
_DETAILS = "grpc-status-details-bin"
_PREFIX = "REASON_"


class PandoError(Exception):
    """A call that failed. Match on the class or on `reason`, never on the message."""

    def __init__(
        self,
        message: str,
        reason: str = "",
        code: grpc.StatusCode = grpc.StatusCode.UNKNOWN,
        metadata: Mapping[str, str] | None = None,
    ) -> None:
        super().__init__(f"{message} ({reason})" if reason else message)
        self.message = message
        self.reason = reason  # such as "NO_NODE"; empty if unknown
        self.code = code
        self.metadata = dict(metadata or {})

    @property
    def maybe_applied(self) -> bool:
        """Whether the write may have been applied, or may still be."""
        return self.metadata.get("maybe_applied") == "true"

    @property
    def retriable(self) -> bool:
        """Whether the same request may succeed later or on another server."""
        return self.metadata.get("retriable") == "true"

    @property
    def path(self) -> str:
        """The path of the node that caused the error, or empty."""
        return self.metadata.get("path", "")

    @property
    def branch(self) -> str:
        """In a transaction, the branch of the operation that failed: "then" or "else"."""
        return self.metadata.get("branch", "")

    @property
    def failed_operation(self) -> int | None:
        """In a transaction, the index of the operation that failed, within its branch."""
        index = self.metadata.get("failed_operation")
        return None if index is None else int(index)


class UnavailableError(PandoError):
    """No server answered."""


class SessionClosedError(PandoError):
    """The program has closed the session."""


class NoNodeError(PandoError):
    """The node does not exist."""


class NodeExistsError(PandoError):
    """The node exists already."""


class NoParentError(PandoError):
    """The parent of the node does not exist."""


class NotEmptyError(PandoError):
    """The node has children."""


class BadVersionError(PandoError):
    """The node does not have the expected version."""


class CompareFailedError(PandoError):
    """A lock's guard in commit() is false, or any condition in commit_or_fail()."""


class ResponseLostError(PandoError):
    """The transaction was applied, but the data that it read is gone. Do not run it again."""


class InvalidError(PandoError):
    """The request is invalid: a path, another argument, an ACL, or its size."""


class SessionLostError(PandoError):
    """The session has ended. Its ephemeral nodes are deleted, or will be."""


class SessionMovedError(PandoError):
    """The session is attached to another server."""


class PermissionDeniedError(PandoError):
    """The ACL does not permit the request."""


class UnauthenticatedError(PandoError):
    """A credential was not accepted."""


class NoSpaceError(PandoError):
    """A quota or a server's disk is full."""


class NoLeaderError(PandoError):
    """The ensemble has no leader at the moment."""


class BehindError(PandoError):
    """The server has not applied a revision that the session has seen."""


class CompactedError(PandoError):
    """Changes since the start revision have been discarded. Read the state again."""

    @property
    def oldest_revision(self) -> int:
        """The lowest revision from which a watch can start."""
        return int(self.metadata.get("oldest_revision", "0"))


class OverloadedError(PandoError):
    """The server or the session has too many requests at the moment."""


class TimedOutError(PandoError, TimeoutError):
    """The call was not answered in time. See `maybe_applied` for what this means for a write."""


class LockBusyError(TimedOutError):
    """A server has answered that others hold the lock or the leadership, and the wait is over."""


class WrongClusterError(PandoError):
    """The server belongs to another ensemble."""


_CLASSES: dict[str, type[PandoError]] = {
    "NO_NODE": NoNodeError,
    "NODE_EXISTS": NodeExistsError,
    "NO_PARENT": NoParentError,
    "NOT_EMPTY": NotEmptyError,
    "BAD_VERSION": BadVersionError,
    "NO_CHILDREN_FOR_EPHEMERALS": InvalidError,
    "INVALID_PATH": InvalidError,
    "INVALID_ARGUMENT": InvalidError,
    "INVALID_ACL": InvalidError,
    "TOO_LARGE": InvalidError,
    "SESSION_EXPIRED": SessionLostError,
    "SESSION_MOVED": SessionMovedError,
    "PERMISSION_DENIED": PermissionDeniedError,
    "UNAUTHENTICATED": UnauthenticatedError,
    "QUOTA_EXCEEDED": NoSpaceError,
    "NO_SPACE": NoSpaceError,
    "NO_LEADER": NoLeaderError,
    "BEHIND": BehindError,
    "COMPACTED": CompactedError,
    "OVERLOADED": OverloadedError,
    "TIMEOUT": TimedOutError,
    "WRONG_CLUSTER": WrongClusterError,
    "RESPONSE_LOST": ResponseLostError,
}


def make_error(
    message: str,
    reason: str,
    code: grpc.StatusCode,
    metadata: Mapping[str, str] | None = None,
) -> PandoError:
    """Returns an error of the class for `reason`, or PandoError if there is none.

    Without a reason, the error is not from a server: the connection broke.
    """
    otherwise = PandoError if reason else UnavailableError
    return _CLASSES.get(reason, otherwise)(message, reason, code, metadata)


def operation_error(error: common_pb2.OperationError) -> PandoError:
    """Returns the error of one operation of a Pipeline."""
    known = error.reason in common_pb2.Reason.values()
    name = common_pb2.Reason.Name(error.reason) if known else str(error.reason)
    reason = name.removeprefix(_PREFIX)
    return make_error(error.message, reason, _CODES[error.code], error.metadata)


def call_error(error: grpc.aio.AioRpcError) -> PandoError:
    """Returns the error of a call.

    A status without Pando's details is a proxy's or the transport's, whatever its code. For
    example, gRPC reports the 404 of a proxy that has lost its route as UNIMPLEMENTED.
    """
    for key, value in error.trailing_metadata() or ():
        if key != _DETAILS:
            continue
        status = status_pb2.Status.FromString(value if isinstance(value, bytes) else value.encode())
        info = error_details_pb2.ErrorInfo()
        for detail in status.details:
            if detail.Unpack(info) and info.domain == "pando":
                return make_error(status.message, info.reason, error.code(), info.metadata)
    return UnavailableError(error.details() or error.code().name, "", error.code())


def _timed_out(message: str) -> TimedOutError:
    return TimedOutError(message, "TIMEOUT", grpc.StatusCode.DEADLINE_EXCEEDED)


def _response_lost() -> ResponseLostError:
    return ResponseLostError(
        "the transaction was applied, but the server has not kept the data that it read",
        "RESPONSE_LOST",
        grpc.StatusCode.DATA_LOSS,
        {"maybe_applied": "true"},
    )


def _is_denial(error: PandoError) -> bool:
    """Returns whether other credentials, or other permissions, may end the error."""
    return isinstance(error, PermissionDeniedError | UnauthenticatedError)


def _too_large(size: int, limit: int) -> InvalidError:
    return InvalidError(
        f"a request of {size} bytes is over the limit of {limit}",
        "TOO_LARGE",
        grpc.StatusCode.INVALID_ARGUMENT,
    )
