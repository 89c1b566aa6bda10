"""Tests the peer port with invalid and malicious callers. The ensemble must continue, log whom it
refuses and why, and use limited memory."""

import contextlib
import errno
import pathlib
import re
import resource
import socket
import struct
import time

import harness
from harness import http2
from harness.protobuf import field, varint

CHANNEL = "/pando.internal.v1.PeerService/Channel"
INSTALL = "/pando.internal.v1.PeerService/Install"
MACHINE_VERSION = 17
PROTOCOL = 3
VOTER = 1
FRAME_BYTES_MAX = 8 << 20
# Limit for the growth of a server's memory in each test. Most of it is for connections, whose
# buffers gRPC and the allocator keep for a while.
GROWTH_BYTES_MAX = 192 << 20
# Limit for incomplete messages on all connections.
UNFINISHED_BYTES = 256 << 20


def text(value):
    return varint(len(value)) + value.encode()


def hello(to, server_id, storage, cluster=0, start=1, protocol=PROTOCOL, joins=False,
          address="127.0.0.1:1"):
    """Returns the first frame of a channel (services/ports/peer/protocol/wire.h)."""
    member = (varint(1) + varint(server_id) + varint(storage) + bytes([VOTER]) + text(address) +
              text("") * 3 + varint(1) + varint(MACHINE_VERSION))
    return (varint(protocol) + varint(to) + varint(server_id) + varint(storage) + varint(start) +
            varint(cluster) + varint(0) + varint(0) + varint(0) +
            bytes([False, False, joins]) + varint(len(member)) + member)


def stand_now():
    """Returns the smallest message: raft::StandNow of term 1, which servers ignore."""
    return bytes([0, 6, 1])


def say_no_more(connection):
    """Closes the sending side. If the server has reset the connection, this fails with ENOTCONN,
    which in Python is not a ConnectionError."""
    try:
        connection.shutdown(socket.SHUT_WR)
    except OSError as error:
        if error.errno != errno.ENOTCONN:
            raise


def storage_of(server):
    """Returns the random id of the server's data, from its log."""
    return int(re.findall(r"data dir opened.* storage=(\d+)", server.log_path.read_text())[-1])


def cluster_of(server):
    return int(re.findall(r"serving.* cluster=\"?([0-9a-f]+)", server.log_path.read_text())[-1], 16)


