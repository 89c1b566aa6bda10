"""Tests the client port with malicious clients: known vulnerabilities of gRPC 1.51, and the memory
that clients can use. SECURITY.md has the results."""

import contextlib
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
from harness import protobuf
from harness.certs import Certs

GET = "/pando.v1.TreeService/Get"
PIPELINE = "/pando.v1.TreeService/Pipeline"
CONTINUATION = 9
# Limit for one client's unread responses.
UNREAD_BYTES_MAX = 48 << 20
# Limit for the growth of a server's memory.
GROWTH_BYTES_MAX = 192 << 20
# The same for 64 MiB of headers, which it must not keep for long.
HEADERS_GROWTH_BYTES_MAX = 48 << 20


def integer(value, prefix_bits, first=0):
    """RFC 7541, 5.1."""
    limit = (1 << prefix_bits) - 1
    if value < limit:
        return bytes([first | value])
    out, value = bytes([first | limit]), value - limit
    while value >= 128:
        out, value = out + bytes([value % 128 + 128]), value // 128
    return out + bytes([value])


def literal(name, value):
    """Returns a header that is not added to the table, with a value of any length."""
    return b"\0" + integer(len(name), 7) + name + integer(len(value), 7) + value


def descriptors(server):
    return len(list(pathlib.Path(f"/proc/{server.process.pid}/fd").iterdir()))


