"""Seeded sequences of an operator's slips, on three real servers that have --cluster-id.

The rules are those of harness/careless.py, and a sixth: at the end, the backup can be restored.

SEEDS is a list such as "1,2,3", and STEPS is the length of each sequence.
"""

import contextlib
import json
import os
import random
import shutil
import signal
import time

import harness
from harness import careless, partitions
from harness.doctor import DoctorCase

SEEDS = [int(seed) for seed in os.environ.get("SEEDS", "1").split(",")]
STEPS = int(os.environ.get("STEPS", "4"))
ID, OTHER_ID = "5f3a9c01d27be844", "c81e728d9d4c2f63"
ROOT = ("--auth", "digest:root:secret")


class Site(careless.Site):
    """Three hosts, and what can be done to them. A step with two verbs does what applies now."""

    def __init__(self, test, folder, has_partitions):
        self.ensemble = harness.Ensemble(folder, with_id=False)
        self.ensemble.awaits_bootstrap = False
        test.addCleanup(self.ensemble.close)
        super().__init__(test, list(self.ensemble.servers.values()))
        # The proxies that make partitions slow the servers down, so only some runs have them.
        self.network = None
        self.cut_off = None
        if has_partitions:
            self.network = partitions.Network(self.ensemble)
            test.addCleanup(self.network.close)
        self.founding_flags = {server: list(server.flags) for server in self.servers}
        # The servers of other ensembles, by the server whose peer address each has taken.
        self.strangers = {}
        self.backup = folder / "backup"
        self.suspended, self.mistyped, self.unmounted = set(), set(), set()
        self.digest = self.ensemble.pando("acl", "digest", "root", input="secret").stdout.strip()

    def found(self):
        for server in self.servers:
            self.start(server)
        self.pando("bootstrap")
        self.await_all()
        self.cluster = ID
        self.write()
        self.pando("snapshot", "save", "--linearizable", self.backup)
        for server in self.servers:
            server.stop()
            shutil.copytree(server.data_dir, f"{server.data_dir}.old")
            self.start(server)
            self.await_all()

    def pando(self, *words, **run):
        return self.ensemble.pando(*ROOT, "--timeout=60s", *words, **run)

    def start(self, server):
        if server.process is None:
            if stranger := self.strangers.pop(server, None):
                stranger.close()
            server.spawn("--cluster-id", OTHER_ID if server in self.mistyped else ID,
                         "--require-auth=digest", "--super-digest",
                         self.digest.removeprefix("digest:"))

    def stop(self, server):
        self.suspended.discard(server)
        server.close()

    def is_ready(self, server):
        return (server.process is not None and server not in self.suspended
                and server.http("/readyz")[0] == 200)

    def await_all(self):
        for server in self.servers:
            server.wait_ready()

    def write(self):
        path = f"/written-{time.monotonic_ns()}"
        self.pando("create", path)
        self.acknowledged.append(path[1:])

    # The steps.

    def stop_or_start(self, server):
        (self.start if server.process is None else self.stop)(server)

    def wipe(self, server):
        self.stop(server)
        shutil.rmtree(server.data_dir, ignore_errors=True)
        self.start(server)

    def unmount_or_mount(self, server):
        self.stop(server)
        self.swap_volumes(server)
        self.start(server)

    def swap_volumes(self, server):
        shown, hidden = server.data_dir, server.data_dir.with_suffix(".hidden")
        for folder in (shown, hidden):
            folder.mkdir(exist_ok=True)
        shown.rename(shown.with_suffix(".swap"))
        hidden.rename(shown)
        shown.with_suffix(".swap").rename(hidden)
        self.unmounted ^= {server}

    def start_old_copy(self, server):
        # Only servers that run can notice an old copy, and only one of their own ensemble.
        if not self.all_ready() or self.cluster != ID:
            return
        self.stop(server)
        shutil.rmtree(server.data_dir)
        shutil.copytree(f"{server.data_dir}.old", server.data_dir)
        self.start(server)

    def suspend_or_resume(self, server):
        if server.process is not None:
            self.suspended ^= {server}
            server.process.send_signal(
                signal.SIGSTOP if server in self.suspended else signal.SIGCONT)

    def cut_off_or_reconnect(self, server):
        if self.cut_off:
            self.reconnect()
        else:
            self.network.cut_off(server)
            self.cut_off = server

    def reconnect(self):
        if self.cut_off:
            self.network.heal()
            self.cut_off = None

    def give_address_away(self, server):
        """Starts the server of another ensemble, with the same id, at the server's peer address."""
        if server in self.strangers:
            return
        self.stop(server)
        ports = harness.free_ports(4)
        ports[1] = server.ports[1]
        folder = server.folder / f"stranger-{time.monotonic_ns()}"
        folder.mkdir()
        stranger = harness.Server(folder, "--cluster-id", OTHER_ID, server_id=server.id,
                                  ports=ports)
        self.test.addCleanup(stranger.close)
        self.strangers[server] = stranger.spawn()
        stranger.pando("bootstrap", "--timeout=30s")

    def shrink_and_grow(self, last):
        """Removes all members but `last`, and lets them join it again with empty directories."""
        if not self.all_ready() or self.cut_off:
            return
        others = [server for server in self.servers if server is not last]
        for server in others:
            last.pando(*ROOT, "--timeout=30s", "member", "rm", server.id)
            self.stop(server)
        self.write()
        for server in others:
            server.flags = [flag for flag in self.founding_flags[server]
                            if not flag.startswith("--initial-cluster")]
            server.flags += [f"--join=127.0.0.1:{last.ports[1]}", "--join-as=voter"]
            self.wipe(server)
            peer = next((flag.split("=")[1] for flag in server.flags if "--advertise-peer" in flag),
                        f"127.0.0.1:{server.ports[1]}")
            last.pando(*ROOT, "--timeout=30s", "member", "add", server.id, peer, "--voter")
            server.wait_ready()
        self.await_all()

    def mistype_or_correct_id(self, server):
        self.mistyped ^= {server}
        self.stop(server)
        self.start(server)

    def reboot_with_other_volumes(self, _):
        for server in self.servers:
            self.stop(server)
            self.swap_volumes(server)
        for server in self.servers:
            self.start(server)

    def rolling_update(self, _):
        if not self.all_ready():
            return
        for server in self.servers:
            self.stop(server)
            self.write()
            self.start(server)
            self.await_all()

    def restore(self, _):
        self.start_all_with_the_right_id()
        self.unmounted.clear()
        harness.wait_until(
            lambda: self.pando("restore", self.backup, "--yes", check=False).returncode == 0,
            "the restore")
        self.accept_new_ensemble()

    def restore_offline(self, _):
        self.mistyped.clear()
        self.unmounted.clear()
        self.reconnect()
        for server in self.servers:
            self.stop(server)
            server.flags = list(self.founding_flags[server])
            for folder in (server.data_dir, server.data_dir.with_suffix(".hidden")):
                shutil.rmtree(folder, ignore_errors=True)
            self.pando("snapshot", "restore", self.backup, "--data-dir", server.data_dir,
                       "--id", server.id)
        for server in self.servers:
            self.start(server)
        self.accept_new_ensemble()

    def accept_new_ensemble(self):
        self.await_all()
        self.cluster = json.loads(self.pando("status", "-o", "json").stdout)["cluster_id"]
        del self.acknowledged[1:]

    # What the rules observe.

    def settle(self, seconds):
        # A server needs a moment to notice that it is cut off.
        if self.cut_off:
            harness.wait_until(lambda: not self.is_ready(self.cut_off), "a failed probe")
        super().settle(seconds)

    def check_tree(self, server):
        self.test.assertEqual(json.loads(server.http("/diagnostics")[1])["cluster_id"],
                              self.cluster, server.log())

    def read_names(self, server):
        listed = server.pando(*ROOT, "ls", "--linearizable", "--timeout=3s", "/", check=False)
        return set(listed.stdout.split()) if listed.returncode == 0 else None

    def admits_strangers(self, server):
        return server.pando("ls", "/", check=False).returncode == 0

    def check_service(self):
        if self.all_ready():
            self.write()

    def check(self):
        super().check()
        for stranger in self.strangers.values():
            listed = stranger.pando("ls", "--linearizable", "/").stdout
            self.test.assertFalse(set(self.acknowledged) & set(listed.split()))

    def run_doctor(self):
        return self.ensemble.pando(*ROOT, "doctor", "--only=members,serving", "--timeout=2s",
                                   "-o", "json", check=False)

    def start_all_with_the_right_id(self):
        self.reconnect()
        for server in self.servers:
            if server in self.suspended or server in self.mistyped:
                self.mistyped.discard(server)
                self.stop(server)
            self.start(server)

    def heal(self):
        self.start_all_with_the_right_id()
        super().heal()

    def follow(self, findings):
        advice = " ".join(finding["advice"] for finding in findings)
        if "mount" in advice and self.unmounted:
            for server in list(self.unmounted):
                self.unmount_or_mount(server)
        elif "recover-quorum" in advice:
            if self.pando("recover-quorum", "--yes", check=False).returncode == 0:
                self.accept_new_ensemble()
        elif "restore" in advice:
            self.restore(None)


STEPS_OF_SITE = [Site.stop_or_start, Site.wipe, Site.unmount_or_mount, Site.start_old_copy,
                 Site.suspend_or_resume, Site.mistype_or_correct_id, Site.cut_off_or_reconnect,
                 Site.give_address_away, Site.shrink_and_grow,
                 Site.reboot_with_other_volumes, Site.rolling_update, Site.restore,
                 Site.restore_offline]


class CarelessOperator(DoctorCase):
    def test_no_sequence_breaks_a_rule(self):
        for seed in SEEDS:
            chosen = random.Random(seed)
            steps = [(chosen.choice(STEPS_OF_SITE), chosen.randrange(3)) for _ in range(STEPS)]
            with self.subTest(seed=seed, steps=[(one.__name__, i + 1) for one, i in steps]):
                (self.folder / str(seed)).mkdir()
                site = Site(self, self.folder / str(seed),
                            any(step is Site.cut_off_or_reconnect for step, _ in steps))
                with contextlib.closing(site.ensemble):
                    site.found()
                    for step, index in steps:
                        step(site, site.servers[index])
                        site.check()
                    site.heal()
                    site.restore(None)
                    site.check()


if __name__ == "__main__":
    harness.main()
