"""Tests that large requests and replies are limited by their size and by memory only."""

import socket
import struct

import harness
from harness import zookeeper_client as zk

END = struct.pack(">ibi", -1, 1, -1)
SMALL_SERVER = "--max-tree-bytes=64MiB"  # has 16 MiB for unread replies
GROWTH_BYTES_MAX = 128 << 20


def parts(opcode, records):
    return b"".join(struct.pack(">ibi", opcode, 0, -1) + record for record in records) + END


def reads(path, count):
    return parts(zk.GET_DATA, [zk.text(path) + b"\0"] * count)


class Sizes(harness.TestCase):
    def client(self, server):
        client = zk.Client(server)
        self.addCleanup(client.close)
        client.connect(timeout_ms=300_000)
        return client

    def test_the_largest_node_can_be_read(self):
        for limit in (1 << 20, 2 << 20, 16 << 20):
            server = self.server(data_dir=self.folder / str(limit))
            client = self.client(server.start(SMALL_SERVER, f"--max-value-bytes={limit}"))
            path = "/".ljust(64 << 10, "p")
            client.create(path, bytes(limit))
            self.assertEqual(len(client.get(path)[0]), limit)
            server.stop()

    def test_an_event_may_wait_behind_the_largest_node(self):
        server = self.server().start("--max-value-bytes=16MiB")
        client = self.client(server)
        client.create("/large", bytes(16 << 20))
        client.get("/", watch=True)
        reads = [client.ask(zk.GET_DATA, zk.text("/large") + b"\0") for _ in range(2)]
        client.socket.recv(1, socket.MSG_PEEK)
        self.client(server).set("/", b"changed")
        for read in reads:
            self.assertGreater(len(client.answer(read)), 16 << 20)
        self.assertEqual(client.get("/")[0], b"changed")

    def test_a_multi_read_with_too_many_parts_is_refused(self):
        client = self.client(self.server().start("--max-value-bytes=16MiB"))
        with self.assertRaises(zk.Failed) as failed:
            client.call(zk.MULTI_READ, reads("/", 131_073))
        self.assertEqual(failed.exception.code, zk.MARSHALLING_ERROR)

    def test_a_multi_may_have_many_operations(self):
        client = self.client(self.server().start())
        count = 10_000
        check = zk.text("/") + struct.pack(">i", 0)
        record = client.call(zk.MULTI, parts(zk.CHECK, [check] * count))
        self.assertEqual(record, struct.pack(">ibi", zk.CHECK, 0, 0) * count + END)

    def test_a_multi_read_may_have_many_parts_and_keeps_its_place(self):
        client = self.client(self.server().start())
        client.create("/n", b"old")
        count = 33_000
        read = client.ask(zk.MULTI_READ, reads("/n", count))
        write = client.ask(zk.SET_DATA, zk.text("/n") + zk.text("new") + struct.pack(">i", -1))
        self.assertEqual(client.answer(read).count(zk.text("old")), count)
        client.answer(write)

    def test_a_reply_must_fit_the_memory(self):
        client = self.client(self.server().start(SMALL_SERVER))
        client.create("/big", bytes(1_000_000))
        self.assertGreater(len(client.call(zk.MULTI_READ, reads("/big", 16))), 16_000_000)
        with self.assertRaises(zk.Failed) as failed:
            client.call(zk.MULTI_READ, reads("/big", 17))
        self.assertEqual(failed.exception.code, zk.MARSHALLING_ERROR)

    def test_unread_replies_make_room_for_clients_that_read(self):
        server = self.server().start(SMALL_SERVER)
        client = self.client(server)
        client.create("/big", bytes(1_000_000))
        request = reads("/big", 10)
        with server.grows_at_most(GROWTH_BYTES_MAX):
            for _ in range(30):
                deaf = self.client(server)
                deaf.ask(zk.MULTI_READ, request)
                deaf.socket.recv(1, socket.MSG_PEEK)  # its reply exists
        for _ in range(3):
            self.assertGreater(len(client.call(zk.MULTI_READ, request)), 10_000_000)
        harness.wait_until(lambda: "has not read its replies" in server.log(), "the log line")


if __name__ == "__main__":
    harness.main()
