"""Core: the state of a session: connecting, attached to one server at a time, and lost.

connect ──► CONNECTED ──► SUSPENDED ──► RECONNECTED ──► …
                              └─ the lease expired, or a server reported the end ─► LOST
"""

from __future__ import annotations

import asyncio
import contextlib
import enum
import itertools
import time
from collections.abc import Awaitable, Callable, Iterator
from typing import Any, TypeVar

import grpc
import grpc.aio

from pando._backlog import OPERATION_BYTES_MAX, Backlog
from pando._deadlines import Deadlines
from pando._link import Link, answered
from pando._loop import SESSION_TASK, small_thread_stacks
from pando._operation import Operation
from pando._subscriptions import Subscription, Subscriptions
from pando.errors import (
    OverloadedError,
    PandoError,
    SessionClosedError,
    SessionLostError,
    TimedOutError,
    UnavailableError,
    _timed_out,
    _too_large,
    _upgrade_needed,
)
from pando.options import Options
from pando.v1 import common_pb2 as common
from pando.v1 import namespace_pb2, namespace_pb2_grpc, session_pb2, session_pb2_grpc, tree_pb2_grpc
from pando.v1 import tree_pb2 as tree

Answer = TypeVar("Answer")

# Pause in seconds after a round in which no endpoint worked. Doubles each time.
_PAUSE_MIN = 0.02
_PAUSE_MAX = 0.5
# A link that lasted this long resets the pause.
_LINK_GOOD = 1.0
# Pause between two attempts of a call, while the session notices that its link is broken.
_CALL_PAUSE = 0.02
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
    # The session has ended. Its ephemeral nodes are deleted, or will be. Always the last event.
    LOST = "LOST"


