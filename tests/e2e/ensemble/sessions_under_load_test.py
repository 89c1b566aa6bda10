"""A session lives exactly as long as its client is heard, on servers with 384 MiB."""

import contextlib
import itertools
import os
import struct
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import harness
from harness import api, holders
from harness import zookeeper_client as zk
from harness.many_calls import unread_calls
from harness.waiting import BOUNDS_APPLY

# The limit of the tree that a server with 384 MiB of memory chooses by itself.
SMALL_TREE = "--max-tree-bytes=96MiB"
TIMING = () if BOUNDS_APPLY else ("--election-timeout=3s",)
VALUE = os.urandom(1_000_000)
FRAMES = 'pando_client_memory_bytes{use="frames"}'
REQUESTS = 'pando_client_memory_bytes{use="requests"}'
STREAMS = 'pando_client_memory_bytes{use="streams"}'
SHORT_MS = 4_000


def frame_of_set(path, data):
    payload = struct.pack(">ii", 1, zk.SET_DATA) + zk.text(path) + zk.text(data) + b"\xff" * 4
    return zk.text(payload)


class LoadCase(harness.TestCase):
    def connect(self, server, **more):
        client = zk.Client(server)
        self.addCleanup(client.close)
        self.assertTrue(client.connect(**more))
        return client

    def make_namespace(self, target, path, *limits):
        target.pando("namespace", "create", path, *limits)
        target.pando("namespace", "grant", path, "ip:127.0.0.1", "write")


@harness.floods
class Floods(LoadCase):
    def flood_over_zookeeper(self, server, count):
        client = self.connect(server)
        for _ in range(count):
            client.set("/busy", VALUE)

    def flood_over_pipeline(self, server, count):
        caller = api.Caller(server.ports[0])
        with caller.start("TreeService/Pipeline", stays_open=True) as stream:
            for _ in range(count):
                stream.send(operations=[{"set": {"path": "/busy", "data": VALUE}}])
                (result,) = stream.read_until("results")
                self.assertIn("set", result)

    def flood(self, has_namespaces):
        ensemble = harness.Ensemble(self.folder, SMALL_TREE, *TIMING)
        self.addCleanup(ensemble.close)
        ensemble.start()
        for path in ("/busy", "/quiet"):
            if has_namespaces:
                self.make_namespace(ensemble, path)
            else:
                ensemble.pando("create", path)
        servers = list(ensemble.servers.values())
        floods = [self.flood_over_zookeeper] * 90 + [self.flood_over_pipeline] * 30
        with holders.beside(servers, "/quiet"), ThreadPoolExecutor(len(floods)) as threads:
            for one in [threads.submit(flood, server, 4)
                        for flood, server in zip(floods, itertools.cycle(servers))]:
                one.result()
        for server in servers:
            harness.wait_until(lambda one=server: one.metrics()[REQUESTS] == 0, "an empty account")

    def test_large_writes_of_another_namespace_only_make_writes_wait(self):
        self.flood(has_namespaces=True)

    def test_large_writes_only_make_writes_wait(self):
        self.flood(has_namespaces=False)


class OneServer(LoadCase):
    def setUp(self):
        super().setUp()
        self.pandod = self.server(SMALL_TREE).start()

    def hold(self, path):
        holder = self.connect(self.pandod, timeout_ms=SHORT_MS)
        holder.create(path, flags=zk.EPHEMERAL)
        return holder

    def exists(self, path):
        return api.Caller(self.pandod.ports[0]).call("TreeService/Get", path=path).reason == "OK"

    @contextlib.contextmanager
    def slow_senders(self, count, at_once):
        """Runs `count` clients. Each sends `at_once` bytes of a large write, and then just enough
        not to count as stalled."""
        frame = frame_of_set("/busy", VALUE)
        sent = {self.connect(self.pandod): 0 for _ in range(count)}
        ended = threading.Event()

        def send():
            for allowed in itertools.count(at_once, 1_000):
                for client, done in sent.items():
                    client.socket.setblocking(False)
                    with contextlib.suppress(OSError):
                        sent[client] += client.socket.send(frame[done:allowed])
                if ended.wait(0.25):
                    return

        with ThreadPoolExecutor(1) as thread:
            thread.submit(send)
            try:
                yield
            finally:
                ended.set()

    @harness.smoke
    def test_frames_are_charged_for_what_has_arrived(self):
        with self.slow_senders(100, at_once=1_000):
            harness.wait_until(lambda: self.pandod.metrics()[FRAMES] > 100 * 16_000, "all frames")
            self.connect(self.pandod).set("/", VALUE)
            metrics = self.pandod.metrics()
            self.assertLess(metrics[FRAMES] + metrics[REQUESTS], 30 * len(VALUE))

    def test_a_dead_holder_loses_its_lock_while_its_write_waits_for_memory(self):
        self.make_namespace(self.pandod, "/busy")
        self.make_namespace(self.pandod, "/quiet")
        with self.slow_senders(100, at_once=300_000):
            harness.wait_until(lambda: self.pandod.metrics()[REQUESTS] > 16e6, "a full share")
            self.connect(self.pandod).set("/quiet", VALUE)
            dead, alive = self.hold("/busy/dead"), self.connect(self.pandod)
            dead.socket.setblocking(False)
            dead.socket.send(frame_of_set("/busy", VALUE))
            alive.set("/busy", bytes(20_000))
            harness.wait_until(lambda: not self.exists("/busy/dead"), "the end of the session")
            self.assertGreater(self.pandod.metrics()[REQUESTS], 16e6)

    def test_waiting_writes_keep_no_session_alive_and_unread_pings_do(self):
        self.make_namespace(self.pandod, "/busy", "--writes-per-second=4")
        holders_by_count = {count: self.hold(f"/{count}") for count in (900, 1_100, 1_101)}
        for count, holder in holders_by_count.items():
            holder.socket.sendall(frame_of_set("/busy", b"x") * count)
        pinging = holders_by_count[1_101]

        def only_the_pinging_one_is_left():
            pinging.ask(zk.PING, xid=-2)
            return not self.exists("/900") and not self.exists("/1100")

        harness.wait_until(only_the_pinging_one_is_left, "the end of the silent sessions")
        end = time.monotonic() + SHORT_MS / 1000
        harness.wait_until(lambda: only_the_pinging_one_is_left() and time.monotonic() > end,
                           "another timeout")
        self.assertTrue(self.exists("/1101"))

    def test_a_client_whose_socket_is_full_lives_while_it_gets_replies(self):
        self.make_namespace(self.pandod, "/busy", "--writes-per-second=10")
        holder = self.hold("/lock")
        holder.socket.setblocking(False)
        burst = memoryview(frame_of_set("/busy", b"x") * 500_000)
        with contextlib.suppress(BlockingIOError):
            while burst:
                burst = burst[holder.socket.send(burst):]
        holder.socket.setblocking(True)
        for _ in range(10 * 3 * SHORT_MS // 1000):
            holder.answer(1)
        self.assertTrue(self.exists("/lock"))

    def test_a_release_does_not_wait_for_the_rate_of_its_namespace(self):
        self.make_namespace(self.pandod, "/busy", "--writes-per-second=1")
        holder = self.connect(self.pandod)
        holder.create("/busy/lock", flags=zk.EPHEMERAL)
        for _ in range(300):
            self.connect(self.pandod).socket.sendall(frame_of_set("/busy", b"x"))
        holder.delete("/busy/lock")
        self.assertLess(holder.get("/busy")[1], 100)

    def test_other_writes_do_not_pay_for_releases(self):
        holder = self.connect(self.pandod)
        self.make_namespace(self.pandod, "/busy")
        paths = [f"/busy/{number}" for number in range(500)]
        for path in paths:
            holder.create(path, flags=zk.EPHEMERAL)
        self.pandod.pando("namespace", "set", "/busy", "--writes-per-second=1")
        for path in paths:
            holder.delete(path)
        holder.set("/busy", b"x")

    def test_each_form_of_release_passes_while_the_share_of_its_namespace_is_full(self):
        self.make_namespace(self.pandod, "/busy")
        caller = api.Caller(self.pandod.ports[0]).with_session()
        for name in ("delete", "transact", "pipeline"):
            caller.ask("TreeService/Create", path=f"/busy/{name}", kind="NODE_KIND_EPHEMERAL")
        holder = self.connect(self.pandod)
        holder.create("/busy/zookeeper", flags=zk.EPHEMERAL)
        self.pandod.pando("namespace", "set", "/busy", "--write-bytes-per-second=1000")
        with unread_calls(caller.port, "TreeService/Set", 60, path="/busy", data=VALUE):
            harness.wait_until(lambda: caller.call(
                "TreeService/Get", path="/busy").reason == "OVERLOADED", "a full share")
            caller.ask("TreeService/Delete", path="/busy/delete")
            caller.ask("TreeService/Transact",
                       then_operations=[{"delete": {"path": "/busy/transact"}}])
            caller.ask("TreeService/Pipeline", operations=[{"delete": {"path": "/busy/pipeline"}}])
            holder.delete("/busy/zookeeper")
        harness.wait_until(lambda: self.pandod.pando("ls", "/busy").stdout == "", "no lock")

    def test_watches_that_nobody_reads_leave_room_for_the_events_of_others(self):
        caller = api.Caller(self.pandod.ports[0])
        targets = [{"path": "/", "kind": "WATCH_KIND_NODE", "with_data": True}]
        with (unread_calls(caller.port, "TreeService/Watch", 900, targets=targets),
              caller.start("TreeService/Watch", targets=targets) as watch):
            watch.call.open_window()
            watch.read()
            for _ in range(12):
                caller.ask("TreeService/Set", path="/", data=VALUE[:100_000])
                watch.read_until("events")
            self.assertGreater(self.pandod.metrics()[STREAMS], 900 * 16_384, "calls were cancelled")


if __name__ == "__main__":
    harness.main()
