"""Claim: one acquisition of a lock or of a leadership, from the wait to the release."""

from __future__ import annotations

import asyncio
import logging
import math
from concurrent.futures import Future
from dataclasses import dataclass
from typing import Any, Self

import grpc

from pando._bridge import Resource, background, wait_async
from pando._client import Client
from pando._core import finish_within
from pando._node_watch import NodeWatch
from pando.errors import (
    CompactedError,
    InvalidError,
    LockBusyError,
    NoNodeError,
    PandoError,
    PermissionDeniedError,
    SessionClosedError,
    SessionLostError,
    SessionMovedError,
    TimedOutError,
    UnauthenticatedError,
)
from pando.v1 import common_pb2 as common
from pando.v1 import election_pb2, lock_pb2
from pando.v1 import tree_pb2 as tree

# Seconds before a release is repeated that a server has failed, and likewise a wait.
_RELEASE_PAUSE = 0.5
_WAIT_PAUSE = 0.02


@dataclass(frozen=True)
class _Service:
    noun: str
    acquire: str
    acquire_response: Any
    release: str
    release_request: Any
    release_response: Any


_SERVICES = {
    lock_pb2.LockRequest: _Service(
        "lock",
        "/pando.v1.LockService/Lock",
        lock_pb2.LockResponse,
        "/pando.v1.LockService/Unlock",
        lock_pb2.UnlockRequest,
        lock_pb2.UnlockResponse,
    ),
    election_pb2.CampaignRequest: _Service(
        "leadership",
        "/pando.v1.ElectionService/Campaign",
        election_pb2.CampaignResponse,
        "/pando.v1.ElectionService/Resign",
        election_pb2.ResignRequest,
        election_pb2.ResignResponse,
    ),
}


