"""Session: the blocking API. Thread-safe."""

from __future__ import annotations

import functools
from collections.abc import Callable, Coroutine, Generator, Sequence
from concurrent.futures import Future
from types import TracebackType
from typing import Any, Concatenate, ParamSpec, TypeVar, overload

import grpc.aio

from pando._bridge import wait
from pando._calls import BaseSession, Calls
from pando._candidate import Candidate
from pando._client import Client
from pando._core import SessionEvent
from pando._files import Path
from pando._loop import check_may_block
from pando._operation import Request
from pando._values import Acl, Data
from pando.cache import Discovery, TreeCache
from pando.elections import Leaders, Leaderships
from pando.feed import Feed
from pando.lock import Leadership, Lock, Mutex
from pando.options import Options, Tls
from pando.registration import Registration
from pando.transaction import Transaction
from pando.v1 import tree_pb2 as tree
from pando.watches import Watch

Answer = TypeVar("Answer")
Arguments = ParamSpec("Arguments")


def connect(
    endpoints: str | Sequence[str] = (),
    *,
    profile: Path | None = None,
    session_timeout: float = 10.0,
    connect_timeout: float = 10.0,
    operation_timeout: float = 10.0,
    attempt_timeout: float = 1.0,
    cluster_id: int = 0,
    tls: Tls | Callable[[], Tls] | None = None,
    identities: Sequence[str] | Callable[[], Sequence[str]] | None = None,
    default_acl: Acl = (),
    name: str = "",
    ordered_endpoints: bool = False,
    resolver: Callable[[str], Sequence[str]] | None = None,
    reopen: bool = False,
    interceptors: Sequence[grpc.aio.ClientInterceptor] = (),
) -> Session:
    """Opens a session on one of the endpoints. For the arguments, see Options.

    Raises UnavailableError if none answers in time, with the problem of each endpoint in the
    message, UnauthenticatedError if a credential is not accepted, and ValueError if a file of
    credentials cannot be used. In a forked process, raises RuntimeError if a session was open at
    the fork, because gRPC does not work there.
    """
    return Session(
        Options(
            endpoints=endpoints,
            profile=profile,
            session_timeout=session_timeout,
            connect_timeout=connect_timeout,
            operation_timeout=operation_timeout,
            attempt_timeout=attempt_timeout,
            cluster_id=cluster_id,
            tls=tls,
            identities=identities,
            default_acl=default_acl,
            name=name,
            ordered_endpoints=ordered_endpoints,
            resolver=resolver,
            reopen=reopen,
            interceptors=interceptors,
        )
    )


class _BlockingCalls(Calls):
    async def _wait(self, future: Future[Answer]) -> Answer:
        return wait(future)


def _run(call: Coroutine[Any, Any, Answer]) -> Answer:
    """Runs a coroutine of _BlockingCalls, which ends in its first step."""
    try:
        check_may_block()
        call.send(None)
    except StopIteration as end:
        return end.value
    finally:
        call.close()
    raise AssertionError("a blocking call has suspended")


