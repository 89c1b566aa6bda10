"""Calls: the methods of a session, written once for the asyncio and the blocking API.

They run in the caller's thread. In the blocking API, _wait blocks, so they never suspend.
"""

from __future__ import annotations

import contextlib
import copy
import time
from collections.abc import Callable, Coroutine, Sequence
from concurrent.futures import Future
from typing import Any, TypeVar

import grpc

from pando._blocks import Blocks
from pando._bridge import wait_async
from pando._candidate import Candidate
from pando._claim import Claim
from pando._client import Client
from pando._core import SessionEvent
from pando._holding import Acquire, Holding
from pando._mirror import Mirror
from pando._observer import Observer
from pando._operation import Request
from pando._registrar import Registrar
from pando._values import Acl, Data, to_acl, to_bytes, to_kind
from pando.errors import (
    CompactedError,
    LockBusyError,
    NoNodeError,
    PandoError,
    SessionClosedError,
    TimedOutError,
    UnavailableError,
    _timed_out,
)
from pando.transaction import BaseTransaction
from pando.v1 import common_pb2 as common
from pando.v1 import election_pb2, lock_pb2
from pando.v1 import tree_pb2 as tree
from pando.watches import Watch, _open_watch

Answer = TypeVar("Answer")

# The most entries that a server puts into one page of a list.
_PAGE_SIZE = 10_000


class BaseSession:
    """The state of a session."""

    _client: Client

    @property
    def id(self) -> int:
        return self._client.newest.core.session_id

    @property
    def timeout(self) -> float:
        """The session timeout in seconds, as granted by the ensemble."""
        return self._client.newest.core.timeout

    @property
    def state(self) -> SessionEvent:
        """The latest event."""
        return self._client.events.latest


