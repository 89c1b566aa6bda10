"""The event loop of this process: one thread, for all sessions.

There is one because gRPC has one poller for all loops of a process, which does not outlive them.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import threading
import time
from collections.abc import Iterator

# The name of the task that keeps a session alive.
SESSION_TASK = "pando session"

# How long a fork waits for gRPC to finish what the last session has left.
_FORK_PATIENCE = 1.0
# Less than a quarter of the usual 8 MiB: glibc reuses a stack for threads that ask for that much.
_POLLER_STACK_BYTES = 1 << 20

_lock = threading.Lock()
_loop: asyncio.AbstractEventLoop | None = None
_thread: threading.Thread | None = None
_grpc_is_broken = False  # in this process, because it was forked while gRPC was working


def shared_loop() -> asyncio.AbstractEventLoop:
    """Returns the loop, which starts with the first session and ends with the process."""
    global _loop, _thread
    if _grpc_is_broken:
        raise RuntimeError(
            "gRPC does not work in a process forked while a session was open: close all sessions"
            " before the fork, or start the process with the method spawn"
        )
    with _lock:
        if _loop is None:
            _loop = asyncio.new_event_loop()
            _thread = threading.Thread(target=_loop.run_forever, name="pando", daemon=True)
            _thread.start()
        return _loop


def is_inherited(loop: asyncio.AbstractEventLoop) -> bool:
    """Returns whether `loop` runs in the process that this one was forked from, and not here."""
    return loop is not _loop


def check_may_block() -> None:
    """Raises RuntimeError on the loop's own thread, which would wait for itself."""
    if threading.current_thread() is _thread:
        raise RuntimeError("a blocking call in an interceptor or a finalizer: use submit() there")


@contextlib.contextmanager
def small_thread_stacks() -> Iterator[None]:
    """Must surround the creation of a channel, which may start gRPC's poller thread.

    In a forked process, gRPC starts new threads that fail the inherited calls and then wake the
    poller, through a record on its stack. The poller is gone there, and if glibc has given that
    stack to one of the new threads, the process crashes. One too small for them stays intact.
    """
    usual = threading.stack_size(_POLLER_STACK_BYTES)
    try:
        yield
    finally:
        threading.stack_size(usual)


def _before_fork() -> None:
    deadline = time.monotonic() + _FORK_PATIENCE
    while _loop is not None and time.monotonic() < deadline:
        tasks = asyncio.all_tasks(_loop)
        if not tasks or any(task.get_name() == SESSION_TASK for task in tasks):
            return
        time.sleep(0.001)


def _after_fork_in_child() -> None:
    global _lock, _loop, _thread, _grpc_is_broken
    _grpc_is_broken = _grpc_is_broken or (_loop is not None and bool(asyncio.all_tasks(_loop)))
    _lock, _loop, _thread = threading.Lock(), None, None


os.register_at_fork(before=_before_fork, after_in_child=_after_fork_in_child)
