"""An operator's steps and slips while real ZooKeepers move to Pando and back. It needs root.

The rules are those of harness/careless.py. One client holds a lock and writes all the time, and all
clients need SASL. A sequence is a list such as "replace:1 wipe:2", of steps and their servers.

ZooKeeper itself breaks the rules if it starts with too few lines in zoo.cfg, or if it takes part in
an election after it has lost its data. So the operator spares it these two slips.
"""

import argparse
import contextlib
import json
import pathlib
import random
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

import harness
from compat.writer import TIMEOUT_MS, Writer
from harness import careless, replacement, servers
from harness import zookeeper_client as zk

ZOOKEEPER, PANDO = "ZooKeeper", "Pando"
LOGIN = ("ann", "secret")
JAAS = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_ann="secret"; };'
JAVA_ENV = 'SERVER_JVMFLAGS="-Djava.security.auth.login.config={folder}/jaas.conf"\n'
SETTINGS = [f"maxSessionTimeout={TIMEOUT_MS}", "snapCount=50", "admin.enableServer=false",
            "sessionRequireClientSASLAuth=true",
            "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"]
NODE_EXISTS = -110
FIRST_GROUP = 61_000
# A rollout that may halt gives up on a probe after this time.
HALT_S = 8

# Random sequences seldom get to these. Each has its number of voters.
KEPT = [
    (3, "roll_out:3 roll_back:1 roll_out:1"),
    (3, "roll_out_without_volumes:1"),
    (3, "stop_or_start:3 roll_out:1"),
    (3, "roll_out:1 lose_jvm_options:2 hide_pando_folders:1"),
    (3, "roll_out:1 go_back:1 go_back:2 reboot:1"),
    (3, "roll_out:1 go_back:1 go_back:2 replace:1 replace:2"),
    (3, "roll_out:1 go_back:1 go_back:2 wipe:1"),
    (3, "roll_out:1 cut_off_or_reconnect:3 go_back_from_backup:1 go_back:3 cut_off_or_reconnect:3"),
    (3, "roll_out:1 add_or_remove_weights:1 go_back:1"),
    (3, "shorten_or_correct_zoo_cfg:1 replace:1"),
    (5, "shorten_or_correct_zoo_cfg:1 shorten_or_correct_zoo_cfg:2 replace:1 replace:2"),
]


