"""Group membership: each server is in the list for as long as it lives.

membership.py NAME ADDRESS  joins, prints the members and every change, and leaves at the end of its
                            input
"""

import os
import sys

import pando

ROOT = "/members"
name, address = sys.argv[1:]


def show(change: pando.Change) -> None:
    if change.new is None:
        print(f"{change.name} left", flush=True)
    else:
        print(f"{change.name} at {change.new.data.decode()}", flush=True)


with pando.connect(os.environ["PANDO_ENDPOINTS"], session_timeout=2) as session:
    # The node is deleted if this process is killed, and comes back if it only loses its session.
    session.register(f"{ROOT}/{name}", address)
    with session.discover(ROOT).listen(show, initial=True):
        sys.stdin.read()
