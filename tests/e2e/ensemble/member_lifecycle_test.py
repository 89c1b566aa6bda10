"""The commands of `pando member` on which the chart's pods rely."""

import json
import subprocess

import harness


class AtSecondAddress(harness.Server):
    """Serves clients at 127.0.0.2, which is the address of server 2 in a pattern."""

    def command(self, *more):
        return [str(word).replace("client=127.0.0.1", "client=127.0.0.2")
                for word in super().command(*more)]


class Lifecycle(harness.TestCase):
    def plan(self, server, name, *flags, pattern="127.0.0.{}:1", count=1, **run):
        return server.pando("member", "plan-start", 1, self.folder / name, "--initial-count", count,
                            "--address-pattern", pattern, *flags, **run)

    def test_plan_start(self):
        other = AtSecondAddress(self.folder, server_id=2)
        self.addCleanup(other.close)
        nobody = ("--timeout", "300ms")  # the Service has no ready server
        self.assertEqual(self.plan(other, "a", *nobody, count=3).stdout, "form\n")
        other.start()
        port = other.ports[0]
        serving = self.plan(other, "a", "--endpoints", f"127.0.0.2:{port}", "-o", "json", count=3)
        self.assertEqual(json.loads(serving.stdout), {"plan": "join"})
        self.assertEqual(self.plan(other, "a", *nobody, count=3).stdout, "join\n")
        lost = self.plan(other, "b", *nobody, "--known-host", "localhost",
                         pattern=f"127.0.0.{{}}:{port}")
        self.assertEqual(lost.stdout, "join\n")

    def test_plan_start_refuses_wrong_arguments(self):
        server = harness.Server(self.folder)
        for wrong, cause in (({"pattern": "pando:7400"}, "has no {}"),
                             ({"pattern": "pando-{}"}, "--address-pattern"),
                             ({"count": 0}, "--initial-count")):
            refused = self.plan(server, "a", check=False, **wrong)
            self.assertEqual(refused.returncode, 2)
            self.assertIn(cause, refused.stderr)

    def test_role_and_voters(self):
        server = self.server().start()
        self.assertEqual(server.pando("member", "role", 1).stdout, "LEADER\n")
        self.assertEqual(server.pando("member", "role", 2).stdout, "REMOVED\n")
        stranger = self.server(server_id=3, data_dir=self.folder / "stranger").start()
        unconfirmed = server.pando("member", "role", 2, "--confirm-with", stranger.endpoint,
                                   "--timeout", "1s", check=False)
        self.assertNotEqual(unconfirmed.returncode, 0)
        self.assertEqual(unconfirmed.stdout, "")

        server.pando("member", "check-voters", 1)
        refused = server.pando("member", "check-voters", 2, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("the number of voters is 1, not 2", refused.stderr)

    def joiner(self, first, server_id, *flags):
        return self.server(f"--join=127.0.0.1:{first.ports[1]}", *flags, server_id=server_id,
                           data_dir=self.folder / f"data-{server_id}")

    def wait_for_voters(self, server, count):
        harness.wait_until(
            lambda: server.pando("member", "check-voters", count, check=False).returncode == 0,
            f"{count} voters")

    def test_promote_waits_for_the_join(self):
        first = self.server().start()
        late = first.pando_gives_up(r"server 2 has not joined within --timeout.*\(NO_NODE\)",
                                    "member", "promote", 2)
        self.assertEqual(late.returncode, 1)
        promote = self.popen([harness.PANDO, "member", "promote", 2, "--timeout=30s"],
                             stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                             env=first.environment())
        self.assertIn("waiting for server 2 to join", harness.Lines(promote.stderr).next())
        self.joiner(first, 2).spawn()
        self.assertEqual(promote.wait(harness.DEADLINE_S), 0)
        first.pando("member", "check-voters", 2, "--linearizable")

    def test_servers_become_voters_without_a_promotion(self):
        first = self.server().start()
        third = self.joiner(first, 3, "--join-as=voter").spawn()
        first.pando("member", "add", 3, f"127.0.0.1:{third.ports[1]}")
        self.wait_for_voters(first, 2)
        second = self.joiner(first, 2)
        added = first.pando("member", "add", 2, f"127.0.0.1:{second.ports[1]}", "--voter")
        self.assertRegex(added.stdout, r"\n +2 +LEARNER .* yes\n")
        self.assertNotIn("promote", added.stderr)
        first.pando("member", "check-voters", 2)

        def refuses_a_restart():
            done = first.pando("member", "check-restart", 3, check=False)
            return done.returncode == 1 and "server 2 does not vote yet" in done.stderr

        harness.wait_until(refuses_a_restart, "a refusal")
        second.spawn()
        self.wait_for_voters(first, 3)


if __name__ == "__main__":
    harness.main()
