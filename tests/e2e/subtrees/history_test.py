"""Tests `pando history`, `pando get --revision` and the shares of the change log."""

import json
import pathlib
import subprocess
import tempfile
import time

import harness
from harness import api

ROOT, ANN, BOB = "root:top", "ann:a", "bob:b"
REFUSED = 1
USAGE = 2


def digest(user):
    name, password = user.split(":")
    return subprocess.run([harness.PANDO, "acl", "digest", name], input=password, text=True,
                          capture_output=True, env=harness.clean_environment(),
                          timeout=harness.DEADLINE_S, check=True).stdout.strip()


class OneServer(harness.TestCase):
    """The tests of a class share a server, and use different paths."""

    FLAGS = ()

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(prefix="pando-e2e-")
        cls.addClassCleanup(folder.cleanup)
        cls.pandod = harness.Server(pathlib.Path(folder.name), "--super-digest", digest(ROOT),
                                    *cls.FLAGS)
        cls.addClassCleanup(cls.pandod.close)
        cls.pandod.start()

    def caller(self, user=ANN, **more):
        return api.Caller(self.pandod.ports[0], user=user, **more)

    def write(self, method, path, data=b"", by=None):
        """Returns the revision."""
        answer = (by or self.caller()).ask(f"TreeService/{method}", path=path, data=data)
        return answer["stat"]["modify_revision"]

    def make_namespace(self, path, member):
        root = self.caller(ROOT)
        # The leader raises the ensemble's version soon after its start.
        harness.wait_until(
            lambda: root.call("NamespaceService/CreateNamespace", path=path).reason == "OK",
            "a namespace")
        root.ask("NamespaceService/Grant", path=path,
                 member={"identity": {"scheme": "digest", "id": digest(member)},
                         "role": "NAMESPACE_ROLE_WRITE"})

    def pando(self, *words, user=ANN, **run):
        return self.pandod.pando(f"--auth=digest:{user}", *map(str, words), **run)

    def history(self, *words, **run):
        lines = self.pando("history", *words, "-o", "json", **run).stdout.splitlines()
        return [json.loads(line) for line in lines]

    def assert_refused(self, reason, *words, user=ANN):
        done = self.pando(*words, user=user, check=False)
        self.assertEqual((done.returncode, done.stdout), (REFUSED, ""), done.stderr)
        self.assertIn(reason, done.stderr)


