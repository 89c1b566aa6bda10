"""A barrier: nobody passes until enough have arrived.

barrier.py NAME COUNT  arrives, waits until COUNT have, and stays until the end of its input
"""

import os
import sys

import pando

ROOT = "/barrier"
name, count = sys.argv[1], int(sys.argv[2])

with pando.connect(os.environ["PANDO_ENDPOINTS"], session_timeout=2) as session:
    # It counts the changes one by one, to pass even if another has passed and left meanwhile.
    with session.discover(ROOT) as discovery:
        changes = discovery.changes(initial=True)
        session.register(f"{ROOT}/{name}")
        print("waiting", flush=True)
        arrived: set[str] = set()
        while len(arrived) < count:
            change = changes.get()
            if change.new is None:
                arrived.discard(change.name)
            else:
                arrived.add(change.name)
    print("passed", flush=True)
    sys.stdin.read()
