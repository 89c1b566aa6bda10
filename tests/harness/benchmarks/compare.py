"""Pando, ZooKeeper and etcd side by side (ten minutes).

Starts servers of each, and puts each load of plan.py on them by turns with `pando bench`, three
times, so that whatever the machine does besides hits everybody. Needs Java, Maven and Go:
ZooKeeper's jars come from Maven Central, and etcd is built from its module.
"""

import concurrent.futures
import contextlib

from . import plan, systems

SYSTEMS = (systems.Pando, systems.ZooKeeper, systems.Etcd)
LAG_INTERVAL_S = 1.1  # not a multiple of the store's own interval


def add_options(parser):
    parser.add_argument("--quick", action="store_true", help="seconds instead of tens of seconds")
    parser.add_argument("--duration", help=f"of each run (default {plan.FULL.duration})")
    parser.add_argument("--repeat", type=int, default=3, help="rounds (default 3)")
    parser.add_argument("--only", nargs="+", default=[], metavar="WORD",
                        help="measurements whose names have one of these in them")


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
    if half:
        rate = report["operations_per_second"]
        results.add(measurement.name, {"store's lag in the first half s": max(lags[:half]) / rate,
                                       "store's lag in the second half s": max(lags[half:]) / rate},
                    contender.name)


def run(options, results):
    measurements = [measurement for measurement in plan.MEASUREMENTS
                    if not options.only or any(word in measurement.name for word in options.only)]
    if not measurements:
        raise SystemExit(f"no measurement has any of {options.only} in its name")
    times = plan.QUICK if options.quick else plan.FULL
    times = times._replace(duration=options.duration or times.duration)
    for count in dict.fromkeys(measurement.servers for measurement in measurements):
        own = [measurement for measurement in measurements if measurement.servers == count]
        contenders = [one for one in plan.CONTENDERS if any(one.takes(load) for load in own)]
        with contextlib.ExitStack() as stack:
            running = {kind.name: stack.enter_context(systems.running(kind, count=count))
                       for kind in SYSTEMS if any(one.system == kind.name for one in contenders)}
            for one in {one.system: one for one in contenders}.values():
                systems.load(running[one.system], one.protocol, "set",
                             *plan.prepare_flags(one, times))
            if "ZooKeeper" in running and count > 1:
                for load in plan.JVM_WARM_UP:
                    systems.load(running["ZooKeeper"], "zookeeper", load.workload,
                                 *load.load_flags(), "--duration", times.jvm_load)
            for measurement in own:
                for one in contenders * options.repeat:
                    if one.takes(measurement):
                        play(running[one.system], one, measurement, times, results)