class Claim(Resource):
    """Its coroutines run on the event loop. Any thread may read its public attributes."""

    def __init__(
        self, client: Client, request: lock_pb2.LockRequest | election_pb2.CampaignRequest
    ) -> None:
        self.client = client
        self.ownership_path = ""
        self.fencing_token = 0
        self.lost: Future[None] = Future()
        self._core = client.core
        self._own_holds = client.lineage.own_holds
        self._request = request
        request.keep_place = True
        self._attempts_count = 0
        self._service = _SERVICES[type(request)]
        self._node: NodeWatch | None = None
        self._is_acquired = False
        self._releasing: asyncio.Task[None] | None = None

    @property
    def path(self) -> str:
        return self._request.name

    @property
    def description(self) -> str:
        return f"the {self._service.noun} {self._request.name}"

    @property
    def held(self) -> bool:
        return self._releasing is None and not self.lost.done() and self.client.is_guaranteed

    @property
    def guard(self) -> tree.Compare:
        return tree.Compare(
            path=self.ownership_path,
            subject=tree.COMPARE_SUBJECT_CREATE_REVISION,
            relation=tree.COMPARE_RELATION_EQUAL,
            number=self.fencing_token,
        )

    async def acquire(self, timeout: float | None) -> Self:
        """Raises LockBusyError if others hold it, and another TimedOutError if nobody answers."""
        seconds = math.inf if timeout is None else timeout
        deadline = asyncio.get_running_loop().time() + seconds
        try:
            with self._own_holds.waiting_for(self.path):
                granted = await self._wait_in_queue(deadline, seconds)
                while not await self._take_place(granted, timeout):
                    granted = await self._wait_in_queue(deadline, seconds)
        except BaseException as error:
            # If the only attempt was not authenticated, there is no place. A release would be
            # refused as well, and each try of the caller would leave one more behind.
            may_have_place = self._attempts_count > 1 or self.ownership_path
            if may_have_place or not isinstance(error, UnauthenticatedError):
                self._start_release()
            raise
        self._is_acquired = True
        self._own_holds.add(self.path, self)
        return self

    async def release(self, seconds: float) -> None:
        releasing = self._start_release()
        if not self.lost.done():
            await finish_within(releasing, seconds, f"the release of {self._request.name}")

    def revoke(self) -> asyncio.Task[None]:
        """Tells the holder, who may still be working, and then begins the release."""
        if not self.lost.done():
            self.lost.set_result(None)
        return self._start_release()

    async def end_term(self, seconds: float) -> None:
        await finish_within(self.revoke(), seconds, f"the release of {self._request.name}")

    async def proclaim(self, data: bytes | None, seconds: float) -> None:
        write = tree.TransactOperation(set=tree.SetRequest(path=self.ownership_path, data=data))
        request = tree.TransactRequest(compares=[self.guard], then_operations=[write])
        if not (await wait_async(self.client.submit(request, seconds))).compared_true:
            raise NoNodeError(
                f"the leadership of {self._request.name} has ended",
                "NO_NODE",
                grpc.StatusCode.NOT_FOUND,
                {"path": self.ownership_path},
            )

    def _abandon(self) -> None:
        self.client.post(self._start_release)

    async def _take_place(self, granted: Any, timeout: float | None) -> bool:
        """Begins to watch the granted place. Returns False if somebody has deleted it since."""
        self.ownership_path, self.fencing_token = granted.ownership_path, granted.fencing_token
        node = self._node = NodeWatch(self.client, self.ownership_path, self._check_node)
        # The grant counts until the watch or a check contradicts it.
        node.stat = common.Stat(
            create_revision=self.fencing_token, ephemeral_owner=self._core.session_id
        )
        await node.open(None if timeout is None else self.client.seconds(None), may_poll=True)
        if self._is_own(node.stat):
            return True
        node.close()
        self.ownership_path, self.fencing_token = "", 0
        return False

    def _is_own(self, stat: common.Stat | None) -> bool:
        return stat is not None and stat.create_revision == self.fencing_token

    async def _wait_in_queue(self, deadline: float, timeout: float) -> Any:
        now, options = asyncio.get_running_loop().time, self.client.options
        request, service = self._request, self._service
        # The server ends the wait at the deadline. The margin leaves time for its answer to arrive.
        margin = options.attempt_timeout if timeout > 0 else options.operation_timeout
        limit = max(deadline, now()) + margin

        def prepare_attempt() -> None:
            self._attempts_count += 1
            if deadline < math.inf:
                request.wait_timeout_ms = max(math.ceil((deadline - now()) * 1000), 0)

        # All attempts have the same claim_id, so that the claim keeps its position.
        request.claim_id = next(self._core.claim_ids)
        while True:
            seconds = round(limit - now(), 3) if limit < math.inf else None
            try:
                return await self._core.unary(
                    service.acquire, request, service.acquire_response, seconds, prepare_attempt
                )
            except NoNodeError:  # Somebody has deleted its place. A late attempt may make another.
                background(self._give_up_place(self._release_request()))
                request.claim_id = next(self._core.claim_ids)
            except CompactedError, SessionMovedError:
                pass  # These say nothing about the lock.
            except TimedOutError as error:
                if now() >= deadline:
                    if not isinstance(error, LockBusyError):
                        raise
                    message = (
                        f"did not get the {service.noun} {request.name} within {timeout} s,"
                        " because others hold it"
                    )
                    raise LockBusyError(message, error.reason, error.code, error.metadata) from None
            await asyncio.sleep(_WAIT_PAUSE)

    def _check_node(self) -> None:
        assert self._node is not None
        if not self._is_acquired:
            return
        if self._node.error or not self._is_own(self._node.stat):
            # revoke() also releases the place, which after a failed watch still blocks others.
            self.revoke()

    def _start_release(self) -> asyncio.Task[None]:
        if self._releasing is None:
            self._own_holds.discard(self.path, self)
            self._releasing = background(self._give_up_place(self._release_request()))
            if self._node is not None:
                self._node.close()
        return self._releasing

    def _release_request(self) -> Any:
        if self.ownership_path:
            return self._service.release_request(ownership_path=self.ownership_path)
        return self._service.release_request(name=self.path, claim_id=self._request.claim_id)

    async def _give_up_place(self, request: Any) -> None:
        """Repeats the release until the place is gone or the session has ended."""
        service, seconds = self._service, self.client.seconds(None)
        has_warned = False
        while self._core.end is None:
            try:
                await self._core.unary(service.release, request, service.release_response, seconds)
            except SessionLostError, SessionClosedError:
                return
            except InvalidError, PermissionDeniedError:
                # There is no place: the name is invalid, or the session was denied although it
                # needs no permission for a place of its own.
                return
            except PandoError as error:
                if not has_warned:
                    message = f"cannot release {self.description}, and will keep trying: {error}"
                    self.client.lineage.log.write(logging.WARNING, message)
                has_warned = True
                await asyncio.sleep(_RELEASE_PAUSE)
            else:
                return
