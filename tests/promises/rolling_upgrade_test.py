"""Upgrades an ensemble from the programs of the last release, in RELEASE_BIN, to today's, one
server at a time and under load, and rolls an upgrade back that is held.
`make test-upgrade` runs it.
"""

import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import threading
import time

import contents
import harness
from fixture_servers import prepared, start, unpack
from harness import api, proxies
from harness import zookeeper_client as zk
from harness.sorting_mutex import GO, SortingMutex

OLD = pathlib.Path(os.environ["RELEASE_BIN"])
OLD_PANDOD, NEW_PANDOD = str(OLD / "pandod"), harness.PANDOD
WRITES_MAX = 100_000


class AdministeredEnsemble(harness.Ensemble):
    def environment(self, first=None):
        return super().environment(first) | {"PANDO_AUTH": f"digest:{contents.SUPERUSER}"}


class Writer(threading.Thread):
    """Creates numbered nodes through whichever server answers, and notes those acknowledged."""

    def __init__(self, ensemble, create):
        super().__init__(daemon=True)
        self.ensemble, self.create = ensemble, create
        self.acknowledged = set()
        self.wanted = 0  # The test waits for this many acknowledged writes.
        self.over = threading.Event()

    def run(self):
        for number in range(WRITES_MAX):
            # Slow down the writes through the CLI, because each start of it takes as much processor
            # time as hundreds of other writes.
            is_slowed = self.create is through_old_cli and len(self.acknowledged) >= self.wanted
            if self.over.wait(0.25 if is_slowed else 0.02):
                return
            server = self.ensemble.servers[number % 3 + 1]
            with contextlib.suppress(OSError, zk.Failed, subprocess.CalledProcessError):
                path = f"/load/{self.create.__name__}-{number}"
                self.create(server, path)
                self.acknowledged.add(path)


def through_zookeeper(server, path):
    with contextlib.closing(zk.Client(server)) as client:
        if not client.connect():
            raise ConnectionError("refused")
        client.create(path, path.encode())
        client.call(zk.CLOSE)


def through_old_cli(server, path):
    subprocess.run([OLD / "pando", "--timeout=1s", "create", path, path], check=True,
                   capture_output=True, env=server.environment())


# A feature that the ensemble must not offer as long as one member runs the last release.
takes_a_newer_request = contents.keeps_what_a_transaction_read


def assert_old_version(server):
    assert not takes_a_newer_request(server)


def wait_for_new_version(server):
    harness.wait_until(lambda: takes_a_newer_request(server), "the new version")


def finalize(ensemble):
    harness.wait_until(lambda: ensemble.pando("finalize-upgrade", check=False).returncode == 0,
                       "a final upgrade")


def terminate(server):
    assert server.stop() == 0, server.log()


def run_old(program, *words):
    done = subprocess.run([OLD / program, *words], capture_output=True, text=True, check=False,
                          env=harness.clean_environment())
    assert done.returncode == 0, done.stdout + done.stderr


