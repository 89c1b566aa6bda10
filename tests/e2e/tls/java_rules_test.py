"""--tls-client-rules, and the choice among the keys of a key store."""

import base64
import contextlib
import hashlib
import itertools
import ssl
import struct

import harness
from harness import certs, replacement
from harness import zookeeper_client as zk

CA = "basicConstraints=critical,CA:TRUE\n"
NO_KEY_IDS = "subjectKeyIdentifier=none\nauthorityKeyIdentifier=none\n"
EC = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")


class Case(harness.TestCase):
    def file(self, name, kind):
        return self.folder / f"{name}.{kind}"

    def issue(self, name, issuer=None, *, days=30, key=EC, digest="sha256", subject=None,
              extensions="basicConstraints=CA:FALSE\n"):
        """Makes NAME.crt and NAME.key. Without an issuer, the certificate is self-signed."""
        self.file(name, "ext").write_text(extensions)
        certs.run("openssl", "req", "-newkey", *key, "-nodes", "-keyout", self.file(name, "key"),
                  "-out", self.file(name, "csr"), "-subj", f"/CN={subject or name}")
        signer = (("-CA", self.file(issuer, "crt"), "-CAkey", self.file(issuer, "key")) if issuer
                  else ("-key", self.file(name, "key")))
        certs.run("openssl", "x509", "-req", "-in", self.file(name, "csr"), *signer, f"-{digest}",
                  *certs.validity(days), "-extfile", self.file(name, "ext"), "-out",
                  self.file(name, "crt"))
        return name

    def joined(self, target, *names):
        target.write_text("".join(self.file(name, "crt").read_text() for name in names))
        return target

    def client_context(self, *chain):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.set_ciphers("DEFAULT:@SECLEVEL=0")
        if chain:
            context.load_cert_chain(self.joined(self.folder / "chain.pem", *chain),
                                    self.file(chain[0], "key"))
        return context


class Clients(Case):
    def admitted(self, rules, trusted, chains):
        """Returns the first names of the chains with which a client gets a session."""
        port = harness.hold_port()
        server = self.server(
            f"--tls-cert={self.file('own', 'crt')}", f"--tls-key={self.file('own', 'key')}",
            f"--tls-client-ca={self.joined(self.folder / 'trusted.pem', *trusted)}",
            f"--tls-client-rules={rules}", f"--listen-zookeeper-tls=127.0.0.1:{port}",
            "--http-tls=off").start()
        names = set()
        for chain in chains:
            with contextlib.suppress(OSError), contextlib.closing(
                    zk.Client(server, tls=self.client_context(*chain), port=port)) as client:
                if client.connect() is not None:
                    names.add(chain[0])
        server.stop()
        return names

    def test_java_admits_more_but_no_stranger(self):
        self.issue("own")
        trusted = [self.issue("ca", extensions=CA),
                   self.issue("expired-ca", days=-1, extensions=CA),
                   self.issue("small-ca", key=("rsa:1024",), extensions=CA),
                   self.issue("servers-ca", extensions=CA + "extendedKeyUsage=serverAuth\n"),
                   self.issue("pinned"), self.issue("pinned-expired", days=-1)]
        usual = [self.issue("usual", "ca"), "pinned"]
        only_java = [
            "pinned-expired", self.issue("of-expired", "expired-ca"),
            self.issue("of-small", "small-ca"), self.issue("of-servers", "servers-ca"),
            self.issue("small", "ca", key=("rsa:1024",)), self.issue("sha1", "ca", digest="sha1"),
            self.issue("any-usage", "ca", extensions="extendedKeyUsage=anyExtendedKeyUsage\n"),
            self.issue("namesake", "ca", subject="ca", extensions=NO_KEY_IDS)]
        self.issue("expired-issuer", "ca", days=-1, extensions=CA)
        strangers = [
            (self.issue("expired", "ca", days=-1),),
            (self.issue("md5", "small-ca", digest="md5"),),
            (self.issue("for-servers", "ca", extensions="extendedKeyUsage=serverAuth\n"),),
            (self.issue("self-made", subject="ca", extensions=NO_KEY_IDS), "ca"),
            (self.issue("like-pinned", subject="pinned", extensions=NO_KEY_IDS),),
            (self.issue("expired-namesake", "ca", days=-1, subject="ca", extensions=NO_KEY_IDS),),
            (self.issue("of-pinned", "pinned"), "pinned"),
            (self.issue("namesake-of-pinned", "pinned", subject="pinned", extensions=NO_KEY_IDS),),
            (self.issue("of-usual", "usual"), "usual"),
            (self.issue("of-expired-issuer", "expired-issuer"), "expired-issuer")]
        chains = [*((name,) for name in usual + only_java), *strangers]
        self.assertEqual(self.admitted("java", trusted, chains), {*usual, *only_java})
        # Whether OpenSSL admits weak keys depends on the system's security level.
        weak = {"of-small", "small", "sha1"}
        self.assertEqual(self.admitted("openssl", trusted, chains) - weak, {*usual})


