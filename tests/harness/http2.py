"""A minimal gRPC client for tests that must misbehave, based on plain sockets.

Supports only frames of HTTP/2 (RFC 9113), and sends headers without compression (RFC 7541, 6.2.2).
"""

import contextlib
import socket
import struct

from . import hpack
from .waiting import DEADLINE_S

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4
INITIAL_WINDOW_SIZE = 4
FRAME_BYTES_MAX = 16_384


def frame(kind, flags, stream, payload=b""):
    return struct.pack(">I", len(payload))[1:] + struct.pack(">BBI", kind, flags, stream) + payload


def literal(text):
    assert len(text) < 127
    return bytes([len(text)]) + text.encode()


def headers(path, more=None):
    fields = {":method": "POST", ":scheme": "http", ":path": path, ":authority": "test",
              "te": "trailers", "content-type": "application/grpc", **(more or {})}
    return b"".join(b"\0" + literal(name) + literal(value) for name, value in fields.items())


def message(payload, compressed=False):
    """Returns the message as in a gRPC stream: a flag, the length, the payload."""
    return bytes([compressed]) + struct.pack(">I", len(payload)) + payload


class Call:
    """A connection with one call."""

    def __init__(self, port, path, timeout_s=DEADLINE_S, metadata=None, tls=None):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=timeout_s)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self.socket.sendall(PREFACE + frame(SETTINGS, 0, 0) +
                            frame(HEADERS, END_HEADERS, 1, headers(path, metadata)))
        self.received = b""
        self._header_blocks = []
        # Flow control: the number of bytes that may be sent on the connection and in the call.
        self.windows = {0: 65_535, 1: 65_535}
        self.first_window = 65_535

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    @property
    def address(self):
        """Returns the client's address, as in the server's log."""
        return f"127.0.0.1:{self.socket.getsockname()[1]}"

    @property
    def header_blocks(self):
        """Returns the received headers undecoded. gRPC writes the text of a status as it is."""
        return b"".join(self._header_blocks)

    def received_headers(self):
        """Returns the values of the headers and trailers received so far, by their names."""
        return hpack.decode(self._header_blocks)

    def send_raw(self, payload):
        """Sends part of a message. Discards received data while it waits for the window."""
        payload = memoryview(payload)  # Its slices are not copies.
        while payload:
            room = min(*self.windows.values(), FRAME_BYTES_MAX)
            if room <= 0:
                if self.read_frame() is None:
                    raise ConnectionResetError("ended while waiting for the window")
                continue
            self.socket.sendall(frame(DATA, 0, 1, payload[:room]))
            for stream in self.windows:
                self.windows[stream] -= len(payload[:room])
            payload = payload[room:]

    def send(self, payload):
        self.send_raw(message(payload))

    def half_close(self):
        self.socket.sendall(frame(DATA, END_STREAM, 1))

    def open_window(self):
        """Lets the server send without limit. Until then it can send 64 KiB."""
        for stream in (0, 1):
            self.socket.sendall(frame(WINDOW_UPDATE, 0, stream, struct.pack(">I", 1 << 30)))

    def read_frame(self):
        """Returns (kind, flags, stream, payload), or None at the end of the connection."""
        head = self._exactly(9)
        if head is None:
            return None
        length = int.from_bytes(head[:3], "big")
        kind, flags, stream = struct.unpack(">BBI", head[3:])
        payload = self._exactly(length)
        if payload is None:
            return None
        if kind == WINDOW_UPDATE and stream in self.windows:
            self.windows[stream] += int.from_bytes(payload, "big")
        if kind == HEADERS:
            self._header_blocks.append(payload)
        if kind == RST_STREAM:
            self.windows[1] = -(1 << 40)
        if kind == SETTINGS and not flags & ACK:
            for start in range(0, length, 6):
                setting, value = struct.unpack(">HI", payload[start:start + 6])
                if setting == INITIAL_WINDOW_SIZE:
                    self.windows[1] += value - self.first_window
                    self.first_window = value
            self._acknowledge(SETTINGS)
        if kind == PING and not flags & ACK:
            self._acknowledge(PING, payload)
        return kind, flags, stream, payload

    def read_to_end(self):
        """Returns the data of the call until it or the connection ends."""
        data = bytearray()
        while True:
            try:
                got = self.read_frame()
            except ConnectionError:
                return bytes(data)
            if got is None:
                return bytes(data)
            kind, flags, stream, payload = got
            if stream == 1 and kind == DATA:
                data += payload
            if stream == 1 and (kind == RST_STREAM or
                                (kind in (DATA, HEADERS) and flags & END_STREAM)):
                return bytes(data)

    def _acknowledge(self, kind, payload=b""):
        # What a server sent before it closed the connection can still be read.
        with contextlib.suppress(ConnectionError):
            self.socket.sendall(frame(kind, ACK, 0, payload))

    def _exactly(self, count):
        while len(self.received) < count:
            try:
                more = self.socket.recv(1 << 16)
            except BrokenPipeError:
                # With TLS, a read also fails like this after a write to a closed connection.
                return None
            if not more:
                return None
            self.received += more
        taken, self.received = self.received[:count], self.received[count:]
        return taken