class PeerPort(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.ensemble = self.ensemble_in("own", 3)
        self.leader = self.ensemble.leader()
        self.follower = self.ensemble.followers()[0]
        self.nodes = 0

    def ensemble_in(self, name, count):
        folder = self.folder / name
        folder.mkdir()
        # The leader must stay, also through a pause of a busy machine.
        ensemble = harness.Ensemble(folder, "--election-timeout=2s", count=count)
        self.addCleanup(ensemble.close)
        return ensemble.start()

    def tearDown(self):
        """After each test, writes through every server must succeed."""
        for server in self.ensemble.servers.values():
            self.assert_writes(server)
        for server in self.ensemble.servers.values():
            self.assertIsNone(server.process.poll(), server.log())
        super().tearDown()

    def assert_writes(self, server):
        self.nodes += 1
        server.pando("create", f"/n{self.nodes}", "x")

    def call(self, server, path=CHANNEL):
        return http2.Call(server.ports[1], path)

    def channel(self, server, *frames):
        call = self.call(server)
        self.addCleanup(call.socket.close)
        for payload in frames:
            call.send(field(payload))
        return call

    def assert_refused(self, server, reason, *words):
        """Waits for a line in the log that has the reason and the words."""
        def logged():
            lines = [line for line in server.log_path.read_text().splitlines()
                     if "refused a server" in line and f"reason={reason}" in line]
            return any(all(word in line for word in words) for line in lines)

        harness.wait_until(logged, f"{reason} {words} in the log of server {server.id}")
        name = f'pando_peer_refused_total{{reason="{reason}"}}'
        self.assertGreater(server.metrics()[name], 0)

    def test_garbage_and_other_protocols(self):
        for server in (self.leader, self.follower):
            before = server.resident_bytes()
            for nonsense in (bytes(range(256)) * 256, b"GET / HTTP/1.1\r\nHost: x\r\n\r\n",
                             b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", http2.PREFACE,
                             http2.PREFACE + b"\xff" * 4096):
                with socket.create_connection(("127.0.0.1", server.ports[1]),
                                              harness.DEADLINE_S) as connection:
                    with contextlib.suppress(ConnectionError):
                        connection.sendall(nonsense)
                        say_no_more(connection)
                        while connection.recv(1 << 16):
                            pass
            self.assertLess(server.resident_bytes() - before, GROWTH_BYTES_MAX)

    def test_calls_without_a_valid_hello(self):
        silent = self.channel(self.follower)
        self.assertEqual(silent.read_to_end(), b"")
        self.assert_refused(self.follower, "SILENT", "no Hello in time", silent.address)
        garbage = self.channel(self.follower, b"\xff" * 100)
        self.assertEqual(garbage.read_to_end(), b"")
        self.assert_refused(self.follower, "UNREADABLE", "its Hello of 100 bytes", garbage.address)

    def test_mismatched_hellos_are_refused(self):
        """The caller also gets the reason."""
        leader, cluster = self.leader, cluster_of(self.leader)
        member = dict(server_id=self.follower.id, storage=storage_of(self.follower))
        for reason, word, first in (
                ("WRONG_VERSION", "the caller 77", hello(leader.id, protocol=77, **member)),
                ("WRONG_SERVER", "wants 9", hello(9, **member)),
                ("WRONG_CLUSTER", "belongs to cluster 0000000000000abc",
                 hello(leader.id, cluster=0xabc, **member)),
                ("WRONG_STORAGE", f"data of server {self.follower.id} is gone",
                 hello(leader.id, self.follower.id, 12345, cluster)),
                ("NOT_A_MEMBER", "server 9 is not a member", hello(leader.id, 9, 12345, cluster))):
            with self.subTest(reason):
                call = self.channel(leader, first)
                self.assertIn(word.encode(), call.read_to_end())
                self.assert_refused(leader, reason, word, call.address)

    def test_impostor_does_not_disturb_the_leader(self):
        """A server may have the wrong id by mistake, or because its data was lost."""
        claimed = self.channel(self.follower, hello(self.follower.id, self.leader.id, 12345))
        self.assertIn(b"is connected from", claimed.read_to_end())
        self.assert_refused(self.follower, "WRONG_STORAGE", claimed.address)
        changes = self.follower.metrics()["pando_raft_leader_changes_total"]
        for _ in range(20):
            self.assert_writes(self.follower)
            time.sleep(0.1)
        claimed.socket.close()
        self.assert_writes(self.follower)
        self.assertEqual(self.follower.metrics()["pando_raft_leader_changes_total"], changes)

    def test_unreadable_and_too_large_frames(self):
        known = hello(self.follower.id, 9, 12345)
        before = self.follower.resident_bytes()
        self.assertEqual(self.channel(self.follower, known, b"\xff" * 64).read_to_end(), b"")
        self.assert_refused(self.follower, "UNREADABLE", "a frame of 64 bytes")
        # A megabyte of empty commands, each of which would be a string in memory.
        count = 1 << 16
        forward = bytes([1, 1]) + varint(count) + bytes(count)
        self.assertEqual(self.channel(self.follower, known, forward * 15).read_to_end(), b"")
        self.assertLess(self.follower.resident_bytes() - before, GROWTH_BYTES_MAX)

    def test_many_idle_connections_and_silent_calls(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 4096), hard))
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, (soft, hard))
        server = self.follower
        before = server.resident_bytes()
        with contextlib.ExitStack() as held:
            for _ in range(500):
                held.enter_context(socket.create_connection(("127.0.0.1", server.ports[1]),
                                                            harness.DEADLINE_S))
            for path in (CHANNEL, INSTALL):
                for _ in range(250):
                    held.enter_context(self.call(server, path))
            # Real members can still connect.
            self.assert_writes(server)
            self.assert_refused(server, "CROWDED")
            self.assertLess(server.resident_bytes() - before, GROWTH_BYTES_MAX)
            threads = int(pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
                          .split("Threads:")[1].split()[0])
            self.assertLess(threads, 150)
            # The server closes all of them: half have no call, half have sent no Hello.
            descriptors = pathlib.Path(f"/proc/{server.process.pid}/fd")
            harness.wait_until(lambda: len(list(descriptors.iterdir())) < 200,
                               "idle connections closed")

    def test_unfinished_messages_before_the_hello(self):
        before = self.follower.resident_bytes()
        calls = [self.channel(self.follower) for _ in range(40)]
        announced = b"\0" + FRAME_BYTES_MAX.to_bytes(4, "big") + b"\xff" * (60 << 10)
        for call in calls:
            with contextlib.suppress(ConnectionError):
                call.send_raw(announced)
        self.assert_refused(self.follower, "CROWDED")
        self.assertLess(self.follower.resident_bytes() - before, GROWTH_BYTES_MAX)

    def test_flood_of_messages(self):
        """The server reads and discards them."""
        flood = self.channel(self.follower, hello(self.follower.id, 9, 12345))
        self.assert_floods(flood, http2.message(field(stand_now() * 5_000)), GROWTH_BYTES_MAX)

    def test_message_with_excessive_length(self):
        """It is refused as soon as its length has arrived."""
        endless = self.channel(self.follower, hello(self.follower.id, 9, 12345))
        endless.send_raw(b"\0" + (0xFFFF_FFFF).to_bytes(4, "big"))
        self.assertEqual(endless.read_to_end(), b"")
        self.assert_refused(self.follower, "UNREADABLE", "4294967295 bytes", endless.address)

    def test_unfinished_messages_from_many_servers(self):
        """Each is below its own limit, but together they exceed another. The largest are closed."""
        before = self.follower.resident_bytes()
        head = b"\0" + FRAME_BYTES_MAX.to_bytes(4, "big")
        most = head + b"\xff" * (7 << 20)
        held = []
        for i in range(40):
            call = self.channel(self.follower, hello(self.follower.id, 10 + i, 12345 + i))
            held.append(call)
            with contextlib.suppress(ConnectionError):
                call.send_raw(most)
        self.assert_refused(self.follower, "CROWDED", "not whole")
        grown = self.follower.resident_bytes() - before
        self.assertLess(grown, UNFINISHED_BYTES + GROWTH_BYTES_MAX)
        modest = self.channel(self.follower, hello(self.follower.id, 9, 12345))
        modest.send_raw(head + b"\xff" * (5 << 20))
        modest.send_raw(b"\xff" * (3 << 20))
        self.assert_refused(self.follower, "UNREADABLE", modest.address)

    def test_refused_caller_with_a_closed_window(self):
        """The server cannot send the refusal, but must still close the connection."""
        call = self.call(self.follower)
        self.addCleanup(call.socket.close)
        no_room = struct.pack(">HI", http2.INITIAL_WINDOW_SIZE, 0)
        call.socket.sendall(http2.frame(http2.SETTINGS, 0, 0, no_room))
        call.send(field(hello(self.follower.id + 1, 9, 12345)))
        self.assert_refused(self.follower, "WRONG_SERVER", call.address)
        self.assertEqual(call.read_to_end(), b"")
        self.assertIsNone(call.read_frame(), "the connection is still open")

    def test_flood_of_calls_with_unread_responses(self):
        """One connection sends more calls than it may have."""
        before = self.follower.resident_bytes()
        call = self.call(self.follower)
        self.addCleanup(call.socket.close)
        call.socket.settimeout(2)
        sent, stream = 0, 3
        with contextlib.suppress(ConnectionError, TimeoutError):
            while sent < 256 << 20:
                calls = b"".join(http2.frame(http2.HEADERS, http2.END_HEADERS, number,
                                             http2.headers(CHANNEL))
                                 for number in range(stream, stream + 2000, 2))
                call.socket.sendall(calls)
                sent, stream = sent + len(calls), stream + 2000
        self.assertLess(self.follower.resident_bytes() - before, GROWTH_BYTES_MAX)

    def assert_floods(self, flood, payload, bytes_max):
        flood.socket.settimeout(2)
        before = self.follower.resident_bytes()
        sent, until = 0, time.monotonic() + 10
        with contextlib.suppress(ConnectionError, TimeoutError):
            while time.monotonic() < until and sent < 1 << 30:
                flood.send_raw(payload)
                sent += len(payload)
        self.assertGreater(sent, 1 << 20)
        self.assertLess(self.follower.resident_bytes() - before, bytes_max, f"{sent} bytes sent")
        self.assert_writes(self.follower)

    def test_server_of_another_ensemble_at_a_members_address(self):
        """Both log it: the called server each time, the caller only once."""
        third = self.ensemble_in("third", 2)
        for server in third.servers.values():
            server.stop()
        here = self.ensemble_in("here", 2)
        first, second = here.servers[1], here.servers[2]
        second.stop()
        second.data_dir.rename(second.folder / "its-own")
        third.servers[2].data_dir.rename(second.data_dir)
        second.flags = [flag for flag in second.flags if "--cluster-id" not in flag]
        second.spawn()
        called = "refused a server reason=WRONG_CLUSTER"
        caller = "server 2 refuses this one: WRONG_CLUSTER"
        harness.wait_until(lambda: second.log_path.read_text().count(called) > 1, called)
        self.assertEqual(first.log_path.read_text().count(caller), 1)


if __name__ == "__main__":
    harness.main()