def _blocking(
    method: Callable[Concatenate[Calls, Arguments], Coroutine[Any, Any, Answer]],
) -> Callable[Concatenate[Session, Arguments], Answer]:
    @functools.wraps(method)
    def blocking(self: Session, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Answer:
        return _run(method(self._calls, *args, **kwargs))

    return blocking


class Session(BaseSession):
    """A session with the ensemble, attached to one server at a time. Thread-safe.

    Calls wait while there is no server. After their timeout (by default operation_timeout) they
    raise TimedOutError, whose `maybe_applied` tells whether a write had been sent. Calls that a
    broken connection leaves unanswered are resent to the next server, and applied exactly once.
    Sequential calls of one thread are applied in order. After SessionLostError, all calls fail,
    unless the option `reopen` is set.
    """

    def __init__(self, options: Options) -> None:
        check_may_block()
        self._wrap(Client(options))
        try:
            wait(self._client.opened)
        except BaseException:
            self.close()
            raise

    def _wrap(self, client: Client) -> Session:
        self._client, self._calls = client, _BlockingCalls(client)
        return self

    # --- Session ------------------------------------------------------------------------------

    def events(self) -> Feed[SessionEvent]:
        """Returns a feed of events that begins with the latest one and ends with the session."""
        return self._client.events.feed()

    def current(self, *, timeout: float | None = None) -> Session:
        """Returns this session or, once it is lost, the successor that its objects continue on.

        Waits until a successor is open, by default without limit. It is closed with this session.
        """
        client = _run(self._calls._current(timeout))
        return self if client is self._client else Session.__new__(Session)._wrap(client)

    def close(self) -> None:
        """Ends the session, its objects and its successor, and deletes their ephemeral nodes.

        If no server is connected, the ensemble does so after the session timeout. In a forked
        process, an inherited session is left alone. It waits for the callbacks of submit(), unless
        it is called from one.
        """
        check_may_block()
        wait(self._client.close())
        self._client.drain_callbacks()

    def __enter__(self) -> Session:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.close()

    # --- Tree ---------------------------------------------------------------------------------

    create = _blocking(Calls.create)
    get = _blocking(Calls.get)
    exists = _blocking(Calls.exists)
    set = _blocking(Calls.set)
    put = _blocking(Calls.put)
    delete = _blocking(Calls.delete)
    children = _blocking(Calls.children)
    walk = _blocking(Calls.walk)
    get_acl = _blocking(Calls.get_acl)
    set_acl = _blocking(Calls.set_acl)
    transact = _blocking(Calls.transact)
    sync = _blocking(Calls.sync)

    def transaction(self) -> Transaction:
        """Returns a builder: transaction().when(…).set(…).otherwise().get(…).commit()."""
        return Transaction(self._client)

    def watch(
        self,
        *targets: tree.WatchTarget,
        start_revision: int = 0,
        send_initial: bool = False,
        timeout: float | None = None,
    ) -> Watch:
        """Watches targets, made by watch_node, watch_children and watch_subtree.

        Returns every later event, or every event from start_revision on. With send_initial,
        Watch.initial has the state that the events follow. Calls of this session return only once
        all earlier events can be taken from their watches.
        """
        return _run(self._calls._watch(targets, start_revision, send_initial, timeout))

    # --- Locks and elections ------------------------------------------------------------------

    def mutex(self, path: str, *, data: Data = None, timeout: float | None = None) -> Mutex:
        """Returns an exclusive lock that holds nothing yet, to be kept and entered with `with`.

        Each block acquires it as lock() does with these arguments, and releases it at its end.
        """
        return Mutex(self._calls._blocks(path, data, timeout))

    def lock(
        self,
        path: str,
        *,
        shared: bool = False,
        permits: int | None = None,
        data: Data = None,
        timeout: float | None = None,
    ) -> Lock:
        """Acquires a lock now: exclusive, shared with other shared holders, or one of `permits`.

        Waits without limit, or for `timeout`; 0 tries once. It then raises LockBusyError if others
        hold the lock, and UnavailableError if no server has answered. Each call has its own place
        in the queue, so threads exclude each other, and the lock is not reentrant.
        """
        return Lock(_run(self._calls._lock(path, shared, permits, data, timeout)))

    def campaign(self, path: str, data: Data = None, *, timeout: float | None = None) -> Leadership:
        """Enters an election, and returns once elected. Waits as lock() does."""
        return Leadership(_run(self._calls._campaign(path, data, timeout)))

    def leaderships(self, path: str, data: Data = None) -> Leaderships:
        """Stays in an election, also after a lost session, and yields each time it is elected.

        Each step resigns and queues again. Leaving the loop resigns. Closing the session ends it.
        However a term ends, even by dropping the generator, its `lost` is set. Once it has been in
        the queue, a denial does not end the loop: it queues again when access comes back.
        """
        candidate = self._calls._candidate(path, data)
        return Leaderships(self._terms(candidate), candidate.denial)

    def _terms(self, candidate: Candidate) -> Generator[Leadership, None, None]:
        while term := _run(self._calls._begin_term(candidate)):
            try:
                yield Leadership(term)
            finally:
                term.retire()
                try:
                    _run(self._calls._end_term(term.claim))
                except RuntimeError:  # The garbage collector runs this in the event loop's thread.
                    self._client.post(term.claim.revoke)

    leader = _blocking(Calls.leader)

    def observe(self, path: str, *, timeout: float | None = None) -> Leaders:
        """Returns a feed of the leader of an election: the current one, then each change.

        None means that nobody leads. The feed continues after a lost session or a denial.
        """
        return _run(self._calls._observe(path, timeout)).leaders

    # --- Registrations and caches -------------------------------------------------------------

    def register(
        self,
        path: str,
        data: Data = None,
        *,
        acl: Acl = (),
        wait: bool = False,
        timeout: float | None = None,
    ) -> Registration:
        """Creates an ephemeral node, with its parents, that comes back after a lost session.

        Raises NodeExistsError if the path is taken. With `wait`, it waits until the path is free
        instead, without limit unless it has a timeout.
        """
        return Registration(_run(self._calls._register(path, data, acl, wait, timeout)))

    def discover(self, path: str, *, timeout: float | None = None) -> Discovery:
        """Returns a local copy of a node's children. The node need not exist."""
        return Discovery(_run(self._calls._mirror(path, timeout)))

    def cache(self, path: str, *, timeout: float | None = None) -> TreeCache:
        """Returns a local copy of a subtree, once it is read. The node need not exist."""
        return TreeCache(_run(self._calls._mirror(path, timeout)))

    # --- General calls ------------------------------------------------------------------------

    @overload
    def submit(self, request: tree.CreateRequest) -> Future[tree.CreateResponse]: ...
    @overload
    def submit(
        self, request: tree.GetRequest, timeout: float | None = None, linearizable: bool = False
    ) -> Future[tree.GetResponse]: ...
    @overload
    def submit(
        self, request: tree.SetRequest, timeout: float | None = None
    ) -> Future[tree.SetResponse]: ...
    @overload
    def submit(
        self, request: Request, timeout: float | None = None, linearizable: bool = False
    ) -> Future[Any]: ...
    def submit(
        self, request: Request, timeout: float | None = None, linearizable: bool = False
    ) -> Future[Any]:
        """Sends a request of TreeService without waiting. Many requests share a message.

        Cancelling the future does not cancel a request that has been sent. Callbacks of the future
        run one after another in a thread of the session. They may block, and call the session.
        """
        future = self._client.submit(request, timeout, linearizable, on_newest=True)
        future.worker = self._client.callbacks
        return future

    call = _blocking(Calls.call)
