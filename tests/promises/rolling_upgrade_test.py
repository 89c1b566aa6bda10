"""Upgrades an ensemble from the programs of RELEASE, in RELEASE_BIN, to today's, one server at a
time and under load, and rolls an upgrade back that is held. `make upgrade-test` runs it.
"""

import contextlib
import itertools
import json
import os
import pathlib
import subprocess
import threading
import time
import unittest

import contents
import harness
from harness import api
from harness import zookeeper_client as zk
from harness.sorting_mutex import GO, SortingMutex

OLD = pathlib.Path(os.environ["RELEASE_BIN"])
OLD_PANDOD, NEW_PANDOD = str(OLD / "pandod"), harness.PANDOD
WRITES_MAX = 100_000
# Earlier releases cannot read today's change log, and begin a new one.
KEEPS_HISTORY = os.environ["RELEASE"] not in ("0.1.0", "0.2.0")
# The releases ignore this variable, so it can stay during a rollback.
HOLDING = harness.clean_environment() | {"PANDO_HOLD_UPGRADES": "on"}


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


def takes_a_long_multi(server):
    """True from version 3 of the state machine on."""
    return server.pando("txn", "-", input="check /\n" * 5_000, check=False).returncode == 0


def takes_a_future_voter(server):
    """True from version 5 on. The new member never runs."""
    address = f"127.0.0.1:{harness.hold_port()}"
    return contents.pando(server, "member", "add", 9, address, "--voter",
                          check=False).returncode == 0


def lets_a_session_remove_its_node(server):
    """True from version 8 on. The session has no permission for that."""
    owner = api.Caller(server.ports[0], user=contents.SUPERUSER).with_session()
    parent = f"/closed-{owner.session}"
    only_reading = [{"permissions": 1, "identity": {"scheme": "world", "id": "anyone"}}]
    owner.ask("TreeService/Create", path=f"{parent}/own", kind="NODE_KIND_EPHEMERAL",
              create_parents=True, acl=only_reading)
    return owner.but(user="").call("TreeService/Delete", path=f"{parent}/own").reason == "OK"


def accepts_shared_data(server):
    """True from version 11 on."""
    opened = api.Caller(server.ports[0]).ask("SessionService/Open", timeout_ms=1_000)
    return opened.get("accepts_shared_data", False)


def refuses_an_unknown_recipe(server):
    """True from version 13 on."""
    caller = api.Caller(server.ports[0]).with_session()
    path = f"/recipe-{caller.session}"
    caller.ask("LockService/Lock", name=path)
    with contextlib.closing(zk.Client(server)) as client:
        client.connect()
        try:
            SortingMutex(client, path, "x-{}-")
        except zk.Failed:
            return True
    return False


def keeps_what_a_transaction_read(server):
    """True from version 15 on."""
    caller = api.Caller(server.ports[0]).with_session()
    request = {"header": {"session_id": caller.session, "request_id": 1},
               "then_operations": [{"get": {"path": "/"}}]}
    caller.ask("TreeService/Transact", **request)
    retry = caller.call("TreeService/Transact", **request)
    return retry.reason == "OK" and "data" in retry.responses[0]["results"][0]["get"]


# A check for a feature that the ensemble must not offer as long as one member runs the earlier
# release. It is None for a release that has the present version of the state machine.
takes_a_newer_request = {"0.1.0": takes_a_long_multi,
                         "0.2.0": takes_a_future_voter,
                         "0.3.0": lets_a_session_remove_its_node,
                         "0.4.0": accepts_shared_data,
                         "0.5.0": refuses_an_unknown_recipe,
                         "0.6.0": keeps_what_a_transaction_read}[os.environ["RELEASE"]]


def assert_old_version(server):
    assert not (takes_a_newer_request and takes_a_newer_request(server))


