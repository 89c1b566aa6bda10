"""HAProxy and nginx before an ensemble, as proxies that choose a server for each call."""

import socket
import subprocess

from .system import free_ports
from .waiting import wait_until

HAPROXY_CONFIG = """\
global
  nbthread 1
  maxconn 200
defaults
  mode http
  timeout connect 5s
  option redispatch 1
  timeout client 10m
  timeout server 10m
frontend clients
  bind 127.0.0.1:{port} proto h2
{rules}
  use_backend pipelines if {{ path_end /Pipeline }}
  use_backend watches if {{ path_end /Watch /WatchMany }}
  default_backend others
backend pipelines
{pipelines}
backend watches
{watches}
backend others
{others}
"""
NGINX_CONFIG = """\
daemon off;
master_process off;
pid {files}.pid;
events {{}}
http {{
  access_log off;
  {temporary_folders}
  upstream pando {{ {servers} }}
  server {{
    listen {endpoint} http2;
    client_max_body_size 0;
    location / {{ grpc_pass grpc://pando; }}
  }}
}}
"""


class _Proxy:
    """The process of a proxy, which listens on a free port of loopback."""

    def __init__(self):
        self.port = free_ports(1)[0]
        self.endpoint = f"127.0.0.1:{self.port}"

    def close(self):
        self._process.kill()
        self._process.wait()

    def _run(self, command, preexec_fn):
        self._process = subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
            env={"PATH": "/usr/local/sbin:/usr/sbin:/usr/local/bin:/usr/bin"},
            preexec_fn=preexec_fn)
        wait_until(self._listens, command[0])

    def _listens(self):
        process = self._process
        assert process.poll() is None, f"{process.args[0]} ended with {process.returncode}"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0


class HaProxy(_Proxy):
    """Sends Pipelines, watch streams and all other calls to the given endpoints, each in turn."""

    def __init__(self, folder, *, pipelines, watches, others, preexec_fn=None):
        super().__init__()
        config = folder / f"haproxy-{self.port}.cfg"
        config.write_text(HAPROXY_CONFIG.format(
            port=self.port, pipelines=_backend(pipelines), watches=_backend(watches),
            others=_backend(others), rules=""))
        self._run(["haproxy", "-db", "-f", config], preexec_fn)


class DeadEnd(_Proxy):
    """An HAProxy that passes no call on. `action` says what it does instead."""

    NOT_FOUND = "  http-request return status 404"
    SILENCE = "  timeout tarpit 10m\n  http-request tarpit"

    def __init__(self, folder, action):
        super().__init__()
        config = folder / f"haproxy-{self.port}.cfg"
        config.write_text(HAPROXY_CONFIG.format(
            port=self.port, pipelines="", watches="", others="", rules=action))
        self._run(["haproxy", "-db", "-f", config], None)


class HaProxyWithDetours(_Proxy):
    """Sends the first call of each of `methods`, and every second one after it, to `detour`. All
    other calls go to `endpoint`."""

    def __init__(self, folder, endpoint, methods, detour):
        super().__init__()
        config = folder / f"haproxy-{self.port}.cfg"
        direct = _backend([endpoint])
        rules = "\n".join(f"  use_backend {name} if {{ path_end /{name} }}" for name in methods)
        config.write_text(
            HAPROXY_CONFIG.format(port=self.port, pipelines=direct, watches=direct, others=direct,
                                  rules=rules)
            + "".join(f"backend {name}\n{_backend([detour, endpoint])}\n" for name in methods))
        self._run(["haproxy", "-db", "-f", config], None)


class Nginx(_Proxy):
    """Sends each call to the next of the endpoints that accepts a connection."""

    def __init__(self, folder, endpoints, preexec_fn=None):
        super().__init__()
        files = folder / f"nginx-{self.port}"
        kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        config = files.with_suffix(".conf")
        config.write_text(NGINX_CONFIG.format(
            files=files, endpoint=self.endpoint,
            temporary_folders=" ".join(f"{kind}_temp_path {files}.{kind};" for kind in kinds),
            servers=" ".join(f"server {endpoint} max_fails=0;" for endpoint in endpoints)))
        self._run(["nginx", "-e", files.with_suffix(".log"), "-c", config], preexec_fn)


def _backend(endpoints):
    servers = (f"  server s{i} {endpoint} proto h2" for i, endpoint in enumerate(endpoints))
    return "\n".join(["  balance roundrobin", *servers])
