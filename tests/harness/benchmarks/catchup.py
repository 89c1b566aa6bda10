"""How fast a follower that was down gets a million nodes that it missed (two minutes).

Kills one of three servers, fills the other two, and starts it again: once with a log that reaches
back far enough, once with one that does not, so that it gets a snapshot.
"""

import time

import harness

from . import systems

NODE_BYTES = 100


def fill(server, nodes):
    harness.bench(server.endpoint, "create", "--root", "/bench", "--nodes", nodes, "--data-bytes",
                  NODE_BYTES, "--connections", 4, "--outstanding", 2048, "--warmup", "0s",
                  "--duration", "1h")


def applied(server):
    return server.metrics().get("pando_raft_applied_revision", 0)


def catch_up(nodes, *flags, by_snapshot):
    """Seconds from the start of the follower's process until it has everything."""
    with systems.running(systems.Pando, *flags) as system:
        leader, follower = system.ensemble.leader(), system.ensemble.followers()[0]
        follower.kill()
        fill(leader, nodes)
        if by_snapshot:
            harness.wait_until(lambda: leader.metrics()["pando_wal_deleted_segments_total"] > 0,
                               "the log is cut")
        harness.wait_until(lambda: leader.metrics()["pando_store_lag_revisions"] == 0, "stored")
        newest = applied(leader)
        began = time.monotonic()
        follower.spawn()
        harness.wait_until(lambda: applied(follower) >= newest, "caught up", deadline_s=300)
        seconds = time.monotonic() - began
        installed = "snapshot installed" in follower.log(1 << 30)
        assert installed == by_snapshot, follower.log()
        assert follower.metrics()["pando_tree_nodes"] >= nodes
        return seconds


def add_options(parser):
    parser.add_argument("--nodes", type=int, default=1_000_000, help="at least 200,000")
    parser.add_argument("--repeat", type=int, default=3)


def run(options, results):
    # A part of what the nodes take in the log.
    kept = options.nodes // 31_250
    short_log = (f"--snapshot-wal-bytes={kept}MiB", f"--wal-segment-bytes={max(kept // 4, 2)}MiB")
    for what, flags in (("from the log", ()), ("by a snapshot", short_log)):
        for _ in range(options.repeat):
            results.add(what, {"s": catch_up(options.nodes, *flags, by_snapshot=bool(flags))})
