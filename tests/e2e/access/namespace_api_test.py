"""Namespaces and inspection through the gRPC API: what members, outsiders and operators get."""

import harness
from harness import api, zookeeper_client
from harness.shared_server import SharedServerTest, digest, identity

DENIED = "PERMISSION_DENIED"
OPEN_ACL = [{"permissions": 31, "identity": {"scheme": "world", "id": "anyone"}}]


def target(path, kind="SUBTREE"):
    return {"path": path, "kind": f"WATCH_KIND_{kind}", "with_data": True}


def writes(path):
    """The operations that a transaction and a Pipeline have in common."""
    return [{"create": {"path": f"{path}/new"}}, {"set": {"path": path}},
            {"delete": {"path": path, "recursive": True}}, {"get": {"path": path}},
            {"set_acl": {"path": path, "acl": OPEN_ACL}}]


def watches(path):
    return [{"targets": [target(path, kind)], **start} for kind in ("NODE", "CHILDREN", "SUBTREE")
            for start in ({}, {"start_revision": 1}, {"send_initial": True})]


def releases(path):
    return [{"name": path}, {"name": path, "claim_id": 7}, {"ownership_path": path}]


def on_path(path):
    return [{"path": path}]


def on_name(path):
    return [{"name": path}]


# For each rpc that can name a node: the requests with which an outsider tries a path.
ATTEMPTS = {
    "TreeService/Create": lambda path: [
        {"path": path}, {"path": path, "if_not_exists": True},
        {"path": f"{path}/", "sequential": True},
        {"path": f"{path}/a/b", "create_parents": True, "kind": "NODE_KIND_EPHEMERAL"}],
    "TreeService/Get": lambda path: [{"path": path}, {"path": path, "without_data": True}],
    "TreeService/Set": lambda path: [{"path": path}, {"path": path, "expected_version": 7}],
    "TreeService/Delete": lambda path: [{"path": path}, {"path": path, "recursive": True}],
    "TreeService/List": on_path,
    "TreeService/Walk": on_path,
    "TreeService/GetAcl": on_path,
    "TreeService/SetAcl": lambda path: [{"path": path, "acl": OPEN_ACL, "recursive": True}],
    "TreeService/Transact": lambda path: [
        {"compares": [{"path": path, "subject": "COMPARE_SUBJECT_EXISTS",
                       "relation": "COMPARE_RELATION_EQUAL", "number": 1}]},
        *({"then_operations": [operation]} for operation in (
            *writes(path), {"check": {"path": path}}, {"import_stat": {"path": path}}))],
    "TreeService/Watch": watches,
    "TreeService/WatchMany": lambda path: [{"add": [{"watch_id": 1, **watch}]}
                                           for watch in watches(path)],
    "TreeService/Pipeline": lambda path: [{"operations": [operation]} for operation in (
        *writes(path), {"list": {"path": path}}, {"get_acl": {"path": path}},
        {"transact": {"then_operations": [{"check": {"path": path}}]}})],
    "LockService/Lock": lambda path: [{"name": path}, {"name": path, "claim_id": 7}],
    "LockService/Unlock": releases,
    "LockService/Describe": on_name,
    "ElectionService/Campaign": on_name,
    "ElectionService/Resign": releases,
    "ElectionService/Leader": on_name,
    "ElectionService/Observe": on_name,
    "HoldService/Hold": lambda path: [{"path": path}, {"path": path, "kind": "HOLD_KIND_NODE"}],
    "HistoryService/ListChanges": lambda path: [{"path": path}, {"path": path, "recursive": True}],
    "HistoryService/GetAtRevision": lambda path: [{"path": path, "revision": 5}],
    "InspectionService/ListWatches": on_path,
}
# Rpcs that name a namespace, whose path is no secret.
ON_NAMESPACE = {
    "NamespaceService/CreateNamespace": {},
    "NamespaceService/UpdateNamespace": {"limits": {"max_nodes": 1}},
    "NamespaceService/DeleteNamespace": {"keep_nodes": True},
    "NamespaceService/ListNamespaces": {},
    "NamespaceService/Grant": {
        "member": {"identity": identity("eve:e"), "role": "NAMESPACE_ROLE_ADMIN"}},
    "NamespaceService/Revoke": {"identity": identity("ann:a")},
}
# Rpcs that name a session, or the whole ensemble.
FOR_ADMINISTRATORS = {
    "SessionService/List", "InspectionService/ListSessions", "InspectionService/GetSession",
    "InspectionService/KillSession", "InspectionService/GetActivity", "ClusterService/Status",
    "ClusterService/ListMembers", "ClusterService/AddMember", "ClusterService/PromoteMember",
    "ClusterService/RemoveMember", "ClusterService/TransferLeadership", "ClusterService/Snapshot",
    "ClusterService/Digest", "ClusterService/FinalizeMove", "ClusterService/Bootstrap",
    "ClusterService/RecoverQuorum", "ClusterService/FinalizeUpgrade",
    "ClusterService/FinishSuccessor",
    "ClusterService/UploadBackup", "ClusterService/Restore", "ClusterService/FollowSuccessor",
    "ClusterService/DescribeServer", "ClusterService/Withdraw",
}
# Rpcs that are only about their caller.
WITHOUT_NODES = {
    "TreeService/Sync", "TreeService/WhoAmI", "NamespaceService/GetRoot", "SessionService/Open",
    "SessionService/KeepAlive", "SessionService/Attach", "SessionService/Close",
    "HoldService/Release",
}


