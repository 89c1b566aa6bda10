"""Tests that a stranger gets nothing that nobody has given it, with no option set."""

import json

import harness

ANN, BOB = "--auth=digest:ann:a", "--auth=digest:bob:b"


class ClosedSubtrees(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.one = self.server().start()

    def assert_denied(self, *words):
        self.assertIn("PERMISSION_DENIED", self.one.pando(*words, check=False).stderr, words)

    def close(self, path):
        self.one.pando(ANN, BOB, "acl", "set", "-R", path, "auth::cdrwa")

    @harness.smoke
    def test_nodes_without_an_acl_are_as_closed_as_their_parent(self):
        self.one.pando("create", "/app")
        self.close("/app")
        (self.folder / "files").mkdir()
        (self.folder / "files/imported").write_text("secret")
        self.one.pando(ANN, "create", "-p", "/app/deep/created", "secret")
        self.one.pando(ANN, "import", self.folder / "files", "/app")
        self.one.pando(ANN, "cp", "--no-acls", "/app/imported", "/app/copied")
        for path in "/app/deep/created", "/app/imported", "/app/copied":
            self.assert_denied("get", path)
            self.assert_denied("set", path, "mine")
            self.assertEqual(self.one.pando(BOB, "get", path).stdout, "secret")
        self.assert_denied("ls", "/app/deep")

    def test_a_copy_and_an_undo_keep_an_open_acl_below_a_closed_parent(self):
        self.one.pando("create", "/app")
        self.close("/app")
        self.one.pando("create", "/page", "public")
        self.one.pando(ANN, "cp", "/page", "/app/page")
        self.assertEqual(self.one.pando("get", "/app/page").stdout, "public")
        self.one.pando(ANN, "rm", "/app/page")
        self.one.pando(ANN, "undo", "/app/page", "--yes")
        self.assertEqual(self.one.pando("get", "/app/page").stdout, "public")

    def test_the_creator_can_use_what_it_has_left_in_a_drop_box(self):
        self.one.pando("create", "/box", "--acl", "world:anyone:c")
        self.one.pando(ANN, "create", "/box/letter", "first")
        self.one.pando(ANN, "set", "/box/letter", "second")
        self.assertEqual(self.one.pando(ANN, "get", "/box/letter").stdout, "second")
        self.assert_denied(BOB, "get", "/box/letter")

    def test_a_new_queue_is_closed_to_strangers_and_open_to_the_users_of_its_parent(self):
        self.one.pando("create", "/app")
        self.close("/app")
        self.popen([harness.PANDO, ANN, "lock", "/app/locks/job", "--", "sleep", "60"],
                   env=self.one.environment())
        place = harness.wait_until(
            lambda: self.one.pando(ANN, "ls", "-o", "raw", "/app/locks/job", check=False).stdout,
            "the place").strip()
        self.assert_denied("ls", "/app/locks/job")
        self.assert_denied("get", f"/app/locks/job/{place}")
        self.one.pando(BOB, "lock", "/app/locks/other", "--", "true")

    def test_closing_a_subtree_closes_the_past_of_its_deleted_nodes(self):
        created = self.one.pando("-o", "json", "create", "-p", "/app/old/password", "secret")
        revision = json.loads(created.stdout)["stat"]["create_revision"]
        past = "get", "/app/old/password", "--revision", revision
        self.one.pando("rm", "-r", "/app/old")
        self.assertEqual(self.one.pando(*past).stdout, "secret")
        for step in lambda: self.close("/app"), lambda: self.one.pando(ANN, "rm", "/app"):
            step()
            self.assertEqual(self.one.pando(ANN, *past).stdout, "secret")
            self.assert_denied(*past)
            self.assertNotIn("secret", self.one.pando("history", "-r", "/", check=False).stdout)


if __name__ == "__main__":
    harness.main()
