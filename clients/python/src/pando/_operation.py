"""Operation: one request on the Pipeline, until it is answered."""

from __future__ import annotations

import copy
import time
from collections.abc import Sequence
from typing import Any, TypeAlias

from pando._future import LightFuture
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
        "deadline",
        "done",
        "field",
        "future",
        "is_write",
        "linearizable",
        "payload",
        "request_id",
        "sent",
        "timeout",
    )

    def __init__(
        self,
        request: Request,
        timeout: float,
        linearizable: bool,
        default_acl: Sequence[common.AclEntry] = (),
    ) -> None:
        self.field = field = _FIELDS[type(request)]
        if default_acl and isinstance(request, tree.CreateRequest | tree.TransactRequest):
            request = _with_default_acl(request, default_acl)
        # The cheapest copy, which the caller's later changes of the request must not reach.
        self.payload = request.SerializeToString()
        self.is_write = field not in _READS
        if isinstance(request, tree.TransactRequest):
            self.is_write = bool(request.then_operations or request.else_operations)
        self.linearizable = linearizable
        self.timeout = timeout
        self.deadline = time.monotonic() + timeout
        self.request_id = 0  # set by the backlog
        self.sent = False  # a server may have received it
        self.done = False
        self.future = LightFuture()

    def finish(self, response: Any) -> None:
        if not self.done:
            self.done = True
            self.future.settle(response, None)

    def fail(self, error: Exception) -> None:
        if not self.done:
            self.done = True
            self.future.settle(None, error)


def _with_default_acl(
    request: tree.CreateRequest | tree.TransactRequest, acl: Sequence[common.AclEntry]
) -> Request:
    request = copy.deepcopy(request)
    if isinstance(request, tree.CreateRequest):
        creates = [request]
    else:
        operations = [*request.then_operations, *request.else_operations]
        creates = [operation.create for operation in operations if operation.HasField("create")]
    for create in creates:
        if not create.acl:
            create.acl.extend(acl)
    return request
