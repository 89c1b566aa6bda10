"""Tests that applications count on after `pando import zookeeper` and `pando export zookeeper`.

As in migration_test.py, the ZooKeeper port of a Pando server stands for ZooKeeper.
"""

import json
import random
import signal
import struct
import subprocess

import harness
from compat import counting
from harness import zookeeper_client as zk

SEED = 1
READ, CREATE, ADMIN = 1, 4, 16


def anyone(permissions):
    return [(permissions, "world", "anyone")]


class Copy:
    """The tests of both directions. `verb` copies from self.source to self.target."""

    def setUp(self):
        super().setUp()
        self.source = self.server(server_id=1, data_dir=self.folder / "source").spawn()
        self.target = self.server("--max-value-bytes=1000", server_id=2,
                                  data_dir=self.folder / "target").spawn()
        self.source.wait_ready()
        self.target.wait_ready()
        self.original, self.copy = self.client(self.source), self.client(self.target)
        self.original.create("/app")

    def client(self, server):
        client = zk.Client(server)
        self.addCleanup(client.close)
        client.connect(timeout_ms=600_000)  # it sends no pings
        return client

    def command(self, *words, path="/app"):
        near, far = ((self.target, self.source) if self.verb == "import"
                     else (self.source, self.target))
        return [harness.PANDO, self.verb, "zookeeper", f"127.0.0.1:{far.ports[3]}", path,
                "--endpoints", near.endpoint, "--timeout", "60s", "-o", "json", *map(str, words)]

    def once(self, *words, status=0, **where):
        done = subprocess.run(self.command("--once", *words, **where), capture_output=True,
                              text=True, env=harness.clean_environment(),
                              timeout=harness.DEADLINE_S)
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def assert_alike(self, top="/app"):
        self.assertEqual(counting.counters(self.copy, top), counting.counters(self.original, top))

    def test_the_next_number_and_version_are_the_same(self):
        self.original.create("/app/ids")
        for _ in range(3):
            self.original.delete(self.original.create("/app/ids/n-", flags=zk.SEQUENTIAL))
            self.original.create("/app/ids/n-", flags=zk.SEQUENTIAL | zk.EPHEMERAL)
            self.original.set("/app/ids", b"same")
            self.original.answer(counting.ask_set_acl(self.original, "/app/ids"))
        self.original.delete(self.original.create("/n-", flags=zk.SEQUENTIAL))
        done = self.once("--verify", path="/")
        self.assertRegex(done.stderr, r"^pando: a live copy keeps .* but not zxids, .* the kinds")
        self.assertIn("verified: 3 nodes", done.stderr)
        self.assert_alike("/")
        self.assertEqual(self.copy.get("/app/ids")[:2], (b"same", 3))
        self.assertEqual(self.copy.children("/app/ids"), [])
        for prefix in ("/n-", "/app/ids/n-"):
            self.assertEqual(*(client.create(prefix, flags=zk.SEQUENTIAL)
                               for client in (self.original, self.copy)))

    def test_counters_follow_across_a_failure_of_the_target(self):
        rng = random.Random(SEED)
        counting.churn(self.original, "/app", rng, 5)
        process = self.popen(self.command("--verify", "--recheck", "1s"), stdout=subprocess.PIPE,
                             stderr=subprocess.PIPE, env=harness.clean_environment())
        said = harness.Lines(process.stderr)
        while "following" not in (line := said.next()):
            self.assertTrue(line)
        for _ in range(2):
            counting.churn(self.original, "/app", rng, 10)
            self.target.kill()
            self.target.start()
        counting.churn(self.original, "/app", rng, 10)
        self.copy = self.client(self.target)
        wanted = counting.counters(self.original, "/app")
        harness.wait_until(lambda: counting.counters(self.copy, "/app") == wanted,
                           "the same counters, before the copy is ended")
        process.send_signal(signal.SIGTERM)
        self.assertEqual(process.wait(harness.DEADLINE_S), 0, "".join(iter(said.next, "")))
        self.assert_alike()

    def test_a_target_that_is_ahead_is_not_verified_until_it_is_replaced(self):
        self.original.create("/app/a")
        self.once()
        self.copy.set("/app/a", b"")
        merged = self.once("--merge", "--verify")
        self.assertIn("/app/a: its version is 1 in the target and 0 in the source", merged.stderr)
        self.assertNotIn("verified", merged.stderr)
        self.assertEqual(json.loads(merged.stdout)["ahead"], 1)
        self.assertIn("verified: 2 nodes", self.once("--delete", "--verify").stderr)
        self.assert_alike()
        # The root cannot be replaced.
        used = self.once("--delete", "--verify", path="/", status=1)
        self.assertIn("its next sequence number is 2 in the target and 1 in the source",
                      used.stderr)
        self.assertNotIn("verified", used.stderr)

    def test_only_a_blank_top_is_replaced_unasked(self):
        self.original.create("/app/blank", b"data")
        self.original.create("/app/theirs", b"data")
        self.copy.create("/app")
        self.copy.create("/app/blank")
        self.copy.create("/app/theirs", b"theirs", acl=anyone(READ))
        self.once("--verify", path="/app/blank")
        self.once(path="/app/theirs", status=1)
        self.assertEqual(self.copy.get("/app/theirs")[0], b"theirs")

    def test_a_dry_run_finds_what_the_copy_is_refused(self):
        self.original.create("/app/large", b"x" * 1_001)
        self.original.create("/app/large/below")
        self.original.create("/app/closed")
        self.original.create("/app/closed/child")
        self.original.answer(counting.ask_set_acl(self.original, "/app/closed", READ | ADMIN))
        self.original.create("/app/locks", acl=anyone(READ | CREATE))
        self.original.create("/app/locks/held", flags=zk.EPHEMERAL)
        self.original.create("/app/fine", b"x" * 1_000)
        self.original.create("/app/fine/below")
        reports = []
        for words in (["--dry-run"], ["--verify"]):
            self.assertEqual(self.copy.children("/"), ["zookeeper"])
            report = self.folder / "report"
            done = self.once(*words, "--report", report, status=1)
            self.assertNotIn("verified", done.stderr)
            reports.append(dict(line.split("\t") for line in report.read_text().splitlines()))
        self.assertEqual(*reports)
        # Only towards ZooKeeper does it take a create to count the child that was refused.
        self.assertEqual("/app/closed" in reports[0], self.verb == "export")
        self.assertEqual([path for path in reports[0] if path != "/app/closed"],
                         ["/app/closed/child", "/app/large", "/app/locks", "/app/locks/held"])
        self.assertIn("copied, but its next sequence number is 0 in the target and 1 in the source",
                      reports[0]["/app/locks"])


