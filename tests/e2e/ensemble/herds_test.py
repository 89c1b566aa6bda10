"""Herds, slow readers, large writes and reconnects beside lock holders, on servers with 384 MiB.

SEED chooses the mix, and ROUNDS how long it lasts.
"""

import contextlib
import os
import random
import resource
import socket
import struct
import threading
import zlib
from concurrent.futures import ThreadPoolExecutor

import harness
from harness import control_group, herd, holders, http2, own_process
from harness import zookeeper_client as zk
from harness.certs import Certs
from harness.protobuf import field, varint
from harness.system import resident_bytes
from harness.waiting import BOUNDS_APPLY

MIB = 1 << 20
LIMIT = 384 * MIB
# The limit of the tree that a server with LIMIT bytes of memory chooses by itself.
SMALL_TREE = "--max-tree-bytes=96MiB"
# A busy machine needs a longer election timeout than the default, to avoid spurious elections.
TIMING = () if BOUNDS_APPLY else ("--election-timeout=3s",)
SEED = int(os.environ.get("SEED", "1"))
ROUNDS = int(os.environ.get("ROUNDS", "3"))
NODES, CHILDREN = 70, 1_400
VALUE_BYTES = 900_000
STALLED = 'pando_limit_hits_total{limit="stalled-client"}'
REPLIES = 'pando_client_memory_bytes{use="replies"}'


def new_value(rng):
    """Returns random bytes that end with their checksum."""
    data = rng.randbytes(VALUE_BYTES - 4)
    return data + struct.pack(">I", zlib.crc32(data))


def read_of(path):
    return zk.text(path) + b"\0"


def term_of(ensemble):
    return max(one["term"] for one in ensemble.status()["members"].values())


def reconnect(server, _ended):
    """Resumes one session again and again. Each connection leaves an unread reply and half a
    request behind."""
    session = ()
    for node in range(5):
        with contextlib.closing(zk.Client(server)) as client:
            timeout_ms, *session = client.connect(*session)
            assert timeout_ms > 0, "the session has expired"
            client.ask(zk.GET_DATA, read_of(f"/{node}"))
            client.socket.sendall(struct.pack(">i", VALUE_BYTES) + bytes(20_000))


class Start:
    """A barrier: the clients connect one after the other, and then all begin at once."""

    def __init__(self):
        self.ready, self.signal = threading.Semaphore(0), threading.Event()

    def wait(self):
        self.ready.release()
        self.signal.wait()


class HerdCase(harness.TestCase):
    def setUp(self):
        super().setUp()
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
        self.rng = random.Random(SEED)

    def connect(self, server, tls=None):
        client = zk.Client(server, tls=tls)
        self.addCleanup(client.close)
        self.assertTrue(client.connect())
        return client

    def create_nodes(self, server):
        writer = self.connect(server)
        for node in range(NODES):
            writer.create(f"/{node}", new_value(self.rng))
        return writer

    def check_value(self, data):
        self.assertEqual(len(data), VALUE_BYTES)
        self.assertEqual(struct.pack(">I", zlib.crc32(data[:-4])), data[-4:])

    def stall(self, server, first_node):
        """Returns a client that has asked for far more than its socket holds."""
        client = self.connect(server)
        client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 << 10)
        for node in range(first_node, first_node + 12):
            client.ask(zk.GET_DATA, read_of(f"/{node % NODES}"))
        return client

    def read_slowly(self, client, hurry):
        """Takes the replies of stall() at 300 kB/s, until `hurry` is set."""
        left = 12 * (4 + 16 + 4 + VALUE_BYTES + zk.STAT.size)
        while left > 0:
            count = len(client.socket.recv(min(left, 30_000)))
            self.assertGreater(count, 0, "the server has closed a slow reader")
            left -= count
            hurry.wait(count / 300_000)


class OneServer(HerdCase):
    @harness.smoke
    def test_a_herd_shares_one_value(self):
        server = self.server().start()
        writer = self.connect(server)
        writer.create("/state")
        watchers = [self.connect(server) for _ in range(200)]
        for watcher in watchers:
            watcher.get("/state", watch=True)
        with server.grows_at_most(40 * MIB):
            writer.set("/state", new_value(self.rng))
            herd.read_again(watchers, zk.GET_DATA, "/state")
        self.check_value(writer.get("/state")[0])
        self.assertEqual(len(server.pando("get", "/state", "-o", "raw", text=False).stdout),
                         VALUE_BYTES)

    def test_stalled_clients_are_closed_and_a_slow_one_is_not(self):
        server = self.server(SMALL_TREE).start()
        reader = self.create_nodes(server)
        hurry = threading.Event()
        with ThreadPoolExecutor() as threads:
            slow = threads.submit(self.read_slowly, self.stall(server, 0), hurry)
            try:
                for first in range(0, NODES, 2):
                    self.stall(server, first)
                self.assertEqual(reader.get("/")[0], b"")
                self.check_value(reader.get("/1")[0])
                harness.wait_until(lambda: server.metrics().get(STALLED), "a closed client")
            finally:
                hurry.set()
            slow.result()
        self.assertIn("has not read its replies", server.log())


