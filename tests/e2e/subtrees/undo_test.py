"""Tests `pando undo`, `mv`, `load --delete`, and the options --revision and --backup."""

import datetime
import os
import pty
import random
import select
import subprocess
import threading
import time

import harness
from harness import proxies
from harness import zookeeper_client as zk
from harness.subtree_case import ANN, BOB, REFUSED, USAGE
from undo_case import TOO_MANY, UndoCase, without

NOWHERE = ("--endpoints", "127.0.0.1:1")


class Undo(UndoCase):
    def test_shows_its_plan_and_then_puts_all_back_in_one_write(self):
        top = self.top
        self.create("/acl", "/data", "/same")
        self.run_all("create @/kind -c", "create @/kind/child x", "create @/ttl t --ttl 1h")
        before, revision = self.contents(), self.revision()
        self.run_all("acl set @/acl world:anyone:ra", "set @/data bad", "rm @/ttl", "rm -r @/kind",
                     "create @/kind", "create -p @/new/below")
        broken, latest = self.contents(), self.revision()

        shown = self.fails(REFUSED, "to confirm, add --yes", "undo", top, "--to", revision,
                           input="")
        self.assertEqual(shown.stdout.replace(top, "@").splitlines(), [
            "update  @/acl: acl world:anyone:ra -> world:anyone:cdrwa",
            'update  @/data: data "bad" -> "/data"',
            "replace @/kind: kind persistent -> container", 'create  @/kind/child: "x"',
            "delete  @/new", "delete  @/new/below", 'create  @/ttl: "t"',
            "dry run: 3 created, 2 updated, 3 deleted, 2 unchanged"])
        self.assertEqual(self.out("undo", top, "--to", revision, "--dry-run", "-y"), shown.stdout)
        self.assertEqual(self.contents(), broken)

        self.assertTrue(self.undo("--to", revision, "--force")["atomic"])
        self.assertEqual(self.contents(), before)
        self.assertEqual(self.nodes(top)["/data"]["version"], 2)
        self.assertEqual(len({one["revision"] for one in self.history("-r", top, "-n", "8")}), 1)
        self.undo("--to", latest)
        self.assertEqual(self.contents(), broken)

    def test_random_states_are_read_and_restored(self):
        rng, states = random.Random(1), []
        self.create()
        for step in range(60):
            path = self.top + "".join(rng.choices(["/a", "/b", "/a-b"], k=rng.randint(1, 2)))
            line = rng.choice([
                f"create -p @ {step}", "create -c @", "create --ttl 1h @ t", f"set @ {step}",
                "set @ --null", "rm -r @", "acl set -R @ auth::cdrwa", "acl set @ auth::dra",
                "acl set @ world:anyone:cdrwa"])
            self.pandod.pando(*line.replace("@", path).split(), *ANN, check=False)
            if step % 12 == 0:
                states.append((self.revision(), self.nodes(self.top, *ANN), self.contents(*ANN),
                               self.out("ls", "-lR", self.top, *ANN)))
        rng.shuffle(states)
        for revision, nodes, contents, listing in states:
            past = ("--revision", revision, *ANN)
            self.assertEqual(without(self.nodes(self.top, *past), "next_sequence"),
                             without(nodes, "next_sequence"))
            self.assertEqual(self.out("ls", "-lR", self.top, *past), listing)
            self.out("acl", "set", "-R", self.top, "auth::cdrwa", *ANN)
            self.undo("--to", revision, "--force", *ANN)
            self.assertEqual(self.contents(*ANN), contents)

    def test_numbers_of_a_deleted_subtree_go_on(self):
        self.create()
        self.run_all("create -s @/n-")
        revision = self.revision()
        self.run_all("create -s @/n-", "set @ other", "rm -r @")
        self.fails(REFUSED, "undo that instead", "undo", f"{self.top}/n-0000000000",
                   "--to", revision)
        self.undo("--to", revision)
        self.assertEqual(self.nodes(self.top)[""]["version"], 2)
        self.assertEqual(self.out("create", "-s", f"{self.top}/n-"), f"{self.top}/n-0000000002\n")

    def test_ephemeral_nodes_and_their_parents_stay(self):
        top, client = self.top, self.session()[0]
        self.create()
        self.run_all("create -c @/kind", "create @/kind/child")
        client.create(f"{top}/left", flags=zk.EPHEMERAL)
        revision = self.revision()
        self.run_all("rm @/left", "create -p @/new/other", "rm -r @/kind", "create -p @/kind/child")
        for parent in ("new", "kind"):
            client.create(f"{top}/{parent}/held", flags=zk.EPHEMERAL)
        self.fails(REFUSED, "nothing was written.*--partial", "undo", top, "--to", revision, "-y")
        self.assertIn("/new/other", self.nodes(top))
        self.fails(REFUSED, "/kind: its kind is", "undo", top, "--to", revision, "-y", "--partial")
        self.assertEqual(sorted(self.nodes(top)),
                         ["", "/kind", "/kind/child", "/kind/held", "/new", "/new/held"])

    def test_time_and_a_single_node(self):
        self.create("/child")
        made = self.nodes(self.top)[""]["mtime_ms"] / 1000
        harness.wait_until(lambda: time.time() > made + 0.05, "the clock")
        self.run_all("set @ bad", "set @/child stays")
        zone = datetime.timezone(datetime.timedelta(hours=2))
        self.undo("--to", datetime.datetime.fromtimestamp(made + 0.01, zone).isoformat(),
                  "--only-node")
        self.assertEqual([node["data"] for node in self.nodes(self.top).values()], ["", "stays"])
        self.assertEqual(self.undo("--to", "1h")["deleted"], 2)

    def test_bad_arguments_name_their_cause(self):
        for status, says, *words in (
                (REFUSED, "has no deletion"), (USAGE, "1 or more", "--to", "0"),
                (USAGE, "is neither", "--to", "01/02/2020 10:00"),
                (USAGE, "in the future", "--to", "2999-01-01T10:00:00Z"),
                (USAGE, "excludes", "--to", "1", "--backup", "file"),
                (USAGE, "is text, not a backup", "--backup", __file__),
                (REFUSED, "in the future", "--to", "99999999"), (REFUSED, "NO_NODE", "--to", "1")):
            self.fails(status, says, "undo", self.top, *words)

    def answer_prompt(self, revision, answer, *meanwhile):
        terminal, inner = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, inner)
        undo = self.popen([harness.PANDO, "undo", self.top, "--to", revision], stdin=inner,
                          stdout=inner, stderr=inner, env=self.pandod.environment())
        shown = b""
        while b"[y/N]" not in shown:
            self.assertTrue(select.select([terminal], [], [], 30)[0], shown)
            shown += os.read(terminal, 1000)
        self.run_all(*meanwhile)
        os.write(terminal, answer)
        return undo.wait(harness.DEADLINE_S), self.out("get", self.top)

    def test_a_change_before_the_confirmation_stops_it(self):
        self.create("/other")
        revision = self.revision()
        self.run_all("set @ bad")
        planned = self.revision()
        self.assertEqual(self.answer_prompt(revision, b"\n"), (REFUSED, "bad"))
        self.assertEqual(self.answer_prompt(revision, b"y\n", "set @/other x"), (REFUSED, "bad"))
        self.fails(REFUSED, "/other has changed meanwhile", "undo", self.top, "--to", revision,
                   "--yes", "--if-unchanged-since", planned)
        self.assertEqual(self.answer_prompt(revision, b"y\n"), (0, ""))

    def undo_during(self, revision, *meanwhile):
        """The plan must be too long for a pipe, which then holds the command before it writes."""
        undo = self.popen([harness.PANDO, "undo", self.top, "--to", revision, "-y", "--force"],
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          env=self.pandod.environment())
        self.assertTrue(select.select([undo.stdout], [], [], 60)[0])
        self.run_all(*meanwhile)
        said = undo.communicate(timeout=harness.DEADLINE_S)[1]
        self.assertEqual(undo.returncode, REFUSED, said)
        return said

    def test_a_change_after_the_plan_is_never_overwritten(self):
        revision = self.revision()
        self.create(*TOO_MANY[:4095])
        self.assertIn("nothing was written", self.undo_during(revision, "set @/7 theirs"))
        self.assertIn("nothing was written", self.undo_during(revision, "rm @/8", "create @/8"))
        self.run_all("create @/more")
        self.fails(REFUSED, "TOO_LARGE", "undo", self.top, "--to", revision, "-y", "--atomic")
        said = self.undo_during(revision, "set @/7 again", "rm @/8", "create @/8")
        self.assertIn("not atomic", said)
        self.assertIn("/7: another client has changed it", said)
        self.assertEqual(sorted(self.nodes(self.top)), ["", "/7", "/8"])

    def test_an_acl_that_is_set_after_the_plan_stops_the_write_of_its_node(self):
        paths = TOO_MANY[:2000]
        self.create(*paths)
        self.run_all("set @/7 old")
        revision = self.revision()
        self.out("txn", "-", input="".join(f"set {self.top}{path} new\n" for path in paths))
        self.run_all("create @/newer")
        for path in ("/7", "/newer"):
            said = self.undo_during(revision, f"acl set @{path} world:anyone:rwa")
            self.assertIn(f"another client has changed {self.top}{path}", said)
        self.assertEqual(self.out("get", f"{self.top}/7"), "new")

    def test_no_change_shows_a_secret_to_other_readers(self):
        self.create()
        public = self.revision()
        self.run_all("acl set @ auth::rwa", "set @ secret", "acl set @ auth::ra", user=ANN)
        closed = self.revision()
        for revision, data in ((public, ""), (closed, "secret"), (public, "")):
            self.undo("--to", revision, "--force", *ANN)
            self.assertEqual(self.out("get", self.top, *ANN), data)
        self.assertNotIn("secret", [one["data"] for one in self.history(self.top, *BOB)])
        self.fails(REFUSED, "PERMISSION_DENIED", "dump", self.top, "--revision", closed, *BOB)

    def test_data_that_is_older_than_the_history(self):
        self.pandod = self.server("--changes-bytes=8MiB", *self.FLAGS).start()
        self.create("/old", "/big", "/busy")
        first = self.revision()
        client = self.session()[0]
        for name in "abcde":
            client.create(f"{self.top}/big/{name}", b"x" * 1_000_000)
        for _ in range(10):
            client.set(f"{self.top}/busy", b"x" * 1_000_000)
        revision = self.revision()
        self.run_all("rm @/old", "rm -r @/big --no-undo")
        self.undo("--to", revision, path="/old")
        self.assertEqual(self.out("get", f"{self.top}/old"), "/old")
        self.fails(REFUSED, "/big/.: the history lacks", "undo", self.top, "--to", revision, "-y")
        for moment in (first, "1h"):
            self.fails(REFUSED, "use --backup .COMPACTED", "undo", self.top, "--to", moment)


