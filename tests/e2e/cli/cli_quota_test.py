"""Tests `pando quota`."""

import harness
from harness.subtree_case import ANN, REFUSED, USAGE, SubtreeCase


class Quotas(SubtreeCase):
    @harness.smoke
    def test_a_quota_is_enforced_until_it_is_removed(self):
        top = self.top
        self.create("/a", "/a/b")
        self.assertEqual(self.out("quota", "show", top), "no quotas\n")
        self.out("quota", "set", f"{top}/a", "--max-nodes", 2)
        self.assertEqual(self.json("quota", "set", f"{top}/a", "--max-bytes", "1KiB"), [
            {"path": f"{top}/a", "nodes": 2, "max_nodes": 2, "bytes": 6, "max_bytes": 1024}])
        self.fails(REFUSED, "QUOTA_EXCEEDED", "create", f"{top}/a/c")
        self.out("quota", "set", f"{top}/a", "--max-nodes", 0)
        self.out("create", f"{top}/a/c")
        self.fails(REFUSED, "QUOTA_EXCEEDED", "set", f"{top}/a/c", "x" * 1024)

        self.assertIn("above this quota",
                      self.pandod.pando("quota", "set", top, "--max-bytes", 1).stderr)
        self.assertEqual(self.out("quota", "show", f"{top}/a/b", "-o", "raw"),
                         f"4\t-\t6\t1\t{top}\n3\t-\t6\t1024\t{top}/a\n")
        self.out("quota", "rm", top)
        self.fails(REFUSED, "no quota of its own", "quota", "rm", top)
        self.out("quota", "rm", f"{top}/a")
        self.out("set", f"{top}/a/c", "x" * 1024)
        self.fails(REFUSED, "NO_NODE", "get", f"/zookeeper/quota{top}")

    def test_zookeeper_clients_see_their_format_and_keep_soft_limits(self):
        self.create()
        self.out("quota", "set", self.top, "--max-nodes", 1)
        client, _ = self.session()
        limits = f"/zookeeper/quota{self.top}/zookeeper_limits"
        client.set(limits, "count=5,bytes=100=;byteHardLimit=200;countHardLimit=-1")
        self.out("quota", "set", self.top, "--max-nodes", 10)
        self.assertEqual(client.get(limits)[0],
                         b"count=5,bytes=100=;byteHardLimit=200;countHardLimit=10")

    def test_refusals(self):
        self.create()
        self.fails(USAGE, "name a limit", "quota", "set", self.top)
        self.fails(USAGE, "cannot have a quota", "quota", "set", "/", "--max-nodes", 1)
        self.fails(REFUSED, "NO_NODE", "quota", "set", f"{self.top}/typo", "--max-nodes", 1)
        self.out("acl", "set", self.top, "auth::a", "world:anyone:cdrw", *ANN)
        self.fails(REFUSED, "needs ADMIN", "quota", "set", self.top, "--max-nodes", 1)
        self.out("quota", "set", self.top, "--max-nodes", 1, *ANN)
        self.fails(REFUSED, "needs ADMIN", "quota", "rm", self.top)

    def test_paths_are_relative_to_a_root(self):
        self.create("/a")
        rooted = ("--endpoints", self.pandod.endpoint + self.top)
        self.assertEqual(self.json("quota", "set", "/", "--max-nodes", 5, *rooted)[0]["path"], "/")
        self.out("quota", "set", "/a", "--max-nodes", 1, *rooted)
        self.assertEqual([row["path"] for row in self.json("quota", "show", self.top)],
                         [self.top, f"{self.top}/a"])


if __name__ == "__main__":
    harness.main()
