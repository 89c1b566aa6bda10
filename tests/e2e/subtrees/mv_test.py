"""Tests `pando mv` beside other clients, when it is interrupted, and with few permissions."""

import base64
import hashlib
import itertools
import subprocess
import threading

import harness
from harness import proxies
from harness import zookeeper_client as zk
from harness.subtree_case import ANN, REFUSED
from undo_case import UndoCase

ROOT = ("--auth", "digest:root:secret")
ROOT_DIGEST = "root:" + base64.b64encode(hashlib.sha1(b"root:secret").digest()).decode()
# These are more nodes than fit into one batch, so the last node is still untouched when the first
# batch is written.
NAMES = [f"/{index:05}" for index in range(4200)]
LAST = NAMES[-1]
LIMITS = "/zookeeper/quota{}/zookeeper_limits"


class Moves(UndoCase):
    FLAGS = ("--changes-bytes=16MiB", "--super-digest", ROOT_DIGEST, *UndoCase.FLAGS)

    def setUp(self):
        super().setUp()
        self.new = f"{self.top}-new"
        self.client = self.session()[0]

    def exists(self, path):
        try:
            return bool(self.client.get(path))
        except zk.Failed:
            return False

    def copies(self):
        return self.exists(self.new)

    def deletes(self):
        return not self.exists(self.top + NAMES[0])

    def quotas_move(self):
        return self.new in self.quotas()

    def flood_the_history(self):
        for _ in range(12):
            self.client.delete(self.client.create("/flood", b"f" * 1_000_000))

    def quotas(self):
        return [path for path in (self.top, self.new) if self.exists(LIMITS.format(path))]

    def move_during(self, is_due, disturb, *flags):
        """Holds the traffic of a move once is_due(), and calls disturb(front, process).

        Returns the move's exit status and stderr. What the front holds is dropped if it is cut."""
        pending, lock, started = [disturb], threading.Lock(), threading.Event()

        def passes():
            started.wait()
            with lock:
                if pending and is_due():
                    pending.pop()(front, move)
            return True

        front = proxies.Front(self.pandod.ports[0], link=lambda port: passes)
        self.addCleanup(front.close)
        move = self.popen([harness.PANDO, "mv", self.top, self.new, *flags, "--endpoints",
                           front.endpoint, "--timeout=100s"], stdout=subprocess.DEVNULL,
                          stderr=subprocess.PIPE, env=self.pandod.environment())
        started.set()
        said = move.communicate(timeout=200)[1]
        with lock:
            self.assertEqual(pending, [], said)
        return move.returncode, said

    def assert_change_stops_it(self, is_due, change, *flags):
        """`change` is a command about the last node. The history loses it at once."""
        expected = self.nodes(self.top)

        def disturb(front, move):
            self.run_all(change.format(LAST), user=ROOT)
            expected.pop(LAST)
            if self.exists(self.top + LAST):
                expected.update({LAST + path: node
                                 for path, node in self.nodes(self.top + LAST).items()})
            self.flood_the_history()

        status, said = self.move_during(is_due, disturb, *flags)
        self.assertEqual(status, REFUSED, said)
        self.assertRegex(said, f"{LAST}: another client(.|\n)*nothing was moved")
        self.assertFalse(self.exists(self.new))
        found = self.nodes(self.top)
        for nodes in (found, expected):
            del nodes[""]["next_sequence"]
        self.assertEqual([path for path in {*found, *expected}
                          if found.get(path) != expected.get(path)], [])

    def test_a_change_during_the_copy_leaves_no_copy(self):
        self.create(*NAMES)
        self.run_all("quota set @ --max-nodes 9000")
        for change in ("acl set @{} world:anyone:r", "rm @{}"):
            self.assert_change_stops_it(self.copies, change)
            self.assertEqual(self.quotas(), [self.top])

    def test_taking_it_back_keeps_a_write_from_just_before_it_read_the_source(self):
        self.create()
        self.run_all("quota set @ --max-nodes 9000")

        def move_with_a_write_at(packet):
            packets = itertools.count()
            return self.move_during(lambda: next(packets) == packet,
                                    lambda front, move: self.client.set(self.top, b"%d" % packet),
                                    "--no-acls")

        # The write comes later each time, until the move has read the source before it.
        for packet in itertools.count():
            status, said = move_with_a_write_at(packet)
            if status != 0:
                break
            self.take_back(said)
            self.assertEqual(self.out("get", self.top), str(packet))
        self.assertIn("another client has changed", said)

    def test_a_node_that_another_client_deletes_is_not_brought_back(self):
        self.create(*NAMES)
        self.assert_change_stops_it(self.deletes, "rm @{}", "--no-acls", *ROOT)

    def test_it_needs_no_admin_permission_to_notice_a_new_acl(self):
        self.create(*NAMES)
        self.run_all("acl set -R @ world:anyone:cdrw")
        self.assert_change_stops_it(self.deletes, "acl set @{} world:anyone:r")
        before = self.nodes(self.top)
        self.out("mv", self.top, self.new)
        self.assertEqual(self.nodes(self.new), before)

    def test_its_own_temporary_acl_is_not_taken_for_another_clients_change(self):
        self.create(*NAMES)
        self.run_all("acl set @ world:anyone:dra")
        status, said = self.move_during(
            self.deletes, lambda front, move: self.run_all(f"set @{LAST} theirs"))
        self.assertEqual(status, REFUSED, said)
        self.assertIn("nothing was moved", said)
        self.assertFalse(self.exists(self.new))
        nodes = self.nodes(self.top)
        self.assertEqual((sorted(nodes), nodes[""]["acl"]), (["", *NAMES], ["world:anyone:dra"]))

    def assert_copy_stays(self, *commands):
        """Runs the commands while the source is being deleted, and returns the move's error."""
        self.create(*NAMES)
        self.run_all("quota set @ --max-nodes 9000")
        before = self.nodes(self.top)
        status, said = self.move_during(self.deletes, lambda front, move: self.run_all(*commands))
        self.assertEqual(status, REFUSED, said)
        self.assertEqual(self.nodes(self.new), before)
        self.assertIn(self.new, self.quotas())
        self.assertEqual(said.count("to take this back"), 1, said)
        self.assertIn(f"its copy stays at {self.new}", said)
        return said

    def test_the_copy_stays_if_a_deleted_node_is_created_again(self):
        said = self.assert_copy_stays(f"create @{NAMES[0]} theirs")
        self.assertIn(f"created again with other contents: {self.top}{NAMES[0]};", said)
        self.assertEqual(self.out("get", self.top + NAMES[0]), "theirs")
        self.assertEqual(sorted(self.nodes(self.top)), ["", *NAMES])

    def test_no_node_comes_back_with_an_acl_that_was_replaced(self):
        said = self.assert_copy_stays("acl set -R @ world:anyone:cdr")
        self.assertIn(f"pando acl set -R {self.new} ACL", said)
        self.assertEqual({tuple(node["acl"]) for node in self.nodes(self.top).values()},
                         {("world:anyone:cdr",)})

    def test_no_node_comes_back_into_a_source_that_was_deleted(self):
        said = self.assert_copy_stays("rm -r @")
        self.assertIn(f"pando rm -r {self.new}", said)
        self.assertFalse(self.exists(self.top))

    def test_a_queue_that_was_used_during_the_copy_is_not_moved(self):
        def disturb(front, move):
            self.client.delete(self.client.create(f"{self.top}{LAST}/job-", flags=zk.SEQUENTIAL))

        self.create(*NAMES)
        status, said = self.move_during(self.copies, disturb)
        self.assertEqual(status, REFUSED, said)
        self.assertIn(f"nothing was moved: {self.top}{LAST}: another client has created a", said)

    def test_one_that_loses_to_the_same_move_leaves_the_quotas_to_it(self):
        self.create("/a")
        self.run_all("quota set @ --max-nodes 9", "quota set @/a --max-nodes 5")
        status, said = self.move_during(
            self.quotas_move, lambda front, move: self.out("mv", self.top, self.new))
        self.assertEqual(status, REFUSED, said)
        for path in (self.new, f"{self.new}/a"):
            self.assertTrue(self.exists(LIMITS.format(path)), path)

    def test_deletions_may_be_sent_twice_and_need_no_history(self):
        def disturb(front, move):
            self.flood_the_history()
            front.cut()

        self.create(*NAMES)
        before = self.nodes(self.top)
        status, said = self.move_during(self.deletes, disturb)
        self.assertEqual(status, 0, said)
        self.assertEqual(self.nodes(self.new), before)

    def test_one_that_is_killed_is_taken_back_with_its_quota(self):
        self.create(*NAMES)
        self.run_all("quota set @ --max-nodes 9000")
        names = list(NAMES)
        for is_due in (self.copies, self.deletes):
            said = self.move_during(is_due, lambda front, move: move.kill())[1]
            self.client.delete(self.top + names.pop())
            self.take_back(said)
            self.assertEqual((self.exists(self.new), self.quotas()), (False, [self.top]))
            self.assertEqual(sorted(self.nodes(self.top)), ["", *names])

    def test_one_without_acls_is_taken_back_with_them(self):
        self.create("/a", "/a/b")
        self.run_all("acl set -R @/a auth::cdrwa", "quota set @ --max-nodes 9", user=ANN)
        before = self.contents(*ANN)
        said = self.pandod.pando("mv", self.top, self.new, "--no-acls", *ANN).stderr
        self.assertEqual((self.out("get", f"{self.new}/a/b"), self.quotas()), ("/a/b", [self.new]))
        self.take_back(said, *ANN)
        self.assertEqual(self.contents(*ANN), before)
        self.assertEqual((self.exists(self.new), self.quotas()), (False, [self.top]))

    def test_the_largest_atomic_move(self):
        lines = [f"create /p/{index:04} {'x' * 180}\n" for index in range(4095)]
        self.out("txn", "-", input="".join(["create /p\n", *lines]))
        self.out("mv", "/p", "/q", "--atomic")
        self.out("create", "/q/more")
        self.fails(REFUSED, "TOO_LARGE", "mv", "/q", "/p", "--atomic")

    def test_quotas_move_along(self):
        self.create("/a", "/a/b")
        self.run_all("quota set @/a/b --max-nodes 1", "mv @/a @/z")
        self.fails(REFUSED, "QUOTA_EXCEEDED", "create", f"{self.top}/z/b/c")
        self.run_all("create -p @/a/b/c", "quota set @/a/b --max-nodes 5", "rm -r @/a")
        self.fails(REFUSED, "different quotas", "mv", f"{self.top}/z", f"{self.top}/a")


if __name__ == "__main__":
    harness.main()
