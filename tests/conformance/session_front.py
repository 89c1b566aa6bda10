"""A TCP proxy that can keep its clients' sessions alive after the clients have given them up."""

import base64
import contextlib
import threading

from harness import http2, protobuf, proxies

RECORDED_BYTES_MAX = 1 << 16
HEARTBEAT_S = 0.2
KEEP_ALIVE = "/pando.v1.SessionService/KeepAlive"


class SessionFront(proxies.Front):
    """Learns the sessions' ids and tokens from the first replies on each connection."""

    def __init__(self, port):
        self._port = port
        self._recordings = []
        self._counters = []
        self._stopped = threading.Event()
        super().__init__(port)

    @property
    def packets_count(self):
        """How many times it has received bytes from a client."""
        return sum(source.reads_count for source in self._counters)

    def sustain(self):
        """Sends heartbeats for the sessions opened so far, until abandon(). Returns their ids."""
        tokens = dict(one for replies in self._recordings for one in _opened(bytes(replies)))
        assert tokens, "no session was opened through this front"
        self.abandon()
        self._stopped = threading.Event()
        threading.Thread(target=self._beat, args=(tokens, self._stopped), daemon=True).start()
        return list(tokens)

    def abandon(self):
        self._stopped.set()

    def close(self):
        self.abandon()
        super().close()

    def _pump(self, source, sink, passes, is_up):
        source = _Recorder(source)
        if passes is self._replies_pass:
            self._recordings.append(source.received)
        else:
            self._counters.append(source)
        super()._pump(source, sink, passes, is_up)

    def _beat(self, tokens, stopped):
        while not stopped.is_set():
            for session, token in tokens.items():
                metadata = {"pando-session-token-bin": base64.b64encode(token).decode()}
                with contextlib.suppress(OSError), http2.Call(
                        self._port, KEEP_ALIVE, metadata=metadata) as call:
                    call.send(protobuf.field(b"\x10" + protobuf.varint(session)))
                    call.half_close()
                    call.read_to_end()
            stopped.wait(HEARTBEAT_S)


class _Recorder:
    """A socket that keeps the first bytes that it receives, and counts its reads."""

    def __init__(self, source):
        self._source = source
        self.received = bytearray()
        self.reads_count = 0

    def __getattr__(self, name):
        return getattr(self._source, name)

    def recv(self, size):
        chunk = self._source.recv(size)
        self.reads_count += 1
        self.received += chunk[:RECORDED_BYTES_MAX - len(self.received)]
        return chunk


def _opened(replies):
    """Yields (session id, token) for each OpenResponse among the frames of a connection."""
    while len(replies) >= 9:
        end = 9 + int.from_bytes(replies[:3], "big")
        kind, message, replies = replies[3], replies[9 + 5:end], replies[end:]
        # No other response has a header, a number, bytes and a number as its fields 1 to 4.
        if kind == http2.DATA and list(fields := _fields(message))[:4] == [0x0A, 0x10, 0x1A, 0x20]:
            yield fields[0x10], fields[0x1A]


def _fields(message):
    """Returns the numbers and byte strings of a message by their tags; nothing if it is cut off."""
    fields = {}
    try:
        while message:
            tag, message = protobuf.read_varint(message)
            value, message = protobuf.read_varint(message)
            if tag & 7 == 2:
                value, message = message[:value], message[value:]
            fields[tag] = value
    except AssertionError:
        return {}
    return fields
