"""The processes of the drivers, and the clients in them. Every call goes into the history."""

import contextlib
import itertools
import os
import pathlib
import signal
import subprocess
import threading

import harness
import layout
from history import NEVER, Call
from links import Link
from recorder import Recorder, Stopped

_numbers = itertools.count(1)


class Process:
    """A running driver. Thread-safe."""

    def __init__(self, recorder: Recorder, program: pathlib.Path, log: pathlib.Path) -> None:
        self.recorder = recorder
        self.driver = program.name
        self._lock = threading.Lock()
        self._running: dict[str, tuple[Call, threading.Event]] = {}
        self._frozen: list[int] = []
        with log.open("ab") as errors:
            self._process = subprocess.Popen(
                [program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True,
                env=harness.clean_environment())
        recorder.spawn(self._read)

    def start(self, call: Call) -> None:
        assert self._process.stdin
        line = " ".join(filter(None, [call.id, call.command, call.target, call.path,
                                      call.argument]))
        with self._lock:
            if self.recorder.stopped.is_set():
                raise Stopped
            call.committed, call.began = self.recorder.revision, self.recorder.now()
            self._running[call.id] = (call, threading.Event())
            self.recorder.history.calls.append(call)
            print(line, file=self._process.stdin, flush=True)

    def wait(self, call: Call, seconds: float | None = None) -> Call:
        if running := self._running.get(call.id):
            running[1].wait(seconds)
        return call

    def freeze(self) -> None:
        """Stops the driver and all its descendants, like a machine that is paused."""
        waiting = [self._process.pid]
        while waiting:
            pid = waiting.pop()
            with contextlib.suppress(OSError):  # A process or a thread may end at any moment.
                os.kill(pid, signal.SIGSTOP)
                self._frozen.append(pid)
                for children in pathlib.Path(f"/proc/{pid}/task").glob("*/children"):
                    with contextlib.suppress(OSError):
                        waiting += map(int, children.read_text().split())

    def thaw(self) -> None:
        self._signal_frozen(signal.SIGCONT)

    def close(self) -> None:
        """Ends the run, too."""
        self.recorder.stopped.set()
        if self._process.poll() is None:
            self.freeze()
        self._signal_frozen(signal.SIGKILL)
        self._process.wait()

    def _signal_frozen(self, number: signal.Signals) -> None:
        while self._frozen:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self._frozen.pop(), number)

    def _read(self) -> None:
        assert self._process.stdout
        for line in self._process.stdout:
            call_id, kind, *words = line.split()
            with self._lock:
                if self.recorder.stopped.is_set():
                    return
                self._record(call_id, kind, words)
        assert self.recorder.stopped.is_set(), f"the driver {self.driver} has ended: see its log"

    def _record(self, call_id: str, kind: str, words: list[str]) -> None:
        call, ended = self._running[call_id]
        if kind == "event":
            call.events.append((self.recorder.now(), words))
            return
        if kind == "error":
            call.reason, call.maybe_applied = words[0], words[1] == "true"
            call.message = " ".join(words[2:])
        else:
            call.result = layout.abridged(call.path, words) if call.command == "list" else words
        call.ended = self.recorder.now()
        del self._running[call_id]
        ended.set()


class Client:
    """A program with one session, which connects again when it has lost that. Thread-safe.

    It leaves the lost session open, so that its caches and observers go on."""

    def __init__(self, process: Process, role: str, link: Link) -> None:
        self.process = process
        self.driver = process.driver
        self.name = f"{process.driver}/{role}"
        self.link = link
        self._connecting = threading.Lock()
        self._session = ""  # the id of its call `connect`; empty while it has none

    def start(self, command: str, path: str = "", argument: object = "", *, on: str = "") -> Call:
        """`on` is the id of a lock or a cache. Without it, the command is for the session."""
        call = Call(f"c{next(_numbers)}", self.name, command, on or self._connected(), path,
                    str(argument))
        self.process.start(call)
        return call

    def wait(self, call: Call, seconds: float | None = None) -> Call:
        self.process.wait(call, seconds)
        if call.reason == "SESSION_EXPIRED" and call.target == self._session:
            self._session = ""
        return call

    def call(self, command: str, path: str = "", argument: object = "", *, on: str = "") -> Call:
        return self.wait(self.start(command, path, argument, on=on))

    def insist(self, command: str, path: str) -> Call:
        """Repeats a call until it succeeds."""
        def attempt() -> Call | None:
            call = self.wait(self.start(command, path), harness.DEADLINE_S)
            assert call.ended < NEVER, f"{call} has no answer after {harness.DEADLINE_S} s"
            return call if call.succeeded else None

        call: Call = harness.wait_until(attempt, f"{command} {path} of {self.name}")
        return call

    def _connected(self) -> str:
        with self._connecting:
            while not (session := self._session):
                connect = self.call("connect", on=self.link.endpoints)
                if connect.succeeded:
                    self._session = connect.id
                else:
                    self.process.recorder.pause(0.5)
            return session
