"""Tests the CLI with a root in --endpoints, with a session name, and with any password."""

import subprocess

import harness
from harness import api

USAGE = 2


class Root(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.pandod = self.server().start()

    def out(self, *words, **run):
        return self.pandod.pando(*words, **run).stdout

    def at(self, endpoints, *words, **run):
        return self.pandod.pando("--endpoints", endpoints, *words, **run)

    def test_paths_are_relative_to_the_root(self):
        self.out("create", "/app")
        rooted = f"{self.pandod.endpoint},{self.pandod.endpoint}/app"
        self.at(rooted, "create", "/color", "green")
        self.assertEqual(self.out("get", "/app/color").strip(), "green")
        self.assertEqual(self.at(rooted, "ls", "/").stdout, "color\n")
        self.assertIn("no node /missing", self.at(rooted, "get", "/missing", check=False).stderr)
        # Commands that go through the C++ client, with a session and without.
        self.at(rooted, "lock", "/lock", "--", "true")
        self.assertEqual(self.out("ls", "/app"), "color\nlock\n")
        # The command for the first event ends its parent, `pando watch`.
        event = self.at(rooted, "watch", "/color", "--from", "1", "--exec",
                        "echo $PANDO_EVENT_PATH; kill $PPID", check=False)
        self.assertEqual(event.stdout, "/color\n")

    def test_a_wrong_root_is_refused(self):
        one = self.pandod.endpoint
        for words, says in (([f"{one}/a,{one}/b"], "different roots"),
                            ([f"{one}/a", "--endpoints", f"{one}/b"], "different roots"),
                            ([f"{one}/a/"], "not a valid path"),
                            ([f"{one}/\uf000"], "not a valid path"),
                            (["localhost/a"], "HOST:PORT")):
            done = self.at(*words, "create", "/x", check=False)
            self.assertEqual(done.returncode, USAGE, done.stderr)
            self.assertIn(says, done.stderr)
        self.assertEqual(self.out("ls", "/"), "")

    def test_sessions_have_names(self):
        for flags, name in (([], "pando lock"), (["--client-name", "Zürich 1"], "Zürich 1")):
            # It holds the lock until its standard input is closed.
            words = [harness.PANDO, "lock", *flags, "/lock", "--", "sh", "-c", "echo held; cat"]
            with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  env=self.pandod.environment()) as holder:
                self.assertEqual(holder.stdout.readline(), b"held\n")
                listed = api.Caller(self.pandod.ports[0]).ask("InspectionService/ListSessions")
                self.assertEqual([one.get("name") for one in listed["sessions"]], [name])

    def test_a_password_may_have_any_letters(self):
        digest = self.out("acl", "digest", "jürgen", input="пароль").strip()
        self.assertIn(digest, self.out("whoami", "--auth", "digest:jürgen:пароль"))


if __name__ == "__main__":
    harness.main()
