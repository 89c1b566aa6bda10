"""Tests that a command stops if its plan would widen access, would write to another place, or may
not be the plan that the user meant."""

import json
import subprocess
import time

import harness
from harness import zookeeper_client as zk
from harness.console import Console
from harness.subtree_case import ANN, REFUSED
from undo_case import TOO_MANY, UndoCase, printed_command


class Consent(UndoCase):
    def rooted(self):
        return ("--endpoints", self.pandod.endpoint + self.top)

    def assert_stops(self, says, *words, **run):
        before = self.nodes("/", *ANN)
        said = self.fails(REFUSED, says, *words, **run).stderr
        self.assertEqual(self.nodes("/", *ANN), before)
        return said

    def test_parents_that_were_created_again_get_their_data_and_acls(self):
        self.create("/members", "/members/old")
        self.run_all("acl set -R @ auth::cdrwa", user=ANN)
        before = self.contents(*ANN)
        self.run_all("rm -r @", user=ANN)
        member = self.session()[0]
        member.create(self.top)
        member.create(f"{self.top}/members")
        member.create(f"{self.top}/members/new", flags=zk.EPHEMERAL)
        self.undo(*ANN)
        after = self.contents(*ANN)
        del after["/members/new"]
        self.assertEqual(after, before)

    def test_the_parents_that_a_lock_creates_are_put_back_too(self):
        self.create("/lock")
        self.run_all("acl set -R @ auth::cdrwa", user=ANN)
        before = self.contents(*ANN)
        self.run_all("rm -r @", user=ANN)
        self.out("lock", f"{self.top}/lock", *ANN, "--", "true")
        self.undo(*ANN)
        self.assertEqual(self.contents(*ANN), before)

    @harness.smoke
    def test_no_command_widens_an_acl_unasked(self):
        self.create("/staging", "/staging/db", "/prod", "/prod/db")
        staging, prod = f"{self.top}/staging", f"{self.top}/prod"
        dump, revision = self.out("dump", prod), self.revision()
        self.run_all("acl set -R @/prod auth::cdrwa", user=ANN)
        closed = self.contents(*ANN)
        for words in (("cp", "-r", staging, prod), ("load", "-"),
                      ("undo", prod, "--to", revision, "--yes")):
            self.assert_stops("db: digest:ann:x:cdrwa -> world(.|\n)*widens access.*--force",
                              *words, *ANN, input=dump)
            said = self.pandod.pando(*words, "--force", *ANN, input=dump).stderr
            self.out("get", f"{prod}/db")
            self.take_back(said, *ANN)
            self.assertEqual(self.contents(*ANN), closed)

    def test_a_dump_lands_only_under_its_own_root(self):
        self.create("/setting")
        inner, outer = self.out("dump", "/", *self.rooted()), self.out("dump", self.top)
        self.run_all("set @/setting wrong")

        def of_version_1(dump):
            head, rest = dump.split("\n", 1)
            return json.dumps({"format": "pando-dump", "version": 1,
                               "path": json.loads(head)["path"]}) + "\n" + rest

        for form in (str, of_version_1):
            for words in ((), ("/",)):
                self.assert_stops("another root", "load", "-", *words, "--delete", *ANN,
                                  input=form(inner))
            self.assert_stops("another root", "load", "-", *self.rooted(), input=form(outer))
            for words in (self.rooted(), (self.top,)):
                self.run_all("set @/setting wrong")
                loaded = self.json("load", "-", "--delete", *words, input=form(inner))
                self.assertEqual(loaded["updated"], 1)

    def test_a_unix_time_is_no_revision(self):
        self.create()
        now = int(time.time())
        for command, option in (("undo", "--to"), ("undo", "--deleted-after"), ("watch", "--from"),
                                ("history", "--since"), ("get", "--revision")):
            for number in (now, now * 1000):
                self.fails(REFUSED, f"Unix time.*write @{now}", command, self.top, option, number)

    def test_a_range_with_several_authors_stops(self):
        self.create("/a", "/b")
        first = self.revision()
        self.run_all("cp @/a @/copy", "set @/b theirs")
        self.assert_stops("somebody else", "undo", self.top, "-y", "--changes", f"{first}..")


