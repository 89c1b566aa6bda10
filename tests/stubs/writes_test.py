"""What the protos say about the order and the retries of writes to nodes and namespaces."""

from generated import outcome, rpcs_that_say
from quiet_ensemble import QuietTest

from harness.shared_server import identity

OPEN = [{"permissions": 31, "identity": {"scheme": "world", "id": "anyone"}}]


class Writes(QuietTest):
    def test_retry_with_a_request_id_gets_the_first_response_on_any_server(self):
        node = {"path": f"{self.path}/node"}
        writes = {"Tree.Create": node,
                  "Tree.Set": {**node, "expected_version": 0},
                  "Tree.SetAcl": {**node, "acl": OPEN, "expected_acl_version": 0},
                  "Tree.Transact": {"then_operations": [{"set": {**node, "expected_version": 1}}]},
                  "Tree.Delete": {**node, "expected_version": 2}}
        self.assertEqual(set(writes), rpcs_that_say("safe with a session and a request id"))
        clients = self.open_session()
        for request_id, (rpc, fields) in enumerate(writes.items(), 1):
            def start(client, rpc=rpc, fields=fields, request_id=request_id):
                return client.start(rpc, header={"request_id": request_id}, **fields)

            # Three attempts are in flight together, and three more come after their responses.
            responses = [call.result() for call in list(map(start, clients))]
            responses += [start(client).result() for client in clients]
            for response in responses:
                response.header.ClearField("server_id")
            self.assertEqual(responses, [responses[0]] * 6, rpc)

    def test_retry_without_a_request_id_is_another_write(self):
        first, second, _ = self.open_session()
        for client in (first, second):
            client.ask("Tree.Create", path=f"{self.path}/", sequential=True)
            client.ask("Tree.Set", path=self.path)
            client.ask("Tree.SetAcl", path=self.path, acl=OPEN)
            client.ask("Tree.Transact", then_operations=[{"set": {"path": self.path}}])
        stat = self.get().stat
        self.assertEqual((stat.children_count, stat.version, stat.acl_version), (2, 4, 2))
        node = {"path": f"{self.path}/node"}
        for rpc, fields, reason in (
                ("Tree.Create", node, "NODE_EXISTS"),
                ("Tree.Set", {**node, "expected_version": 0}, "BAD_VERSION"),
                ("Tree.SetAcl", {**node, "acl": OPEN, "expected_acl_version": 0}, "BAD_VERSION"),
                ("Tree.Delete", node, "NO_NODE")):
            self.assertEqual([one.outcome(rpc, **fields) for one in (first, second)],
                             ["OK", reason])

    def test_retry_of_a_transaction_has_the_data_of_its_reads(self):
        first, second = (
            client.ask("Tree.Transact", header={"request_id": 1}, then_operations=[
                {"set": {"path": self.path, "data": b"new"}}, {"get": {"path": self.path}}])
            for client in self.open_session()[:2])
        self.assertEqual(first.results[1].get.data, b"new")
        self.assertEqual(second.results, first.results)

    def test_retry_of_a_transaction_that_has_read_too_much_fails(self):
        self.assertEqual([
            client.outcome("Tree.Transact", header={"request_id": 1}, then_operations=[
                {"set": {"path": self.path, "data": bytes(300_000)}}, {"get": {"path": self.path}}])
            for client in self.open_session()[:2]], ["OK", "RESPONSE_LOST"])
        self.assertEqual(self.get().stat.version, 1)

    def test_request_id_is_refused_for_another_request_and_once_it_is_discarded(self):
        client = self.open_session()[1]

        def write(data=b"", **header):
            return client.outcome("Tree.Set", path=self.path, data=data, header=header)

        self.assertEqual([write(request_id=1), write(b"other", request_id=1),
                          write(request_id=2, first_outstanding_request_id=2), write(request_id=1)],
                         ["OK", "INVALID_ARGUMENT", "OK", "INVALID_ARGUMENT"])
        self.assertEqual(self.get().stat.version, 2)

    def test_write_sees_every_write_that_any_server_has_acknowledged(self):
        revisions = [one.ask("Tree.Set", path=self.path, expected_version=version).header.revision
                     for version, one in enumerate(self.clients * 5)]
        self.assert_ascending(revisions)

    def test_concurrent_writes_have_one_order(self):
        calls = [client.start("Tree.Set", path=self.path) for client in self.clients * 10]
        responses = sorted((call.result() for call in calls), key=lambda one: one.header.revision)
        self.assertEqual([one.stat.version for one in responses], list(range(1, 31)))

    def test_retries_of_changes_of_a_namespace_ignore_the_request_id(self):
        first, second, _ = self.open_session()
        ann = identity("ann:a")
        for rpc, fields, reason in (
                ("Namespace.CreateNamespace", {}, "NODE_EXISTS"),
                ("Namespace.UpdateNamespace", {"limits": {"max_nodes": 9}}, "OK"),
                ("Namespace.Grant", {"member": {"identity": ann, "role": "NAMESPACE_ROLE_READ"}},
                 "OK"),
                ("Namespace.Revoke", {"identity": ann}, "INVALID_ARGUMENT"),
                ("Namespace.DeleteNamespace", {}, "NO_NODE")):
            self.assertEqual([one.outcome(rpc, path=f"{self.path}/space",
                                          header={"request_id": 1}, **fields)
                              for one in (first, second)], ["OK", reason], rpc)

    def test_revoke_ends_the_members_watch(self):
        space, ann = f"{self.path}/space", identity("ann:a")
        self.leader.ask("Namespace.CreateNamespace", path=space,
                        members=[{"identity": ann, "role": "NAMESPACE_ROLE_READ"}])
        self.settle()
        call = self.follower.as_user("ann:a").start(
            "Tree.Watch", targets=[{"path": space, "kind": "WATCH_KIND_NODE"}])
        next(call)
        self.leader.ask("Namespace.Revoke", path=space, identity=ann)
        self.assertEqual(outcome(call), "PERMISSION_DENIED")
