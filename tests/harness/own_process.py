"""Runs clients in a process of their own.

The threads of one Python process take turns. Beside hundreds of busy ones, a thread can wait for
ten seconds, which ends its session or its handshake through no fault of the server.
"""

import contextlib
import multiprocessing
import threading
import traceback
import types
from concurrent.futures import ThreadPoolExecutor


def _run(work, pipe):
    ended = threading.Event()
    with ThreadPoolExecutor(len(work)) as threads:
        running = [threads.submit(*one, ended) for one in work]
        try:
            pipe.send("started")
            pipe.recv()
        finally:
            ended.set()
    errors = filter(None, (one.exception() for one in running))
    pipe.send("".join(line for error in errors for line in traceback.format_exception(error)))


@contextlib.contextmanager
def running(work):
    """Takes tuples of a function, a server and further arguments, and calls each on a thread.

    A function gets only the server's `ports`. Its last argument is an event that is set at the end
    of the block. The block then waits for the functions, and fails if one has failed.
    """
    work = [(function, types.SimpleNamespace(ports=server.ports), *arguments)
            for function, server, *arguments in work]
    context = multiprocessing.get_context("spawn")
    ours, theirs = context.Pipe()
    process = context.Process(target=_run, args=(work, theirs), daemon=True)
    with ours:
        with theirs:
            process.start()
        ours.recv()
        try:
            yield
        finally:
            ours.send("ended")
            failures = ours.recv()
            process.join()
    assert not failures, failures
