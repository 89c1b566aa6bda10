"""Tests the ZooKeeper port with TLS: identities, and refused clients with the reason."""

import json
import shutil
import ssl
import struct
import time
import warnings

import harness
from harness import zookeeper_client as zk
from harness.certs import Certs
from harness.zookeeper_case import TlsTest


class Allowed(TlsTest):
    @harness.smoke
    def test_a_certificate_is_the_same_identity_on_both_ports(self):
        audit = self.folder / "audit.log"
        server = self.start(f"--audit-log={audit}")
        alice = self.client(server, self.certs.https("alice"))
        alice.add_auth("x509", "")
        self.assertEqual(alice.who_am_i()[-1], "x509:CN=alice,O=Pando try-out")
        shown = server.pando("whoami", *self.certs.client_flags("alice")).stdout
        self.assertIn("x509:CN=alice,O=Pando try-out", shown)
        alice.create("/hers", b"secret", acl=[(31, "auth", "")])

        flags = self.certs.client_flags
        self.assertEqual(server.pando("get", "/hers", *flags("alice")).stdout, "secret")
        self.assertEqual(server.pando("get", "/hers", *flags("bob"), check=False).returncode, 1)
        for other in (self.certs.https("bob"), None):
            with self.assertRaises(zk.Failed) as failed:
                self.client(server, other).get("/hers")
            self.assertEqual(failed.exception.code, zk.NO_AUTH)

        denied = [json.loads(line) for line in audit.read_text().splitlines()]
        seen = [(line["method"], line["path"], line["reason"]) for line in denied]
        self.assertEqual(seen[-2:], [("zookeeper/getData", "/hers", "PERMISSION_DENIED")] * 2)
        self.assertIn("x509:CN=bob", denied[-2]["caller"])
        self.assertNotIn("x509", denied[-1]["caller"])

    def test_a_server_that_requires_no_certificate(self):
        server = self.start(mutual=False)
        client = self.client(server, self.certs.https())
        self.assertEqual(client.who_am_i(), ["ip:127.0.0.1"])

    def test_tls_1_2_or_newer(self):
        server = self.start(mutual=False)
        for version, good in ((ssl.TLSVersion.TLSv1_1, False), (ssl.TLSVersion.TLSv1_2, True),
                              (ssl.TLSVersion.TLSv1_3, True)):
            with self.subTest(version):
                tls = self.certs.https()
                tls.set_ciphers("ALL:@SECLEVEL=0")
                with warnings.catch_warnings():
                    warnings.simplefilter("ignore")
                    tls.minimum_version = tls.maximum_version = version
                try:
                    self.assertIsNotNone(self.client(server, tls).opened)
                    self.assertTrue(good)
                except (ssl.SSLError, ConnectionError) as error:
                    self.assertFalse(good, error)
        self.assertEqual(self.refused(server, "HANDSHAKE"), 1)

    def test_large_requests_and_replies_stay_in_order(self):
        """Sends more than the sockets' buffers hold, both ways, to a client that reads slowly."""
        server = self.start()
        client = self.client(server, self.certs.https("alice"))
        client.create("/big", b"x" * 1_000_000)
        client.get("/big", watch=True)
        reads = [client.ask(zk.GET_DATA, zk.text("/big") + b"\0") for _ in range(30)]
        xid = client.ask(zk.SET_DATA, zk.text("/big") + zk.text("y" * 1_000_000) +
                         struct.pack(">i", -1))
        reads_after = [client.ask(zk.GET_DATA, zk.text("/big") + b"\0") for _ in range(30)]
        time.sleep(0.5)
        for read in reads:
            self.assertEqual(zk.take_text(client.answer(read))[0], b"x" * 1_000_000)
        client.answer(xid)
        self.assertEqual([event[:2] for event in client.events], [(3, "/big")])
        for read in reads_after:
            self.assertEqual(zk.take_text(client.answer(read))[0], b"y" * 1_000_000)
        client.call(zk.CLOSE)
        self.assertIsNone(client.read())

    def test_certificates_are_renewed_without_a_restart(self):
        server = self.start()
        old = self.client(server, self.certs.https("alice"))
        new = Certs(self.folder / "new", clients=("alice",))
        with open(self.certs.path("ca.crt"), "a") as trusted, open(new.path("ca.crt")) as added:
            trusted.write(added.read())
        for name in ("server.crt", "server.key"):
            shutil.copy(new.path(name), self.certs.path(name))

        def renewed():
            try:
                return self.client(server, new.https("alice")).opened
            except (ssl.SSLError, ConnectionError):
                return None

        harness.wait_until(renewed, "the new certificate is in use")
        self.assertEqual(old.children("/"), ["zookeeper"])
        shutil.copy(new.path("ca.crt"), self.certs.path("ca.crt"))
        with self.assertRaises((ssl.SSLError, ConnectionError)):
            harness.wait_until(lambda: not old.children("/"), "the end of the old connection")
        # Until the reload has ended, the server refuses after the handshake, without an alert.
        harness.wait_until(lambda: "certificate in use port=client" in
                           server.log().partition("closed the connections")[2], "the reload")
        # The client trusts the server, but the server does not trust the client any more.
        mixed = new.https()
        mixed.load_cert_chain(self.certs.path("alice.crt"), self.certs.path("alice.key"))
        with self.assertRaisesRegex(ssl.SSLError, "(?i)unknown.ca"):
            self.stranger(server, mixed).socket.recv(1)


