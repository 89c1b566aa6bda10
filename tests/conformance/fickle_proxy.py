"""HAProxy that balances each call, and can lose its route or leave the calls of one rpc hanging."""

import contextlib
import pathlib
import socket
import threading
from collections.abc import Callable

from harness import proxies, reverse_proxies

_CHUNK = 1 << 16
_CONFIG = """\
global
  nbthread 1
  maxconn 200
  stats socket {control} level admin
defaults
  mode http
  timeout connect 5s
  timeout client 10m
  timeout server 10m
frontend clients
  bind {endpoint} proto h2
  acl heartbeats path_end /KeepAlive
  http-request return status 404 if !heartbeats {{ str(unrouted) -m str -f {switches} }}
  use_backend direct if {{ str(rerouted) -m str -f {switches} }}
  use_backend fronted if {{ path_end /{rpc} }}
  default_backend direct
backend fronted
  server front {front} proto h2
backend direct
  server direct {server} proto h2
"""


class HangingFront(proxies.Front):
    """While it is silent, it also hides that one side has given up a connection."""

    def _pump(self, source: socket.socket, sink: socket.socket, passes: threading.Event,
              _is_up: Callable[[], bool]) -> None:
        with contextlib.suppress(OSError):
            while chunk := source.recv(_CHUNK):
                if passes.is_set():
                    sink.sendall(chunk)
        if passes.is_set():
            with contextlib.suppress(OSError):
                sink.shutdown(socket.SHUT_RDWR)


class FickleProxy(reverse_proxies._Proxy):
    """Sends the calls of `rpc` to `front`, which a test can silence, and the others to `server`."""

    def __init__(self, folder: pathlib.Path, rpc: str, front: str, server: str,
                 preexec_fn: Callable[[], None]) -> None:
        super().__init__()
        config = folder / f"fickle-{self.port}.cfg"
        self._control, self._switches = config.with_suffix(".sock"), config.with_suffix(".acl")
        self._switches.touch()
        config.write_text(_CONFIG.format(
            control=self._control, switches=self._switches, endpoint=self.endpoint, rpc=rpc,
            front=front, server=server))
        self._run(["haproxy", "-db", "-f", config], preexec_fn)

    def unroute(self) -> None:
        """Answers new calls with 404. Open streams go on, and so do a new session's heartbeats."""
        self._command(f"add acl {self._switches} unrouted")

    def reroute(self) -> None:
        """Sends all new calls straight to the server."""
        self._command(f"clear acl {self._switches}; add acl {self._switches} rerouted")

    def _command(self, line: str) -> None:
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(str(self._control))
            control.sendall(f"{line}\n".encode())
            answer = control.makefile().read()
        assert not answer.strip(), answer