class History(OneServer):
    def test_shows_time_revision_kind_value_and_author(self):
        self.make_namespace("/upgraded", ANN)
        deployer = self.caller(BOB, name="deployer").with_session()
        created = self.write("Create", "/config", b"one")
        changed = self.write("Set", "/config", b"two", by=deployer)
        self.write("Create", "/config/below")
        self.pando("rm", "-r", "/config")

        first, second, third = self.history("/config")
        self.assertEqual([(entry["kind"], entry.get("data")) for entry in (first, second, third)],
                         [("CREATED", "one"), ("DATA_CHANGED", "two"), ("DELETED", None)])
        self.assertEqual((first["revision"], second["revision"]), (created, changed))
        self.assertEqual(second["time_ms"], second["stat"]["mtime_ms"])
        self.assertEqual(second["author"], {"identities": "ip:127.0.0.1 digest:bob",
                                            "session_id": deployer.session, "name": "deployer"})
        self.assertEqual(len(self.history("-r", "/config", "--since", "1h")), 5)

        done = self.pando("history", "/config")
        self.assertEqual(done.stderr, "")
        heading, _, row, _ = done.stdout.splitlines()
        self.assertEqual(heading.split(), ["TIME", "REVISION", "KIND", "PATH", "VALUE", "AUTHOR"])
        self.assertRegex(row, rf'^20\d\d-\S+Z +{changed} +DATA_CHANGED +/config +"two" +'
                              rf'ip:127.0.0.1 digest:bob session {deployer.session} "deployer"$')

    def test_since_leaves_out_earlier_changes(self):
        self.write("Create", "/since")
        made_ms = self.history("/since")[0]["time_ms"]
        harness.wait_until(lambda: time.time() * 1000 > made_ms + 50, "the clock")
        done = self.pando("history", "/since", "--since", "10ms")
        self.assertEqual(done.stdout, "")
        self.assertIn("no changes of /since in that time", done.stderr)

    @harness.smoke
    def test_get_returns_the_node_as_it_was(self):
        created = self.write("Create", "/past", b"one")
        changed = self.write("Set", "/past", b"two")
        self.assertEqual(self.pando("get", "/past", "--revision", changed).stdout, "two")
        self.pando("rm", "/past")
        self.assertEqual(self.pando("get", "/past", "--revision", created).stdout, "one")
        shown = json.loads(self.pando("get", "/past", "--revision", changed, "-o", "json").stdout)
        self.assertEqual((shown["data"], shown["stat"]["version"]), ("two", 1))
        self.assert_refused("NO_NODE", "get", "/past", "--revision", created - 1)
        self.assert_refused("in the future", "get", "/past", "--revision", changed + 1000)
        self.assertEqual(self.pando("get", "/past", "--revision", 0, check=False).returncode, USAGE)

    def test_text_of_others_cannot_control_the_terminal(self):
        self.write("Create", "/text", b"a\nb")
        self.write("Set", "/text", b"\x1b[2J", by=self.caller(name="x\u202ey").with_session())
        for output in ("table", "json", "raw"):
            text = self.pando("history", "/text", "-o", output).stdout
            self.assertNotRegex(text, "[\x1b\u202e]", output)
            self.assertEqual(text.count("\n"), 3 if output == "table" else 2)

    def test_long_history_comes_in_pages(self):
        self.write("Create", "/long")
        revisions = [self.write("Set", "/long", bytes([65 + i]) * 400_000) for i in range(5)]
        page = self.caller().ask("HistoryService/ListChanges", path="/long")
        self.assertEqual(len(page["entries"]), 3)
        self.assertEqual([entry["revision"] for entry in self.history("/long")[1:]], revisions)
        other = self.caller().call("HistoryService/ListChanges", path="/other",
                                   page_token=page["next_page_token"])
        self.assertEqual(other.reason, "INVALID_ARGUMENT")

    def test_bad_requests_name_their_cause(self):
        for method, fields, cause in (
                ("ListChanges", {"path": "a"}, "INVALID_PATH"),
                ("ListChanges", {"path": "/", "start_revision": -1}, "start_revision"),
                ("ListChanges", {"path": "/", "since_ms": -1}, "since_ms"),
                ("ListChanges", {"path": "/", "page_size": -1}, "page_size"),
                ("ListChanges", {"path": "/", "end_revision": -1}, "end_revision"),
                ("ListChanges", {"path": "/", "end_revision": 1 << 40}, "INVALID_ARGUMENT"),
                ("ListChanges", {"path": "/", "page_token": b"\xff"}, "page_token"),
                ("GetAtRevision", {"path": "/a/", "revision": 1}, "INVALID_PATH"),
                ("GetAtRevision", {"path": "/"}, "revision must be positive")):
            outcome = self.caller().call(f"HistoryService/{method}", **fields)
            self.assertIn(cause, f"{outcome.reason} {outcome.message}")

    def ways_to_the_past(self, top, revision, user):
        """Returns what each command shows of TOP/key, which was written at `revision`."""
        shown = [self.pando(*words, user=user, check=False).stdout for words in (
            ("history", f"{top}/key"), ("history", "-r", top),
            ("get", f"{top}/key", "--revision", revision))]
        out = self.folder / f"events-{(last := self.write('Set', top))}"
        watcher = harness.Watcher(self.pandod, top, f"--from={revision}",
                                  f"--auth=digest:{user}", out=out)
        self.addCleanup(watcher.stop)
        # The watch ends if it gets to the change that has hidden the key from this user.
        harness.wait_until(lambda: watcher.last_revision() >= last
                           or "PERMISSION_DENIED" in watcher.errors.read_text(), "the watch's end")
        watcher.stop()
        return [*shown, out.read_text()]

    def assert_only_ann_sees(self, top, revision):
        for user in (BOB, ANN):
            shown = self.ways_to_the_past(top, revision, user)
            self.assertEqual(["swordfish" in text for text in shown], [user == ANN] * 4, shown)

    @harness.smoke
    def test_a_tightened_acl_hides_earlier_values_also_once_the_node_is_gone(self):
        self.write("Create", "/later")
        revision = self.write("Create", "/later/key", b"swordfish")
        self.pando("acl", "set", "/later/key", f"digest:{digest(ANN)}:cdrwa")
        self.assert_only_ann_sees("/later", revision)
        self.pando("rm", "/later/key")
        self.pandod.stop()
        self.pandod.start()
        undo = self.pando("undo", "/later", "--yes", "--to", revision, user=BOB, check=False)
        self.assertIn("/later/key: you may not read it", undo.stderr)
        self.write("Create", "/later/key", b"open again")
        self.assert_only_ann_sees("/later", revision)

    def test_a_protected_node_hides_the_open_one_that_it_has_replaced(self):
        self.write("Create", "/again")
        revision = self.write("Create", "/again/key", b"swordfish")
        self.pando("rm", "/again/key")
        self.pando("create", "/again/key", "swordfish", "--acl", f"digest:{digest(ANN)}:cdrwa")
        self.assert_only_ann_sees("/again", revision)

    def test_opening_a_node_shows_no_value_that_was_protected(self):
        self.write("Create", "/acl", b"public")
        self.pando("acl", "set", "/acl", f"digest:{digest(ANN)}:cdrwa")
        secret = self.write("Set", "/acl", b"secret")
        self.write("Set", "/acl", b"newer")
        self.pando("acl", "set", "/acl", "world:anyone:cdrwa")
        self.assertEqual(len(self.history("/acl")), 5)
        self.assertEqual([entry["data"] for entry in self.history("/acl", user=BOB)],
                         ["public", "newer"])
        self.assert_refused("PERMISSION_DENIED", "get", "/acl", "--revision", secret, user=BOB)

    def test_only_members_see_a_namespace_and_a_root_applies(self):
        self.make_namespace("/ann", ANN)
        created = self.write("Create", "/ann/x", b"secret")
        self.assert_refused("PERMISSION_DENIED", "history", "/ann/x", user=BOB)
        self.assert_refused("PERMISSION_DENIED", "get", "/ann/x", "--revision", created, user=BOB)
        partial = self.pando("history", "-r", "/", user=BOB, check=False)
        self.assertEqual((partial.returncode, "/ann/x" in partial.stdout), (REFUSED, False))
        rooted = f"--endpoints={self.pandod.endpoint}/ann"
        self.assertEqual([entry["path"] for entry in self.history("-r", "/", rooted)], ["/", "/x"])
        self.assertEqual(self.pando("get", "/x", "--revision", created, rooted).stdout, "secret")


