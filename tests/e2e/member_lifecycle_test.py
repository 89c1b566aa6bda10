"""`pando member plan-start`, `role` and `check-voters`, on which the chart's pods rely."""

import json
import unittest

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


if __name__ == "__main__":
    unittest.main()
