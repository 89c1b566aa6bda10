"""Starts tests/conformance/ensemble.py, and sends it commands."""

from __future__ import annotations

import json
import pathlib
import subprocess
import sys
from typing import Any

DRIVER = pathlib.Path(__file__).resolve().parents[3] / "tests" / "conformance" / "ensemble.py"


class Ensemble:
    def __init__(self, *flags: str) -> None:
        self._process = subprocess.Popen(
            [sys.executable, str(DRIVER), *flags],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )
        self._down: set[int] = set()
        self._paused: set[int] = set()
        self._fronts: list[str] = []
        self.endpoints: list[str] = self._answer()["endpoints"]

    def close(self) -> None:
        assert self._process.stdin is not None
        self._process.stdin.close()
        self._process.wait(30)

    def heal(self) -> None:
        """Resumes and restarts servers until all three run, and ends what fronts have kept open."""
        while self._fronts:
            self.fault("cut", self._fronts.pop())
        for server in list(self._paused):
            self.resume(server)
        for server in list(self._down):
            self.start(server)

    def keys(self) -> dict[str, Any]:
        return self._ask("keys")

    def profiles(self, command: str) -> Any:
        """Sends "profiles", which returns their table, or "reissue" or "downgrade"."""
        return self._ask(command).get("profiles")

    def leader(self) -> int:
        return int(self._ask("leader")["id"])

    def followers(self) -> list[int]:
        leader = self.leader()
        return [server for server in (1, 2, 3) if server != leader]

    def kill(self, server: int) -> None:
        self._down.add(server)
        self._ask(f"kill {server}")

    def start(self, server: int) -> None:
        self._ask(f"start {server}")
        self._down.discard(server)

    def pause(self, server: int) -> None:
        self._paused.add(server)
        self._ask(f"pause {server}")

    def resume(self, server: int) -> None:
        self._ask(f"resume {server}")
        self._paused.discard(server)

    def endpoint(self, server: int) -> str:
        return self.endpoints[server - 1]

    def first(self, server: int) -> list[str]:
        """Returns all endpoints, that of `server` first."""
        return sorted(self.endpoints, key=lambda endpoint: endpoint != self.endpoint(server))

    def front(self, server: int) -> str:
        self._fronts.append(self._ask(f"front {server}")["endpoint"])
        return self._fronts[-1]

    def fault(self, name: str, front: str) -> None:
        self._ask(f"{name} {front}")

    def roll(self) -> None:
        self._ask("roll")

    def expire(self, session_id: int) -> None:
        self._ask(f"expire {session_id}")

    def attached(self, name: str) -> list[int]:
        """Returns how many sessions of this name each server has."""
        return list(self._ask(f"attached {name}")["counts"])

    def watches(self, server: int) -> dict[str, Any]:
        """Returns the numbers of the server's watch "streams" and "targets"."""
        return self._ask(f"watches {server}")

    def balancer(self, how: str) -> str:
        return str(self._ask(f"balancer {how}")["endpoint"])

    def fickle(self, rpc: str) -> str:
        """Returns a proxy for the faults "unroute" and "reroute". "silence" stops only `rpc`."""
        self._fronts.append(self._ask(f"fickle {rpc}")["endpoint"])
        return self._fronts[-1]

    def forgetful(self) -> tuple[str, str]:
        """Starts a server for the fault "compact". Returns a front and its own endpoint."""
        answer = self._ask("forgetful")
        return answer["endpoint"], answer["direct"]

    def other(self, kind: str) -> str:
        """Returns an endpoint outside the ensemble, such as silent, nobody, stranger or roomy."""
        return str(self._ask(kind)["endpoint"])

    def tls(self, certificate: str) -> dict[str, Any]:
        """Starts a server that requires client certificates. Its own is "server" or "expired"."""
        return self._ask(f"tls {certificate}")

    def renewable(self) -> dict[str, Any]:
        """Starts such a server, and returns its endpoint and the files to connect with."""
        return self._ask("renewable")

    def renew(self, endpoint: str, seconds: int) -> None:
        self._ask(f"renew {endpoint} {seconds}")

    def grant(self, path: str, user: str) -> None:
        self._ask(f"grant {path} {user}")

    def revoke(self, path: str, user: str) -> None:
        self._ask(f"revoke {path} {user}")

    def sluggish(self, server: int, seconds: float) -> str:
        return str(self._ask(f"sluggish {server} {seconds}")["endpoint"])

    def _ask(self, command: str) -> dict[str, Any]:
        assert self._process.stdin is not None
        self._process.stdin.write(command + "\n")
        self._process.stdin.flush()
        return self._answer()

    def _answer(self) -> dict[str, Any]:
        assert self._process.stdout is not None
        answer: dict[str, Any] = json.loads(self._process.stdout.readline() or '{"error": "ended"}')
        if "error" in answer:
            raise AssertionError(answer["error"])
        return answer
