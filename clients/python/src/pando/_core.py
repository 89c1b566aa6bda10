"""Core: the state of a session: connecting, attached to one server at a time, and lost.

connect ──► CONNECTED ──► SUSPENDED ──► RECONNECTED ──► …
                              └─ the lease expired, or a server reported the end ─► LOST
"""

from __future__ import annotations

import asyncio
import contextlib
import enum
import itertools
import logging
import time
from collections.abc import Awaitable, Callable, Iterator
from typing import Any, TypeVar

import grpc
import grpc.aio

from pando._backlog import OPERATION_BYTES_MAX, REQUEST_BYTES_MAX, Backlog
from pando._credentials import Credentials, CredentialSource
from pando._deadlines import Deadlines
from pando._endpoints import Endpoints
from pando._link import Link, Move, answered
from pando._loop import SESSION_TASK
from pando._operation import Operation
from pando._silence import SilenceLimit, unless_silent
from pando._spreading import find_preferred, probe
from pando._subscriptions import Subscription, Subscriptions
from pando._worker import Log
from pando.errors import (
    LockBusyError,
    OverloadedError,
    PandoError,
    PermissionDeniedError,
    SessionClosedError,
    SessionLostError,
    TimedOutError,
    UnavailableError,
    WrongClusterError,
    _is_denial,
    _timed_out,
    _too_large,
)
from pando.options import Options
from pando.v1 import common_pb2 as common
from pando.v1 import session_pb2, session_pb2_grpc, tree_pb2_grpc
from pando.v1 import tree_pb2 as tree

Answer = TypeVar("Answer")

# A link that lasted this long resets the pause between attempts.
_LINK_GOOD = 1.0
# The pause between two attempts of a call. It doubles while they fail at once.
_CALL_PAUSE_MIN = 0.02
_CALL_PAUSE_MAX = 0.32
# With one of these codes and without Pando's details, gRPC itself may have refused the call.
_REFUSED_BY_GRPC = (grpc.StatusCode.UNIMPLEMENTED, grpc.StatusCode.INVALID_ARGUMENT)
_CLOSE_TIMEOUT = 1.0
# Calls that wait at the server for other clients. Without a limit, they could use all 1,000 streams
# of the connection, and the Unlock that they wait for would be queued behind them.
_WAITING_METHODS = {"/pando.v1.LockService/Lock", "/pando.v1.ElectionService/Campaign"}
_WAITING_CALLS_MAX = 500


class SessionEvent(enum.Enum):
    """An event in the life of a session, and its state since then."""

    # The session is open. Always the first event.
    CONNECTED = "CONNECTED"
    # The server is gone or does not answer, and calls wait. Pause work that a lock protects.
    SUSPENDED = "SUSPENDED"
    # The session continues on a server. Its ephemeral nodes still exist.
    RECONNECTED = "RECONNECTED"
    # The session has ended. Its ephemeral nodes are deleted, or will be. The last event,
    # unless the option `reopen` follows it with CONNECTED.
    LOST = "LOST"


