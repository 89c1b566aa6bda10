"""Tests that a command prints a right answer or fails, and that status 0 means that it did all."""

import contextlib
import json
import os
import socket
import threading
from collections.abc import Callable

import harness
from harness import api, partitions, proxies

REFUSED, USAGE, UNREACHABLE, DO_NOT_REPEAT = 1, 2, 69, 75
ANN = ("--auth", "digest:ann:secret")
CHILDREN = 10_001  # This is one more than a page has.


class Statuses(harness.TestCase):
    def setUp(self) -> None:
        super().setUp()
        self.pandod = self.server().start()
        self.pando = self.pandod.pando

    def fails(self, *words: object, says: str, status: int = REFUSED, **run: object) -> str:
        """Returns the standard output of a command that must fail."""
        done = self.pando(*words, check=False, **run)
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertIn(says, done.stderr)
        return done.stdout

    def test_import_does_the_rest_and_fails_if_it_skips_a_file(self) -> None:
        (self.folder / "in").mkdir()
        (self.folder / "in/small").write_text("new")
        (self.folder / "in/large").write_text("x" * 1_200_000)
        self.fails("import", self.folder / "in", "/app", says="1 files or folders could not be")
        self.assertEqual(self.pando("ls", "/app").stdout, "small\n")

    @harness.smoke
    def test_import_reads_the_links_of_a_mounted_config_map(self) -> None:
        volume = self.folder / "volume"
        (volume / "..2026_01_31").mkdir(parents=True)
        (volume / "..2026_01_31/rules").write_text("new")
        (volume / "..data").symlink_to("..2026_01_31")
        (volume / "rules").symlink_to("..data/rules")
        self.pando("import", volume, "/app")
        self.assertEqual(self.pando("ls", "-R", "/app").stdout, "/app/rules\n")
        self.assertEqual(self.pando("get", "/app/rules").stdout, "new")

    def test_lists_that_lack_unreadable_nodes_fail(self) -> None:
        self.pando("create", "-p", "/app/open")
        self.pando(*ANN, "create", "/app/private", "--acl", "auth::cdrwa")
        self.pando(*ANN, "create", "/app/private/a")
        for words in (["ls", "-R"], ["tree"], ["acl", "get", "-R"], ["ls", "-l"],
                      ["history", "-r"]):
            self.assertIn("open", self.fails(*words, "/app", says="you may not read"))
            self.pando(*ANN, *words, "/app")
        self.assertEqual(self.pando("ls", "/app").stdout, "open\nprivate\n")
        self.fails("history", "/app/private", says="PERMISSION_DENIED")

    def test_watch_does_not_pass_hidden_data_off_as_null(self) -> None:
        created = json.loads(self.pando("create", "/w", "-o", "json").stdout)
        self.pando("create", "/w/open", "value")
        self.pando(*ANN, "create", "/w/hidden", "secret", "--acl=auth::cdrwa")
        done = self.pando("watch", "/w", f"--from={created['stat']['create_revision'] + 1}",
                          "--exec", 'echo "$PANDO_EVENT_PATH $(cat)"', check=False)
        self.assertEqual((done.returncode, done.stdout), (1, "/w/open value\n"))
        self.assertRegex(done.stderr, "/w/hidden.*PERMISSION_DENIED")

    def test_a_closed_standard_input_is_an_error(self) -> None:
        self.pando("create", "/a", "kept")
        done = self.pando("set", "/a", "-", check=False, preexec_fn=lambda: os.close(0))
        self.assertNotEqual(done.returncode, 0)
        self.assertEqual(self.pando("get", "/a").stdout, "kept")

    def test_find_ignores_the_case_of_any_letter(self) -> None:
        self.pando("create", "/Ärger", "Große ÜBUNG")
        for condition in (["--data", "grosse übung"], ["--name", "äRGER"], ["--regex", "übung$"]):
            self.assertEqual(self.pando("find", "-i", *condition).stdout, "/Ärger\n", condition)
            self.assertEqual(self.pando("find", *condition).stdout, "", condition)

    def test_deletion_in_batches_names_its_reason(self) -> None:
        self.pando("create", "-p", "/app/open")
        self.pando(*ANN, "create", "/app/private", "--acl", "auth::cdrwa")
        said = self.pando("rm", "-r", "/app").stderr
        self.assertRegex(said, "you may not read /app/private.* in batches")
        self.assertNotIn("too large", said)

    def test_queue_of_a_lock_says_which_time_it_shows(self) -> None:
        shown = self.pando("lock", "/l", "--", harness.PANDO, "lock", "/l", "--show").stdout
        self.assertIn("QUEUED AT", shown)

    def test_dry_run_of_an_acl_that_would_be_refused_fails(self) -> None:
        self.pando("create", "/app", "--acl", "world:anyone:r")
        self.fails("acl", "set", "--dry-run", "/app", "world:anyone:rw", says="you lack ADMIN")

    def test_diff_does_not_call_acls_equal_whose_hashes_it_cannot_see(self) -> None:
        for path, password in (("/a", "one"), ("/b", "two")):
            self.pando("--auth", f"digest:ann:{password}", "create", path,
                       "--acl", "auth::cdrwa", "--acl", "world:anyone:r")
        self.fails("diff", "/a", "/b", says="the comparison is incomplete", status=USAGE)
        self.pando("diff", "--no-acls", "/a", "/b")

    @harness.smoke
    def test_false_compare_fails_unless_there_is_an_else_branch(self) -> None:
        self.pando("create", "/rules", "old")
        text = "compare version /rules = 7\nthen set /rules new\n"
        self.assertEqual(self.fails("txn", "-", input=text, says="a compare is false"), "")
        printed = self.fails("txn", "-", "-o", "json", input=text, says="a compare is false")
        self.assertFalse(json.loads(printed)["compared_true"])
        self.assertIn("old", self.pando("txn", "-", input=text + "else get /rules\n").stdout)

    def take_job_and_lose_the_response(self, data: str) -> tuple[int, str, str]:
        """Returns the status and both outputs of a transaction that gets and deletes a node."""
        self.pando("create", "/job", "-", input=data)
        lost = threading.Event()

        def passes() -> bool:
            caller = api.Caller(self.pandod.ports[0])
            if lost.is_set() or caller.call("TreeService/Get", path="/job").reason == "OK":
                return True
            lost.set()
            front.cut()
            return False

        front = proxies.Front(self.pandod.ports[0], lambda _: passes)
        self.addCleanup(front.close)
        done = self.pando("txn", "-", "-o", "json", "--endpoints", front.endpoint,
                          f"--timeout={harness.BEYOND_DEADLINE_S}s", input="get /job\nrm /job\n",
                          check=False)
        self.assertTrue(lost.is_set())
        return done.returncode, done.stdout, done.stderr

    def test_resent_transaction_prints_its_data(self) -> None:
        status, output, errors = self.take_job_and_lose_the_response("work")
        self.assertEqual(status, 0, errors)
        self.assertEqual(json.loads(output)["results"][0]["data"], "work")

    def test_resent_transaction_whose_data_is_gone_says_that_it_was_applied(self) -> None:
        status, output, errors = self.take_job_and_lose_the_response("x" * 500_000)
        self.assertEqual((status, len(output)), (DO_NOT_REPEAT, 0), errors)
        self.assertRegex(errors, r"was applied, so do not run it again.*\(RESPONSE_LOST\)")

    def test_observer_fails_if_it_cannot_print(self) -> None:
        with open("/dev/full", "w") as full:
            observer = self.popen([harness.PANDO, "elect", "/e", "--observe"], stdout=full,
                                  stderr=full, env=self.pandod.environment())
        self.assertEqual(observer.wait(harness.DEADLINE_S), REFUSED)


