"""A TCP proxy that injects faults in front of one port.

In a test's process, it holds a client's traffic while the test acts. Traffic between servers must
not wait for the test, so partitions.py runs those proxies in a process of their own.
"""

import contextlib
import socket
import threading
import time

_CHUNK = 1 << 16


class SilentListener:
    """A server that accepts connections but never sends anything."""

    def __init__(self):
        # The kernel completes the connections, although accept is never called.
        self.socket = socket.create_server(("127.0.0.1", 0), backlog=100)
        self.endpoint = f"127.0.0.1:{self.socket.getsockname()[1]}"

    def close(self):
        self.socket.close()


class Front:
    """Forwards bytes in both directions, with a thread for each direction of a connection.

    `link` is called with the local port of each caller. It returns a function that says whether
    that connection's bytes pass at the moment. `bytes_per_second` limits each direction. The
    first bytes of a connection wait for `connect_delay_s`."""

    def __init__(self, port, link=lambda port: lambda: True, bytes_per_second=None,
                 connect_delay_s=0):
        self._connect_delay_s = connect_delay_s
        self._bytes_per_second = bytes_per_second
        self._link = link
        self._target = ("127.0.0.1", port)
        self._listener = socket.create_server(("127.0.0.1", 0), backlog=100)
        self.endpoint = f"127.0.0.1:{self._listener.getsockname()[1]}"
        self._lock = threading.Lock()
        self._sockets = set()
        self._requests_pass = threading.Event()
        self._replies_pass = threading.Event()
        self._requests_pass.set()
        self._replies_pass.set()
        threading.Thread(target=self._accept, daemon=True).start()

    def redirect(self, port):
        """Forwards new connections to this port. `link` may call it for the one at hand."""
        self._target = ("127.0.0.1", port)

    def mute(self):
        """Drops replies. Requests still reach the server."""
        self._replies_pass.clear()

    def silence(self):
        """Drops requests and replies. Connections stay open, and new ones are accepted."""
        self._requests_pass.clear()
        self._replies_pass.clear()

    def cut(self):
        """Closes all connections, and forwards everything on new ones."""
        with self._lock:
            sockets, self._sockets = self._sockets, set()
        for one in sockets:
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
        self._requests_pass.set()
        self._replies_pass.set()

    def close(self):
        with contextlib.suppress(OSError):
            self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self.cut()

    def _accept(self):
        while True:
            try:
                client, (_, port) = self._listener.accept()
            except OSError:
                return
            try:
                is_up = self._link(port)
                server = socket.create_connection(self._target)
                for one in (client, server):
                    one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            except OSError:
                client.close()
                continue
            with self._lock:
                self._sockets |= {client, server}
            requests = (client, server, self._requests_pass, is_up)
            replies = (server, client, self._replies_pass, is_up)
            for direction in (requests, replies):
                threading.Thread(target=self._pump, args=direction, daemon=True).start()

    def _pump(self, source, sink, passes, is_up):
        time.sleep(self._connect_delay_s)
        try:
            while chunk := source.recv(_CHUNK):
                if passes.is_set() and is_up():
                    sink.sendall(chunk)
                if self._bytes_per_second:
                    time.sleep(len(chunk) / self._bytes_per_second)
        except OSError:
            pass
        for one in (source, sink):
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
        with self._lock:
            self._sockets -= {source, sink}
        source.close()
