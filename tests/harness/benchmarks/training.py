"""The loads from whose profile scripts/optimize has the compiler optimize the server."""

from . import plan, secured, systems

LOADS = (*plan.GROUPS["basic"], plan.CLICKHOUSE,
         *(one for one in plan.MEASUREMENTS
           if one.workload in ("multi", "session", "lock", "create")),
         plan.Measurement("watch", "watch", 100, 1))
TIMES = plan.Times("0s", "400ms", start="100ms")


def train(kind: type, loads: tuple[plan.Measurement, ...], *flags: str) -> None:
    with systems.running(kind) as system:
        systems.load(system, "pipeline", "set", *plan.prepare_flags(plan.CONTENDERS[0], TIMES),
                     *flags)
        for load in loads:
            for protocol in plan.WITHOUT_ETCD:
                systems.load(system, protocol, load.workload, *load.flags_for(TIMES))
        # A server writes its profile only if it is not killed.
        for server in system.servers.values():
            server.stop()


if __name__ == "__main__":
    train(systems.Pando, LOADS)
    train(secured.Pando, plan.WITH_ACLS, "--creator-acl")
