"""Observer: follows the leader of an election."""

from __future__ import annotations

import grpc.aio

from pando._client import Client
from pando._link import next_message
from pando._silence import unless_silent
from pando._survivor import Survivor
from pando.elections import Leaders
from pando.errors import OverloadedError
from pando.v1 import election_pb2 as election
from pando.v1 import election_pb2_grpc


class Observer(Survivor):
    def __init__(self, client: Client, path: str) -> None:
        super().__init__(client, f"the observer of {path}")
        self.leaders = Leaders(lambda: self.problem)
        self.leaders._on_close = self._abandon
        self._request = election.ObserveRequest(name=path)
        self._last: election.ObserveResponse | None = None

    async def _follow(self, client: Client) -> None:
        core = client.core

        async def read(channel: grpc.aio.Channel) -> OverloadedError:
            self._request.header.CopyFrom(core.header())
            stub = election_pb2_grpc.ElectionServiceStub(channel)
            call = stub.Observe(self._request, metadata=core.metadata)
            try:
                while True:
                    # The stream has no progress messages, so a quiet one is opened anew, too.
                    response = await unless_silent(next_message(call))
                    core.heard(response.header)
                    self._take(response)
            except OverloadedError as error:
                return error  # if raised, core.call() would ask again almost at once
            finally:
                call.cancel()

        with core.waiting_call():
            raise await core.call(read, None)

    def _take(self, response: election.ObserveResponse) -> None:
        last = self._last
        if last is not None and response.header.revision < last.header.revision:
            return
        self._last = response
        if last is None or response.leader != last.leader:
            self.leaders._put([response.leader if response.HasField("leader") else None])
        self._mark_working()

    def _ended(self) -> None:
        self.leaders._end(self.error)
