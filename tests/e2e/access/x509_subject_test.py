"""An ACL entry of the scheme x509 matches a subject as OpenSSL spells it, and as Java does."""

import harness
from harness import zookeeper_client as zk
from harness.certs import Certs, run

SPELLINGS = {"/openssl": "emailAddress=a@b.c,street=Elm St,CN=ann",
             "/java": "1.2.840.113549.1.9.1=#16056140622e63,STREET=Elm St,CN=ann"}


class Subject(harness.TestCase):
    def test_matches_in_both_spellings_on_both_ports(self):
        certs = Certs(self.folder / "certs", "127.0.0.1")
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
            "-nodes", "-subj", "/CN=ann/street=Elm St/emailAddress=a@b.c",
            "-CA", certs.path("ca.crt"), "-CAkey", certs.path("ca.key"),
            "-keyout", certs.path("ann.key"), "-out", certs.path("ann.crt"))
        port, = harness.free_ports(1)
        server = self.server(*certs.server_flags(), f"--listen-zookeeper-tls=127.0.0.1:{port}")
        server.https = certs.https()
        server.start()
        ann, other = (zk.Client(server, tls=certs.https(name), port=port)
                      for name in ("ann", "client"))
        for client in (ann, other):
            self.addCleanup(client.close)
            client.connect()

        for path, subject in SPELLINGS.items():
            with self.subTest(path):
                other.create(path, b"hers", acl=[(31, "x509", subject)])
                self.assertEqual(ann.get(path)[0], b"hers")
                self.assertIn("hers", server.pando("get", path, *certs.client_flags("ann")).stdout)
                self.assertRaises(zk.Failed, other.get, path)
                refused = server.pando("get", path, *certs.client_flags(), check=False)
                self.assertNotEqual(refused.returncode, 0)


if __name__ == "__main__":
    harness.main()
