"""Operation: one request on the Pipeline, until it is answered."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from concurrent.futures import Future, InvalidStateError
from typing import Any, TypeAlias

from pando.v1 import common_pb2 as common
from pando.v1 import tree_pb2 as tree

Request: TypeAlias = (
    tree.CreateRequest
    | tree.GetRequest
    | tree.SetRequest
    | tree.DeleteRequest
    | tree.ListRequest
    | tree.GetAclRequest
    | tree.SetAclRequest
    | tree.TransactRequest
    | tree.SyncRequest
)

# The name of each request's field in PipelineOperation and PipelineResult.
_FIELDS: dict[type[Any], str] = {
    tree.CreateRequest: "create",
    tree.GetRequest: "get",
    tree.SetRequest: "set",
    tree.DeleteRequest: "delete",
    tree.ListRequest: "list",
    tree.GetAclRequest: "get_acl",
    tree.SetAclRequest: "set_acl",
    tree.TransactRequest: "transact",
    tree.SyncRequest: "sync",
}
_READS = {"get", "list", "get_acl", "sync"}


class Operation:
    """Created by the caller's thread, then used by the event loop's only, except `future`."""

    __slots__ = (
        "done",
        "future",
        "is_write",
        "linearizable",
        "message",
        "sent",
        "size",
        "timeout",
    )

    def __init__(
        self,
        request: Request,
        timeout: float,
        linearizable: bool,
        default_acl: Sequence[common.AclEntry] = (),
    ) -> None:
        field = _FIELDS[type(request)]
        self.message = tree.PipelineOperation()
        getattr(self.message, field).CopyFrom(request)
        if default_acl:
            _set_missing_acls(self.message, default_acl)
        self.size = self.message.ByteSize()
        self.is_write = field not in _READS
        self.linearizable = linearizable
        self.timeout = timeout
        self.sent = False  # a server may have received it
        self.done = False
        self.future: Future[Any] = Future()

    def finish(self, response: Any) -> None:
        if not self.done:
            self.done = True
            with contextlib.suppress(InvalidStateError):  # cancelled by the caller
                self.future.set_result(response)

    def fail(self, error: Exception) -> None:
        if not self.done:
            self.done = True
            with contextlib.suppress(InvalidStateError):
                self.future.set_exception(error)


def _set_missing_acls(message: tree.PipelineOperation, acl: Sequence[common.AclEntry]) -> None:
    operations: list[tree.PipelineOperation | tree.TransactOperation] = [message]
    operations += [*message.transact.then_operations, *message.transact.else_operations]
    for operation in operations:
        if operation.HasField("create") and not operation.create.acl:
            operation.create.acl.extend(acl)