class SecondPageFront(proxies.Front):
    """Calls `act` once, before it forwards any request with `text` other than the first."""

    def __init__(self, port: int, text: bytes, act: Callable[[], None]) -> None:
        self._text = text
        self._act = act
        self._requests = 0
        self._turn = threading.Lock()
        super().__init__(port)

    def _pump(self, source: socket.socket, sink: socket.socket, passes: threading.Event,
              _is_up: Callable[[], bool]) -> None:
        with source, contextlib.suppress(OSError):
            while chunk := source.recv(1 << 16):
                if passes is self._requests_pass and self._text in chunk:
                    with self._turn:
                        self._requests += 1
                        if self._requests == 2:
                            self._act()
                sink.sendall(chunk)
            sink.shutdown(socket.SHUT_RDWR)


class Pages(harness.TestCase):
    def list_while(self, pandod: harness.Server, fillers: int) -> list[str]:
        """Renames the child `a` to `z` and writes large nodes, between two pages of a list.

        Returns the listed names, without those of the children that never change."""
        caller = api.Caller(pandod.ports[0])

        def act() -> None:
            caller.ask("TreeService/Transact", then_operations=[
                {"delete": {"path": "/paged/a"}}, {"create": {"path": "/paged/z"}}])
            for number in range(fillers):
                caller.ask("TreeService/Create", path=f"/filler{number}", data=os.urandom(900_000))

        lines = [f"create /paged/m{number:05}\n" for number in range(CHILDREN)]
        pandod.pando("create", "-p", "/paged/a")
        for start in range(0, CHILDREN, 4_000):
            pandod.pando("txn", "-", input="".join(lines[start:start + 4_000]))
        front = SecondPageFront(pandod.ports[0], b"/paged", act)
        self.addCleanup(front.close)
        names = pandod.pando("ls", "/paged", "--endpoints", front.endpoint).stdout.split()
        others = [name for name in names if not name.startswith("m")]
        self.assertEqual(len(names) - len(others), CHILDREN)
        pandod.pando("stat", "/paged/z")
        return others

    def test_child_that_is_renamed_between_two_pages_is_listed_once(self) -> None:
        self.assertEqual(self.list_while(self.server().start(), fillers=0), ["a"])

    def test_list_starts_again_if_the_server_has_forgotten_its_revision(self) -> None:
        pandod = self.server("--changes-bytes=1MiB").start()
        self.assertEqual(self.list_while(pandod, fillers=24), ["z"])