class Core:
    def __init__(
        self,
        options: Options,
        emit: Callable[[SessionEvent], None],
        log: Log,
        predecessor: Core | None,
    ) -> None:
        self._options = options
        self._emit = emit
        self._log = log
        self._endpoints: Endpoints = Endpoints(
            options, predecessor._endpoints if predecessor else None
        )
        self._source: CredentialSource = (
            predecessor._source if predecessor else CredentialSource(options, log)
        )
        self._credentials = Credentials(None, ())  # Those of the latest connection or attempt.
        self._state: SessionEvent | None = None
        self._is_successor = predecessor is not None
        self._cluster_id: int = predecessor._cluster_id if predecessor else options.cluster_id
        self._revision = 0
        self._backlog = Backlog()
        self._deadlines = Deadlines(self._backlog, expire)
        self.subscriptions = Subscriptions()
        self.pipeline_silence = SilenceLimit()
        self.claim_ids = itertools.count(1)
        self._life: asyncio.Task[Any] | None = None
        self._lease: asyncio.Timeout | None = None
        self._lease_end = 0.0
        self._link: Link | None = None
        self._linked = asyncio.Event()
        self._waiting_calls = 0
        self._queued_calls = 0  # those of them that have a place in a queue
        self._end: PandoError | None = None
        self._closing = False
        self.session_id = 0
        self.timeout = options.session_timeout
        # The metadata of each call: the connection's identities, and then the session's own part.
        self.metadata: list[tuple[str, str | bytes]] = []
        self._own_metadata: list[tuple[str, str | bytes]] = []
        if options.root:
            self._own_metadata.append(("pando-root-bin", options.root.encode()))

    @property
    def end(self) -> PandoError | None:
        """The error with which the session has ended."""
        return self._end

    @property
    def is_guaranteed(self) -> bool:
        """Whether the ensemble cannot have ended the session. Thread-safe.

        Reads the clock, because after a pause of the process the caller may run before the loop.
        """
        return self._end is None and not self._closing and time.monotonic() < self._lease_end

    @property
    def renewals(self) -> int | None:
        """See CredentialSource.renewals."""
        return self._source.renewals

    # --- Life cycle ---------------------------------------------------------------------------

    async def run(self, opened: Callable[[PandoError | None], None]) -> None:
        """Runs the session until it ends. Calls `opened` when it is open, or with the error."""
        connected = False
        self._life = asyncio.current_task()
        assert self._life is not None
        self._life.set_name(SESSION_TASK)
        try:
            async with asyncio.timeout(self._options.connect_timeout) as self._lease:
                move: Move | None = None
                while True:
                    link = await self._connect(move.credentials if move else None)
                    if not connected:
                        connected = True
                        self._enter(SessionEvent.CONNECTED)
                        opened(None)
                    elif self._state is SessionEvent.SUSPENDED:
                        self._enter(SessionEvent.RECONNECTED)
                    outcome = await self._serve(link)
                    if isinstance(outcome, Move):
                        move = outcome
                        self._begin_move(move)
                    else:
                        move = None
                        self._leave(outcome)
        except TimeoutError:
            self._end = self._unheard(connected)
        except PandoError as error:
            why = error.message if isinstance(error, SessionLostError) else str(error)
            self._end = _lost(why) if connected else error
            if self._closing:
                self._end = SessionClosedError("the session was closed")
        except asyncio.CancelledError:
            self._end = SessionClosedError("the session was closed")
        except Exception as error:
            self._end = _lost(f"an internal error of the client: {error!r}")
            self._end.__cause__ = error
        finally:
            assert self._end is not None
            self._finish(connected)
            if not connected:
                opened(self._end)

    async def close(self) -> None:
        """Ends the session. Without a server to tell, the ensemble ends it after its timeout."""
        self._closing = True

        async def body(channel: grpc.aio.Channel) -> None:
            stub = session_pb2_grpc.SessionServiceStub(channel)
            request = session_pb2.CloseRequest(header=self.header())
            await answered(stub.Close(request, metadata=self.metadata))

        # During a move, the call waits for the next link.
        if self._state in (SessionEvent.CONNECTED, SessionEvent.RECONNECTED):
            with contextlib.suppress(PandoError):
                await self.call(body, _CLOSE_TIMEOUT)
        if self._life is not None:
            self._life.cancel()

    async def _connect(self, credentials: Credentials | None) -> Link:
        """Returns a link to the first endpoint that works.

        A move brings the credentials for the first attempt, so that it waits for no callback.
        """
        endpoints = self._endpoints
        while True:
            await endpoints.advance()
            try:
                return await self._try(
                    credentials or await self._source.fetch(endpoints.attempt_timeout)
                )
            except PandoError as error:
                credentials = None
                self._leave(error)

    async def _try(self, credentials: Credentials) -> Link:
        """Makes one attempt at the current address."""
        endpoints = self._endpoints
        self._credentials = credentials
        self.metadata = [*credentials.metadata, *self._own_metadata]
        seconds = endpoints.attempt_timeout
        link = Link(credentials.channel(self._options, endpoints.current, seconds), self)
        try:
            await self._attach(link, seconds)
        except BaseException as error:
            await link.close()
            if isinstance(error, UnavailableError) and (expiry := credentials.expiry):
                self._source.warn(f"cannot connect, and {expiry}")
            raise
        endpoints.succeed()
        self._source.note_success()
        return link

    async def _attach(self, link: Link, seconds: float) -> None:
        try:
            async with asyncio.timeout(seconds):
                if self.session_id == 0:
                    await self._open(link.channel)
                sent = asyncio.get_running_loop().time()
                await link.attach()
        except TimeoutError:
            raise UnavailableError(
                f"took the connection, and did not answer within {seconds} s"
            ) from None
        self.renew(sent + self.timeout)

    async def _open(self, channel: grpc.aio.Channel) -> None:
        stub = session_pb2_grpc.SessionServiceStub(channel)
        request = session_pb2.OpenRequest(
            header=self.header(), timeout_ms=int(self._options.session_timeout * 1000)
        )
        name = self._options.name.encode()
        metadata = [*self.metadata, ("pando-client-name-bin", name)] if name else self.metadata
        response = await answered(stub.Open(request, metadata=metadata))
        self.heard(response.header)
        self.session_id = response.session_id
        self.timeout = response.timeout_ms / 1000
        # The second pair lets the servers refuse an attempt of Lock that arrives after its release.
        pairs = [("pando-session-token-bin", response.token), ("pando-claim-ids", "ascending")]
        self._own_metadata.extend(pairs)
        self.metadata.extend(pairs)

    async def _serve(self, link: Link) -> PandoError | Move:
        loop = asyncio.get_running_loop()
        began = loop.time()
        self._backlog.rewind()
        self._link = link
        self._linked.set()
        try:
            return await link.serve(
                self._backlog, self.subscriptions, self._await_move(), self._await_renewal()
            )
        finally:
            self._link = None
            self._linked.clear()
            await link.close()
            if loop.time() - began > _LINK_GOOD:
                self._endpoints.reset()

    async def _await_move(self) -> Move:
        """Returns the way to a server that the session prefers, once it can move there."""
        if self._options.ordered_endpoints or self._endpoints.is_settled:
            await asyncio.Future()
        while True:
            move = await find_preferred(self._endpoints, self._source, self._options, self)
            # A program's own call to Lock may lack keep_place, and would risk its place in a move.
            if not self._queued_calls and not self._closing:
                return move

    async def _await_renewal(self) -> Move:
        """Returns a move to the same server, once a denial has led to other identities.

        It probes first, so that identities which the server refuses do not cost the session its
        link, and then its locks.
        """
        while True:
            move = Move(self._endpoints.current, await self._source.renewed(self._credentials))
            try:
                await probe(move, self._options, self, self._options.connect_timeout)
            except PandoError as error:
                self._source.note_refusal(error)
            else:
                if not self._closing:
                    return move

    def _begin_move(self, move: Move) -> None:
        stays = move.address == self._endpoints.current
        how = "reconnects with new identities" if stays else "moves"
        self._log.write(logging.INFO, f"session {self.session_id} {how} to {move.address}")
        self._endpoints.go_to(move.address)

    def _leave(self, error: PandoError) -> None:
        """Gives up the current address. Raises the error if no other can do better."""
        endpoints = self._endpoints
        endpoints.fail(error)
        # An open session keeps trying during its lease, because the next identities may work.
        may_renew = (
            _is_denial(error) and self.session_id != 0 and callable(self._options.identities)
        )
        if _is_final(error) and not may_renew:
            raise error
        if self._state in (SessionEvent.CONNECTED, SessionEvent.RECONNECTED):
            self._enter(SessionEvent.SUSPENDED, self._with_expiry(str(error)))
        may_follow = self.session_id == 0 and not self._options.cluster_id
        if may_follow and endpoints.is_round_over and (restored := endpoints.restored_cluster_id):
            self._log.write(
                logging.WARNING,
                f"the ensemble was restored from a backup: continuing in cluster {restored:016x}",
            )
            self._cluster_id = restored
            endpoints.reset()

    def _enter(self, state: SessionEvent, cause: str | None = None) -> None:
        self._state = state
        message = f"session {self.session_id} is {state.name} at {self._endpoints.current}"
        if cause is None:
            self._log.write(logging.INFO, message)
        else:
            self._log.write(logging.WARNING, f"{message}: {cause}")
        self._emit(state)

    def _with_expiry(self, problem: str) -> str:
        """Adds the likely cause, because a server that refuses a certificate only hangs up."""
        expiry = self._credentials.expiry
        return f"{expiry}; {problem}" if expiry else problem

    def _unheard(self, connected: bool) -> PandoError:
        why = self._with_expiry(self._endpoints.problems)
        if connected:
            return _lost(f"no server confirmed the session within {self.timeout} s: {why}")
        if self._is_successor and self._endpoints.are_of_another_cluster:
            return WrongClusterError(
                f"another ensemble has replaced that of the lost session: {why}",
                "WRONG_CLUSTER",
                grpc.StatusCode.FAILED_PRECONDITION,
            )
        timeout = self._options.connect_timeout
        return UnavailableError(
            f"no session within {timeout} s: {why}", "", grpc.StatusCode.UNAVAILABLE
        )

    def _finish(self, connected: bool) -> None:
        end = self._end
        assert end is not None
        closed = isinstance(end, SessionClosedError)
        if connected and not closed:
            self._enter(SessionEvent.LOST, str(end))
        self._deadlines.stop()
        for operation in list(self._backlog):
            operation.fail(_of_operation(end, operation))
        self.subscriptions.end(end)
        self._linked.set()

    # --- Lease, for the links -----------------------------------------------------------------

    def header(self) -> common.RequestHeader:
        return common.RequestHeader(
            cluster_id=self._cluster_id,
            session_id=self.session_id,
            min_revision=self._revision,
        )

    def heard(self, header: common.ResponseHeader) -> None:
        self._cluster_id = header.cluster_id or self._cluster_id
        self._revision = max(self._revision, header.revision)

    def renew(self, until: float) -> None:
        assert self._lease is not None
        self._lease.reschedule(until)
        self._lease_end = time.monotonic() + until - asyncio.get_running_loop().time()

    def refused(self, error: PandoError) -> None:
        """Must be called with each error that a server gives to a call or a watch."""
        if _is_denial(error):
            self._source.note_denial()

    # --- Calls --------------------------------------------------------------------------------

    def submit(self, operation: Operation) -> None:
        if self._end is not None:
            operation.fail(_of_operation(self._end, operation))
            return
        if len(operation.payload) > OPERATION_BYTES_MAX:
            operation.fail(_too_large(len(operation.payload), OPERATION_BYTES_MAX))
            return
        self._backlog.add(operation)
        if operation.deadline < self._deadlines.next:
            self._deadlines.ring_at(operation.deadline)
        if self._link is not None:
            self._link.wake()

    async def call(
        self,
        body: Callable[[grpc.aio.Channel], Awaitable[Answer]],
        seconds: float | None,
    ) -> Answer:
        """Runs `body`, which must be safe to repeat, until a server has answered it."""
        last: PandoError | None = None
        pause = _CALL_PAUSE_MIN
        try:
            async with asyncio.timeout(seconds):
                while True:
                    await self._linked.wait()
                    if self._end is not None:
                        raise self._end
                    if self._link is None:
                        continue
                    began = time.monotonic()
                    try:
                        return await body(self._link.channel)
                    except PandoError as error:
                        # The server ends the session before the answer to Close arrives.
                        if self._closing and isinstance(error, SessionLostError):
                            raise SessionClosedError("the session was closed") from None
                        self.refused(error)
                        if not _may_try_again(error):
                            raise
                        last = error
                    if time.monotonic() - began > _CALL_PAUSE_MAX:
                        pause = _CALL_PAUSE_MIN
                    await asyncio.sleep(pause)
                    pause = min(2 * pause, _CALL_PAUSE_MAX)
        except LockBusyError:
            raise
        except TimeoutError as stop:
            if isinstance(stop, TimedOutError):
                why = str(stop)
            elif self._link is None:
                why = self._with_expiry(self._endpoints.problems)
            else:
                why = f"{self._endpoints.current}: {last or 'the server has not answered'}"
            raise _timed_out(f"not answered within {seconds} s: {why}") from None

    async def unary(
        self,
        method: str,
        request: Any,
        response_type: Any,
        seconds: float | None,
        before_attempt: Callable[[], None] = lambda: None,
        *,
        is_generic: bool = False,
    ) -> Any:
        """Makes a call outside the Pipeline.

        The program has chosen the method of a generic call, so the servers may lack it, or may
        need any time for it. Every other call is repeated after a silence or a proxy's refusal.
        """
        loop = asyncio.get_running_loop()
        # The server must know the deadline, except that of a wait with keep_place. That one ends
        # by its wait_timeout_ms, so that a TIMEOUT is always a verdict on the lock.
        keeps_place = method in _WAITING_METHODS and not is_generic
        deadline = None if seconds is None or keeps_place else loop.time() + seconds

        async def body(channel: grpc.aio.Channel) -> Any:
            call: Any = channel.unary_unary(
                method,
                request_serializer=type(request).SerializeToString,
                response_deserializer=response_type.FromString,
            )
            request.header.MergeFrom(self.header())
            before_attempt()
            timeout = None if deadline is None else deadline - loop.time()
            answer = answered(call(request, metadata=self.metadata, timeout=timeout))
            try:
                response = await (answer if is_generic else unless_silent(answer))
            except UnavailableError as error:
                if is_generic and error.code in _REFUSED_BY_GRPC:
                    raise PandoError(error.message, "", error.code) from None
                raise
            except TimedOutError as error:
                if method not in _WAITING_METHODS or error.retriable:
                    raise
                metadata = {**error.metadata, "busy": "true"}
                raise LockBusyError(error.message, error.reason, error.code, metadata) from None
            await self.subscriptions.precede(response.header)
            self.heard(response.header)
            return response

        if (size := request.ByteSize()) > REQUEST_BYTES_MAX:
            raise _too_large(size, REQUEST_BYTES_MAX)
        if method not in _WAITING_METHODS:
            return await self.call(body, seconds)
        with self.waiting_call(is_queued=True):
            return await self.call(body, seconds)

    @contextlib.contextmanager
    def waiting_call(self, *, is_queued: bool = False) -> Iterator[None]:
        """Counts a call that occupies a stream for as long as other clients like."""
        if self._waiting_calls >= _WAITING_CALLS_MAX:
            raise OverloadedError(
                f"{_WAITING_CALLS_MAX} calls of this session wait for locks or elections",
                "OVERLOADED",
                grpc.StatusCode.RESOURCE_EXHAUSTED,
                {"retriable": "true"},
            )
        self._waiting_calls += 1
        self._queued_calls += is_queued
        try:
            yield
        finally:
            self._waiting_calls -= 1
            self._queued_calls -= is_queued

    async def walk(
        self, request: tree.WalkRequest, seconds: float
    ) -> tuple[int, list[tree.WalkEntry]]:
        async def body(channel: grpc.aio.Channel) -> tuple[int, list[tree.WalkEntry]]:
            stub = tree_pb2_grpc.TreeServiceStub(channel)
            request.header.MergeFrom(self.header())
            call = stub.Walk(request, metadata=self.metadata)
            revision, entries = 0, []
            try:
                while (part := await unless_silent(answered(call.read()))) is not grpc.aio.EOF:
                    await self.subscriptions.precede(part.header)
                    revision = part.revision
                    entries.extend(part.entries)
            finally:
                call.cancel()
            return revision, entries

        return await self.call(body, seconds)

    async def has_own_node(self, path: str, create_revision: int) -> bool:
        """Returns whether an ephemeral node of the session still exists. Waits for no watch."""
        is_same = tree.Compare(
            path=path,
            subject=tree.COMPARE_SUBJECT_CREATE_REVISION,
            relation=tree.COMPARE_RELATION_EQUAL,
            number=create_revision,
        )

        async def body(_: grpc.aio.Channel) -> bool:
            assert self._link is not None
            return await self._link.check(is_same)

        try:
            return await self.call(body, None)
        except PermissionDeniedError:
            return False  # A session may always compare its own node.

    async def subscribe(self, subscription: Subscription, seconds: float | None) -> None:
        """Returns once the watch has started. Otherwise, it is removed."""
        self.subscriptions.add(subscription, self._revision)
        try:
            async with asyncio.timeout(seconds):
                error = await subscription.opened
        except BaseException as stop:
            self.subscriptions.remove(subscription)
            if isinstance(stop, TimeoutError):
                raise _timed_out(f"the watch did not start within {seconds} s") from None
            raise
        if error is not None:
            raise error


