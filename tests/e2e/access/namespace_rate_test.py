"""A namespace over its rate is slowed on both ports and all servers together, and no other is."""

import contextlib
import json
import time

import harness
from harness import zookeeper_client as zk

RATE = 100


class Rate(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.ensemble = harness.Ensemble(self.folder)
        self.addCleanup(self.ensemble.close)
        self.ensemble.start()
        for path, *limits in (("/slow", f"--writes-per-second={RATE}"), ("/other",)):
            self.ensemble.pando("namespace", "create", path, *limits)
            self.ensemble.pando("namespace", "grant", path, "ip:127.0.0.1", "write")

    def client(self, server):
        client = self.enterContext(contextlib.closing(zk.Client(server)))
        client.connect()
        client.call(zk.SYNC, zk.text("/"))
        return client

    def version(self):
        done = self.ensemble.pando("--linearizable", "stat", "/slow", "-o", "json")
        return json.loads(done.stdout)["stat"]["version"]

    def test_writes_wait_in_their_order_until_the_rate_is_lifted(self):
        began = time.monotonic()
        clients = [self.client(server) for server in self.ensemble.servers.values()]
        count = 100 * RATE // len(clients)
        write = zk.text("/slow") + zk.text("x") + b"\xff\xff\xff\xff"
        sent = [[client.ask(zk.SET_DATA, write) for _ in range(count)] for client in clients]
        # Beyond what the servers can admit before they learn of each other's writes.
        burst = RATE * len(clients)
        harness.wait_until(lambda: self.version() > burst + RATE // 2, "writes at the rate")

        self.client(self.ensemble.servers[1]).set("/other", b"through ZooKeeper's protocol")
        self.ensemble.pando("set", "/other", "through gRPC")
        self.assertLessEqual(self.version(), burst + RATE * (time.monotonic() - began))
        self.assertLess(self.version(), count * len(clients))

        self.ensemble.pando("namespace", "set", "/slow", "--writes-per-second=0")
        for client, xids in zip(clients, sent, strict=True):
            versions = [zk.STAT.unpack(client.answer(xid))[4] for xid in xids]
            self.assertEqual(versions, sorted(versions))
        self.assertEqual(self.version(), count * len(clients))

    def test_grpc_writes_keep_to_the_rate(self):
        endpoints = self.ensemble.environment()["PANDO_ENDPOINTS"]
        for protocol in ("pipeline", "unary"):
            began, before = time.monotonic(), self.written()
            harness.bench(endpoints, "set", "--protocol", protocol, "--root", "/slow", "--nodes", 1,
                          "--connections", 6, "--warmup", "0s", "--duration", "1s")
            self.assertLessEqual(self.written() - before, RATE * (3 + time.monotonic() - began))
        harness.wait_until(self.throttled, "the metric of writes that waited")

    def written(self):
        done = self.ensemble.pando("--linearizable", "history", "-r", "/slow", "-o", "raw")
        return len(done.stdout.splitlines())

    def throttled(self):
        name = 'pando_namespace_throttled_requests_total{path="/slow"}'
        return any(server.metrics().get(name) for server in self.ensemble.servers.values())


if __name__ == "__main__":
    harness.main()
