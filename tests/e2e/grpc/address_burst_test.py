"""An address that connects far beyond its limit does not hold up the clients of other addresses."""

import contextlib
import resource
import socket

import harness
from harness import api, servers
from harness import zookeeper_client as zk

# With 256 files a port has 8 trials. If it paused for them, it would need 28 s for these
# connections, and the next client would give up.
BURST = 900


class Burst(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.pandod = self.server(f"--super-digest={servers.SUPER_DIGEST}",
                                  "--max-connections-per-address=2")
        self.pandod.start(
            preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256)))

    def burst(self, port):
        for _ in range(BURST):
            self.enterContext(socket.create_connection(("127.0.0.1", port), harness.DEADLINE_S,
                                                       ("127.0.0.2", 0)))

    def assert_only_the_address_was_refused(self):
        log = self.pandod.log(last=0)
        self.assertIn("127.0.0.2 has reached its limit of 2 connections", log)
        self.assertNotIn("cannot accept", log)

    def test_grpc_port(self):
        self.burst(self.pandod.ports[0])
        with api.Caller(self.pandod.ports[0]).start("TreeService/WhoAmI") as rpc:
            self.assertEqual(rpc.finish().reason, "OK")
        self.assert_only_the_address_was_refused()

    def test_zookeeper_port(self):
        self.burst(self.pandod.ports[3])
        with contextlib.closing(zk.Client(self.pandod)) as client:
            self.assertTrue(client.connect())
        self.assert_only_the_address_was_refused()


if __name__ == "__main__":
    harness.main()
