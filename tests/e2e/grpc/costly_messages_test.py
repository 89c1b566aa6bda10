"""No request that is small on the wire and large in memory ends a server under `ulimit -d`.

The gRPC messages are built from the .proto files, so a new rpc or a new list is tested at once. For
each list that a request can have, and for unknown fields, many clients send the longest one that
the server accepts. SEEDS is a list such as "1,2,3". A seed chooses the content of the elements.
"""

import concurrent.futures
import contextlib
import itertools
import os
import random
import re
import resource
import struct
import zlib

import harness
from harness import api, http2, protobuf
from harness import zookeeper_client as zk
from harness.shared_server import ADMINISTRATORS, SUPER

SEEDS = [int(seed) for seed in os.environ.get("SEEDS", "1").split(",")]
MIB = 1 << 20
DATA_LIMIT = 1024 * MIB
# The server's tree is empty, and it has to keep half of its memory for a tree and a copy of it.
PEAK_MAX = DATA_LIMIT // 2
MESSAGE_BYTES = 4 * MIB - 1_000
CLIENTS = 40
UNKNOWN_FIELD = protobuf.field(b"", 15)
REFUSED_FOR_SIZE = re.compile(rb"split it|at most|over the limit")
SET_WATCHES = 101
ALL_PERMISSIONS = 31


def lists_in(message):
    """Yields each repeated field at any depth, as the (message, field) pairs that lead to it."""
    for name, (_, kind, repeated) in api.MESSAGES[message].items():
        if repeated:
            yield [(message, name)]
        if kind in api.MESSAGES:
            yield from ([(message, name), *rest] for rest in lists_in(kind))


def plausible_value(name, kind, rng):
    if kind in api.MESSAGES:
        return plausible_fields(kind, rng)
    if kind in api.ENUMS:
        return rng.choice(list(api.ENUMS[kind])[1:])
    text = {"scheme": "world", "id": "anyone"}.get(name, "/n")
    return {"string": text, "bytes": b""}.get(kind, ALL_PERMISSIONS)


def plausible_fields(message, rng, without=None):
    """Returns few fields that make a valid message of most types."""
    fields = {name: kind for name, (_, kind, _) in api.MESSAGES[message].items()}
    if message.endswith("Operation") and "path" not in fields:
        names = [] if without else [rng.choice([n for n in fields if fields[n] in api.MESSAGES])]
    else:
        names = [name for name in fields if name != without and (
            name in ("path", "scheme", "id", "identity", "permissions", "watch_id", "targets") or
            fields[name] in ("WatchKind", "CompareSubject", "CompareRelation"))]
    values = {name: plausible_value(name, fields[name], rng) for name in names}
    return {name: [value] if api.MESSAGES[message][name][2] else value
            for name, value in values.items()}


def builders_of(request, rng):
    """Yields (description, element, wrap). `wrap` makes a request of any number of elements."""
    yield "unknown fields", UNKNOWN_FIELD, lambda elements: elements
    for route in lists_in(request):
        beside = [api.encode(message, plausible_fields(message, rng, without=name))
                  for message, name in route]

        def wrap(elements, route=route, beside=beside):
            encoded = beside[-1] + elements
            for (message, name), others in zip(route[-2::-1], beside[-2::-1], strict=True):
                encoded = others + protobuf.field(encoded, api.MESSAGES[message][name][0])
            return encoded

        message, name = route[-1]
        kind = api.MESSAGES[message][name][1]
        values = [plausible_value(name, kind, rng), *([{}] if kind in api.MESSAGES else [])]
        for value in values:
            yield (f"{'.'.join(name for _, name in route)} of {value}",
                   api.encode(message, {name: [value]}), wrap)


def first_answer(call):
    """Returns the headers and the first data that the call gets."""
    while (frame := call.read_frame()) is not None:
        kind, flags, stream, payload = frame
        if stream == 1 and (kind in (http2.DATA, http2.RST_STREAM) or
                            kind == http2.HEADERS and flags & http2.END_STREAM):
            return call.header_blocks + payload
    raise ConnectionResetError("the server has closed the connection")


