"""Tests that what a command deletes can be brought back, and how `pando undo PATH` finds it."""

import json
import os
import pty
import select
import shutil
import subprocess
import time

import harness
from harness import api
from harness import zookeeper_client as zk
from harness.subtree_case import ANN, REFUSED, USAGE
from undo_case import KEPT, TOO_MANY, UndoCase, printed_command

MEGABYTE = b"x" * 1_000_000


class LastDeletion(UndoCase):
    def test_it_is_that_of_one_client_and_later_writes_stay(self):
        top, client = self.top, self.session()[0]
        self.create("/app", "/app/a", "/app/b", "/job", "/other")
        self.run_all(*["create -s @/app/n-"] * 4, *(f"rm @/app/n-{i:010}" for i in (3, 4, 5)))
        client.delete(f"{top}/app/a")
        self.run_all("rm @/job")
        client.set(f"{top}/app/b", b"last")
        for path in ("/app/b", "/app/n-0000000002", "/app"):
            client.delete(top + path)
        client.delete(client.create(f"{top}/lock", flags=zk.EPHEMERAL))
        self.run_all("set @/other later", "create @/app anew", "create @/app/new")

        shown = self.fails(REFUSED, "author is .*session(.|\n)*keeps 1 node(.|\n)*--yes\n",
                           "undo", top, "--force", input="")
        self.assertIn(f"keep    {top}/app: it has been created again", shown.stdout)
        self.assertIn("3 created", self.undo_keeping("undo", top, "--force").stdout)
        self.assertEqual({path: node["data"] for path, node in self.nodes(top).items()},
                         {"": "", "/app": "anew", "/app/a": "/app/a", "/app/b": "last",
                          "/app/n-0000000002": None, "/app/new": None, "/other": "later"})
        self.assertEqual(self.out("create", "-s", f"{top}/app/n-")[-3:-1], "06")
        self.assertIn("0 created", self.undo_keeping("undo", top, "--force").stdout)

    def test_children_come_back_to_a_parent_that_allows_only_deleting_them(self):
        self.create("/p", "/p/a", "/p/b", "/untouched")
        self.run_all("acl set @/p world:anyone:dra", "acl set @/untouched world:anyone:dra")
        before = self.contents()
        for option in ("--deleted-after={0}", "--to={0}", "--changes={1}.."):
            with self.subTest(option):
                revision = int(self.revision())
                self.run_all("rm @/p/a")
                self.undo(option.format(revision, revision + 1))
                self.assertEqual(self.contents(), before)
        self.assertEqual(self.nodes(self.top)["/untouched"]["acl_version"], 1)
        self.run_all("acl set @/p world:anyone:dr", "rm @/p/b")
        self.fails(REFUSED, "you lack CREATE", "undo", self.top, "--yes")

    def test_a_pause_ends_it_unless_the_parent_follows(self):
        self.create("/old", "/slow", "/slow/a")
        client = self.session()[0]
        for path in ("/old", "/slow/a"):
            client.delete(self.top + path)
            time.sleep(2.1)
        client.delete(f"{self.top}/slow")
        self.fails(REFUSED, "2 nodes.*\n.*1 node, such as .*/old", "undo", self.top, "-y")
        self.undo("--force")
        self.assertEqual(sorted(self.nodes(self.top)), ["", "/slow", "/slow/a"])

    def test_of_two_deletions_of_a_node_the_later_counts(self):
        self.create("/a")
        self.run_all("rm -r @", "undo @ --yes", "set @/a second", "rm @/a")
        self.undo()
        self.assertEqual(self.out("get", f"{self.top}/a"), "second")

    def test_an_expired_container_comes_back_with_its_child(self):
        self.pandod = self.server("--container-lifetime=1s", *self.FLAGS).start()
        self.create()
        self.run_all("create -c @/box", "create @/box/a x", "rm @/box/a")
        harness.wait_until(lambda: self.out("ls", self.top) == "", "the container's end")
        self.undo()
        self.assertEqual(self.out("get", f"{self.top}/box/a"), "x")

    def test_a_node_that_is_created_after_the_plan_stays(self):
        self.create(*TOO_MANY)
        self.run_all("rm -r @")
        undo = self.popen([harness.PANDO, "undo", self.top, "--yes"], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, env=self.pandod.environment())
        # The plan is too long for the pipe, which holds the command before it writes.
        self.assertTrue(select.select([undo.stdout], [], [], 60)[0])
        self.run_all("create -p @/7 theirs")
        said = undo.communicate(timeout=harness.DEADLINE_S)[1]
        self.assertEqual(undo.returncode, REFUSED, said)
        self.assertIn(KEPT, said)
        nodes = self.nodes(self.top)
        self.assertEqual((len(nodes), nodes["/7"]["data"]), (len(TOO_MANY) + 1, "theirs"))

    def test_another_server_answers_for_a_repaired_one(self):
        ensemble = harness.Ensemble(self.folder, *self.FLAGS, "--wal-segment-bytes=64KiB",
                                    "--snapshot-wal-bytes=64KiB")
        self.addCleanup(ensemble.close)
        ensemble.start().pando("create", "-p", "/shop/key", "value")
        revision = json.loads(ensemble.pando("get", "/shop/key", "-o", "json").stdout)
        revision = revision["stat"]["create_revision"]
        ensemble.pando("rm", "-r", "/shop")
        self.pandod = ensemble.followers()[0]

        def is_repaired_without_history():
            self.pandod.stop()
            shutil.rmtree(self.pandod.data_dir)
            for _ in range(8):
                ensemble.pando("create", "-s", "/filler-", "-", input="x" * 1_000_000)
            watch = self.popen([harness.PANDO, "watch", "/shop", "--from", revision],
                               stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                               env=self.pandod.start().environment())
            return "COMPACTED" in watch.stdout.readline()

        harness.wait_until(is_repaired_without_history, "a repair from a snapshot")
        self.assertEqual(self.out("get", "/shop/key", "--revision", revision), "value")
        self.assertEqual(len(self.history("/shop/key")), 2)
        self.assertEqual(self.out("ls", "/shop", "--revision", revision), "key\n")
        self.out("undo", "/shop", "--yes")
        self.assertEqual(ensemble.pando("get", "/shop/key", "--linearizable").stdout, "value")


