"""The clock of a run, its history while it grows, and its threads."""

import sys
import threading
import time
import traceback
from collections.abc import Callable

from history import History


class Stopped(Exception):
    """Ends a thread of the workload, because the run is over."""


class Recorder:
    """Thread-safe."""

    def __init__(self) -> None:
        self.history = History()
        self.revision = 0  # The history has all changes up to this one.
        self.stopped = threading.Event()  # From then on, no call begins, and none gets an answer.
        self.crashed = False  # whether a thread has ended with an exception
        self._start = time.monotonic()

    def now(self) -> float:
        return time.monotonic() - self._start

    def say(self, text: str) -> None:
        print(f"{self.now():6.1f} s  {text}", flush=True)

    def pause(self, seconds: float) -> None:
        if self.stopped.wait(seconds):
            raise Stopped

    def spawn[*Arguments](self, work: Callable[[*Arguments], object],
                          *arguments: *Arguments) -> threading.Thread:
        def run() -> None:
            try:
                work(*arguments)
            except Stopped:
                pass
            except Exception:
                self.crashed = True
                print(traceback.format_exc(), file=sys.stderr)

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread
