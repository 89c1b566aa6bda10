"""Tests the commands that wait or follow behind a proxy that loses its route, or a call."""

import json
import subprocess
from collections.abc import Callable

import harness
from harness import proxies
from harness.reverse_proxies import DeadEnd, HaProxy, HaProxyWithDetours

REFUSED, UNREACHABLE = 1, 69
FOR_EVER = f"--timeout={harness.BEYOND_DEADLINE_S}s"


class BehindProxy(harness.TestCase):
    def setUp(self) -> None:
        super().setUp()
        self.pandod = self.server().start()
        self.pandod.pando("create", "-p", "/app/flag", "on")
        self.connections = 0

    def start(self, endpoint: str, *words: str) -> tuple[subprocess.Popen, harness.Lines]:
        process = self.popen([harness.PANDO, "--endpoints", endpoint, FOR_EVER, *words],
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                             stderr=subprocess.DEVNULL, env=harness.clean_environment())
        return process, harness.Lines(process.stdout)

    def dead_end(self, action: str = DeadEnd.NOT_FOUND) -> DeadEnd:
        proxy = DeadEnd(self.folder, action)
        self.addCleanup(proxy.close)
        return proxy

    def failing_once(self, action: str, *methods: str) -> str:
        """Returns the endpoint of a proxy at which the first call of each method meets `action`."""
        proxy = HaProxyWithDetours(self.folder, self.pandod.endpoint, methods,
                                   self.dead_end(action).endpoint)
        self.addCleanup(proxy.close)
        return proxy.endpoint

    def front(self, port: int) -> proxies.Front:
        def count(_port: int) -> Callable[[], bool]:
            self.connections += 1
            return lambda: True

        front = proxies.Front(port, count)
        self.addCleanup(front.close)
        return front

    def restore_route_after_retries(self, front: proxies.Front, process: subprocess.Popen) -> None:
        enough = self.connections + 3
        harness.wait_until(lambda: self.connections >= enough or process.poll() is not None,
                           "the command has tried again")
        self.assertIsNone(process.poll())
        front.redirect(self.pandod.ports[0])
        front.cut()

    def test_commands_start_although_the_route_is_missing_at_first(self) -> None:
        proxy = self.dead_end()
        for words, prints in ((["watch", "/app", "--from", "1"], "/app"),
                              (["elect", "/e", "--observe"], "-"),
                              (["lock", "/l", "--", "echo", "held"], "held"),
                              (["create", "/new"], "/new")):
            front = self.front(proxy.port)
            process, lines = self.start(front.endpoint, *words)
            self.restore_route_after_retries(front, process)
            self.assertIn(prints, lines.next())

    def test_route_that_stays_missing_is_named(self) -> None:
        done = self.pandod.pando_gives_up("a proxy without a route", "ls",
                                          "--endpoints", self.dead_end().endpoint)
        self.assertEqual(done.returncode, UNREACHABLE)

    def test_one_method_without_a_route_counts_as_no_server(self) -> None:
        # The first attempt fails at this proxy, and the second at the one behind it.
        proxy = HaProxyWithDetours(self.folder, self.failing_once(DeadEnd.NOT_FOUND, "Get"),
                                   ["Get"], self.dead_end().endpoint)
        self.addCleanup(proxy.close)
        done = self.pandod.pando("--endpoints", proxy.endpoint, "get", "/app", check=False)
        self.assertIn("may lack a route", done.stderr)
        self.assertEqual(done.returncode, UNREACHABLE)

    def test_single_calls_that_find_no_route_are_repeated(self) -> None:
        endpoint = self.failing_once(DeadEnd.NOT_FOUND, "WhoAmI", "Watch", "Observe", "Lock")
        for words, prints in ((["watch", "/app", "--from", "1"], "/app"),
                              (["elect", "/e", "--observe"], "-"),
                              (["lock", "/l", "--", "echo", "held"], "held")):
            self.assertIn(prints, self.start(endpoint, *words)[1].next())

    def test_release_that_finds_no_route_is_repeated(self) -> None:
        self.pandod.pando("--endpoints", self.failing_once(DeadEnd.NOT_FOUND, "Close"),
                          "lock", "/l", "--session-timeout=120s", "--", "true")
        shown = self.pandod.pando("lock", "/l", "--show", "-o", "json").stdout
        self.assertIsNone(json.loads(shown)["holder"])

    def lose_place_unwatched(self, command: str) -> subprocess.Popen:
        """Starts a job that runs until its input ends, and deletes its place while no watch has a
        route."""
        watches, direct = self.front(self.pandod.ports[0]), [self.pandod.endpoint]
        proxy = HaProxy(self.folder, pipelines=direct, watches=[watches.endpoint], others=direct)
        self.addCleanup(proxy.close)
        job, lines = self.start(proxy.endpoint, command, "/l", "--", "sh", "-c", "echo runs; cat")
        self.assertIn("runs", lines.next())
        watches.redirect(self.dead_end().port)
        watches.cut()
        self.pandod.pando("rm", "-r", "/l")
        return job

    def test_job_is_stopped_if_its_place_goes_while_no_watch_has_a_route(self) -> None:
        for command in "lock", "elect":
            self.assertEqual(self.lose_place_unwatched(command).wait(harness.DEADLINE_S), REFUSED)

    def test_job_that_ends_without_its_place_fails(self) -> None:
        for command in "lock", "elect":
            job = self.lose_place_unwatched(command)
            job.stdin.close()
            self.assertEqual(job.wait(harness.DEADLINE_S), REFUSED)

    def test_no_command_waits_for_ever_for_a_call_that_hangs(self) -> None:
        endpoint = self.failing_once(DeadEnd.SILENCE,
                                     "Watch", "Observe", "Lock", "Campaign", "Walk")
        following = [(self.start(endpoint, *words)[1], prints) for words, prints in (
            (["watch", "/app", "--from", "1"], "/app"), (["elect", "/o", "--observe"], "-"),
            (["lock", "/l", "--", "echo", "held"], "held"),
            (["elect", "/e", "--", "echo", "leads"], "leads"))]
        walk = self.pandod.pando("ls", "-R", "/app", "--endpoints", endpoint, check=False)
        self.assertEqual(walk.returncode, UNREACHABLE)
        self.assertIn("did not answer the walk", walk.stderr)
        for lines, prints in following:
            self.assertIn(prints, lines.next())

    def test_watch_fails_once_its_node_is_hidden(self) -> None:
        watch, lines = self.start(self.pandod.endpoint, "watch", "/app/flag", "--from", "1")
        lines.next()
        self.pandod.pando("acl", "set", "/app/flag", "ip:192.0.2.1:r")
        self.assertEqual(watch.wait(harness.DEADLINE_S), 1)
        refused = self.pandod.pando("watch", "/app/flag", check=False)
        self.assertIn("PERMISSION_DENIED", refused.stderr)


if __name__ == "__main__":
    harness.main()
