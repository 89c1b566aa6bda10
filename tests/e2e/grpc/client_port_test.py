"""The gRPC port: what its clients can take from a server, and how their calls end."""

import base64
import contextlib
import gzip
import os
import pathlib
import resource
import signal
import socket
import ssl
import struct
import time

import harness
from harness import http2
from harness.protobuf import field, read_varint, varint

HELLO = http2.PREFACE + http2.frame(http2.SETTINGS, 0, 0)
# ConnectRequest: protocol, last zxid, timeout, session, password.
ZOOKEEPER_HELLO = struct.pack(">iiqiqi16x", 44, 0, 0, 60_000, 0, 16)


def number(value, tag):
    return varint(tag << 3) + varint(value)


def subtree(path):
    return field(field(path) + number(3, 2), 2)


class ClientPortTest(harness.TestCase):
    def connect(self, port, first):
        connection = socket.create_connection(("127.0.0.1", port), harness.DEADLINE_S)
        self.addCleanup(connection.close)
        with contextlib.suppress(ConnectionError):
            connection.sendall(first)
        return connection

    def call(self, server, method, request, stays_open=False, **options):
        path = method if method.startswith("/") else f"/pando.v1.{method}"
        call = self.enterContext(http2.Call(server.ports[0], path, **options))
        call.send(request)
        if not stays_open:
            call.half_close()
        return call

    def await_response(self, call):
        while call.read_frame()[0] != http2.DATA:
            pass

    def open_session(self, server):
        """Returns the header and the metadata for the calls of a new session."""
        response = self.call(server, "SessionService/Open", number(60_000, 2)).read_to_end()[5:]
        length, rest = read_varint(response[1:])
        session, rest = read_varint(rest[length + 1:])
        token = base64.b64encode(rest[2:18]).decode()
        return field(number(session, 2)), {"pando-session-token-bin": token}

    def assert_unavailable(self, calls):
        for place, call in enumerate(calls):
            call.read_to_end()
            self.assertIn(b"grpc-status\x0214", call.header_blocks, f"call {place}")

    def fill(self, server):
        """Creates /large, which only a scan can read, and which no outbox can hold."""
        server.pando("create", "/large")
        for i in range(6):
            server.pando("create", f"/large/{i}", "-", input="x" * 900_000)


class Log(ClientPortTest):
    def test_strings_that_are_not_utf8_are_refused_and_logged_once(self):
        server = self.server().start()
        for _ in range(20):
            call = self.call(server, "TreeService/Get", field(b"/\xff", 2))
            call.read_to_end()
            self.assertIn(b"a string that is not UTF-8", call.header_blocks)
        self.assertEqual(len([line for line in server.log().splitlines() if "UTF-8" in line]), 1)

    def test_the_reason_of_a_goaway_cannot_forge_a_line(self):
        server = self.server().start()
        goaway = http2.frame(http2.GOAWAY, 0, 0, struct.pack(">II", 0, 2) + b"x\nforged line\n")
        for _ in range(20):
            self.connect(server.ports[0], HELLO + goaway)
        server.pando("get", "/")
        self.assertNotIn("\nforged line", server.log(1 << 20))
        self.assertLess(server.log(1 << 20).count("forged line"), 10)

    def test_malformed_headers_do_not_fill_the_log(self):
        server = self.server().start()
        for name in ("grpc-timeout", "grpc-encoding", "te", ":scheme"):
            with self.subTest(name):
                before = server.log(1 << 20).count("\n")
                for _ in range(20):
                    with contextlib.suppress(ConnectionError):
                        self.call(server, "TreeService/Get", field(b"/", 2),
                                  metadata={name: "zz"}).read_to_end()
                self.assertLess(server.log(1 << 20).count("\n") - before, 10)


