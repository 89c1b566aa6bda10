"""`pando member shrink` and `check-restart`, on which the chart's hooks rely."""

import unittest

import harness


class Shrink(harness.TestCase):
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
        # A server that is slow to answer counts as down.
        harness.wait_until(lambda: first.pando("member", "shrink", 1, check=False).returncode == 0,
                           60, "the removal of servers 2 and 3")
        left = first.pando("member", "ls", "-o", "raw", "--linearizable").stdout.splitlines()
        self.assertEqual([row.split("\t")[:2] for row in left], [["1", "VOTER"]])


if __name__ == "__main__":
    unittest.main()