class Shares(OneServer):
    FLAGS = ("--changes-bytes=4MiB", "--store-interval=5ms")

    def assert_only_the_flood_lost_changes(self, first, last):
        watch = harness.Watcher(self.pandod, "/bob", f"--auth=digest:{BOB}", "--from", first,
                                out=self.folder / "events")
        self.addCleanup(watch.stop)
        watch.wait_for(last)
        watch.stop()
        self.assertEqual([event["data"] for event in watch.events()], ["before", "after"])
        watch.out.unlink()
        past = self.pando("get", "/bob/x", "--revision", first, user=BOB)
        self.assertEqual(past.stdout, "before")
        self.assertEqual(self.pando("history", "-r", "/bob", user=BOB).stderr, "")

        self.assert_refused("COMPACTED", "watch", "-r", "/ann", "--from", first)
        self.assert_refused("COMPACTED", "get", "/ann", "--revision", first)
        self.assertIn("the change log reaches back to revision",
                      self.pando("history", "/ann").stderr)
        self.assertEqual(self.pando("history", "/ann", "--since", "1h", check=False).returncode,
                         REFUSED)

    def test_flood_leaves_another_namespace_its_history(self):
        self.make_namespace("/ann", ANN)
        self.make_namespace("/bob", BOB)
        bob = self.caller(BOB)
        first = self.write("Create", "/bob/x", b"before", by=bob)
        # More than the server keeps in memory in addition to the change log.
        for _ in range(24):
            self.write("Set", "/ann", b"v" * 1_000_000)
        last = self.write("Set", "/bob/x", b"after", by=bob)
        harness.wait_until(lambda: self.pandod.metrics()["pando_store_lag_revisions"] == 0,
                           "stored")
        self.assert_only_the_flood_lost_changes(first, last)
        self.pandod.kill()
        self.pandod.start()
        self.assert_only_the_flood_lost_changes(first, last)


if __name__ == "__main__":
    harness.main()
