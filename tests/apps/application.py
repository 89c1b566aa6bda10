"""Application: a real program that depends on ZooKeeper, with its servers on loopback."""

import abc
import os
import pathlib
import signal
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from typing import Any

import harness
from harness.replacement import Machine

# For anything that an application is waited for. JVMs on a busy machine take this long.
PATIENCE_S = 180


def http(url: str, body: str | None = None, method: str | None = None) -> tuple[int, str]:
    """Returns (status, body), or (0, reason) without a response."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    request = urllib.request.Request(url, None if body is None else body.encode(), method=method)
    try:
        with opener.open(request, timeout=PATIENCE_S) as response:
            return response.status, response.read().decode().strip()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode()
    except OSError as error:
        return 0, str(error)


class Application(abc.ABC):
    """Stores numbered records, and coordinates its servers through `addresses`.

    store() is called by a thread of its own, concurrently with the other methods.
    """

    def __init__(self, folder: pathlib.Path, addresses: list[str]) -> None:
        self.folder = folder
        self.addresses = addresses
        self.processes: list[subprocess.Popen[str]] = []
        folder.mkdir()

    @staticmethod  # noqa: B027 (most are installed as packages)
    def download() -> None:
        """Fetches the application, before the test enters a network of its own."""

    def configure(self, machines: list[Machine]) -> None:  # noqa: B027 (most need nothing)
        """Adds what the application needs to the configuration of the ZooKeepers."""

    @abc.abstractmethod
    def start(self) -> str:
        """Starts the servers, and returns the application's name and version."""

    @abc.abstractmethod
    def store(self, record: int) -> None:
        """Returns once the record is acknowledged. Retries as the application's users would."""

    @abc.abstractmethod
    def coordinate(self, turn: int) -> None:
        """Makes a change that all servers must agree on, and waits until they have."""

    @abc.abstractmethod
    def held_nodes(self) -> list[str]:
        """Returns the ephemeral nodes that must last as long as the application runs."""

    @abc.abstractmethod
    def finish(self) -> None:
        """Makes the application rely on what it knew before the move. store() has ended."""

    @abc.abstractmethod
    def replicas(self) -> list[list[int]]:
        """Returns the records as each replica has them now."""

    def spawn(self, name: str, command: list[str], **popen: Any) -> subprocess.Popen[str]:
        """Starts a process that must run until close(). Its log is NAME.log."""
        with open(self.folder / f"{name}.log", "ab") as log:
            streams: dict[str, Any] = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            process = subprocess.Popen(command, cwd=self.folder, text=True, start_new_session=True,
                                       **(streams | popen))
        self.processes.append(process)
        return process

    def wait(self, what: str, condition: Callable[[], object]) -> None:
        """Waits for the condition, and fails at once if a process has ended."""
        def holds() -> bool:
            for process in self.processes:
                assert process.poll() is None, f"{what}: {process.args!r} has ended"
            if condition():
                return True
            time.sleep(0.2)
            return False

        harness.wait_until(holds, what, deadline_s=PATIENCE_S)

    def close(self) -> None:
        for process in self.processes:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
