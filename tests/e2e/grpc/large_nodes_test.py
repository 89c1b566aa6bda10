"""Tests nodes with the largest data and the longest path, from their write to their repair."""

import shutil
import signal

import harness
from harness import api
from harness import zookeeper_client as zk

MIB = 1 << 20
LONGEST_PATH = "/top/".ljust(64 << 10, "p")
LARGEST_DATA = bytes(range(256)) * (16 * MIB // 256)
TAKES_LARGEST = "--max-value-bytes=16MiB"


class LargeNodes(harness.TestCase):
    def client(self, server):
        client = zk.Client(server)
        self.addCleanup(client.close)
        client.connect(timeout_ms=300_000)
        return client

    def test_a_create_shares_the_data_of_a_set_in_the_request_and_in_the_log(self):
        server = self.server().start()
        caller = api.Caller(server.ports[0])
        data = LARGEST_DATA[:500_000]
        exists = {"path": "/a/b", "subject": "COMPARE_SUBJECT_EXISTS", "number": 1,
                  "relation": "COMPARE_RELATION_EQUAL"}
        caller.ask("TreeService/Transact", compares=[exists],
                   then_operations=[{"set": {"path": "/a/b", "data": data}}],
                   else_operations=[{"create": {"create_parents": True}}])
        self.assertTrue(self.client(server).get("/a/b")[0] == data)
        server.stop()
        logs = [file.read_bytes() for file in (server.data_dir / "wal").iterdir() if file.is_file()]
        self.assertEqual(sum(log.count(data) for log in logs), 1)

    def start_with_the_node(self):
        server = self.server(TAKES_LARGEST).start()
        client = self.client(server)
        client.create("/top")
        client.create(LONGEST_PATH, LARGEST_DATA)
        return server, client

    def assert_has_the_node(self, server, path=LONGEST_PATH, data=LARGEST_DATA):
        self.assertTrue(server.pando("get", path, "--linearizable", text=False).stdout == data)

    def test_followers_take_writes_catch_up_and_are_repaired(self):
        ensemble = harness.Ensemble(self.folder, TAKES_LARGEST)
        self.addCleanup(ensemble.close)
        writer, absent = ensemble.start().followers()
        absent.stop()
        client = self.client(writer)
        client.create("/top")
        client.create(LONGEST_PATH, LARGEST_DATA[::-1])
        # The leader has to read these entries from its disk again, each with the one before it.
        client.set(LONGEST_PATH, bytes(16 * MIB))
        value = self.folder / "value"
        value.write_bytes(LARGEST_DATA)
        writer.pando("set", LONGEST_PATH, "--file", value, "--timeout=60s")
        self.assert_has_the_node(absent.start())

        absent.stop()
        shutil.rmtree(absent.data_dir)
        absent.spawn()
        absent.wait_ready()
        self.assertTrue(self.client(absent).get(LONGEST_PATH)[0] == LARGEST_DATA)

    def test_outlives_a_kill_a_backup_and_a_dump(self):
        server, _ = self.start_with_the_node()
        server.kill()
        self.assert_has_the_node(server.start())

        server.pando("snapshot", "save", self.folder / "backup")
        restored = self.server(TAKES_LARGEST, data_dir=self.folder / "restored")
        server.pando("snapshot", "restore", self.folder / "backup", "--data-dir", restored.data_dir)
        self.assert_has_the_node(restored.start())

        server.pando("dump", "/top", self.folder / "dump")
        server.pando("load", self.folder / "dump", "/pot")
        self.assert_has_the_node(server, LONGEST_PATH.replace("/top", "/pot"))

    def test_a_set_and_a_deletion_can_be_undone(self):
        server, client = self.start_with_the_node()
        caller = api.Caller(server.ports[0])
        for mistake in (lambda: client.set(LONGEST_PATH, bytes(16 * MIB)),
                        lambda: client.delete(LONGEST_PATH)):
            before = caller.ask("TreeService/Get", path="/")["header"]["revision"]
            mistake()
            server.pando("undo", "/top", "--to", str(before), "--yes")
            self.assert_has_the_node(server)

    def test_a_move_and_a_recursive_deletion_can_be_taken_back(self):
        server, client = self.start_with_the_node()
        client.create("/top/small", b"small")
        server.pando("mv", "/top", "/pot")
        server.pando("rm", "-r", "/pot")
        server.pando("undo", "/pot", "--yes")
        self.assert_has_the_node(server, LONGEST_PATH.replace("/top", "/pot"))
        self.assertEqual(client.get("/pot/small")[0], b"small")

    def test_one_transaction_sets_or_creates_the_node(self):
        server = self.server(TAKES_LARGEST).start()
        node = {"path": LONGEST_PATH, "data": LARGEST_DATA}
        api.Caller(server.ports[0]).ask(
            "TreeService/Transact", then_operations=[{"set": node}],
            compares=[{"path": "/top", "subject": "COMPARE_SUBJECT_EXISTS", "number": 1,
                       "relation": "COMPARE_RELATION_EQUAL"}],
            else_operations=[{"create": {**node, "create_parents": True}}])
        server.kill()
        self.assert_has_the_node(server.start())

    def test_a_ping_is_answered_while_a_large_write_waits(self):
        ensemble = harness.Ensemble(self.folder, TAKES_LARGEST, "--election-timeout=4s", count=2)
        self.addCleanup(ensemble.close)
        follower, = ensemble.start().followers()
        client = zk.Client(ensemble.leader())
        self.addCleanup(client.close)
        client.connect(timeout_ms=6_000)
        follower.process.send_signal(signal.SIGSTOP)
        self.addCleanup(follower.process.send_signal, signal.SIGCONT)
        client.ask_create("/large", bytes(3 * MIB))
        client.answer(client.ask(zk.PING, xid=-2))

    def test_an_error_about_a_long_path_fits_the_trailers_of_a_stock_client(self):
        server = self.server().start()
        caller = api.Caller(server.ports[0])
        caller.ask("TreeService/Create", path=LONGEST_PATH, create_parents=True)
        outcome = caller.call("TreeService/Create", path=LONGEST_PATH)
        self.assertEqual(outcome.reason, "NODE_EXISTS")
        self.assertEqual(outcome.metadata["path"], LONGEST_PATH[:4096])

    def test_by_default_a_large_request_names_the_flag_and_fails_alone(self):
        caller = api.Caller(self.server().start().ports[0])
        large = {"path": "/", "data": bytes(6 * MIB)}
        outcome = caller.call("TreeService/Set", **large)
        self.assertEqual((outcome.code, outcome.reason), (8, "TOO_LARGE"))
        self.assertIn("--max-value-bytes", outcome.message)

        with caller.start("TreeService/Pipeline", stays_open=True,
                          operations=[{"request_id": 7, "set": large}]) as pipeline:
            refused, = pipeline.read_until("results")
            self.assertEqual(refused["request_id"], 7)
            self.assertEqual(refused["error"]["reason"], "REASON_TOO_LARGE")
            pipeline.send(operations=[{"set": {"path": "/", "data": b"small"}}])
            self.assertIn("set", pipeline.read_until("results")[0])


if __name__ == "__main__":
    harness.main()
