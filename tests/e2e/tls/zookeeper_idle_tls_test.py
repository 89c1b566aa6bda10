"""Tests the memory that an idle TLS connection to the ZooKeeper port takes."""

import unittest

from harness.zookeeper_case import TlsTest

IDLE_BYTES_MAX = 28 << 10  # most of it is OpenSSL's
IDLE_CONNECTIONS = 250


class Idle(TlsTest):
    def test_idle_connections_are_cheap(self):
        server = self.start()
        tls = self.certs.https("alice")
        # Without sessions, because these take memory in the core.
        taken = server.bytes_per_call(lambda: self.stranger(server, tls), IDLE_CONNECTIONS,
                                      batches=25)
        self.assertLess(taken, IDLE_BYTES_MAX)
        self.assertGreaterEqual(server.metrics()['pando_connections{port="zookeeper-tls"}'],
                                IDLE_CONNECTIONS)


if __name__ == "__main__":
    unittest.main()
