"""Tests the bounds of session timeouts on the ZooKeeper port."""

import harness
from harness import servers
from harness import zookeeper_client as zk


class Timeouts(harness.TestCase):
    def connect(self, server, timeout_ms, *session):
        client = zk.Client(server)
        self.addCleanup(client.close)
        return client.connect(*session, timeout_ms=timeout_ms)

    def test_a_session_gets_at_least_four_seconds_by_default(self):
        self.assertEqual(self.connect(self.server().start(), 1_000)[0], 4_000)

    def test_each_connection_gets_a_timeout_within_the_bounds(self):
        server = self.server().start("--zookeeper-min-session-timeout=30s",
                                     "--zookeeper-max-session-timeout=20m",
                                     "--zookeeper-words=conf")
        session = self.connect(server, 60_000)[1:]
        for asked, granted in ((-1, 30_000), (29_999, 30_000), (30_001, 30_001),
                               (1_199_999, 1_199_999), (2**31 - 1, 1_200_000)):
            self.assertEqual(self.connect(server, asked)[0], granted)
            self.assertEqual(self.connect(server, asked, *session), (granted, *session))
        self.assertIn("minSessionTimeout=30000\nmaxSessionTimeout=1200000\n",
                      servers.four_letters(f"127.0.0.1:{server.ports[3]}", "conf"))


if __name__ == "__main__":
    harness.main()
