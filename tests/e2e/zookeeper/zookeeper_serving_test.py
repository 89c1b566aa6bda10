"""Tests what clients and operators see of a server that is cut off."""

import contextlib
import json
import signal
import struct
import threading
import time

import harness
from harness import partitions
from harness import zookeeper_client as zk
from harness.zookeeper_case import Case

NOT_SERVING = "This ZooKeeper instance is not currently serving requests"
PING_XID = -2


def say(server, word):
    with contextlib.closing(zk.Client(server)) as client:
        client.socket.sendall(word.encode())
        return b"".join(iter(lambda: client.socket.recv(4096), b"")).decode()


class CutOff(Case):
    def hold(self, server, path, timeout_ms, keep_alive):
        """Holds an ephemeral node. Returns an event that is set when its connection has ended."""
        def acquire():  # a busy machine may take longer than such a short session allows
            client = self.client(server, timeout_ms)
            with contextlib.suppress(OSError, zk.Failed):
                return client.opened and client.create(path, flags=zk.EPHEMERAL) and client
            return None

        client = harness.wait_until(acquire, "a lock")
        told = threading.Event()

        def run():
            with contextlib.suppress(OSError):
                while True:
                    keep_alive(client)
                    time.sleep(0.02)
            told.set()

        threading.Thread(target=run, daemon=True).start()
        return told

    def check_holders_are_told_first(self, pick):
        ensemble = self.ensemble("--zookeeper-min-session-timeout=1s")
        network = partitions.Network(ensemble)
        self.addCleanup(network.close)
        victim = pick(ensemble.start())
        observer = self.client(next(one for one in ensemble.running() if one is not victim))
        habits = {"pings": lambda client: client.call(zk.PING, xid=PING_XID),
                  "reads": lambda client: client.get("/")}
        holders = {f"{name}-{ms}": self.hold(victim, f"/{name}-{ms}", ms, habit)
                   for ms in (2_000, 1_000) for name, habit in habits.items()}
        observer.call(zk.SYNC, zk.text("/"))  # or a node that it lacks would count as gone
        network.cut_off(victim)

        def all_gone():
            gone = holders.keys() - observer.children("/")
            for name in gone:
                self.assertTrue(holders[name].is_set(), f"{name} still believes in its lock")
            return gone == holders.keys()

        harness.wait_until(all_gone, "the sessions expired")

    def test_clients_of_a_follower_are_disconnected_before_their_sessions_end(self):
        self.check_holders_are_told_first(lambda ensemble: ensemble.followers()[0])

    def test_clients_of_a_leader_are_disconnected_before_their_sessions_end(self):
        self.check_holders_are_told_first(lambda ensemble: ensemble.leader())

    def test_a_server_that_was_suspended_answers_nothing_for_a_session_that_may_be_over(self):
        server = self.server().start("--zookeeper-min-session-timeout=1s")
        client = self.client(server, 1_000)
        server.process.send_signal(signal.SIGSTOP)
        time.sleep(1)
        asked = client.ask(zk.GET_DATA, zk.text("/") + b"\0")
        server.process.send_signal(signal.SIGCONT)
        self.assertRaises(ConnectionError, client.answer, asked)


class Serving(Case):
    def assert_shown(self, server, serving):
        """Waits for /readyz only: everything else must have changed by then."""
        status = 200 if serving else 503
        harness.wait_until(lambda: server.http("/readyz")[0] == status, f"status {status}")
        self.assertEqual(server.metrics()["pando_server_ready"], serving)
        self.assertEqual(server.pando("health", check=False).returncode == 0, serving)
        self.assertEqual(say(server, "isro"), "rw" if serving else "null")
        for word in ("srvr", "mntr"):
            self.assertEqual(NOT_SERVING not in say(server, word), serving)
        error = json.loads(server.http("/commands/srvr")[1])["error"]
        self.assertEqual(error, None if serving else NOT_SERVING)
        self.assertEqual(self.client(server).opened is not None, serving)
        self.assertEqual(self.client(server, read_only=True).opened is not None, serving)

    def test_a_server_without_a_majority_says_so_everywhere_and_recovers(self):
        ensemble = self.ensemble("--watch-no-leader=10m").start()
        one, *others = ensemble.running()
        self.assert_shown(one, True)
        client = self.client(one, 600_000)
        for server in others:
            server.kill()
        self.assert_shown(one, False)
        self.assertIsNone(client.read(), "its client must move")
        self.assertRegex(one.http("/readyz?verbose")[1], "FAIL serving: .*leader")
        self.assertRegex(one.log(), "WARN +unavailable for clients .*leader")
        others[0].start()
        self.assert_shown(one, True)
        self.assertGreaterEqual(one.log(last=1 << 20).count(" serving "), 2)
        _, session, password = client.opened
        self.assertEqual(self.client(one, session=session, password=password).opened[1], session)

    def test_a_full_port_answers_words(self):
        server = self.server("--max-connections=2").start()
        clients = [self.client(server) for _ in range(3)]
        self.assertEqual([client.opened is not None for client in clients], [True, True, False])
        self.assertIn("Mode: standalone", say(server, "srvr"))

    def test_paths_in_answers_are_printable(self):
        server = self.server("--zookeeper-words=*").start()
        client = self.client(server)
        client.call(106, zk.text("/a\n0x1\x1b[2J\u009b") + struct.pack(">i", 0))  # addWatch
        client.create("/e\u202e", flags=zk.EPHEMERAL)
        answers = [say(server, word) for word in ("wchc", "wchp", "dump")]
        answers += [server.http(f"/commands/{name}")[1] for name in ("wchc", "wchp", "dump")]
        for answer in answers:
            self.assertRegex(answer, r"/a\\n0x1\\(x|u00)1b|/e\\u202e")
            self.assertRegex(answer, r"\A[ -~\t\n]*\Z")


if __name__ == "__main__":
    harness.main()
