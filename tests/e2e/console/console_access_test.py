"""Tests who gets what through `pando console`: identities, other sites, TLS and slow clients."""

import contextlib
import pathlib
import shutil
import socket
import ssl
import tempfile

import harness
from harness import certs
from harness.console import Console, basic

NODES = "/v1/nodes"


def schemes(console, headers=None):
    return [one["scheme"] for one in console.get("/v1/whoami", headers)["identities"]]


def unread_bytes(port):
    """What the kernel holds for the connections of this port, in both directions."""
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    return sum(int(queue, 16) for row in rows if f":{port:04X} " in f"{row[1]} {row[2]} "
               for queue in row[4].split(":"))


class Access(harness.TestCase):
    """The server wants certificates, and takes the console's host for an administrator."""

    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.certs = certs.Certs(folder + "/certs")
        cls.pandod = harness.Server(folder, *cls.certs.server_flags(),
                                    "--admin-identity=ip:127.0.0.1")
        cls.addClassCleanup(cls.pandod.close)
        cls.pandod.https = cls.certs.https("client")
        cls.pandod.start()

    def console(self, *flags, admit=("--admit-anyone",), https=None):
        console = Console(self.pandod.environment(), *self.certs.client_flags(), *admit, *flags,
                          https=https)
        self.addCleanup(console.close)
        return console

    @harness.smoke
    def test_callers_get_nothing_of_the_console(self):
        console = self.console("--auth", "digest:operator:secret")
        self.assertIn("does not use --auth", console.said)
        self.assertEqual(schemes(console, basic("ann", "a")), ["world", "digest"])
        self.assertEqual(schemes(console), ["world"])
        self.assertEqual(console.call("GET", "/v1/status").refusal, (403, "PERMISSION_DENIED"))
        events = console.events(NODES + "?watch")
        self.addCleanup(events.close)
        console.ok("PUT", NODES + "/local?grant=ip:127.0.0.1:r&grant=x509:CN=client:r", "x")
        self.assertEqual(console.call("GET", NODES + "/local").status, 403)
        self.assertEqual(events.next()[0], "ready")
        self.assertNotIn("data", events.next()[2])

        sharing = self.console("--share-identity")
        self.assertEqual(schemes(sharing), ["world", "ip", "x509"])
        self.assertEqual(sharing.get(NODES + "/local"), b"x")
        self.assertEqual(sharing.get("/v1/status")["leader_id"], 1)
        rooted = self.console("--share-identity", f"--endpoints={self.pandod.endpoint}/local")
        self.assertEqual(rooted.get(NODES + "/"), b"x")

    def test_it_does_not_start_with_wrong_flags(self):
        taken = self.pandod.endpoint
        for flags, status, fault in [
                (self.certs.client_flags(), 2, "--admit-anyone"),
                (["--https-cert", self.certs.path("server.crt")], 2, "both --https-cert and"),
                (["--https-cert", self.certs.path("server.crt"), "--https-key",
                  self.certs.path("client.key")], 2, "client.key"),
                (["--allow-host", "https://a.example"], 2, "without a scheme"),
                (["--listen", taken], 1, f"cannot listen on {taken}")]:
            done = self.pandod.pando("console", *flags, check=False)
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertIn(fault, done.stderr)

    def test_read_only(self):
        console = self.console("--read-only")
        for method, target in [("PUT", NODES + "/a"), ("PUT", NODES + "?acl"),
                               ("POST", NODES + "/a"), ("DELETE", NODES + "/a"),
                               ("POST", "/v1/transactions"), ("DELETE", "/v1/sessions/1")]:
            self.assertEqual(console.call(method, target).refusal, (403, "READ_ONLY"))
        self.assertTrue(console.get("/v1/whoami")["read_only"])

    def test_other_sites_are_refused(self):
        console = self.console("--allow-host", "pando.example")
        own = f"127.0.0.1:{console.port}"
        for headers in [{"Origin": "https://other.example"}, {"Origin": "null"},
                        {"Origin": "http://127.0.0.1:1"}, {"Origin": f"http://{own}.example"},
                        {"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"}]:
            for method in ("GET", "POST", "OPTIONS"):
                reply = console.call(method, NODES + "/site", headers=headers)
                self.assertEqual(reply.refusal, (403, "CROSS_SITE"), headers)
                self.assertIsNone(reply.headers["Access-Control-Allow-Origin"])
        for host in ("other.example", "127.0.0.1.example:80", "localhost.x", "a.pando.example"):
            for target in ("/", NODES):
                self.assertEqual(console.call("GET", target, headers={"Host": host}).refusal,
                                 (403, "UNKNOWN_HOST"))
        self.assertEqual(console.call("GET", NODES + "/site").status, 404)
        for host in (own, "localhost:8080", "[::1]:7409", "[::1]", "Pando.Example"):
            console.ok("PUT", NODES + "/site", "", {"Host": host, "Origin": "http://" + host,
                                                    "Sec-Fetch-Site": "same-origin"})

    def test_data_is_never_a_page(self):
        console = self.console()
        console.ok("PUT", NODES + "/index.html", "<!doctype html><script>alert(1)</script>")
        headers = console.ok("GET", NODES + "/index.html", headers={"Accept": "text/html"}).headers
        self.assertEqual(headers["Content-Type"], "application/octet-stream")
        self.assertEqual(headers["Content-Disposition"], "attachment")
        self.assertEqual(headers["X-Content-Type-Options"], "nosniff")
        self.assertIn("sandbox", headers["Content-Security-Policy"])

    def test_https_with_client_certificates_and_renewal(self):
        def install(name):
            for suffix in ("key", "crt"):
                shutil.copy(self.certs.path(f"{name}.{suffix}"), self.folder / f"web.{suffix}")

        install("server")
        console = self.console(
            "--https-cert", self.folder / "web.crt", "--https-key", self.folder / "web.key",
            admit=("--https-client-ca", self.certs.path("ca.crt")),
            https=self.certs.https("client"))
        self.assertTrue(console.url.startswith("https://"))
        self.assertEqual(schemes(console), ["world"])
        plain = {"Origin": f"http://127.0.0.1:{console.port}"}
        self.assertEqual(console.call("GET", NODES, headers=plain).refusal, (403, "CROSS_SITE"))
        self.certs.sign("renewed", 9, "127.0.0.1", usage="serverAuth")
        install("renewed")

        stranger, others = self.certs.https(), certs.Certs(self.folder / "others")
        stranger.load_cert_chain(others.path("client.crt"), others.path("client.key"))
        admitted = console.https
        for console.https in (self.certs.https(), stranger, self.certs.https("renewed"), None):
            with self.assertRaises((ssl.SSLError, ConnectionError)):
                console.get("/v1/whoami")
        console.https = admitted

        def is_renewed():
            with contextlib.closing(console.connect()) as connection:
                connection.connect()
                return connection.sock.getpeercert()["subject"] == ((("commonName", "renewed"),),)

        harness.wait_until(is_renewed, "the new certificate")

    def test_connections_and_their_memory_have_limits(self):
        console = self.console("--client-timeout", "10m")

        def connect(request):
            connection = socket.create_connection(("127.0.0.1", console.port), harness.DEADLINE_S)
            held.enter_context(connection)
            with contextlib.suppress(ConnectionError):
                connection.sendall(request)
            return connection

        def is_admitted():
            with contextlib.suppress(ConnectionError):
                return connect(b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n").recv(999)
            return False

        with contextlib.ExitStack() as held:
            too_long = connect(b"GET /healthz HTTP/1.1\r\nLong: " + b"x" * 65_536)
            self.assertEqual(too_long.recv(12), b"HTTP/1.1 431")
        with contextlib.ExitStack() as held:
            head = b"PUT /v1/nodes/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n"
            unfinished = head % (8 << 20) + bytes((8 << 20) - 1)
            senders = [connect(unfinished) for _ in range(9)]
            # Each holds its body until it is complete, so one of them has found no room.
            harness.wait_until(lambda: unread_bytes(console.port) == 0, "all is received")
            for sender in senders:
                sender.sendall(b"x")
            self.assertIn(b"HTTP/1.1 503", [sender.recv(12) for sender in senders])
            for _ in range(500 - len(senders)):
                harness.wait_until(is_admitted, "a connection")
            self.assertFalse(is_admitted())
        with contextlib.ExitStack() as held:
            harness.wait_until(is_admitted, "a connection")
        console.ok("PUT", NODES + "/afterwards", bytes(1 << 20))

    def test_continue_pipelining_and_the_end_of_a_connection(self):
        address = ("127.0.0.1", self.console().port)
        for last, status in [(b"GET /healthz HTTP/1.0\r\nHost: localhost", b"200"),
                             (b"GET /healthz HTTP/1.1", b"400"),
                             (b"GET / HTTP/1.1\r\nHost: localhost\r\nContent-Length: x", b"400")]:
            with (socket.create_connection(address, harness.DEADLINE_S) as client,
                  client.makefile("rb") as replies):
                client.sendall(b"PUT /none HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n"
                               b"Expect: 100-continue\r\n\r\n")
                self.assertEqual(replies.readline(), b"HTTP/1.1 100 Continue\r\n")
                client.sendall(b"xHEAD / HTTP/1.1\r\nHost: localhost\r\n\r\n" + last + b"\r\n\r\n")
                responses = replies.read().split(b"HTTP/1.1 ")[1:]
            self.assertEqual([one[:3] for one in responses], [b"404", b"200", status])
            self.assertTrue(responses[1].endswith(b"\r\n\r\n"), "HEAD has got a body")

    def test_a_request_that_trickles_is_closed_and_a_quiet_watch_is_not(self):
        console = self.console("--client-timeout", "1s")
        events = console.events(NODES + "/quiet?watch")
        self.addCleanup(events.close)
        slow = self.enterContext(socket.create_connection(("127.0.0.1", console.port)))
        slow.sendall(b"GET /healthz HTTP/1.1\r\nLong: ")

        def is_closed():
            try:
                slow.sendall(b"x")
            except OSError:
                return True
            return False

        harness.wait_until(is_closed, "the end of the connection")
        self.pandod.pando(*self.certs.client_flags(), "create", "/quiet")
        self.assertEqual([events.next()[0], events.next()[0]], ["ready", "change"])


if __name__ == "__main__":
    harness.main()
