"""Tests TLS between servers: only members can connect, and certificates are renewed at run time."""

import contextlib
import copy
import http.client
import shutil
import socket
import ssl

import harness
from harness.certs import Certs

NAMED = "127.0.0.1"
# The server checks the files every 5 s, and its copy in memory every second.


class TlsEnsembleTest(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.certs = Certs(self.folder / "certs", clients=("client", "alice"))

    def ensemble(self, *flags, count=3):
        ensemble = harness.Ensemble(self.folder, *flags, count=count)
        self.addCleanup(ensemble.close)
        if any(flag.startswith("--tls-cert") for flag in flags):
            ensemble.client_flags = self.certs.client_flags()
            for server in ensemble.servers.values():
                server.https = ssl._create_unverified_context()
        return ensemble

    def assert_logged(self, server, *words):
        def logged():
            return any(all(word in line for word in words)
                       for line in server.log_path.read_text().splitlines())

        harness.wait_until(logged, f"{words} in the log:\n{server.log()}")


class Members(TlsEnsembleTest):
    def test_ensemble_with_tls_on_all_ports(self):
        ensemble = self.ensemble(*self.certs.server_flags(), *self.certs.peer_flags()).start()
        flags = self.certs.client_flags()
        for i, server in ensemble.servers.items():
            server.pando("create", f"/n{i}", "x", *flags)
        harness.wait_until(lambda: ensemble.pando("status", "-o", "json", *flags)
                           .stdout.count('"answers":true') == 3, "all servers respond")
        self.assertEqual(ensemble.pando("whoami", "-o", "json", *self.certs.client_flags("alice"))
                         .stdout.count("x509:CN=alice,O=Pando try-out"), 1)

    def test_certificate_must_name_the_member(self):
        """The server has a certificate from the right CA, but with another name."""
        self.certs.sign("intruder", 30, "intruder.example")
        ensemble = self.ensemble(count=3)
        for server in ensemble.servers.values():
            server.flags += self.certs.peer_flags("intruder" if server.id == 3 else "server")
            server.spawn()
        first, third = ensemble.servers[1], ensemble.servers[3]
        self.assert_logged(first, "refused a server", "reason=WRONG_NAME", "CN=intruder",
                           "intruder.example", "server 3 is 127.0.0.1", "caller=127.0.0.1:")
        self.assert_logged(third, "no channel to peer", "CN=intruder", "server 3 is 127.0.0.1")
        # Members also refuse to call a server with such a certificate.
        self.assert_logged(first, "no channel to peer", "peer=3", "CN=intruder",
                           "is for intruder.example, and for no other")
        # The ensemble does not form.
        self.assertEqual(first.http("/readyz")[0], 503)

    @harness.smoke
    def test_application_certificate_cannot_join(self):
        self.certs.sign("shop", 30, "localhost")
        server = self.server(*self.certs.peer_flags(), f"--peer-names={NAMED}").start()
        shop = self.server(*self.certs.peer_flags("shop"), f"--join={NAMED}:{server.ports[1]}",
                           server_id=4, data_dir=self.folder / "shop")
        shop.spawn(f"--advertise-peer=localhost:{shop.ports[1]}")
        self.assert_logged(server, "refused a server", "reason=WRONG_NAME", "is for localhost",
                           f"--peer-names allows {NAMED}")
        self.assertEqual(len(server.pando("member", "ls").stdout.splitlines()), 2)

    def shake(self, server, folder, name):
        """Checks that the peer port closes the connection without a response."""
        with socket.create_connection((NAMED, server.ports[1]), harness.DEADLINE_S) as connection:
            context = ssl._create_unverified_context()
            context.set_alpn_protocols(["h2"])
            if name:
                context.load_cert_chain(folder.path(f"{name}.crt"), folder.path(f"{name}.key"))
            with contextlib.suppress(ConnectionError, ssl.SSLError):
                with context.wrap_socket(connection) as shaken:
                    shaken.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
                    self.assertEqual(shaken.recv(100), b"")

    def test_invalid_certificates_are_refused(self):
        server = self.server(*self.certs.peer_flags()).start()
        other = Certs(self.folder / "other")
        other.sign("member", 30, NAMED)
        self.certs.sign("old", -1, NAMED)
        for folder, name, words in ((other, "member", ("CERTIFICATE", "none of the trusted CAs")),
                                    (self.certs, "old", ("CERTIFICATE", "has expired")),
                                    (None, None, ("NO_CERTIFICATE", "shows no certificate"))):
            def refused(folder=folder, name=name, words=words):
                """Tries again, because each reason is logged at most once per second."""
                self.shake(server, folder, name)
                said = ("refused a connection", "caller=127.0.0.1:", *words)
                return any(all(word in line for word in said)
                           for line in server.log_path.read_text().splitlines())

            with self.subTest(name):
                harness.wait_until(refused, f"{words} in the log")
        with socket.create_connection((NAMED, server.ports[1]), harness.DEADLINE_S) as plain:
            plain.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self.assert_logged(server, "refused a connection", "port=peer", "PLAINTEXT")


class Renewal(TlsEnsembleTest):
    def renew(self, *names):
        """Replaces files by those of a new CA, as if the old one had been lost."""
        fresh = Certs(self.folder / "fresh", clients=("client", "alice"))
        for name in names:
            shutil.copy(fresh.path(name), self.certs.path(name))
        return fresh

    def serial(self, server, port):
        """Returns the certificate of a port."""
        context = ssl._create_unverified_context()
        context.set_alpn_protocols(["h2"])
        with socket.create_connection((NAMED, server.ports[port]),
                                      harness.DEADLINE_S) as connection:
            with context.wrap_socket(connection) as shaken:
                return shaken.getpeercert(binary_form=True)

    def test_certificates_and_ca_change_without_a_restart(self):
        flags = [*self.certs.server_flags(), *self.certs.peer_flags()]
        ensemble = self.ensemble(*flags).start()
        server = ensemble.servers[1]
        old = {port: self.serial(server, port) for port in (0, 1, 2)}
        held = harness.Watcher(server, "/", *self.certs.client_flags(), out=self.folder / "events")
        self.addCleanup(held.stop)
        before = copy.copy(self.certs)
        before.folder = shutil.copytree(self.certs.folder, self.folder / "before")
        # Only the key is new, as while the files are being replaced. The old ones stay in use.
        fresh = self.renew("server.key")
        self.assert_logged(server, "certificates cannot be reloaded", "is not the key of")
        self.assertEqual(self.serial(server, 0), old[0])
        self.renew("server.key", "server.crt", "ca.crt", "client.crt", "client.key")
        for port in (0, 1, 2):
            harness.wait_until(lambda p=port: self.serial(server, p) != old[p],
                               f"another certificate on port {port}")
        flags = fresh.client_flags()
        written = harness.wait_until(
            lambda: not ensemble.pando("create", "/a", "x", *flags, "--timeout", "2s", check=False,
                                       first=server).returncode, "a write")
        self.assertTrue(written)
        # Existing connections remain open.
        harness.wait_until(lambda: any("/a" in str(event) for event in held.events()),
                           "the watch goes on")
        # Neither side accepts certificates of the old CA any more.
        done = ensemble.pando("ls", "/", *before.client_flags(), check=False)
        self.assertIn("is no CA of", done.stderr)
        ensemble.pando_gives_up("does not take the client certificate", "ls", "/", "--tls-ca",
                                fresh.path("ca.crt"), *before.client_flags()[2:])
        # Servers reconnect with the new certificates.
        third = ensemble.servers[3]
        third.stop()
        third.start()

    def test_metrics_show_the_expiry_of_certificates(self):
        server = self.server(*self.certs.server_flags(), *self.certs.peer_flags())
        server.https = self.certs.https()
        server.start()
        metrics = server.metrics()
        ends = ssl.cert_time_to_seconds(
            ssl._ssl._test_decode_cert(self.certs.path("server.crt"))["notAfter"])
        for port in ("client", "peer", "http"):
            name = f'pando_certificate_expiry_timestamp_seconds{{port="{port}"}}'
            self.assertEqual(metrics[name], ends)
        self.assertIn('pando_connections_refused_total{port="client",reason="CERTIFICATE"}',
                      metrics)


class Http(TlsEnsembleTest):
    def test_http_port_uses_the_client_ports_certificate(self):
        server = self.server(*self.certs.server_flags())
        server.https = self.certs.https()
        server.start()
        self.assertEqual(server.http("/healthz")[0], 200)
        with self.assertRaises((http.client.HTTPException, OSError)):
            connection = http.client.HTTPConnection(NAMED, server.ports[2],
                                                    timeout=harness.DEADLINE_S)
            connection.request("GET", "/healthz")
            connection.getresponse()
        self.assert_logged(server, "refused a connection", "port=http",
                           "reason=PLAINTEXT", "caller=127.0.0.1:")

    def test_http_port_can_require_a_certificate(self):
        server = self.server(*self.certs.server_flags(),
                             f"--http-tls-client-ca={self.certs.path('ca.crt')}")
        server.https = self.certs.https("alice")
        server.start()
        server.https = self.certs.https()
        self.assertEqual(server.http("/healthz")[0], 0)
        self.assert_logged(server, "refused a connection", "port=http",
                           "reason=NO_CERTIFICATE")


if __name__ == "__main__":
    harness.main()