class CostlyMessages(harness.TestCase):
    def setUp(self):
        super().setUp()
        if harness.SANITIZED:
            self.skipTest("a sanitizer cannot run under a limit on memory")
        # The callers are not administrators, so that their calls do nothing to the ensemble.
        self.pandod = self.server(*ADMINISTRATORS).start(
            preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_DATA, (DATA_LIMIT, DATA_LIMIT)))
        self.caller = api.Caller(self.pandod.ports[0])
        self.caller.ask("TreeService/Create", path="/n")

    def held(self, *uses):
        self.assertIsNone(self.pandod.process.poll(), self.pandod.log())
        metrics = self.pandod.metrics()
        return sum(metrics.get(f'pando_client_memory_bytes{{use="{use}"}}', 0) for use in uses)

    def check_survival(self, what):
        harness.wait_until(lambda: self.held("frames", "requests", "parts", "replies") == 0,
                           f"an empty account after {what}")
        harness.wait_until(
            lambda: self.caller.call("TreeService/Create", path="/n", if_not_exists=True).reason
            == "OK", f"a write after {what}")
        peak = harness.resident_bytes(self.pandod.process.pid, "VmHWM")
        self.assertLess(peak, PEAK_MAX, f"the peak is {peak // MIB} MiB after {what}")

    def start_call(self, method, compressed):
        call = http2.Call(self.caller.port, f"/pando.v1.{method}",
                          metadata={"grpc-encoding": "deflate"})
        call.send_raw(http2.message(compressed, compressed=True))
        call.half_close()
        return call

    def longest_accepted(self, method, element, wrap):
        """Returns the compressed message. Compression lets all clients send it at one moment."""
        count = MESSAGE_BYTES // len(element)
        while True:
            compressed = zlib.compress(wrap(element * count), 1)
            with self.start_call(method, compressed) as call:
                if not REFUSED_FOR_SIZE.search(first_answer(call)):
                    return compressed
            count = count * 2 // 3

    def flood(self, method):
        for seed in SEEDS:
            rng = random.Random(f"{seed} {method}")
            for what, element, wrap in builders_of(api.RPCS[method][0], rng):
                compressed = self.longest_accepted(method, element, wrap)
                with contextlib.ExitStack() as stack:
                    calls = [stack.enter_context(self.start_call(method, compressed))
                             for _ in range(CLIENTS)]
                    # Most calls are given up while they wait, which must free their memory too.
                    for call in calls[:2]:
                        first_answer(call)
                self.check_survival(f"{method} with {what}, seed {seed}")

    def test_every_rpc(self):
        for method in api.RPCS:
            self.flood(method)

    def test_the_largest_transactions_succeed_in_turn(self):
        checks = api.encode("TransactRequest", {"then_operations": [{"check": {"path": "/n"}}]})
        transaction = checks * 131_072
        in_pipeline = protobuf.field(protobuf.field(transaction, 9), 2)
        with contextlib.ExitStack() as stack:
            calls = [stack.enter_context(self.start_call("TreeService/Pipeline",
                                                         zlib.compress(in_pipeline)))
                     for _ in range(6)]
            for call in calls:
                call.open_window()
            for call in calls:
                self.assertGreater(len(call.read_to_end()), 2 * 131_072)
        with self.start_call("TreeService/Transact", zlib.compress(transaction)) as call:
            call.open_window()
            self.assertGreater(len(call.read_to_end()), 2 * 131_072)
        self.check_survival("the largest transactions")

    def test_the_longest_missing_parents_and_their_deletion(self):
        def creates(top, count):
            return [{"create": {"path": f"/{top}/{number}" + "n" * 3_400 + "/a" * 253,
                                "create_parents": True}} for number in range(count)]

        def transact(top, count):
            return self.caller.call("TreeService/Transact", then_operations=creates(top, count))

        most = 39
        while transact("probe", most).reason == "TOO_LARGE":
            most -= 1
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            outcomes = pool.map(transact, [f"all/{number}" for number in range(12)], [most] * 12)
        self.assertLessEqual({outcome.reason for outcome in outcomes}, {"OK", "OVERLOADED"})
        self.check_survival("many missing parents")
        self.pandod.pando("rm", "-r", "--no-undo", "--timeout=60s", "/all/0", "-f")
        self.check_survival("their deletion")

    def test_very_long_paths_fill_the_tree_before_they_fill_the_memory(self):
        numbers = itertools.count()
        harness.wait_until(lambda: self.caller.call(
            "TreeService/Create", path=f"/{next(numbers)}" + "x" * 32_000 + "/a" * 250,
            create_parents=True).reason == "QUOTA_EXCEEDED", "a full tree")
        self.pandod.pando(f"--auth=digest:{SUPER}", "snapshot", "save", self.folder / "backup")
        self.check_survival("very long paths")

    def test_zookeeper_requests_whose_replies_nobody_reads(self):
        def multi(opcode, record):
            part = struct.pack(">i?i", opcode, False, -1) + record
            return part * (MIB // len(part)) + struct.pack(">i?i", -1, True, -1)

        def vector(element):
            return struct.pack(">i", MIB // len(element)) + element * (MIB // len(element))

        node, any_version, nothing = zk.text("/n"), struct.pack(">i", -1), struct.pack(">i", 0)
        requests = {
            "checks": (zk.MULTI, multi(zk.CHECK, node + any_version)),
            "sets": (zk.MULTI, multi(zk.SET_DATA, node + zk.text("") + any_version)),
            "reads": (zk.MULTI_READ, multi(zk.GET_DATA, node + b"\0")),
            "watches": (SET_WATCHES, bytes(8) + vector(zk.text("")) + nothing + nothing),
            "entries of an ACL": (zk.CREATE, node + zk.text("") + vector(bytes(12)) + nothing)}
        for what, request in requests.items():
            with contextlib.ExitStack() as stack:
                clients = [stack.enter_context(contextlib.closing(zk.Client(self.pandod)))
                           for _ in range(CLIENTS)]
                for client in clients:
                    client.connect()
                for client in clients:
                    client.ask(*request)
                self.assertIsNotNone(clients[0].read(), what)
                # A client that closes its connection frees the memory for the next one.
            self.check_survival(f"ZooKeeper requests with {what}")


if __name__ == "__main__":
    harness.main()