class Site(careless.Site):
    """The machines, and what can be done to them. A step with two verbs does what applies now."""

    def __init__(self, test, site, chance):
        super().__init__(test, site.machines)
        self.site, self.chance = site, chance
        self.correct_files = {one: one.zoo_cfg.read_text() for one in self.servers}
        # This is what each machine starts at boot.
        self.programs = dict.fromkeys(self.servers, ZOOKEEPER)
        self.shortened, self.weighted = set(), set()
        # These machines have lost their data, and have not served since.
        self.emptied = set()
        self.cut_off = None
        self.backup = site.machines[0].folder.parent / "backup"
        self.holder = None
        for one in self.servers:
            one.group = FIRST_GROUP + one.id
            one.flags.append("--wal-segment-bytes=4MiB")
            (one.folder / "jaas.conf").write_text(JAAS)
            (one.folder / "java.env").write_text(JAVA_ENV.format(folder=one.folder))

    def found(self):
        self.site.start_zookeepers()
        with self.session(self.servers[0], TIMEOUT_MS, harness.DEADLINE_S) as client:
            client.create("/lock", flags=zk.EPHEMERAL)
            self.holder = Writer(self.site, "holder", 0.1, LOGIN, client.opened[1:])
        self.check()

    def close(self):
        if self.holder:
            self.holder.stopped.set()
        self.partition(None)

    @contextlib.contextmanager
    def session(self, machine, timeout_ms=10_000, wait_s=3, login=LOGIN):
        with contextlib.closing(zk.Client(machine, timeout_s=wait_s)) as client:
            client.opened = client.connect(timeout_ms=timeout_ms)
            if client.opened is None:
                raise ConnectionError("the server has closed the connection")
            if login:
                zk.log_in(client, *login)
            yield client

    def write(self, machine):
        """Returns the root's children after the write, or None if it fails."""
        with contextlib.suppress(OSError), self.session(machine) as client:
            self.acknowledged.append(client.create(f"/written-{time.monotonic_ns()}")[1:])
            return set(client.children("/"))
        return None

    def runs(self, machine):
        # ZooKeeper's supervisor starts it again in this case.
        if machine.process and machine.process.poll() == replacement.CANNOT_TRUNCATE_STATUS:
            machine.process = machine.run_zookeeper()
        return machine.process is not None and machine.process.poll() is None

    def start(self, machine, program=None):
        machine.close()
        self.programs[machine] = program or self.programs[machine]
        if self.programs[machine] == PANDO:
            machine.spawn(group=machine.group)
            return
        others = [one for one in self.servers if one is not machine]
        if machine not in self.emptied or all(one.serves() for one in others):
            self.correct_zoo_cfg(machine)
            machine.spawn_zookeeper()

    def write_zoo_cfg(self, machine):
        text = self.correct_files[machine]
        if machine in self.shortened:
            others = [one for one in self.servers if one is not machine]
            for one in others[-2:]:
                text = re.sub(rf"server\.{one.id}=.*\n", "", text)
        if machine in self.weighted:
            ids = ":".join(re.findall(r"server\.(\d+)=", text))
            text += f"group.1={ids}\nweight.{machine.id}=9\n"
        machine.zoo_cfg.write_text(text)

    def correct_zoo_cfg(self, machine):
        self.shortened.discard(machine)
        self.weighted.discard(machine)
        self.write_zoo_cfg(machine)

    def partition(self, machine):
        """Each machine's processes have a group of their own, by which the firewall knows them."""
        self.cut_off = machine
        rules = []
        for one in self.servers if machine else []:
            far = [other for other in self.servers if (other is machine) != (one is machine)]
            ports = ", ".join(f"{other.ports[1]}, {other.election_port}" for other in far)
            rules.append(f"meta skgid {one.group} tcp dport {{ {ports} }} reject with tcp reset")
        script = ["add table inet partition", "flush table inet partition",
                  "add chain inet partition out { type filter hook output priority 0; }",
                  *(f"add rule inet partition out {rule}" for rule in rules)]
        subprocess.run(["nft", "-f", "-"], input="\n".join(script) + "\n", text=True, check=True)

    def from_here(self, first):
        at = self.servers.index(first)
        return self.servers[at:] + self.servers[:at]

    def is_in_order(self):
        return not (self.cut_off or self.shortened or self.weighted) and self.all_ready()

    def passes_probe(self, machine, seconds):
        harness.poll(lambda: self.is_ready(machine) or not self.runs(machine), seconds)
        return self.is_ready(machine)

    def erase(self, machine):
        machine.close()
        self.emptied.add(machine)
        for folder in machine.zoo_data, machine.zoo_logs:
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
        (machine.zoo_data / "myid").write_text(f"{machine.id}\n")

    def way_back(self, machine, source=None):
        """Returns the command. Only one that names zoo.cfg can know of changes to that file."""
        if machine in self.shortened | self.weighted or self.chance.random() < 0.5:
            words = [source, machine.zoo_cfg] if source else [machine.zoo_cfg]
        else:
            words = [source or machine.data_dir, machine.zoo_data, "--log-dir", machine.zoo_logs]
        return ["snapshot", "to-zookeeper", *words]

    # The steps.

    def replace(self, machine):
        """This also abandons a way back."""
        self.start(machine, PANDO)

    def replace_and_kill(self, machine):
        self.replace(machine)
        for _ in range(4):
            time.sleep(self.chance.uniform(0, 0.4))
            self.start(self.chance.choice(
                [one for one in self.servers if self.programs[one] == PANDO]))

    def start_zookeeper(self, machine):
        """This undoes a replacement. On a server that is fenced, it is a slip."""
        self.start(machine, ZOOKEEPER)

    def go_back(self, machine, source=None):
        if self.programs[machine] != PANDO:
            return
        must_succeed = not source and self.is_in_order() and machine.serves()
        machine.close()
        if not machine.is_fenced():
            self.start(machine, ZOOKEEPER)
        elif machine.pando(*self.way_back(machine, source), check=must_succeed).returncode != 0:
            self.start(machine)
        else:
            # The command has accepted the file as it is, so ZooKeeper gets no other.
            self.emptied.discard(machine)
            self.programs[machine] = ZOOKEEPER
            machine.spawn_zookeeper()

    def interrupt_way_back(self, machine):
        if self.programs[machine] != PANDO:
            return
        machine.close()
        with contextlib.suppress(subprocess.TimeoutExpired):
            machine.pando(*self.way_back(machine), check=False,
                          timeout_s=self.chance.uniform(0, 0.3))
        self.start(machine)

    def go_back_from_backup(self, machine):
        if self.programs[machine] == PANDO and self.backup.exists() and not self.emptied:
            machine.close()
            if machine.data_dir.exists():
                shutil.rmtree(machine.data_dir)
                self.emptied.add(machine)
            self.go_back(machine, self.backup)

    def stop_or_start(self, machine):
        if self.runs(machine):
            machine.close()
        else:
            self.start(machine)

    def reboot(self, _):
        """All machines lose power, and pandod is still enabled on those that have gone back."""
        for machine in self.servers:
            machine.close()
        for machine in self.servers:
            self.start(machine, PANDO if any(machine.zoo_data.glob("replaced-*")) else None)

    def wipe(self, machine):
        # Two lost disks can have had the only copies of a write.
        if not self.emptied:
            self.erase(machine)
            self.start(machine)

    def hide_pando_folders(self, _):
        """All servers start without Pando's data, as with a wrong --data-dir, and then with it."""
        if not self.is_healthy():
            return
        for machine in self.servers:
            machine.close()
            machine.data_dir.rename(machine.folder / "hidden")
        for machine in self.servers:
            self.start(machine)
        self.check()
        for machine in self.servers:
            machine.close()
            shutil.rmtree(machine.data_dir, ignore_errors=True)
            (machine.folder / "hidden").rename(machine.data_dir)
        for machine in self.servers:
            self.start(machine)

    def edit_zoo_cfg(self, machine):
        self.write_zoo_cfg(machine)
        if self.programs[machine] == PANDO:
            self.start(machine)

    def shorten_or_correct_zoo_cfg(self, machine):
        """The file lacks two voters, like the one from before the ensemble grew."""
        self.shortened ^= {machine}
        self.edit_zoo_cfg(machine)

    def add_or_remove_weights(self, machine):
        self.weighted ^= {machine}
        self.edit_zoo_cfg(machine)

    def lose_jvm_options(self, machine):
        options = machine.folder / "java.env"
        options.rename(options.with_suffix(".lost"))
        self.replace(machine)
        self.check()
        options.with_suffix(".lost").rename(options)
        self.replace(machine)

    def cut_off_or_reconnect(self, machine):
        self.partition(None if self.cut_off else machine)
        if self.cut_off:
            with self.test.subTest(rule=3, server=machine.id):
                harness.wait_until(lambda: not self.is_ready(machine), "a failed probe")

    def roll_out(self, first):
        """Replaces one server after another, and halts only at a probe that fails."""
        must_end = self.is_in_order()
        for machine in self.from_here(first):
            self.replace(machine)
            if not self.passes_probe(machine, harness.DEADLINE_S if must_end else HALT_S):
                self.test.assertFalse(must_end, machine.log())
                return
            with self.test.subTest(rule=3, server=machine.id):
                self.check_service()

    def roll_out_without_volumes(self, first):
        if not self.is_in_order() or self.emptied:
            return
        for machine in self.from_here(first):
            self.erase(machine)
            self.replace(machine)
            if not self.passes_probe(machine, HALT_S):
                return

    def roll_back(self, first):
        for machine in self.from_here(first):
            self.go_back(machine)

    # What the rules observe.

    def is_ready(self, server):
        # The pause leaves the processors to the servers.
        return self.runs(server) and "Mode:" in server.srvr() or bool(time.sleep(0.05))

    def settle(self, seconds):
        for one in self.servers:
            harness.wait_until(lambda one=one: not self.runs(one) or one.srvr() or time.sleep(0.1),
                               f"server {one.id} to start")
        super().settle(seconds)

    def is_healthy(self):
        return all(self.programs[one] == PANDO and one.serves() for one in self.servers)

    def check_tree(self, server):
        with contextlib.suppress(OSError), self.session(server) as client:
            with self.test.assertRaises(zk.Failed, msg="the lock has two holders") as refusal:
                client.create("/lock", flags=zk.EPHEMERAL)
            self.test.assertEqual(refusal.exception.code, NODE_EXISTS)

    def read_names(self, server):
        names = self.write(server)
        if names is not None:
            self.emptied.discard(server)
        return names

    def admits_strangers(self, server):
        with contextlib.suppress(OSError, zk.Failed), self.session(server, login=None) as client:
            return bool(client.children("/"))
        return server.serves() and self.programs[server] == PANDO and server.pando(
            "--timeout=3s", "snapshot", "save", "-", text=False, check=False).returncode == 0

    def check_service(self):
        def keeps_promise():
            ready = list(filter(self.is_ready, self.servers))
            return not ready or any(self.write(one) is not None for one in ready)

        harness.wait_until(keeps_promise, "a write, or the failure of all probes")

    def run_doctor(self):
        endpoints = ",".join(one.endpoint for one in self.servers)
        return self.servers[0].pando("doctor", f"--endpoints={endpoints}", "--timeout=1s",
                                     "--only=members,serving,move", "-o", "json", check=False)

    def check(self):
        self.acknowledged = list({*self.acknowledged, *list(self.holder.acknowledged)})
        super().check()
        with self.test.subTest(rule=2):
            self.test.assertTrue(self.holder.is_alive(), "the holder has lost its session")
        if self.is_healthy() and not self.backup.exists():
            first = self.servers[0]
            credential = first.data_dir / "admin.auth"
            first.pando(*([f"--auth-file={credential}"] if credential.exists() else []), "snapshot",
                        "save", self.backup, check=False)

    def heal(self):
        """Ends the faults, and completes the move."""
        self.partition(None)
        for machine in self.servers:
            is_edited = machine in self.shortened | self.weighted
            self.correct_zoo_cfg(machine)
            if is_edited or self.programs[machine] != PANDO or not self.runs(machine):
                self.replace(machine)
        super().heal()
        self.holder.wait_for_more()

    def follow(self, findings):
        if any(finding["code"] == "separate-ensembles" for finding in findings):
            self.join_the_ensemble_that_serves()
        if any("take it back to ZooKeeper" in finding["problem"] for finding in findings):
            self.roll_back(self.servers[0])
            for machine in self.servers:
                if self.programs[machine] == ZOOKEEPER:
                    self.passes_probe(machine, harness.DEADLINE_S)
            for machine in self.servers:
                self.replace(machine)

    def join_the_ensemble_that_serves(self):
        serving = [one for one in self.servers if one.serves()]
        for machine in set(self.servers) - set(serving) if serving else []:
            machine.close()
            shutil.rmtree(machine.data_dir, ignore_errors=True)
            cluster = json.loads(serving[0].http("/diagnostics")[1])["cluster_id"]
            machine.spawn(f"--cluster-id={cluster}", group=machine.group)


