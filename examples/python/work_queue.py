"""A queue: each item is taken once, the oldest first.

work_queue.py put ITEM…  appends the items
work_queue.py take       waits for an item, removes it and prints it
"""

import os
import sys

import pando

ROOT = "/queue"


def take(session: pando.Session) -> bytes:
    # The watch comes first, so that no item arrives unnoticed after the listing.
    with session.watch(pando.watch_children(ROOT, with_data=False)) as watch:
        while True:
            for item in session.children(ROOT, with_data=True):
                try:
                    session.delete(f"{ROOT}/{item.name}")
                except pando.NoNodeError:
                    continue  # another has taken it
                return item.data
            watch.get()


with pando.connect(os.environ["PANDO_ENDPOINTS"]) as session:
    session.create(ROOT, if_not_exists=True)
    if sys.argv[1] == "put":
        for item in sys.argv[2:]:
            session.create(f"{ROOT}/item-", item, sequential=True)
    else:
        print(take(session).decode())