class Core:
    def __init__(self, options: Options, emit: Callable[[SessionEvent], None]) -> None:
        self._options = options
        self._emit = emit
        self._endpoint = 0
        self._tried = 0
        self._pause = _PAUSE_MIN
        self._failures: dict[str, PandoError] = {}
        self._too_old: set[int] = set()  # indexes of the endpoints that know no roots
        self._cluster_id = options.cluster_id
        self._revision = 0
        self._backlog = Backlog()
        self._deadlines = Deadlines(self._backlog, _expire)
        self.subscriptions = Subscriptions()
        self.claim_ids = itertools.count(1)
        self._life: asyncio.Task[Any] | None = None
        self._lease: asyncio.Timeout | None = None
        self._lease_end = 0.0
        self._link: Link | None = None
        self._linked = asyncio.Event()
        self._waiting_calls = 0
        self._end: PandoError | None = None
        self._closing = False
        self.session_id = 0
        self.timeout = options.session_timeout
        self.metadata: list[tuple[str, str | bytes]] = list(map(_credential, options.identities))
        if options.root:
            self.metadata.append(("pando-root-bin", options.root.encode()))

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

    # --- Life cycle ---------------------------------------------------------------------------

    async def run(self, opened: Callable[[PandoError | None], None]) -> None:
        """Runs the session until it ends. Calls `opened` when it is open, or with the error."""
        connected = False
        self._life = asyncio.current_task()
        assert self._life is not None
        self._life.set_name(SESSION_TASK)
        try:
            async with asyncio.timeout(self._options.connect_timeout) as self._lease:
                while True:
                    link = await self._connect()
                    self._emit(SessionEvent.RECONNECTED if connected else SessionEvent.CONNECTED)
                    if not connected:
                        connected = True
                        opened(None)
                    error = await self._serve(link)
                    if _is_final(error):
                        raise error
                    self._emit(SessionEvent.SUSPENDED)
                    await self._leave(error)
        except TimeoutError:
            self._end = self._unheard(connected)
        except PandoError as error:
            self._end = _lost(str(error)) if connected else error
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
        if self._link is not None:
            stub = session_pb2_grpc.SessionServiceStub(self._link.channel)
            request = session_pb2.CloseRequest(header=self.header())
            with contextlib.suppress(PandoError):
                await answered(stub.Close(request, metadata=self.metadata, timeout=_CLOSE_TIMEOUT))
        if self._life is not None:
            self._life.cancel()

    async def _connect(self) -> Link:
        """Returns a link to the first endpoint that works."""
        while True:
            endpoint = self._options.addresses[self._endpoint]
            with small_thread_stacks():
                channel = self._options.channel(endpoint)
            try:
                return await self._attach(channel)
            except PandoError as error:
                await channel.close()
                all_too_old = len(self._too_old) == len(self._options.addresses)
                if _is_final(error) or (all_too_old and self.session_id == 0):
                    raise
                await self._leave(error)
            except BaseException:
                await channel.close()
                raise

    async def _attach(self, channel: grpc.aio.Channel) -> Link:
        link = Link(channel, self)
        try:
            async with asyncio.timeout(self._options.attempt_timeout):
                if self._options.root:
                    await self._check_root(channel)
                if self.session_id == 0:
                    await self._open(channel)
                sent = asyncio.get_running_loop().time()
                await link.attach()
        except TimeoutError:
            raise UnavailableError(
                f"took the connection, and did not answer within {self._options.attempt_timeout} s"
            ) from None
        self.renew(sent + self.timeout)
        return link

    async def _check_root(self, channel: grpc.aio.Channel) -> None:
        """Raises for an older server, which would ignore the root."""
        stub = namespace_pb2_grpc.NamespaceServiceStub(channel)
        try:
            await answered(stub.GetRoot(namespace_pb2.GetRootRequest(), metadata=self.metadata))
        except PandoError as error:
            if error.code is not grpc.StatusCode.UNIMPLEMENTED:
                raise
            self._too_old.add(self._endpoint)
            raise _upgrade_needed("the root") from None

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
        self.metadata.append(("pando-session-token-bin", response.token))

    async def _serve(self, link: Link) -> PandoError:
        loop = asyncio.get_running_loop()
        began = loop.time()
        self._backlog.rewind()
        self._link = link
        self._linked.set()
        try:
            return await link.serve(self._backlog, self.subscriptions)
        finally:
            self._link = None
            self._linked.clear()
            await link.channel.close()
            if loop.time() - began > _LINK_GOOD:
                self._tried, self._pause = 0, _PAUSE_MIN
                self._failures.clear()

    async def _leave(self, error: PandoError) -> None:
        """Moves on to the next endpoint, with a pause after a round in which none worked."""
        self._failures[self._options.addresses[self._endpoint]] = error
        self._endpoint = (self._endpoint + 1) % len(self._options.addresses)
        self._tried += 1
        if self._tried % len(self._options.addresses) == 0:
            await asyncio.sleep(self._pause)
            self._pause = min(self._pause * 2, _PAUSE_MAX)

    def _unheard(self, connected: bool) -> PandoError:
        current = self._options.addresses[self._endpoint]
        said = {current: "has not answered yet"} | self._failures
        why = "; ".join(f"{endpoint}: {error}" for endpoint, error in said.items())
        if connected:
            return _lost(f"no server confirmed the session within {self.timeout} s: {why}")
        timeout = self._options.connect_timeout
        return UnavailableError(
            f"no session within {timeout} s: {why}", "", grpc.StatusCode.UNAVAILABLE
        )

    def _finish(self, connected: bool) -> None:
        end = self._end
        assert end is not None
        closed = isinstance(end, SessionClosedError)
        if connected and not closed:
            self._emit(SessionEvent.LOST)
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
        try:
            async with asyncio.timeout(seconds):
                while True:
                    await self._linked.wait()
                    if self._end is not None:
                        raise self._end
                    if self._link is None:
                        continue
                    try:
                        return await body(self._link.channel)
                    except PandoError as error:
                        # The server ends the session before the answer to Close arrives.
                        if self._closing and isinstance(error, SessionLostError):
                            raise SessionClosedError("the session was closed") from None
                        if not _may_try_again(error):
                            raise
                        last = error
                    await asyncio.sleep(_CALL_PAUSE)
        except TimeoutError:
            why = f": {last}" if last else ""
            raise _timed_out(f"not answered within {seconds} s{why}") from None

    async def unary(
        self,
        method: str,
        request: Any,
        response_type: Any,
        seconds: float | None,
        before_attempt: Callable[[], None] = lambda: None,
    ) -> Any:
        loop = asyncio.get_running_loop()
        deadline = None if seconds is None else loop.time() + seconds

        async def body(channel: grpc.aio.Channel) -> Any:
            call: Any = channel.unary_unary(
                method,
                request_serializer=type(request).SerializeToString,
                response_deserializer=response_type.FromString,
            )
            request.header.MergeFrom(self.header())
            before_attempt()
            # The server must know the deadline: a caller whose wait for a lock times out there
            # leaves the queue, and one whose call is cancelled keeps its place.
            timeout = None if deadline is None else deadline - loop.time()
            response = await answered(call(request, metadata=self.metadata, timeout=timeout))
            await self.subscriptions.precede(response.header)
            self.heard(response.header)
            return response

        if (size := request.ByteSize()) > OPERATION_BYTES_MAX:
            raise _too_large(size, OPERATION_BYTES_MAX)
        with self.waiting_call() if method in _WAITING_METHODS else contextlib.nullcontext():
            return await self.call(body, seconds)

    @contextlib.contextmanager
    def waiting_call(self) -> Iterator[None]:
        """Counts a call that occupies a stream for as long as other clients like."""
        if self._waiting_calls >= _WAITING_CALLS_MAX:
            raise OverloadedError(
                f"{_WAITING_CALLS_MAX} calls of this session wait for locks or elections",
                "OVERLOADED",
                grpc.StatusCode.RESOURCE_EXHAUSTED,
                {"retriable": "true"},
            )
        self._waiting_calls += 1
        try:
            yield
        finally:
            self._waiting_calls -= 1

    async def walk(
        self, request: tree.WalkRequest, seconds: float
    ) -> tuple[int, list[tree.WalkEntry]]:
        async def body(channel: grpc.aio.Channel) -> tuple[int, list[tree.WalkEntry]]:
            stub = tree_pb2_grpc.TreeServiceStub(channel)
            request.header.MergeFrom(self.header())
            call = stub.Walk(request, metadata=self.metadata)
            revision, entries = 0, []
            while (part := await answered(call.read())) is not grpc.aio.EOF:
                await self.subscriptions.precede(part.header)
                revision = part.revision
                entries.extend(part.entries)
            return revision, entries

        return await self.call(body, seconds)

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


def _credential(identity: str) -> tuple[str, str | bytes]:
    """Returns its metadata. Only a binary one can have any characters, or end with a blank."""
    if identity.isascii() and identity.isprintable() and not identity.endswith(" "):
        return "pando-auth", identity
    return "pando-auth-bin", identity.encode()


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


def _expire(operation: Operation) -> None:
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
