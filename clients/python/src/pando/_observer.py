"""Observer: follows the leader of an election."""

from __future__ import annotations

import math
import time

import grpc.aio

from pando._client import Client
from pando._link import next_message
from pando._silence import SilenceError, unless_silent
from pando._survivor import Survivor
from pando.elections import Leaders
from pando.errors import OverloadedError
from pando.v1 import election_pb2 as election
from pando.v1 import election_pb2_grpc

# Seconds in which a stream must answer that replaces a quiet one, or the observer is stale.
_RENEWAL_MAX = 1.0


class Observer(Survivor):
    def __init__(self, client: Client, path: str) -> None:
        super().__init__(client, f"the observer of {path}")
        self.leaders = Leaders(lambda: self.problem, self._is_stale)
        self.leaders._on_close = self._abandon
        self._request = election.ObserveRequest(name=path)
        self._last: election.ObserveResponse | None = None
        self._source = client
        self._current_until = 0.0  # by time.monotonic()

    def _is_stale(self) -> bool:
        return time.monotonic() >= self._current_until or not self._source.is_guaranteed

    async def _follow(self, client: Client) -> None:
        core, self._source = client.core, client

        async def read(channel: grpc.aio.Channel) -> OverloadedError:
            self._request.header.CopyFrom(core.header())
            stub = election_pb2_grpc.ElectionServiceStub(channel)
            call = stub.Observe(self._request, metadata=core.metadata)
            grace = 0.0
            try:
                while True:
                    # The stream has no progress messages, so a quiet one is opened anew, too.
                    response = await unless_silent(next_message(call))
                    core.heard(response.header)
                    self._take(response)
            except SilenceError:
                grace = _RENEWAL_MAX
                raise
            except OverloadedError as error:
                return error  # if raised, core.call() would ask again almost at once
            finally:
                self._current_until = min(self._current_until, time.monotonic() + grace)
                call.cancel()

        with core.waiting_call():
            raise await core.call(read, None)

    def _take(self, response: election.ObserveResponse) -> None:
        last = self._last
        if last is not None and response.header.revision < last.header.revision:
            return
        self._last, self._current_until = response, math.inf
        if last is None or response.leader != last.leader:
            self.leaders._put([response.leader if response.HasField("leader") else None])
        self._mark_working()

    def _ended(self) -> None:
        self._current_until = 0.0
        self.leaders._end(self.error)
