"""Pando, ZooKeeper and etcd side by side (half an hour).

Starts servers of each, and puts each load of plan.py on them by turns with `pando bench`, three
times, so that whatever the machine does besides hits everybody. Needs Java, Maven and Go:
ZooKeeper's jars come from Maven Central, and etcd is built from its module.

With --only or --systems, --save replaces what was measured and keeps all other rows.
"""

import concurrent.futures
import contextlib

from . import plan, secured, systems
from .results import ALL_BACK, BASELINE

SYSTEMS = (systems.Pando, systems.ZooKeeper, systems.Etcd)
SECURED = (secured.Pando, secured.ZooKeeper)
SELECTORS = ("only", "systems")  # the options that --save allows
LAG_INTERVAL_S = 1.1  # not a multiple of the store's own interval


def add_options(parser):
    parser.add_argument("--quick", action="store_true", help="seconds instead of tens of seconds")
    parser.add_argument("--duration", help=f"of each run (default {plan.FULL.duration})")
    parser.add_argument("--repeat", type=int, default=3, help="rounds (default 3)")
    parser.add_argument("--only", nargs="+", default=[], metavar="WORD",
                        help="measurements whose names have one of these in them; `basic` is set, "
                             "get and list, and `production` is TLS, ClickHouse and reconnects")
    names = [kind.name for kind in SYSTEMS]
    parser.add_argument("--systems", nargs="+", default=names, choices=names, metavar="SYSTEM",
                        help=f"some of {', '.join(names)} (default: all)")


def selected(options):
    """The measurements that the options ask for, each with its contenders."""
    def matches(word, measurement):
        return measurement in plan.GROUPS[word] if word in plan.GROUPS else word in measurement.name

    for word in options.only:
        if not any(matches(word, measurement) for measurement in plan.MEASUREMENTS):
            raise SystemExit(f"no measurement has {word!r} in its name")
    chosen = {}
    for measurement in plan.MEASUREMENTS:
        if options.only and not any(matches(word, measurement) for word in options.only):
            continue
        everyone = [one for one in plan.CONTENDERS if one.takes(measurement)]
        contenders = [one for one in everyone if one.system in options.systems]
        # The figures of different runs can be compared only as multiples of ZooKeeper's.
        comparable = contenders == everyone or any(one.name == BASELINE for one in contenders)
        if contenders and (comparable or not options.save):
            chosen[measurement] = contenders
    if not chosen:
        raise SystemExit("these --systems take none of the measurements; with --save, they must "
                         f"include {BASELINE}")
    return chosen


def store_lags(system, run):
    """The most revisions that a server has not written to LevelDB, now and then during `run`."""
    while not concurrent.futures.wait([run], timeout=LAG_INTERVAL_S).done:
        yield max(server.metrics()["pando_store_lag_revisions"]
                  for server in system.servers.values())


def play(system, contender, measurement, times, results):
    watches_lag = measurement.name == plan.SUSTAINED and contender.system == "Pando"
    with concurrent.futures.ThreadPoolExecutor() as pool:
        run = pool.submit(systems.load, system, contender.protocol, measurement.workload,
                          *measurement.flags_for(times), skip=measurement.skip)
        lags = list(store_lags(system, run)) if watches_lag else []
    report, half = run.result(), len(lags) // 2
    results.add_report(measurement.name, report, contender.name)
    if measurement.workload == "reconnect":
        results.add(measurement.name, {ALL_BACK: report["seconds"],
                                       "failed attempts": report["failed_attempts"]},
                    contender.name)
    if half:
        rate = report["operations_per_second"]
        results.add(measurement.name, {"store's lag in the first half s": max(lags[:half]) / rate,
                                       "store's lag in the second half s": max(lags[half:]) / rate},
                    contender.name)


def prepare(system, contender, measurements, times):
    """Makes the nodes, and warms the servers up."""
    systems.load(system, contender.protocol, "set", *plan.prepare_flags(contender, times),
                 *(("--creator-acl",) if measurements[0].tls else ()))
    if contender.system == "ZooKeeper" and measurements[0].servers > 1:
        for load in (*plan.JVM_WARM_UP, *(one for one in measurements if one.warms_jvm)):
            systems.load(system, "zookeeper", load.workload, *load.load_flags(),
                         "--duration", times.jvm_load)


def run(options, results):
    chosen = selected(options)
    times = plan.QUICK if options.quick else plan.FULL
    times = times._replace(duration=options.duration or times.duration)
    for count, tls in dict.fromkeys((one.servers, one.tls) for one in chosen):
        own = [one for one in chosen if (one.servers, one.tls) == (count, tls)]
        by_system = {one.system: one for measurement in own for one in chosen[measurement]}
        with contextlib.ExitStack() as stack:
            running = {kind.name: stack.enter_context(systems.running(kind, count=count))
                       for kind in (SECURED if tls else SYSTEMS) if kind.name in by_system}
            for name, contender in by_system.items():
                prepare(running[name], contender, own, times)
            for measurement in own:
                # One round of reconnects takes minutes, and so averages out the noise itself.
                rounds = 1 if measurement is plan.RECONNECT else options.repeat
                for one in chosen[measurement] * rounds:
                    play(running[one.system], one, measurement, times, results)
