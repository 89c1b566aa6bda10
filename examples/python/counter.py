"""A counter that many processes change: each writes only if nobody has since it read.

counter.py add N  adds N, and prints the new value
"""

import os
import sys

import pando

PATH = "/counter"


def add(session: pando.Session, amount: int) -> int:
    session.create(PATH, "0", if_not_exists=True)
    while True:
        node = session.get(PATH)
        value = int(node.data) + amount
        try:
            session.set(PATH, str(value), expected_version=node.stat.version)
        except pando.BadVersionError:
            continue  # another was faster
        return value


with pando.connect(os.environ["PANDO_ENDPOINTS"]) as session:
    print(add(session, int(sys.argv[2])))
