"""Tests SIGHUP, and certificate files that are weak, saved in odd ways, or come through pipes."""

import os
import pathlib
import shutil
import signal
import socket
import ssl

import harness
from harness.certs import Certs, run

CLIENT, PEER, HTTP = 0, 1, 2


class ReloadTest(harness.TestCase):
    def hang_up(self, server, *words, times=1):
        """Sends SIGHUP, and waits until `times` lines of the log have all of the words."""
        def logged():
            lines = server.log_path.read_text().splitlines()
            return sum(all(word in line for word in words) for line in lines) >= times

        server.process.send_signal(signal.SIGHUP)
        harness.wait_until(lambda: server.process.poll() is not None or logged(),
                           f"{words} in the log")
        self.assertIsNone(server.process.poll(), server.log())


class AuditLog(ReloadTest):
    def test_sighup_reopens_it_or_keeps_the_old_file(self):
        logs = self.folder / "logs"
        logs.mkdir()
        server = self.server(f"--audit-log={logs / 'audit'}").start()
        (logs / "audit").rename(logs / "audit.1")
        self.hang_up(server, "audit log reopened")
        server.pando("status")
        self.assertEqual((logs / "audit.1").read_text(), "")
        written = (logs / "audit").read_text()
        self.assertIn("Status", written)
        moved = logs.rename(self.folder / "moved")
        self.hang_up(server, "cannot reopen the audit log", "No such file")
        server.pando("status")
        self.assertGreater(len((moved / "audit").read_text()), len(written))
        self.assertEqual(server.stop(), 0)

    def test_sighup_during_the_start_is_kept_for_later(self):
        config = self.folder / "config"
        os.mkfifo(config)
        server = self.server(f"--config={config}").spawn()
        with open(config, "w") as pipe:  # returns once the server reads it
            server.process.send_signal(signal.SIGHUP)
            pipe.write(f"audit-log = {self.folder / 'audit'}\n")
        server.wait_ready()
        harness.wait_until(lambda: "audit log reopened" in server.log(), "the reload")


class Certificates(ReloadTest):
    def setUp(self):
        super().setUp()
        self.certs = Certs(self.folder / "certs")
        self.flags = [*self.certs.server_flags("own", mutual=False), *self.certs.peer_flags("own")]
        self.install("server")

    def file(self, name):
        return pathlib.Path(self.certs.path(name))

    def install(self, name, *chain):
        shutil.copy(self.file(f"{name}.key"), self.file("own.key"))
        pem = "".join(self.file(f"{one}.crt").read_text() for one in (name, *chain))
        self.file("own.crt").write_text(pem)

    def issue(self, name, *key, digest="sha256", ca="FALSE"):
        run("openssl", "req", "-x509", "-newkey", *key, "-nodes", f"-{digest}", "-days", 30,
            "-CA", self.file("ca.crt"), "-CAkey", self.file("ca.key"),
            "-subj", f"/CN={name}", "-addext", "subjectAltName=critical,IP:127.0.0.1",
            "-addext", f"basicConstraints=CA:{ca}",
            "-keyout", self.file(f"{name}.key"), "-out", self.file(f"{name}.crt"))

    def start(self, *flags, **popen):
        server = self.server(*(flags or self.flags))
        server.https = self.certs.https()
        return server.start(**popen)

    def presents(self, server, name, ports=(CLIENT, PEER, HTTP)):
        context = self.certs.https()
        context.set_alpn_protocols(["h2"])
        expected = ssl.PEM_cert_to_DER_cert(self.file(f"{name}.crt").read_text())
        for port in ports:
            with socket.create_connection(("127.0.0.1", server.ports[port]),
                                          harness.DEADLINE_S) as plain:
                with context.wrap_socket(plain, server_hostname="127.0.0.1") as connection:
                    if connection.getpeercert(binary_form=True) != expected:
                        return False
        return True

    def test_unusable_ones_are_refused_at_the_start_and_at_a_renewal(self):
        curve = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")
        self.issue("short", "rsa:1024")
        self.issue("old-ca", *curve, digest="sha1", ca="TRUE")
        self.certs.sign("under", 30, "127.0.0.1", ca="old-ca")
        self.issue("odd", "ec", "-pkeyopt", "ec_paramgen_curve:secp256k1")
        server = self.start()
        for files, cause in ((["short"], "key too small"), (["under", "old-ca"], "CN=old-ca"),
                             (["odd"], "handshake with this certificate fails")):
            self.install(*files)
            self.hang_up(server, "cannot be reloaded", "own.crt", cause, times=3)
            self.assertTrue(self.presents(server, "server"))
            other = self.server(*self.flags, server_id=2, data_dir=self.folder / "other")
            status, output = other.run_to_end()
            self.assertEqual(status, 1, output)
            self.assertIn(cause, output)

    def test_renewal_that_others_would_reject_is_not_used(self):
        self.certs.sign("expired", -1, "127.0.0.1")
        self.certs.sign("one-way", 30, "127.0.0.1", usage="serverAuth")
        self.issue("spelt", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                   "-pkeyopt", "ec_param_enc:explicit")
        server = self.start()
        self.install("spelt")
        self.hang_up(server, "cannot be reloaded", "explicit curve parameters")
        self.install("expired")
        self.hang_up(server, "cannot be reloaded", "has expired")
        self.assertTrue(self.presents(server, "server"))
        self.install("one-way")
        self.hang_up(server, "cannot be reloaded", "port=peer", "not for TLS clients")
        self.assertTrue(self.presents(server, "server", [PEER]))
        harness.wait_until(lambda: self.presents(server, "one-way", [CLIENT, HTTP]), "renewal")

    def test_files_from_windows_and_a_key_from_a_pipe(self):
        # The certificate's file also has a key, which is not the one to use.
        text = self.file("client.key").read_text() + self.file("server.crt").read_text()
        self.file("own.crt").write_bytes(text.replace("\n", " \r\n\r\n").encode("utf-8-sig"))
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        key = self.file("server.key").read_text()
        os.write(writer, key.replace("\n", "\r").encode("utf-8-sig"))
        os.close(writer)
        server = self.start(*self.flags, "--tls-key=-", f"--peer-tls-key=/dev/fd/{reader}",
                            stdin=reader, pass_fds=[reader])
        self.assertTrue(self.presents(server, "server"))
        self.hang_up(server, "SIGHUP")
        self.assertEqual(server.stop(), 0)
        self.assertNotIn("ERROR", server.log())


if __name__ == "__main__":
    harness.main()