async def finish_within(task: asyncio.Task[PandoError | None], seconds: float, what: str) -> None:
    """Raises the error that the task returns. If it takes too long, the task goes on."""
    await asyncio.wait([task], timeout=seconds)
    if not task.done():
        error = _timed_out(f"{what} was not answered within {seconds} s, and goes on")
        error.metadata["maybe_applied"] = "true"
        raise error
    if (failure := task.result()) is not None:
        raise failure


def _is_final(error: PandoError) -> bool:
    """Whether every other server would answer the same."""
    return (
        error.reason not in ("", "WRONG_CLUSTER", "SESSION_MOVED")
        and not error.retriable
        and not isinstance(error, UnavailableError)
    )


def _may_try_again(error: PandoError) -> bool:
    """Whether to repeat a call. Each attempt has all the time left, so a TIMEOUT is the call's."""
    return not isinstance(error, TimedOutError) and (
        error.retriable or isinstance(error, UnavailableError)
    )


def _lost(message: str) -> SessionLostError:
    return SessionLostError(message, "SESSION_EXPIRED", grpc.StatusCode.FAILED_PRECONDITION)


def expire(operation: Operation) -> None:
    error = _timed_out(f"not answered within {operation.timeout} s")
    operation.fail(_of_operation(error, operation))


def _of_operation(error: PandoError, operation: Operation) -> PandoError:
    """Returns the error for an unanswered operation."""
    metadata = {**error.metadata}
    if operation.is_write and operation.sent:
        metadata["maybe_applied"] = "true"
    failure = type(error)(error.message, error.reason, error.code, metadata)
    failure.__cause__ = error.__cause__
    return failure
