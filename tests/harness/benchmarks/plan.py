"""What is measured: who is compared, under which loads, for how long."""

from typing import NamedTuple

SERVERS = 3
NODES = 10_000
DATA_BYTES = 100


class Contender(NamedTuple):
    name: str
    system: str    # whose servers
    protocol: str  # of `pando bench`

    def takes(self, measurement):
        return self.protocol in measurement.protocols


CONTENDERS = (
    Contender("Pando, Pipeline", "Pando", "pipeline"),
    Contender("Pando, unary", "Pando", "unary"),
    Contender("Pando, ZooKeeper port", "Pando", "zookeeper"),
    Contender("ZooKeeper", "ZooKeeper", "zookeeper"),
    Contender("etcd", "etcd", "etcd"),
)
ALL = ("pipeline", "unary", "zookeeper", "etcd")
GRPC = ("pipeline", "unary", "etcd")
WITHOUT_ETCD = ("pipeline", "unary", "zookeeper")


class Times(NamedTuple):
    warmup: str
    duration: str
    # Sets before anything is measured. The JVM needs longer, to compile its hot paths.
    start: str = "2s"
    jvm_start: str = "40s"
    jvm_load: str = "8s"  # then of each of JVM_WARM_UP


QUICK = Times("300ms", "600ms", start="1s", jvm_start="5s", jvm_load="1s")
FULL = Times("300ms", "1500ms")
GROWTH = Times("1s", "3s")
# With a --duration that includes snapshots and compactions, this also reports the store's lag.
SUSTAINED = "set, 30 x 16"
ON_PREPARED_NODES = ("set", "get", "list", "multi")


class Measurement(NamedTuple):
    name: str
    workload: str
    connections: int
    outstanding: int
    flags: tuple = ()
    protocols: tuple = ALL
    skip: int = 0  # so many of the endpoints, of which the first is the leader's
    servers: int = SERVERS
    tls: bool = False  # on servers of their own, with client certificates and ACLs
    warms_jvm: bool = False  # it uses code of ZooKeeper that JVM_WARM_UP does not reach

    def flags_for(self, times):
        return (*self.load_flags(), "--warmup", times.warmup, "--duration", times.duration)

    def load_flags(self):
        """What they say of the load; the same for all."""
        return ("--connections", self.connections, "--outstanding", self.outstanding,
                *(("--nodes", NODES, "--prepared") if self.workload in ON_PREPARED_NODES else ()),
                *self.flags)


def prepare_flags(contender, times):
    """Of a set that makes all nodes first."""
    return ("--nodes", NODES, "--data-bytes", DATA_BYTES, "--connections", 30, "--warmup", "0s",
            "--duration", times.jvm_start if contender.system == "ZooKeeper" else times.start)


def sweep(workload):
    """The points of a plot, from a load that is idle to one that is all it takes."""
    return tuple(Measurement(f"{workload}, 30 x {outstanding}", workload, 30, outstanding)
                 for outstanding in (1, 16, 64))


JVM_WARM_UP = (sweep("get")[1], sweep("set")[0])
LIST = Measurement("list of 100 names, 30 x 1", "list", 30, 1, protocols=WITHOUT_ETCD,
                   warms_jvm=True)
WITH_ACLS = tuple(one._replace(name=f"TLS with ACLs: {one.name}", protocols=WITHOUT_ETCD, tls=True)
                  for workload in ("set", "get") for one in sweep(workload)[:2])
CLICKHOUSE = Measurement("ClickHouse's inserts, 30 x 1", "clickhouse", 30, 1,
                         protocols=WITHOUT_ETCD, warms_jvm=True)
# Unary clients would resume their sessions by the same call as those with a Pipeline.
RECONNECT = Measurement("10,000 TLS clients reconnect", "reconnect", 10_000, 1, ("--timeout", "2m"),
                        protocols=("pipeline", "zookeeper"), tls=True)
PRODUCTION = (*WITH_ACLS, CLICKHOUSE, RECONNECT)
# Names that --only takes for several measurements.
GROUPS = {"basic": (*sweep("set")[:2], *sweep("get")[:2], LIST), "production": PRODUCTION}
MEASUREMENTS = (
    *sweep("set"),
    *sweep("get"),
    Measurement("get, linearizable, 30 x 16", "get", 30, 16, ("--linearizable",), protocols=GRPC),
    LIST,
    Measurement("list of 100 names, 30 x 4", "list", 30, 4),
    Measurement("multi of 10 sets, 30 x 4", "multi", 30, 4),
    Measurement("session with an ephemeral node, 30 x 1", "session", 30, 1),
    Measurement("lock, 10 contenders", "lock", 10, 1),
    Measurement("watch, 1,000 connections", "watch", 1_000, 1),
    Measurement("watch, 1,000 watches on 20 connections", "watch", 20, 1, ("--watches", 1_000),
                protocols=("pipeline", "etcd")),
    Measurement("set, one client at the leader", "set", 1, 1),
    Measurement("set, one client at a follower", "set", 1, 1, skip=1),
    Measurement("get, one client", "get", 1, 1),
    # Last on these servers, because their nodes stay.
    CLICKHOUSE,
    Measurement("create, 30 x 16", "create", 30, 16),
    Measurement("one server alone: set, 30 x 16", "set", 30, 16, servers=1),
    *WITH_ACLS,
    RECONNECT,
)
