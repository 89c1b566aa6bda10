"""Transaction: builds a TransactRequest."""

from __future__ import annotations

from concurrent.futures import Future
from typing import Self

import grpc

from pando._bridge import wait
from pando._client import Client
from pando._loop import check_may_block
from pando._values import Acl, Data, to_acl, to_bytes, to_kind
from pando.errors import CompareFailedError
from pando.v1 import common_pb2 as common
from pando.v1 import tree_pb2 as tree


class BaseTransaction:
    """What the blocking and the asyncio Transaction have in common.

    The operations take the arguments of the session's methods with the same names.
    """

    def __init__(self, client: Client) -> None:
        self._client = client
        self._request = tree.TransactRequest()
        self._branch = self._request.then_operations

    def when(self, *compares: tree.Compare) -> Self:
        """Adds conditions, such as the guard of a lock. All conditions must be true."""
        self._request.compares.extend(compares)
        return self

    def when_exists(self, path: str) -> Self:
        return self._when_equal(path, tree.COMPARE_SUBJECT_EXISTS, 1)

    def when_missing(self, path: str) -> Self:
        return self._when_equal(path, tree.COMPARE_SUBJECT_EXISTS, 0)

    def when_version(self, path: str, version: int) -> Self:
        return self._when_equal(path, tree.COMPARE_SUBJECT_VERSION, version)

    def when_data(self, path: str, data: Data) -> Self:
        return self._when_equal(path, tree.COMPARE_SUBJECT_DATA, data=to_bytes(data))

    def then(self) -> Self:
        """The operations after this run if the conditions are true. So do those at the start."""
        self._branch = self._request.then_operations
        return self

    def otherwise(self) -> Self:
        """The operations after this run if a condition is false."""
        self._branch = self._request.else_operations
        return self

    def create(
        self,
        path: str,
        data: Data = None,
        *,
        kind: common.NodeKind = common.NODE_KIND_PERSISTENT,
        ephemeral: bool = False,
        sequential: bool = False,
        ttl_ms: int = 0,
        acl: Acl = (),
        create_parents: bool = False,
        if_not_exists: bool = False,
    ) -> Self:
        request = tree.CreateRequest(
            path=path,
            data=to_bytes(data),
            kind=to_kind(kind, ephemeral),
            sequential=sequential,
            ttl_ms=ttl_ms,
            acl=to_acl(acl),
            create_parents=create_parents,
            if_not_exists=if_not_exists,
        )
        self._branch.add(create=request)
        return self

    def set(self, path: str, data: Data, *, expected_version: int | None = None) -> Self:
        request = tree.SetRequest(path=path, data=to_bytes(data), expected_version=expected_version)
        self._branch.add(set=request)
        return self

    def delete(
        self, path: str, *, expected_version: int | None = None, recursive: bool = False
    ) -> Self:
        request = tree.DeleteRequest(
            path=path, expected_version=expected_version, recursive=recursive
        )
        self._branch.add(delete=request)
        return self

    def set_acl(
        self,
        path: str,
        acl: Acl,
        *,
        expected_acl_version: int | None = None,
        recursive: bool = False,
    ) -> Self:
        request = tree.SetAclRequest(
            path=path,
            acl=to_acl(acl),
            expected_acl_version=expected_acl_version,
            recursive=recursive,
        )
        self._branch.add(set_acl=request)
        return self

    def check(self, path: str, *, expected_version: int | None = None) -> Self:
        """Fails the transaction unless the node exists, with the expected version."""
        self._branch.add(check=tree.CheckOperation(path=path, expected_version=expected_version))
        return self

    def get(self, path: str) -> Self:
        self._branch.add(get=tree.GetRequest(path=path))
        return self

    def _when_equal(
        self, path: str, subject: tree.CompareSubject, number: int = 0, data: bytes | None = None
    ) -> Self:
        relation = tree.COMPARE_RELATION_EQUAL
        return self.when(
            tree.Compare(path=path, subject=subject, relation=relation, number=number, data=data)
        )

    def _commit(
        self, timeout: float | None, *, on_newest: bool = True
    ) -> Future[tree.TransactResponse]:
        return self._client.submit(self._request, timeout, on_newest=on_newest)

    def _confirm_guards(
        self, response: tree.TransactResponse, timeout: float | None
    ) -> Future[tree.TransactResponse] | None:
        """Raises CompareFailedError if the response shows a false guard that no branch handles.

        If another condition may have been the false one, it returns the outcome of the guards
        alone, which must be true. Asking later is sound, because a guard never becomes true again.
        """
        if response.compared_true or self._request.else_operations:
            return None
        guards = [compare for compare in self._request.compares if _is_guard(compare)]
        if not guards:
            return None
        if len(guards) == len(self._request.compares):
            self._require_true(response)
        return self._client.submit(tree.TransactRequest(compares=guards), timeout, on_newest=True)

    def _require_true(self, response: tree.TransactResponse) -> tree.TransactResponse:
        if response.compared_true:
            return response
        paths = ", ".join(compare.path for compare in self._request.compares)
        raise CompareFailedError(
            f"a condition of the transaction on {paths} is false",
            "COMPARE_FAILED",
            grpc.StatusCode.FAILED_PRECONDITION,
        )


def _is_guard(compare: tree.Compare) -> bool:
    return (
        compare.subject == tree.COMPARE_SUBJECT_CREATE_REVISION
        and compare.relation == tree.COMPARE_RELATION_EQUAL
        and compare.number > 0
        and compare.path.rpartition("/")[2].startswith("session-")
    )


class Transaction(BaseTransaction):
    """Conditions, the operations that run if they are true, and those that run otherwise."""

    def commit(self, *, timeout: float | None = None) -> tree.TransactResponse:
        """Applies one branch, all of it or nothing. `compared_true` of the response tells which.

        Raises CompareFailedError if a lock's guard is false and there is no otherwise() branch.
        The error of an operation has its `branch`, and its index there as `failed_operation`.
        """
        check_may_block()
        response = wait(self._commit(timeout))
        if guards := self._confirm_guards(response, timeout):
            self._require_true(wait(guards))
        return response

    def commit_or_fail(self, *, timeout: float | None = None) -> tree.TransactResponse:
        """Commits, and raises CompareFailedError if any condition is false."""
        check_may_block()
        return self._require_true(wait(self._commit(timeout)))