class TakingBack(UndoCase):
    def test_an_undo_is_taken_back_without_the_writes_of_others(self):
        for name, paths in (("small", TOO_MANY[:9]), ("large", TOO_MANY)):
            with self.subTest(name):
                self.top += name
                self.create("/other", "/gone", *(f"/gone{path}" for path in paths))
                self.run_all("rm -r @/gone")
                said = self.pandod.pando("undo", self.top, "--yes").stderr
                self.run_all("set @/other later", "create @/new n", "set @/gone/1 later",
                             "create @/gone/2/child c", "acl set @/gone/3 world:anyone:r")
                command = printed_command(said)
                shown = self.fails(REFUSED, "keeps 2 nodes(.|\n)*add --yes\n", *command, input="")
                self.assertIn(f"keep    {self.top}/gone/1: it has been written", shown.stdout)
                before = self.contents()
                again = self.undo_keeping(*command).stderr
                self.assertEqual(
                    {path: node["data"] for path, node in self.nodes(self.top).items()},
                    {"": "", "/other": "later", "/new": "n", "/gone": "/gone", "/gone/1": "later",
                     "/gone/2": "/gone/2", "/gone/2/child": "c", "/gone/3": "/gone/3"})
                self.take_back(again)
                self.assertEqual(self.contents(), before)

    def test_a_load_is_taken_back_without_the_writes_of_others(self):
        self.create("/a", "/b", "/c", "/d")
        dump = self.out("dump", self.top)
        self.run_all("set @/a mine", "set @/b mine", "create -p @/extra/x e", "rm @/d")
        said = self.pandod.pando("load", "-", "--delete", input=dump).stderr
        self.run_all("set @/b later", "rm @/c")
        self.undo_keeping(*printed_command(said))
        self.assertEqual({path: node["data"] for path, node in self.nodes(self.top).items()},
                         {"": "", "/a": "mine", "/b": "later", "/extra": None, "/extra/x": "e"})

    def test_a_take_back_names_the_nodes_that_it_may_not_read(self):
        self.create("/a", "/b", "/c")
        dump = self.out("dump", self.top)
        self.run_all("set @/a mine", "set @/b mine", "set @/c mine")
        self.run_all("acl set @/a auth::cdrwa", user=ANN)
        said = self.pandod.pando("load", "-", "--no-acls", *ANN, input=dump).stderr
        self.run_all("acl set @/b auth::cdrwa", user=ANN)
        undo = (*printed_command(said), "--yes")
        for flags, data in (((), "/c"), (("--partial",), "mine")):
            self.fails(REFUSED, "/a: you may not read it.*\n.*/b: you may not read it", *undo,
                       *flags)
            self.assertEqual(self.out("get", f"{self.top}/c"), data)

    def test_an_interrupted_take_back_is_to_be_repeated_with_its_session(self):
        self.create(*TOO_MANY)
        self.run_all("create @-empty")
        said = self.pandod.pando("load", "-", self.top, "--delete",
                                 input=self.out("dump", f"{self.top}-empty")).stderr
        said = self.pandod.pando(*printed_command(said), "--yes").stderr
        undo = printed_command(said)
        self.assertRegex(undo[-1], r"^session:\d+$")
        self.fails(0, f"run it again with --changes {undo[-1]}\n", *undo, "--dry-run")

    def test_bad_ranges(self):
        for text in ("7", "..7", "1..", "9..7", "7...9", "a..b", "session:", "session:0"):
            self.fails(USAGE, "two ascending revisions", "undo", self.top, "--changes", text)
        for text in ("2..99999999", "99999999..", "session:99999999"):
            self.fails(REFUSED, "in the future", "undo", self.top, "--changes", text)


