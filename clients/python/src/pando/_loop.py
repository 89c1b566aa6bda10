"""The event loop of this process: one thread, for all sessions.

There is one because gRPC has one poller for all loops of a process, which does not outlive them.
"""

from __future__ import annotations

import _thread as low_level_threads
import asyncio
import contextlib
import functools
import os
import threading
import time
from collections.abc import Iterator

from pando import _green

# The name of the task that keeps a session alive.
SESSION_TASK = "pando session"

# How long a fork waits for gRPC to finish what the last session has left.
_FORK_PATIENCE = 1.0
# Less than a quarter of the usual 8 MiB: glibc reuses a stack for threads that ask for that much.
_POLLER_STACK_BYTES = 1 << 20

_lock = threading.Lock()
_loop: asyncio.AbstractEventLoop | None = None
_thread: threading.Thread | None = None
_patcher: _green.Patcher | None = None  # Set if the loop's thread is a greenlet.
# The function that made locks when the loop started. A later monkey patch replaces it.
_allocate_lock = low_level_threads.allocate_lock
_grpc_is_broken = False  # in this process, because it was forked while gRPC was working


def shared_loop() -> asyncio.AbstractEventLoop:
    """Returns the loop, which starts with the first session and ends with the process."""
    global _loop, _thread, _patcher, _allocate_lock
    if _grpc_is_broken:
        raise RuntimeError(
            "gRPC does not work in a process forked while a session was open: close all sessions"
            " before the fork, or start the process with the method spawn"
        )
    _check_not_patched_since()
    patcher = _green.find_patcher()
    with _lock:
        if _loop is not None:
            return _loop
        loop = _green.new_loop(patcher)
        run = functools.partial(_green.run_hidden, loop) if patcher else loop.run_forever
        _thread = threading.Thread(target=run, name="pando", daemon=True)
        _patcher, _allocate_lock, _loop = patcher, low_level_threads.allocate_lock, loop
    # Starting lets other greenlets run. If the lock is older than the monkey patch, one that waited
    # for it would stop them all.
    _thread.start()
    if patcher is not None:
        _green.warn_about_subprocesses(patcher)
    return loop


def is_inherited(loop: asyncio.AbstractEventLoop) -> bool:
    """Returns whether `loop` runs in the process that this one was forked from, and not here."""
    return loop is not _loop


def check_may_block() -> None:
    """Raises RuntimeError on the loop's own thread, which would wait for itself."""
    if threading.current_thread() is _thread:
        raise RuntimeError("a blocking call in an interceptor or a finalizer: use submit() there")
    _check_not_patched_since()


def _check_not_patched_since() -> None:
    """A loop in a real thread cannot wake greenlets reliably, so their calls could hang."""
    if _loop is None or low_level_threads.allocate_lock is _allocate_lock:
        return
    if _patcher is None and (patcher := _green.find_patcher()):
        raise RuntimeError(
            f"{patcher.name} has patched this process after its first Pando session was opened, so"
            " the client's thread cannot wake its greenlets: apply the patches before pando.connect"
        )


@contextlib.contextmanager
def creating_channel() -> Iterator[None]:
    """Must surround the creation of a channel, which may start gRPC's poller thread.

    In a forked process, gRPC starts new threads that fail the inherited calls and then wake the
    poller, through a record on its stack. The poller is gone there, and if glibc has given that
    stack to one of the new threads, the process crashes. One too small for them stays intact.
    """
    stack_size = _patcher.original("stack_size") if _patcher else threading.stack_size
    usual = stack_size(_POLLER_STACK_BYTES)
    try:
        with _green.real_poller_thread(_patcher) if _patcher else contextlib.nullcontext():
            yield
    finally:
        stack_size(usual)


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