def refusal(outcome):
    """Returns the error of a call, or of the one operation or watch of its stream."""
    inner = [entry for response in outcome.responses
             for entry in response.get("results", []) + response.get("ended", [])]
    if outcome.reason != "OK" or len(inner) != 1 or "error" not in inner[0]:
        return outcome
    error = inner[0]["error"]
    shown = [{key: value} for response in outcome.responses for key, value in response.items()
             if key not in ("header", "results", "ended", "progress_revision")]
    return api.Outcome(shown, error["reason"].removeprefix("REASON_"), error["message"],
                       error["metadata"])


def paths(entries):
    return [entry["path"] for entry in entries]


@harness.smoke
class Outsiders(SharedServerTest):
    def state(self, path):
        nodes = self.super.ask("TreeService/Walk", path=path, with_acl=True)["entries"]
        return nodes, self.operator.ask("NamespaceService/ListNamespaces", path=path)["namespaces"]

    def test_every_rpc_has_a_row(self):
        rows = [*ATTEMPTS, *ON_NAMESPACE, *FOR_ADMINISTRATORS, *WITHOUT_NODES]
        self.assertCountEqual(rows, api.RPCS)

    def test_no_rpc_shows_or_changes_anything(self):
        ann = self.namespace("/closed", "ann:a").with_session()
        ann.ask("TreeService/Create", path="/closed/there", data=b"secret", acl=OPEN_ACL)
        ann.ask("LockService/Lock", name="/closed/there")
        eve = self.namespace("/elsewhere", "eve:e").with_session()
        before = self.state("/closed")
        for method, attempts in ATTEMPTS.items():
            for there, missing in zip(attempts("/closed/there"), attempts("/closed/missing"),
                                      strict=True):
                with self.subTest(method=method, request=there):
                    answer = refusal(eve.call(method, **there))
                    self.assertEqual((answer.reason, answer.responses), (DENIED, []))
                    self.assertEqual(refusal(eve.call(method, **missing)), answer)
        for method, fields in ON_NAMESPACE.items():
            self.assertEqual(eve.call(method, path="/closed", **fields).reason, DENIED, method)
        for method in FOR_ADMINISTRATORS:
            self.assertEqual(eve.call(method).reason, DENIED, method)
        rooted = eve.but(root="/closed", session=0, token=b"")
        self.assertEqual(rooted.call("SessionService/Open").reason, DENIED)
        self.assertEqual(paths(eve.ask("NamespaceService/ListNamespaces")["namespaces"]),
                         ["/elsewhere"])
        self.assertEqual(self.state("/closed"), before)

    def test_nothing_shows_from_above(self):
        ann = self.namespace("/above/inner", "amy:a")
        first = ann.ask("TreeService/Create", path="/above/inner/secret",
                        data=b"secret")["header"]["revision"]
        watch = {"targets": [target("/above")], "start_revision": first}
        with (self.nobody.start("TreeService/Watch", **watch) as one,
              self.nobody.start("TreeService/WatchMany", add=[{"watch_id": 1, **watch}]) as many):
            one.read()
            many.read_until("started")
            ann.ask("TreeService/Set", path="/above/inner/secret")
            self.nobody.ask("TreeService/Create", path="/above/open")
            for rpc in (one, many):
                self.assertEqual(paths(rpc.read_until("events")), ["/above/open"])
        with self.nobody.start("TreeService/Watch", targets=[target("/above")],
                               send_initial=True) as initial:
            shown = [initial.read_until("initial_nodes"),
                     self.nobody.ask("TreeService/Walk", path="/above"),
                     self.nobody.ask("HistoryService/ListChanges", path="/above", recursive=True)]
        for answer in shown:
            self.assertIn("/above/open", str(answer))
            self.assertNotIn("secret", str(answer))

    def test_revoke_ends_waiting_calls_and_frees_their_places(self):
        holder = self.namespace("/queues", "hal:h").with_session()
        leaver = self.grant("/queues", "lea:l", "WRITE").with_session()
        place = holder.ask("LockService/Lock", name="/queues/lock")["ownership_path"]
        holder.ask("ElectionService/Campaign", name="/queues/vote")
        calls = [self.enterContext(leaver.start(method, **fields)) for method, fields in (
            ("ElectionService/Observe", {"name": "/queues/vote"}),
            ("TreeService/Watch", {"targets": [target("/queues")]}),
            ("LockService/Lock", {"name": "/queues/lock"}),
            ("LockService/Lock", {"name": "/queues/lock", "claim_id": 7}),
            ("ElectionService/Campaign", {"name": "/queues/vote"}))]
        calls[0].read_until("leader")
        calls[1].read()
        self.wait_for_places("/queues/lock", 3)
        self.wait_for_places("/queues/vote", 2)

        self.operator.ask("NamespaceService/Revoke", path="/queues", identity=identity("lea:l"))
        self.assertEqual([call.finish().reason for call in calls], [DENIED] * len(calls))
        self.wait_for_places("/queues/lock", 1)
        self.wait_for_places("/queues/vote", 1)
        self.assertEqual(holder.ask("LockService/Describe", name="/queues/lock")["holder"]
                         ["ownership_path"], place)

    def test_a_waiter_that_may_only_read_leaves_the_queue_at_its_turn(self):
        holder = self.namespace("/lowered", "hal:h").with_session()
        waiter = self.grant("/lowered", "lea:l", "WRITE").with_session()
        place = holder.ask("LockService/Lock", name="/lowered/lock")["ownership_path"]
        call = self.enterContext(waiter.start("LockService/Lock", name="/lowered/lock"))
        self.wait_for_places("/lowered/lock", 2)
        harness.wait_until(lambda: self.operator.ask("InspectionService/ListWatches", path=place)
                           .get("total"), "the waiter's watch")
        self.grant("/lowered", "lea:l", "READ")
        holder.ask("LockService/Unlock", ownership_path=place)
        self.assertEqual(call.finish().reason, DENIED)
        self.wait_for_places("/lowered/lock", 0)


