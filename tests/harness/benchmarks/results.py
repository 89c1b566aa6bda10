"""What the suites measure, and docs/benchmarks.csv, which holds the figures that the docs show."""

import csv
import statistics
import sys
from typing import NamedTuple

from ..system import ROOT

FILE = ROOT / "docs" / "benchmarks.csv"

RATE, EVENTS, P50, P99 = "operations/s", "events/s", "p50 ms", "p99 ms"
ALL_BACK = "s until all have their sessions"
BASELINE = "ZooKeeper"  # the pages show rates as multiples of its rate
# The name of each figure that is taken from a report of `pando bench`: its field, and its unit.
REPORTED = {
    RATE: ("operations_per_second", 1),
    P50: ("operation_p50_ms", 1),
    P99: ("operation_p99_ms", 1),
    EVENTS: ("events_per_second", 1),
    "event p50 ms": ("event_p50_ms", 1),
    "event p99 ms": ("event_p99_ms", 1),
    "servers' CPU us": ("servers_cpu_us_per_operation", 1),
    "load's CPU us": ("client_cpu_us_per_operation", 1),
    "servers' memory MiB": ("servers_resident_bytes", 1 << 20),
}


class Row(NamedTuple):
    suite: str
    what: str
    who: str
    figure: str  # with its unit
    median: float
    lowest: float
    highest: float


def baseline_of(figure):
    return f"{BASELINE}'s {figure} in the same run"


def number(value):
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def cell(row):
    spread = f" [{number(row.lowest)} to {number(row.highest)}]" if row.lowest < row.highest else ""
    return number(row.median) + spread


def markdown(headings, lines):
    rows = ["| " + " | ".join(line) + " |" for line in (headings, *lines)]
    return "\n".join([rows[0], "|---" * len(headings) + "|", *rows[1:]])


def table(rows):
    return markdown(("what", "who", "figure", "measured"),
                    ((row.what, row.who, row.figure, cell(row)) for row in rows))


class Results:
    """The values of one run of a suite."""

    def __init__(self, suite):
        self.suite = suite
        self.values = {}

    def add(self, what, figures, who="Pando"):
        """`figures`: {name: value}."""
        for figure, value in figures.items():
            self.values.setdefault((what, who, figure), []).append(value)
        shown = ", ".join(f"{number(value)} {figure}" for figure, value in figures.items())
        print(f"{who}: {what}: {shown}", file=sys.stderr, flush=True)

    def add_report(self, what, report, who="Pando"):
        self.add(what, {figure: report[field] / unit
                        for figure, (field, unit) in REPORTED.items() if field in report}, who)

    def rows(self):
        return [Row(self.suite, *key, statistics.median(values), min(values), max(values))
                for key, values in self.values.items()]


class Saved:
    """Finds the rows of the file. Asking for one that it lacks is a KeyError."""

    def __init__(self, rows):
        self.rows = {row[:4]: row for row in rows}

    def row(self, suite, what, who, figure):
        return self.rows[suite, what, who, figure]

    def median(self, *key):
        """None if it was not measured."""
        return self.rows[key].median if key in self.rows else None

    def multiple(self, suite, what, who, figure):
        """The median as a multiple of BASELINE's in the same run; None if one was not measured."""
        own = self.median(suite, what, who, figure)
        base = (self.median(suite, what, who, baseline_of(figure))
                or self.median(suite, what, BASELINE, figure))
        return own / base if own and base else None

    def of(self, suite):
        return [row for row in self.rows.values() if row.suite == suite]


def lines_of(path):
    with open(path, newline="", encoding="utf-8-sig") as file:
        return [line for line in csv.reader(file) if line][1:]


def read(path=FILE):
    return [Row(*line[:4], *map(float, line[4:7])) for line in lines_of(path) if line[1] != "setup"]


def lines_for(rows, note=""):
    return [[*row[:4], *(number(value).replace(",", "") for value in row[4:]), note]
            for row in rows]


def write(suite, own, path):
    lines = [line for line in lines_of(path) if line[0] != suite] + own
    with open(path, "w", newline="", encoding="utf-8") as file:
        csv.writer(file, lineterminator="\n").writerows(
            [[*Row._fields, "note"], *sorted(lines, key=lambda line: line[0])])


def replace(suite, rows, setup, path=FILE):
    """`setup`, the date, the versions and the machine, goes into a row before the others."""
    write(suite, [[suite, "setup", "", "", "", "", "", setup], *lines_for(rows)], path)


def update(suite, rows, setup, path=FILE):
    """Like replace, but keeps the figures of all loads and systems that `rows` does not have.

    The new rows have the name of their run as their note, and its setup row has it as `who`. A
    system whose rate stays while BASELINE's is replaced gets a copy of BASELINE's old rate."""
    old = [line for line in lines_of(path) if line[0] == suite]
    setups = [line for line in old if line[1] == "setup"]
    measured = {(row.what, row.who) for row in rows}
    kept = [line for line in old if line[1] != "setup" and (line[1], line[2]) not in measured]
    replaced = {(line[1], line[3]): line[4:] for line in old if line[2] == BASELINE
                and line[3] in (RATE, EVENTS) and (line[1], BASELINE) in measured}
    known = {tuple(line[1:4]) for line in kept}
    kept += [[suite, what, who, baseline_of(figure), *replaced[what, figure]]
             for _, what, who, figure, *_ in kept
             if (what, figure) in replaced and (what, who, baseline_of(figure)) not in known]
    run = f"run {1 + max((int(line[2].removeprefix('run ') or 1) for line in setups), default=0)}"
    runs = {line[7] for line in kept}
    write(suite, [*(line for line in setups if line[2] in runs), *kept,
                  [suite, "setup", run, "", "", "", "", setup], *lines_for(rows, run)], path)