@harness.timed
class Stranger(harness.TestCase):
    def connect(self, server):
        connection = socket.create_connection(("127.0.0.1", server.ports[0]), 10)
        self.addCleanup(connection.close)
        return connection

    def http2(self, server):
        connection = self.connect(server)
        connection.sendall(http2.PREFACE + http2.frame(http2.SETTINGS, 0, 0))
        return connection

    def drain(self, connection):
        """Discards received data. Returns False if the server has closed the connection."""
        connection.setblocking(False)
        try:
            while True:
                if not connection.recv(1 << 16):
                    return False
        except BlockingIOError:
            return True
        except ConnectionError:
            return False
        finally:
            connection.settimeout(10)

    def assert_serves(self, server, *flags, within_s=5):
        with harness.takes_at_most(within_s):
            server.pando("ls", "/", *flags)
        self.assertIsNone(server.process.poll(), server.log())

    def assert_refused(self, server, reason):
        name = f'pando_connections_refused_total{{port="client",reason="{reason}"}}'
        harness.wait_until(lambda: server.metrics()[name] > 0, name)
        self.assertIn(f"refused a connection port=client reason={reason}",
                      server.log_path.read_text())

    # --- Connections --------------------------------------------------------------------------

    @harness.smoke
    def test_connection_limit(self):
        server = self.server("--max-connections=20").start()
        held = [self.http2(server) for _ in range(20)]
        harness.wait_until(lambda: server.metrics()['pando_connections{port="client"}'] == 20,
                           "20 connections")
        late = self.connect(server)
        late.settimeout(harness.DEADLINE_S)
        with contextlib.suppress(ConnectionError):
            self.assertEqual(late.recv(1), b"")
        self.assert_refused(server, "CROWDED")
        held.pop().close()
        harness.wait_until(lambda: server.pando("ls", "/", "--timeout", "1s", check=False)
                           .returncode == 0, "a free connection")

    def test_silent_connections_are_closed(self):
        server = self.server("--max-connections=20").start()
        silent = [self.connect(server) for _ in range(60)]
        self.assert_serves(server)
        self.assert_refused(server, "CROWDED")
        for connection in silent:
            connection.settimeout(harness.DEADLINE_S)
            with contextlib.suppress(ConnectionError):
                self.assertEqual(connection.recv(1), b"")
        self.assert_refused(server, "SILENT")

    def test_a_reset_that_arrives_with_data_ends_the_connection(self):
        server = self.server().start()
        connections = [self.http2(server) for _ in range(10)]
        for connection in connections:
            connection.recv(1)
        # A stopped server finds the data and the reset together when it continues.
        server.process.send_signal(signal.SIGSTOP)
        os.waitpid(server.process.pid, os.WUNTRACED)
        for connection in connections:
            connection.sendall(b"\0")
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            connection.close()
        server.process.send_signal(signal.SIGCONT)
        with harness.takes_at_most(5):
            harness.wait_until(lambda: server.metrics()['pando_connections{port="client"}'] == 0,
                               "the end of all connections")

    def test_exhausted_file_descriptors(self):
        """CVE-2023-4785: afterwards, gRPC's own listener never accepts connections again."""
        server = self.server()
        server.start(preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256)))
        connections = [self.http2(server) for _ in range(400)]
        self.assert_refused(server, "CROWDED")
        self.assertLess(descriptors(server), 256)
        for connection in connections:
            connection.close()
        harness.wait_until(lambda: server.pando("ls", "/", "--timeout", "1s", check=False)
                           .returncode == 0, "it serves again")

    def test_unread_responses_use_limited_memory(self):
        """A Pipeline requests 200 MB, but does not read them for two seconds."""
        server = self.server().start()
        server.pando("create", "/big", "-", input="x" * 1_000_000)
        get = protobuf.field(protobuf.field(b"/big", 2), 3)
        with http2.Call(server.ports[0], PIPELINE) as call, server.grows_at_most(UNREAD_BYTES_MAX):
            call.send(protobuf.field(get, 2) * 200)
            time.sleep(2)
            self.assert_serves(server)
            for stream in (0, 1):
                call.socket.sendall(http2.frame(http2.WINDOW_UPDATE, 0, stream,
                                                struct.pack(">I", (1 << 31) - 100_000)))
            call.socket.sendall(http2.frame(http2.DATA, http2.END_STREAM, 1))
            self.assertGreater(len(call.read_to_end()), 200_000_000)

    # --- HTTP/2 -------------------------------------------------------------------------------

    def await_growth_below(self, server, before, most):
        """Waits until the server has freed the memory of a closed connection.

        Before that it has no limit: gRPC 1.51 keeps reading, and its quota does not include such
        memory (SECURITY.md)."""
        harness.wait_until(lambda: server.resident_bytes() - before < most,
                           f"growth below {most >> 20} MiB")

    def test_rapid_stream_resets(self):
        """CVE-2023-44487: the server must still serve other clients."""
        server = self.server().start()
        before = server.resident_bytes()
        connection = self.http2(server)
        headers = http2.headers(GET)
        stream, asked, ask_at = 1, 0, time.monotonic()
        while asked < 6:
            burst = b""
            for _ in range(500):
                burst += http2.frame(http2.HEADERS, http2.END_HEADERS, stream, headers)
                burst += http2.frame(http2.RST_STREAM, 0, stream, struct.pack(">I", 8))
                stream += 2
            try:
                connection.sendall(burst)
            except (ConnectionError, TimeoutError):
                connection, stream = self.http2(server), 1
                continue
            if not self.drain(connection):
                connection, stream = self.http2(server), 1
            if time.monotonic() > ask_at:
                self.assert_serves(server, within_s=4)
                asked, ask_at = asked + 1, ask_at + 1
        connection.close()
        self.await_growth_below(server, before, GROWTH_BYTES_MAX)

    def test_http2_limits_are_announced(self):
        server = self.server().start()
        connection = self.http2(server)
        announced = {}
        connection.settimeout(harness.DEADLINE_S)
        data = b""
        while len(data) < 9 or len(data) < 9 + int.from_bytes(data[:3], "big"):
            data += connection.recv(1 << 12)
        payload = data[9:9 + int.from_bytes(data[:3], "big")]
        for start in range(0, len(payload) - 5, 6):
            setting, value = struct.unpack(">HI", payload[start:start + 6])
            announced[setting] = value
        self.assertEqual(announced[3], 1000, "MAX_CONCURRENT_STREAMS")
        self.assertLessEqual(announced[6], 16 << 10, "MAX_HEADER_LIST_SIZE")

    def test_oversized_headers(self):
        """CVE-2023-33953: the server must not keep unlimited headers."""
        server = self.server().start()
        before = server.resident_bytes()
        for name in (b"x-large", b"x-large-bin"):
            connection = self.http2(server)
            connection.sendall(http2.frame(http2.HEADERS, 0, 1, http2.headers(GET)))
            sent = 0
            with contextlib.suppress(ConnectionError, TimeoutError):
                while sent < 64 << 20 and self.drain(connection):
                    payload = literal(name, b"A" * 16_000)
                    connection.sendall(http2.frame(CONTINUATION, 0, 1, payload))
                    sent += len(payload)
            connection.close()
            self.await_growth_below(server, before, HEADERS_GROWTH_BYTES_MAX)
        # A single string with an enormous length.
        connection = self.http2(server)
        endless = b"\0" + integer(7, 7) + b"x-large" + integer(1 << 30, 7)
        with contextlib.suppress(ConnectionError, TimeoutError):
            connection.sendall(http2.frame(http2.HEADERS, 0, 1, http2.headers(GET) + endless))
            for _ in range(4096):
                if not self.drain(connection):
                    break
                connection.sendall(http2.frame(CONTINUATION, 0, 1, b"A" * 16_000))
        connection.close()
        self.await_growth_below(server, before, HEADERS_GROWTH_BYTES_MAX)
        self.assert_serves(server)

    def test_malformed_and_oversized_headers(self):
        """CVE-2023-1428. A port that requires certificates does not read these headers at all."""
        certs = Certs(self.folder / "certs")
        server = self.server(*certs.server_flags())
        server.https = certs.https()
        server.start()
        attack = self.malformed()
        for _ in range(20):
            connection = self.connect(server)
            context = ssl._create_unverified_context()
            context.set_alpn_protocols(["h2"])
            with contextlib.suppress(ConnectionError, ssl.SSLError, TimeoutError):
                with context.wrap_socket(connection) as shaken:
                    shaken.sendall(attack)
                    while shaken.recv(1 << 16):
                        pass
        self.assert_serves(server, *certs.client_flags())

    def malformed(self):
        fields = {b":method": b"POST", b":scheme": b"gopher", b":path": GET.encode(),
                  b":authority": b"x", b"te": b"nonsense", b"content-type": b"application/grpc"}
        block = b"".join(literal(name, value) for name, value in fields.items())
        large = literal(b"x-large", b"A" * 12_000)
        return (http2.PREFACE + http2.frame(http2.SETTINGS, 0, 0) +
                http2.frame(http2.HEADERS, 0, 1, block) +
                http2.frame(CONTINUATION, 0, 1, large) +
                http2.frame(CONTINUATION, http2.END_HEADERS, 1, large))

    def test_ping_flood(self):
        server = self.server().start()
        connection = self.http2(server)
        with contextlib.suppress(ConnectionError):
            for _ in range(2000):
                connection.sendall(http2.frame(http2.PING, 0, 0, bytes(8)))
                if not self.drain(connection):
                    break
        harness.wait_until(lambda: not self.drain(connection), "the server closes it")
        self.assert_serves(server)


if __name__ == "__main__":
    harness.main()
