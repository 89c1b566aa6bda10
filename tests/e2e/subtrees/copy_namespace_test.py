"""Tests that no copy of a namespace's nodes is more open than they are."""

import base64
import hashlib

import harness
from harness.subtree_case import ANN, BOB, REFUSED, SubtreeCase

ROOT = ("--auth", "digest:root:secret")
WOULD_OPEN = "nothing was written, because a namespace protects"


def digest(user):
    return f"{user}:{base64.b64encode(hashlib.sha1(f'{user}:secret'.encode()).digest()).decode()}"


class CopiesOfNamespaces(SubtreeCase):
    FLAGS = ("--super-digest", digest("root"), "--store-interval=2ms")

    def setUp(self):
        super().setUp()
        self.shop, self.copy = f"{self.top}/shop", f"{self.top}-copy"
        self.make_namespace(self.shop, "ann")
        self.out("create", f"{self.shop}/key", "secret", *ANN)

    def make_namespace(self, path, *members):
        # The leader raises the ensemble's version soon after its start.
        harness.wait_until(lambda: self.pandod.pando("namespace", "create", path, "--max-nodes=50",
                                                     *ROOT, check=False).returncode == 0, path)
        for member in members:
            self.out("namespace", "grant", path, f"digest:{digest(member)}", "write", *ROOT)

    def assert_closed(self, path, reader=ANN):
        self.assertEqual(self.out("get", f"{path}/key", *reader), "secret")
        self.fails(REFUSED, "PERMISSION_DENIED", "get", f"{path}/key", *BOB)

    def test_the_copy_of_a_namespace_is_a_namespace(self):
        self.fails(0, "becomes a namespace", "cp", "-r", self.shop, self.copy, "--dry-run", *ROOT)
        self.fails(REFUSED, "NO_NODE", "get", self.copy, *ROOT)
        self.assertEqual(self.json("cp", "-r", self.shop, self.copy, *ROOT)["created"], 2)
        self.assert_closed(self.copy)
        self.assertIn('"max_nodes":50', self.out("dump", self.copy, *ROOT))
        self.assertEqual(self.json("cp", "-r", self.shop, self.copy, *ROOT)["unchanged"], 2)

    def test_a_dump_has_its_namespaces(self):
        self.out("load", "-", self.copy, *ROOT, input=self.out("dump", self.top, *ROOT))
        self.assert_closed(f"{self.copy}/shop")
        self.assertEqual(self.out("diff", self.top, self.copy, *ROOT), "")

    def test_dumps_of_versions_2_to_4_load(self):
        for name in ("version-2", "version-3", "version-4"):
            self.out("load", harness.ROOT / "tests/fuzz/corpus/dump" / name, f"/{name}", *ROOT)
            self.assert_closed(f"/{name}", ROOT)
            dump = self.out("dump", f"/{name}", *ROOT)
            self.assertIn('"members":["ip:10.0.0.0/8:read","sasl:ann:admin"],"max_nodes":100', dump)
            self.assertEqual('"members_own_top_node":true' in dump, name == "version-4")

    def test_a_dump_that_has_lost_its_namespace_is_refused(self):
        lines = self.out("dump", self.shop, *ROOT).splitlines(keepends=True)
        dump = "".join(line for line in lines if '"namespace":' not in line)
        self.fails(REFUSED, "lost its namespace line", "load", "-", self.copy, *ROOT, input=dump)
        self.assertEqual(self.json("load", "-", self.copy, "--no-namespaces",
                                   input=dump)["created"], 2)

    def test_a_copy_of_the_past_has_the_present_namespace(self):
        late, file = f"{self.top}/late", self.folder / "backup"
        self.out("create", "-p", f"{late}/key", "secret")
        revision = self.revision()
        self.out("snapshot", "save", file, *ROOT)
        self.make_namespace(late, "ann")
        for moment in (("--backup", file), ("--revision", revision)):
            copy = self.copy + moment[0]
            self.fails(REFUSED, WOULD_OPEN, "cp", "-r", late, copy, *moment, *ANN)
            self.out("cp", "-r", late, copy, *moment, *ROOT)
            self.assert_closed(copy)

    def test_a_copy_of_the_past_does_not_open_what_was_closed_since(self):
        source, file = f"{self.top}/closed-later", self.folder / "backup"
        self.out("create", "-p", f"{source}/key", "secret")
        revision = self.revision()
        self.out("snapshot", "save", file, *ROOT)
        self.out("acl", "set", f"{source}/key", "auth::cdrwa", *ANN)
        for moment in (("--backup", file), ("--revision", revision)):
            copy = self.copy + moment[0]
            self.fails(REFUSED, "closed since", "cp", "-r", source, copy, *moment, *ANN)
            self.fails(REFUSED, "NO_NODE", "get", f"{copy}/key")
            self.out("cp", "-r", source, copy, *moment, "--force", *ANN)
            self.assertEqual(self.out("get", f"{copy}/key").strip(), "secret")

    def test_a_deleted_node_does_not_come_back_open_after_it_was_closed(self):
        source, file = f"{self.top}/closed-and-gone", self.folder / "backup"
        for name in "before", "after":
            self.out("create", "-p", f"{source}/{name}", "secret")
        revision = self.revision()
        self.out("snapshot", "save", file, *ROOT)
        self.out("rm", f"{source}/before")
        self.out("acl", "set", f"{source}/after", "auth::cdrwa", *ANN)
        self.out("rm", f"{source}/after")
        moments = ("--backup", file), ("--revision", revision)
        for moment in moments:
            self.fails(REFUSED, "closed since", "cp", f"{source}/after", self.copy, *moment, *ANN)
        self.out("acl", "set", source, "auth::cdrwa", *ANN)
        for moment in moments:
            self.fails(REFUSED, "closed since", "cp", f"{source}/before", self.copy, *moment, *ANN)
        self.fails(REFUSED, "closed since", "undo", f"{source}/before", "--yes", *ANN)
        self.out("undo", f"{source}/after", "--yes", *ANN)
        self.out("undo", f"{source}/before", "--yes", "--force", *ANN)
        # The parent has lost no readers since this second deletion.
        self.out("rm", f"{source}/before", *ANN)
        self.out("undo", f"{source}/before", "--yes", *ANN)

    def test_whoever_may_delete_below_an_unreadable_parent_can_undo_that(self):
        home = f"{self.top}/home"
        self.out("create", "-p", f"{home}/bob/key", "kept")
        revision = self.revision()
        self.out("acl", "set", home, "auth::cdrwa", "world:anyone:cd", *ANN)
        self.out("rm", "-r", f"{home}/bob")
        self.out("undo", f"{home}/bob", "--yes")
        self.assertEqual(self.out("get", f"{home}/bob/key").strip(), "kept")
        self.out("rm", "-r", f"{home}/bob")
        self.out("acl", "set", home, "auth::cdrwa", *ANN)
        self.fails(REFUSED, "PERMISSION_DENIED", "ls", f"{home}/bob", "--revision", revision)

    def test_export_keeps_protected_nodes_from_other_users(self):
        for name in ("open", "closed"):
            self.out("create", f"{self.top}/{name}", "data")
        self.out("acl", "set", f"{self.top}/closed", "auth::r", *ANN)
        (self.folder / "closed").write_text("longer data")
        self.out("export", self.top, self.folder, *ANN, umask=0o022)
        self.out("export", "/", f"{self.folder}/rooted/", *ANN,
                 "--endpoints", self.pandod.endpoint + self.shop, umask=0o022)
        modes = {"open": 0o644, "closed": 0o600, "shop": 0o700, "shop/key": 0o600,
                 "rooted": 0o700, "rooted/key": 0o600}
        self.assertEqual({name: (self.folder / name).stat().st_mode & 0o777 for name in modes},
                         modes)
        self.assertEqual((self.folder / "closed").read_text(), "data")

    def test_nodes_leave_only_on_request(self):
        key, wider = f"{self.shop}/key", f"{self.top}/wider"
        self.make_namespace(wider, "ann", "bob")
        rooted = ("--endpoints", self.pandod.endpoint + self.shop)
        dump = self.out("dump", "/", *rooted, *ANN)
        for words in (("cp", "-r", self.shop, self.copy, *ANN), ("cp", key, self.copy, *ROOT),
                      ("mv", key, self.copy, *ANN), ("load", "-", self.copy, *ROOT),
                      ("cp", key, f"{wider}/key", *ANN), ("cp", key, f"{wider}/key", *ROOT)):
            self.fails(REFUSED, WOULD_OPEN, *words, input=dump)
        self.fails(REFUSED, "top of a namespace", "mv", self.shop, self.copy, *ROOT)
        self.fails(REFUSED, "NO_NODE", "get", self.copy, *ROOT)
        self.out("load", "-", "/inside", *rooted, *ANN, input=dump)
        self.assert_closed(f"{self.shop}/inside")
        self.out("cp", key, self.copy, "--no-namespaces", *ANN)
        self.assertEqual(self.out("get", self.copy), "secret")

    def test_undo_does_not_open_a_removed_namespace(self):
        revision, file = self.revision(), self.folder / "backup"
        self.out("snapshot", "save", file, *ROOT)
        self.out("namespace", "rm", "-r", self.shop, *ROOT)
        self.fails(REFUSED, "only the superuser", "undo", self.top, "--to", revision, "-y", *ANN)
        self.fails(REFUSED, WOULD_OPEN, "undo", self.top, "--to", revision, "-y", *ROOT)
        self.make_namespace(self.shop, "ann")
        self.out("undo", self.top, "--to", revision, "-y", *ROOT)
        self.assert_closed(self.shop)
        self.out("namespace", "rm", "-r", self.shop, *ROOT)
        from_backup = ("undo", self.top, "--backup", file, "-y", *ROOT)
        self.fails(REFUSED, r"digest:ann \(write\)(.|\n)*add --old-members", *from_backup)
        self.out(*from_backup, "--old-members")
        self.assert_closed(self.shop)

    def test_an_undone_deletion_does_not_open_a_removed_namespace(self):
        self.out("namespace", "rm", "-r", self.shop, *ROOT)
        self.fails(REFUSED, WOULD_OPEN, "undo", self.top, "-y", *ROOT)
        self.fails(0, "only its ACLs protect", "undo", self.top, "-y", "--no-namespaces", *ROOT)
        self.assertEqual(self.out("get", f"{self.shop}/key"), "secret")

    def test_undo_does_not_pass_over_a_namespace_that_was_removed_without_its_nodes(self):
        late = f"{self.top}/late"
        # No node of this namespace is written while it exists.
        self.out("create", "-p", f"{late}/dir/key", "secret")
        self.make_namespace(late, "ann")
        self.out("create", f"{self.top}/outside")
        revision = self.revision()
        self.out("namespace", "rm", "--keep-nodes", late, *ROOT)
        rooted = ("/key", "--endpoints", f"{self.pandod.endpoint}{late}/dir")
        for where in ((self.top,), (late,), (f"{late}/dir/key",), rooted):
            undo = ("undo", *where, "--to", revision, "-y")
            self.fails(REFUSED, WOULD_OPEN, *undo, *ROOT)
            self.fails(REFUSED, f"{WOULD_OPEN}|history of a removed namespace", *undo, *ANN)
            self.fails(0, "only its ACLs protect", *undo, "--no-namespaces", *ROOT)
        # Since its removal, the nodes are meant to be open.
        self.out("undo", self.top, "--to", self.revision(), "-y", *ROOT)

    def test_the_live_copy_refuses(self):
        other = self.server().start()
        export = ("export", "zookeeper", f"127.0.0.1:{other.ports[3]}", self.top, "--once", *ANN)
        self.fails(REFUSED, "has no namespaces", *export)
        self.assertIn("NO_NODE", other.pando("get", self.top, check=False).stderr)
        self.out(*export, "--no-namespaces")
        self.assertEqual(other.pando("get", f"{self.shop}/key").stdout, "secret")


if __name__ == "__main__":
    harness.main()
