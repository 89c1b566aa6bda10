"""Roots in the gRPC API: a call with one sees its subtree as the whole tree, and nothing else."""

import harness
from harness.shared_server import SharedServerTest


def target(path):
    return {"path": path, "kind": "WATCH_KIND_SUBTREE"}


def paths(entries):
    return [entry["path"] for entry in entries]


@harness.smoke
class Roots(SharedServerTest):
    def rooted(self, root):
        self.nobody.ask("TreeService/Create", path=root, create_parents=True)
        return self.nobody.but(root=root).with_session()

    def below(self, path):
        return paths(self.nobody.ask("TreeService/Walk", path=path)["entries"])

    def test_reads_writes_and_history(self):
        app = self.rooted("/one/app")
        self.assertEqual(app.ask("NamespaceService/GetRoot")["root"], "/one/app")
        self.assertEqual(self.nobody.ask("NamespaceService/GetRoot")["root"], "/")
        created = app.ask("TreeService/Create", path="/a", data=b"first")
        self.assertEqual(created["path"], "/a")
        done = app.ask("TreeService/Transact", then_operations=[
            {"set": {"path": "/a", "data": b"second"}}, {"create": {"path": "/b"}}])
        self.assertEqual(done["results"][1]["create"]["path"], "/b")
        self.assertEqual(self.below("/one"), ["/one", "/one/app", "/one/app/a", "/one/app/b"])
        self.assertEqual(paths(app.ask("TreeService/Walk", path="/")["entries"]), ["/", "/a", "/b"])

        token = app.ask("TreeService/List", path="/", page_size=1)["next_page_token"]
        self.assertEqual(app.ask("TreeService/List", path="/", page_token=token)["entries"],
                         [{"name": "b"}])
        self.assertEqual(self.nobody.call("TreeService/List", path="/", page_token=token).reason,
                         "INVALID_ARGUMENT")

        changes = app.ask("HistoryService/ListChanges", path="/", recursive=True)["entries"]
        self.assertEqual(paths(change["event"] for change in changes), ["/", "/a", "/a", "/b"])
        self.assertEqual(app.ask("HistoryService/GetAtRevision", path="/a",
                                 revision=created["header"]["revision"])["data"], b"first")

    def test_no_path_leads_out(self):
        app = self.rooted("/two/app")
        for path in ("", "le", "..", "/..", "/../x", "/a/../../x", "//", "/./x", "/x/"):
            outcome = app.call("TreeService/Create", path=path, create_parents=True)
            self.assertEqual((outcome.reason, outcome.metadata.get("path", "")),
                             ("INVALID_PATH", path))
            self.assertEqual(app.call("LockService/Lock", name=path).reason, "INVALID_PATH")
        self.assertEqual(app.call("TreeService/Create", path="", sequential=True).reason,
                         "INVALID_PATH")
        self.assertEqual(app.ask("TreeService/Create", path="/", sequential=True)["path"],
                         "/0000000000")
        self.assertEqual(self.below("/two"), ["/two", "/two/app", "/two/app/0000000000"])

    def test_malformed_root_is_refused(self):
        for root in ("app", "/app/", "/a/..", "/a\0"):
            caller = self.nobody.but(root=root)
            for method in ("NamespaceService/GetRoot", "TreeService/Pipeline", "TreeService/Watch",
                           "TreeService/WatchMany", "SessionService/Open", "TreeService/Get"):
                outcome = caller.call(method)
                self.assertEqual(outcome.reason, "INVALID_PATH", method)
                self.assertIn("pando-root-bin", outcome.message)

    def test_errors_and_pipeline(self):
        app = self.rooted("/three")
        self.assertEqual(app.call("TreeService/Get", path="/none").metadata, {"path": "/none"})
        done = app.call("TreeService/Pipeline", operations=[
            {"create": {"path": "/a"}}, {"get": {"path": "/none"}}])
        first, second = (result for response in done.responses
                         for result in response.get("results", []))
        self.assertEqual((first["create"]["path"], second["error"]["metadata"]),
                         ("/a", {"path": "/none"}))
        self.namespace("/closed", "ann:a")
        denied = self.nobody.but(root="/closed/inner").call("TreeService/Get", path="/")
        self.assertEqual((denied.reason, denied.metadata),
                         ("PERMISSION_DENIED", {"about_namespace": "true"}))

    def test_each_watch_gets_one_event_below_its_own_root(self):
        self.rooted("/four/app")
        streams = []
        for root, path in (("", "/four/app"), ("/four", "/app"), ("/four/app", "/")):
            caller = self.nobody.but(root=root)
            watch = {"targets": [target(path)], "send_initial": True}
            one = self.enterContext(caller.start("TreeService/Watch", **watch))
            many = self.enterContext(
                caller.start("TreeService/WatchMany", add=[{"watch_id": 1, **watch}]))
            self.assertEqual(paths(one.read_until("initial_nodes")), [path])
            self.assertEqual(paths(many.read_until("initial")[0]["nodes"]), [path])
            streams += [(one, path), (many, path)]
        self.nobody.ask("TreeService/Create", path="/four/apple")
        self.nobody.ask("TreeService/Create", path="/four/app/a")
        for stream, path in streams:
            self.assertEqual(paths(stream.read_until("events")), [path.rstrip("/") + "/a"])

    def test_locks_and_elections(self):
        app = self.rooted("/five")
        place = app.ask("LockService/Lock", name="/lock")["ownership_path"]
        self.assertEqual(self.below("/five/lock"), ["/five/lock", f"/five{place}"])
        self.assertEqual(app.ask("LockService/Describe", name="/lock")["holder"]["ownership_path"],
                         place)
        app.ask("LockService/Unlock", ownership_path=place)
        self.wait_for_places("/five/lock", 0)

        place = app.ask("ElectionService/Campaign", name="/vote")["ownership_path"]
        self.assertEqual(self.below("/five/vote"), ["/five/vote", f"/five{place}"])
        with app.start("ElectionService/Observe", name="/vote") as observer:
            self.assertEqual(observer.read_until("leader")["ownership_path"], place)
        leader = app.ask("ElectionService/Leader", name="/vote")["leader"]
        self.assertEqual(leader["ownership_path"], place)
        app.ask("ElectionService/Resign", name="/vote")
        self.wait_for_places("/five/vote", 0)

    def test_administration_has_the_paths_of_the_whole_tree(self):
        operator = self.operator.but(root="/six")
        operator.ask("NamespaceService/CreateNamespace", path="/seven")
        self.assertEqual(paths(operator.ask("NamespaceService/ListNamespaces", path="/seven")
                               ["namespaces"]), ["/seven"])
        self.assertEqual(self.super.ask("TreeService/Walk", path="/seven")["entries"][0]["path"],
                         "/seven")


if __name__ == "__main__":
    harness.main()