class WithoutLeader(harness.TestCase):
    def setUp(self) -> None:
        super().setUp()
        self.ensemble = harness.Ensemble(self.folder)
        self.addCleanup(self.ensemble.close)
        self.network = partitions.Network(self.ensemble)
        self.addCleanup(self.network.close)
        self.ensemble.start()
        self.ensemble.pando("create", "/n", "old")
        self.leader, self.cut = self.ensemble.leader(), self.ensemble.followers()[0]
        self.cut.pando("get", "--linearizable", "/n")
        self.network.cut_off(self.cut)
        self.leader.pando("set", "/n", "new")

    def await_not_serving(self) -> None:
        harness.wait_until(lambda: self.cut.http("/readyz")[0] == 503, "it does not serve")

    def test_only_stale_reads_get_an_old_answer(self) -> None:
        # The server may not know yet that it is cut off.
        early = self.cut.pando("get", "/n", "--timeout=300ms", check=False)
        self.assertEqual((early.stdout, early.returncode != 0), ("", True))
        self.await_not_serving()
        for words in (["get", "/n"], ["ls", "/"], ["ls", "-R", "/"], ["elect", "/e", "--show"],
                      ["lock", "/l", "--show"], ["session", "ls"], ["namespace", "ls"]):
            done = self.cut.pando_gives_up(r"--stale .*\(NO_LEADER\)", *words)
            self.assertEqual((done.returncode, done.stdout), (UNREACHABLE, ""), words)
            warnings = self.cut.pando("--stale", *words).stderr
            self.assertEqual(warnings.count("out of date"), 1, words)
        self.assertEqual(self.cut.pando("get", "--stale", "/n").stdout, "old")
        self.assertEqual(self.ensemble.pando("get", "--stale", "/n", first=self.cut).stdout, "new")
        both = self.cut.pando("get", "--stale", "--linearizable", "/n", check=False)
        self.assertEqual(both.returncode, USAGE)

    def test_commands_for_a_bad_day_need_no_leader(self) -> None:
        for server in self.ensemble.running():
            if server is not self.cut:
                server.kill()
        self.await_not_serving()

        def run(*words: object, status: int) -> tuple[str, str]:
            done = self.cut.pando(f"--timeout={harness.BEYOND_DEADLINE_S}s", *words, check=False)
            self.assertEqual(done.returncode, status, done.stderr)
            return done.stdout, done.stderr

        self.assertIn("no leader", run("status", status=REFUSED)[0])
        self.assertIn("not serving", run("health", status=REFUSED)[1])
        self.assertIn("leader", run("doctor", status=5)[0])
        members, warning = run("member", "ls", "-o", "raw", status=0)
        self.assertEqual(len(members.splitlines()), 3)
        self.assertIn("out of date", warning)
        self.assertIn("leader", run("member", "check-restart", 3, status=REFUSED)[1])
        run("member", "role", self.cut.id, status=0)
        run("snapshot", "save", "--local", self.folder / "local.backup", status=0)
        lost = ",".join(str(other) for other in self.ensemble.servers if other != self.cut.id)
        self.cut.pando("recover-quorum", "--lost", lost, "--yes", "--timeout=5s")
        self.assertEqual(self.cut.pando("get", "/n").stdout, "old")

    def test_lists_of_watches_say_that_a_server_is_missing(self) -> None:
        session = api.Caller(self.leader.ports[0]).with_session().session
        self.leader.pando("watchers", "/n")
        self.cut.kill()
        for words in (["watchers", "/n"], ["session", "show", session]):
            done = self.leader.pando(*words, check=False)
            self.assertEqual(done.returncode, REFUSED, done.stderr)
            self.assertIn(f"the watches on server {self.cut.id} are left out", done.stderr)
        self.assertIn(str(session), self.leader.pando("session", "ls").stdout)


if __name__ == "__main__":
    harness.main()