class Readers(UndoCase):
    def test_all_read_a_revision_and_a_backup(self):
        top, file = self.top, self.folder / "backup"
        self.create("/a", "/a/b", "/a-b")
        self.run_all("create @/ttl --ttl 1h", "acl set @/a-b world:anyone:r")
        commands = (["ls", "-l"], ["ls", "-R"], ["tree"], ["tree", "--depth=1"], ["du"],
                    ["find", "--data", "/a"], ["find", "--kind", "ttl"])
        before, nodes = [self.out(*words, top) for words in commands], self.nodes(top)
        contents, revision = self.contents(), self.revision()
        self.out("snapshot", "save", file)
        self.run_all("set @/a other", "rm -r @/a", "rm @/ttl")

        for moment, server in ((("--revision", revision), ()), (("--backup", file), NOWHERE)):
            self.assertEqual([self.out(*words, top, *moment, *server) for words in commands],
                             before)
            self.assertEqual(self.nodes(top, *moment, *server), nodes)
            self.assertEqual(self.fails(1, r"\A\Z", "diff", top, *moment).stdout,
                             "- a\n- a/b\n- ttl\n")
            self.assertEqual(self.json("cp", "-r", top, top + moment[0], *moment)["created"], 5)
            self.assertEqual(self.out("diff", top, top + moment[0], *moment), "")
            rooted = ("--endpoints", self.pandod.endpoint + top)
            self.assertEqual(self.out("ls", "-R", "/a", *moment, *rooted), "/a/b\n")
            self.fails(REFUSED, "NO_NODE", "tree", f"{top}/never", *moment)
        self.undo("--backup", file)
        self.assertEqual(self.contents(), contents)
        file.write_bytes(file.read_bytes()[:-1])
        self.assertEqual(self.fails(USAGE, "is damaged", "ls", top, "--backup", file).stdout, "")

    def test_writes_that_hide_their_nodes_may_be_sent_twice(self):
        file = self.folder / "backup"
        self.create("/a", "/b", "/b/child")
        self.run_all("acl set @/a auth::cdrwa", "acl set -R @/b auth::cdrwa", user=ANN)
        before = self.contents(*ANN)
        self.out("snapshot", "save", file)
        self.out("rm", "-r", self.top, *ANN)
        self.create("/extra", *(f"/extra{path}" for path in TOO_MANY))
        was_cut = threading.Event()

        def passes():
            """Loses the answer to the creation of /a."""
            if was_cut.is_set() or "a" not in self.out("ls", self.top).split():
                return True
            front.cut()
            was_cut.set()
            return False

        front = proxies.Front(self.pandod.ports[0], link=lambda port: passes)
        self.addCleanup(front.close)
        self.fails(0, "not atomic", "undo", self.top, "--backup", file, "-y", *BOB,
                   "--endpoints", front.endpoint, "--timeout=50s")
        self.assertEqual((was_cut.is_set(), self.contents(*ANN)), (True, before))

    def test_a_part_does_not_pass_for_the_whole(self):
        self.create("/closed")
        self.run_all("acl set @/closed auth::r", user=ANN)
        revision = self.revision()
        says = f"you may not read 1 node, {self.top}/closed"
        self.fails(REFUSED, says, "tree", self.top)
        self.fails(REFUSED, says, "ls", "-R", self.top)
        self.run_all("rm @/closed")
        self.fails(REFUSED, says, "tree", self.top, "--revision", revision)
        self.fails(REFUSED, says, "dump", self.top, "--revision", revision)
        self.fails(REFUSED, "/closed: you may not read it", "undo", self.top,
                   "--to", revision, "-y")

    def test_history_of_the_newest_changes(self):
        self.create()
        self.run_all("set @ 1", "set @ 2", "set @ 3")
        self.assertEqual([one["data"] for one in self.history(self.top, "-n", "2")], ["3", "2"])
        self.assertEqual(self.history(self.top, "-n", "9"), self.history(self.top)[::-1])