class Sessions(UndoCase):
    def test_a_copy_is_taken_back_alone_and_with_its_new_ancestors(self):
        self.create("/a", "/a/b")
        before = self.contents()
        said = self.pandod.pando("cp", "-r", f"{self.top}/a", f"{self.top}/new/below").stderr
        self.assertEqual(self.history(f"{self.top}/new")[0]["author"]["name"], "pando cp (bulk)")
        self.take_back(said)
        self.assertEqual(self.contents(), before)
        self.assertNotIn("pando ", self.out("session", "ls", "-o", "raw"))

    def test_every_write_has_a_named_session_that_ends_with_it(self):
        console = Console(self.pandod.environment())
        self.addCleanup(console.close)
        self.create()
        self.run_all("create @/a", "set @/a x", "acl set @/a world:anyone:cdrw", "rm @/a")
        for method in ("PUT", "PUT", "DELETE"):
            console.ok(method, f"/v1/nodes{self.top}/b")
        authors = [change["author"] for change in self.history("-r", self.top)]
        self.assertEqual([author["name"] for author in authors],
                         [f"pando {name} (command)" for name in
                          ("txn", "create", "set", "acl", "rm", *["console"] * 3)])
        self.assertEqual(len({author["session_id"] for author in authors}), len(authors))
        self.assertNotIn("pando ", self.out("session", "ls", "-o", "raw"))
        # An ephemeral node is refused, because it would vanish with the session of its request.
        ephemeral = {"create": {"path": f"{self.top}/e", "kind": "EPHEMERAL"}}
        refused = console.call("POST", "/v1/transactions", {"then_operations": [ephemeral]})
        self.assertRegex(refused.json["message"], "session")

    def test_an_import_and_a_change_of_acls_are_taken_back_alone(self):
        folder = self.folder / "files"
        (folder / "new").mkdir(parents=True)
        for name in ("a", "new/b"):
            (folder / name).write_text("imported")
        self.create("/a", "/other")
        for words in (("import", folder, self.top),
                      ("acl", "set", "-R", self.top, "world:anyone:cdrwa", "ip:10.0.0.1:r")):
            before = self.contents()
            said = self.pandod.pando(*words).stderr
            self.assertNotEqual(self.contents(), before)
            later = self.out("create", "-s", f"{self.top}/later-").strip()
            self.take_back(said)
            self.out("rm", later)
            self.assertEqual(self.contents(), before)

    def test_a_change_of_acls_is_taken_back_also_where_clients_have_written_since(self):
        self.create("/written", "/protected", "/replaced")
        self.session()[0].create(f"{self.top}/held", flags=zk.EPHEMERAL)
        self.run_all("acl set -R @ ip:127.0.0.1:cdrwa")
        said = self.pandod.pando("acl", "set", "-R", self.top, "world:anyone:cdrwa").stderr
        self.run_all("set @/written later", "acl set @/protected world:anyone:ra", "rm @/replaced",
                     "create @/replaced")
        self.undo_keeping(*printed_command(said))
        acls = {name: self.out("acl", "get", self.top + name).strip()
                for name in ("", "/written", "/held", "/protected", "/replaced")}
        self.assertEqual(acls, {"": "ip:127.0.0.1:cdrwa", "/written": "ip:127.0.0.1:cdrwa",
                                "/held": "ip:127.0.0.1:cdrwa", "/protected": "world:anyone:ra",
                                "/replaced": "world:anyone:cdrwa"})
        self.assertEqual(self.out("get", f"{self.top}/written"), "later")

    def test_a_command_says_so_if_its_caller_cannot_take_it_back(self):
        self.create("/hidden")
        (self.folder / "files").mkdir()
        (self.folder / "files/hidden").write_text("imported")
        said = self.pandod.pando("acl", "set", "-R", self.top, "world:anyone:cdrwa").stderr
        self.assertNotIn("warning", said)
        said = self.pandod.pando("acl", "set", "-R", f"{self.top}/hidden", "world:anyone:w").stderr
        self.assertIn("only a client with ADMIN", said)
        said = self.pandod.pando("import", self.folder / "files", self.top).stderr
        self.assertIn(f"only a client that may read {self.top}/hidden", said)

    def test_a_copy_that_has_changed_only_an_acl_is_taken_back_beside_later_data(self):
        self.run_all("create -p @/from same", "create @/to same",
                     "acl set @/from ip:127.0.0.1:cdrwa")
        said = self.pandod.pando("cp", f"{self.top}/from", f"{self.top}/to").stderr
        self.run_all("set @/to later")
        self.take_back(said)
        self.assertEqual(self.out("acl", "get", f"{self.top}/to").strip(), "world:anyone:cdrwa")
        self.assertEqual(self.out("get", f"{self.top}/to"), "later")

    def test_an_import_overwrites_what_a_copy_would_not(self):
        folder = self.folder / "files"
        folder.mkdir()
        for name in ("hidden", "held"):
            (folder / name).write_text("imported")
        self.create("/hidden")
        self.run_all("acl set @/hidden world:anyone:w auth::r", "set / root", user=ANN)
        self.session()[0].create(f"{self.top}/held", flags=zk.EPHEMERAL)
        for top in (self.top, "/"):
            self.out("import", folder, top)
        self.assertEqual([self.out("get", path, *ANN)
                          for path in (f"{self.top}/hidden", f"{self.top}/held", "/")],
                         ["imported", "imported", "root"])

    def test_a_folder_of_an_import_erases_no_data_that_cannot_be_read(self):
        folder = self.folder / "files"
        (folder / "hidden").mkdir(parents=True)
        self.out("create", "-p", f"{self.top}/hidden", "precious")
        self.run_all("acl set @/hidden world:anyone:cdw auth::r", user=ANN)
        self.fails(REFUSED, "may not read", "import", folder, self.top)
        self.assertEqual(self.out("get", f"{self.top}/hidden", *ANN), "precious")

    def test_acls_of_a_subtree_can_be_set_although_no_node_is_readable(self):
        self.create("/a")
        for acl in ("world:anyone:cdwa", "world:anyone:cdrwa"):
            self.out("acl", "set", "-R", self.top, acl)
        self.assertIn("cdrwa", self.out("acl", "get", f"{self.top}/a"))

    def test_the_session_is_marked_whatever_its_client_is_called(self):
        self.create("/a")
        for name, shown in (("deploy", "deploy (bulk)"), ("n" * 256, "pando (bulk)")):
            self.pandod.pando("--client-name", name, "cp", f"{self.top}/a", f"{self.top}/{name}")
            self.assertEqual(self.history(f"{self.top}/{name}")[0]["author"]["name"], shown)

    def test_a_namespace_without_a_free_session_can_be_repaired(self):
        self.run_all("namespace create @ --max-sessions 1", "namespace grant @ world:anyone write")
        self.session()[0].create(f"{self.top}/a")
        said = self.pandod.pando("cp", f"{self.top}/a", f"{self.top}/b").stderr
        self.assertRegex(said, r"--changes \d+\.\.\d+\n$")
        self.take_back(said.splitlines()[-1])
        self.take_back(self.pandod.pando("rm", "-r", f"{self.top}/a").stderr)
        self.run_all("set @/a repaired")
        self.assertEqual(self.out("ls", self.top), "a\n")

    def test_the_same_copy_and_deletion_may_run_twice_at_once(self):
        self.create(*(path + child for path in TOO_MANY for child in ("", "/a", "/b")))
        for words in (("cp", "-r", self.top, "/twice"), ("diff", self.top, "/twice"),
                      ("rm", "-rf", "/twice")):
            both = [self.popen([harness.PANDO, *words, "--timeout=120s"], stdout=subprocess.DEVNULL,
                               env=self.pandod.environment()) for _ in range(2)]
            self.assertEqual([one.wait(harness.DEADLINE_S) for one in both], [0, 0], words)

    def test_one_rm_of_two_subtrees_is_one_deletion(self):
        self.create("/a", "/b")
        self.run_all("rm -r @/a @/b")
        self.assertEqual(self.undo()["created"], 2)

    def test_a_large_move_that_is_in_use_is_not_split(self):
        self.create(*TOO_MANY)
        said = self.pandod.pando("mv", self.top, f"{self.top}-new").stderr
        self.run_all("set @-new/7 later")
        self.fails(REFUSED, "`pando mv (.|\n)*nothing was written", *printed_command(said), "--yes")

    def test_a_full_quota_ends_a_large_copy(self):
        self.create(*TOO_MANY)
        self.run_all("create @-small", "quota set @-small --max-nodes 10")
        self.fails(REFUSED, "incomplete.*QUOTA_EXCEEDED", "cp", "-r", self.top, f"{self.top}-small")


if __name__ == "__main__":
    harness.main()