class Calls:
    def __init__(self, client: Client) -> None:
        self._client = client

    async def create(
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
        timeout: float | None = None,
    ) -> tree.CreateResponse:
        """Creates a node. The response has its actual path, which differs if `sequential`."""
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
        return await self._ask(request, timeout)

    async def get(
        self, path: str, *, linearizable: bool = False, timeout: float | None = None
    ) -> tree.GetResponse:
        """Returns a node's data and Stat, no older than what the session has seen before."""
        return await self._ask(tree.GetRequest(path=path), timeout, linearizable)

    async def exists(
        self, path: str, *, linearizable: bool = False, timeout: float | None = None
    ) -> bool:
        """Returns whether the node exists."""
        try:
            await self._ask(tree.GetRequest(path=path, without_data=True), timeout, linearizable)
        except NoNodeError:
            return False
        return True

    async def set(
        self,
        path: str,
        data: Data,
        *,
        expected_version: int | None = None,
        timeout: float | None = None,
    ) -> tree.SetResponse:
        """Replaces a node's data, if it has the expected version."""
        request = tree.SetRequest(path=path, data=to_bytes(data), expected_version=expected_version)
        return await self._ask(request, timeout)

    async def put(self, path: str, data: Data, *, timeout: float | None = None) -> tree.SetResponse:
        """Replaces a node's data, or creates it as a persistent node with its missing parents.

        It is one atomic request. The version in the response's Stat is 0 if the node was created.
        """
        transaction = BaseTransaction(self._client).when_exists(path).set(path, data)
        # A create without a path takes the path and the data of the set, so they are sent once.
        transaction.otherwise().create("", b"", create_parents=True)
        try:
            response = await self._wait(transaction._commit(timeout))
        except PandoError as error:
            for detail_of_transaction in ("branch", "failed_operation"):
                error.metadata.pop(detail_of_transaction, None)
            raise
        (result,) = response.results
        stat = result.set.stat if response.compared_true else result.create.stat
        return tree.SetResponse(header=response.header, stat=stat)

    async def delete(
        self,
        path: str,
        *,
        expected_version: int | None = None,
        recursive: bool = False,
        timeout: float | None = None,
    ) -> tree.DeleteResponse:
        """Deletes a node, if it has the expected version; with `recursive`, its subtree."""
        request = tree.DeleteRequest(
            path=path, expected_version=expected_version, recursive=recursive
        )
        return await self._ask(request, timeout)

    async def children(
        self,
        path: str,
        *,
        prefix: str = "",
        with_stat: bool = False,
        with_data: bool = False,
        linearizable: bool = False,
        timeout: float | None = None,
    ) -> list[tree.ListEntry]:
        """Returns all children as of one revision, ordered by name."""
        seconds = self._client.seconds(timeout)
        deadline = time.monotonic() + seconds
        entries: list[tree.ListEntry] = []
        request = tree.ListRequest(
            path=path, prefix=prefix, with_stat=with_stat, with_data=with_data, page_size=_PAGE_SIZE
        )
        while True:
            try:
                page = await self._ask(request, timeout, linearizable)
            except CompactedError as error:  # The server has forgotten the first page's revision.
                if time.monotonic() >= deadline:
                    message = f"could not list {path} at one revision within {seconds} s: {error}"
                    raise _timed_out(message) from None
                entries, request.page_token = [], b""
                continue
            entries.extend(page.entries)
            if not page.next_page_token:
                return entries
            request.page_token = page.next_page_token

    async def walk(
        self,
        path: str,
        *,
        max_depth: int = 0,
        without_data: bool = False,
        with_acl: bool = False,
        timeout: float | None = None,
    ) -> tuple[int, Sequence[tree.WalkEntry]]:
        """Returns a subtree as of one revision, with that revision. Parents precede children."""
        request = tree.WalkRequest(
            path=path, max_depth=max_depth, without_data=without_data, with_acl=with_acl
        )
        return await self._on_newest(lambda client, left: client.core.walk(request, left), timeout)

    async def get_acl(self, path: str, *, timeout: float | None = None) -> tree.GetAclResponse:
        """Returns a node's ACL."""
        return await self._ask(tree.GetAclRequest(path=path), timeout)

    async def set_acl(
        self,
        path: str,
        acl: Acl,
        *,
        expected_acl_version: int | None = None,
        recursive: bool = False,
        timeout: float | None = None,
    ) -> tree.SetAclResponse:
        """Replaces a node's ACL, if it has the expected version; with `recursive`, all below."""
        request = tree.SetAclRequest(
            path=path,
            acl=to_acl(acl),
            expected_acl_version=expected_acl_version,
            recursive=recursive,
        )
        return await self._ask(request, timeout)

    async def transact(
        self,
        then_operations: Sequence[tree.TransactOperation] = (),
        *,
        compares: Sequence[tree.Compare] = (),
        else_operations: Sequence[tree.TransactOperation] = (),
        timeout: float | None = None,
    ) -> tree.TransactResponse:
        """Applies all `then_operations` if every compare is true, else all `else_operations`.

        If an operation fails, none is applied.
        """
        request = tree.TransactRequest(
            compares=compares, then_operations=then_operations, else_operations=else_operations
        )
        return await self._ask(request, timeout)

    async def sync(self, *, timeout: float | None = None) -> None:
        """After this, reads of the session show every write committed before the call."""
        await self._ask(tree.SyncRequest(), timeout)

    async def leader(
        self, path: str, *, linearizable: bool = False, timeout: float | None = None
    ) -> election_pb2.ElectionLeader | None:
        """Returns the leader of an election, or None."""
        request = election_pb2.LeaderRequest(name=path)
        if linearizable:
            request.header.consistency = common.CONSISTENCY_LINEARIZABLE
        method, response_type = "/pando.v1.ElectionService/Leader", election_pb2.LeaderResponse
        response = await self._on_newest(
            lambda client, left: client.core.unary(method, request, response_type, left), timeout
        )
        return response.leader if response.HasField("leader") else None

    async def call(
        self,
        method: str,
        request: Any,
        response_type: type[Answer],
        timeout: float | None = None,
    ) -> Answer:
        """Calls a unary rpc of another service, such as "/pando.v1.LockService/Describe".

        The call is retried until a server answers it, which is safe for every rpc outside
        TreeService. At most 500 calls to Lock and Campaign can wait; others raise OverloadedError.
        """

        async def call_on(client: Client, left: float) -> Any:
            return await client.core.unary(method, request, response_type, left, is_generic=True)

        return await self._on_newest(call_on, timeout)

    # --- Objects, which each API wraps in a class of its own ----------------------------------

    async def _watch(
        self,
        targets: Sequence[tree.WatchTarget],
        start_revision: int,
        send_initial: bool,
        timeout: float | None,
    ) -> Watch:
        if any(target.once for target in targets):
            raise ValueError("once is not supported: close() the watch instead")
        request = tree.AddWatch(
            targets=targets, start_revision=start_revision, send_initial=send_initial
        )
        return await self._on_newest(
            lambda client, left: _open_watch(client, request, left), timeout
        )

    async def _lock(
        self,
        path: str,
        shared: bool,
        permits: int | None,
        data: Data,
        timeout: float | None,
    ) -> Holding:
        if shared and permits is not None:
            raise ValueError("a lock is shared or has permits, not both")
        request = lock_pb2.LockRequest(name=path, data=to_bytes(data))
        if shared:
            request.mode = lock_pb2.LOCK_MODE_SHARED
        elif permits is not None:
            request.mode, request.permits = lock_pb2.LOCK_MODE_SEMAPHORE, permits
        return await self._claim(request, timeout)

    async def _campaign(self, path: str, data: Data, timeout: float | None) -> Holding:
        request = election_pb2.CampaignRequest(name=path, data=to_bytes(data))
        return await self._claim(request, timeout)

    def _blocks(self, path: str, data: Data, timeout: float | None) -> Blocks:
        request = lock_pb2.LockRequest(name=path, data=to_bytes(data))
        return Blocks(self._client, path, self._acquirer(request), timeout)

    async def _claim(
        self, request: lock_pb2.LockRequest | election_pb2.CampaignRequest, timeout: float | None
    ) -> Holding:
        acquire = self._acquirer(request)
        return Holding(await self._run(acquire(timeout)), acquire, timeout)

    def _acquirer(self, request: lock_pb2.LockRequest | election_pb2.CampaignRequest) -> Acquire:
        async def acquire_on(client: Client, left: float | None) -> Claim:
            return await Claim(client, copy.copy(request)).acquire(left)

        async def acquire(seconds: float | None) -> Claim:
            try:
                return await self._client.on_newest(acquire_on, seconds)
            except LockBusyError:
                raise
            except TimedOutError as error:
                message = f"no server has said whether {request.name} is free: {error.message}"
                raise UnavailableError(message, "", grpc.StatusCode.UNAVAILABLE) from None

        return acquire

    def _candidate(self, path: str, data: Data) -> Candidate:
        return Candidate(self._client, election_pb2.CampaignRequest(name=path, data=to_bytes(data)))

    async def _begin_term(self, candidate: Candidate) -> Holding | None:
        """Returns None once the session is closed."""
        with contextlib.suppress(SessionClosedError):
            claim = await self._run(candidate.next_term())
            return Holding(claim, lambda _: candidate.next_term(), None)
        return None

    async def _end_term(self, claim: Claim) -> None:
        # Only a held claim is waited for: a generator may be finalized at the end of the program,
        # when the event loop does not answer any more.
        if claim.held:
            with contextlib.suppress(TimedOutError):  # The release goes on in the background.
                await self._wait(self._client.clean_up(claim.end_term(self._client.seconds(None))))
        else:
            self._client.post(claim.revoke)

    async def _observe(self, path: str, timeout: float | None) -> Observer:
        return await self._run(Observer(self._client, path).open(self._client.seconds(timeout)))

    async def _register(
        self, path: str, data: Data, acl: Acl, wait: bool, timeout: float | None
    ) -> Registrar:
        registrar = Registrar(self._client, path, to_bytes(data), to_acl(acl), wait)
        return await self._run(registrar.open(timeout if wait else self._client.seconds(timeout)))

    async def _mirror(self, path: str, timeout: float | None) -> Mirror:
        return await self._run(Mirror(self._client, path).open(self._client.seconds(timeout)))

    async def _current(self, timeout: float | None) -> Client:
        client = await self._run(self._client.lineage.current(timeout))
        return self._client if client.options.reopen else client

    # --- Event loop ---------------------------------------------------------------------------

    async def _ask(
        self, request: Request, timeout: float | None, linearizable: bool = False
    ) -> Any:
        return await self._wait(self._client.submit(request, timeout, linearizable, on_newest=True))

    async def _on_newest(
        self, work: Callable[[Client, float], Coroutine[Any, Any, Answer]], timeout: float | None
    ) -> Answer:
        return await self._run(self._client.on_newest(work, self._client.seconds(timeout)))

    async def _run(self, work: Coroutine[Any, Any, Answer]) -> Answer:
        return await self._wait(self._client.run(work))

    async def _wait(self, future: Future[Answer]) -> Answer:
        return await wait_async(future)