class Refused(TlsTest):
    def assert_refused(self, server, tls, alert, reason, *words):
        with self.assertRaisesRegex(ssl.SSLError, f"(?i){alert}"):
            self.stranger(server, tls).socket.recv(1)
        self.assert_logged(server, "refused a connection", "port=zookeeper-tls",
                           f"reason={reason}", "caller=127.0.0.1:", *words)
        self.assertEqual(self.refused(server, reason), 1)

    def test_a_client_without_a_certificate(self):
        self.assert_refused(self.start(), self.certs.https(), "certificate.required",
                            "NO_CERTIFICATE")

    def test_a_client_with_a_certificate_of_another_ca(self):
        other = Certs(self.folder / "other")
        tls = self.certs.https()
        tls.load_cert_chain(other.path("client.crt"), other.path("client.key"))
        self.assert_refused(self.start(), tls, "unknown.ca", "CERTIFICATE", "CN=client",
                            "none of the trusted CAs")

    def test_a_client_whose_certificate_has_expired(self):
        self.certs.sign("old", -1)
        self.assert_refused(self.start(), self.certs.https("old"), "certificate.expired",
                            "CERTIFICATE", "CN=old", "has expired at")

    def test_plaintext_to_the_port_with_tls(self):
        server = self.start()
        client = zk.Client(server, port=self.port)
        self.addCleanup(client.close)
        self.assertIsNone(client.connect())
        self.assert_logged(server, "port=zookeeper-tls", "reason=PLAINTEXT")
        word = self.connect()
        word.sendall(b"srvr")
        self.assertEqual(word.recv(1), b"")
        self.assertEqual(self.refused(server, "PLAINTEXT"), 2)

    def test_tls_to_the_port_without_tls(self):
        server = self.start()
        with self.assertRaises(OSError):
            self.certs.https("alice").wrap_socket(self.connect(server.ports[3]),
                                                  server_hostname="127.0.0.1")
        self.assert_logged(server, "port=zookeeper ", "reason=TLS", "caller=127.0.0.1:")
        self.assertEqual(self.refused(server, "TLS", "zookeeper"), 1)

    def test_a_silent_client(self):
        """A client that sends nothing, half a handshake, or nothing after it."""
        server = self.start()
        silent = self.connect()
        half = self.connect()
        half.sendall(b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc")
        polite = self.stranger(server, self.certs.https("alice"))
        began = time.monotonic()
        for connection in (silent, half, polite.socket):
            self.assertEqual(connection.recv(1), b"")
        self.assertGreater(time.monotonic() - began, 5)
        self.assertEqual(self.refused(server, "SILENT"), 3)

    def test_the_limit_of_connections(self):
        server = self.start("--max-connections=3")
        tls = self.certs.https("alice")
        first = self.client(server, tls)
        second = self.client(server, None)
        silent = self.connect()
        # A silent client makes room for a new one.
        third = self.client(server, tls)
        self.assertIsNotNone(third.opened)
        self.assertEqual(silent.recv(1), b"")
        self.assertEqual(self.refused(server, "CROWDED"), 1)
        self.assertIsNone(self.client(server, None).opened)
        self.assertEqual(self.refused(server, "CROWDED", "zookeeper"), 1)
        for client in (first, second, third):
            client.children("/")


if __name__ == "__main__":
    harness.main()