class MovesAndDeletions(UndoCase):
    @harness.smoke
    def test_mv_keeps_all_and_is_one_write(self):
        top = self.top
        self.create("/a", "/a/b")
        self.run_all("create -c @/a/c", "set @/a/b x", "acl set @/a world:anyone:rd")
        before = self.nodes(f"{top}/a")
        self.fails(USAGE, "into itself", "mv", f"{top}/a", f"{top}/a/new")
        self.fails(REFUSED, "exists already", "mv", f"{top}/a", top)
        self.fails(REFUSED, "NO_PARENT", "mv", f"{top}/a", f"{top}/x/y")
        self.run_all("mv @/a @/z --dry-run", "mv @/a @/z")
        self.assertEqual((self.out("ls", top), self.nodes(f"{top}/z")), ("z\n", before))
        self.assertEqual(len({one["revision"] for one in self.history("-r", top, "-n", "6")}), 1)

        self.session()[0].create(f"{top}/z/c/held", flags=zk.EPHEMERAL)
        self.fails(REFUSED, "/held: it is ephemeral", "mv", f"{top}/z", f"{top}/a")
        self.assertEqual(self.out("ls", top), "z\n")

    def test_a_large_mv_deletes_only_after_a_complete_copy(self):
        self.create(*TOO_MANY)
        before = self.nodes(self.top)
        self.run_all("create @-small", "quota set @-small --max-nodes 10")
        self.fails(REFUSED, "QUOTA_EXCEEDED", "mv", self.top, f"{self.top}-small/new")
        self.fails(0, "not atomic", "mv", self.top, f"{self.top}-new")
        self.assertEqual(self.nodes(f"{self.top}-new"), before)
        self.fails(REFUSED, "NO_NODE", "get", self.top)

    @harness.smoke
    def test_load_deletes_only_with_a_complete_dump(self):
        self.create("/a")
        before, dump = self.contents(), self.out("dump", self.top)
        self.run_all("create -p @/new/below", "rm @/a", "create -c @/a")
        partial = dump.replace('"end":true', '"end":true,"unreadable":1')
        self.fails(REFUSED, "source is incomplete", "load", "-", "--delete", input=partial)
        self.assertEqual(self.json("load", "-", "--delete", input=dump)["deleted"], 3)
        self.assertEqual(self.contents(), before)


if __name__ == "__main__":
    harness.main()