class Import(Copy, harness.TestCase):
    verb = "import"

    def test_times_are_kept(self):
        self.original.set("/app", b"1")
        self.assertIn("pando snapshot from-zookeeper", self.once().stderr)
        self.assertEqual(*(counting.stat_of(client, "/app")[2:4]
                           for client in (self.original, self.copy)))

    def test_a_dry_run_adds_up_quotas(self):
        self.copy.create("/zookeeper/quota/app")
        self.copy.create("/zookeeper/quota/app/zookeeper_limits",
                         b"count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=3")
        for name in "abc":
            self.original.create(f"/app/{name}")
        for words in (["--dry-run"], []):
            self.assertRegex(self.once(*words, status=1).stderr, r"/app/c: .*QUOTA_EXCEEDED")


class Export(Copy, harness.TestCase):
    verb = "export"

    def test_a_counter_beyond_the_limit_is_refused(self):
        record = zk.text("/app") + zk.text(b"data") + struct.pack(">i", -1)
        for xid in [self.original.ask(zk.SET_DATA, record) for _ in range(1_200)]:
            self.original.answer(xid)
        for words in (["--dry-run"], ["--verify"]):
            done = self.once("--max-repeats", 1_199, *words, status=1)
            self.assertIn("its version is 0 in the target and 1200 in the source: that takes more "
                          "than 1199 writes (--max-repeats)", done.stderr)
        self.once("--max-repeats", 1_200, "--verify")
        self.assertEqual(self.copy.get("/app")[:2], (b"data", 1_200))


if __name__ == "__main__":
    harness.main()
