"""Lists, watches and reads with default settings give the right answer or an error."""

import itertools

import harness
from harness import api
from harness.shared_server import SUPER, SharedServerTest, identity

ANN = "ann:secret"
ONLY_ANN = [{"permissions": 31, "identity": identity(ANN)}]


def pages(callers, between, **fields):
    """Lists from the callers by turns, and calls `between` after each page."""
    token = b""
    for caller in itertools.cycle(callers):
        page = caller.ask("TreeService/List", page_token=token, **fields)
        yield page
        between()
        if not (token := page.get("next_page_token")):
            return


class Ensembles(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.ensemble = harness.Ensemble(self.folder).start()
        self.addCleanup(self.ensemble.close)
        self.servers = [self.ensemble.leader(), *self.ensemble.followers()]
        self.callers = [api.Caller(server.ports[0]) for server in self.servers]

    @harness.smoke
    def test_pages_from_all_servers_are_the_state_at_the_first(self):
        writer = self.callers[0]
        writer.ask("TreeService/Transact", then_operations=[
            {"create": {"path": f"/list/{name}", "data": b"old", "create_parents": True}}
            for name in ("a-job", "k", "l", "m", "n")])
        places = itertools.cycle([("a-job", "z-job"), ("z-job", "a-job")])

        def change():
            old, new = next(places)
            writer.ask("TreeService/Transact", then_operations=[
                {"delete": {"path": f"/list/{old}"}}, {"create": {"path": f"/list/{new}"}},
                {"set": {"path": "/list/n", "data": new.encode()}},
                {"create": {"path": "/list/m/", "sequential": True}}])

        for details in ({}, {"with_stat": True, "with_data": True}):
            whole = writer.ask("TreeService/List", path="/list", **details)
            parts = list(pages(self.callers, change, path="/list", page_size=2, **details))
            self.assertEqual([one for part in parts for one in part["entries"]], whole["entries"])
            self.assertEqual([part["stat"] for part in parts], [whole["stat"]] * 3)

    @harness.smoke
    def test_a_server_that_is_cut_off_answers_only_who_asks_for_an_old_state(self):
        alone = self.callers[0]
        alone.ask("TreeService/Create", path="/primary", data=b"db1")
        for server in self.servers[1:]:
            server.kill()
        harness.wait_until(
            lambda: alone.call("TreeService/Get", path="/primary").reason == "NO_LEADER",
            "a refusal")
        old = {"consistency": "CONSISTENCY_LOCAL"}
        for method, fields in (("TreeService/Get", {"path": "/primary"}),
                               ("TreeService/List", {"path": "/"}),
                               ("TreeService/Walk", {"path": "/"}),
                               ("TreeService/GetAcl", {"path": "/"}),
                               ("HistoryService/ListChanges", {"path": "/primary"}),
                               ("ClusterService/Snapshot", {}),
                               ("LockService/Describe", {"name": "/lock"}),
                               ("ElectionService/Leader", {"name": "/election"})):
            self.assertEqual(alone.call(method, **fields).reason, "NO_LEADER", method)
            self.assertEqual(alone.call(method, header=old, **fields).reason, "OK", method)
        watch = alone.call("TreeService/Watch", send_initial=True,
                           targets=[{"path": "/primary", "kind": "WATCH_KIND_NODE"}])
        self.assertEqual((watch.reason, watch.responses), ("NO_LEADER", []))
        self.assertEqual(alone.call("TreeService/WhoAmI").reason, "OK")


class OneServer(SharedServerTest):
    def watch(self, caller, path, kind):
        call = self.enterContext(caller.start(
            "TreeService/Watch", targets=[{"path": path, "kind": f"WATCH_KIND_{kind}"}]))
        self.assertIsNotNone(call.read())
        return call

    @harness.smoke
    def test_a_watch_of_an_unreadable_node_is_refused(self):
        self.nobody.ask("TreeService/Create", path="/closed", acl=ONLY_ANN)
        for kind in ("NODE", "CHILDREN", "SUBTREE"):
            with self.nobody.start("TreeService/Watch", targets=[
                    {"path": "/closed", "kind": f"WATCH_KIND_{kind}"}]) as call:
                self.assertIsNone(call.read(), kind)
                outcome = call.finish()
            self.assertEqual((outcome.reason, outcome.metadata["path"]),
                             ("PERMISSION_DENIED", "/closed"))

    def test_the_data_of_an_unreadable_child_is_an_error(self):
        def children(with_data, **fields):
            target = {"path": "/mixed", "kind": "WATCH_KIND_CHILDREN", "with_data": with_data}
            return self.enterContext(
                self.nobody.start("TreeService/Watch", targets=[target], **fields))

        self.nobody.ask("TreeService/Create", path="/mixed/a", data=b"open", create_parents=True)
        with_data, names = children(True), children(False)
        for call in (with_data, names):
            self.assertIsNotNone(call.read())
        self.nobody.ask("TreeService/Create", path="/mixed/b", data=b"secret", acl=ONLY_ANN)
        event = names.read_until("events")[0]
        self.assertEqual((event["path"], event.get("stat")), ("/mixed/b", None))
        initial = children(False, send_initial=True).read_until("initial_nodes")
        self.assertEqual(["stat" in node for node in initial], [True, False])

        first = self.nobody.ask("TreeService/List", path="/mixed", with_data=True, page_size=1)
        for outcome in (
                self.nobody.call("TreeService/List", path="/mixed", with_data=True),
                self.nobody.call("TreeService/List", path="/mixed", with_data=True,
                                 page_token=first["next_page_token"]),
                with_data.finish(), children(True, send_initial=True).finish()):
            self.assertEqual((outcome.reason, outcome.metadata.get("path")),
                             ("PERMISSION_DENIED", "/mixed/b"))
        listed = self.nobody.ask("TreeService/List", path="/mixed", with_stat=True)["entries"]
        self.assertEqual(["stat" in entry for entry in listed], [True, False])

    def test_a_watch_ends_when_an_acl_hides_one_of_its_nodes(self):
        self.nobody.ask("TreeService/Create", path="/app/config/db", create_parents=True)
        in_root = self.nobody.but(root="/app")
        call = self.watch(in_root, "/config", "SUBTREE")
        self.nobody.ask("TreeService/SetAcl", path="/app/config/db", acl=ONLY_ANN)
        outcome = call.finish()
        self.assertEqual((outcome.reason, outcome.metadata["path"]),
                         ("PERMISSION_DENIED", "/config/db"))
        self.watch(in_root, "/config", "SUBTREE")

    def test_a_watch_above_a_namespace_ends_when_its_role_ends_or_begins(self):
        self.nobody.ask("TreeService/Create", path="/teams")
        ann = self.namespace("/teams/a", ANN)
        of_ann, of_outsider = (self.watch(one, "/teams", "SUBTREE") for one in (ann, self.nobody))
        self.operator.ask("NamespaceService/Revoke", path="/teams/a", identity=identity(ANN))
        self.assertEqual(of_ann.finish().reason, "PERMISSION_DENIED")
        of_ann = self.watch(ann, "/teams", "SUBTREE")
        self.grant("/teams/a", ANN, "READ")
        self.assertEqual(of_ann.finish().reason, "COMPACTED")
        self.namespace("/teams/b", ANN)
        self.nobody.ask("TreeService/Create", path="/teams/open")
        self.assertEqual(of_outsider.read_until("events")[0]["path"], "/teams/open")

    def test_a_hidden_leader_is_not_replaced_by_the_next_candidate(self):
        leader = self.nobody.with_session().ask("ElectionService/Campaign", name="/hidden")
        self.super.ask("TreeService/SetAcl", path=leader["ownership_path"], acl=ONLY_ANN)
        for method in ("ElectionService/Leader", "ElectionService/Observe", "LockService/Describe"):
            with self.nobody.start(method, name="/hidden") as call:
                self.assertIsNone(call.read(), method)
                self.assertEqual(call.finish().reason, "PERMISSION_DENIED")

    def test_pages_of_sessions_are_those_of_the_first_page_or_fail(self):
        for method in "SessionService/List", "InspectionService/ListSessions":
            last = [self.nobody.with_session() for _ in range(3)][-1]
            whole = self.super.ask(method)["sessions"]
            first = self.super.ask(method, page_size=1)
            self.nobody.with_session()
            rest = {"page_token": first["next_page_token"]}
            self.assertEqual(first["sessions"] + self.super.ask(method, **rest)["sessions"], whole)
            last.ask("SessionService/Close")
            self.assertEqual(self.super.call(method, **rest).reason, "COMPACTED")


class ManyNamespaces(SharedServerTest):
    def test_pages_are_those_of_the_first_page_or_fail(self):
        members = [{"identity": {"scheme": "sasl", "id": f"{number:0110}"},
                    "role": "NAMESPACE_ROLE_READ"} for number in range(128)]
        paths = [f"/{number:03}" for number in range(160)]
        for path in paths:
            self.super.ask("NamespaceService/CreateNamespace", path=path, members=members)
        method = "NamespaceService/ListNamespaces"
        first = self.super.ask(method)
        rest = {"after": first["namespaces"][-1]["path"], "page_token": first["next_page_token"]}
        self.super.ask("TreeService/Create", path=f"{paths[-1]}/usage")
        listed = first["namespaces"] + self.super.ask(method, **rest)["namespaces"]
        self.assertEqual([one["path"] for one in listed], paths)
        self.super.ask("NamespaceService/Revoke", path=paths[-1], identity=members[0]["identity"])
        self.assertEqual(self.super.call(method, **rest).reason, "COMPACTED")
        shown = self.server.pando("--auth=digest:" + SUPER, "-o", "raw", "namespace", "ls").stdout
        self.assertEqual([line.split()[0] for line in shown.splitlines()], paths)


if __name__ == "__main__":
    harness.main()