def wait_for_new_version(server):
    if takes_a_newer_request:
        harness.wait_until(lambda: takes_a_newer_request(server), "the new version")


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
        """Restarts all servers, of which only the first holds upgrades. Each leads right after its
        start, and the last one then takes every kind of write."""
        for server, stop in zip(self.ensemble.servers.values(),
                                (terminate, harness.Server.kill, terminate), strict=True):
            stop(server)
            # The check of an earlier release reports the change log that its server discards.
            if pandod == OLD_PANDOD and KEEPS_HISTORY:
                run_old("pandod", "--check", server.data_dir)
            server.pandod = pandod
            server.start(env=HOLDING if server.id == 1 else harness.clean_environment())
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
        # While an old member is left, the way back is open.
        self.restart(1, OLD_PANDOD, terminate)
        self.restart(1, NEW_PANDOD, harness.Server.kill)
        self.restart(2, NEW_PANDOD, terminate)
        self.join(4, NEW_PANDOD, leader=servers[3])
        self.join(5, OLD_PANDOD, leader=servers[1])
        self.work()
        self.restart(3, NEW_PANDOD, harness.Server.kill)
        assert_old_version(servers[1])
        self.restart(5, NEW_PANDOD, terminate)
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
        if KEEPS_HISTORY:
            for server in servers.values():
                self.assertEqual(contents.history(server, "/app", len(history)), history)

        self.roll(NEW_PANDOD)
        assert_old_version(servers[3])
        harness.wait_until(
            lambda: self.ensemble.pando("finalize-upgrade", check=False).returncode == 0,
            "a final upgrade")
        wait_for_new_version(servers[1])
        self.wait_for_writes()
        self.assert_nothing_is_lost()


@unittest.skipIf(os.environ["RELEASE"] < "0.5.0", "its locks cannot be mixed with recipes")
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
        server.start(env=HOLDING)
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
        harness.wait_until(
            lambda: self.ensemble.pando("finalize-upgrade", check=False).returncode == 0,
            "a final upgrade")
        waiters[0].client = client
        harness.wait_until(lambda: waiters[0].names() == [b"ours", b""], "the holder's name")
        self.hand_over(waiters.pop(), client)

    def test_an_old_server_deletes_no_stand_in_of_a_new_one(self):
        self.upgrade(1)
        on_old = self.connect(2)
        self.session = ()
        on_new = self.connect(1)
        for path in (f"/order-{number}" for number in range(5)):
            self.wait_behind_a_lock(on_old, path).release()
            self.ours.ask("LockService/Unlock", name=path)
            self.ours.ask("TreeService/Delete", path=path, recursive=True)
            waiter = self.wait_behind_a_lock(on_new, path)
            # The old server checks its stand-ins five times a second.
            time.sleep(0.5)
            self.hand_over(waiter, on_new)


class OneServer(harness.TestCase):
    def test_the_release_leads_with_the_membership_that_a_held_upgrade_has_left(self):
        server = self.server(*contents.flags())
        for number, pandod in enumerate((OLD_PANDOD, NEW_PANDOD, OLD_PANDOD)):
            server.pandod = pandod
            server.start(env=HOLDING)
            contents.write_every_kind(server, f"/app/{number}")
            self.assertIn("/app/0/members/a", contents.nodes(server))
            server.kill()


class OldServer(harness.TestCase):
    def test_its_history_is_taken_to_have_256_mib(self):
        server = self.server()
        server.pandod = OLD_PANDOD
        server.start().pando("create", "/heavy")
        with contextlib.closing(zk.Client(server)) as client:
            client.connect()
            for index in range(135):
                client.create(f"/heavy/{index}", bytes(1_000_000))
        refused = server.pando("rm", "-r", "--no-undo=false", "/heavy", check=False)
        self.assertIn("more than half of the server's history of 256.0 MiB", refused.stderr)
        server.pando("rm", "/heavy/0")
        server.pando("rm", "-r", "--no-undo=false", "/heavy", "--timeout=60s")


@unittest.skipIf(os.environ["RELEASE"] == "0.1.0", "it has neither namespaces nor moves")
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
        said = self.pando("mv /old /new").stderr
        self.assertEqual("changes its ACL meanwhile" in said, os.environ["RELEASE"] == "0.2.0")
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


if __name__ == "__main__":
    harness.main()
