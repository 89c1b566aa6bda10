"""Tests what the commands and the console's API show to a caller who may see or do only a part."""

import json
import tempfile

import harness
from harness import zookeeper_client
from harness.console import Console, basic

NODES = "/v1/nodes"
ANN = basic("ann", "a")
EPHEMERAL_SEQUENTIAL = 3


class Views(harness.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.pandod = harness.Server(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.addClassCleanup(cls.pandod.close)
        cls.console = Console(cls.pandod.start().environment())
        cls.addClassCleanup(cls.console.close)
        cls.pando, cls.ok, cls.get = cls.pandod.pando, cls.console.ok, cls.console.get

    def test_a_lock_of_kazoo_has_its_holders(self):
        client = zookeeper_client.Client(self.pandod)
        self.addCleanup(client.close)
        client.connect()
        client.create("/job")
        for name, stem in zip("dcba", ["__rlock__", "__rlock__", "__lock__", "__rlock__"],
                              strict=True):
            client.create(f"/job/{name * 32}{stem}", name.encode(), EPHEMERAL_SEQUENTIAL)
        shown = self.pando("lock", "/job", "--show", "-o", "json")
        self.assertIn("kazoo", shown.stderr)
        queue = json.loads(shown.stdout)
        self.assertEqual([[one["data"] for one in queue[part]] for part in ("holders", "waiting")],
                         [["d", "c"], ["b", "a"]])
        session = self.pando("session", "show", queue["holder"]["session_id"]).stdout
        self.assertEqual(session.count("/job  held"), 2)

    def test_walks_count_what_they_leave_out(self):
        self.ok("PUT", NODES + "/part/open/below?parents")
        self.ok("PUT", NODES + "/part/closed?grant=auth::cdrwa", "", ANN)
        self.ok("PUT", NODES + "/part/closed/open", "", ANN)
        for target in ("/v1/search/part?name=x", "/v1/locks/part"):
            self.assertEqual([self.get(target, who)["unreadable"] for who in (None, ANN)], [1, 0])
        self.assertIn("left out: at least 1",
                      self.pando("acl", "get", "-R", "/part", check=False).stderr)
        self.assertEqual(self.pando("acl", "get", "-R", "/part/open").stderr, "")

    def test_quotas_of_a_closed_namespace_are_not_called_absent(self):
        self.pando("create", "/closed")
        self.pando("quota", "set", "/closed", "--max-nodes", 5)
        self.pando("namespace", "create", "/closed")
        self.assertIn("not a member", self.pando("quota", "show", "/closed", check=False).stderr)

    def access(self, path, who=None):
        return {name for name, has in self.get(f"{NODES}{path}?access", who).items() if has}

    def test_access_follows_the_acls_and_the_role(self):
        own = {"may_set", "may_create", "may_set_acl"}
        self.ok("PUT", NODES + "/kept?grant=auth::cdrwa&grant=world:anyone:r", "", ANN)
        self.ok("PUT", NODES + "/kept/child?grant=world:anyone:cdrwa", "", ANN)
        self.assertEqual(self.access("/kept"), {"may_delete"})
        self.assertEqual(self.access("/kept/child"), own)
        self.assertEqual(self.access("/kept", ANN), own | {"may_delete", "confirms_password"})
        self.assertNotIn("confirms_password", self.access("/kept", basic("ann", "wrong")))
        self.pando("namespace", "create", "/team")
        for role, expected in [("read", set()), ("write", own)]:
            self.pando("namespace", "grant", "/team", "world:anyone", role)
            self.assertEqual(self.access("/team"), expected | {"namespace"})

    def test_a_large_subtree_is_changed_in_batches_on_request(self):
        self.ok("POST", "/v1/transactions",
                "\n".join(f"create /wide/n{i} -p" for i in range(10_000)))
        wide = NODES + "/wide?recursive"
        self.assertEqual(self.console.call("DELETE", wide).refusal, (413, "TOO_LARGE"))
        acl = ["auth::cdrwa", "world:anyone:r", "ip:127.0.0.1:cdrwa"]
        self.ok("PUT", wide + "&acl&batches", {"acl": acl}, ANN)
        # The console's own address is not the caller's, in the batches either.
        change = self.get(NODES + "/wide/n9999?history")["entries"][-1]
        self.assertEqual(change["author"]["identities"], "digest:ann")
        self.assertIn(self.console.call("DELETE", wide + "&batches").status, (403, 409))
        deleted = self.ok("DELETE", wide + "&batches", "", ANN).json
        self.assertEqual(deleted["removed_count"], 10_001)


if __name__ == "__main__":
    harness.main()
