"""Makes the plots in docs/plots from the saved results."""

import matplotlib
from matplotlib.figure import Figure
from matplotlib.ticker import EngFormatter, LogLocator, NullFormatter

from ..system import ROOT
from . import failover, growth, plan
from .results import P99, RATE

# A colour for each system, of Okabe and Ito: told apart by everybody. A line for each protocol.
COLOURS = {"Pando": "#0072b2", "ZooKeeper": "#d55e00", "etcd": "#009e73"}
LINES = {"zookeeper": "-", "pipeline": "--", "unary": ":", "etcd": "-"}
MARKERS = {"get": "o", "set": "s", "watch": "^"}


def label(axes, title, x, y):
    """Makes both axes logarithmic, too."""
    axes.set(title=title, xlabel=x, ylabel=y, xscale="log", yscale="log")
    for axis, (low, high) in ((axes.xaxis, axes.get_xlim()), (axes.yaxis, axes.get_ylim())):
        axis.set_major_locator(LogLocator(subs=(1, 2, 5) if high < 200 * low else (1,)))
        axis.set_major_formatter(lambda value, _: f"{value:g}" if value < 1000
                                 else EngFormatter(sep="")(value))
        axis.set_minor_formatter(NullFormatter())
    axes.grid(color="#e5e5e5")


def add_legend(figure):
    lines = {line.get_label(): line for axes in figure.axes for line in axes.lines}
    figure.legend(lines.values(), lines, loc="outside lower center", frameon=False,
                  ncols=len(lines) if len(lines) <= 5 else 3, handlelength=3.5)


def comparison(saved):
    figure = Figure(figsize=(10, 3.6), layout="constrained")
    for axes, workload in zip(figure.subplots(1, 2), ("set", "get"), strict=True):
        for one in plan.CONTENDERS:
            rates, latencies = ([saved.median("compare", point.name, one.name, name)
                                 for point in plan.sweep(workload)] for name in (RATE, P99))
            axes.plot(rates, latencies, LINES[one.protocol], color=COLOURS[one.system], marker=".",
                      label=one.name)
        label(axes, f"{workload}: 30 connections x 1, 16, 64 in flight", RATE, "p99, ms")
    add_legend(figure)
    return figure


def scaling(saved):
    figure = Figure(figsize=(10, 3.4), layout="constrained")
    for axes, sweep in zip(figure.subplots(1, len(growth.SWEEPS)), growth.SWEEPS, strict=True):
        for protocol, who in growth.PROTOCOLS.items():
            for workload in sweep.workloads:
                rates = [saved.median("growth", sweep.what(workload, size), who, sweep.figure)
                         for size in sweep.sizes]
                axes.plot(sweep.sizes, rates, LINES[protocol], color=COLOURS["Pando"],
                          marker=MARKERS[workload], markersize=4, label=f"{workload}: {who}")
        label(axes, "", sweep.grows, sweep.figure)
        if len(sweep.sizes) <= 3:
            axes.set_xticks(sweep.sizes)
    add_legend(figure)
    return figure


def timeline(saved):
    figure = Figure(figsize=(9, 2.6), layout="constrained")
    axes = figure.subplots()
    counts = [saved.median("failover", failover.bar(ms), "Pando", "events") for ms in failover.BARS]
    axes.bar(failover.BARS, counts, 0.85 * failover.BARS.step, align="edge", color=COLOURS["Pando"])
    axes.axvline(0, color="black", linestyle="--", linewidth=1)
    axes.set(title="Writes of one client that a watch sees, both at a surviving server",
             xlabel="ms after kill -9 of the leader", ylabel=f"writes in {failover.BARS.step} ms")
    return figure


def write(saved):
    # Text stays text, and the same results give the same file.
    with matplotlib.rc_context({"svg.fonttype": "none", "svg.hashsalt": "pando", "font.size": 9}):
        for name, draw in (("compare", comparison), ("growth", scaling), ("failover", timeline)):
            path = ROOT / "docs" / "plots" / f"{name}.svg"
            draw(saved).savefig(path, metadata={"Date": None, "Creator": None})
            path.write_text("".join(f"{line.rstrip()}\n" for line in path.read_text().splitlines()))
