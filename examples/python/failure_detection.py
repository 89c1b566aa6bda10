"""Failure detection: a process that disappears without saying "bye" has failed.

failure_detection.py live NAME  is alive until the end of its input
failure_detection.py watch      prints which processes start, leave and fail
"""

import os
import sys

import pando
from pando.v1 import tree_pb2

ROOT = "/alive"


def live(session: pando.Session, name: str) -> None:
    # Deleted with the session: at once if it is closed, otherwise after its timeout.
    with session.register(f"{ROOT}/{name}") as registration:
        sys.stdin.read()
        registration.set_data("bye")


def watch_processes(session: pando.Session) -> None:
    polite: set[str] = set()
    watch = session.watch(pando.watch_subtree(ROOT))
    print("watching", flush=True)
    for event in watch:
        name = event.path.removeprefix(ROOT + "/")
        if event.kind == tree_pb2.EVENT_KIND_CREATED:
            print(f"{name} lives", flush=True)
        elif event.kind == tree_pb2.EVENT_KIND_DATA_CHANGED:
            polite.add(name)
        elif name in polite:
            polite.remove(name)
            print(f"{name} has left", flush=True)
        else:
            print(f"{name} has failed", flush=True)


with pando.connect(os.environ["PANDO_ENDPOINTS"], session_timeout=2) as session:
    session.create(ROOT, if_not_exists=True)
    if sys.argv[1] == "live":
        live(session, sys.argv[2])
    else:
        watch_processes(session)
