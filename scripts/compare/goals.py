"""Pando's goals, as ratios to another figure of the same round; and the table that judges them."""

import statistics
from typing import NamedTuple

from . import plan

PORT, PIPELINE, UNARY = "Pando, ZooKeeper port", "Pando, Pipeline", "Pando, unary"


class Figure(NamedTuple):
    name: str
    field: str  # of the report
    more_is_better: bool


RATE = Figure("operations/s", "operations_per_second", True)
EVENTS = Figure("events/s", "events_per_second", True)
CPU = Figure("CPU", "servers_cpu_us_per_operation", False)
P50 = Figure("p50", "operation_p50_ms", False)
P99 = Figure("p99", "operation_p99_ms", False)


class Goal(NamedTuple):
    measurement: str
    figure: Figure
    ratio: float
    who: str = PORT
    against: str = plan.BASELINE
    against_measurement: str = ""  # if it is another one

    def ratios(self, results):
        """One for each round."""
        own = plan.values(results, self.measurement, self.who, self.figure.field)
        other = plan.values(results, self.against_measurement or self.measurement, self.against,
                            self.figure.field)
        return [a / b for a, b in zip(own, other) if b]

    def is_met(self, ratio):
        return ratio >= self.ratio if self.figure.more_is_better else ratio <= self.ratio


GOALS = (
    Goal(plan.SUSTAINED, RATE, 3),
    Goal(plan.SUSTAINED, CPU, 1 / 3),
    Goal("create, 30 x 16", RATE, 2.5),
    Goal("create, 30 x 16", CPU, 0.4),
    Goal("set, 30 x 1", RATE, 2),
    Goal("set, 30 x 1", P99, 0.5),
    Goal("get, 30 x 16", RATE, 3),
    Goal("set, 4 x 128", RATE, 5, PIPELINE),
    Goal("get, 30 x 16", CPU, 0.4, UNARY, "etcd"),
    Goal("get, linearizable, 30 x 16", CPU, 0.4, UNARY, "etcd"),
    Goal("one server alone: set, 30 x 16", RATE, 2),
    Goal("set, one client at the leader", P50, 0.65),
    Goal("set, one client at a follower", P50, 0.8),
    Goal("get, one client", P50, 0.8),
    Goal("watch, 1,000 connections", EVENTS, 2),
    Goal("watch, 1,000 connections", EVENTS, 5,
         against_measurement="watch, 1,000 connections, one-shot"),
    *(Goal("watch, 1,000 connections, 50 sets/s", P50, 1.2, who, who,
           "watch, 1 connection, 50 sets/s") for who in (PORT, PIPELINE)),
    Goal("watch, 1,000 watches on 20 connections", EVENTS, 2, PIPELINE, "etcd"),
    Goal("session with an ephemeral node, 30 x 1", RATE, 3),
)


def table(results):
    """A row for each goal that was measured. The median of the rounds decides."""
    rows = ["| what | who | figure | against | goal | measured | |", "|---" * 7 + "|"]
    for goal in GOALS:
        ratios = goal.ratios(results)
        if not ratios:
            continue
        ratio = statistics.median(ratios)
        bound = "at least" if goal.figure.more_is_better else "at most"
        against = ": ".join(filter(None, (goal.against, goal.against_measurement)))
        rows.append(f"| {goal.measurement} | {goal.who} | {goal.figure.name} | "
                    f"{against} | {bound} {goal.ratio:.2g} | "
                    f"{ratio:.2f} [{min(ratios):.2f} to {max(ratios):.2f}] | "
                    f"{'met' if goal.is_met(ratio) else '**missed**'} |")
    return "\n".join(rows)
