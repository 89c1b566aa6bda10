"""Key stores, passwords and revocation lists."""

import contextlib
import pathlib
import signal

import harness
from harness import certs
from harness import zookeeper_client as zk

# keytool has written these, with the password "secret". They have one self-signed certificate for
# 127.0.0.1, and all but the trust stores have its key.
FROM_JAVA = harness.ROOT / "tests" / "fuzz" / "corpus" / "pem"


class KeyStores(harness.TestCase):
    def check(self, key, ca, password="secret"):
        file = self.folder / "password"
        file.write_text(f"{password}\r\n", encoding="utf-8-sig")
        return self.server().run_to_end(
            "--check-config", f"--peer-tls-cert={key}", f"--peer-tls-key={key}",
            f"--peer-tls-ca={ca}", f"--peer-tls-key-password=file:{file}",
            "--peer-tls-ca-password=env:TRUST", env={"TRUST": password})

    def test_those_of_java_are_read(self):
        for key, ca in ("key.jks", "trust.p12"), ("key.p12", "trust.jks"), ("java8.p12", "key.jks"):
            self.assertEqual(self.check(FROM_JAVA / key, FROM_JAVA / ca),
                             (0, "the configuration is usable\n"))

    def test_slips_are_named(self):
        for kind in "jks", "p12":
            key, trust = FROM_JAVA / f"key.{kind}", FROM_JAVA / f"trust.{kind}"
            cut = self.folder / "cut"
            cut.write_bytes(key.read_bytes()[:-30])
            self.assertIn(f"{key}: the password is wrong", self.check(key, trust, "other")[1])
            self.assertIn("is it a trust store?", self.check(trust, trust)[1])
            self.assertIn("damaged or incomplete", self.check(cut, trust)[1])
        status, output = self.server().run_to_end("--tls-key-password=hush")
        self.assertEqual((status, "file:PATH" in output, "hush" in output), (2, True, False))

    def test_the_issuer_in_a_key_store_is_not_trusted(self):
        made = certs.Certs(self.folder / "certs", "127.0.0.1")
        own, other = made.pkcs12("server", "pä ß"), made.pkcs12("client", "pä ß")
        self.assertEqual(self.check(own, made.path("ca.crt"), "pä ß")[0], 0)
        self.assertEqual(self.check(own, other, "pä ß")[0], 1)

    def test_an_encrypted_pem_key_is_read(self):
        made = certs.Certs(self.folder / "certs", "127.0.0.1")
        both = self.folder / "both.pem"
        certs.run("openssl", "pkey", "-in", made.path("server.key"), "-aes256", "-passout",
                  "pass:secret", "-out", both)
        both.write_text(both.read_text() + pathlib.Path(made.path("server.crt")).read_text())
        self.assertEqual(self.check(both, made.path("ca.crt"))[0], 0)
        self.assertIn("another password", self.check(both, made.path("ca.crt"), "other")[1])

    def test_both_ports_refuse_a_revoked_certificate(self):
        made = certs.Certs(self.folder / "certs", "127.0.0.1", clients=("first", "second"))
        port = harness.hold_port()
        server = self.server(*made.server_flags(), f"--tls-client-crl={made.revoke('first')}",
                             f"--listen-zookeeper-tls=127.0.0.1:{port}", "--http-tls=off").start()

        def ports_open_to(name):
            done = server.pando(*made.client_flags(name), "whoami", check=False)
            session = None
            with contextlib.suppress(OSError), contextlib.closing(
                    zk.Client(server, tls=made.https(name), port=port)) as client:
                session = client.connect()
            return done.returncode == 0, session is not None

        harness.wait_until(lambda: ports_open_to("second") == (True, True), "a valid client")
        self.assertEqual(ports_open_to("first"), (False, False))
        self.assertIn("revoked", server.log())
        server.pando(*made.client_flags("second"), "doctor", "--only=serving", "--plain-http")
        lists = made.revoke("second")
        certs.run("openssl", "crl", "-in", lists, "-outform", "DER", "-out", lists)
        server.process.send_signal(signal.SIGHUP)
        harness.wait_until(lambda: ports_open_to("second") == (False, False), "the new list")

    def test_an_expired_list_refuses_everyone_until_it_is_renewed(self):
        made = certs.Certs(self.folder / "certs", "127.0.0.1", clients=("first", "second"))
        lists = made.revoke("first")
        server = self.server(*made.server_flags(), f"--tls-client-crl={lists}",
                             "--http-tls=off").start()

        def is_admitted():
            flags = made.client_flags("second")
            return server.pando(*flags, "--timeout=2s", "whoami", check=False).returncode == 0

        harness.wait_until(is_admitted, "a valid client")
        made.as_authority("-gencrl", "-crl_lastupdate", "20200101000000Z",
                          "-crl_nextupdate", "20200102000000Z", "-out", lists)
        server.process.send_signal(signal.SIGHUP)
        harness.wait_until(lambda: not is_admitted() and "CRL has expired" in server.log(),
                           "a refusal that names the expired list")
        made.as_authority("-gencrl", "-crldays", 1, "-out", lists)
        server.process.send_signal(signal.SIGHUP)
        harness.wait_until(is_admitted, "the renewed list")


if __name__ == "__main__":
    harness.main()
