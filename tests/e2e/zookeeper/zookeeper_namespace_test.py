"""Namespaces on the ZooKeeper port: what outsiders get, and what the limits and a revoke do."""

import base64
import hashlib
import itertools
import json
import pathlib
import re
import struct
import tempfile
import unittest

import harness
from harness import servers
from harness import zookeeper_client as zk

CREATED, DELETED, DATA_CHANGED, CHILDREN_CHANGED = 1, 2, 3, 4
SET_WATCHES2, ADD_WATCH, GET_EPHEMERALS, COUNT_DESCENDANTS = 105, 106, 103, 104
NO_WATCHER = -121
RECURSIVE = 1


def number(value):
    return struct.pack(">i", value)


def texts(*values):
    return number(len(values)) + b"".join(map(zk.text, values))


def create(flags=0, tail=b""):
    return lambda path: zk.text(path) + zk.text("x") + ACL + number(flags) + tail


def with_number(value):
    return lambda path: zk.text(path) + number(value)


def watched(path):
    return zk.text(path) + b"\1"


def set_data(path):
    return zk.text(path) + zk.text("x") + number(-1)


def part(opcode, record):
    """A multi or a multiRead of one part."""
    return lambda path: struct.pack(">i?i", opcode, False, -1) + record(path) + END


def failed_part(code):
    return struct.pack(">i?ii", -1, False, code, code) + END


def restore(*lists):
    return struct.pack(">q", 1 << 60) + b"".join(texts(*paths) for paths in lists)


def digest(user):
    hashed = base64.b64encode(hashlib.sha1(f"{user}:pw".encode()).digest())
    return f"digest:{user}:{hashed.decode()}"


ACL = number(1) + number(31) + zk.text("world") + zk.text("anyone")
END = struct.pack(">i?i", -1, True, -1)
NO_PATH = ()
# For each opcode: its requests for a path, and an outsider's answer, an error or a record.
OPCODES = {
    "kCreate": [(create(), zk.NO_AUTH), (create(zk.EPHEMERAL | zk.SEQUENTIAL), zk.NO_AUTH)],
    "kCreate2": [(create(), zk.NO_AUTH)],
    "kCreateContainer": [(create(zk.CONTAINER), zk.NO_AUTH)],
    "kCreateTtl": [(create(5, struct.pack(">q", 60_000)), zk.NO_AUTH)],
    "kCreateIfNotExists": [(create(), zk.NO_AUTH)],
    "kDelete": [(with_number(-1), zk.NO_AUTH), (with_number(7), zk.NO_AUTH)],
    "kRemoveRecursive": [(with_number(100), zk.NO_AUTH)],
    "kSetData": [(set_data, zk.NO_AUTH)],
    "kSetAcl": [(lambda path: zk.text(path) + ACL + number(-1), zk.NO_AUTH)],
    "kExists": [(watched, zk.NO_AUTH)],
    "kGetData": [(watched, zk.NO_AUTH)],
    "kGetChildren": [(watched, zk.NO_AUTH)],
    "kGetChildren2": [(watched, zk.NO_AUTH)],
    "kFilteredList": [(lambda path: watched(path) + b"\0", zk.NO_AUTH)],
    "kDetailedList": [(lambda path: watched(path) + b"\0\1\1", zk.NO_AUTH)],
    "kTryRemove": [(with_number(-1), zk.NO_AUTH), (with_number(7), zk.NO_AUTH)],
    "kCheckStat": [(lambda path: with_number(-1)(path) + bytes(zk.STAT.size), zk.NO_AUTH)],
    "kGetAcl": [(zk.text, zk.NO_AUTH)],
    "kGetAllChildrenNumber": [(zk.text, zk.NO_AUTH)],
    "kCheckNotExists": [(with_number(-1), zk.NO_AUTH)],
    "kMulti": [(part(opcode, record), failed_part(zk.NO_AUTH)) for opcode, record in (
        (1, create()), (2, with_number(-1)), (5, set_data), (13, with_number(-1)),
        (13, with_number(7)), (501, with_number(-1)), (502, create()), (503, with_number(100)))],
    "kMultiRead": [(part(opcode, watched), failed_part(zk.NO_AUTH)) for opcode in (4, 8)],
    "kGetEphemerals": [(zk.text, texts())],
    "kAddWatch": [(with_number(0), zk.NO_AUTH), (with_number(RECURSIVE), zk.NO_AUTH)],
    "kCheckWatches": [(with_number(3), NO_WATCHER)],
    "kRemoveWatches": [(with_number(3), NO_WATCHER)],
    "kSetWatches": [(lambda path: restore([path], [path], [path]), b"")],
    "kSetWatches2": [(lambda path: restore([path], [path], [path], [path], [path]), b"")],
    "kSync": [(zk.text, zk.text)],
    "kCheck": [(with_number(-1), zk.UNIMPLEMENTED)],
    "kDeleteContainer": [(zk.text, zk.UNIMPLEMENTED)],
    **dict.fromkeys(("kPing", "kReconfig", "kAuth", "kSasl", "kWhoAmI", "kCreateSession",
                     "kCloseSession", "kNotification", "kError"), NO_PATH),
}


