"""Link: the connection of a session to one server: a Pipeline, a KeepAlive and a WatchMany.

It ends when the first of them fails, and the session connects to the next server. Used by the event
loop's thread only.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections import deque
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from typing import Any, NamedTuple, Protocol

import grpc
import grpc.aio

from pando._addresses import Address
from pando._backlog import Backlog
from pando._bridge import background
from pando._checks import Checks
from pando._credentials import Credentials
from pando._operation import Operation
from pando._silence import PipelineAlarm, SilenceLimit
from pando._subscriptions import Subscriptions
from pando.errors import (
    BehindError,
    PandoError,
    SessionLostError,
    SessionMovedError,
    UnavailableError,
    _response_lost,
    call_error,
    operation_error,
)
from pando.v1 import common_pb2 as common
from pando.v1 import session_pb2, session_pb2_grpc, tree_pb2_grpc
from pando.v1 import tree_pb2 as tree

# A KeepAlive is sent every third of the session's timeout. A server that does not answer within
# another sixth is abandoned, which leaves half of the timeout to find the next one.
_BEATS_PER_TIMEOUT = 3
_PATIENCE_PER_TIMEOUT = 1 / 6
# A server that knows no leader is asked again after the pause, and abandoned after the maximum.
_NO_LEADER_PAUSE = 0.2
_NO_LEADER_MAX = 1.0
# Pause before a KeepAlive or a WatchMany is opened again on the same link.
_STREAM_PAUSE = 0.02
# The same pause after a proxy has refused a WatchMany.
_PROXY_PAUSE = 0.3
# The usual limit in seconds on the silence of a WatchMany, after which it is opened again. The
# limit is at least half of the session's timeout.
_WATCH_SILENCE_MAX = 30
# Temporary errors: the operation is resent to another server.
_TEMPORARY = {"NO_LEADER", "BEHIND", "OVERLOADED", "TIMEOUT"}


class Move(NamedTuple):
    """The next connection of a session that gives up a working one."""

    address: Address
    credentials: Credentials


class Lease(Protocol):
    """What a link needs from its session."""

    timeout: float  # the session's, in seconds, as granted
    metadata: list[tuple[str, str | bytes]]
    pipeline_silence: SilenceLimit  # It outlasts the link, because reaching it ends the link.

    def header(self) -> common.RequestHeader: ...
    def heard(self, header: common.ResponseHeader) -> None: ...
    def renew(self, until: float) -> None: ...
    def refused(self, error: PandoError) -> None: ...


def _is_cancelled() -> bool:
    """Returns whether the current task is being cancelled.

    Not inlined: a frame that references its own task would, as part of the traceback of the task's
    exception, keep everything down to the connection alive until the next garbage collection.
    """
    task = asyncio.current_task()
    return task is not None and task.cancelling() > 0


async def answered(call: Any) -> Any:
    """Awaits one step of a call. Raises PandoError if the call failed.

    gRPC cancels the tasks that wait for calls of a closed channel. This is reported as
    UnavailableError, because nobody cancelled the task itself.
    """
    try:
        return await call
    except grpc.aio.AioRpcError as error:
        raise call_error(error) from None
    except asyncio.InvalidStateError:
        if _is_cancelled():  # gRPC reports it so while a write waits for an interceptor.
            raise asyncio.CancelledError from None
        raise UnavailableError("the stream is over") from None
    except asyncio.CancelledError:
        if _is_cancelled():
            raise
        raise UnavailableError("the connection was given up") from None


async def next_message(call: Any) -> Any:
    message = await answered(call.read())
    if message is grpc.aio.EOF:
        raise UnavailableError("the server is going away")
    return message


async def _stop(tasks: Sequence[asyncio.Task[Any]]) -> None:
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)


def _end(call: Any) -> None:
    """Cancels a stream. With interceptors, gRPC keeps a task for it until its requests end."""
    call.cancel()
    background(_end_requests(call))


async def _end_requests(call: Any) -> None:
    with contextlib.suppress(Exception):  # An interceptor's error has reached the reader already.
        await answered(call.done_writing())


async def _outlast(stream: Callable[[], Awaitable[None]]) -> None:
    """Runs a stream again if its server only disagrees with the Pipeline's, as behind a proxy.

    If the session has really moved, the Pipeline ends too.
    """
    while True:
        try:
            await stream()
        except BehindError, SessionMovedError:
            await asyncio.sleep(_STREAM_PAUSE)


class Link:
    def __init__(self, channel: grpc.aio.Channel, lease: Lease) -> None:
        self.channel = channel
        self._lease = lease
        self._tree = tree_pb2_grpc.TreeServiceStub(channel)
        self._pipeline: Any = None
        self._wake = asyncio.Event()
        self._checks = Checks()
        self._alarm = PipelineAlarm(lease.pipeline_silence)
        # The responses that have arrived, and wait for the events that precede them.
        self._held: deque[tuple[common.ResponseHeader, Sequence[tree.PipelineResult]]] = deque()
        self._is_holding = asyncio.Event()
        self._watch_silence = SilenceLimit()

    async def attach(self) -> None:
        """Attaches the session. Requests sent to earlier servers no longer take effect."""
        self._pipeline = self._tree.Pipeline(metadata=self._lease.metadata)
        await answered(self._pipeline.write(tree.PipelineRequest(header=self._lease.header())))
        self._lease.heard((await next_message(self._pipeline)).header)

    async def close(self) -> None:
        self._checks.end()
        await self.channel.close()
        if self._pipeline is not None:
            _end(self._pipeline)
        self._pipeline = None  # A call keeps its socket open, and a traceback may keep this link.

    def wake(self) -> None:
        """Must be called after adding to the backlog."""
        self._wake.set()

    async def check(self, condition: tree.Compare) -> bool:
        """Returns whether the condition is true, even while the watches hold up all responses."""
        self._wake.set()
        return await self._checks.ask(condition)

    async def serve(
        self, backlog: Backlog, watches: Subscriptions, *moves: Coroutine[Any, Any, Move]
    ) -> PandoError | Move:
        """Serves the session. Returns the error of a stream, or the first result of `moves`."""
        parts: list[asyncio.Task[Any]] = [
            asyncio.create_task(part)
            for part in (
                self._send(backlog),
                self._receive(backlog, watches),
                self._release(backlog, watches),
                self._alarm.run(self._lease.timeout / 2),
                _outlast(lambda: self._beat(watches)),
                _outlast(lambda: self._watch(watches)),
                *moves,
            )
        ]
        try:
            ended, _ = await asyncio.wait(parts, return_when=asyncio.FIRST_COMPLETED)
            return ended.pop().result()
        except PandoError as error:
            return error
        finally:
            await _stop(parts)

    # --- Pipeline -----------------------------------------------------------------------------

    async def _send(self, backlog: Backlog) -> None:
        """Sends operations. Those added while a message is being written share the next one."""
        while True:
            while self._checks.unsent:
                check = self._checks.unsent.popleft()
                await self._write(
                    tree.PipelineRequest(header=self._lease.header(), operations=[check])
                )
            operations = backlog.take()
            if not operations:
                self._wake.clear()
                await self._wake.wait()
                continue
            header = self._lease.header()
            header.first_outstanding_request_id = backlog.first_outstanding
            if operations[0].linearizable:
                header.consistency = common.CONSISTENCY_LINEARIZABLE
            request = tree.PipelineRequest(header=header)
            add = request.operations.add
            for operation in operations:
                message = add()
                message.request_id = operation.request_id
                getattr(message, operation.field).MergeFromString(operation.payload)
            await self._write(request)

    async def _write(self, request: tree.PipelineRequest) -> None:
        self._alarm.note_request(len(request.operations))
        await answered(self._pipeline.write(request))

    async def _receive(self, backlog: Backlog, watches: Subscriptions) -> None:
        """Goes on reading while a response is held, because the result of a check may follow it."""
        while True:
            response = await next_message(self._pipeline)
            self._alarm.note_response(len(response.results))
            header, results = response.header, self._checks.take(response.results)
            if not results:
                continue
            if self._held or watches.holds(header):
                self._held.append((header, results))
                self._is_holding.set()
            else:
                self._deliver(header, results, backlog)

    async def _release(self, backlog: Backlog, watches: Subscriptions) -> None:
        while True:
            await self._is_holding.wait()
            while self._held:
                await watches.precede(self._held[0][0])
                self._deliver(*self._held.popleft(), backlog)
            self._is_holding.clear()

    def _deliver(
        self,
        header: common.ResponseHeader,
        results: Sequence[tree.PipelineResult],
        backlog: Backlog,
    ) -> None:
        self._lease.heard(header)
        temporary: PandoError | None = None
        for result in results:
            operation = backlog.answered(result.request_id)
            temporary = self._answer(operation, result, header, backlog) or temporary
        if temporary is not None:
            raise temporary
        self._wake.set()

    def _answer(
        self,
        operation: Operation,
        result: tree.PipelineResult,
        header: common.ResponseHeader,
        backlog: Backlog,
    ) -> PandoError | None:
        """Gives a result to its caller. Returns an error that ends the link."""
        kind = result.WhichOneof("result")
        if kind == "error":
            error = operation_error(result.error)
            if error.reason in _TEMPORARY:
                backlog.keep(operation)
                return error
            self._lease.refused(error)
            operation.fail(error)
            return error if isinstance(error, SessionLostError) else None
        if kind == "transact" and result.transact.data_omitted:
            operation.fail(_response_lost())
            return None
        response = getattr(result, str(kind))
        own_header = response.header
        own_header.CopyFrom(header)
        own_header.revision = result.revision
        operation.finish(response)
        return None

    # --- KeepAlive ----------------------------------------------------------------------------

    async def _beat(self, watches: Subscriptions) -> None:
        stub = session_pb2_grpc.SessionServiceStub(self.channel)
        call = stub.KeepAlive(metadata=self._lease.metadata)
        try:
            await self._beat_on(call, watches)
        finally:
            _end(call)

    async def _beat_on(self, call: Any, watches: Subscriptions) -> None:
        loop = asyncio.get_running_loop()
        leader_lost: float | None = None
        while True:
            sent = loop.time()
            try:
                async with asyncio.timeout(self._lease.timeout * _PATIENCE_PER_TIMEOUT):
                    request = session_pb2.KeepAliveRequest(header=self._lease.header())
                    await answered(call.write(request))
                    response = await next_message(call)
            except TimeoutError:
                raise UnavailableError("the server does not answer") from None
            self._lease.heard(response.header)
            if response.state == session_pb2.SESSION_STATE_EXPIRED:
                raise SessionLostError("the session is over", "SESSION_EXPIRED")
            if response.state == session_pb2.SESSION_STATE_OK:
                leader_lost = None
                watches.note_heartbeat(response.header)
                self._lease.renew(sent + response.time_left_ms / 1000)
                await asyncio.sleep(self._lease.timeout / _BEATS_PER_TIMEOUT)
                continue
            leader_lost = leader_lost or sent
            if loop.time() - leader_lost > _NO_LEADER_MAX:
                raise UnavailableError("the server knows no leader")
            await asyncio.sleep(_NO_LEADER_PAUSE)

    # --- WatchMany ----------------------------------------------------------------------------

    async def _watch(self, watches: Subscriptions) -> None:
        """Opens the stream when there is a watch, and reads it."""
        usual, limit = max(_WATCH_SILENCE_MAX, self._lease.timeout / 2), self._watch_silence
        while True:
            while not watches.needs_stream:
                watches.changed.clear()
                await watches.changed.wait()
            call = self._tree.WatchMany(metadata=self._lease.metadata)
            writing = asyncio.create_task(self._write_watches(call, watches))
            has_opened = False
            try:
                while True:
                    async with asyncio.timeout(usual * limit.factor):
                        response = await next_message(call)
                    # The opening response says nothing of a large message that may follow it.
                    if has_opened:
                        limit.note_answer()
                    has_opened = True
                    self._lease.heard(response.header)
                    for ended in response.ended:
                        self._lease.refused(operation_error(ended.error))
                    watches.take(response)
            except PandoError as error:
                if error.reason:
                    raise
                # The error is a proxy's or the connection's. A new link would not mend the proxy's
                # route, and a broken connection ends the Pipeline, too.
                watches.disconnected()
                await asyncio.sleep(_STREAM_PAUSE if has_opened else _PROXY_PAUSE)
            except TimeoutError:
                limit.note_silence()  # The watches continue on the next stream.
            finally:
                watches.disconnected()
                _end(call)
                await _stop([writing])

    async def _write_watches(self, call: Any, watches: Subscriptions) -> None:
        with contextlib.suppress(PandoError):  # the reader gets the stream's error
            await answered(call.write(tree.WatchManyRequest(header=self._lease.header())))
            while True:
                watches.changed.clear()
                while (request := watches.next_request()) is not None:
                    await answered(call.write(request))
                await watches.changed.wait()
