"""Monitoring: each server reports its load, and a monitor follows the latest values.

monitoring.py report NAME  reports each line of its input as the load of NAME
monitoring.py watch LIMIT  prints every report, and an alarm above LIMIT
"""

import os
import sys

import pando
from pando.v1 import tree_pb2

ROOT = "/monitoring"


def report(session: pando.Session, name: str) -> None:
    with session.register(f"{ROOT}/{name}", "0") as registration:
        for line in sys.stdin:
            registration.set_data(line.strip())


def watch_loads(session: pando.Session, limit: int) -> None:
    loads: dict[str, int] = {}
    watch = session.watch(pando.watch_subtree(ROOT))
    print("watching", flush=True)
    for event in watch:
        name = event.path.removeprefix(ROOT + "/")
        if event.kind == tree_pb2.EVENT_KIND_DELETED:
            loads.pop(name, None)
            print(f"{name} reports no more", flush=True)
            continue
        loads[name] = int(event.data)
        alarm = " ALARM" if loads[name] > limit else ""
        print(f"{name} {loads[name]}, all {sum(loads.values())}{alarm}", flush=True)


with pando.connect(os.environ["PANDO_ENDPOINTS"], session_timeout=2) as session:
    session.create(ROOT, if_not_exists=True)
    if sys.argv[1] == "report":
        report(session, sys.argv[2])
    else:
        watch_loads(session, int(sys.argv[2]))
