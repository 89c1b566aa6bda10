"""`pando doctor` says ok only if a stranger could not write."""

import harness
from harness import shared_server
from harness.certs import Certs
from harness.doctor import DoctorCase

SUPER = f"--auth=digest:{shared_server.SUPER}"


def start_closed(server, *admin):
    server.flags += [*shared_server.ADMINISTRATORS, "--closed-root=on", "--cluster-id=unknown"]
    server.spawn().pando(*admin, "--timeout=60s", "bootstrap")
    return server


class Access(DoctorCase):
    def assert_agrees_with_stranger(self, server, codes, path):
        """Checks that the doctor reports the findings `codes` for `path`, and that a stranger can
        write to `path` if and only if there are such findings."""
        wrote = server.pando("set", path, "mine", check=False).returncode == 0
        self.assertEqual(wrote, bool(codes))
        report = self.expect(codes, server, "access", SUPER)
        for code in codes:
            self.assertRegex(report.text(code), f"^warning: .*'{path}'")

    def test_an_open_node_below_closed_ones(self):
        server = start_closed(self.server(), SUPER)
        server.pando(SUPER, "backup", "--to", self.folder / "backups")
        server.pando(SUPER, "create", "-p", "/a/b/c")
        server.pando(SUPER, "acl", "set", "-R", "/a", "world:anyone:r")
        for path, entry in (("/a/b/c", "world:anyone:w"), ("/a/b", "ip:0.0.0.0/0:rw"),
                            ("/zookeeper/quota", "world:anyone:cdrwa")):
            server.pando(SUPER, "acl", "set", path, entry)
            self.assert_agrees_with_stranger(server, {"open-nodes": []}, path)
            partial = self.examine(server, "--only=access",
                                   f"--auth=digest:{shared_server.OPERATOR}")
            self.assertNotEqual(partial["status"], "ok")
            server.pando(SUPER, "acl", "set", path, "world:anyone:r")
            self.assert_agrees_with_stranger(server, {}, path)

    def test_a_namespace_that_admits_everyone(self):
        server = start_closed(self.server(), SUPER)
        server.pando(SUPER, "namespace", "create", "/shop")
        for role in "read", "write", "admin":
            codes = {} if role == "read" else {"open-namespace": []}
            server.pando(SUPER, "namespace", "grant", "/shop", "world:anyone", role)
            self.assert_agrees_with_stranger(server, codes, "/shop")

    def test_a_plaintext_port_passes_only_for_passwords_and_a_closed_tree(self):
        certs = Certs(self.folder / "certs")
        server = self.server(*certs.server_flags(), *certs.peer_flags())
        server.https = certs.https()
        admin = (SUPER, *certs.client_flags())
        report = self.expect({"plaintext-port": [1]}, start_closed(server, *admin), "access",
                             *admin)
        self.assertRegex(report.text("plaintext-port"), "^warning: .* to --listen-zookeeper /")
        server.pando(*admin, "namespace", "create", "/shop")
        server.pando(*admin, "namespace", "grant", "/shop",
                     f"digest:{shared_server.digest('shop:secret')}", "write")
        self.expect({}, server, "access", *admin)
        server.pando(*admin, "create", "/open", "--acl=world:anyone:cdrwa")
        self.expect({"plaintext-port": [1], "open-nodes": []}, server, "access", *admin)
        server.pando(*admin, "rm", "/open")
        for port in "client", "peer":
            server.stop()
            server.start(f"--tls-optional={port}")
            report = self.expect({"plaintext-port": [1]}, server, "access", *admin)
            self.assertIn(f"to --listen-{port} /", report.text("plaintext-port"))


if __name__ == "__main__":
    harness.main()