def opcodes_of_the_server():
    header = (harness.ROOT / "services/ports/zookeeper/jute/records.h").read_text()
    body = re.search(r"enum class Opcode .*?};", header, re.DOTALL)[0]
    return {name: int(value) for name, value in re.findall(r"(k\w+) = (-?\d+)", body)}


def answer_of(client, opcode, record):
    try:
        return client.call(opcode, record)
    except zk.Failed as failure:
        return failure.code


class Namespaces(unittest.TestCase):
    """Each test has a namespace of its own, `top`, with the member ann and the node `node`."""

    numbers = itertools.count()

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(prefix="pando-e2e-")
        cls.addClassCleanup(folder.cleanup)
        cls.audit = pathlib.Path(folder.name) / "audit.log"
        cls.server = harness.Server(
            folder.name, f"--super-digest={servers.SUPER_DIGEST}", "--zookeeper-words=*",
            "--zookeeper-enable=keeper", f"--audit-log={cls.audit}", "--audit-include=writes")
        cls.addClassCleanup(cls.server.close)
        cls.server.start()

    def setUp(self):
        self.parent = f"/t{next(self.numbers)}"
        self.top = f"{self.parent}/app"
        self.node = f"{self.top}/secret"
        self.admin("namespace", "create", self.top)
        self.admin("namespace", "grant", self.top, digest("ann"), "write")
        self.ann = self.client("ann")
        self.ann.create(self.node, b"data")

    def admin(self, *words):
        done = self.server.pando("--auth", "digest:super:test", "-o", "json", *words)
        return json.loads(done.stdout)

    def client(self, user=None, **connect):
        client = zk.Client(self.server)
        self.addCleanup(client.close)
        _, client.session, client.password = client.connect(timeout_ms=600_000, **connect)
        if user:
            client.add_auth("digest", f"{user}:pw")
        return client

    def events(self, client):
        client.call(zk.SYNC, zk.text("/"))
        events, client.events = client.events, []
        return [(kind, path) for kind, path, _ in events]

    def watches(self):
        return self.admin("namespace", "show", self.top)["usage"]["watches"]

    def test_every_opcode_shows_an_outsider_nothing(self):
        opcodes = opcodes_of_the_server()
        self.assertEqual(set(OPCODES), set(opcodes))
        self.ann.create(f"{self.node}/child")
        paths = (self.node, f"{self.node}/child", f"{self.top}/missing", f"{self.top}/missing/a")
        for name, requests in OPCODES.items():
            for (record, expected), path in itertools.product(requests, paths):
                with self.subTest(name, path=path):
                    outsider = self.client()
                    self.assertEqual(answer_of(outsider, opcodes[name], record(path)),
                                     expected(path) if callable(expected) else expected)
                    changes = [DATA_CHANGED, DATA_CHANGED, CHILDREN_CHANGED]
                    told = {"kSetWatches": changes, "kSetWatches2": changes + 2 * [DATA_CHANGED]}
                    self.assertEqual([event[0] for event in outsider.events], told.get(name, []))
        self.assertEqual(self.watches(), 0)
        self.assertEqual(self.ann.get(self.node)[:2], (b"data", 0))

    def test_from_above_only_the_top_nodes_name_shows(self):
        outsider = self.client("bob")
        for client in (outsider, self.ann):
            client.call(ADD_WATCH, with_number(RECURSIVE)(self.parent))
        self.ann.set(self.top, b"x")
        self.ann.create(f"{self.node}/child")
        self.ann.create(f"{self.parent}/public")
        self.assertEqual(self.events(outsider), [(CREATED, f"{self.parent}/public")])
        self.assertEqual(len(self.events(self.ann)), 3)
        self.assertEqual(outsider.children(self.parent), ["app", "public"])
        self.assertEqual(outsider.call(COUNT_DESCENDANTS, zk.text(self.parent)), number(2))
        self.assertEqual(answer_of(outsider, zk.REMOVE_RECURSIVE, with_number(100)(self.parent)),
                         zk.NO_AUTH)

    @harness.smoke
    def test_a_reader_cannot_write(self):
        self.admin("namespace", "grant", self.top, digest("bob"), "read")
        reader = self.client("bob")
        self.assertEqual(reader.get(self.node)[0], b"data")
        self.assertEqual(answer_of(reader, zk.SET_DATA, set_data(self.node)), zk.NO_AUTH)

    def test_revoke_closes_the_connection_and_keeps_the_session(self):
        held = self.ann.create(f"{self.top}/held", flags=zk.EPHEMERAL)
        self.ann.get(self.node, watch=True)
        idle = self.client("ann")
        self.admin("namespace", "revoke", self.top, digest("ann"))
        self.assertIsNone(self.ann.read())
        self.assertEqual(answer_of(idle, zk.GET_DATA, watched(self.node)), zk.NO_AUTH)
        again = self.client("ann", session=self.ann.session, password=self.ann.password)
        again.call(SET_WATCHES2, restore([self.node], [], [], [], []))
        self.assertEqual(self.events(again), [(DATA_CHANGED, self.node)])
        self.assertEqual(again.call(GET_EPHEMERALS, zk.text("/")), texts())
        self.assertEqual(self.admin("session", "show", again.session)["ephemerals"], [held])
        self.assertEqual(self.watches(), 0)

    def test_a_member_restores_its_watches(self):
        self.ann.call(SET_WATCHES2, restore([self.node], [], [], [], [self.top]))
        self.assertEqual((self.events(self.ann), self.watches()), ([], 2))
        self.ann.delete(self.node)
        self.assertEqual((self.events(self.ann), self.watches()), ([(DELETED, self.node)], 1))

    def test_a_new_namespace_ends_the_watches_of_outsiders(self):
        self.assertEqual(answer_of(self.ann, zk.EXISTS, watched(f"{self.parent}/new/a")),
                         zk.NO_NODE)
        self.admin("namespace", "create", f"{self.parent}/new")
        self.assertIsNone(self.ann.read())

    def test_max_watches(self):
        self.admin("namespace", "set", self.top, "--max-watches", 1)
        self.ann.get(self.node, watch=True)
        for opcode, record in ((zk.EXISTS, watched), (ADD_WATCH, with_number(0))):
            self.assertEqual(answer_of(self.ann, opcode, record(f"{self.top}/a")),
                             zk.SYSTEM_ERROR)
        self.ann.set(self.node, b"uses up the watch")
        self.ann.call(ADD_WATCH, with_number(0)(self.top))
        self.ann.close()
        harness.wait_until(lambda: self.watches() == 0, "no watches")

    def test_max_sessions(self):
        self.admin("namespace", "set", self.top, "--max-sessions", 1)
        second = self.client("ann")
        for opcode, record in ((zk.GET_DATA, watched), (zk.SET_DATA, set_data),
                               (ADD_WATCH, with_number(0))):
            self.assertEqual(answer_of(second, opcode, record(self.node)), zk.SYSTEM_ERROR)
        self.ann.call(zk.CLOSE)
        second.call(ADD_WATCH, with_number(0)(self.node))
        harness.wait_until(lambda: self.admin("namespace", "show", self.top)["usage"]["sessions"],
                           "the watcher is counted")

    def test_words_and_commands_show_no_paths_inside(self):
        for path in (f"{self.top}/held", f"{self.parent}/public"):
            self.ann.get(self.ann.create(path, flags=zk.EPHEMERAL), watch=True)
        for word in ("dump", "wchc", "wchp"):
            for answer in (servers.four_letters(f"127.0.0.1:{self.server.ports[3]}", word),
                           self.server.http(f"/commands/{word}")[1]):
                self.assertIn(f"{self.parent}/public", answer)
                self.assertNotIn(self.top, answer)

    def test_administrator_sees_who_it_is_and_kills_it(self):
        self.ann.get(self.node, watch=True)
        self.ann.call(zk.GET_CHILDREN, watched(self.top))
        self.ann.get(self.top, watch=True)
        self.ann.call(ADD_WATCH, with_number(RECURSIVE)(self.parent))
        shown = self.admin("session", "show", self.ann.session)
        self.assertEqual([shown[name] for name in ("protocol", "address", "watches_count")],
                         ["zookeeper", "127.0.0.1", 4])
        self.assertIn("digest:ann", shown["identities"])
        watches = self.admin("watchers", self.node)
        self.assertEqual([(watch["path"], watch["once"]) for watch in watches],
                         [(self.parent, False), (self.top, True), (self.node, True)])
        self.admin("session", "kill", self.ann.session)
        self.assertIsNone(self.ann.read())

    def test_audit_log_has_the_writes_of_both_ports_without_data(self):
        self.admin("set", self.node, "confidential")
        self.ann.delete(self.node)

        def writes():
            lines = map(json.loads, self.audit.read_text().split("\n")[:-1])
            own = [line for line in lines if line["event"] == "write" and line["path"] == self.node]
            return len(own) == 3 and own

        created, changed, deleted = harness.wait_until(writes, "three writes")
        self.assertEqual([line["operation"] for line in (created, changed, deleted)],
                         ["create", "set", "delete"])
        self.assertEqual([deleted[name] for name in ("caller", "session", "revision")],
                         ["ip:127.0.0.1 digest:ann", self.ann.session, self.ann.zxid])
        self.assertIn("digest:super", changed["caller"])
        self.assertNotIn("confidential", self.audit.read_text())


if __name__ == "__main__":
    harness.main()
