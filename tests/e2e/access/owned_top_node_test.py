"""Namespaces whose members create and delete the top node, below a closed root."""

import contextlib
import json
import struct

import harness
from compat.random_writes import multi
from harness import shared_server
from harness import zookeeper_client as zk

MEMBER = "shop:secret"
CREATED, DELETED, CHILDREN_CHANGED = 1, 2, 4
NODE_EXISTS = -110


class OwnedTopNode(shared_server.SharedServerTest):
    def setUp(self):
        self.pando(shared_server.SUPER, "acl", "set", "/", "world:anyone:r")

    def pando(self, user, *words, **run):
        return self.server.pando(f"--auth=digest:{user}", *words, **run).stdout

    def owned(self, path):
        self.operator.ask("NamespaceService/CreateNamespace", path=path, members_own_top_node=True)
        return self.grant(path, MEMBER, "WRITE")

    def client(self, user=MEMBER):
        client = self.enterContext(contextlib.closing(zk.Client(self.server)))
        client.connect()
        client.add_auth("digest", user)
        return client

    def assert_fails(self, code, call, *words, **more):
        with self.assertRaises(zk.Failed) as raised:
            call(*words, **more)
        self.assertEqual(raised.exception.code, code)

    def test_a_member_watches_creates_and_deletes_it_and_others_see_only_its_name(self):
        for parent, top in ("/", "/helix"), ("/apps", "/apps/helix"):
            self.owned(top)
            member, outsider = self.client(), self.client("other:one")
            for _ in range(2):
                self.assert_fails(zk.NO_NODE, member.call, zk.EXISTS, zk.text(top) + b"\1")
                self.assert_fails(zk.NO_NODE, member.create, f"{top}/child")
                self.assert_fails(zk.NO_NODE, member.delete, top)
                outsider.call(zk.GET_CHILDREN, zk.text(parent) + b"\1")
                member.create(top, b"hidden")
                self.assert_fails(NODE_EXISTS, member.create, top)
                self.assert_fails(zk.NO_AUTH, outsider.get, top)
                member.get(top, watch=True)
                member.delete(top)
            self.assertEqual([event[0] for event in member.events], [CREATED, DELETED] * 2)
            self.assertEqual([event[:2] for event in outsider.events],
                             [(CHILDREN_CHANGED, parent)] * 2)

    def test_the_first_members_come_with_the_namespace(self):
        def create(*users):
            members = [{"identity": shared_server.identity(user), "role": "NAMESPACE_ROLE_WRITE"}
                       for user in users]
            return self.operator.call("NamespaceService/CreateNamespace", path="/live",
                                      members=members).reason

        self.pando(shared_server.SUPER, "create", "/live", "--acl=world:anyone:cdrwa")
        member = self.client()
        member.get("/live", watch=True)
        self.assertEqual(create(MEMBER, "a:b", MEMBER), "INVALID_ARGUMENT")
        self.assertEqual(create(*(f"user{number}:b" for number in range(129))), "TOO_LARGE")
        self.assertEqual(create(MEMBER, "a:b"), "OK")
        member.set("/live", b"new")
        self.assertEqual([event[1] for event in member.events], ["/live"])
        self.assert_fails(zk.NO_AUTH, self.client("other:one").get, "/live")

    def test_nobody_else_creates_or_deletes_it(self):
        self.owned("/guarded")
        self.grant("/guarded", "reader:one", "READ")
        others = self.client("reader:one"), self.client("other:one")
        for other in others:
            self.assert_fails(zk.NO_AUTH, other.create, "/guarded")
        self.client().create("/guarded")
        for other in others:
            self.assert_fails(zk.NO_AUTH, other.create, "/guarded")
            self.assert_fails(zk.NO_AUTH, other.delete, "/guarded")

    def test_a_sequence_number_leads_neither_out_nor_in(self):
        self.owned("/numbered")
        self.assert_fails(zk.NO_AUTH, self.client().create, "/numbered", flags=zk.SEQUENTIAL)
        self.super.ask("TreeService/Create", path="/open")
        self.owned("/open/job-0000000000")
        self.assert_fails(zk.NO_AUTH, self.client("other:one").create, "/open/job-",
                          flags=zk.SEQUENTIAL)

    def test_the_top_node_of_any_namespace_exists_for_a_members_create(self):
        self.namespace("/accumulo", MEMBER)
        self.assert_fails(NODE_EXISTS, self.client().create, "/accumulo")
        self.assert_fails(zk.NO_AUTH, self.client().delete, "/accumulo")

    def test_it_may_be_a_container_as_curator_makes_it(self):
        self.client(shared_server.SUPER).create("/locks", flags=zk.CONTAINER,
                                                opcode=zk.CREATE_CONTAINER)
        self.owned("/locks")
        member = self.client()
        member.delete("/locks")
        member.create("/locks", flags=zk.CONTAINER, opcode=zk.CREATE_CONTAINER)

    def test_transactions_of_both_ports(self):
        member = self.owned("/batch")
        create = {"create": {"path": "/batch/a", "create_parents": True}}
        delete = {"delete": {"path": "/batch", "recursive": True}}
        failed = member.call("TreeService/Transact", then_operations=[create, create])
        self.assertEqual(failed.reason, "NODE_EXISTS")
        self.assertEqual(member.call("TreeService/Get", path="/batch").reason, "NO_NODE")
        member.ask("TreeService/Transact", then_operations=[create, delete, create])
        self.client().call(*multi([(zk.DELETE, zk.text(path) + struct.pack(">i", -1))
                                   for path in ("/batch/a", "/batch")]))
        self.assertEqual(member.call("TreeService/Get", path="/batch").reason, "NO_NODE")

    def test_a_namespace_without_its_top_node_is_removed(self):
        for flags in [], ["-r"], ["--keep-nodes"]:
            self.owned("/unused")
            self.pando(shared_server.SUPER, "namespace", "rm", "/unused", *flags)
            self.assert_fails(zk.NO_AUTH, self.client().create, "/unused")

    def test_a_dump_brings_back_the_top_node_and_the_namespace(self):
        self.owned("/dumped")
        self.pando(MEMBER, "create", "-p", "/dumped/key", "value")
        dump = self.pando(shared_server.SUPER, "dump", "/dumped")
        self.assertEqual(json.loads(dump.splitlines()[0])["version"], 4)
        self.pando(shared_server.SUPER, "namespace", "rm", "-r", "/dumped")
        self.pando(shared_server.SUPER, "load", "-", "--force", input=dump)
        dump = self.pando(MEMBER, "dump", "/dumped")
        self.pando(MEMBER, "rm", "-r", "/dumped")
        self.pando(MEMBER, "load", "-", input=dump)
        self.assertEqual(self.pando(MEMBER, "get", "/dumped/key"), "value")


if __name__ == "__main__":
    harness.main()
