"""One server with a million nodes: memory, restart, reads, writes, snapshots (five minutes)."""

import time

import harness

from . import systems
from .results import P99, RATE

NODE_BYTES = 100
SETTLE_S = 5
OUTSTANDING = ("--outstanding", 2048)
FILL = (*OUTSTANDING, "--warmup", "0s", "--duration", "1h")
ALL_IT_TAKES = (*OUTSTANDING, "--prepared")


def add_options(parser):
    parser.add_argument("--nodes", type=int, default=1_000_000)
    parser.add_argument("--repeat", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=60, help="of the writes (default 60)")


class Bench:
    """Each step yields what it has measured, and its figures."""

    def __init__(self, server, options):
        self.server = server
        self.nodes = options.nodes
        self.repeat = options.repeat
        self.seconds = options.seconds

    def load(self, workload, *flags):
        return harness.bench(self.server.endpoint, workload, "--root", "/bench", "--nodes",
                             self.nodes, "--data-bytes", NODE_BYTES, "--connections", 4, *flags)

    def lag(self):
        return self.server.metrics()["pando_store_lag_revisions"]

    def memory(self):
        return {"B a node": self.server.resident_bytes() / self.nodes}

    def restart(self, *flags, stop=harness.Server.stop):
        """Returns the seconds that the start took."""
        stop(self.server)
        began = time.monotonic()
        self.server.start(*flags)
        return time.monotonic() - began

    def fill(self):
        yield "create all nodes", {RATE: self.load("create", *FILL)["operations_per_second"]}
        harness.wait_until(lambda: self.lag() == 0, "stored")

    def restarts(self):
        for _ in range(self.repeat):
            yield "restart", {"s": self.restart()}
        yield "memory after a restart", self.memory()

    def reads(self):
        for _ in range(self.repeat):
            yield "get", {RATE: self.load("get", *ALL_IT_TAKES)["operations_per_second"]}

    def writes(self):
        report = self.load("set", *ALL_IT_TAKES, "--duration", f"{self.seconds}s")
        rate = report["operations_per_second"]
        yield "set", {RATE: rate, "operations in the lowest second": report["lowest_second"],
                      "store's lag s": self.lag() / rate}
        harness.wait_until(lambda: self.lag() == 0, "stored")
        time.sleep(SETTLE_S)
        yield "memory after the sets", self.memory()

    def snapshots(self):
        """The p99 of paced writes, quiet and while snapshots are taken one after the other."""
        paced = ("--prepared", "--duration", f"{self.seconds * 250}ms", "--rate", 1000)
        for _ in range(self.repeat):
            yield "1,000 sets/s", {P99: self.load("set", *paced)["operation_p99_ms"]}
            self.restart("--snapshot-interval=1s")
            taken = self.server.metrics()["pando_store_snapshots_total"]
            busy = self.load("set", *paced)["operation_p99_ms"]
            assert self.server.metrics()["pando_store_snapshots_total"] > taken
            yield "1,000 sets/s during snapshots", {P99: busy}
            self.restart()

    def recovery(self):
        """What a restart after kill -9 takes more, by what was not stored."""
        for duration in ("100ms", "2s"):
            self.restart("--store-interval=1m")
            wrote = self.load("set", *ALL_IT_TAKES, "--warmup", "0s", "--duration", duration)
            yield f"restart after kill -9 with {duration} of sets only in the log", {
                "sets": wrote["operations"], "s": self.restart(stop=harness.Server.kill)}


def run(options, results):
    with systems.running(systems.Pando, count=1) as system:
        bench = Bench(system.ensemble.servers[1], options)
        for step in (bench.fill, bench.restarts, bench.reads, bench.writes, bench.snapshots,
                     bench.recovery):
            for what, figures in step():
                results.add(what, figures)
