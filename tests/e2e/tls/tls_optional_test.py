"""Tests --tls-optional, with which TLS is turned on and off one server at a time."""

import contextlib
import itertools
import json
import random
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import harness
from harness import servers
from harness import zookeeper_client as zk
from harness.certs import Certs

OFF, OPTIONAL, REQUIRED = "off", "optional", "required"
ALL_PORTS = "--tls-optional=client,peer,http,zookeeper"
SESSION_MS = harness.BEYOND_DEADLINE_S * 1000
ALICE = "x509:CN=alice,O=Pando try-out"


class Server(harness.Server):
    """A server that is in one of the three states on all its ports."""

    state = OFF
    certs = None
    peer_certificate = "server"

    def command(self, *more):
        words = super().command(*more)
        if self.state == OFF:
            return words
        words += [*self.certs.server_flags(), *self.certs.peer_flags(self.peer_certificate)]
        if self.state == OPTIONAL:
            return [*words, ALL_PORTS]
        return [*(word.replace("--listen-zookeeper=", "--listen-zookeeper-tls=") for word in words),
                "--listen-zookeeper=none"]

    def enter(self, state):
        """Starts or restarts the server in `state`, without waiting until it is ready."""
        if self.process:
            self.stop()
        self.state = state
        self.https = self.certs.https() if state == REQUIRED else None
        return self.spawn()


class Ensemble(harness.Ensemble):
    server_class = Server


class ZooKeeperWriter:
    """Writes in one session, which it takes to another server whenever it is disconnected."""

    def __init__(self, ensemble):
        self.servers = itertools.cycle(ensemble.servers.values())
        self.tls = None
        self.session = (0, bytes(16))
        self.client = None
        self.client_tls = None

    def connect(self):
        self.close()
        self.client_tls = self.tls
        self.client = zk.Client(next(self.servers), tls=self.client_tls)
        answer = self.client.connect(*self.session, timeout_ms=SESSION_MS)
        if answer is None:
            raise ConnectionError("the server does not serve")
        assert answer[0] > 0, "the session has expired"
        self.session = answer[1:]

    def close(self):
        if self.client:
            self.client.close()
        self.client = None

    def write(self, path, flags=0):
        """Returns whether the write was acknowledged."""
        try:
            if self.client is None or self.client_tls is not self.tls:
                self.connect()
            self.client.create(path, flags=flags)
        except OSError:
            self.close()
            return False
        return True


