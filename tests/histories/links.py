"""Relays in front of each client, which break its connections.

One thread carries all their traffic. harness.proxies starts two threads for each connection, which
on a busy machine takes longer than the clients wait, so that they would only connect ever faster.
"""

import asyncio
import contextlib
import functools
import random
import threading
from collections.abc import Iterable

CHUNK_BYTES_MAX = 1 << 16


@functools.cache
def _loop() -> asyncio.AbstractEventLoop:
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, name="links", daemon=True).start()
    return loop


class Link:
    """The connections of one client, to the servers or to the balancer. Thread-safe."""

    def __init__(self, ports: Iterable[int]) -> None:
        self.chunks = 0  # how many pieces of data it has carried, in both directions
        self._fatal_chunk = 0
        self._ports = list(ports)
        self._writers: set[asyncio.StreamWriter] = set()  # Only the loop uses them.
        self._listeners = [
            asyncio.run_coroutine_threadsafe(
                asyncio.start_server(functools.partial(self._relay, index), "127.0.0.1", 0),
                _loop()).result()
            for index in range(len(self._ports))]
        self.endpoints = ",".join(f"127.0.0.1:{listener.sockets[0].getsockname()[1]}"
                                  for listener in self._listeners)

    def break_within(self, chunks: int, rng: random.Random) -> None:
        """One of the next `chunks` pieces of data is lost, and all connections with it."""
        self._fatal_chunk = self.chunks + 1 + int(rng.random() * chunks)

    def spare(self) -> None:
        """Takes back a break that is yet to come."""
        self._fatal_chunk = 0

    def break_now(self) -> None:
        _loop().call_soon_threadsafe(self._break)

    def redirect(self, port: int) -> None:
        self._ports = [port] * len(self._ports)
        self.break_now()

    def close(self) -> None:
        for listener in self._listeners:
            _loop().call_soon_threadsafe(listener.close)
        self.break_now()

    def _break(self) -> None:
        for writer in self._writers:
            writer.transport.abort()

    async def _relay(self, index: int, requests: asyncio.StreamReader,
                     client: asyncio.StreamWriter) -> None:
        try:
            replies, server = await asyncio.open_connection("127.0.0.1", self._ports[index])
        except OSError:
            client.close()
            return
        self._writers |= {client, server}
        await asyncio.gather(self._pump(requests, server), self._pump(replies, client))
        self._writers -= {client, server}

    async def _pump(self, source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError), contextlib.closing(sink):
            while (chunk := await source.read(CHUNK_BYTES_MAX)) and not sink.is_closing():
                self.chunks += 1
                if self.chunks == self._fatal_chunk:
                    self._break()
                    return
                sink.write(chunk)
                await sink.drain()
