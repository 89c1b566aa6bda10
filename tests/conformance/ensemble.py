#!/usr/bin/env python3
"""Runs three real servers and injects faults, as a child process of a client's tests.

A test in any language sends one command per line, and reads one line of JSON for each. All servers
are stopped at the end of the input. Arguments are flags of pandod, for all servers. The binaries
are those of PANDO_BIN (build/release/bin).

  (at the start)         {"endpoints": [...]}   once the three servers have a leader
  leader                 {"id": 2}              the leader, once there is one
  kill ID                {}                     kill -9
  start ID               {}                     restarts the server, and waits until it is ready
  pause ID, resume ID    {}                     SIGSTOP, SIGCONT: connections stay open
  roll                   {}                     stops and starts each server in turn
  expire SESSION         {}                     ends the session with this decimal id
  attached NAME          {"counts": [9, 8, 9]}  how many sessions of this name each server has
  latch PATH             {}                     creates a LeaderLatch's child with the id "curator"
  front ID               {"endpoint": ...}      starts a TCP proxy for the server, for these faults:
  mute ENDPOINT          {}                     drops replies; requests pass
  silence ENDPOINT       {}                     drops everything; connections stay open
  cut ENDPOINT           {}                     closes all connections; new ones work again
  sustain ENDPOINT       {"sessions": [...]}    keeps the sessions that were opened through it
                         alive: after `silence`, a client loses its session but not its nodes
  abandon ENDPOINT       {}                     stops that
  calm ENDPOINT          {}                     fails if clients keep sending through the front
  strand ID PATH         {"endpoint": ...}      a TCP proxy that keeps back the first request with
                         this path, and closes its connection. The server does not notice
  deliver ENDPOINT       {}                     sends that Lock, and waits for the server's answer
  enclose PATH           {}                     makes the node a namespace without members
  grant PATH USER:PASSWORD   {}                 lets that digest credential write in the namespace
  revoke PATH USER:PASSWORD  {}                 takes that back
  ration PATH            {}                     makes it a namespace for all, with one watch
  watches ID             {"streams": 1, "targets": 3}   the open watch streams of the server
  balancer               {"endpoint": ...}      HAProxy, which sends each call to the next server
  balancer apart         {"endpoint": ...}      the same, but Pipelines go to the leader, watch
                         streams to a follower and all other calls to the other follower
  balancer fragile       {"endpoint": ...}      HAProxy, for which `silence` stops the first watch
                         stream and no other call
  fickle RPC             {"endpoint": ...}      HAProxy, for which `silence` stops the calls of
                         this rpc, such as Lock, and no others. These two take its endpoint:
  unroute ENDPOINT       {}                     answers new calls with 404; open streams go on
  reroute ENDPOINT       {}                     lets all new calls through; silenced ones stay so
  nginx                  {"endpoint": ...}      nginx, which sends each call to the next server
  sluggish ID SECONDS    {"endpoint": ...}      a TCP proxy that holds up each new connection
  forgetful              {"endpoint": ..., "direct": ...}   a server of another ensemble that keeps
                         few changes: a front for it, and its own endpoint
  compact ENDPOINT       {}                     writes to /filler of the server behind that front,
                         until watches from any earlier revision fail with COMPACTED
  roomy                  {"endpoint": ...}      a server of another ensemble that takes 16 MiB
  silent                 {"endpoint": ...}      accepts connections and never answers
  nobody                 {"endpoint": ...}      nothing listens there
  stranger               {"endpoint": ...}      a server of another ensemble, which deletes empty
                         containers soon. These commands take its endpoint:
  backup ENDPOINT        {}                     saves a backup
  restore ENDPOINT       {}                     replaces it by a server restored from that backup
  replace ENDPOINT       {}                     replaces it by an empty server of a new ensemble
  http                   {"endpoint": ...}      a port that speaks HTTP and not gRPC
  tls [expired]          {"endpoint": ...}      a server of another ensemble that requires client
                         certificates. Its own certificate is valid, or has expired. The answer has
                         PEM texts to connect with: ca, certificate, key, other_ca
  renewable              {"endpoint": ...}      such a server, with the paths of the files to
                         connect with: ca_file, certificate_file, key_file. These take its endpoint:
  renew ENDPOINT SECONDS {}                     writes a new key to these files, and a certificate
                         that expires after so many seconds; if they are negative, it has expired
  restart ENDPOINT       {}                     stops and starts it; also for a stranger
  keys                   {"endpoint": ...}      such a server, with the lists usable and unusable of
                         key_forms.py: name, ca, certificate, key, and what an error says
  profiles               {"profiles": ...}      a server as `pando init` sets it up, and the table
                         of profiles.py. These two replace its renewable profile:
  reissue                {}                     by one with a new CA and password, with a restart
  downgrade              {}                     by one without TLS

A command that fails is answered by {"error": "..."}.
"""

