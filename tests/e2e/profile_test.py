"""Tests the command line and the console with the profiles that the client packages read."""

import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

import harness
from conformance.profiles import Profiles
from harness.console import Console, basic
from harness.initialized import InitializedServer

USAGE = 2
NOBODY = 65534
NODES = "/v1/nodes"


def pando(profile, *words):
    return subprocess.run([harness.PANDO, "--profile", profile, *words], text=True, check=False,
                          env=harness.clean_environment(), capture_output=True, timeout=120)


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

    def console(self, name, *flags):
        environment = {**harness.clean_environment(), "PANDO_PROFILE": self.secure.dir / name}
        console = Console(environment, *flags)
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
            harness.wait_until(lambda: has_socket(console.port, port), 60, "connected")
        finally:
            console.process.send_signal(signal.SIGCONT)
        harness.wait_until(lambda: not has_socket(console.port, port), 60, "answered")
        self.assertEqual(console.call("GET", NODES + "/by-nobody").status, 404)


if __name__ == "__main__":
    unittest.main()
