"""kazoo's recipes and Pando's locks on one path. Run by kazoo_locks.py, in kazoo's environment."""

import select
import subprocess
import unittest

from kazoo.client import KazooClient
from kazoo.exceptions import BadArgumentsError

import harness

REFUSED = "a recipe of Curator or kazoo uses this path"


class BesidePandoLocks(harness.TestCase):
    def setUp(self):
        super().setUp()
        ensemble = harness.Ensemble(self.folder).start()
        self.addCleanup(ensemble.close)
        self.ours, theirs = ensemble.followers()
        self.client = KazooClient(f"127.0.0.1:{theirs.ports[3]}", timeout=30)
        self.client.start(30)
        self.addCleanup(self.client.close)
        self.addCleanup(self.client.stop)

    def hold(self, command, path):
        """Starts a program that prints a line once it has the lock, and ends with its input."""
        return self.popen([harness.PANDO, command, path, "--", "sh", "-c", "echo; cat"],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          env=self.ours.environment())

    def test_the_second_is_refused_in_either_order(self):
        recipes = [("lock", self.client.Lock("/mutex")), ("lock", self.client.ReadLock("/read")),
                   ("lock", self.client.WriteLock("/write")),
                   ("lock", self.client.Semaphore("/semaphore", max_leases=3)),
                   ("elect", self.client.Election("/election").lock)]
        for command, theirs in recipes:
            with self.subTest(theirs.path):
                with theirs:
                    out, error = self.hold(command, theirs.path).communicate(timeout=20)
                    self.assertEqual(out, "")
                    self.assertIn(REFUSED, error)
                ours = self.hold(command, theirs.path)
                self.assertEqual(ours.stdout.readline(), "\n")
                with self.assertRaises(BadArgumentsError):
                    theirs.acquire(timeout=20)
                self.assertEqual(len(self.client.get_children(theirs.path)), 1)
                ours.communicate(timeout=20)
                self.assertTrue(theirs.acquire(timeout=20))

    def test_a_race_has_one_winner(self):
        for turn in range(15):
            theirs = self.client.Lock(f"/race-{turn}")
            ours = self.hold("lock", theirs.path)
            # Tries until ours has entered the queue, or has been refused.
            while ours.poll() is None:
                try:
                    with theirs:
                        self.client.sync(theirs.path)
                        self.assertFalse(select.select([ours.stdout], [], [], 0)[0] and
                                         ours.stdout.readline(), "both hold the lock")
                except BadArgumentsError:
                    break
            out, error = ours.communicate(timeout=20)
            self.assertTrue(out or REFUSED in error, error)


if __name__ == "__main__":
    unittest.main()
