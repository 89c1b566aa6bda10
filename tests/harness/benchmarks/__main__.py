"""Measures real servers on this machine. Nothing else should run meanwhile.

A suite prints its medians, with the lowest and highest value in brackets. Besides those below,
`scripts/bench micro [FILTER]` runs the *_bench programs of the modules, `scripts/bench convert`
times the conversion of ZooKeeper's files, and `scripts/bench takeover` the clients' wait in a move.
`scripts/bench bounds [SUBJECT…]` checks the bounds on time of the end-to-end tests.
`scripts/bench unit-bounds` and `client-bounds [LANGUAGE…]` check those of the other tests.
PANDO_BIN names other programs than build/release/bin.
"""

import argparse
import datetime
import signal
import sys

from ..system import BIN
from . import (catchup, ceiling, clients, compare, disk_bytes, failover, floor, growth, heap,
               herd, isolation, large_tree, large_values, latency, long_requests, page, results,
               server, systems, unary, watchers)

SUITES = {"compare": compare, "clients": clients, "ceiling": ceiling, "heap": heap,
          "growth": growth, "large-tree": large_tree, "large-values": large_values,
          "herd": herd, "server": server, "unary": unary, "disk-bytes": disk_bytes,
          "failover": failover, "catchup": catchup, "long-requests": long_requests,
          "latency": latency, "floor": floor, "watchers": watchers, "isolation": isolation}


def parse(arguments):
    layout = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser("scripts/bench", description=__doc__, formatter_class=layout)
    suites = parser.add_subparsers(dest="suite", metavar="SUITE", required=True)
    suites.add_parser("page", help="Makes the tables and plots in docs from docs/benchmarks.csv.")
    for name, suite in SUITES.items():
        own = suites.add_parser(name, help=suite.__doc__.splitlines()[0], description=suite.__doc__,
                                formatter_class=layout, allow_abbrev=False)
        own.add_argument("--save", action="store_true",
                         help="replace the suite's rows in docs/benchmarks.csv, and make the pages")
        suite.add_options(own)
    options = parser.parse_args(arguments)
    for name in ("repeat", "seconds"):
        if not getattr(options, name, 1) > 0:
            parser.error(f"--{name} must be above 0")
    if getattr(options, "save", False):
        defaults = vars(parser.parse_args([options.suite, "--save"]))
        changed = {name for name, value in vars(options).items() if value != defaults[name]}
        for name in changed - set(getattr(SUITES[options.suite], "SELECTORS", ())):
            parser.error(f"--save does not take --{name.replace('_', '-')}: the pages describe "
                         "runs with the defaults")
        options.partial = bool(changed)
    return options


def main():
    options = parse(sys.argv[1:])
    # Python's default would end this process at once, and leave the servers running.
    for ending in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(ending, lambda number, _: sys.exit(128 + number))
    if options.suite != "page":
        for program in (BIN / "pandod", BIN / "pando"):
            if not program.is_file():
                sys.exit(f"bench: {program} does not exist: run `make release`, or set PANDO_BIN")
        suite, measured = SUITES[options.suite], results.Results(options.suite)
        try:
            suite.run(options, measured)
        finally:
            print(results.table(measured.rows()))
        if not options.save:
            return
        rows = measured.rows()
        versions = (kind.version() for kind in getattr(suite, "SYSTEMS", (systems.Pando,))
                    if not options.partial or any(row.who.startswith(kind.name) for row in rows))
        setup = "; ".join([str(datetime.date.today()), *versions, systems.machine()])
        (results.update if options.partial else results.replace)(options.suite, rows, setup)
    from . import plots  # needs matplotlib, which scripts/bench installs only for this
    saved = results.Saved(results.read())
    page.write(saved)
    plots.write(saved)


if __name__ == "__main__":
    main()
