"""Events come before data: every response's header covers the events of the caller's session."""

import threading

import harness
from harness import api
from harness.shared_server import ADMINISTRATORS, SUPER, identity

# The responses of these rpcs are the events, or their caller has no session that could have any.
EXEMPT = {"TreeService/Watch", "TreeService/WatchMany", "SessionService/Open",
          "SessionService/Close", "HoldService/Release"}
# These need more than a server with an empty tree. They respond as AddMember and Grant do.
LIKE_ANOTHER = {"ClusterService/PromoteMember", "ClusterService/TransferLeadership",
                "ClusterService/FinalizeMove", "ClusterService/RecoverQuorum",
                "ClusterService/FinishSuccessor",
                "ClusterService/UploadBackup", "ClusterService/Restore",
                "ClusterService/FollowSuccessor"}
NODE, QUEUE, SPACE = {"path": "/node"}, {"name": "/queue"}, {"path": "/space"}
# The requests are made in this order. A function gets the id of another session.
REQUESTS = {
    "TreeService/Create": NODE,
    "TreeService/Get": NODE,
    "TreeService/Set": NODE,
    "TreeService/List": NODE,
    "TreeService/Walk": NODE,
    "TreeService/GetAcl": NODE,
    "TreeService/SetAcl": {**NODE, "acl": [
        {"permissions": 31, "identity": {"scheme": "world", "id": "anyone"}}]},
    "TreeService/Transact": {"then_operations": [{"get": NODE}]},
    "TreeService/Pipeline": {"operations": [{"get": NODE}]},
    "TreeService/Sync": {},
    "TreeService/WhoAmI": {},
    "HistoryService/ListChanges": NODE,
    "HistoryService/GetAtRevision": lambda other: {"path": "/", "revision": other},
    "TreeService/Delete": NODE,
    "SessionService/KeepAlive": {},
    "SessionService/Attach": {},
    "SessionService/List": {},
    "LockService/Lock": QUEUE,
    "LockService/Describe": QUEUE,
    "LockService/Unlock": QUEUE,
    "ElectionService/Campaign": QUEUE,
    "ElectionService/Leader": QUEUE,
    "ElectionService/Observe": QUEUE,
    "ElectionService/Resign": QUEUE,
    "NamespaceService/CreateNamespace": SPACE,
    "NamespaceService/UpdateNamespace": {**SPACE, "limits": {"max_nodes": 9}},
    "NamespaceService/Grant": {
        **SPACE, "member": {"identity": identity("ann:a"), "role": "NAMESPACE_ROLE_READ"}},
    "NamespaceService/Revoke": {**SPACE, "identity": identity("ann:a")},
    "NamespaceService/ListNamespaces": {},
    "NamespaceService/DeleteNamespace": SPACE,
    "NamespaceService/GetRoot": {},
    "InspectionService/ListSessions": {},
    "InspectionService/GetSession": lambda other: {"session_id": other},
    "InspectionService/KillSession": lambda other: {"session_id": other},
    "InspectionService/ListWatches": NODE,
    "InspectionService/GetActivity": {},
    "ClusterService/Status": {},
    "ClusterService/ListMembers": {},
    "ClusterService/Snapshot": {},
    "ClusterService/Bootstrap": {},
    "ClusterService/Digest": {},
    "ClusterService/DescribeServer": {},
    "ClusterService/Withdraw": {"withdrawals": [{"identity": identity("bob:b")}]},
    "ClusterService/FinalizeUpgrade": {},
    "ClusterService/AddMember": lambda _: {
        "id": 9, "addresses": {"peer": f"127.0.0.1:{harness.hold_port()}"}},
    "ClusterService/RemoveMember": {"id": 9},
}
WATCHED = "/watched/value"


class StreamRevision(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.writer = api.Caller(self.server(*ADMINISTRATORS).start().ports[0], user=SUPER)
        self.writer.ask("TreeService/Create", path=WATCHED, create_parents=True)

    def watch(self, caller):
        self.stream = self.enterContext(caller.start("TreeService/Watch", targets=[
            {"path": WATCHED, "kind": "WATCH_KIND_NODE"}]))
        self.stream.call.open_window()
        self.assertIsNotNone(self.stream.read())
        return caller

    def make_event(self):
        revision = self.writer.ask("TreeService/Set", path=WATCHED)["header"]["revision"]
        # Reading answers the server's pings, without which it would close the watch's connection.
        self.stream.read()
        return revision

    def test_every_rpc_has_a_row(self):
        self.assertCountEqual([*REQUESTS, *EXEMPT, *LIKE_ANOTHER, "HoldService/Hold"], api.RPCS)

    @harness.smoke
    def test_every_response_covers_the_last_event(self):
        caller, other = self.watch(self.writer.with_session()), self.writer.with_session().session
        for method, request in REQUESTS.items():
            event = self.make_event()
            fields = request(other) if callable(request) else request
            with self.subTest(method), caller.start(method, **fields) as rpc:
                response = rpc.read()
                self.assertIsNotNone(response, response or rpc.finish())
                self.assertGreaterEqual(response["header"].get("stream_revision", 0), event)

    def test_a_hold_covers_the_events_of_its_own_session(self):
        with self.writer.start("HoldService/Hold", path="/queue") as hold:
            first = hold.read()
        token = first["resume_token"]
        self.watch(self.writer.but(session=int(first["ownership_path"].split("-")[1], 16),
                                   token=token[:16]))
        event = self.make_event()
        with self.writer.start("HoldService/Hold", path="/queue", resume_token=token) as hold:
            self.assertEqual(hold.read()["header"].get("stream_revision"), event)

    def test_a_walk_covers_what_it_shows_while_the_node_changes(self):
        caller = self.watch(self.writer.with_session())
        # The second walk is too large for one turn, so a scan of the store reads it later.
        self.writer.ask("TreeService/Transact", then_operations=[
            {"create": {"path": f"/watched/wide-{number}"}} for number in range(1100)])
        over = threading.Event()

        def write():
            while not over.is_set():
                self.make_event()

        thread = threading.Thread(target=write)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(over.set)
        for path, count in ((WATCHED, 200), ("/watched", 10)):
            for _ in range(count):
                first = caller.call("TreeService/Walk", path=path).responses[0]
                [node] = [entry for entry in first["entries"] if entry["path"] == WATCHED]
                if node["stat"].get("version"):
                    self.assertGreaterEqual(first["header"].get("stream_revision", 0),
                                            node["stat"]["modify_revision"])


if __name__ == "__main__":
    harness.main()