class Case(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.certs = Certs(self.folder / "certs", clients=("client", "alice"))

    def ensemble(self, *states, flags=()):
        ensemble = Ensemble(self.folder, *flags, count=len(states), with_id=False)
        self.addCleanup(ensemble.close)
        if states[0] != OFF:
            ensemble.client_flags = self.certs.client_flags()
        for server, state in zip(ensemble.servers.values(), states, strict=True):
            server.certs = self.certs
            server.enter(state)
        for server in ensemble.running():
            server.wait_ready()
        return ensemble

    def wait_for_reason(self, server, reason):
        """Also checks that the server is never ready before it gives the reason."""
        def says():
            status, body = server.http("/readyz")
            self.assertNotEqual(status, 200, server.log())
            return reason in body

        harness.wait_until(says, f"'{reason}' in /readyz")

    def wait_for_log(self, server, *words):
        harness.wait_until(lambda: any(all(word in line for word in words)
                                       for line in server.log_path.read_text().splitlines()),
                           f"{words} in the log")


class UnderLoad(Case):
    def hold_session(self, ensemble, path, *flags):
        """Returns a process that holds a lock until its input ends, and fails if it loses it."""
        holder = self.popen([harness.PANDO, "lock", path, f"--session-timeout={SESSION_MS}ms",
                             *flags, "--", "sh", "-c", "echo held; exec cat"],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                            env=ensemble.environment())
        self.assertEqual(holder.stdout.readline(), "held\n")
        return holder

    def end_session(self, ensemble, holder, path):
        self.assertEqual(len(ensemble.pando("ls", path).stdout.split()), 1)
        holder.stdin.close()
        self.assertEqual(holder.wait(harness.DEADLINE_S), 0)

    def test_tls_is_turned_on_and_off_again(self):
        ensemble = self.ensemble(OFF, OFF, OFF)
        zookeeper = ZooKeeperWriter(ensemble)
        self.addCleanup(zookeeper.close)
        harness.wait_until(lambda: zookeeper.write("/of-zookeeper", zk.EPHEMERAL), "a session")
        cli_flags = []
        acknowledged = {"zookeeper": [], "grpc": []}
        ended = threading.Event()

        def write_with_cli(path):
            return ensemble.pando("create", path, *cli_flags, check=False).returncode == 0

        def keep_writing(port, write):
            for number in itertools.count():
                if ended.wait(0.02):
                    return
                if write(f"/{port}-{number}"):
                    acknowledged[port].append(f"{port}-{number}")

        pool = self.enterContext(ThreadPoolExecutor())
        self.addCleanup(ended.set)
        writers = [pool.submit(keep_writing, "zookeeper", zookeeper.write),
                   pool.submit(keep_writing, "grpc", write_with_cli)]

        def wait_for_writes():
            # The second write from now has also begun after now.
            goals = {port: len(names) + 2 for port, names in acknowledged.items()}
            harness.wait_until(
                lambda: any(writer.done() and writer.result() for writer in writers) or
                all(len(acknowledged[port]) >= goal for port, goal in goals.items()),
                "writes on both ports")

        def roll(state):
            for server in ensemble.servers.values():
                server.enter(state).wait_ready()
            wait_for_writes()

        def switch_clients(uses_tls):
            cli_flags[:] = self.certs.client_flags() if uses_tls else []
            zookeeper.tls = self.certs.https("client") if uses_tls else None
            wait_for_writes()

        holder = self.hold_session(ensemble, "/before")
        roll(OPTIONAL)
        self.end_session(ensemble, holder, "/before")
        holder = self.hold_session(ensemble, "/with-tls", *self.certs.client_flags())
        switch_clients(uses_tls=True)
        roll(REQUIRED)
        self.assertNotEqual(ensemble.pando("ls", "/", "--timeout=2s", check=False).returncode, 0)
        roll(OPTIONAL)
        self.end_session(ensemble, holder, "/with-tls")
        holder = self.hold_session(ensemble, "/after")
        switch_clients(uses_tls=False)
        roll(OFF)
        self.end_session(ensemble, holder, "/after")

        ended.set()
        for writer in writers:
            writer.result()
        names = {name.strip("/") for name in ensemble.pando("ls", "/").stdout.split()}
        expected = {"of-zookeeper", *acknowledged["zookeeper"], *acknowledged["grpc"]}
        self.assertEqual(expected - names, set())


class StepsTooEarly(Case):
    def test_a_server_that_skips_the_middle_state_is_not_ready(self):
        for before, after, reason in ((OFF, REQUIRED, "refused callers without it"),
                                      (REQUIRED, OFF, "refused callers with it")):
            with self.subTest(before):
                self.folder /= before
                self.folder.mkdir()
                ensemble = self.ensemble(before, before, before)
                first = ensemble.servers[1]
                self.wait_for_reason(first.enter(after), reason)
                self.assertIn("--tls-optional peer", first.http("/readyz")[1])
                flags = self.certs.client_flags() if before == REQUIRED else []
                ensemble.servers[2].pando("create", "/a", *flags)
                first.enter(OPTIONAL).wait_ready()
                ensemble.close()

    def test_a_server_waits_for_one_that_is_two_steps_away(self):
        """Both can follow the optional server, whose restart would then leave no majority."""
        for behind, ahead in (OFF, REQUIRED), (REQUIRED, OFF):
            with self.subTest(behind):
                self.folder /= behind
                self.folder.mkdir()
                ensemble = self.ensemble(OPTIONAL, OPTIONAL, OPTIONAL)
                first, second, third = ensemble.servers.values()
                third.enter(behind).wait_ready()
                first.stop()
                if second.pando("member", "role", 2).stdout.strip() != "LEADER":
                    second.pando("leader", "transfer", 2)
                self.wait_for_reason(first.enter(ahead), "is not connected with server 3")
                second.pando("create", "/a")
                harness.wait_until(lambda s=first: "ok   applied" in s.http("/readyz?verbose")[1]
                                   and "ok   leader" in s.http("/readyz?verbose")[1],
                                   "the server follows the leader")
                self.assertEqual(first.http("/readyz")[0], 503)
                third.wait_ready()
                third.enter(OPTIONAL).wait_ready()
                first.wait_ready()
                ensemble.close()

    def test_a_wrong_certificate_costs_nothing_and_stops_the_last_step(self):
        ensemble = self.ensemble(OPTIONAL, OPTIONAL, OPTIONAL)
        first, second, third = ensemble.servers.values()
        self.certs.sign("elsewhere", 30, "elsewhere.example")
        third.peer_certificate = "elsewhere"
        third.enter(OPTIONAL).wait_ready()
        self.wait_for_log(second, "connected to a peer without TLS", "peer=3", "elsewhere.example")
        self.wait_for_reason(first.enter(REQUIRED), "is not connected with server 3")
        second.pando("create", "/a")

    def test_a_server_that_is_down_does_not_delay_others_in_the_same_state(self):
        ensemble = self.ensemble(OPTIONAL, OPTIONAL, OPTIONAL)
        ensemble.servers[3].stop()
        ensemble.servers[1].enter(OPTIONAL).wait_ready()


class Snapshots(Case):
    def test_a_snapshot_reaches_a_server_without_tls(self):
        ensemble = self.ensemble(OPTIONAL, flags=["--snapshot-interval=1s",
                                                  "--wal-segment-bytes=1MiB"])
        leader = ensemble.servers[1]
        # This is more than the 16 MiB of the log that stay in memory.
        value = self.folder / "value"
        value.write_bytes(bytes(1_000_000))
        for number in range(20):
            leader.pando("create", f"/n{number}", "--file", value)
        for number in range(2):
            taken = leader.metrics()["pando_store_snapshots_total"]
            leader.pando("create", f"/last-{number}")
            harness.wait_until(lambda t=taken: leader.metrics()["pando_store_snapshots_total"] > t,
                               "a snapshot")
        joiner = ensemble.servers[2] = ensemble.make(2, f"--join=127.0.0.1:{leader.ports[1]}")
        # The leader's port also takes plaintext, but only a certificate stands for `member add`.
        joiner.spawn()
        self.wait_for_log(joiner, "has no peer's certificate")
        joiner.wait_ready()
        self.assertGreater(joiner.metrics()["pando_peer_snapshot_received_bytes_total"], 20_000_000)


class OneServer(Case):
    def optional_server(self, *flags):
        return self.ensemble(OPTIONAL, flags=flags).servers[1]

    def zookeeper_client(self, server, tls=None):
        client = self.enterContext(contextlib.closing(zk.Client(server, tls=tls)))
        self.assertIsNotNone(client.connect(timeout_ms=SESSION_MS))
        return client

    @harness.smoke
    def test_only_a_certificate_gives_an_identity(self):
        server = self.optional_server()
        self.assertIn(ALICE, server.pando("whoami", *self.certs.client_flags("alice")).stdout)
        self.assertNotIn("x509", server.pando("whoami").stdout)
        self.assertIn(ALICE, self.zookeeper_client(server, self.certs.https("alice")).who_am_i())
        self.assertNotIn("x509", str(self.zookeeper_client(server).who_am_i()))
        self.assertIn("Mode:", servers.four_letters(f"127.0.0.1:{server.ports[3]}", "srvr"))
        # A client that does use TLS still needs a certificate.
        done = server.pando("ls", "/", *self.certs.client_flags(None), check=False)
        self.assertNotEqual(done.returncode, 0)
        self.wait_for_log(server, "refused a connection", "port=client", "NO_CERTIFICATE")
        server.https = self.certs.https()
        self.assertEqual(server.http("/readyz")[0], 200)

    def test_required_authentication_also_applies_to_plaintext(self):
        server = self.optional_server("--require-auth=x509")
        server.pando("ls", "/", *self.certs.client_flags())
        self.assertIn("--require-auth", server.pando("ls", "/", check=False).stderr)

    def test_the_ports_do_not_count_as_protected(self):
        server = self.optional_server()
        for flag in "--tls-client-ca", "--peer-tls-ca":
            self.assertIn(f"{flag} keeps nobody out", server.log_path.read_text())
        ports = json.loads(server.http("/diagnostics")[1])["ports"]
        self.assertEqual({port["name"]: port["authenticates"] for port in ports},
                         {"client": False, "peer": False, "zookeeper": False})

    def test_each_port_is_optional_only_if_it_is_named(self):
        server = self.server(*self.certs.server_flags(), *self.certs.peer_flags(),
                             "--tls-optional=http").start()
        for port, name in (0, "client"), (1, "peer"):
            with socket.create_connection(("127.0.0.1", server.ports[port]),
                                          harness.DEADLINE_S) as plain:
                plain.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
                self.wait_for_log(server, "refused a connection", f"port={name}", "PLAINTEXT")
        with self.assertRaises(OSError):
            zk.Client(server, tls=self.certs.https("alice"))

    def test_a_metric_counts_the_clients_without_tls(self):
        server = self.optional_server()

        def wait_for_counts(count):
            harness.wait_until(lambda: all(
                server.metrics()[f'pando_plaintext_connections{{port="{port}"}}'] == count
                for port in ("client", "zookeeper")), f"{count} clients without TLS")

        def hold(path, *flags):
            holder = self.popen([harness.PANDO, "create", "-e", path, *flags],
                                stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                env=server.environment())
            self.assertEqual(holder.stdout.readline().strip(), path)
            return holder

        self.zookeeper_client(server, self.certs.https("alice"))
        hold("/with-tls", *self.certs.client_flags())
        client, holder = self.zookeeper_client(server), hold("/without")
        wait_for_counts(1)
        client.close()
        holder.kill()
        wait_for_counts(0)

    def test_silence_and_garbage_end_and_disturb_nobody(self):
        server = self.optional_server()
        noise = random.Random(1).randbytes(600)
        inputs = (b"", b"\x16", b"P", b"\0", b"\x16" + noise, b"\x16\x03\x01\xff\xff", noise)
        held = []
        for port, sent, stays in itertools.product(server.ports, inputs, (True, False)):
            connection = self.enterContext(socket.create_connection(("127.0.0.1", port),
                                                                    harness.DEADLINE_S))
            connection.sendall(sent)
            if stays:
                held.append(connection)
            else:
                connection.close()
        for flags in [], self.certs.client_flags():
            server.pando("ls", "/", *flags)
        for tls in None, self.certs.https("alice"):
            self.zookeeper_client(server, tls)
        deadline = time.monotonic() + harness.DEADLINE_S
        for connection in held:
            with contextlib.suppress(ConnectionError):
                while connection.recv(4096):
                    self.assertLess(time.monotonic(), deadline)
        self.assertEqual(server.stop(), 0)

    def test_the_flag_needs_known_ports_and_their_certificates(self):
        client, peer = self.certs.server_flags(), self.certs.peer_flags()
        for flags, message in (
                (["--tls-optional=peers", *peer], "client, peer, http and zookeeper"),
                (["--tls-optional=peer", *client], "requires --peer-tls-cert"),
                (["--tls-optional=zookeeper", *peer], "requires --tls-cert"),
                (["--tls-optional=http", "--http-tls=off", *client], "with --http-tls off")):
            status, output = self.server().run_to_end(*flags)
            self.assertEqual(status, 2, output)
            self.assertIn(message, output)


if __name__ == "__main__":
    harness.main()
