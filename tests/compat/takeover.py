"""Replaces real ZooKeepers by Pando in a random order and under faults, goes back, and moves again.

Clients write all the time. They must keep their sessions, and each server must have every write
that was acknowledged. It needs root.
"""

import argparse
import pathlib
import random
import re
import shutil
import signal
import tempfile
import time

from compat.released_zookeeper import class_path
from compat.writer import TIMEOUT_MS, Writer
import harness
from harness import replacement, servers

RELEASES = ["3.10.0", "3.6.4", "3.8.4", "3.4.14"]


class Run:
    def __init__(self, site, chance):
        self.site, self.chance = site, chance
        self.writers = []
        self.majority = len(site.voters) // 2 + 1

    def progress(self):
        for writer in self.writers:
            writer.wait_for_more()

    def check(self, program):
        self.writers.append(Writer(self.site, f"writer{len(self.writers)}"))
        self.progress()
        expected = {name for writer in self.writers for name in list(writer.acknowledged)}
        for machine in self.site.machines:
            with machine.client() as client:
                lost = expected - set(client.children("/"))
            assert not lost, f"server {machine.id} lacks {sorted(lost)}"
            assert ("pando" in machine.srvr()) == (program == "Pando")
        print(f"  {program} has all {len(expected)} writes", flush=True)

    def depose_the_leader(self):
        """It is left down, with more entries of its epoch than the others have."""
        leader = self.site.leader()
        others = [one for one in self.site.machines if one is not leader]
        with leader.client() as client:
            for one in others:
                one.process.send_signal(signal.SIGSTOP)
            for i in range(500):
                client.ask_create(f"/uncommitted-{i}")
            time.sleep(1)
        for one in self.site.machines:
            one.close()
        self.site.start_zookeepers(others)
        return leader

    def stop_a_server(self):
        machine = self.chance.choice(self.site.voters)
        machine.close()
        return machine

    def replace(self, machine, replaced):
        machine.close()
        replaced.append(machine.spawn())
        for _ in range(self.chance.randrange(5)):
            time.sleep(self.chance.uniform(0, 0.4))
            victim = self.chance.choice(replaced)
            victim.kill()
            victim.spawn()
        # While a voter is down, the probe halts the rollout, and the operator goes on regardless.
        is_whole = all(one.process is not None for one in self.site.voters)
        expected = "Mode:" if is_whole else "Mode:|must be back"
        machine.wait(lambda: re.search(expected, machine.srvr()), "the probe")

    def expect_a_halt_without_data(self, machine):
        """Starts Pando as in a container whose volumes are gone, beside ZooKeepers that serve."""
        folders = list(machine.folder.glob("*/version-2"))
        for folder in folders:
            folder.rename(folder.with_name("kept"))
        machine.spawn()
        machine.wait(lambda: "destroy the last copy" in machine.srvr(), "the reason")
        assert "Mode:" not in machine.srvr() and not servers.four_letters(machine.address, "ruok")
        machine.close()
        for folder in folders:
            folder.with_name("kept").rename(folder)

    def expect_zookeeper_to_fail(self, machine):
        with machine.run_zookeeper() as process:
            try:
                assert process.wait(harness.DEADLINE_S) != 0
            finally:
                process.kill()

    def move(self):
        fault = self.chance.choice([self.depose_the_leader, self.stop_a_server])
        down = fault()
        self.progress()
        order = self.chance.sample(self.site.machines, len(self.site.machines))
        print(f"  {fault.__name__}: {down.id}; order {[one.id for one in order]}", flush=True)
        self.expect_a_halt_without_data(down)
        down.spawn()
        down.wait(lambda: "Mode:" in down.srvr(), "the probe")
        self.expect_zookeeper_to_fail(down)
        self.progress()
        down.close()
        if self.chance.random() < 0.3:
            self.site.start_zookeepers([down])
        replaced = []
        for machine in order:
            self.replace(machine, replaced)
            pandos = sum(one in replaced for one in self.site.voters)
            zookeepers = sum(one.process is not None for one in self.site.voters) - pandos
            if max(pandos, zookeepers) >= self.majority:
                self.progress()
        self.check("Pando")
        fenced = self.stop_a_server()
        self.expect_zookeeper_to_fail(fenced)
        fenced.replace()
        self.check("Pando")

    def abandon_the_way_back(self):
        """One ZooKeeper is no quorum, so its server can return to Pando."""
        machine = self.chance.choice(self.site.voters)
        machine.go_back()
        machine.wait(lambda: "not currently serving" in machine.srvr(), "ZooKeeper")
        self.progress()
        machine.replace()
        self.check("Pando")

    def go_back(self):
        for machine in self.chance.sample(self.site.machines, len(self.site.machines)):
            machine.go_back()
            time.sleep(self.chance.uniform(0, 2))
        for machine in self.site.machines:
            machine.wait_until_back()
        self.check("ZooKeeper")


def release_of(seed):
    return RELEASES[seed % len(RELEASES)]


def run_seed(seed, folder):
    chance = random.Random(seed)
    release = release_of(seed)
    voters, observers = chance.choice([(3, 0), (3, 1), (5, 0)])
    print(f"seed {seed}: ZooKeeper {release}, {voters} voters, {observers} observers", flush=True)
    with replacement.Site(folder, f"maxSessionTimeout={TIMEOUT_MS}", "snapCount=200",
                          "admin.enableServer=false", "jmx.log4j.disable=true", voters=voters,
                          observers=observers) as site:
        for machine in site.machines:
            machine.class_path = class_path(release)
            machine.flags = [f"--zookeeper-release={release}", "--wal-segment-bytes=4MiB"]
        run = Run(site, chance)
        try:
            site.start_zookeepers()
            run.check("ZooKeeper")
            run.move()
            if not release.startswith("3.4."):
                run.abandon_the_way_back()
                run.go_back()
                run.move()
        finally:
            for writer in run.writers:
                writer.stopped.set()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--seeds", type=int, default=8)
    arguments = parser.parse_args()
    seeds = range(arguments.first, arguments.first + arguments.seeds)
    for seed in seeds:
        class_path(release_of(seed))
    replacement.enter_own_network()
    for seed in seeds:
        folder = pathlib.Path(tempfile.mkdtemp(prefix="pando-takeover-"))
        try:
            run_seed(seed, folder)
        except BaseException:
            print(f"seed {seed} has failed; its files are in {folder}", flush=True)
            raise
        shutil.rmtree(folder)


if __name__ == "__main__":
    main()