class RollingUpgrade(harness.TestCase):
    maxDiff = None

    def setUp(self):
        super().setUp()
        self.ensemble = AdministeredEnsemble(self.folder, *contents.flags())
        self.addCleanup(self.ensemble.close)
        for server in self.ensemble.servers.values():
            server.pandod = OLD_PANDOD
        self.ensemble.start()
        self.tops = (f"/app/{number}" for number in itertools.count())
        self.ensemble.pando("create", "/load")

        def old_cli(*words):
            return self.popen([OLD / "pando", "--timeout=60s", *words], stdout=subprocess.PIPE,
                              env=self.ensemble.environment())

        self.holder = old_cli("create", "-e", "/held")
        self.assertEqual(self.holder.stdout.readline(), "/held\n")
        self.events = harness.Lines(old_cli("watch", "--from=1", "-o", "json", "/load").stdout)
        self.writers = [Writer(self.ensemble, create)
                        for create in (through_zookeeper, through_old_cli)]
        for writer in self.writers:
            writer.start()
            self.addCleanup(writer.over.set)

    def lead_with(self, server):
        if self.ensemble.leader() is not server:
            self.ensemble.pando("--timeout=60s", "leader", "transfer", server.id)

    def work(self):
        """Lets each server lead, while the next one takes every kind of write."""
        servers = [self.ensemble.servers[i] for i in (1, 2, 3)]
        for leader, follower in zip(servers, servers[1:] + servers[:1], strict=True):
            self.lead_with(leader)
            contents.write_every_kind(follower, next(self.tops))
        self.wait_for_writes()

    def wait_for_writes(self):
        for writer in self.writers:
            writer.wanted = len(writer.acknowledged) + 10
        harness.wait_until(lambda: all(len(one.acknowledged) >= one.wanted for one in self.writers),
                           "writes")

    def restart(self, server_id, pandod, stop):
        server = self.ensemble.servers[server_id]
        stop(server)
        server.pandod = pandod
        server.start()
        self.work()

    def roll(self, pandod):
        """Restarts all servers. Each leads right after its start, and the last one then takes every
        kind of write."""
        for server, stop in zip(self.ensemble.servers.values(),
                                (terminate, harness.Server.kill, terminate), strict=True):
            stop(server)
            if pandod == OLD_PANDOD:
                run_old("pandod", "--check", server.data_dir)
            server.pandod = pandod
            server.start()
            self.lead_with(server)
            self.wait_for_writes()
        contents.write_every_kind(server, next(self.tops))

    def join(self, server_id, pandod, leader):
        """First writes so much that the leader drops the start of its log and sends a snapshot."""
        self.lead_with(leader)
        with contents.superuser(leader) as client:
            for size in [64 << 10] * 400 + [0]:
                client.set("/app", bytes(size))
        server = self.ensemble.make(server_id, f"--join=127.0.0.1:{leader.ports[1]}")
        server.pandod = pandod
        self.ensemble.servers[server_id] = server
        server.start()
        self.assertGreater(server.metrics()["pando_peer_snapshot_received_bytes_total"], 0)
        return server

    def assert_nothing_is_lost(self):
        for writer in self.writers:
            writer.over.set()
            writer.join()
        acknowledged = set().union(*(writer.acknowledged for writer in self.writers))
        # The empty nodes of locks are deleted a minute after their last use. That may happen
        # between two of these reads, which are then repeated.
        deadline = time.monotonic() + 120
        while True:
            first, *others = map(contents.nodes, self.ensemble.servers.values())
            if all(nodes == first for nodes in others) or time.monotonic() > deadline:
                break
        for nodes in others:
            self.assertEqual(nodes, first)
        self.assertEqual({path for path in acknowledged
                          if first.get(path, {}).get("data") != path.encode().hex()}, set())
        self.assertIn("/held", first)
        self.assertIsNone(self.holder.poll())
        created = sorted((path for path in first if path.startswith("/load")),
                         key=lambda path: first[path]["czxid"])
        self.assertEqual([json.loads(self.events.next())["path"] for _ in created], created)
        for server in self.ensemble.servers.values():
            self.assertEqual(server.metrics()["pando_raft_digest_mismatches_total"], 0)
        print(f"{len(acknowledged)} acknowledged writes, {len(first)} nodes on each server")

    def test_old_and_new_servers_keep_one_state(self):
        servers = self.ensemble.servers
        self.work()
        self.restart(1, NEW_PANDOD, terminate)
        self.restart(1, OLD_PANDOD, terminate)
        self.restart(1, NEW_PANDOD, harness.Server.kill)
        self.restart(2, NEW_PANDOD, terminate)
        self.join(4, NEW_PANDOD, leader=servers[3])
        self.join(5, OLD_PANDOD, leader=servers[1])
        self.work()
        self.restart(3, NEW_PANDOD, harness.Server.kill)
        self.restart(5, NEW_PANDOD, terminate)
        assert_old_version(servers[1])
        finalize(self.ensemble)
        wait_for_new_version(servers[1])
        self.assert_nothing_is_lost()

    def test_a_held_upgrade_is_rolled_back_after_its_last_server(self):
        servers = self.ensemble.servers
        self.roll(NEW_PANDOD)
        assert_old_version(servers[3])
        backup = self.folder / "backup"
        self.ensemble.pando("snapshot", "save", backup)
        run_old("pando", "snapshot", "restore", backup, "--data-dir", self.folder / "restored")
        history = contents.history(servers[3], "/app", last="/app/0/members/a")

        self.roll(OLD_PANDOD)
        for server in servers.values():
            self.assertEqual(contents.history(server, "/app", len(history)), history)

        self.roll(NEW_PANDOD)
        assert_old_version(servers[3])
        finalize(self.ensemble)
        wait_for_new_version(servers[1])
        self.wait_for_writes()
        self.assert_nothing_is_lost()