class NothingIsLost(UndoCase):
    FLAGS = ("--changes-bytes=16MiB", *UndoCase.FLAGS)

    def fill(self, megabytes):
        """Creates a subtree whose writes the history no longer has."""
        client = self.session()[0]
        self.create()
        for index in range(megabytes):
            client.create(f"{self.top}/{index}", MEGABYTE)
        for _ in range(18):
            client.create("/flood-", MEGABYTE, flags=zk.SEQUENTIAL)
        return self.contents()

    def test_a_large_change_goes_in_many_requests(self):
        self.create()
        dump, file = self.out("dump", self.top), self.folder / "backup"
        self.out("snapshot", "save", file)
        self.run_all("rm @")
        before = self.fill(6)
        self.fails(REFUSED, "add --no-undo", "undo", self.top, "--backup", file, "-y", "--atomic")
        for words in (("undo", self.top, "--backup", file, "-y"), ("rm", "-r", self.top),
                      ("load", "-", "--delete")):
            command = printed_command(self.pandod.pando(*words, input=dump).stderr)
            self.out(*command, "--yes")
            self.assertEqual(self.contents(), before)

    @harness.smoke
    def test_one_request_may_delete_half_of_the_history(self):
        before = self.fill(8)
        api.Caller(self.pandod.ports[0]).ask("TreeService/Delete", path=self.top, recursive=True)
        self.undo()
        self.assertEqual(self.contents(), before)
        self.take_back(self.pandod.pando("rm", "-r", "--atomic", self.top).stderr)
        self.assertEqual(self.contents(), before)

    def test_a_larger_request_leaves_the_other_deletions_in_the_history(self):
        self.fill(20)
        self.run_all("create @-small kept", "rm @-small", "rm -r @ --no-undo")
        self.fails(REFUSED, "the history lacks its data(.|\n)*16 nodes cannot be put back", "undo",
                   self.top, "-y")
        self.undo(path="-small")
        self.assertEqual(self.out("get", f"{self.top}-small"), "kept")

    def test_data_beyond_one_request_is_found_in_its_write(self):
        self.pandod = self.server(*self.FLAGS).start()
        self.create()
        client = self.session()[0]
        for index in range(9):
            client.create(f"{self.top}/{index}", MEGABYTE)
        before = self.contents()
        self.run_all("rm -r @ --no-undo")
        self.undo()
        self.assertEqual(self.contents(), before)

    def test_more_than_half_of_the_history_needs_a_flag(self):
        self.create()
        dump = self.out("dump", self.top)
        self.run_all("rm @")
        before = self.fill(9)
        for flags in ("-r", "-rf"):
            self.fails(REFUSED, "cannot be undone.*--no-undo", "rm", flags, self.top)
        self.fails(REFUSED, "be undone.*--no-undo", "load", "-", "--delete", input=dump)
        terminal, inner = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, inner)
        typed = self.popen([harness.PANDO, "rm", "-r", self.top], stdin=inner, stderr=inner,
                           env=self.pandod.environment())
        self.assertEqual(typed.wait(harness.DEADLINE_S), REFUSED)
        self.assertEqual(self.contents(), before)
        self.fails(0, r"\A\Z", "load", "-", "--delete", "--no-undo", input=dump)

    def test_acls_count_against_the_history(self):
        self.create()
        empty = self.out("dump", self.top)
        head = {"format": "pando-dump", "version": 1, "path": self.top}
        nodes = [{"path": f"{self.top}/{index}", "data": None, "kind": "persistent",
                  "acl": ["world:anyone:cdrwa",
                          *(f"x509:CN={index}-{entry}{'n' * 990}:r" for entry in range(15))]}
                 for index in range(600)]
        lines = [head, {"path": self.top, "data": None, "kind": "persistent"}, *nodes,
                 {"end": True, "nodes": len(nodes) + 1}]
        self.out("load", "-", "--no-undo",
                 input="".join(json.dumps(line) + "\n" for line in lines))
        self.fails(REFUSED, "cannot be undone.*--no-undo", "rm", "-r", self.top)
        self.fails(REFUSED, "be undone.*--no-undo", "load", "-", "--delete", input=empty)

    def test_unreadable_nodes(self):
        self.create("/leaf", "/parent", "/parent/child")
        self.run_all("acl set @/leaf auth::ra", "acl set @/parent auth::ra world:anyone:d",
                     user=ANN)
        before = self.contents(*ANN)
        self.fails(REFUSED, "/parent does not let you list", "rm", "-r", self.top)
        self.assertEqual(self.contents(*ANN), before)
        self.out("rm", f"{self.top}/parent/child", *ANN)
        del before["/parent/child"]
        self.fails(0, "only a client that may read", "rm", "-r", self.top)
        self.fails(REFUSED, "/leaf: you may not read", "undo", self.top, "-y")
        self.undo(*ANN)
        self.assertEqual(self.contents(*ANN), before)

    @harness.smoke
    def test_the_printed_command_needs_no_editing(self):
        path = f"{self.top}/it's $HOME"
        self.out("create", "-p", path, "x")
        bare = {"env": harness.clean_environment()}
        done = self.pandod.pando("rm", "-r", path, "--endpoints", self.pandod.endpoint, *ANN,
                                 **bare)
        self.assertNotIn("secret", done.stderr)
        self.out(*printed_command(done.stderr), "--yes", **bare)
        self.assertEqual(self.out("get", path), "x")


