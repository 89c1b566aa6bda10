"""The log names the peers that a server cannot reach, once, and says when it reaches them."""

import time

import harness


class UnreachablePeer(harness.TestCase):
    def test_one_warning_and_one_line_when_it_is_reached(self):
        ensemble = harness.Ensemble(self.folder, count=2)
        self.addCleanup(ensemble.close)
        first, second = ensemble.servers.values()
        peer = f"peer=2 address=127.0.0.1:{second.ports[1]}"
        warning = f'WARN  no channel to peer {peer} why="Connection refused"'
        first.spawn()
        harness.wait_until(lambda: warning in first.log(), "the warning")
        time.sleep(1.5)  # it tries again at least once a second
        second.spawn()
        harness.wait_until(lambda: f"INFO  connected to peer {peer}" in first.log(), "the line")
        self.assertEqual(first.log().count(warning), 1, first.log())


if __name__ == "__main__":
    harness.main()