class MixedLocks(harness.TestCase):
    """Recipes wait for Pando's locks on old servers, during a held upgrade, and after it."""

    def setUp(self):
        super().setUp()
        self.ensemble = AdministeredEnsemble(self.folder, *contents.flags())
        self.addCleanup(self.ensemble.close)
        for server in self.ensemble.servers.values():
            server.pandod = OLD_PANDOD
        self.ensemble.start()
        self.ours = api.Caller(self.ensemble.servers[3].ports[0]).with_session()
        self.session = ()

    def connect(self, server_id):
        """Opens or resumes the session of the recipes."""
        def connected():
            server = self.ensemble.servers[server_id]
            client = self.enterContext(contextlib.closing(zk.Client(server)))
            answer = client.connect(*self.session)
            return answer and (client, answer[1:])
        client, self.session = harness.wait_until(connected, "a session")
        return client

    def upgrade(self, server_id):
        server = self.ensemble.servers[server_id]
        terminate(server)
        server.pandod = NEW_PANDOD
        server.start()
        self.ensemble.pando("--timeout=60s", "create", f"/upgraded-{server_id}")

    def wait_behind_a_lock(self, client, path, *form):
        self.ours.ask("LockService/Lock", name=path, data=b"ours")
        waiter = SortingMutex(client, path, *form)
        self.assertFalse(waiter.holds())
        return waiter

    def hand_over(self, waiter, client):
        waiter.client = client
        self.assertFalse(waiter.holds())
        self.ours.ask("LockService/Unlock", name=waiter.path)
        harness.wait_until(lambda: waiter.queue() == [waiter.node], "its turn")

    def test_waiters_keep_their_turn_on_every_server(self):
        client = self.connect(2)
        waiters = [self.wait_behind_a_lock(client, f"/old-{number}") for number in range(4)]
        self.upgrade(1)
        client = self.connect(1)
        self.hand_over(waiters.pop(), client)
        self.hand_over(self.wait_behind_a_lock(client, "/go", GO), client)
        self.hand_over(waiters.pop(), self.connect(2))
        self.upgrade(2)
        self.upgrade(3)
        client = self.connect(2)
        self.hand_over(waiters.pop(), client)
        assert_old_version(self.ensemble.servers[1])
        finalize(self.ensemble)
        waiters[0].client = client
        self.assertEqual(waiters[0].names(), [b"ours", b""])
        self.hand_over(waiters.pop(), client)


