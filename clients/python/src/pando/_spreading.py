"""Finds out when a session can move to a server that it prefers, such as one that has restarted."""

from __future__ import annotations

import asyncio
import random

from pando._addresses import Address
from pando._endpoints import Endpoints
from pando._link import Lease, answered
from pando._loop import small_thread_stacks
from pando.errors import PandoError
from pando.options import Options
from pando.v1 import tree_pb2 as tree
from pando.v1 import tree_pb2_grpc


async def find_preferred(endpoints: Endpoints, options: Options, lease: Lease) -> Address:
    """Returns once an address that ranks before the current one serves."""
    while True:
        # The module's own generator belongs to the program, which may have seeded it.
        await asyncio.sleep(lease.timeout * random.SystemRandom().uniform(1, 2))
        for address in await endpoints.preferred():
            if await _serves(address, options, lease):
                return address


async def _serves(address: Address, options: Options, lease: Lease) -> bool:
    """Sync succeeds only on a server that has a leader and has caught up with it."""
    request = tree.SyncRequest()
    request.header.cluster_id = lease.header().cluster_id
    metadata = [entry for entry in lease.metadata if entry[0] != "pando-session-token-bin"]
    with small_thread_stacks():
        channel = options.channel(address.target, address.endpoint)
    async with channel:
        stub = tree_pb2_grpc.TreeServiceStub(channel)
        try:
            await answered(stub.Sync(request, metadata=metadata, timeout=options.attempt_timeout))
        except PandoError:
            return False
        return True
