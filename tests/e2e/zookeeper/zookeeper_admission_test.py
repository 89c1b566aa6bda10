"""The limits on a client's connections and sessions, and the reserve, on the ZooKeeper port."""

import collections
import contextlib
import json
import resource
import threading

import harness
from harness import servers
from harness import zookeeper_client as zk

SUPER = f"--super-digest={servers.SUPER_DIGEST}"


class Admission(harness.TestCase):
    def start(self, *flags, **popen):
        self.pandod = self.server(*flags).start(**popen)

    def visit(self, credential=None):
        """Returns a client that has been served, or None."""
        client = zk.Client(self.pandod)
        self.addCleanup(client.close)
        with contextlib.suppress(ConnectionError):
            if client.connect(timeout_ms=600_000):
                if credential:
                    client.add_auth("digest", credential)
                # Two writes in a row end after the session's identities are recorded.
                for _ in range(2):
                    client.set("/", b"")
                return client
        client.close()
        return None

    def sessions(self):
        done = self.pandod.pando("--auth", "digest:super:test", "session", "ls", "-o", "json")
        return len(json.loads(done.stdout))

    def assert_logged(self, text):
        harness.wait_until(lambda: text in self.pandod.log(last=0), text)

    def test_connections_per_address(self):
        self.start("--max-connections-per-address=2", "--zookeeper-words=conf")
        first, second, third = (self.visit() for _ in range(3))
        self.assertEqual([bool(one) for one in (first, second, third)], [True, True, False])
        self.assert_logged("127.0.0.1 has reached its limit of 2 connections")
        self.assertIn("maxClientCnxns=2",
                      servers.four_letters(f"127.0.0.1:{self.pandod.ports[3]}", "conf"))
        first.close()
        harness.wait_until(self.visit, "room")

    def test_connections_per_identity(self):
        self.start(SUPER, "--max-connections-per-identity=1")
        first = self.visit("ann:a")
        self.assertIsNone(self.visit("ann:a"))
        self.assert_logged("digest:ann has reached its limit of 1 connections")
        for credential in ("ann:another password", None, None, "super:test", "super:test"):
            self.assertTrue(self.visit(credential), credential)
        first.close()
        harness.wait_until(lambda: self.visit("ann:a"), "room")

    def test_a_session_over_its_identitys_limit_is_closed(self):
        self.start(SUPER, "--max-sessions-per-identity=1")
        first = self.visit("ann:a")
        second = self.visit()
        second.add_auth("digest", "ann:a")
        self.assertIsNone(second.read())
        harness.wait_until(lambda: self.sessions() == 1, "one session")
        self.assertTrue(self.visit("super:test") and self.visit("super:test"))
        first.get("/")

    def test_only_an_administrator_keeps_a_session_over_the_limit(self):
        for flag in ("--max-sessions-per-address=1", "--max-sessions=1"):
            with self.subTest(flag):
                self.pandod = self.server(SUPER, flag, data_dir=self.folder / flag).start()
                self.assertTrue(self.visit())
                self.assertIsNone(self.visit("ann:a"))
                with contextlib.closing(zk.Client(self.pandod)) as leaves:
                    self.assertTrue(leaves.connect(timeout_ms=600_000))
                administrator = self.visit("super:test")
                harness.wait_until(lambda: self.sessions() == 2, "two sessions")
                administrator.get("/")

    def test_without_administrators_no_session_is_opened_over_the_limit(self):
        self.start("--max-sessions-per-address=1")
        self.assertTrue(self.visit())
        with contextlib.closing(zk.Client(self.pandod)) as client:
            self.assertIsNone(client.connect())

    def test_the_reserve_has_a_limit(self):
        self.start(SUPER, "--max-connections=1", "--admin-connections=1")
        visits = [self.visit(who) for who in (None, "super:test", "super:test", None)]
        self.assertEqual(list(map(bool, visits)), [True, True, False, False])
        self.assert_logged("--admin-connections")

    def test_administrator_gets_in_while_others_hold_all_descriptors_and_reconnect(self):
        self.start(SUPER,
                   preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (384, 384)))
        while self.visit():
            pass
        self.assert_logged("no file descriptor is left")
        done = threading.Event()
        attempts = threading.Semaphore(0)

        def reconnect():
            """Has more connections waiting than the server has trials."""
            waiting = collections.deque()
            while not done.is_set():
                waiting.append(zk.Client(self.pandod))
                attempts.release()
                if len(waiting) > 20:
                    with contextlib.closing(waiting.popleft()) as oldest, \
                            contextlib.suppress(ConnectionError):
                        oldest.connect()
            for client in waiting:
                client.close()

        flood = threading.Thread(target=reconnect)
        flood.start()
        self.addCleanup(flood.join)
        self.addCleanup(done.set)
        for _ in range(40):
            self.assertTrue(attempts.acquire(timeout=harness.DEADLINE_S))
        administrator = harness.wait_until(lambda: self.visit("super:test"), "a connection")
        self.assertIn("digest:super", administrator.who_am_i())


if __name__ == "__main__":
    harness.main()