class Times(UndoCase):
    def test_a_time_of_the_history_undoes_that_change_and_no_earlier_one(self):
        self.create()
        client = self.session()[0]
        for value in (b"1", b"2", b"3"):
            client.set(self.top, value)
            time.sleep(0.003)
        shown = self.out("history", self.top, "-n", "1", "-o", "raw").split("\t")[0]
        self.assertEqual(self.out("get", self.top, "--revision", shown), "2")
        self.assertEqual([one["data"] for one in self.history(self.top, "--since", shown)], ["3"])
        watch = self.popen([harness.PANDO, "watch", self.top, "--from", shown],
                           stdout=subprocess.PIPE, env=self.pandod.environment())
        self.assertRegex(watch.stdout.readline(), '"3"')
        self.undo("--to", shown)
        self.assertEqual(self.out("get", self.top), "2")

    def test_a_time_that_several_changes_share_is_refused(self):
        self.create()
        client = self.session()[0]
        for xid in [client.ask_create(f"{self.top}/{index}") for index in range(500)]:
            client.answer(xid)
        times = [row.split("\t")[0] for row in
                 self.out("history", "-r", self.top, "-o", "raw").splitlines()]
        self.fails(REFUSED, "several changes have the time", "undo", self.top, "--to",
                   max(times, key=times.count), "-y")

    def test_the_plan_says_how_the_output_of_date_was_read(self):
        self.create()
        for zone in ("UTC", "Asia/Kolkata", "America/Sao_Paulo", "Australia/Lord_Howe"):
            env = {**self.pandod.environment(), "TZ": zone, "LC_ALL": "C"}
            text = subprocess.check_output(["date", "-d", "@1700000000"], env=env, text=True)
            self.fails(0, r"\(2023-11-14T22:13:20.000Z\), .* ago; .* revision \d+", "undo",
                       self.top, "--to", text, "--dry-run", env=env)
        self.fails(USAGE, "needs its zone", "ls", self.top, "--revision", "yesterday 14:30",
                   env={**env, "TZ": "CET-1CEST"})
        self.fails(USAGE, "no time of day", "ls", self.top, "--revision", "yesterday")


if __name__ == "__main__":
    harness.main()