class Keys(Case):
    PASSWORD = "hush".encode("utf-16-be")

    def der(self, name, kind):
        return base64.b64decode("".join(self.file(name, kind).read_text().splitlines()[1:-1]))

    def protected_key(self, name):
        """Returns the key as JKS stores it: XORed with a chain of hashes, inside a DER sequence."""
        def tagged(tag, body):
            return bytes([tag, 0x82]) + struct.pack(">H", len(body)) + body

        key, salt = self.der(name, "key"), bytes(20)
        pads = itertools.accumulate(range(len(key) // 20 + 1), initial=salt,
                                    func=lambda pad, _: hashlib.sha1(self.PASSWORD + pad).digest())
        hidden = bytes(a ^ b for a, b in zip(key, b"".join(pads)[20:], strict=False))
        algorithm = bytes.fromhex("300e060a2b060104012a021101010500")
        return tagged(0x30, algorithm + tagged(
            0x04, salt + hidden + hashlib.sha1(self.PASSWORD + key).digest()))

    def key_store(self, *names):
        """Writes a JKS, because openssl puts only one key into a store."""
        def sized(form, body):
            return struct.pack(form, len(body)) + body

        body = struct.pack(">III", 0xfeedfeed, 2, len(names)) + b"".join(
            struct.pack(">I", 1) + sized(">H", name.encode()) + bytes(8) +
            sized(">I", self.protected_key(name)) + struct.pack(">I", 1) + sized(">H", b"X.509") +
            sized(">I", self.der(name, "crt")) for name in names)
        store = self.folder / "keys.jks"
        store.write_bytes(body + hashlib.sha1(self.PASSWORD + b"Mighty Aphrodite" + body).digest())
        return store

    def machine(self, *names):
        (machine,) = self.enterContext(replacement.Site(self.folder / "site", voters=1)).machines
        machine.configure(f"secureClientPort={machine.secure_port}", "ssl.clientAuth=none",
                          "secureClientPortAddress=127.0.0.1", "ssl.keyStore.password=hush",
                          f"ssl.keyStore.location={self.key_store(*names)}")
        return machine

    def rehearse(self, machine):
        scratch = self.folder / "rehearsal"
        scratch.mkdir()
        return machine.run_to_end(f"--rehearse={scratch}")[1]

    def test_the_first_valid_key_for_servers_is_presented(self):
        machine = self.machine(
            self.issue("old", days=-1, extensions="subjectAltName=DNS:old.example\n"),
            self.issue("client", extensions="extendedKeyUsage=clientAuth\n"),
            self.issue("renewed"), self.issue("spare"))
        self.assertNotIn("Java chooses", self.rehearse(machine))
        machine.replace()
        machine.wait(machine.serves, "serving")
        presented = ssl.get_server_certificate(("127.0.0.1", machine.secure_port))
        self.assertEqual(ssl.PEM_cert_to_DER_cert(presented), self.der("renewed", "crt"))

    def test_the_rehearsal_names_keys_that_serve_different_clients(self):
        machine = self.machine(self.issue("inner", extensions="subjectAltName=DNS:a.example\n"),
                               self.issue("outer", extensions="subjectAltName=DNS:b.example\n"))
        self.assertRegex(self.rehearse(machine), 'Java chooses .*"CN=inner".*"CN=outer" for b.ex')


if __name__ == "__main__":
    harness.main()
