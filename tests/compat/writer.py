"""A client that writes all the time, while its servers are replaced."""

import contextlib
import itertools
import threading
import time

import harness
from harness import zookeeper_client as zk

TIMEOUT_MS = 300_000
RECONNECT_PAUSE_S = 0.03


class Writer(threading.Thread):
    """Creates ephemeral nodes in one session, on whichever server answers.

    `login` is a user and a password for SASL. `session` is the id and password of one to resume."""

    def __init__(self, site, name, pause_s=0.01, login=None, session=(0, bytes(16))):
        super().__init__(name=name, daemon=True)
        self.machines = site.machines
        self.pause_s, self.login, self.session = pause_s, login, session
        self.acknowledged = {}  # the times, by the names of the nodes
        self.stopped = threading.Event()
        self.start()

    def run(self):
        zxid = 0
        numbers = itertools.count()
        for machine in itertools.cycle(self.machines):
            if self.stopped.wait(RECONNECT_PAUSE_S):
                return
            with contextlib.suppress(OSError), \
                    contextlib.closing(zk.Client(machine, timeout_s=2)) as client:
                answer = client.connect(*self.session, zxid, TIMEOUT_MS)
                if answer is None:
                    continue
                assert answer[0] > 0, f"server {machine.id} says that the session has expired"
                self.session = answer[1:]
                if self.login:
                    zk.log_in(client, *self.login)
                client.zxid = zxid
                while not self.stopped.wait(self.pause_s):
                    path = client.create(f"/{self.name}-{next(numbers)}", flags=zk.EPHEMERAL)
                    self.acknowledged[path[1:]], zxid = time.monotonic(), client.zxid

    def wait_for_more(self):
        goal = len(self.acknowledged) + 20
        harness.wait_until(lambda: len(self.acknowledged) >= goal or not self.is_alive(),
                           "more writes")
        assert self.is_alive(), "a writer has failed"
