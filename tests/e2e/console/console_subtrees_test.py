"""Tests undo, move, export and import through the console's HTTP API."""

import shlex
import tempfile

import harness
from harness import proxies
from harness.console import Console, basic

NODES = "/v1/nodes"
ANN = basic("ann", "a")


class Subtrees(harness.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.pandod = harness.Server(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.addClassCleanup(cls.pandod.close)
        cls.console = Console(cls.pandod.start().environment())
        cls.addClassCleanup(cls.console.close)
        cls.call, cls.ok, cls.get = cls.console.call, cls.console.ok, cls.console.get

    def put(self, path, data=""):
        return self.ok("PUT", f"{NODES}{path}?parents", data).json["revision"]

    def test_history_newest_first(self):
        revisions = [self.put("/busy", data) for data in "abcd"]
        page = self.get(f"{NODES}/busy?history&newest_first&page_size=2"
                        f"&end_revision={revisions[2]}")
        self.assertEqual([entry["event"]["data"] for entry in page["entries"]], ["c", "b"])

    def test_an_undo_is_confirmed_only_for_the_plan_that_was_seen(self):
        undo = f"/v1/undo/app?to={self.put('/app/a', 'good')}"
        self.ok("DELETE", NODES + "/app/a")
        plan = self.ok("POST", undo + "&dry_run").json
        self.assertEqual([(step["action"], step["path"]) for step in plan["steps"]],
                         [("create", "/app/a")])
        later = self.put("/app/b")
        self.assertEqual(self.call("POST", f"{undo}&unchanged_since={plan['revision']}").refusal,
                         (409, "CONFLICT"))
        self.ok("POST", undo + "&only_node")
        self.assertEqual(self.get(NODES + "/app?children")["entries"], [{"name": "b"}])
        self.assertTrue(self.ok("POST", f"{undo}&unchanged_since={later}").json["atomic"])
        self.assertEqual(self.get(NODES + "/app?children&with_data")["entries"],
                         [{"name": "a", "data": "good"}])

    def test_an_undo_that_must_keep_a_newer_node_is_no_success(self):
        for name in "ab":
            self.put(f"/taken/{name}", "old")
        self.ok("DELETE", NODES + "/taken?recursive")
        self.put("/taken/b", "newer")
        self.assertEqual(self.call("POST", "/v1/undo/taken?deletion=0").refusal, (409, "CONFLICT"))
        self.assertEqual(self.get(NODES + "/taken?children&with_data")["entries"],
                         [{"name": "a", "data": "old"}, {"name": "b", "data": "newer"}])

    @harness.smoke
    def test_a_large_deletion_goes_in_batches_and_comes_back(self):
        for i in range(5):
            self.put(f"/heavy/{i}", "x" * 1_000_000)
        self.ok("DELETE", NODES + "/heavy?recursive&batches")
        plan = self.ok("POST", "/v1/undo/heavy?deletion=0&dry_run").json
        self.put("/heavy/later")
        self.ok("POST", f"/v1/undo/heavy?deletion={plan['revision']}")
        self.assertEqual(len(self.get(NODES + "/heavy?children")["entries"]), 6)

    def take_back(self, command):
        """Runs the command without any of the variables that say where the servers are."""
        words = shlex.split(command)[1:]
        self.pandod.pando(*words, *(["--yes"] if words[0] == "undo" else []),
                          env=harness.clean_environment())

    def test_each_write_says_how_to_take_it_back(self):
        for i in range(5):
            self.put(f"/base/heavy/{i}", "x" * 1_000_000)
        self.put("/base/light/a", "a")
        console = Console({**self.pandod.environment(),
                           "PANDO_ENDPOINTS": self.pandod.endpoint + "/base"})
        self.addCleanup(console.close)
        listing = self.pandod.pando("ls", "-R", "/base").stdout
        for request in (("DELETE", NODES + "/light/a"), ("DELETE", NODES + "/light?recursive"),
                        ("DELETE", NODES + "/heavy?recursive&batches"),
                        ("POST", "/v1/move/light?to=/moved"),
                        ("POST", "/v1/dumps/heavy?delete", console.get("/v1/dumps/light"))):
            self.take_back(console.ok(*request).json["take_back"])
            self.assertEqual(self.pandod.pando("ls", "-R", "/base").stdout, listing)

    def test_a_plan_that_fails_in_part_says_how_to_take_it_back(self):
        for path in ("/wanted/a", "/wanted/b", "/wanted/c"):
            self.put(path, "new")
        self.put("/limited/a", "old")
        self.pandod.pando("quota", "set", "/limited", "--max-nodes", "3")
        reply = self.call("POST", "/v1/dumps/limited", self.get("/v1/dumps/wanted"))
        self.assertEqual(reply.json["metadata"]["partly_applied"], "true")
        self.take_back(reply.json["metadata"]["take_back"])
        self.assertEqual(self.get(NODES + "/limited?children&with_data")["entries"],
                         [{"name": "a", "data": "old"}])

    def test_a_deletion_without_a_response_is_taken_back_alone(self):
        def passes():
            if self.call("GET", NODES + "/lost").status == 404:
                front.close()
                return False
            return True

        self.put("/lost/earlier")
        front = proxies.Front(self.pandod.ports[0], link=lambda port: passes)
        self.addCleanup(front.close)
        console = Console({**self.pandod.environment(), "PANDO_ENDPOINTS": front.endpoint},
                          "--timeout=15s")
        self.addCleanup(console.close)
        console.get(NODES + "/lost")
        self.ok("DELETE", NODES + "/lost/earlier")
        metadata = console.call("DELETE", NODES + "/lost").json["metadata"]
        self.assertEqual(metadata["maybe_applied"], "true")
        self.take_back(metadata["take_back"].replace(front.endpoint, self.pandod.endpoint))
        self.assertEqual(self.pandod.pando("ls", "/lost").stdout, "")

    def test_a_recursive_change_of_acls_says_how_to_take_it_back(self):
        self.put("/guarded/a")
        before = self.pandod.pando("acl", "get", "-R", "/guarded").stdout
        changed = self.ok("PUT", NODES + "/guarded?acl&recursive", {"acl": ["world:anyone:ra"]})
        self.assertEqual(changed.json["changed_count"], 2)
        self.take_back(changed.json["take_back"])
        self.assertEqual(self.pandod.pando("acl", "get", "-R", "/guarded").stdout, before)

    def test_a_deletion_in_batches_checks_its_condition_again(self):
        def fill():
            for i in range(5):
                self.put(f"/reborn/{i}", "x" * 1_000_000)

        def link(port):
            """Creates the subtree anew when the console opens the connection for its plan, which
            happens after it has first checked the condition."""
            if pending:
                pending.pop()
                self.pandod.pando("rm", "-r", "/reborn")
                fill()
            return lambda: True

        fill()
        pending = []
        front = proxies.Front(self.pandod.ports[0], link=link)
        self.addCleanup(front.close)
        console = Console({**self.pandod.environment(), "PANDO_ENDPOINTS": front.endpoint},
                          "--timeout=60s")
        self.addCleanup(console.close)
        tag = console.ok("GET", NODES + "/reborn?unique_etag").headers["ETag"]
        pending.append(True)
        reply = console.call("DELETE", NODES + "/reborn?recursive&batches", None, {"If-Match": tag})
        self.assertEqual((pending, reply.refusal), ([], (412, "BAD_VERSION")))
        self.assertEqual(len(self.get(NODES + "/reborn?children")["entries"]), 5)

    def test_a_deletion_spares_new_nodes_that_the_caller_cannot_read(self):
        seen = self.put("/asked/a")
        self.ok("PUT", NODES + "/asked/a/hidden?grant=auth::cdrwa", "", ANN)
        reply = self.call("DELETE", f"{NODES}/asked?recursive&batches&none_created_since={seen}")
        self.assertEqual(reply.refusal, (409, "CONFLICT"))
        self.ok("DELETE", f"{NODES}/asked?recursive&none_created_since="
                + reply.json["metadata"]["created_revision"], "", ANN)

    def test_an_earlier_acl_is_shown_only_to_those_who_could_read_it(self):
        created = self.ok("PUT", NODES + "/was?grant=auth::cdrwa", "", ANN).json["revision"]
        self.ok("PUT", NODES + "/was?acl", {"acl": ["world:anyone:r"]}, ANN)
        earlier = f"{NODES}/was?acl&revision={created}"
        self.assertRegex(self.get(earlier, ANN)["acl"][0], "^digest:ann:")
        refused = self.call("GET", earlier)
        self.assertEqual(refused.refusal, (409, "CONFLICT"))
        self.assertIn("you may not read /was", refused.json["message"])

    def test_a_transaction_deletes_nothing_for_good_unless_it_is_told_to(self):
        self.put("/final/hidden/child")
        self.ok("PUT", NODES + "/final/hidden?acl", {"acl": ["world:anyone:d"]})
        refused = self.call("POST", "/v1/transactions", "rm -r /final")
        self.assertEqual(refused.status, 409)
        self.assertIn("cannot be undone", refused.json["message"])
        self.ok("POST", "/v1/transactions?no_undo", "rm -r /final")
        self.assertEqual(self.call("GET", NODES + "/final").status, 404)

    def test_a_time_is_read_in_the_callers_zone(self):
        self.put("/zoned")
        undo = "/v1/undo/zoned?dry_run&to=2020-01-01T09:00"
        self.assertEqual(self.call("POST", undo).status, 400)
        self.assertIn("(2020-01-01T00:00:00.000Z)",
                      self.ok("POST", undo + "&zone=Asia/Tokyo").json["notes"][0])

    def test_they_have_only_the_callers_rights(self):
        self.put("/own/open")
        self.ok("PUT", NODES + "/own/key?grant=auth::cdrwa&grant=ip:127.0.0.1:cdrwa", "secret", ANN)
        self.assertEqual(self.call("GET", "/v1/dumps/own").refusal, (409, "CONFLICT"))
        self.assertNotIn(b"secret", self.get("/v1/dumps/own?partial"))
        self.assertEqual(self.call("POST", "/v1/move/own?to=/moved").refusal, (409, "CONFLICT"))
        self.ok("POST", "/v1/move/own?to=/moved", "", ANN)
        self.assertEqual(self.get(NODES + "/moved/key", ANN), b"secret")
        self.assertEqual([self.call("GET", NODES + path).status for path in ("/own", "/moved/key")],
                         [404, 403])

    def test_an_import_keeps_the_protection_of_a_namespace(self):
        self.put("/team/key", "secret")
        digest = self.get("/v1/whoami", ANN)["identities"][-1]["id"]
        self.pandod.pando("namespace", "create", "/team")
        self.pandod.pando("namespace", "grant", "/team", "digest:" + digest, "admin")
        self.ok("POST", "/v1/dumps/team2", self.get("/v1/dumps/team", ANN), ANN)
        self.assertEqual(self.get(NODES + "/team2/key", ANN), b"secret")
        self.assertEqual(self.call("GET", NODES + "/team2/key").status, 403)
        shown = self.pandod.pando("--auth", "digest:ann:a", "acl", "get", "/team2/key")
        self.assertIn("only members of the namespace /team2", shown.stderr)

    def test_a_root_confines_them(self):
        self.put("/rooted/a/b", "x")
        console = Console({**self.pandod.environment(),
                           "PANDO_ENDPOINTS": self.pandod.endpoint + "/rooted"})
        self.addCleanup(console.close)
        saved = b"\xef\xbb\xbf" + console.get("/v1/dumps/a").replace(b"\n", b"\r\n")
        console.ok("POST", "/v1/dumps/c", saved)
        self.assertEqual(self.get(NODES + "/rooted/c/b"), b"x")

    def test_bad_requests_write_nothing(self):
        self.put("/source/a")
        truncated = b"".join(self.get("/v1/dumps/source").splitlines(keepends=True)[:-1])
        for target, body in [("dumps/new", truncated), ("dumps/new", ""), ("move/source", ""),
                             ("move/source?to=new", ""), ("move/source?to=/source/a/b", ""),
                             ("undo/source", ""), ("undo/source?to=0", ""),
                             ("undo/source?to=99999999", "")]:
            self.assertIn(self.call("POST", "/v1/" + target, body).status, (400, 409), target)
        self.assertEqual(self.call("GET", "/v1/dumps/new").refusal, (404, "NO_NODE"))
        self.assertEqual(self.get(NODES + "/source?children")["entries"], [{"name": "a"}])

    def test_an_export_has_a_limit(self):
        for i in range(8):
            self.put(f"/large/{i}", "x" * 1_040_000)
        self.assertGreater(len(self.get("/v1/dumps/large")), 8_320_000)
        self.put("/large/more", "x" * 70_000)
        self.assertEqual(self.call("GET", "/v1/dumps/large").refusal, (413, "TOO_LARGE"))


if __name__ == "__main__":
    harness.main()
