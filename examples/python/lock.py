"""A distributed lock: exclusive, in order of arrival, and released if its holder dies.

lock.py NAME  acquires the lock, prints the fencing token, and releases it at the end of its input
"""

import os
import sys
import threading

import pando


def stop_when_lost(lock: pando.Lock) -> None:
    lock.lost.wait()
    print("the lock is lost", file=sys.stderr, flush=True)
    os._exit(1)


with (
    pando.connect(os.environ["PANDO_ENDPOINTS"], session_timeout=2) as session,
    session.mutex(f"/locks/{sys.argv[1]}") as lock,
):
    # The token is higher than that of every earlier holder. A resource outside Pando that the lock
    # protects should refuse any token lower than the highest it has seen.
    print("token", lock.fencing_token, flush=True)
    threading.Thread(target=stop_when_lost, args=[lock], daemon=True).start()
    sys.stdin.read()
