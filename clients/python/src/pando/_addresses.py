"""Addresses: the servers behind the endpoints, in the order in which one session prefers them."""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import os
import re
import socket
from concurrent.futures import Future
from dataclasses import dataclass

from pando._bridge import running_inbox
from pando._worker import Worker
from pando.options import Options

# HOST:PORT, unless the host is an IP address or the text is one of gRPC's own targets.
_NAMED = re.compile(r"(?![0-9.]+:|unix:)[^:/]+:[0-9]+")


@dataclass(frozen=True)
class Address:
    target: str  # What the channel connects to.
    endpoint: str  # What the program has named, and TLS verifies.

    def __str__(self) -> str:
        return self.target if self.target == self.endpoint else f"{self.endpoint} ({self.target})"


class Addresses:
    """Used by the event loop's thread only.

    The order comes from rendezvous hashing. It is random for each session, and an address that
    appears or vanishes does not change that of the others.
    """

    def __init__(self, options: Options) -> None:
        self._options = options
        self._seed = os.urandom(16)
        self.names = [name for name in options.addresses if _NAMED.fullmatch(name)]
        self._targets = {one: [] if one in self.names else [one] for one in options.addresses}
        self._lookups: dict[str, Future[list[str]]] = {}
        self._progress = asyncio.Event()
        self.ranked: list[Address] = []
        # The problem of each name that has never had an address.
        self.unresolved = dict.fromkeys(self.names, "the name is not resolved yet")

    async def resolve(self) -> None:
        """Updates `ranked`. A slow lookup goes on, and a later call uses its answer."""
        for name in self.names:
            if name not in self._lookups:
                self._lookups[name] = self._start_lookup(name)
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(self._options.attempt_timeout):
                while not all(lookup.done() for lookup in self._lookups.values()):
                    self._progress.clear()
                    await self._progress.wait()
        for name in [name for name, lookup in self._lookups.items() if lookup.done()]:
            self._take(name, self._lookups.pop(name))
        found = (Address(one, name) for name, targets in self._targets.items() for one in targets)
        self.ranked = list(dict.fromkeys(found))
        if not self._options.ordered_endpoints:
            self.ranked.sort(key=self._rank)

    def _start_lookup(self, name: str) -> Future[list[str]]:
        lookup: Future[list[str]] = Future()
        resolver, inbox = self._options.resolver or _ask_system, running_inbox()

        def look_up() -> None:
            try:
                lookup.set_result(_checked(resolver(name)))
            except Exception as error:
                lookup.set_exception(error)
            inbox.post(self._progress.set)

        Worker("pando resolver").post(look_up)
        return lookup

    def _take(self, name: str, lookup: Future[list[str]]) -> None:
        if lookup.exception() is None:
            self._targets[name] = lookup.result()
            self.unresolved.pop(name, None)
        elif name in self.unresolved:
            self.unresolved[name] = f"cannot resolve the name: {lookup.exception()}"

    def _rank(self, address: Address) -> bytes:
        return hashlib.sha256(self._seed + str(address).encode()).digest()


def _checked(targets: object) -> list[str]:
    if isinstance(targets, list | tuple) and targets and all(isinstance(t, str) for t in targets):
        return list(targets)
    raise ValueError(f"expected a list of IP:PORT from the resolver, but got {targets!r}")


def _ask_system(endpoint: str) -> list[str]:
    host, port = endpoint.split(":")
    found = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
    return [
        f"[{address[0]}]:{port}" if family == socket.AF_INET6 else f"{address[0]}:{port}"
        for family, _, _, _, address in found
    ]
