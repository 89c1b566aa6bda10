"""`pando member shrink` and `check-restart`, on which the chart's hooks rely."""

import harness
from harness import proxies


class Shrink(harness.TestCase):
    @harness.smoke
    def test_keeps_a_majority(self):
        ensemble = harness.Ensemble(self.folder).start()
        self.addCleanup(ensemble.close)
        ensemble.leader()
        first = ensemble.servers[1]
        first.kill()
        ensemble.leader(other_than=first)
        for command, cause in ((("check-restart", 3), "server 1 does not respond"),
                               (("shrink", 1), "only 0 vote and are healthy")):
            refused = ensemble.pando("member", *command, check=False)
            self.assertEqual(refused.returncode, 1)
            self.assertIn(cause, refused.stderr)

        first.start()
        # The leader takes a moment to find the server healthy again.
        harness.wait_until(lambda: first.pando("member", "shrink", 1, check=False).returncode == 0,
                           "the removal of servers 2 and 3")
        left = first.pando("member", "ls", "-o", "raw", "--linearizable").stdout.splitlines()
        self.assertEqual([row.split("\t")[:2] for row in left], [["1", "VOTER"]])

    def test_waits_for_a_healthy_server_that_is_slow_to_answer(self):
        ensemble = harness.Ensemble(self.folder)
        self.addCleanup(ensemble.close)
        ports = ensemble.servers[1].ports
        slow = proxies.Front(ports[0], connect_delay_s=1.5)
        self.addCleanup(slow.close)
        ensemble.servers[1] = ensemble.make(1, ensemble.initial,
                                            f"--advertise-client={slow.endpoint}", ports=ports)
        second = ensemble.start().servers[2]
        harness.wait_until(
            lambda: second.pando("status", check=False).stdout.count("healthy") == 3,
            "three healthy servers")
        second.pando("member", "check-restart", 3)
        second.pando("member", "shrink", 2)


if __name__ == "__main__":
    harness.main()
