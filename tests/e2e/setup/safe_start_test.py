"""Tests what a starting server tells systemd, which certificate it takes, which ports it opens,
and what it says if it is open to strangers."""

import pathlib
import socket
import subprocess

import harness
from harness import zookeeper_client
from harness.certs import Certs

CANNOT_START, USAGE, WRONG_DATA = 1, 2, 65


class ServiceManager(harness.TestCase):
    """The test has systemd's end of the socket. tests/deploy has tests with the real one."""

    def setUp(self):
        super().setUp()
        self.socket = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        self.socket.bind(f"\0{self.folder}")
        self.environment = {**harness.clean_environment(), "NOTIFY_SOCKET": f"@{self.folder}"}

    def receive_until(self, *words):
        self.socket.settimeout(harness.DEADLINE_S)
        said = ""
        while not all(word in said for word in words):
            said += self.socket.recv(4096).decode() + "\n"

    def received(self):
        self.socket.setblocking(False)
        said = ""
        try:
            while True:
                said += self.socket.recv(4096).decode() + "\n"
        except BlockingIOError:
            return said

    def test_a_server_that_waits_for_a_bootstrap_is_up_and_says_so(self):
        server = self.server("--cluster-id=unknown").spawn(env=self.environment)
        self.receive_until("READY=1\n", "STATUS=not serving", "pando bootstrap")
        server.pando("bootstrap")
        self.receive_until("STATUS=serving\n")

    def test_a_start_that_fails_is_never_ready(self):
        server = self.server().start()
        server.pando("create", "/kept")
        self.assertEqual(server.stop(), 0)
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        for flag, status, reason in (
                ("--tls-cer=x", USAGE, "STATUS=pandod: unknown flag"),
                (f"--listen-client=127.0.0.1:{taken}", CANNOT_START, "STATUS=cannot start"),
                ("--cluster-id=0123456789abcdef", WRONG_DATA, "STATUS=reading")):
            with self.subTest(flag):
                self.assertEqual(server.run_to_end(flag, env=self.environment)[0], status)
                said = self.received()
                self.assertIn(reason, said)
                self.assertNotIn("READY", said)


class Variables(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.certs = Certs(self.folder / "certs")
        self.config = self.folder / "pandod.conf"
        self.config.write_text("".join(f"{flag[2:]}\n" for flag in self.certs.server_flags()))

    def shell_of(self, name):
        return {**harness.clean_environment(), "PANDO_TLS_CA": self.certs.path("ca.crt"),
                "PANDO_TLS_CERT": self.certs.path(f"{name}.crt"),
                "PANDO_TLS_KEY": self.certs.path(f"{name}.key")}

    def assert_presents(self, subject, variables, *flags):
        server = self.server(*flags)
        server.https = self.certs.https()
        server.log_path.unlink(missing_ok=True)
        server.start(env=self.shell_of(variables))
        self.assertRegex(server.log(), f"certificate in use.*subject=\"?{subject}")
        server.kill()

    def test_the_file_of_the_server_wins_over_the_certificate_of_a_client(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj",
                        "/CN=ann", "-keyout", self.certs.path("ann.key"), "-out",
                        self.certs.path("ann.crt")], check=True, capture_output=True)
        for name in "client", "ann":
            self.assert_presents("CN=server", name, f"--config={self.config}")

    def test_the_variables_still_give_a_server_its_own_certificate(self):
        self.certs.sign("other", 1, "127.0.0.1")
        self.assert_presents("CN=other", "other")
        self.assert_presents("CN=other", "other", f"--config={self.config}")

    def test_a_server_does_not_fall_back_to_plain_text(self):
        status, said = self.server().run_to_end(env=self.shell_of("client"))
        self.assertEqual(status, USAGE)
        self.assertIn("PANDO_TLS_CERT names the certificate of a client", said)

    def test_dev_leaves_the_variables_to_the_client(self):
        base = harness.free_base_port()
        self.popen([harness.PANDO, "dev", "--servers=1", f"--base-port={base}", "--console-port=0",
                    f"--dir={self.folder / 'var'}"], env=self.shell_of("server"),
                   stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        harness.Server(self.folder, ports=range(base, base + 4)).pando(
            "create", "/open", "--timeout=30s")


def listening_ports(pid):
    sockets = {str(link.readlink()) for link in pathlib.Path(f"/proc/{pid}/fd").iterdir()
               if link.is_socket()}
    rows = [line.split() for table in pathlib.Path(f"/proc/{pid}/net").glob("tcp*")
            for line in table.read_text().splitlines()[1:]]
    return {int(row[1].split(":")[1], 16) for row in rows
            if row[3] == "0A" and f"socket:[{row[9]}]" in sockets}


class Ports(harness.TestCase):
    def test_each_port_but_that_of_the_administrators_can_be_turned_off(self):
        certs = Certs(self.folder / "certs")
        server = self.server(*certs.server_flags(mutual=False), "--listen-peer=none",
                             "--listen-http=none", "--listen-zookeeper=none",
                             "--listen-zookeeper-admin=none")
        server.spawn(f"--listen-zookeeper-tls=127.0.0.1:{server.ports[3]}")
        server.pando("create", "/a", "x", "--timeout=30s", *certs.client_flags(None))
        client = zookeeper_client.Client(server, tls=certs.https())
        self.addCleanup(client.close)
        client.connect()
        self.assertEqual(client.get("/a")[0], b"x")
        self.assertEqual(listening_ports(server.process.pid), {server.ports[0], server.ports[3]})
        status, said = server.run_to_end("--listen-client=none")
        self.assertEqual(status, USAGE)
        self.assertIn("administrators need this port", said)

    def test_tls_closes_the_plain_zookeeper_port_unless_it_is_asked_for(self):
        certs = Certs(self.folder / "certs")
        server = self.server(*certs.server_flags())
        server.https = certs.https()
        command = [word for word in server.command() if "--listen-zookeeper" not in word]
        server.command = lambda: command
        server.start()
        self.assertEqual(listening_ports(server.process.pid), set(server.ports[:3]))

    def test_a_server_without_a_peer_port_adds_no_member(self):
        server = self.server("--listen-peer=none").start()
        refused = server.pando("member", "add", 2, "127.0.0.1:1", check=False)
        self.assertIn("restart it with --listen-peer", refused.stderr)

    def test_a_server_says_if_other_machines_find_it_open(self):
        certs = Certs(self.folder / "certs")
        anyone, wide = "--admin-identity=world:anyone", "--listen-client=0.0.0.0:7400"
        for flags, unencrypted, without_administrator in (
                ((), False, False),
                ((anyone,), False, False),
                ((wide,), True, False),
                ((wide, anyone), True, True),
                ((wide, *certs.server_flags()), False, False),
                ((wide, anyone, *certs.server_flags()), False, True),
                (("--listen-peer=0.0.0.0:7401",), True, False)):
            with self.subTest(flags):
                said = self.server(*flags).run_to_end("--check-config")[1]
                self.assertEqual("without TLS" in said, unencrypted, said)
                self.assertEqual("is an administrator" in said, without_administrator, said)


if __name__ == "__main__":
    harness.main()
