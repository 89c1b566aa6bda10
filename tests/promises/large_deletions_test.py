"""Tests that no command or route deletes or overwrites what the history cannot give back, unless it
is told to."""

import harness
from harness.console import Console
from harness.subtree_case import ANN, REFUSED, SubtreeCase

# The history keeps up to half of the change log for one command. This many nodes with a megabyte
# each are more.
BEYOND_THE_LOG = 9


class LargeDeletions(SubtreeCase):
    FLAGS = ("--changes-bytes=16MiB",)

    def setUp(self):
        super().setUp()
        self.client = self.session()[0]
        self.create()
        self.dump = self.out("dump", self.top)
        self.large = f"{self.top}/large"

    def fill(self):
        self.out("rm", "-rf", self.large, "--no-undo")
        self.client.create(self.large)
        for index in range(BEYOND_THE_LOG):
            self.client.create(f"{self.large}/{index}", b"x" * 1_000_000)

    def state(self):
        return self.out("dump", self.top, *ANN).splitlines()[1:]

    def assert_needs_no_undo(self, *words, **run):
        before = self.state()
        for flags in ((), ("--no-undo=false",)):
            self.fails(REFUSED, "cannot be undone.*add --no-undo", *words, *flags, **run)
            self.assertTrue(self.state() == before)
        self.assertNotIn("undone", self.pandod.pando(*words, "--no-undo", **run).stderr)
        self.assertTrue(self.state() != before)

    def test_commands_that_delete(self):
        self.out("create", "/empty")
        self.out("snapshot", "save", self.folder / "backup")
        undo = ("undo", self.top, "--backup", self.folder / "backup", "--yes")
        for words in (("rm", "-r", self.large), ("rm", "-r", "--atomic", self.large), undo,
                      (*undo, "--atomic"), ("load", "-", "--delete"),
                      ("cp", "-r", "--delete", "/empty", self.top)):
            with self.subTest(words=words):
                self.fill()
                self.assert_needs_no_undo(*words, input=self.dump)

    def test_paths_that_are_too_large_only_together(self):
        for flags in (), ("-r",):
            with self.subTest(flags=flags):
                self.fill()
                self.assert_needs_no_undo(
                    "rm", *flags, *(f"{self.large}/{index}" for index in range(BEYOND_THE_LOG)))

    def test_a_transaction(self):
        self.fill()
        self.assert_needs_no_undo("txn", "-", input="".join(
            f"rm -r {self.large}/{index}\n" for index in range(BEYOND_THE_LOG)))

    def test_a_transaction_that_goes_node_by_node(self):
        # The history keeps four such values that one request overwrites.
        for line, count in (("rm {}\n", BEYOND_THE_LOG), ("set {} new\n", 5)):
            with self.subTest(line=line):
                self.fill()
                lines = [line.format(f"{self.large}/{index}") for index in range(count)]
                self.assert_needs_no_undo("txn", "-", input="".join(lines))
                self.fill()
                before, revision = self.contents(), self.revision()
                self.out("txn", "-", input="".join(lines[:4]))
                self.out("undo", self.large, "--to", revision, "--yes")
                self.assertTrue(self.contents() == before)

    def contents(self):
        return {path: node["data"] for path, node in self.nodes(self.large).items()}

    def test_a_live_copy(self):
        source = self.server().start()
        source.pando("create", "-p", f"{self.large}/new")
        live_copy = ("import", "zookeeper", f"127.0.0.1:{source.ports[3]}", self.large, "--once")
        self.fill()
        self.out(*live_copy, "--merge")
        self.assert_needs_no_undo(*live_copy, "--delete")
        self.fill()
        for index in range(BEYOND_THE_LOG):
            source.pando("create", f"{self.large}/{index}", "new")
        self.assert_needs_no_undo(*live_copy, "--merge")

    def test_the_removal_of_a_namespace(self):
        self.fill()
        self.out("namespace", "create", self.large)
        self.out("namespace", "grant", self.large, "world:anyone", "admin")
        self.assert_needs_no_undo("namespace", "rm", "-r", self.large)

    def test_commands_that_overwrite(self):
        folder = self.folder / "files"
        folder.mkdir()
        for index in range(BEYOND_THE_LOG):
            (folder / str(index)).write_text("new")
        self.out("import", folder, "/small")
        for words in (("import", folder, self.large), ("cp", "-r", "/small", self.large),
                      ("load", "-", self.large), ("mv", "--no-acls", self.large, "/moved"),
                      ("acl", "set", "-R", self.large, "world:anyone:cdra")):
            with self.subTest(words=words):
                self.fill()
                self.assert_needs_no_undo(*words, input=self.out("dump", "/small"))

    def test_commands_that_lose_nothing_need_no_flag(self):
        self.fill()
        self.out("export", self.large, self.folder / "files")
        self.out("import", self.folder / "files", self.large)
        self.out("mv", self.large, f"{self.top}/moved")
        self.assertEqual(len(self.client.children(f"{self.top}/moved")), BEYOND_THE_LOG)

    def test_children_that_may_be_deleted_but_not_listed(self):
        self.out("create", "-p", f"{self.large}/parent/child")
        self.out("acl", "set", f"{self.large}/parent", "auth::ra", "world:anyone:d", *ANN)
        self.assert_needs_no_undo("rm", "-r", self.large)

    def test_nodes_that_may_be_deleted_but_not_read(self):
        self.fill()
        for index in range(BEYOND_THE_LOG):
            self.out("acl", "set", f"{self.large}/{index}", "auth::ra", *ANN)
        self.assert_needs_no_undo("rm", "-r", self.large)

    def test_routes(self):
        console = Console(self.pandod.environment(), "--timeout=60s")
        self.addCleanup(console.close)
        delete = f"/v1/nodes{self.large}?recursive"
        for method, target, body in (("DELETE", delete, None),
                                     ("DELETE", f"{delete}&batches", None),
                                     ("POST", f"/v1/dumps{self.top}?delete", self.dump)):
            with self.subTest(target=target):
                self.fill()
                self.assertIn("be undone", console.call(method, target, body).json["message"])
                self.assertEqual(len(self.client.children(self.large)), BEYOND_THE_LOG)
                done = console.ok(method, f"{target}&no_undo", body)
                self.assertEqual(done.json["take_back"], "")
                self.assertEqual(self.client.children(self.top), [])
        self.fill()
        sets = "".join(f"set {self.large}/{index} new\n" for index in range(5))
        self.assertIn("be undone", console.call("POST", "/v1/transactions", sets).json["message"])
        console.ok("POST", "/v1/transactions?no_undo", sets)


if __name__ == "__main__":
    harness.main()
