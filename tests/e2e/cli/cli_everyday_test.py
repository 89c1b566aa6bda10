"""Tests `pando diff`, `du`, `find` and `edit`."""

import json
import pathlib
import re
import shlex

import harness
from harness import zookeeper_client
from harness.subtree_case import ANN, REFUSED, USAGE, SubtreeCase

DIFFERENT, TROUBLE = 1, 2
SILENT = r"\A\Z"


class Commands(SubtreeCase):
    @harness.smoke
    def test_diff_shows_each_kind_of_difference(self):
        a, b = f"{self.top}/a", f"{self.top}/b"
        self.create("/a", "/a/acl", "/a/gone", "/a/lines", "/a/null", "/a/same")
        self.out("set", f"{a}/lines", "one\ntwo\nthree\n")
        self.out("set", f"{a}/null", "")
        self.out("cp", "-r", a, b)
        self.out("set", f"{b}/same", "/a/same")
        self.assertEqual(self.out("diff", a, b), "")

        self.out("acl", "set", f"{b}/acl", "world:anyone:r")
        self.out("rm", f"{b}/gone")
        self.out("create", f"{a}/kind")
        self.out("create", f"{b}/kind", "--ttl", "1h")
        self.out("set", f"{b}/lines", "one\n2\nthree\n")
        self.out("set", f"{b}/null", "--null")
        self.out("create", f"{b}/new\u202e", "x")
        self.assertEqual(self.fails(DIFFERENT, SILENT, "diff", a, b).stdout.splitlines(), [
            "~ acl (acl)", "    < world:anyone:cdrwa", "    > world:anyone:r",
            "- gone",
            "~ kind (kind)", "    < persistent", "    > ttl 1h",
            "~ lines (data)", "    from line 2:", '    < "two"', '    > "2"',
            "+ new\\u202e",
            "~ null (data)", '    < ""', "    > null"])
        done = self.fails(DIFFERENT, SILENT, "diff", a, b, "--no-acls", "-o", "json")
        lines = done.stdout.split("\n")
        self.assertEqual(json.loads(lines[0])["change"], "removed")
        self.assertEqual(json.loads(lines[-2]), {
            "path": "null", "change": "changed", "a": {"data": ""}, "b": {"data": None}})
        self.assertEqual(self.fails(DIFFERENT, SILENT, "diff", "-q", a, b).stdout, "")

    def test_diff_does_not_take_trouble_for_a_result(self):
        a, b, file = f"{self.top}/a", f"{self.top}/b", self.folder / "dump"
        self.create("/a", "/a/x", "/a/x/y", "/b", "/b/x", "/b/x/y")
        self.out("cp", "-r", a, b)
        self.out("acl", "set", "-R", f"{b}/x", "auth::r", *ANN)
        self.assertEqual(self.fails(TROUBLE, f"in B, .* {b}/x", "diff", a, b).stdout, "")
        self.fails(TROUBLE, "B: there is no node", "diff", a, "/missing")
        self.out("dump", a, file)
        self.fails(TROUBLE, f"write file:{file}", "diff", file, a)
        self.assertEqual(self.out("diff", "dump", f"file:{file}", cwd=self.folder), "")
        with open(file) as stdin:
            self.assertEqual(self.out("diff", "/dev/fd/0", a, stdin=stdin), "")
        self.fails(TROUBLE, "only once", "diff", "-", "-", input="")
        closed = f"127.0.0.1:{harness.free_ports(1)[0]}/a"
        self.fails(TROUBLE, "no server answered", "diff", a, closed, "--timeout", "100ms")

    def test_du(self):
        top = self.top
        many = [f"/a-b/{i:04}" for i in range(1100)]
        self.create("/a", "/a/b", "/a/b/c", "/a-b", "/big", *many)
        self.out("set", f"{top}/big", "x" * 20_000)

        def du(*flags):
            return [(row["path"][len(top):], row["nodes"], row["bytes"])
                    for row in self.json("du", top, *flags)]

        a, wide, big, total = ("/a", 3, 12), ("/a-b", 1101, 9904), ("/big", 1, 20_000), \
            ("", 1106, 29_916)
        self.assertEqual(du(), [a, wide, big, total])
        self.assertEqual(du("-d", 0), [total])
        self.assertEqual(du("-d", 2)[:2], [("/a/b", 2, 10), a])
        self.assertEqual(du("--largest", 2), [big, wide, total])
        self.assertEqual(du("--largest", 2, "--by", "nodes", "-d", 9), [wide, a, total])
        self.assertEqual(self.out("du", f"{top}/big").split(),
                         ["NODES", "DATA", "PATH", "1", "19.5", "KiB", f"{top}/big"])
        self.out("acl", "set", f"{top}/a", "auth::r", *ANN)
        done = self.fails(REFUSED, f"may not read 1 node, {top}/a\n", "du", top, "-o", "raw")
        self.assertIn(f"2\t10\t{top}/a\n", done.stdout)

    def test_find(self):
        top = self.top
        self.create("/a.json", "/dir", "/dir/B.JSON", "/dir/ä")
        self.out("set", f"{top}/a.json", "-", input="\0first\nport=8080\n")
        client, session = self.session()
        client.create(f"{top}/dir/owned", flags=zookeeper_client.EPHEMERAL)
        self.out("load", "-", "-p", input="\n".join(map(json.dumps, (
            {"format": "pando-dump", "version": 1, "path": f"{top}/old"},
            {"path": f"{top}/old", "data": None, "kind": "container", "mtime_ms": 1},
            {"end": True}))))

        for flags, expected in (
                (["--name", "*.json"], ["/a.json"]),
                (["--name", "*.json", "-i"], ["/a.json", "/dir/B.JSON"]),
                (["--name", "?"], ["/dir/ä"]),
                (["--path", "*/dir/*N"], ["/dir/B.JSON"]),
                (["--data", "PORT=", "-i"], ["/a.json"]),
                (["--data", "PORT="], []),
                (["--regex", "^port=[0-9]+$"], ["/a.json"]),
                (["--min-size", "11"], ["/a.json", "/dir/B.JSON"]),
                (["--min-size", "11", "--max-size", "11"], ["/dir/B.JSON"]),
                (["--older", "1d"], ["/old"]),
                (["--newer", "1d", "--depth", 1], ["", "/a.json", "/dir"]),
                (["--owner", session], ["/dir/owned"]),
                (["--owner", hex(session)], ["/dir/owned"]),
                (["--kind", "container"], ["/old"])):
            with self.subTest(flags):
                self.assertEqual(self.out("find", top, *flags).splitlines(),
                                 [top + path for path in expected])
        found = self.json("find", top, "--kind", "ephemeral")
        self.assertEqual(found["stat"]["ephemeral_owner"], session)
        self.fails(USAGE, "--regex: ", "find", top, "--regex", "(")
        self.fails(USAGE, "--path", "find", top, "--name", "dir/*")
        self.out("acl", "set", f"{top}/dir/ä", "auth::r", *ANN)
        self.fails(REFUSED, "the search is incomplete", "find", top, "--name", "?")

    def editor(self, script):
        """Returns the options for a `pando edit` whose editor runs `script` on the file $1."""
        return {"start_new_session": True,  # as on a terminal, Ctrl-C reaches the whole group
                "env": {**self.pandod.environment(), "TMPDIR": str(self.folder), "EDITOR": "false",
                        "VISUAL": f"sh -c {shlex.quote(script)} editor", "P": str(harness.PANDO)}}

    def test_edit_writes_what_the_editor_saves(self):
        self.create("/$(touch x) 'a'.json")
        node = f"{self.top}/$(touch x) 'a'.json"
        for script, flags, expected in (
                ('case $1 in *.json) echo 8080 >"$1";; esac', [], "8080"),
                ('trap "" INT; kill -INT 0; echo 1 >>"$1"', ["--exact"], "80801\n"),
                ('echo 2 >"$1.new"; mv "$1.new" "$1"', [], "2\n")):
            self.assertTrue(self.json("edit", node, *flags, **self.editor(script))["changed"])
            self.assertEqual(self.out("get", node, "-o", "raw"), expected)
        self.out("set", node, "--null")
        self.assertEqual(self.out("edit", node, **self.editor("true")), "unchanged\n")
        self.assertIsNone(self.json("get", node)["data"])
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_an_edit_that_is_not_written_is_kept(self):
        self.create()
        node = f"{self.top}/node"
        for meanwhile, says, expected in (
                (f"$P set {node} theirs", "was changed .*--if-version 1", "theirs"),
                (f"$P rm {node}; $P create {node} theirs", "created again", "theirs"),
                (f"$P rm {node}", "was deleted while", ""),
                (f"$P acl set {node} world:anyone:r", "PERMISSION_DENIED", "old"),
                ("exit 3", "exit status 3", "old")):
            with self.subTest(meanwhile):
                self.pandod.pando("rm", node, check=False)
                self.out("create", node, "old")
                done = self.fails(REFUSED, says, "edit", node,
                                  **self.editor(f'echo mine >"$1"; {meanwhile}'))
                kept = pathlib.Path(re.search("your edit is in (.*)", done.stderr)[1])
                self.assertEqual(kept.read_text(), "mine\n")
                self.assertEqual(kept.parent.stat().st_mode & 0o777, 0o700)
                self.assertEqual(self.out("get", node, "-o", "raw", check=False), expected)

    def test_edit_refuses_before_the_editor_starts(self):
        self.create()
        editor = self.editor(f"touch {self.folder}/started")
        self.fails(REFUSED, "NO_NODE", "edit", f"{self.top}/missing", **editor)
        self.out("set", self.top, "-", input="\0")
        self.fails(REFUSED, "not text; use --exact", "edit", self.top, **editor)
        self.out("acl", "set", self.top, "world:anyone:r")
        self.fails(REFUSED, "does not let you change", "edit", self.top, "--exact", **editor)
        self.assertEqual(list(self.folder.iterdir()), [])


if __name__ == "__main__":
    harness.main()
