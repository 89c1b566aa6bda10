"""The commands for a shared ensemble, against three servers and both of their ports."""

import contextlib
import json
import pathlib
import subprocess
import tempfile

import harness
from harness import zookeeper_client as zk

ROOT, ANN, BOB = (f"--auth=digest:{user}:secret" for user in ("root", "ann", "bob"))
REFUSED, USAGE = 1, 2


def digest(user):
    done = subprocess.run([harness.PANDO, "acl", "digest", user], input="secret", text=True,
                          capture_output=True, check=True)
    return done.stdout.strip()


class Sharing(harness.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.ensemble = harness.Ensemble(folder, f"--super-digest={digest('root')}")
        cls.addClassCleanup(cls.ensemble.close)
        cls.ensemble.start()
        cls.ann, cls.bob = (f"digest:{digest(user)}" for user in ("ann", "bob"))

    def run_as(self, *words, **run):
        return self.ensemble.pando("--linearizable", *words, **run)

    def json(self, *words):
        return json.loads(self.run_as(*words, "-o", "json").stdout)

    def fails(self, status, text, *words):
        done = self.run_as(*words, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertIn(text, done.stderr)
        return done.stderr

    def space(self, path, *limits, role="write"):
        self.run_as(ROOT, "namespace", "create", path, *limits)
        self.run_as(ROOT, "namespace", "grant", path, self.ann, role)

    def background(self, server, *words):
        return self.popen([harness.PANDO, *words], env=server.environment(),
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def zookeeper(self, server):
        client = self.enterContext(contextlib.closing(zk.Client(server)))
        session = client.connect()[1]
        client.add_auth("digest", "ann:secret")
        client.call(zk.SYNC, zk.text("/"))
        return client, session

    def test_limits_are_the_administrators(self):
        self.space("/limits", "--max-nodes", "2", "--max-bytes", "1KiB", role="admin")
        self.run_as(ANN, "create", "/limits/a", "12345")
        self.fails(REFUSED, "the namespace /limits may have 2 nodes", ANN, "create", "/limits/b")
        for words in (("set", "/limits", "--max-nodes=0"), ("create", "/own"), ("rm", "/limits"),
                      ("rm", "-r", "/limits")):
            self.fails(REFUSED, "PERMISSION_DENIED", ANN, "namespace", *words)
        self.run_as(ROOT, "namespace", "set", "/limits", "--max-nodes=0", "--max-watches=7")
        shown = self.json(ANN, "namespace", "show", "/limits")
        self.assertEqual(shown["usage"], {"nodes": 2, "bytes": 5, "sessions": 0, "watches": 0})
        self.assertEqual({name: limit for name, limit in shown["limits"].items() if limit},
                         {"max_bytes": 1024, "max_watches": 7})
        self.assertEqual(shown["members"], [{"identity": self.ann, "role": "admin"}])
        self.assertRegex(self.run_as(ROOT, "namespace", "ls").stdout, r"/limits +2 +5 B/1.0 KiB")
        self.assertNotIn("/limits", self.run_as(BOB, "namespace", "ls").stdout)

    def test_bad_input_names_its_cause(self):
        self.space("/bad")
        for status, text, *words in (
                (USAGE, "--max-nodes", "create", "/x", "--max-nodes=-1"),
                (USAGE, "--max-bytes", "create", "/x", "--max-bytes=512m"),
                (USAGE, "name a limit", "set", "/bad"),
                (USAGE, "ROLE", "grant", "/bad", self.bob, "owner"),
                (USAGE, "sasl:USER", "grant", "/bad", "bob", "read"),
                (REFUSED, "unknown scheme", "grant", "/bad", "user:bob", "read"),
                (REFUSED, "not a member", "revoke", "/bad", self.bob),
                (REFUSED, "has the role write", "revoke", "/bad", self.ann, "read"),
                (REFUSED, "cannot be nested", "create", "/bad/inner"),
                (REFUSED, "namespace exists", "create", "/bad"),
                (REFUSED, "INVALID_PATH", "create", "bad"),
                (REFUSED, "no such namespace", "show", "/none")):
            self.fails(status, text, ROOT, "namespace", *words)
        said = self.fails(USAGE, "pando acl digest", ROOT, "namespace", "grant", "/bad",
                          "digest:bob:hunter2", "read")
        self.assertNotIn("hunter2", said)
        self.fails(USAGE, "not a session id", ROOT, "session", "kill", "0xg")
        self.fails(REFUSED, "no such session", ROOT, "session", "kill", "0x7fffffff")
        self.fails(USAGE, "not an ACL entry", "create", "/x", "--acl", "everybody")

    def test_removal_loses_and_opens_nothing_unless_asked(self):
        for path in ("/kept", "/gone"):
            self.space(path)
            self.run_as(ANN, "create", "-p", f"{path}/a/b", "data")
            self.fails(REFUSED, "--keep-nodes", ROOT, "namespace", "rm", path)
            self.fails(REFUSED, "pando namespace rm", ANN, "rm", "-r", path)
            self.fails(REFUSED, f"not a member of the namespace {path}", "get", f"{path}/a/b")
        self.fails(USAGE, "outside the root", ROOT, "namespace", "rm", "-r", "/kept",
                   f"--endpoints={self.ensemble.servers[1].endpoint}/gone")
        self.run_as(ROOT, "namespace", "rm", "--keep-nodes", "/kept")
        self.assertEqual(self.run_as("get", "/kept/a/b").stdout, "data")
        self.run_as(ROOT, "create", "-p", "/zookeeper/quota/gone/zookeeper_limits")
        self.run_as(ROOT, "namespace", "rm", "-r", "/gone")
        self.fails(REFUSED, "NO_NODE", ROOT, "get", "/gone")

    def test_a_reader_is_told_that_its_load_has_set_no_acl(self):
        self.space("/loaded", role="read")
        dump = self.run_as(ROOT, "dump", "/loaded").stdout.replace("anyone:cdrwa", "anyone:r")
        done = self.run_as(ANN, "load", "-", input=dump, check=False)
        self.assertEqual(done.returncode, REFUSED, done.stdout)
        self.assertIn("needs the role write", done.stderr)

    @harness.smoke
    def test_create_takes_an_acl(self):
        self.run_as("create", "--acl", f"{self.ann}:rw", "--acl", "ip:192.0.2.1:r", "/acl", "x")
        self.assertEqual(self.json(ANN, "acl", "get", "/acl")["acl"],
                         ["digest:ann:x:rw", "ip:192.0.2.1:r"])

    def test_watchers_of_all_servers_are_shown_until_a_revoke(self):
        self.space("/watched")
        _, second, third = self.ensemble.servers.values()
        watch = self.background(second, ANN, "watch", "-r", "/watched")
        client, session = self.zookeeper(third)
        client.get("/watched", watch=True)

        def watchers():
            return [(row["server_id"], row["protocol"], row["kind"], row["identities"],
                     row["session_id"]) for row in self.json(ROOT, "watchers", "/watched")]

        harness.wait_until(lambda: len(watchers()) == 2, "both watches")
        self.assertEqual(watchers(), [(2, "grpc", "subtree", ["digest:ann"], 0),
                                      (3, "zookeeper", "node", ["digest:ann"], session)])
        self.fails(REFUSED, "PERMISSION_DENIED", ANN, "watchers", "/watched")
        self.run_as(ROOT, "namespace", "revoke", "/watched", self.ann, "write")
        self.assertEqual(watch.wait(harness.DEADLINE_S), REFUSED)
        self.assertIn("not a member", watch.stderr.read())
        harness.wait_until(lambda: not watchers(), "no watches")

    @harness.smoke
    def test_a_zookeeper_session_is_shown_and_killed(self):
        self.space("/zk")
        client, session = self.zookeeper(self.ensemble.servers[2])
        client.create("/zk/alive", flags=zk.EPHEMERAL)
        client.get("/zk", watch=True)
        shown = self.json(ROOT, "session", "show", hex(session))
        self.assertEqual(
            [shown[key] for key in ("protocol", "address", "identities", "server_id", "namespaces",
                                    "ephemerals", "watches_count")],
            ["zookeeper", "127.0.0.1", ["digest:ann"], 2, ["/zk"], ["/zk/alive"], 1])
        self.assertRegex(self.run_as(ROOT, "session", "ls").stdout,
                         rf"(?m)^ *{session} .* 1 +2  zookeeper  127.0.0.1  digest:ann  -$")
        self.fails(REFUSED, "PERMISSION_DENIED", ANN, "session", "kill", session)
        self.run_as(ROOT, "session", "kill", session)
        self.assertIsNone(client.read())
        self.fails(REFUSED, "NO_NODE", ANN, "get", "/zk/alive")

    def test_killing_a_holder_passes_its_lock_on(self):
        self.space("/locks")
        name = "worker\t1\x1b[31m"
        holder = self.background(self.ensemble.servers[3], ANN, f"--client-name={name}", "lock",
                                 "/locks/job", "--", "sh", "-c",
                                 'echo "$PANDO_OWNERSHIP_PATH"; exec sleep 600')
        place = holder.stdout.readline().strip()
        waiter = self.background(self.ensemble.servers[1], ANN, "lock", "/locks/job", "--", "true")
        owner = self.json(ROOT, "stat", place)["owner"]
        self.assertEqual((owner["name"], owner["server_id"]), (name, 3))
        self.assertIn(r"worker\t1\x1b[31m (digest:ann from 127.0.0.1 on server 3)",
                      self.run_as(ROOT, "stat", place).stdout)
        self.assertNotIn("owner", self.json(ANN, "stat", place))
        self.assertNotIn("\x1b", self.run_as(ROOT, "session", "ls", "-o", "raw").stdout)
        self.assertEqual(self.json(ROOT, "session", "show", owner["session_id"])["locks"],
                         [{"path": "/locks/job", "ownership_path": place, "state": "held"}])
        self.assertRegex(self.run_as(ROOT, "session", "show", owner["session_id"]).stdout,
                         r"lock +/locks/job  held")
        self.run_as(ROOT, "session", "kill", owner["session_id"])
        self.assertEqual(waiter.wait(harness.DEADLINE_S), 0)
        self.assertNotEqual(holder.wait(harness.DEADLINE_S), 0)


if __name__ == "__main__":
    harness.main()
