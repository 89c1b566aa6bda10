"""Forks under gevent or eventlet, for test_green.py. It prints "done" if the loop still wakes up.

usage: green_fork_program.py LIBRARY
The child's copy of the loop stops waiting for events while the parent's loop waits for them. The
program opens no session, because the timer of the next heartbeat would wake the loop anyway.
"""

import importlib
import sys
import warnings

warnings.simplefilter("ignore")
if sys.argv[1] == "gevent":
    importlib.import_module("gevent.monkey").patch_all()
else:
    importlib.import_module("eventlet").monkey_patch()

import os  # noqa: E402
import socket  # noqa: E402
import threading  # noqa: E402
import time  # noqa: E402

from pando import _loop  # noqa: E402

PATIENCE = 30

# The child must go on with a wait that the program began before the fork.
sender, receiver = socket.socketpair()
has_received = threading.Event()


def receive() -> None:
    receiver.recv(1, socket.MSG_PEEK)
    has_received.set()


importlib.import_module(sys.argv[1]).spawn(receive)

loop = _loop.shared_loop()
has_timer, has_fired, has_woken = threading.Event(), threading.Event(), threading.Event()
loop.call_soon_threadsafe(loop.call_later, 0.2, has_fired.set)
loop.call_soon_threadsafe(has_timer.set)
assert has_timer.wait(PATIENCE)

may_continue = os.eventfd(0)
if (child := os.fork()) == 0:
    os.eventfd_read(may_continue)  # No library patches this, so it blocks all greenlets.
    time.sleep(0.1)  # The inherited timer is overdue and wakes the copy of the loop.
    sender.send(b"x")
    os._exit(0 if has_received.wait(PATIENCE) else 1)
assert has_fired.wait(PATIENCE)
os.eventfd_write(may_continue, 1)
assert os.waitpid(child, 0)[1] == 0

loop.call_soon_threadsafe(has_woken.set)
assert has_woken.wait(PATIENCE), "the parent's loop no longer wakes up"
print("done")