class Descriptors(ClientPortTest):
    def start(self, soft, hard, *flags):
        return self.server(*flags).start(
            preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard)))

    def test_soft_limit_is_raised(self):
        server = self.start(256, 2048)
        self.assertEqual(resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE), (2048, 2048))

    def test_full_ports_leave_room_for_files_and_probes(self):
        server = self.start(256, 256)
        writer = self.call(server, "TreeService/Pipeline", b"", stays_open=True)
        writer.open_window()
        for port, first in zip(server.ports, (HELLO, HELLO, b"GET", ZOOKEEPER_HELLO), strict=True):
            for _ in range(130):
                self.connect(port, first)
        self.assertEqual(server.http("/readyz")[0], 200)
        # More than a segment of the log.
        for i in range(12):
            create = field(f"/{i}".encode(), 2) + field(os.urandom(500_000), 3)
            writer.send(field(field(create, 2), 2))
        writer.half_close()
        writer.read_to_end()
        created = 'pando_api_requests_total{method="TreeService/Pipeline",reason="OK"}'
        self.assertEqual(server.metrics().get(created), 12, server.log())
        self.assertLess(len(os.listdir(f"/proc/{server.process.pid}/fd")), 256 - 74)
        self.assertIn("ulimit -n", server.log())

    def test_full_port_says_so(self):
        server = self.server("--max-connections=1").start()
        self.assertEqual(self.connect(server.ports[0], HELLO).recv(9)[3], http2.SETTINGS)
        answer = self.connect(server.ports[0], HELLO).makefile("rb").read()
        self.assertEqual(answer, http2.frame(
            http2.GOAWAY, 0, 0,
            struct.pack(">II", 0, 0xB) + b"the server has no room for more connections"))
        with self.assertRaisesRegex(ssl.SSLError, "alert internal error"):
            ssl.create_default_context().wrap_socket(self.connect(server.ports[0], b""),
                                                     server_hostname="localhost")

    def test_accept_is_retried_without_spinning(self):
        server = self.server().start_to_lose_descriptors()
        pid = server.process.pid
        limit = resource.prlimit(pid, resource.RLIMIT_NOFILE)

        def ticks():
            after_name = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
            return int(after_name[11]) + int(after_name[12])

        resource.prlimit(pid, resource.RLIMIT_NOFILE, (3, limit[1]))
        waiting = self.connect(server.ports[0], HELLO)
        harness.wait_until(lambda: "cannot accept a connection" in server.log(), "the error")
        before = ticks()
        time.sleep(0.5)
        self.assertLess(ticks() - before, os.sysconf("SC_CLK_TCK") // 4)
        resource.prlimit(pid, resource.RLIMIT_NOFILE, limit)
        self.assertEqual(waiting.recv(9)[3], http2.SETTINGS)


class Compression(ClientPortTest):
    def compressed(self, server, method, request):
        call = self.enterContext(
            http2.Call(server.ports[0], method, metadata={"grpc-encoding": "gzip"}))
        call.send_raw(http2.message(request, compressed=True))
        call.half_close()
        return call

    def test_small_requests_work(self):
        server = self.server().start()
        create = gzip.compress(field(b"/a", 2) + field(b"value", 3))
        self.compressed(server, "/pando.v1.TreeService/Create", create).read_to_end()
        self.assertEqual(server.pando("get", "/a").stdout.strip(), "value")
        health = self.compressed(server, "/grpc.health.v1.Health/Check", gzip.compress(b""))
        self.assertEqual(health.read_to_end(), http2.message(b"\x08\x01"))

    def test_large_request_is_refused_before_it_takes_memory(self):
        server = self.server().start()
        request = gzip.compress(bytes(100_000_000), compresslevel=1)
        with server.grows_at_most(50 << 20):
            for method in ("/pando.v1.TreeService/Set", "/grpc.health.v1.Health/Check"):
                call = self.compressed(server, method, request)
                call.read_to_end()
                self.assertIn(b"once it is decompressed", call.header_blocks)


class PausedReaders(ClientPortTest):
    def test_they_block_neither_backups_nor_other_walks(self):
        server = self.server().start()
        self.fill(server)
        paused = [self.call(server, "TreeService/Walk", field(b"/large", 2)) for _ in range(8)]
        for call in paused:
            self.await_response(call)
        server.pando("snapshot", "save", self.folder / "backup")
        walk = self.call(server, "TreeService/Walk", field(b"/large", 2))
        walk.open_window()
        self.assertGreater(len(walk.read_to_end()), 6 * 900_000)
        for call in paused:
            call.open_window()
            call.read_to_end()
        told = [call for call in paused if b"read nothing for 5 s" in call.header_blocks]
        self.assertEqual(len(told), 1)


class WithoutMajority(ClientPortTest):
    def health(self, server):
        return self.call(server, "/grpc.health.v1.Health/Check", b"").read_to_end()[-1]

    def test_clients_move_and_operators_can_work(self):
        serving, not_serving = 1, 2
        ensemble = harness.Ensemble(self.folder, count=2)
        self.addCleanup(ensemble.close)
        server, other = ensemble.start().servers.values()
        server.pando("create", "/a", "value")
        holder, waiter = self.open_session(server), self.open_session(server)
        self.await_response(self.call(server, "LockService/Lock", holder[0] + field(b"/lock", 2),
                                      metadata=holder[1]))
        calls = [
            self.call(server, "TreeService/Pipeline", holder[0], True, metadata=holder[1]),
            self.call(server, "SessionService/KeepAlive", holder[0], True, metadata=holder[1]),
            self.call(server, "ElectionService/Observe", field(b"/vote", 2)),
            self.call(server, "TreeService/Watch", subtree(b"/")),
        ]
        for call in calls:
            self.await_response(call)
        calls.append(self.call(server, "LockService/Lock", waiter[0] + field(b"/lock", 2),
                               metadata=waiter[1]))
        harness.wait_until(lambda: len(server.pando("ls", "/lock").stdout.split()) == 2,
                           "two places")

        other.kill()
        self.assert_unavailable(calls)
        self.assertEqual(self.health(server), not_serving)
        self.assertEqual(server.pando("--stale", "get", "/a").stdout.strip(), "value")
        self.assertIn(other.endpoint, server.pando("status", check=False).stdout)
        self.assertIn(other.endpoint, server.pando("member", "ls").stdout)
        server.pando("snapshot", "save", "--local", self.folder / "backup")

        other.spawn()
        harness.wait_until(lambda: self.health(server) == serving, "it serves again")


class Stop(ClientPortTest):
    def test_every_sort_of_open_call(self):
        server = self.server().start()
        self.fill(server)
        holder, waiter = self.open_session(server), self.open_session(server)
        for method, name in (("LockService/Lock", b"/lock"),
                             ("ElectionService/Campaign", b"/vote")):
            self.await_response(self.call(server, method, holder[0] + field(name, 2),
                                          metadata=holder[1]))
        future = field(number(1_000_000, 5))
        sync = field(field(b"", 10), 2)
        told = [
            self.call(server, "TreeService/Watch", subtree(b"/") + number(1_000_000, 3)),
            self.call(server, "TreeService/Watch", subtree(b"/lock")),
            self.call(server, "TreeService/Pipeline", sync, stays_open=True),
            self.call(server, "SessionService/KeepAlive", holder[0], True, metadata=holder[1]),
            self.call(server, "LockService/Lock", waiter[0] + field(b"/lock", 2),
                      metadata=waiter[1]),
            self.call(server, "ElectionService/Campaign", waiter[0] + field(b"/vote", 2),
                      metadata=waiter[1]),
            self.call(server, "ElectionService/Observe", field(b"/vote", 2)),
            self.call(server, "/grpc.health.v1.Health/Watch", b""),
            self.call(server, "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
                      field(b"*", 7), stays_open=True),
        ]
        for call in told[1:4] + told[6:]:
            self.await_response(call)
        for name in ("/lock", "/vote"):
            harness.wait_until(lambda name=name: len(server.pando("ls", name).stdout.split()) == 2,
                               f"two places in {name}")
        # Calls whose clients do not read, more than can run, and calls that wait for a revision.
        paused = [
            self.call(server, "ClusterService/Snapshot", b""),
            self.call(server, "TreeService/Get", field(b"/large/0", 2)),
            self.call(server, "TreeService/Watch",
                      field(field(b"/large") + number(3, 2) + number(1, 3), 2) + number(1, 3)),
            self.call(server, "TreeService/Watch",
                      field(field(b"/large") + number(3, 2) + number(1, 3), 2) + number(1, 4)),
            *(self.call(server, "TreeService/Walk", field(b"/large", 2)) for _ in range(6)),
        ]
        for call in paused:
            self.await_response(call)
        for _ in range(2):
            self.call(server, "TreeService/Walk", field(b"/large", 2))
        for method, rest in (("TreeService/Get", field(b"/", 2)), ("ClusterService/Snapshot", b""),
                             ("TreeService/Walk", field(b"/", 2)),
                             ("TreeService/Watch", subtree(b"/")),
                             ("LockService/Describe", field(b"/lock", 2)),
                             ("ElectionService/Observe", field(b"/vote", 2))):
            self.call(server, method, future + rest)
        self.call(server, "TreeService/Pipeline", future + sync, stays_open=True)
        incomplete = self.enterContext(http2.Call(server.ports[0], "/pando.v1.TreeService/Set"))
        incomplete.send_raw(b"\0\0")
        server.pando("ls", "/")

        self.assertEqual(server.stop(signal.SIGTERM), 0, server.log())
        self.assert_unavailable(told)


if __name__ == "__main__":
    harness.main()
