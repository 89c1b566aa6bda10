"""Tests `pando dump`, `load` and `cp`."""

import itertools
import json
import os
import pty
import select
import signal
import subprocess

import harness
from harness import certs, zookeeper_client
from harness.subtree_case import ANN, BOB, REFUSED, USAGE, SubtreeCase

FIXTURE = harness.ROOT / "tests/fuzz/corpus/dump/version-1"
OPEN = ["world:anyone:cdrwa"]
# More than a server reads in one turn, so that they come from its disk, in another order.
MANY = [f"/many-{i}" for i in range(1100)]


def dump_of(top, *nodes):
    lines = [{"format": "pando-dump", "version": 1, "path": top},
             *({"data": None, **node, "path": top + node["path"]} for node in nodes), {"end": True}]
    return "".join(json.dumps(line) + "\n" for line in lines)


def counts(created=0, updated=0, unchanged=0, ephemeral=0, failed=0, dry_run=False):
    return {"dry_run": dry_run, "created": created, "updated": updated, "unchanged": unchanged,
            "ephemeral": ephemeral, "failed": failed}


class Dumps(SubtreeCase):
    def round_trip(self, more):
        top, copy, file = self.top, self.top + "-copy/below", self.folder / "dump"
        self.create("/a", "/a/b", "/a-b", '/ä "$x', *more)
        self.out("create", f"{top}/null")
        self.out("create", f"{top}/binary", "-", input=bytes(range(256)), text=False)
        self.out("create", f"{top}/ttl", "--ttl", "1h")
        self.out("create", f"{top}/container", "-c")
        self.out("set", f"{top}/a", "again")
        self.out("acl", "set", f"{top}/a", "world:anyone:r", "ip:10.0.0.0/8:w")
        self.session()[0].create(f"{top}/ephemeral", flags=zookeeper_client.EPHEMERAL)

        summary = self.json("dump", top, file)
        self.assertEqual(summary["nodes"], 10 + len(more))
        self.assertEqual(file.stat().st_mode & 0o777, 0o600)
        self.assertEqual(json.loads(file.read_text().split("\n")[0])["revision"],
                         summary["revision"])
        self.assertEqual(self.json("load", file, copy, "-p"), counts(9 + len(more), ephemeral=1))

        original, loaded = self.nodes(top), self.nodes(copy)
        self.assertEqual(original.pop("/ephemeral")["kind"], "ephemeral")
        self.assertGreater(loaded["/ttl"].pop("mtime_ms"), original["/ttl"].pop("mtime_ms"))
        self.assertEqual(loaded, original)
        self.assertEqual((loaded["/ttl"]["kind"], loaded["/ttl"]["ttl_ms"]), ("ttl", 3_600_000))
        self.assertEqual(loaded["/container"]["kind"], "container")
        self.assertEqual((loaded[""]["data"], loaded["/null"]["data"]), ("", None))
        self.assertEqual(self.out("get", f"{copy}/binary", "-o", "raw", text=False),
                         bytes(range(256)))
        self.assertEqual(self.json("load", file, copy, "-p"),
                         counts(unchanged=9 + len(more), ephemeral=1))

    def test_a_small_tree_comes_back(self):
        self.round_trip([])

    @harness.smoke
    def test_a_large_tree_comes_back(self):
        self.round_trip(MANY)

    def test_a_dump_of_version_1_loads(self):
        self.assertEqual(self.json("load", FIXTURE, self.top), counts(4, ephemeral=1))
        self.assertEqual(self.out("diff", f"file:{FIXTURE}", self.top, "--no-ephemerals"), "")
        self.assertEqual(self.nodes(self.top)["/key"]["acl"], ["world:anyone:63"])
        self.assertEqual(self.out("get", f"{self.top}/größe", "-o", "raw"), 'a "b"\n')

    def test_load_writes_only_what_differs_and_a_dry_run_lists_it(self):
        top = self.top
        self.create("/acl", "/data", "/gone", "/same")
        dump = self.out("dump", top)
        self.out("acl", "set", f"{top}/acl", "world:anyone:ra")
        self.out("set", f"{top}/data", "--null")
        self.out("rm", f"{top}/gone")
        self.out("create", f"{top}/extra")
        before = self.nodes(top)
        self.assertEqual(self.out("load", "-", "--dry-run", input=dump).splitlines(), [
            f"update  {top}/acl: acl", f"update  {top}/data: data", f"create  {top}/gone",
            "dry run: 1 created, 2 updated, 2 unchanged"])
        self.assertEqual(self.nodes(top), before)
        self.assertEqual(self.json("load", "-", "--force", input=dump), counts(1, 2, 2))
        self.assertEqual(self.fails(1, r"\A\Z", "diff", "-", top, input=dump).stdout, "+ extra\n")
        self.assertEqual(self.nodes(top)["/same"], before["/same"])

    def test_sequence_numbers_continue(self):
        queue = f"{self.top}/queue"
        self.create("/queue")
        names = [self.out("create", f"{queue}/n-", "-s").strip() for _ in range(5)]
        self.out("rm", names[-1])
        self.out("create", f"{self.top}/existing")
        for target in (f"{self.top}/new", f"{self.top}/existing"):
            self.out("cp", "-r", queue, target)
            self.assertEqual(self.out("create", f"{target}/n-", "-s"), f"{target}/n-0000000005\n")

    def test_a_damaged_dump_changes_nothing(self):
        lines = dump_of(self.top, {"path": ""}, {"path": "/a"}).splitlines(keepends=True)
        for says, damaged in (
                ("standard input: line 4: the dump is truncated", lines[:-1]),
                ("line 3: the dump is truncated", [*lines[:2], lines[2][:20]]),
                ("line 4: .*/a is in line 3 already", [*lines[:3], *lines[2:]])):
            self.fails(USAGE, says, "load", "-", input="".join(damaged))
        self.fails(USAGE, "No such file", "load", self.folder / "missing")
        self.fails(USAGE, "PATH: ", "load", "-", "", input="".join(lines))
        self.fails(REFUSED, "NO_NODE", "get", self.top)

    def test_lines_may_have_any_order_and_gaps_are_reported(self):
        dump = dump_of(self.top, {"path": "/a/b"}, {"path": "/x/y"}, {"path": "/a"}, {"path": ""})
        self.fails(REFUSED, "/x/y: its parent is missing", "load", "-", input=dump)
        self.assertEqual(list(self.nodes(self.top)), ["", "/a", "/a/b"])

    def test_acls_that_lock_the_loader_out_come_last(self):
        self.create("/a", "/a/b", "/a/b/c")
        self.out("acl", "set", "-R", self.top, "auth::cdrwa", *ANN)
        dump = self.out("dump", self.top, *ANN)
        for copy, loader in ((self.top + "-bob", BOB), (self.top + "-anonymous", ())):
            self.assertEqual(self.json("load", "-", copy, *loader, input=dump), counts(4))
            self.assertEqual(self.out("diff", self.top, copy, *ANN), "")
            self.fails(REFUSED, "target cannot be read", "load", "-", copy, *loader, input=dump)

    def test_refusals_are_foreseen_and_the_rest_is_written(self):
        top = self.top
        self.create("/fixed", "/hidden", "/kind", "/open")
        self.out("acl", "set", f"{top}/fixed", "world:anyone:r")
        self.out("acl", "set", f"{top}/hidden", "auth::r", *ANN)
        dump = dump_of(top, {"path": "/fixed"}, {"path": "/fixed/child"}, {"path": "/hidden"},
                       {"path": "/invalid", "acl": ["ip:nowhere:r"]},
                       {"path": "/kind", "kind": "container"}, {"path": "/open", "data": "new"})
        dry = self.fails(REFUSED, "5 nodes would not", "load", "-", "--dry-run", input=dump)
        real = self.fails(REFUSED, "5 nodes could not", "load", "-", input=dump)
        for says in ("/fixed: you lack WRITE", "/child: you lack CREATE", "/hidden: it exists",
                     "/invalid: its ACL is invalid", "/kind: its kind is persistent"):
            self.assertIn(says, dry.stdout)
            self.assertIn(says, real.stderr)
        self.assertEqual(self.out("get", f"{top}/open", "-o", "raw"), "new")

    def test_what_only_the_server_refuses_is_counted(self):
        dump = dump_of(self.top, {"path": ""}, {"path": "/big", "data": "x" * ((1 << 20) + 1)},
                       {"path": "/big/child"}, {"path": "/small"})
        done = self.fails(REFUSED, "/big: .*TOO_LARGE", "load", "-", "-o", "json", input=dump)
        self.assertEqual(json.loads(done.stdout), counts(2, failed=2))

    def test_an_incomplete_dump_must_be_asked_for(self):
        top, file = self.top, self.folder / "dump"
        self.create("/closed", "/closed/open", "/leaf", *MANY)
        for name in ("closed", "leaf"):
            self.out("acl", "set", f"{top}/{name}", "auth::ra", *ANN)
        file.write_text("yesterday's")
        self.fails(REFUSED, f"may not read 2 nodes, such as {top}/closed;", "dump", top, file)
        self.assertEqual(file.read_text(), "yesterday's")
        piped = self.fails(REFUSED, "--partial", "dump", top).stdout
        self.fails(USAGE, "truncated", "load", "-", input=piped)

        self.assertEqual(self.json("dump", top, file, "--partial")["unreadable"], 2)
        self.fails(REFUSED, "the dump lacks 2 nodes", "load", file, top + "-copy")
        self.fails(REFUSED, "/leaf: you may not read it in the source", "cp", "-r", top, top + "-2")

    def test_hidden_hashes_are_never_stored(self):
        top, copy = self.top, self.top + "-copy"
        self.create()
        self.out("acl", "set", top, "auth::cdrwa", "world:anyone:r", *ANN)
        self.fails(REFUSED, "hide their password hashes", "dump", top)
        self.assertNotIn("acl", self.nodes(top, "--no-acls")[""])
        self.fails(REFUSED, "hashes of its ACL were hidden", "cp", top, copy)
        self.fails(REFUSED, "NO_NODE", "get", copy)
        self.out("cp", top, copy, "--no-acls")
        self.assertEqual(self.nodes(copy)[""]["acl"], OPEN)

    def test_cp_into_itself_copies_one_revision(self):
        top = self.top
        self.create("/a", "/a/b")
        self.fails(REFUSED, "has children; `pando cp -r`", "cp", top, f"{top}/a/copy")
        self.fails(USAGE, "the same node", "cp", "-r", top, top)
        self.fails(USAGE, "use `pando dump`", "cp", "-r", top, "file.jsonl")
        self.fails(USAGE, "belongs to the servers", "cp", "-r", top, "/zookeeper/quota")
        self.assertEqual(self.json("cp", "-r", top, f"{top}/a/copy"), counts(3))
        self.assertEqual(list(self.nodes(top)),
                         ["", "/a", "/a/b", "/a/copy", "/a/copy/a", "/a/copy/a/b"])

    def test_each_ensemble_gets_only_its_own_credentials(self):
        files = certs.Certs(self.folder / "certs", "127.0.0.1")
        other = self.server(*files.server_flags())
        other.https = files.https("client")
        other.start()
        tls = [word.replace("--tls", "--other-tls") for word in files.client_flags()]
        there = f"{other.endpoint}/copy"
        self.create("/a")
        self.out("acl", "set", "-R", self.top, "auth::cdrwa", *ANN)

        self.fails(REFUSED, "TARGET: .*TLS", "cp", "-r", self.top, there, *ANN)
        self.assertEqual(self.json("cp", "-r", self.top, there, *ANN, *tls), counts(2))
        self.fails(USAGE, "B: .*PERMISSION_DENIED", "diff", self.top, there, *ANN, *tls)
        tls += ["--other-auth", ANN[1]]
        self.fails(USAGE, "A: .*PERMISSION_DENIED", "diff", self.top, there, *tls)
        self.assertEqual(self.out("diff", self.top, there, *ANN, *tls), "")
        self.assertEqual(self.json("cp", "-r", there, self.top + "-back", *tls), counts(2))
        self.fails(USAGE, "--other options", "cp", "-r", self.top, "/elsewhere", *tls)

    def test_the_root_goes_without_zookeepers_nodes(self):
        source = self.server().start()
        client = zookeeper_client.Client(source)
        self.addCleanup(client.close)
        client.connect()
        client.create("/a")
        self.assertIn("zookeeper", client.children("/"))
        self.assertEqual(self.json("load", "-", self.top, input=source.pando("dump", "/").stdout),
                         counts(2))
        self.assertEqual(list(self.nodes(self.top)), ["", "/a"])

    def test_below_a_root_zookeeper_is_an_ordinary_name(self):
        self.create("/zookeeper")
        self.out("create", self.top + "-copy")
        dump = self.out("dump", "/", "--endpoints", self.pandod.endpoint + self.top)
        self.out("load", "-", "/", "--endpoints", f"{self.pandod.endpoint}{self.top}-copy",
                 input=dump)
        self.assertEqual(list(self.nodes(self.top + "-copy")), ["", "/zookeeper"])

    def test_a_load_outlasts_a_restart_and_can_be_interrupted(self):
        server, file = self.server().start(), self.folder / "dump"
        paths = ["", *(f"/{i}{child}" for i in range(6000) for child in ("", "/child"))]
        file.write_text(dump_of("/a", *({"path": path, "data": path, "acl": ["world:anyone:r"],
                                         "kind": "persistent"} for path in paths)))

        def load(top):
            process = self.popen([harness.PANDO, "load", file, top, "-o", "json", "--timeout=60s"],
                                 stdout=subprocess.PIPE, env=server.environment())
            harness.wait_until(lambda: server.pando("get", top, check=False).returncode == 0,
                               "the first node")
            process.send_signal(signal.SIGSTOP)
            return process

        restarted = load("/restarted")
        server.kill()
        server.start()
        restarted.send_signal(signal.SIGCONT)
        self.assertEqual(json.loads(restarted.communicate(timeout=harness.DEADLINE_S)[0]),
                         counts(len(paths)))
        load("/interrupted").kill()
        server.pando("load", file, "/interrupted")
        for top in ("/restarted", "/interrupted"):
            self.assertEqual(server.pando("diff", f"file:{file}", top).stdout, "")

    def test_a_terminal_shows_the_progress(self):
        terminal, inner = pty.openpty()
        self.addCleanup(os.close, terminal)
        load = self.popen([harness.PANDO, "load", "-"], stdin=subprocess.PIPE, stderr=inner,
                          env=self.pandod.environment())
        os.close(inner)
        load.stdin.write(dump_of(self.top).splitlines(keepends=True)[0])
        names = itertools.count()

        def feed():
            print(json.dumps({"path": f"{self.top}/{next(names)}", "data": "x"}), file=load.stdin,
                  flush=True)
            return select.select([terminal], [], [], 0)[0]

        harness.wait_until(feed, "progress")
        self.assertRegex(os.read(terminal, 1000), rb"\d+  \d+ B  \d+/s")

    def test_a_large_tree_needs_a_temporary_folder_and_leaves_nothing_in_it(self):
        dump = dump_of(self.top, {"path": ""},
                       *({"path": f"/{i}", "data": "x" * (1 << 20)} for i in range(9)))
        environment = {**self.pandod.environment(), "TMPDIR": str(self.folder / "spool")}
        self.fails(REFUSED, "spool .see TMPDIR.", "load", "-", input=dump, env=environment)
        (self.folder / "spool").mkdir()
        self.assertEqual(self.json("load", "-", input=dump, env=environment), counts(10))
        self.assertEqual(list((self.folder / "spool").iterdir()), [])


if __name__ == "__main__":
    harness.main()
