"""Runs the workload with the given drivers under faults, and checks what they saw."""

import argparse
import contextlib
import pathlib
import random
import signal
import sys
from collections.abc import Callable

import checker
import harness
import layout
from clients import Client, Process
from faults import Faults, Team
from harness import runner
from links import Link
from network import Balancer, Peers
from recorder import Recorder
from witness import Witness
from workload import Workload

# On a busy machine, the default would cause elections, each of which renews all sessions.
SERVER_FLAGS = ["--election-timeout=1s", "--wal-segment-bytes=4MiB"]
WARM_UP_S = 3


def make_team(process: Process, frozen_process: Process, make_link: Callable[[list[int]], Link],
              servers: list[int], balancer: list[int]) -> Team:
    """`servers` and `balancer` are ports."""

    def client(role: str, ports: list[int]) -> Client:
        return Client(process, role, make_link(ports))

    return Team(
        workers=[client("direct-worker", servers), client("balanced-worker", balancer)],
        followers=[client("direct-follower", servers), client("balanced-follower", balancer)],
        rival=client("rival", servers), waiter=client("waiter", balancer),
        stranded=client("stranded", servers[:1]),
        sleeper=Client(frozen_process, "sleeper", make_link(balancer)))


def run(recorder: Recorder, folder: pathlib.Path, options: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        def owned[Part: (harness.Ensemble, Peers, Balancer, Witness, Link, Process)](
                part: Part) -> Part:
            stack.callback(part.close)
            return part

        ensemble = owned(harness.Ensemble(folder, *SERVER_FLAGS))
        peers = owned(Peers(ensemble))
        servers = list(ensemble.start().servers.values())
        balancer = owned(Balancer(folder, servers))
        witness = owned(Witness(recorder, servers))

        def start(program: pathlib.Path) -> Process:
            return owned(Process(recorder, program, folder / f"{program.name}.log"))

        teams = [make_team(start(program), start(program), lambda ports: owned(Link(ports)),
                           [server.ports[0] for server in servers], [balancer.port])
                 for program in options.drivers]
        stack.callback(recorder.stopped.set)  # before anything is closed
        witness.start()
        # A driver's first call is slow, above all in Java. No fault is to be spent on that time.
        clients = [client for team in teams for client in (team.rival, team.sleeper)]
        for thread in [recorder.spawn(client.insist, "get", layout.TICK) for client in clients]:
            thread.join()
        assert not recorder.crashed, "a driver does not work"
        workload = Workload(recorder, options.seed)
        for team in teams:
            for worker in team.workers:
                workload.start_worker(worker)
            for follower in team.followers:
                workload.start_follower(follower)
        recorder.pause(WARM_UP_S)
        faults = Faults(recorder, random.Random(options.seed), servers, peers, balancer, witness,
                        workload, teams)
        try:
            for _ in range(options.rounds):
                faults.run_round()
        except AssertionError as error:
            # The history may well show why, so it is checked all the same.
            recorder.say(f"the run cannot go on: {error}")
            recorder.crashed = True
        recorder.stopped.set()
        witness.catch_up()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("drivers", nargs="+", type=pathlib.Path, metavar="DRIVER",
                        help="a program that scripts/histories has built")
    options = parser.parse_args()
    # Frozen processes would stay for ever if the run ended without its clean-up.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("histories: ended by SIGTERM"))
    print(f"histories: SEED={options.seed}", flush=True)
    recorder, name = Recorder(), f"histories-{options.seed}"
    with harness.scratch_folder(name) as folder:
        run(recorder, folder, options)
        # The suffix makes the harness keep it with the logs.
        recorder.history.save(folder / "history.log")
        is_right = checker.report(recorder.history) and not recorder.crashed
        if not is_right:
            runner.copy_logs(folder, runner.KEPT_LOGS / name)
    if not is_right:
        sys.exit(f"histories: SEED={options.seed} has failed; the history and the logs are in "
                 f"{runner.KEPT_LOGS / name}")


if __name__ == "__main__":
    main()