import ctypes
import json
import pathlib
import shutil
import signal
import ssl
import sys
import tempfile
import time
import uuid

# The tests of six languages start this file, each with its own environment.
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))

import harness  # noqa: E402
import key_forms  # noqa: E402
from fickle_proxy import FickleProxy, HangingFront  # noqa: E402
from harness import api, certs, proxies, reverse_proxies  # noqa: E402
from harness.initialized import InitializedServer  # noqa: E402
from profiles import Profiles  # noqa: E402
from session_front import SessionFront  # noqa: E402
from stranding_front import StrandingFront  # noqa: E402

_PR_SET_PDEATHSIG = 1
_FILLER_MIB = 20  # more than the changes that a server keeps in memory
# In one second. Objects that try again after a refusal send about ten, and a busy loop hundreds.
_CALM_PACKETS_MAX = 40


def die_with_parent():
    """Makes the kernel kill this process when its parent ends, however that happens."""
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)


class Server(harness.Server):
    def spawn(self, *more, **popen):
        return super().spawn(*more, preexec_fn=die_with_parent, **popen)


class Initialized(Server, InitializedServer):
    pass


class Ensemble(harness.Ensemble):
    server_class = Server


class Commands:
    """The commands, with a method for each."""

    def __init__(self, folder, flags):
        self._folder = folder
        self._ensemble = Ensemble(folder, *flags)
        self._fronts = {}
        self._others = []
        self._fickle = {}
        self._forgetful = {}
        self._stranding = {}
        self._strangers = {}
        self._authorities = {}
        self._profiles = None

    def begin(self):
        self._ensemble.start().leader()
        return {"endpoints": [s.endpoint for s in self._ensemble.servers.values()]}

    def end(self):
        for other in [*self._fronts.values(), *self._others, self._ensemble]:
            other.close()

    def leader(self):
        return {"id": self._ensemble.leader().id}

    def kill(self, server):
        self._server(server).kill()

    def start(self, server):
        self._server(server).start()

    def pause(self, server):
        self._server(server).process.send_signal(signal.SIGSTOP)

    def resume(self, server):
        self._server(server).process.send_signal(signal.SIGCONT)

    def roll(self):
        for server in self._ensemble.servers.values():
            server.stop()
            server.start()

    def expire(self, session):
        self._ask("InspectionService/KillSession", session_id=int(session))

    def attached(self, name):
        sessions = self._ask("InspectionService/ListSessions").get("sessions", [])
        servers = [one.get("server_id") for one in sessions if one.get("name") == name]
        return {"counts": [servers.count(server) for server in self._ensemble.servers]}

    def latch(self, path):
        api.Caller(self._ensemble.leader().ports[0]).with_session().ask(
            "TreeService/Create", path=f"{path}/_c_{uuid.uuid4()}-latch-0000000000",
            data=b"curator", kind="NODE_KIND_EPHEMERAL", create_parents=True)

    def front(self, server):
        return {"endpoint": self._front_for(self._server(server))}

    def mute(self, endpoint):
        self._fronts[endpoint].mute()

    def silence(self, endpoint):
        self._fronts[endpoint].silence()

    def cut(self, endpoint):
        self._fronts[endpoint].cut()

    def sustain(self, endpoint):
        return {"sessions": self._fronts[endpoint].sustain()}

    def abandon(self, endpoint):
        self._fronts[endpoint].abandon()

    def calm(self, endpoint):
        front = self._fronts[endpoint]
        before, began = front.packets_count, time.monotonic()
        time.sleep(1)
        rate = (front.packets_count - before) / (time.monotonic() - began)
        assert rate <= _CALM_PACKETS_MAX, f"clients send {rate:.0f} packets a second"

    def strand(self, server, path):
        front = StrandingFront(self._server(server).ports[0], path)
        self._fronts[front.endpoint] = front
        self._stranding[front.endpoint] = self._server(server)
        return {"endpoint": front.endpoint}

    def deliver(self, endpoint):
        def answers_count():
            return sum(count for name, count in self._stranding[endpoint].metrics().items()
                       if name.startswith("pando_api_requests_total") and '/Lock"' in name)

        before = answers_count()
        self._fronts[endpoint].deliver()
        harness.wait_until(lambda: answers_count() > before, "the late Lock is answered")

    def enclose(self, path):
        self._administer("CreateNamespace", path=path)

    def ration(self, path):
        self._administer("CreateNamespace", path=path, limits={"max_watches": 1})
        self._administer("Grant", path=path, member={
            "identity": {"scheme": "world", "id": "anyone"}, "role": "NAMESPACE_ROLE_WRITE"})

    def grant(self, path, user):
        self._administer("Grant", path=path, member={
            "identity": api.digest_identity(user), "role": "NAMESPACE_ROLE_WRITE"})

    def revoke(self, path, user):
        self._administer("Revoke", path=path, identity=api.digest_identity(user))

    def watches(self, server):
        metrics = self._server(server).metrics()
        return {name: int(metrics[f"pando_watch_{name}"]) for name in ("streams", "targets")}

    def balancer(self, how="each"):
        leader = self._ensemble.leader()
        servers = [leader.endpoint, *(one.endpoint for one in self._ensemble.followers())]
        # Each list starts at another server, so that a client's first streams are apart, too.
        turns = [servers[i:] + servers[:i] for i in range(3)]
        ways = {"each": turns, "apart": [turn[:1] for turn in turns]}
        if how == "fragile":
            front = self._front_for(leader)
            ways[how] = [servers[:1], [front, leader.endpoint], servers[:1]]
        pipelines, watches, others = ways[how]
        proxy = reverse_proxies.HaProxy(
            self._folder, pipelines=pipelines, watches=watches, others=others,
            preexec_fn=die_with_parent)
        self._others.append(proxy)
        if how == "fragile":
            self._fronts[proxy.endpoint] = self._fronts.pop(front)
        return {"endpoint": proxy.endpoint}

    def fickle(self, rpc):
        leader = self._ensemble.leader()
        front = HangingFront(leader.ports[0])
        proxy = FickleProxy(self._folder, rpc, front.endpoint, leader.endpoint, die_with_parent)
        self._others.append(proxy)
        self._fickle[proxy.endpoint] = proxy
        self._fronts[proxy.endpoint] = front
        return {"endpoint": proxy.endpoint}

    def unroute(self, endpoint):
        self._fickle[endpoint].unroute()

    def reroute(self, endpoint):
        self._fickle[endpoint].reroute()

    def nginx(self):
        endpoints = [server.endpoint for server in self._ensemble.servers.values()]
        self._others.append(reverse_proxies.Nginx(self._folder, endpoints, die_with_parent))
        return {"endpoint": self._others[-1].endpoint}

    def sluggish(self, server, seconds):
        self._others.append(proxies.Front(self._server(server).ports[0],
                                          connect_delay_s=float(seconds)))
        return {"endpoint": self._others[-1].endpoint}

    def forgetful(self):
        server = self._other_server()
        server.flags += ["--changes-bytes=64KiB", "--store-interval=5ms"]
        endpoint = self._front_for(server.start())
        self._forgetful[endpoint] = server
        return {"endpoint": endpoint, "direct": server.endpoint}

    def compact(self, endpoint):
        server = self._forgetful[endpoint]
        value = server.folder / "filler"
        value.write_bytes(bytes(1 << 20))
        server.pando("create", "/filler", check=False)
        for _ in range(_FILLER_MIB):
            server.pando("set", "/filler", "--file", value)
        harness.wait_until(lambda: server.metrics()["pando_store_lag_revisions"] == 0, "stored")

    def roomy(self):
        server = self._other_server()
        server.flags.append("--max-value-bytes=16MiB")
        return {"endpoint": server.start().endpoint}

    def silent(self):
        self._others.append(harness.SilentListener())
        return {"endpoint": self._others[-1].endpoint}

    def nobody(self):
        return {"endpoint": f"127.0.0.1:{harness.free_ports(1)[0]}"}

    def stranger(self):
        server = self._other_server()
        server.flags.append("--container-lifetime=1s")
        self._strangers[server.endpoint] = server.start()
        return {"endpoint": server.endpoint}

    def backup(self, endpoint):
        server = self._strangers[endpoint]
        server.pando("snapshot", "save", server.folder / "backup")

    def restore(self, endpoint):
        server = self._wipe(endpoint)
        server.pando("snapshot", "restore", server.folder / "backup", "--data-dir", server.data_dir)
        server.start()

    def replace(self, endpoint):
        self._wipe(endpoint).start()

    def tls(self, name="server"):
        server = self._other_server()
        own, other = certs.Certs(server.folder / "certs"), certs.Certs(server.folder / "other")
        own.sign("expired", -1, "127.0.0.1")
        server.flags += own.server_flags(name)
        server.https = ssl._create_unverified_context()
        server.start()
        files = {"ca": own.path("ca.crt"), "certificate": own.path("client.crt"),
                 "key": own.path("client.key"), "other_ca": other.path("ca.crt")}
        texts = {name: pathlib.Path(path).read_text() for name, path in files.items()}
        return {"endpoint": server.endpoint, **texts}

    def renewable(self):
        server = self._other_server()
        authority = certs.Certs(server.folder / "certs")
        server.flags += authority.server_flags()
        server.https = ssl._create_unverified_context()
        self._strangers[server.endpoint] = server.start()
        self._authorities[server.endpoint] = authority
        return {"endpoint": server.endpoint, "ca_file": authority.path("ca.crt"),
                "certificate_file": authority.path("client.crt"),
                "key_file": authority.path("client.key")}

    def renew(self, endpoint, seconds):
        authority = self._authorities[endpoint]
        if int(seconds) < 0:
            authority.sign("client", -1)
        else:
            authority.sign("client", 1)
            authority.expire_in("client", int(seconds))

    def restart(self, endpoint):
        self._strangers[endpoint].stop()
        self._strangers[endpoint].start()

    def keys(self):
        endpoint = self.tls()["endpoint"]
        return {"endpoint": endpoint, **key_forms.make(self._others[-1].folder / "certs")}

    def profiles(self):
        secure = self._other_server(Initialized).found()
        self._profiles = Profiles(secure, self._other_server().start())
        return {"profiles": self._profiles.table(reads_utf16=False)}

    def reissue(self):
        self._profiles.reissue()

    def downgrade(self):
        self._profiles.downgrade()

    def http(self):
        return {"endpoint": f"127.0.0.1:{self._server(1).ports[2]}"}

    def _administer(self, rpc, **fields):
        self._ask(f"NamespaceService/{rpc}", **fields)

    def _ask(self, method, **fields):
        return api.Caller(self._ensemble.leader().ports[0]).ask(method, **fields)

    def _wipe(self, endpoint):
        server = self._strangers[endpoint]
        server.kill()
        shutil.rmtree(server.data_dir)
        return server

    def _front_for(self, server):
        front = SessionFront(server.ports[0])
        self._fronts[front.endpoint] = front
        return front.endpoint

    def _other_server(self, kind=Server):
        folder = self._folder / f"other-{len(self._others)}"
        folder.mkdir()
        self._others.append(kind(folder))
        return self._others[-1]

    def _server(self, server):
        return self._ensemble.servers[int(server)]


def answer(commands, words):
    name, *arguments = words
    if name.startswith("_") or not hasattr(commands, name):
        return {"error": f"no such command: {name}"}
    try:
        return getattr(commands, name)(*arguments) or {}
    except Exception as error:  # reported to the test
        return {"error": f"{name}: {error!r}"}


def main():
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # ends with its input
    with tempfile.TemporaryDirectory(prefix="pando-clients-") as folder:
        commands = Commands(pathlib.Path(folder), sys.argv[1:])
        try:
            print(json.dumps(answer(commands, ["begin"])), flush=True)
            for line in sys.stdin:
                if words := line.split():
                    print(json.dumps(answer(commands, words)), flush=True)
        finally:
            commands.end()
            # Always keep the logs, because this process never learns whether a test has failed.
            kept = harness.ROOT / "build" / "clients" / "server-logs" / pathlib.Path(folder).name
            harness.runner.copy_logs(folder, kept)


if __name__ == "__main__":
    main()
