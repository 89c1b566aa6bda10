"""The instances of HAProxy in a run: the clients' balancer, and the relays between servers."""

import pathlib
import signal
import socket
import subprocess
from collections.abc import Iterable

import harness

# The health check notices a server that is dead or frozen, but not one that is cut off. The calls
# that a server already has are left hanging, which is HAProxy's default.
BALANCER_CONFIG = """\
global
  nbthread 1
  maxconn 1000
  stats socket {folder}/haproxy.socket level admin
defaults
  mode http
  timeout connect 5s
  timeout check 3s
  timeout client 1h
  timeout server 1h
frontend clients
  bind 127.0.0.1:{port} proto h2
  http-request return status 404 if {{ str(route),map({folder}/haproxy.map) -m str lost }}
  default_backend servers
backend servers
  balance roundrobin
  option httpchk GET /healthz
  acl is_long path_end /Pipeline /Watch /WatchMany /Lock /Campaign /Observe
  acl is_heartbeat path_end /KeepAlive
"""
BALANCER_SERVER = """\
  server s{id} {endpoint} proto h2 check check-proto h1 port {http_port} inter 500 fall 2 rise 1
  use-server s{id} if is_long {{ str(long),map({folder}/haproxy.map) -m str {id} }}
  use-server s{id} if is_heartbeat {{ str(heartbeats),map({folder}/haproxy.map) -m str {id} }}
"""
RELAY_CONFIG = """\
global
  nbthread 1
  maxconn 200
listen peers
  mode tcp
  timeout connect 5s
  timeout client 1h
  timeout server 1h
  bind 127.0.0.1:{port}
  server peer 127.0.0.1:{peer_port}
"""


def start_haproxy(config: pathlib.Path, text: str, port: int) -> subprocess.Popen[bytes]:
    config.write_text(text)
    with config.with_suffix(".log").open("ab") as log:
        process = subprocess.Popen(
            ["haproxy", "-db", "-f", config], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            env={"PATH": "/usr/local/sbin:/usr/sbin:/usr/local/bin:/usr/bin"})

    def listens() -> bool:
        assert process.poll() is None, f"haproxy ended with {process.returncode}"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    harness.wait_until(listens, "haproxy")
    return process


class Peers:
    """Puts a relay before each peer port of an ensemble that has not started yet.

    harness.partitions would not do. It finds the caller of each connection by a search through all
    processes of the test, which with this many drivers takes longer than a server waits."""

    def __init__(self, ensemble: harness.Ensemble) -> None:
        ports = {server: harness.hold_port() for server in ensemble.servers.values()}
        members = ",".join(f"{server.id}=127.0.0.1:{port}" for server, port in ports.items())
        self._relays = {}
        for server, port in ports.items():
            server.flags.remove(ensemble.initial)
            server.flags += [f"--initial-cluster={members}", f"--advertise-peer=127.0.0.1:{port}"]
            self._relays[server] = start_haproxy(
                ensemble.folder / f"relay-{server.id}.cfg",
                RELAY_CONFIG.format(port=port, peer_port=server.ports[1]), port)

    def cut_off(self, server: harness.Server) -> None:
        """No message of the other servers reaches this one."""
        self._relays[server].send_signal(signal.SIGSTOP)

    def heal(self, server: harness.Server) -> None:
        self._relays[server].send_signal(signal.SIGCONT)

    def close(self) -> None:
        for relay in self._relays.values():
            relay.kill()
            relay.wait()


class Balancer:
    """HAProxy, which chooses a server for each call."""

    def __init__(self, folder: pathlib.Path, servers: Iterable[harness.Server]) -> None:
        self.port = harness.hold_port()
        self._socket = folder / "haproxy.socket"
        self._map = folder / "haproxy.map"
        self._map.write_text("route kept\nlong any\nheartbeats any\n")
        config = BALANCER_CONFIG.format(folder=folder, port=self.port) + "".join(
            BALANCER_SERVER.format(folder=folder, id=server.id, endpoint=server.endpoint,
                                   http_port=server.ports[2]) for server in servers)
        self._process = start_haproxy(folder / "haproxy.cfg", config, self.port)

    def lose_route(self) -> None:
        """New calls get HTTP's 404. Those that have begun go on."""
        self._set("route", "lost")

    def restore_route(self) -> None:
        self._set("route", "kept")

    def steer(self, *, long_calls: harness.Server, heartbeats: harness.Server) -> None:
        """Makes certain what a balancer does by chance, until `balance` is called."""
        self._set("long", long_calls.id)
        self._set("heartbeats", heartbeats.id)

    def balance(self) -> None:
        self._set("long", "any")
        self._set("heartbeats", "any")

    def close(self) -> None:
        self._process.kill()
        self._process.wait()

    def _set(self, key: str, value: object) -> None:
        with socket.socket(socket.AF_UNIX) as admin:
            admin.connect(str(self._socket))
            admin.sendall(f"set map {self._map} {key} {value}\n".encode())
            answer = admin.makefile().read().strip()
        assert not answer, f"haproxy refuses to set {key}: {answer}"
