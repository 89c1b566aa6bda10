"""Tests the HTTP API of `pando console`. harness.console checks each call against OpenAPI."""

import gzip
import json
import re
import subprocess
import tempfile
import urllib.parse

import harness
from harness.console import OPENAPI, Console, basic, query_names

NODES = "/v1/nodes"


class Api(harness.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.pandod = harness.Server(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.addClassCleanup(cls.pandod.close)
        cls.console = Console(cls.pandod.start().environment())
        cls.addClassCleanup(cls.console.close)
        cls.call, cls.ok, cls.get = cls.console.call, cls.console.ok, cls.console.get

    def events(self, target, headers=None):
        events = self.console.events(target, headers)
        self.addCleanup(events.close)
        self.assertEqual(events.next()[0], "ready")
        return events

    def test_the_body_is_the_data(self):
        data = bytes(range(256)) * 4096
        created = self.call("PUT", NODES + "/bytes", data)
        self.assertEqual((created.status, created.headers["Location"]), (201, NODES + "/bytes"))
        self.assertEqual(self.get(NODES + "/bytes"), data)
        self.assertEqual(self.pandod.pando("get", "/bytes", "-o", "raw", text=False).stdout, data)
        self.assertIn("data_base64", self.get(NODES + "/bytes?json"))
        head = self.ok("HEAD", NODES + "/bytes")
        self.assertEqual((head.headers["Content-Length"], head.body), (str(len(data)), b""))
        self.assertEqual(self.call("PUT", NODES + "/bytes", b"").status, 200)
        self.assertEqual(self.get(NODES + "/bytes?json")["data"], "")
        self.ok("PUT", NODES + "/bytes?null")
        self.assertEqual(self.call("GET", NODES + "/bytes").status, 204)
        self.assertEqual(self.ok("DELETE", NODES + "/bytes").json["removed_count"], 1)
        self.assertEqual(self.call("GET", NODES + "/bytes").refusal, (404, "NO_NODE"))

    def test_a_condition_may_name_the_version(self):
        node, new = NODES + "/versioned", {"If-None-Match": "*"}
        self.assertEqual(self.call("PUT", node, "a", {"If-Match": "*"}).refusal, (412, "NO_NODE"))
        first = self.ok("PUT", node, "a", new).headers["ETag"]
        self.assertEqual(self.call("PUT", node, "b", new).refusal, (412, "NODE_EXISTS"))
        second = self.ok("PUT", node, "b", {"If-Match": '"0"'}).headers["ETag"]
        self.assertNotEqual(first, second)
        for method in ("PUT", "DELETE"):
            stale = self.call(method, node, headers={"If-Match": '"0"'})
            self.assertEqual(stale.refusal, (412, "BAD_VERSION"))
            self.assertEqual(stale.json["metadata"]["actual_version"], "1")
            for tag in ('"1', '"1" "2"', "-1", '*, "1"'):
                self.assertEqual(self.call(method, node, headers={"If-Match": tag}).status, 400)
        read = self.ok("GET", node)
        self.assertEqual((read.body, read.headers["ETag"]), (b"b", second))
        self.ok("DELETE", node, headers={"If-Match": "1"})

    def test_conditions_follow_rfc_9110(self):
        node = NODES + "/conditional"
        for match, none, read, written in [
                ('"7", "a,b" ,,"0"', None, 200, 200), ('W/"0"', None, 412, 412),
                ('"00"', None, 412, 412), ('""', None, 412, 412), ("", None, 412, 412),
                (None, '"7", W/"0"', 304, 412), (None, "*", 304, 412), (None, '"7"', 200, 200),
                ("*", '"7"', 200, 200), ('"0"', '"0"', 304, 412), ('"7"', '"0"', 412, 412)]:
            given = {"If-Match": match, "If-None-Match": none}
            statuses = []
            for request in [("GET", node), ("HEAD", node), ("DELETE", node), ("PUT", node, "b"),
                            ("PUT", node + "?acl", {"acl": ["world:anyone:cdrwa"]})]:
                self.call("DELETE", node)
                etag = self.ok("PUT", node, "a").headers["ETag"]
                if request[1].endswith("?acl"):
                    etag = self.ok("GET", request[1]).headers["ETag"]
                # In the table, "0" stands for the node's ETag.
                headers = {name: tags.replace('"0"', etag) for name, tags in given.items()
                           if tags is not None}
                statuses.append(self.call(*request, headers=headers).status)
            self.assertEqual(statuses, [read] * 2 + [written] * 3, given)
        etag = self.ok("GET", node).headers["ETag"]
        same = {"If-None-Match": etag}
        self.assertEqual(self.call("GET", node, headers=same).headers["ETag"], etag)
        self.assertEqual(self.call("PUT", node + "/child", headers=same).status, 201)
        self.assertEqual(self.get(node + "?stat", same)["stat"]["children_count"], 1)
        for target in ("/v1/transactions", node + "/new"):
            self.assertEqual(self.call("POST", target, "create /x", {"If-Match": "*"}).status, 412)

    def test_an_etag_does_not_match_a_node_that_was_created_again(self):
        node = NODES + "/reborn"
        old = self.ok("PUT", node, "old").headers["ETag"]
        self.assertEqual(self.call("GET", node, headers={"If-None-Match": old}).status, 304)
        self.ok("POST", "/v1/transactions", "rm /reborn\ncreate /reborn new")
        for method in ("PUT", "DELETE"):
            self.assertEqual(self.call(method, node, headers={"If-Match": old}).status, 412)
        read = self.ok("GET", node + "?unique_etag", headers={"If-None-Match": old})
        self.assertEqual(read.body, b"new")
        self.assertEqual(self.get(node, {"If-None-Match": '"0"'}), b"new")
        self.assertIn("revision", self.ok("PUT", node, "", {"If-Match": read.headers["ETag"]}).json)

    def test_the_etag_of_a_view_changes_with_the_stat_and_still_serves_a_write(self):
        node = NODES + "/viewed"
        self.ok("PUT", node, "a")
        seen = []
        for change in (("PUT", node + "/child"),
                       ("PUT", node + "?acl", {"acl": ["world:anyone:cdrwa"]}),
                       ("DELETE", node + "/child")):
            seen.append([self.ok("GET", node + view).headers["ETag"]
                         for view in ("?stat", "?json", "?acl")])
            self.ok(*change)
        for tags in zip(*seen, strict=True):
            self.assertEqual(len(set(tags)), len(seen), tags)
        first = {"If-Match": seen[0][1]}
        self.assertEqual(self.call("GET", node + "?json", headers=first).status, 412)
        self.ok("PUT", node, "b", first)
        self.assertEqual(self.call("PUT", node, "c", first).status, 412)

    def test_the_etags_of_the_data_and_of_the_acl_do_not_pass_for_each_other(self):
        node = NODES + "/both"
        self.ok("PUT", node, "a")
        of_data, of_acl = ({"If-Match": self.ok("GET", node + view).headers["ETag"]}
                           for view in ("?json", "?acl"))
        acl = {"acl": ["world:anyone:cdrwa"]}
        self.assertEqual(self.call("PUT", node, "b", of_acl).status, 412)
        self.assertEqual(self.call("PUT", node + "?acl", acl, of_data).status, 412)
        self.ok("PUT", node + "?acl", acl, of_acl)

    def test_a_name_may_have_any_characters(self):
        name = "a b+c%d?e#f&<é>\"'"
        url = NODES + "/names/" + urllib.parse.quote(name, safe="+")
        self.assertEqual(self.get(self.ok("PUT", url + "?parents", "x").headers["Location"]), b"x")
        self.assertEqual(self.get(NODES + "/names?children&prefix=a+b")["entries"],
                         [{"name": name}])
        for end in ("%00b", "%0d%0aSet-Cookie:a", "/", "/..", "%ff", "%2", "%zz"):
            self.assertEqual(self.call("DELETE", url + end).status, 400, end)
        self.assertEqual(self.get(url), b"x")

    def test_children_come_in_pages(self):
        made = [self.ok("POST", NODES + "/queue/n-?sequential&parents", str(i)).json["path"]
                for i in range(5)]
        seen, token = [], ""
        for _ in range(3):
            page = self.get(f"{NODES}/queue?children&with_stat&with_data&page_size=2"
                            f"&page_token={token}")
            seen += [("/queue/" + entry["name"], entry["data"]) for entry in page["entries"]]
            token = page["next_page_token"]
        self.assertEqual((seen, token), (list(zip(made, "01234", strict=True)), ""))
        self.assertEqual(self.get(NODES + "/queue?stat&linearizable")["stat"]["children_count"], 5)
        self.assertIn({"name": "queue"}, self.get(NODES + "?children")["entries"])
        self.assertEqual(self.call("DELETE", NODES + "/queue").refusal, (409, "NOT_EMPTY"))
        self.assertEqual(self.ok("DELETE", NODES + "/queue?recursive").json["removed_count"], 6)

    def test_acls_apply_to_each_caller(self):
        node, ann = NODES + "/secret", basic("ann", "pä:ss")
        self.ok("PUT", node + "?grant=auth::cdrwa", "hidden", ann)
        for stranger in (None, basic("ann", "guess")):
            for view in ("", "?json", "?acl", "?children"):
                self.assertEqual(self.call("GET", node + view, headers=stranger).refusal,
                                 (403, "PERMISSION_DENIED"))
            self.assertEqual(self.get("/v1/search?data=hidden", stranger)["matches"], [])
        self.assertEqual(self.get(node, {"Pando-Auth": "digest:ann:pä:ss".encode()}), b"hidden")
        for wrong in ({"Pando-Auth": "proxy"}, {"Pando-Auth": "x509:CN=a"},
                      {"Authorization": "Bearer a"}, basic("ann", "x" * 5000)):
            self.assertEqual(self.call("GET", node, headers=wrong).refusal,
                             (401, "UNAUTHENTICATED"))
        acl = {"acl": [*self.get(node + "?acl", ann)["acl"], "world:anyone:w"]}
        self.assertEqual(self.call("PUT", node + "?acl", acl, {**ann, "If-Match": "7"}).status, 412)
        etag = self.ok("PUT", node + "?acl", acl, ann).headers["ETag"]
        self.assertEqual(self.ok("GET", node + "?acl", headers=ann).headers["ETag"], etag)
        self.ok("PUT", node, "with a version", {"If-Match": '"0"'})
        self.assertEqual(self.ok("PUT", node, "without the right to read").status, 200)

    def test_transactions(self):
        transaction = {
            "compares": [{"path": "/txn", "subject": "EXISTS", "relation": "EQUAL", "number": 0}],
            "then_operations": [{"create": {"path": "/txn", "data_base64": "AAE="}},
                                {"check": {"path": "/txn", "expected_version": 0}}],
            "else_operations": [{"get": {"path": "/txn"}}]}
        self.assertTrue(self.ok("POST", "/v1/transactions", transaction).json["compared_true"])
        saved = f"\ufeff\n{json.dumps(transaction, indent=1)}".replace("\n", "\r\n").encode()
        again = self.ok("POST", "/v1/transactions", saved).json
        self.assertEqual(again["results"][0]["get"]["data_base64"], "AAE=")
        failed = self.call("POST", "/v1/transactions", "set /txn new\nrm /missing\n")
        self.assertEqual(failed.refusal, (404, "NO_NODE"))
        self.assertEqual(failed.json["metadata"]["failed_operation"], "1")
        self.assertEqual(self.get(NODES + "/txn"), b"\0\1")

    def test_a_false_compare_without_an_else_branch_is_an_error(self):
        unmet = self.call("POST", "/v1/transactions", {
            "compares": [{"path": "/unmet", "subject": "EXISTS", "relation": "EQUAL", "number": 1}],
            "then_operations": [{"create": {"path": "/unmet"}}]})
        self.assertEqual(unmet.refusal, (412, "COMPARE_FAILED"))

    def test_pages_of_children_are_of_one_revision(self):
        self.ok("POST", "/v1/transactions", "create /renamed/a -p\ncreate /renamed/b")
        target = NODES + "/renamed?children&page_size=1"
        token = self.get(target)["next_page_token"]
        self.ok("POST", "/v1/transactions", "rm /renamed/b\ncreate /renamed/0")
        self.assertEqual(self.get(f"{target}&page_token={token}")["entries"], [{"name": "b"}])

    def test_a_watch_ends_when_a_node_is_hidden(self):
        self.ok("PUT", NODES + "/hiding/child?parents")
        events = self.events(NODES + "/hiding?watch&recursive")
        self.ok("PUT", NODES + "/hiding/child?acl", {"acl": ["world:anyone:a"]})
        self.ok("PUT", NODES + "/hiding", "later")
        name, _, error = events.next()
        self.assertEqual((name, error.get("reason")), ("end", "PERMISSION_DENIED"))
        self.assertIsNone(events.next())
        self.assertEqual(self.call("GET", NODES + "/hiding/child?watch").refusal,
                         (403, "PERMISSION_DENIED"))

    def test_a_bad_transaction_names_its_fault(self):
        for body, fault in [
                ('{"then_operations": [', "line 1, column 22"),
                ('{"then": []}', "no field 'then'; there are: compares, then_operations"),
                ('{"header": {"session_id": 1}}', "no field 'header'"),
                ('{"then_operations": [{"set": {"expected_version": 1.5}}]}',
                 "then_operations: element 0: set: expected_version: expected a whole number"),
                ('{"then_operations": [{"get": {}, "set": {}}]}', "get and set exclude each other"),
                ('{"compares": [{"data": "a", "data_base64": "YQ=="}]}', "exclude each other"),
                ('{"compares": [{"subject": "AGE"}]}', "expected one of EXISTS, VERSION"),
                ("[" * 100_000 + "]" * 100_000, "expected an object"),
                ("[" * 600_000, "not JSON"),
                ("[" * 600_001, "at most 600000 JSON values"),
                ('{"a": "\\"' + "[" * 600_001 + '"}', "no field 'a'"),
                ("sett /a 1", "line 1: 'sett' is not an operation")]:
            reply = self.call("POST", "/v1/transactions", body)
            self.assertEqual(reply.refusal, (400, "INVALID_ARGUMENT"))
            self.assertIn(fault, reply.json["message"])

    def test_a_watch_resumes_after_any_event(self):
        target = NODES + "/watched?watch&recursive"
        events = self.events(target)
        self.ok("POST", "/v1/transactions",
                'create /watched "a\\n\\nid: 1"\ncreate /watched/x\ncreate /watched/x/y')
        self.ok("DELETE", NODES + "/watched/x/y")
        seen = [events.next() for _ in range(4)]
        self.assertEqual([(data["kind"], data["path"]) for _, _, data in seen],
                         [("CREATED", "/watched"), ("CREATED", "/watched/x"),
                          ("CREATED", "/watched/x/y"), ("DELETED", "/watched/x/y")])
        self.assertEqual(seen[0][2]["data"], "a\n\nid: 1")
        for last in range(3):
            resumed = self.events(target + "&start_revision=1", {"Last-Event-ID": seen[last][1]})
            self.assertEqual([resumed.next() for _ in seen[last + 1:]], seen[last + 1:])
        some = self.events("/v1/watch?children=/watched/x&node=/watched&without_data"
                           "&start_revision=1")
        self.assertEqual([some.next()[2]["path"] for _ in range(2)], ["/watched", "/watched/x/y"])
        self.assertEqual(self.call("GET", target, headers={"Last-Event-ID": "1.x"}).status, 400)
        self.assertEqual(self.call("GET", "/v1/watch?node=a").refusal, (400, "INVALID_PATH"))

    def test_event_streams_have_a_limit_and_free_their_place(self):
        console = Console(self.pandod.environment())
        streams = [console.events(NODES + "/many?watch") for _ in range(400)]
        for stream in streams:
            self.addCleanup(stream.close)
        self.addCleanup(console.close)  # while they are open
        self.assertEqual(console.call("GET", NODES + "/many?watch").refusal, (503, "OVERLOADED"))
        console.ok("PUT", NODES + "/many")
        for stream in streams:
            self.assertEqual([stream.next()[0], stream.next()[0]], ["ready", "change"])
        streams[0].close()
        harness.wait_until(lambda: console.call("GET", "/v1/watch").status == 400, "a place")

    def test_search(self):
        self.ok("POST", "/v1/transactions",
                "create /find/Apple red -p\ncreate /find/pineapple yellow\ncreate /find/fig RED")

        def find(query):
            found = self.get("/v1/search/find?" + query)
            return [match["path"][6:] for match in found["matches"]], found["complete"]

        self.assertEqual(find("name=apple"), (["Apple", "pineapple"], True))
        self.assertEqual(find("data=red"), (["Apple", "fig"], True))
        self.assertEqual(find("name=apple&data=red&limit=1"), (["Apple"], True))
        self.assertEqual(find("name=apple&limit=1"), (["Apple"], False))
        self.assertEqual(self.call("GET", "/v1/search/find?name=a&limit=1001").status, 400)

    def test_search_unpacks_gzip_up_to_a_limit(self):
        for name, size in (("at", 16 << 20), ("beyond", (16 << 20) + 1)):
            self.ok("PUT", f"{NODES}/packed/{name}?parents", gzip.compress(b"end".rjust(size)))
        self.ok("PUT", NODES + "/packed/damaged", gzip.compress(b"the END")[:-4])
        found = self.get("/v1/search/packed?data=end")
        self.assertEqual([match["path"] for match in found["matches"]],
                         ["/packed/at", "/packed/damaged"])
        self.assertEqual(found["partly_searched"], 1)

    def lock(self, path):
        """Starts a client that queues for the lock, and keeps it."""
        return self.popen([harness.PANDO, "lock", path, "--", "cat"], stdin=subprocess.PIPE,
                          stderr=subprocess.DEVNULL, env=self.pandod.environment())

    def test_locks_and_their_queues(self):
        self.lock("/locks/own")
        self.lock("/locks/own")
        self.ok("POST", NODES + "/locks/kazoo/a__lock__?sequential&parents")
        harness.wait_until(lambda: self.get("/v1/queues/locks/own")["waiting"], "a queue")
        self.assertEqual(self.get("/v1/locks/locks")["locks"],
                         [{"path": "/locks/kazoo", "recipe": "ZOOKEEPER", "places_count": 1},
                          {"path": "/locks/own", "recipe": "PANDO", "places_count": 2}])

    def test_a_session_is_shown_and_ended(self):
        self.lock("/held")
        holder = harness.wait_until(lambda: self.get("/v1/queues/held").get("holder"), "a lock")
        session = f"/v1/sessions/{holder['session_id']}"
        shown = self.get(session)
        self.assertEqual(shown["places"], [holder["ownership_path"]])
        page = self.get(f"/v1/sessions?page_size=1&after={holder['session_id'] - 1}")
        self.assertEqual(page["sessions"], [shown["session"]])
        self.ok("DELETE", session)
        self.assertNotIn("holder", self.get("/v1/queues/held"))
        self.assertEqual(self.call("GET", session).refusal, (409, "SESSION_EXPIRED"))

    def test_the_heaviest_paths_are_shown(self):
        for _ in range(20):
            self.ok("PUT", NODES + "/heavy", "x" * 500_000)
        self.assertIn("/heavy", [one["name"] for one in self.get("/v1/heaviest")["paths_by_bytes"]])

    def test_history(self):
        first = self.ok("PUT", NODES + "/past", "one", basic("ann", "a")).json["revision"]
        self.ok("PUT", NODES + "/past", "two")
        self.ok("DELETE", NODES + "/past")
        entries = self.get(NODES + "/past?history")["entries"]
        self.assertEqual([entry["event"].get("data") for entry in entries], ["one", "two", None])
        self.assertEqual(entries[0]["author"]["identities"], "digest:ann")
        self.assertEqual(self.get(f"{NODES}/past?revision={first}"), b"one")
        self.assertEqual(self.call("GET", f"{NODES}/past?revision={first - 1}").status, 404)

    def test_a_namespace_admits_only_its_members(self):
        ann = basic("ann", "a")
        digest = self.get("/v1/whoami", ann)["identities"][-1]["id"]
        self.pandod.pando("namespace", "create", "/team", "--max-nodes", 2)
        self.pandod.pando("namespace", "grant", "/team", "digest:" + digest, "write")
        self.ok("PUT", NODES + "/team/a", "", ann)
        self.assertEqual(self.call("PUT", NODES + "/team/b", "", ann).refusal,
                         (507, "QUOTA_EXCEEDED"))
        for view in ("", "?watch", "?history"):
            self.assertEqual(self.call("GET", NODES + "/team/a" + view).status, 403, view)
        (space,) = self.get("/v1/namespaces", ann)["namespaces"]
        self.assertEqual((space["nodes"], space["limits"]["max_nodes"]), (2, 2))

    @harness.smoke
    def test_a_root_confines_requests_and_watches(self):
        self.ok("PUT", NODES + "/rooted")
        console = Console({**self.pandod.environment(),
                           "PANDO_ENDPOINTS": self.pandod.endpoint + "/rooted"})
        self.addCleanup(console.close)
        events = console.events(NODES + "?watch&recursive")
        self.addCleanup(events.close)
        self.ok("PUT", NODES + "/outside")
        console.ok("PUT", NODES + "/inside", "x")
        self.assertEqual(self.get(NODES + "/rooted/inside"), b"x")
        self.assertEqual([events.next()[0], events.next()[2]["path"]], ["ready", "/inside"])

    def test_too_large_bodies_are_refused(self):
        for size in ((1 << 20) + 1, 8 << 20, (8 << 20) + 1):
            reply = self.call("PUT", NODES + "/large", bytes(size))
            self.assertEqual(reply.refusal, (413, "TOO_LARGE"))
            self.assertEqual("at most 8MiB" in reply.json["message"], size > 8 << 20)
        chunks = (bytes(1 << 20) for _ in range(9))
        self.assertIn("at most 8MiB", self.call("PUT", NODES + "/large", chunks).json["message"])
        unsent = {"Content-Length": str(1 << 40), "Expect": "100-continue"}
        self.assertEqual(self.call("PUT", NODES + "/large", headers=unsent).status, 413)
        self.assertEqual(self.call("GET", NODES + "/large").status, 404)

    def test_bad_requests_name_their_fault(self):
        for method, target, fault in [
                ("DELETE", NODES + "/a?recursiv", "no parameter 'recursiv'; it takes recursive"),
                ("DELETE", NODES + "/a?recursive=no", "recursive must be true, false or empty"),
                ("GET", NODES + "/a?children&page_size=-1", "page_size must be a whole number"),
                ("GET", NODES + "?children&page_token=!", "page_token is not"),
                ("GET", NODES + "/a?stat&stat", "stat is given twice"),
                ("POST", NODES + "/a?container&ttl_ms=5", "exclude each other"),
                ("GET", "/v1/sessions/0xg", "not the id of a session"),
                ("PATCH", NODES + "/a", "takes DELETE, GET, HEAD, OPTIONS, POST, PUT"),
                ("GET", "/v1/nodesx", "there is nothing at")]:
            self.assertIn(fault, self.call(method, target).json["message"])

    def test_openapi_has_the_routes_and_their_parameters(self):
        self.assertEqual(self.get("/v1/openapi.json"), OPENAPI)
        for template, item in OPENAPI["paths"].items():
            path = re.sub("{.*}", "1", template)
            methods = sorted(method.upper() for method in item if method != "parameters")
            allowed = ", ".join(sorted([*methods, "OPTIONS", *["HEAD"] * ("GET" in methods)]))
            self.assertEqual(self.call("PATCH", path).headers["Allow"], allowed)
            self.assertEqual(self.ok("OPTIONS", path).headers["Allow"], allowed)
            for method in methods:
                described, taken = query_names(item[method.lower()]), set()
                for view in ("", *described):  # a flag may select other parameters
                    said = self.call(method, f"{path}?unknown&{view}").json["message"]
                    taken |= set(re.search("it takes (.*);", said)[1].split(", ")) - {"none"}
                self.assertEqual(taken, described, f"{method} {template}")


class Failover(harness.TestCase):
    @harness.smoke
    def test_requests_and_watches_outlive_each_server(self):
        ensemble = harness.Ensemble(self.folder)
        self.addCleanup(ensemble.close)
        leader = ensemble.start().leader()
        console = Console(ensemble.environment(first=leader))
        self.addCleanup(console.close)
        events = console.events(NODES + "/n?watch")
        self.addCleanup(events.close)
        self.assertEqual(events.next()[0], "ready")
        console.ok("PUT", NODES + "/n", "before")
        self.assertEqual(console.get("/v1/status")["leader_id"], leader.id)
        leader.kill()
        successor = ensemble.leader(other_than=leader)
        console.ok("PUT", NODES + "/n", "after")
        self.assertEqual([events.next()[2]["data"] for _ in range(2)], ["before", "after"])
        answers = {one["id"]: one["answers"] for one in console.get("/v1/status")["members"]}
        self.assertFalse(answers[leader.id])
        self.assertTrue(answers[successor.id])

    def test_it_follows_into_a_restored_ensemble(self):
        server = self.server().start()
        console = Console(server.environment())
        self.addCleanup(console.close)
        last = str(console.ok("PUT", NODES + "/n").json["revision"])
        server.pando("snapshot", "save", self.folder / "backup")
        lost = [console.ok("PUT", NODES + target, body).headers["ETag"]
                for target, body in (("/n", "lost"), ("/n?acl", {"acl": ["world:anyone:rwa"]}))]
        server.stop()
        again = self.server(data_dir=self.folder / "restored", ports=server.ports)
        again.pando("snapshot", "restore", self.folder / "backup", "--data-dir", again.data_dir)
        again.start()
        harness.wait_until(lambda: console.call("GET", NODES + "/n").status == 200, "a read")
        resumed = console.call("GET", NODES + "/n?watch",
                               headers={"Accept": "text/event-stream", "Last-Event-ID": last})
        self.assertEqual(resumed.refusal, (410, "COMPACTED"))
        # The versions are the same as before the restore, and the ETags must not be.
        writes = (("/n", "other"), ("/n?acl", {"acl": ["world:anyone:cdrwa"]}))
        for etag, (target, body) in zip(lost, writes, strict=True):
            console.ok("PUT", NODES + target, body)
            self.assertEqual(console.call("PUT", NODES + target, body, {"If-Match": etag}).status,
                             412)

    def test_without_a_leader_it_answers_only_about_the_servers(self):
        ensemble = harness.Ensemble(self.folder)
        self.addCleanup(ensemble.close)
        leader = ensemble.start().leader()
        console = Console(leader.environment(), "--timeout", "5s")
        self.addCleanup(console.close)
        ensemble.pando("create", "/n")
        for follower in ensemble.followers():
            follower.kill()
        self.assertIn(console.call("GET", NODES + "/n").status, (503, 504))
        harness.wait_until(lambda: console.call("GET", NODES + "/n").refusal == (503, "NO_LEADER"),
                           "the loss of the lead")
        for target in (NODES + "?children", "/v1/search?name=n", "/v1/sessions"):
            self.assertEqual(console.call("GET", target).refusal, (503, "NO_LEADER"), target)
        for target in ("/v1/status", "/v1/whoami", "/v1/heaviest"):
            console.get(target)

    def test_without_a_server_it_says_so(self):
        server = self.server().start()
        console = Console(server.environment(), "--timeout", "5s")
        self.addCleanup(console.close)
        events = console.events(NODES + "?watch")
        self.addCleanup(events.close)
        self.assertEqual(events.next()[0], "ready")
        server.kill()
        refused = console.call("PUT", NODES + "/n")
        self.assertEqual((refused.refusal, refused.json["metadata"]), ((503, "NO_SERVER"), {}))
        name, last, error = events.next()
        self.assertEqual((name, error["reason"], events.next()), ("end", "NO_SERVER", None))
        self.assertEqual(console.call("GET", NODES + "?watch").status, 503)
        # An EventSource would not try again after that status.
        again = console.events(NODES + "?watch",
                               {"Accept": "text/event-stream", "Last-Event-ID": last})
        self.addCleanup(again.close)
        self.assertEqual(again.next()[:2], ("end", last))
        server.start()
        harness.wait_until(lambda: console.call("PUT", NODES + "/n").status < 300, "a write")


if __name__ == "__main__":
    harness.main()