class OneServer(harness.TestCase):
    def test_the_release_leads_with_the_membership_that_a_held_upgrade_has_left(self):
        server = self.server(*contents.flags())
        for number, pandod in enumerate((OLD_PANDOD, NEW_PANDOD, OLD_PANDOD)):
            server.pandod = pandod
            server.start()
            contents.write_every_kind(server, f"/app/{number}")
            self.assertIn("/app/0/members/a", contents.nodes(server))
            server.kill()

    def test_a_resent_transaction_whose_data_the_release_omits_is_an_error(self):
        server = self.server()
        server.pandod = OLD_PANDOD
        server.start().pando("create", "/job", "work")
        caller, is_cut = api.Caller(server.ports[0]), threading.Event()

        def passes():
            if is_cut.is_set() or caller.call("TreeService/Get", path="/job").reason == "OK":
                return True
            is_cut.set()
            front.cut()
            return False

        front = proxies.Front(server.ports[0], lambda _: passes)
        self.addCleanup(front.close)
        done = server.pando("txn", "-", "--endpoints", front.endpoint, "--timeout=60s",
                            input="get /job\nrm /job\n", check=False)
        self.assertEqual((done.returncode, done.stdout), (75, ""), done.stderr)
        self.assertIn("RESPONSE_LOST", done.stderr)


class UnfinishedUpgrade(harness.TestCase):
    """One member runs the release, so the new servers apply its version of the state machine."""

    def setUp(self):
        super().setUp()
        ensemble = AdministeredEnsemble(self.folder, *contents.flags())
        self.addCleanup(ensemble.close)
        for server in ensemble.servers.values():
            server.pandod = OLD_PANDOD
        ensemble.start()
        harness.wait_until(lambda: ensemble.pando("namespace", "create", "/shop",
                                                  check=False).returncode == 0, "a namespace")
        self.new = ensemble.servers[1]
        self.new.kill()
        self.new.pandod = NEW_PANDOD
        self.new.start()

    def pando(self, line, **run):
        return contents.pando(self.new, "--timeout=60s", *line.split(), **run)

    def test_nodes_can_be_moved_and_replaced(self):
        self.pando("create -p /old/key first")
        self.pando("mv /old /new")
        dump = self.pando("dump /new").stdout
        self.pando("set /new/key second")
        self.pando("create /new/extra")
        said = self.pando("load - --delete", input=dump).stderr
        self.assertEqual(self.pando("ls /new").stdout, "key\n")
        self.pando(f"undo /new --yes --changes {said.split('--changes ')[-1].split()[0]}")
        self.assertEqual(self.pando("get /new/key").stdout, "second")

    def test_undo_notices_a_namespace_that_was_removed_without_its_nodes(self):
        self.pando("create /shop/key secret")
        stat = json.loads(self.pando("get /shop/key -o json").stdout)["stat"]
        self.pando("namespace rm --keep-nodes /shop")
        undo = self.pando(f"undo /shop --yes --to {stat['modify_revision']}", check=False)
        self.assertIn("nothing was written, because a namespace protects", undo.stderr)


class BelowTheOldestVersion(harness.TestCase):
    """Servers of 0.6.0 hold the upgrade of the data of 0.5.0."""

    def test_a_new_server_stops_and_names_the_step(self):
        folder = unpack("format-12-release-0.5.0.tar.xz", self.folder) / "ensemble-clean"
        with prepared(folder, 3, hold_upgrades="on") as servers:
            first, second, _ = servers
            for server in servers:
                server.pandod = OLD_PANDOD
            start(servers)
            contents.remove_future_voter(second, folder)
            nodes = contents.nodes(first)
            terminate(first)

            first.pandod = NEW_PANDOD
            status, said = first.run_to_end()
            self.assertNotEqual(status, 0)
            self.assertIn("pando finalize-upgrade", said)
            self.assertEqual(contents.machine_version(second), 12)

            run_old("pandod", "--check", first.data_dir)
            first.pandod = OLD_PANDOD
            self.assertEqual(contents.nodes(first.start()), nodes)
            self.assertEqual(contents.machine_version(first), 12)
            harness.wait_until(
                lambda: contents.pando(first, "finalize-upgrade", check=False).returncode == 0,
                "a final upgrade")
            terminate(first)
            first.pandod = NEW_PANDOD
            self.assertEqual(contents.nodes(first.start()), nodes)


if __name__ == "__main__":
    harness.main()
