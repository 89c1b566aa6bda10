"""The bases of tests that connect to ZooKeeper ports: of an ensemble, and with TLS."""

import socket
import ssl

import harness
from harness import zookeeper_client as zk
from harness.certs import Certs


class Case(harness.TestCase):
    def ensemble(self, *flags):
        ensemble = harness.Ensemble(self.folder, "--zookeeper-words=*", *flags)
        self.addCleanup(ensemble.close)
        return ensemble

    def client(self, server, timeout_ms=harness.BEYOND_DEADLINE_S * 1000, **more):
        client = zk.Client(server)
        self.addCleanup(client.close)
        client.opened = client.connect(timeout_ms=timeout_ms, **more)
        return client


class TlsTest(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.certs = Certs(self.folder / "certs", clients=("alice", "bob"))
        self.port = harness.free_ports(1)[0]

    def start(self, *flags, mutual=True):
        server = self.server(*self.certs.server_flags(mutual=mutual),
                             f"--listen-zookeeper-tls=127.0.0.1:{self.port}", *flags)
        server.https = ssl._create_unverified_context()
        return server.start()

    def stranger(self, server, tls, timeout_s=harness.DEADLINE_S):
        client = zk.Client(server, timeout_s, tls, self.port if tls else None)
        self.addCleanup(client.close)
        return client

    def client(self, server, tls, **more):
        client = self.stranger(server, tls)
        client.opened = client.connect(**more)
        return client

    def connect(self, port=None):
        """Returns a connection that sends nothing."""
        connection = socket.create_connection(("127.0.0.1", port or self.port), harness.DEADLINE_S)
        self.addCleanup(connection.close)
        return connection

    def assert_logged(self, server, *words):
        def logged():
            return any(all(word in line for word in words)
                       for line in server.log_path.read_text().splitlines())

        harness.wait_until(logged, f"{words} in the log:\n{server.log()}")

    def refused(self, server, reason, port="zookeeper-tls"):
        name = f'pando_connections_refused_total{{port="{port}",reason="{reason}"}}'
        return server.metrics()[name]
