"""Tests the command line and the console with the profiles that the client packages read."""

import os
import pathlib
import signal
import socket
import subprocess
import tempfile

import harness
from conformance.profiles import Profiles
from harness.console import Console, basic
from harness.initialized import InitializedServer

USAGE = 2
NOBODY = 65534
NODES = "/v1/nodes"


def pando(profile, *words, wrapper=()):
    return subprocess.run([*wrapper, harness.PANDO, "--profile", profile, *words], text=True,
                          check=False, env=harness.clean_environment(), capture_output=True,
                          timeout=harness.DEADLINE_S)


def has_socket(port, remote_port):
    return f":{port:04X} 0100007F:{remote_port:04X} " in pathlib.Path("/proc/net/tcp").read_text()


class WithProfiles(harness.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.secure, plain = (kind(cls.enterClassContext(tempfile.TemporaryDirectory()))
                             for kind in (InitializedServer, harness.Server))
        for server in cls.secure, plain:
            cls.addClassCleanup(server.close)
        cls.table = Profiles(cls.secure.found(), plain.start()).table()

    def console(self, name, *flags, **options):
        environment = {**harness.clean_environment(), "PANDO_PROFILE": self.secure.dir / name}
        console = Console(environment, *flags, **options)
        self.addCleanup(console.close)
        return console

    def test_the_command_line_reads_what_the_clients_read(self):
        for one in self.table["usable"]:
            done = pando(one["path"], "--timeout=60s", "get", one["node"])
            self.assertEqual(done.returncode, 0, f"{one}: {done.stderr}")
        for path in self.table["distrusting"]:
            self.assertNotEqual(pando(path, "--timeout=500ms", "get", "/").returncode, 0, path)

    def test_a_malformed_profile_is_refused_without_showing_its_secrets(self):
        for one in self.table["unusable"]:
            with self.subTest(one["says"]):
                done = pando(one["path"], "get", "/")
                self.assertEqual(done.returncode, USAGE, done.stderr)
                for part in one["says"]:
                    self.assertIn(part, done.stderr)
                for secret in self.table["secrets"]:
                    self.assertNotIn(secret, done.stderr)

    def test_the_console_gives_its_user_the_rights_of_the_profile(self):
        admin, shop = self.console("admin.profile"), self.console("apps/shop.profile")
        self.assertEqual(admin.get("/v1/status")["leader_id"], 1)
        self.assertEqual(shop.call("GET", "/v1/status").refusal, (403, "PERMISSION_DENIED"))
        shop.ok("PUT", NODES + "/till", "open")
        self.assertEqual(admin.get(NODES + "/shop/till"), b"open")
        for console in admin, shop:
            signed_in = console.get("/v1/whoami", basic("ann", "a"))["identities"]
            self.assertEqual([one["scheme"] for one in signed_in], ["world", "digest"])
        from_a_site = admin.call("GET", "/v1/status", headers={"Sec-Fetch-Site": "cross-site"})
        self.assertEqual(from_a_site.refusal, (403, "CROSS_SITE"))

    @harness.smoke
    def test_the_console_answers_only_at_the_address_that_it_prints(self):
        for listen in "127.0.0.1", "localhost", "[::ffff:127.0.0.1]":
            console = self.console("admin.profile", host=listen)
            port = console.port
            self.assertEqual(console.url, f"http://127.0.0.1:{port}/")
            console.get("/v1/status")
            others = "localhost", "0.0.0.0", "[::1]", "[::ffff:127.0.0.1]", "127.0.0.1."
            for host in "127.0.0.1", "127.0.0.1:1", *(f"{one}:{port}" for one in others):
                for target in "/", "/v1/status":
                    reply = console.call("GET", target, headers={"Host": host})
                    self.assertEqual(reply.refusal, (403, "UNKNOWN_HOST"), host)
                    self.assertIn(console.url, reply.json["message"])

    def test_the_console_has_no_fixed_port(self):
        for console in [self.console("admin.profile", host=None) for _ in range(2)]:
            self.assertNotEqual(console.port, 7409)
            console.get("/v1/status")

    def test_the_console_refuses_a_connection_that_is_no_longer_established(self):
        console = self.console("admin.profile")
        connection = console.connect()
        self.addCleanup(connection.close)
        console.process.send_signal(signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, console.process.pid, os.WSTOPPED)
            connection.request("GET", "/v1/status")
            connection.sock.shutdown(socket.SHUT_WR)
        finally:
            console.process.send_signal(signal.SIGCONT)
        self.assertIn(b"OTHER_USER", connection.getresponse().read())

    def test_the_console_does_not_act_for_the_overflow_uid(self):
        unmapped = "unshare", "--user"
        if subprocess.run([*unmapped, "true"], check=False, capture_output=True).returncode != 0:
            self.skipTest("this user cannot make a user namespace")
        done = pando(self.secure.dir / "admin.profile", "console", wrapper=unmapped)
        self.assertEqual(done.returncode, USAGE, done.stderr)
        self.assertIn("also reports for unknown users", done.stderr)

    def test_a_console_for_others_keeps_the_rights_of_the_profile_to_itself(self):
        (port,) = harness.free_ports(1)
        for flag in f"--listen=0.0.0.0:{port}", "--allow-host=pando.example", "--share-identity":
            done = pando(self.secure.dir / "admin.profile", "console", flag)
            self.assertEqual(done.returncode, USAGE, flag)
            self.assertIn("--admit-anyone", done.stderr)
        identities = self.console("admin.profile", "--admit-anyone").get("/v1/whoami")["identities"]
        self.assertEqual([one["scheme"] for one in identities], ["world"])

    def test_the_console_refuses_other_users(self):
        if os.geteuid() != 0:
            self.skipTest("a socket of another user needs root")
        console = self.console("admin.profile")

        def connect():
            connection = console.connect()
            self.addCleanup(connection.close)
            os.seteuid(NOBODY)
            try:
                connection.connect()
            finally:
                os.seteuid(0)
            return connection

        connection = connect()
        connection.request("PUT", NODES + "/by-nobody")
        response = connection.getresponse()
        self.assertEqual(response.status, 403)
        self.assertIn(b"OTHER_USER", response.read())

        # The kernel forgets the user of a closed socket, which then seems to be root's.
        console.process.send_signal(signal.SIGSTOP)
        try:
            connection = connect()
            port = connection.sock.getsockname()[1]
            connection.request("PUT", NODES + "/by-nobody")
            connection.close()
            harness.wait_until(lambda: has_socket(console.port, port), "connected")
        finally:
            console.process.send_signal(signal.SIGCONT)
        harness.wait_until(lambda: not has_socket(console.port, port), "answered")
        self.assertEqual(console.call("GET", NODES + "/by-nobody").status, 404)


if __name__ == "__main__":
    harness.main()