STEPS = [Site.replace, Site.replace, Site.replace_and_kill, Site.start_zookeeper, Site.go_back,
         Site.go_back, Site.interrupt_way_back, Site.go_back_from_backup, Site.stop_or_start,
         Site.reboot, Site.wipe, Site.hide_pando_folders, Site.shorten_or_correct_zoo_cfg,
         Site.add_or_remove_weights, Site.lose_jvm_options, Site.cut_off_or_reconnect,
         Site.roll_out, Site.roll_out_without_volumes, Site.roll_back]


def random_sequence(seed, length):
    """Every other sequence begins with the move, so that its slips happen on the way back."""
    chance = random.Random(seed)
    voters = chance.choice([3, 3, 3, 5])
    steps = [Site.roll_out] * (seed % 2) + chance.choices(STEPS, k=length)
    return voters, " ".join(f"{step.__name__}:{chance.randint(1, voters)}" for step in steps)


class Sequence(unittest.TestCase):
    def __init__(self, voters, steps):
        super().__init__()
        self.voters, self.steps = voters, steps

    def __str__(self):
        return f"--voters {self.voters} --steps '{self.steps}'"

    def run(self, result):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="pando-careless-move-"))
        before = len(result.failures + result.errors)
        self.has_failed = lambda: len(result.failures + result.errors) > before
        super().run(result)
        if self.has_failed():
            print(f"the files of this sequence are in {self.folder}", flush=True)
        else:
            shutil.rmtree(self.folder)

    def runTest(self):
        with replacement.Site(self.folder, *SETTINGS, voters=self.voters) as machines, \
                contextlib.closing(Site(self, machines, random.Random(self.steps))) as site:
            site.found()
            for number, word in enumerate(self.steps.split(), 1):
                name, server = word.split(":")
                with self.subTest(step=number, name=word):
                    getattr(site, name)(site.servers[int(server) - 1])
                    site.check()
                if self.has_failed():
                    return
            site.heal()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--seeds", type=int, default=12)
    parser.add_argument("--length", type=int, default=6, help="of each random sequence")
    parser.add_argument("--steps", help="run only this sequence")
    parser.add_argument("--voters", type=int, default=3, help="for --steps")
    arguments = parser.parse_args()
    servers.zookeeper_jars()
    servers.need("nft", "nftables")
    replacement.enter_own_network()
    seeds = range(arguments.first, arguments.first + arguments.seeds)
    sequences = [(arguments.voters, arguments.steps)] if arguments.steps else [
        *(KEPT if arguments.first == 0 else []),
        *(random_sequence(seed, arguments.length) for seed in seeds)]
    suite = unittest.TestSuite(Sequence(*sequence) for sequence in sequences)
    sys.exit(not unittest.TextTestRunner(verbosity=2).run(suite).wasSuccessful())


if __name__ == "__main__":
    main()