@harness.floods
class Mixed(HerdCase):
    def enforce_limit(self, server):
        try:
            control_group.limit_memory(self, server, LIMIT)
        except OSError as error:
            print(f"The limit is only compared with the peak, and not enforced: {error}")

    def read_over_zookeeper(self, server, tls, path, go):
        with contextlib.closing(zk.Client(server, tls=tls and self.tls)) as client:
            client.connect()
            go.wait()
            if path == "/list":
                self.assertGreater(len(client.call(zk.GET_CHILDREN, read_of(path))), 1_400_000)
            else:
                self.check_value(client.get(path)[0])

    def read_over_grpc(self, server, tls, path, go):
        method = "/pando.v1.TreeService/" + ("List" if path == "/list" else "Get")
        with http2.Call(server.ports[0], method, tls=tls and self.h2) as call:
            call.open_window()
            go.wait()
            call.send(field(path.encode(), 2))
            call.half_close()
            data = call.read_to_end()
            self.assertEqual(call.received_headers().get("grpc-status"), b"0",
                             call.received_headers())
        self.assertGreater(len(data), VALUE_BYTES)
        if path != "/list":
            self.check_value(data.partition(b"\x12" + varint(VALUE_BYTES))[2][:VALUE_BYTES])

    def write(self, server, rng, go):
        with contextlib.closing(zk.Client(server)) as client:
            client.connect()
            go.wait()
            for _ in range(2):
                client.set(f"/{rng.randrange(NODES)}", new_value(rng))

    def play_round(self, server, paths):
        rng, go, hurry = self.rng, Start(), threading.Event()
        stalled = [self.stall(server, rng.randrange(NODES)) for _ in range(rng.randrange(10))]
        work = [(rng.choice((self.read_over_zookeeper, self.read_over_grpc)), server,
                 rng.random() < 0.5, rng.choice(paths)) for _ in range(400)]
        work += [(self.write, server, random.Random(rng.random())) for _ in range(40)]
        with ThreadPoolExecutor(len(work) + 2) as threads:
            slow = [threads.submit(self.read_slowly, self.stall(server, rng.randrange(NODES)),
                                   hurry) for _ in range(2)]
            running = []
            for one in work:
                running.append(threads.submit(*one, go))
                go.ready.acquire(timeout=harness.DEADLINE_S)
            try:
                with own_process.running([(reconnect, server)] * 10):
                    go.signal.set()
                    for one in running:
                        one.result()
            finally:
                go.signal.set()
                hurry.set()
            for one in slow:
                one.result()
        for client in stalled:
            client.close()

    @harness.timed
    def test_no_server_ends_and_no_reader_is_closed(self):
        self.certs = Certs(self.folder / "certs", "127.0.0.1")
        self.tls, self.h2 = self.certs.https(), self.certs.https()
        self.h2.set_alpn_protocols(["h2"])
        ensemble = harness.Ensemble(self.folder, SMALL_TREE, *self.certs.server_flags(mutual=False),
                                    "--tls-optional=client,zookeeper", "--http-tls=off", *TIMING)
        servers = list(ensemble.servers.values())
        if not harness.SANITIZED:
            for server in servers:
                self.enforce_limit(server)
        self.addCleanup(ensemble.close)
        ensemble.start()
        writer = self.create_nodes(ensemble.leader())
        writer.create("/list")
        for xid in [writer.ask_create(f"/list/{i:01000}") for i in range(CHILDREN)]:
            writer.answer(xid)
        term = term_of(ensemble)
        herds = (["/0"], [f"/{node}" for node in range(NODES)], ["/list"])
        writer.create("/quiet")
        with holders.beside(servers, "/quiet"):
            for number in range(ROUNDS):
                self.play_round(self.rng.choice(servers), herds[number % len(herds)])
        self.assertEqual(term_of(ensemble), term)
        for server in servers:
            self.assertIsNone(server.process.poll())
            peak = resident_bytes(server.process.pid, "VmHWM")
            print(f"A server's peak was {peak // MIB} MiB.")
            self.assertTrue(harness.SANITIZED or peak < LIMIT, peak)
            harness.wait_until(lambda one=server: one.metrics()[REPLIES] == 0, "an empty account")


if __name__ == "__main__":
    harness.main()