class Operators(SharedServerTest):
    def show(self, caller, path):
        return caller.ask("NamespaceService/ListNamespaces", path=path)["namespaces"][0]

    def test_limits_and_members(self):
        limits = {"max_nodes": 11, "max_bytes": 12, "max_sessions": 13, "max_watches": 14,
                  "writes_per_second": 1500, "write_bytes_per_second": 1600}
        writer = self.namespace("/shop", "wes:w", **limits)
        admin = self.grant("/shop", "ada:a", "ADMIN")
        self.assertEqual(self.show(writer, "/shop")["limits"], limits)
        self.operator.ask("NamespaceService/UpdateNamespace", path="/shop",
                          limits={"max_nodes": 0, "max_bytes": 99})
        del limits["max_nodes"]
        self.assertEqual(self.show(writer, "/shop")["limits"], limits | {"max_bytes": 99})
        self.assertEqual(admin.call("NamespaceService/UpdateNamespace", path="/shop").reason,
                         DENIED)

        reader = {"identity": identity("rob:r"), "role": "NAMESPACE_ROLE_READ"}
        self.assertEqual(writer.call("NamespaceService/Grant", path="/shop", member=reader).reason,
                         DENIED)
        admin.ask("NamespaceService/Grant", path="/shop", member=reader)
        self.assertIn(reader, self.show(admin, "/shop")["members"])
        self.assertNotIn("members", self.show(writer, "/shop"))
        self.assertIn("rob", self.audit_log.read_text())
        self.assertNotIn(digest("rob:r"), self.audit_log.read_text())

        self.operator.ask("NamespaceService/DeleteNamespace", path="/shop")
        self.assertEqual(self.nobody.call("TreeService/Get", path="/shop").reason, "NO_NODE")

    def test_locks_outlive_a_change_of_password(self):
        old = self.namespace("/rotated", "app:old").with_session()
        place = old.ask("LockService/Lock", name="/rotated/locks/a")["ownership_path"]
        new = self.grant("/rotated", "app:new", "WRITE")
        self.operator.ask("NamespaceService/Revoke", path="/rotated", identity=identity(old.user))
        old.but(user=new.user).ask("LockService/Unlock", ownership_path=place)
        new = new.with_session()
        for name in ("/rotated/locks/a", "/rotated/locks/b"):
            new.ask("LockService/Lock", name=name)

    def test_bad_requests_name_their_cause(self):
        for method, fields, cause in (
            ("NamespaceService/UpdateNamespace", {"path": "/a", "limits": {"max_bytes": -1}},
             "max_bytes is negative"),
            ("NamespaceService/Grant", {"path": "/a"}, "member.role"),
            ("NamespaceService/CreateNamespace", {"path": "a"}, "must start with '/'"),
            ("InspectionService/KillSession", {}, "session_id is missing"),
            ("InspectionService/ListSessions", {"page_size": -1}, "page_size is negative"),
        ):
            self.assertIn(cause, self.operator.call(method, **fields).message)

    def test_session_is_shown_and_killed(self):
        ann = self.namespace("/jobs", "ann:a").but(root="/jobs", name="cron à").with_session()
        ann.ask("TreeService/Create", path="/alive", kind="NODE_KIND_EPHEMERAL")
        place = "/jobs" + ann.ask("LockService/Lock", name="/lock")["ownership_path"]

        shown = self.operator.ask("InspectionService/GetSession", session_id=ann.session)
        self.assertEqual((shown["ephemerals"], shown["places"]), (["/jobs/alive", place], [place]))
        self.assertEqual(shown["session"], {
            "session_id": ann.session, "timeout_ms": 600_000, "name": "cron à",
            "protocol": "CLIENT_PROTOCOL_GRPC", "address": "127.0.0.1", "server_id": 1,
            "identities": [{"scheme": "digest", "id": "ann"}], "namespaces": ["/jobs"],
            "opened_ms": shown["session"]["opened_ms"], "ephemerals_count": 2})
        page = self.operator.ask("InspectionService/ListSessions", page_size=1,
                                 after_session_id=ann.session - 1)
        self.assertEqual(page["sessions"], [shown["session"]])

        self.operator.ask("InspectionService/KillSession", session_id=ann.session)
        self.assertEqual(self.super.call("TreeService/Get", path="/jobs/alive").reason, "NO_NODE")
        for method in ("InspectionService/KillSession", "InspectionService/GetSession"):
            for unknown in (ann.session, 1 << 40, -5):
                self.assertEqual(self.operator.call(method, session_id=unknown).reason,
                                 "SESSION_EXPIRED")

    def test_watches_of_both_ports_are_shown(self):
        self.nobody.ask("TreeService/Create", path="/watched", data=b"x")
        bob = self.nobody.but(user="bob:b").with_session()
        self.enterContext(bob.start("TreeService/Watch", targets=[target("/watched")])).read()
        other = zookeeper_client.Client(self.server)
        self.addCleanup(other.close)
        session = other.connect()[1]
        other.get("/watched", watch=True)

        shown = self.operator.ask("InspectionService/ListWatches", path="/watched")
        self.assertEqual(shown["total"], 2)
        self.assertCountEqual(
            [(watch["protocol"], watch["session_id"], watch["address"], watch.get("identities"))
             for watch in shown["watches"]],
            [("CLIENT_PROTOCOL_GRPC", bob.session, "127.0.0.1",
              [{"scheme": "digest", "id": "bob"}]),
             ("CLIENT_PROTOCOL_ZOOKEEPER", session, "127.0.0.1", None)])
        active = self.operator.ask("InspectionService/GetActivity")["sessions"]
        counts = {row["session_id"]: row.get("watches") for row in active}
        self.assertEqual((counts[bob.session], counts[session]), (1, 1))


if __name__ == "__main__":
    harness.main()
