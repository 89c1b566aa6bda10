"""Tests `rm -r` and `acl set -R` on subtrees that are too large for one command."""

import collections
import json
import signal
import subprocess

import harness

REFUSED = 1
ANN = ("--auth", "digest:ann:secret")
OPEN = "world:anyone:cdrwa"
ATOMIC_NODES_MAX = 10_000


class Subtrees(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.pandod = self.server().start()

    def create(self, paths):
        lines = [f"create {path}\n" for path in paths]
        for start in range(0, len(lines), 4000):
            self.pandod.pando("txn", "-", input="".join(lines[start:start + 4000]))

    def wide(self, top, count=ATOMIC_NODES_MAX):
        """Creates `top` and `count` children."""
        self.create([top, *(f"{top}/{i}" for i in range(count))])

    def acls(self, top, *flags):
        """Returns how many nodes have each ACL."""
        lines = self.pandod.pando("acl", "get", "-R", top, *flags).stdout.splitlines()
        return collections.Counter(line.split("\t")[1] for line in lines)

    def assert_refused(self, words, says):
        done = self.pandod.pando(*words, check=False)
        self.assertEqual(done.returncode, REFUSED, done.stderr)
        self.assertRegex(done.stderr, says)

    def test_the_largest_atomic_subtree_and_one_more_node(self):
        self.wide("/a", ATOMIC_NODES_MAX - 1)
        atomic = self.pandod.pando("acl", "set", "-R", "/a", "world:anyone:cdra")
        self.assertRegex(atomic.stderr, r"\Apando: to take this back: .*\n\Z")
        self.create(["/a/more"])
        self.assert_refused(["rm", "-r", "--atomic", "/a"], "TOO_LARGE")
        self.assert_refused(["acl", "set", "-R", "--atomic", "/a", OPEN], "TOO_LARGE")
        self.assert_refused(["rm", "-r", "--if-version", 7, "/a"], "BAD_VERSION")
        done = self.pandod.pando("rm", "-r", "/a")
        self.assertEqual(done.stdout, "removed 10001 nodes\n")
        self.assertIn("not atomic", done.stderr)
        self.assertEqual(self.pandod.pando("ls").stdout, "")

    def test_a_deep_tree_with_unreadable_parts(self):
        deep = ["/a" + "/d" * depth for depth in range(250)]
        self.create([*deep, "/a-beside", "/a/hidden", "/a/hidden/child", "/a/hidden/open"])
        self.wide(deep[-1] + "/wide")
        for path in ("/a/hidden", "/a/hidden/child"):
            self.pandod.pando("acl", "set", path, "world:anyone:da")
        done = self.pandod.pando("acl", "set", "-R", "/a", "world:anyone:dra", "--version", 0,
                                 "-o", "json")
        self.assertIn("not atomic", done.stderr)
        self.assertEqual(json.loads(done.stdout)["stat"]["acl_version"], 1)
        self.assertEqual(self.acls("/"), {"world:anyone:dra": 10_254, OPEN: 2})

        self.pandod.pando("acl", "set", "-R", deep[-1], "world:anyone:da")
        self.pandod.pando("acl", "set", deep[-1], "world:anyone:dr")
        self.assert_refused(["rm", "-r", "/a", "--no-undo"],
                            r"/wide does not let you list its children")
        self.pandod.pando("acl", "set", deep[-1] + "/wide", "world:anyone:dr")
        self.pandod.pando("rm", "-r", "/a", "--no-undo")
        self.assertEqual(self.pandod.pando("ls").stdout, "a-beside\n")

    def test_a_refusal_that_can_be_foreseen_changes_nothing(self):
        self.wide("/a")
        self.create(["/a/5/child"])
        self.pandod.pando("acl", "set", "/a/5", "world:anyone:r", "auth::d", *ANN)
        self.assert_refused(["rm", "-r", "/a"], r"nothing was deleted: .* /a/5 .*DENIED")
        self.assert_refused(["acl", "set", "-R", "/a", "world:anyone:r"],
                            r"no ACL was changed: .* /a/5 .*DENIED")
        self.assertEqual(self.acls("/a")[OPEN], 10_001)
        self.assertEqual(self.pandod.pando("rm", "-r", "/a", "-o", "raw", *ANN).stdout, "10002\n")

    def test_few_nodes_with_much_data(self):
        self.create(["/a"])
        for i in range(66):
            self.pandod.pando("create", f"/a/{i}", "-", input="x" * (1 << 20))
        done = self.pandod.pando("acl", "set", "-R", "/a", "auth::rd", *ANN)
        self.assertIn("not atomic", done.stderr)
        self.assertEqual(list(self.acls("/a", *ANN).values()), [67])
        self.assertEqual(self.pandod.pando("rm", "-r", "/a", *ANN).stdout, "removed 67 nodes\n")

    def interrupted(self, words, meanwhile):
        """Stops the command when it has read the subtree, and lets it finish after meanwhile()."""
        process = self.popen([harness.PANDO, *words, "--timeout", "60s"],
                             stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                             env=self.pandod.environment())
        said = process.stderr.readline()
        if "only a client with ADMIN" in said:
            said = process.stderr.readline()
        self.assertIn("not atomic", said)
        process.send_signal(signal.SIGSTOP)
        meanwhile()
        process.send_signal(signal.SIGCONT)
        self.assertEqual(process.wait(harness.DEADLINE_S), 0, process.stderr.read())

    def test_concurrent_changes_and_a_restart(self):
        def change(gone):
            # These fail if the command was faster than the signal.
            self.pandod.pando("rm", gone, check=False)
            self.pandod.pando("create", "/a/10/new-", "-s", check=False)
            self.pandod.kill()
            self.pandod.start()

        self.wide("/a", 12_000)
        self.interrupted(["acl", "set", "-R", "/a", "world:anyone:cdr"], lambda: change("/a/9999"))
        self.assertEqual(self.acls("/a")["world:anyone:cdr"], 12_000)
        self.interrupted(["rm", "-r", "/a"], lambda: change("/a/0"))
        self.assertEqual(self.pandod.pando("ls").stdout, "")


if __name__ == "__main__":
    harness.main()
