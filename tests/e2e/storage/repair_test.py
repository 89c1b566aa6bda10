"""Tests that servers repair damaged files by themselves, at the start and while they run, and that
they leave alone what they cannot repair (docs/repair.md)."""

import itertools
import json
import os
import pathlib
import shutil
import subprocess

import harness
from harness import api, doctor, zookeeper_client
from harness.certs import Certs

FLAGS = ("--wal-segment-bytes=64KiB", "--store-interval=5ms", "--scrub-interval=50ms")
BLOCK = 4096
FOUND = "found damage"
PUT_BACK = "put the data back"


def place_in(path):
    """Returns an offset that the file's checksums cover: in a log segment, of its last batch."""
    data = path.read_bytes()
    if path.suffix != ".wal":
        return len(data) // 2
    return max(at for at in range(0, len(data), BLOCK) if data[at:at + 16] == data[:16]) + 49


def flip(path):
    offset = place_in(path)
    with open(path, "r+b") as file:
        byte = os.pread(file.fileno(), 1, offset)[0]
        os.pwrite(file.fileno(), bytes([byte ^ 4]), offset)


def truncate(path):
    os.truncate(path, place_in(path))


def delete(path):
    path.unlink()


HARMS = (flip, truncate, delete)


def largest(pattern):
    return lambda server: max(server.data_dir.glob(pattern), key=lambda path: path.stat().st_size)


def segments(server):
    return sorted(server.data_dir.glob("wal/*.wal"))


FILES = {
    "identity": largest("identity"),
    "CURRENT": largest("CURRENT"),
    "table": largest("state-*/tree/*.ldb"),
    "manifest": largest("state-*/tree/MANIFEST-??????"),
    "LevelDB's CURRENT": largest("state-*/tree/CURRENT"),
    "LevelDB's log": largest("state-*/tree/*.log"),
    "changes": lambda server: max(server.data_dir.glob("state-*/changes/*")),
    "snapshot": lambda server: max(server.data_dir.glob("snapshots/*.snapshot")),
    "old segment": lambda server: segments(server)[1],
    "newest segment": lambda server: segments(server)[-1],
}


def offline(flag, data_dir):
    return subprocess.run([harness.PANDOD, flag, str(data_dir)], capture_output=True,
                          timeout=harness.DEADLINE_S, env=harness.clean_environment())


def storage_id(server):
    return (server.data_dir / "identity").read_text().splitlines()[2]


def whole_log(server):
    return server.log_path.read_text(errors="replace")


def damage_of(server):
    status, body = server.http("/diagnostics")
    return json.loads(body)["damage"] if status == 200 else {}


class RepairTest(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.nodes = {}

    def ensemble(self, *flags):
        ensemble = harness.Ensemble(self.folder, *FLAGS, *flags)
        self.addCleanup(ensemble.close)
        return list(ensemble.start().servers.values())

    def client(self, server):
        client = zookeeper_client.Client(server)
        self.addCleanup(client.close)
        client.connect(timeout_ms=600_000)
        return client

    def wait(self, server, condition, what):
        def met():
            self.assertIsNone(server.process.poll(), "the server has ended")
            return condition()

        try:
            harness.wait_until(met, what)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{server.log()}") from None

    def write(self, server, count=1, size=1000):
        """Creates nodes, and waits until the server has stored them."""
        for _ in range(count):
            name, data = f"n{len(self.nodes):03}", os.urandom(size // 2).hex()
            server.pando("create", "--timeout", "30s", f"/{name}", data)
            self.nodes[name] = data
        self.wait_stored(server)

    def wait_stored(self, server):
        def stored():
            metrics = server.metrics()
            return metrics["pando_store_stored_revision"] == metrics["pando_raft_applied_revision"]

        self.wait(server, stored, "the writes stored")

    def fill_segments(self, server):
        self.write(server, 5, 40_000)

    def give_files(self, server):
        """Restarts the server until it has a snapshot and a table."""
        server.stop()
        server.start("--snapshot-interval=1s")
        self.wait(server, lambda: server.metrics()["pando_store_snapshots_total"], "a snapshot")
        server.stop()
        server.start()

    def assert_repaired(self, server):
        """Waits until the server has every node and a vote, and keeps no damaged files."""
        def done():
            status, body = server.http("/diagnostics")
            state = json.loads(body) if status == 200 else None
            return state and not (state["not_serving"] or state["rejoining"] or
                                  state["damage"]["set_aside"])

        self.wait(server, done, "the repair")
        self.assertEqual(list(server.data_dir.glob("damaged*")), [])
        self.write(server)
        client = self.client(server)
        self.assertEqual({name: client.get(f"/{name}")[0].decode() for name in self.nodes},
                         self.nodes)
        members = json.loads(server.pando("status", "-o", "json").stdout)["members"]
        self.assertNotIn("learner", [member["role"].lower() for member in members])
        self.wait_stored(server)

    def assert_intact(self, server):
        """Waits until the damaged files are gone, and stops the server."""
        def intact():
            self.write(server)
            server.stop()
            if offline("--check", server.data_dir).returncode == 0:
                return True
            server.start()
            return False

        harness.wait_until(intact, "a data directory without damage")


class OwnFiles(RepairTest):
    """The server's own files suffice, so it keeps its storage id. Two servers are hit at once."""

    def test_at_the_start(self):
        victims = self.ensemble()[:2]
        self.write(victims[0], 3)
        self.give_files(victims[0])  # the other rebuilds its tree from the log alone
        victims[1].stop()
        victims[1].start()
        before = [storage_id(server) for server in victims]
        kinds = ("table", "manifest", "LevelDB's CURRENT", "LevelDB's log", "CURRENT", "changes")
        for harm, kind in itertools.product(HARMS, kinds):
            self.write(victims[0])
            for server in victims:
                server.stop()
                harm(FILES[kind](server))
            for server in victims:
                server.spawn()
            for server in victims:
                self.assert_repaired(server)
            self.assertEqual([storage_id(server) for server in victims], before, (kind, harm))
        for server in victims:
            self.assertIn("rebuilt the tree", whole_log(server))
            self.assert_intact(server)
            server.start()

    def test_old_log_segment_stops_nothing(self):
        servers = self.ensemble("--self-repair=off")
        for harm in HARMS:
            self.fill_segments(servers[0])
            for server in servers:
                self.assert_repaired(server)
            for server in servers:
                server.stop()
                harm(FILES["old segment"](server))
                self.assertEqual(offline("--check", server.data_dir).returncode, 1)
                self.assertEqual(offline("--backup", server.data_dir).returncode, 0)
            for server in servers:
                server.spawn()
            for server in servers:
                self.assert_repaired(server)
                self.assertEqual(damage_of(server)["last_part"], "log")
            for server in servers:
                self.assert_intact(server)
                server.start()

    def test_while_running_without_a_restart(self):
        server = self.ensemble()[0]
        self.write(server)
        self.give_files(server)
        intact = {name: FILES[name](server).read_bytes() for name in ("identity", "CURRENT")}
        parts = {"identity": "identity", "CURRENT": "tree", "snapshot": "snapshot",
                 "changes": "changes", "newest segment": "log"}
        for count, ((kind, part), harm) in enumerate(itertools.product(parts.items(), HARMS), 1):
            self.write(server)
            snapshots = server.metrics()["pando_store_snapshots_total"]
            harm(FILES[kind](server))
            self.wait(server, lambda n=count: damage_of(server)["files"] >= n, f"{kind}, {harm}")
            self.assertEqual(damage_of(server)["last_part"], part)
            if kind == "snapshot":
                self.wait(server, lambda n=snapshots:
                          server.metrics()["pando_store_snapshots_total"] > n, "a new snapshot")
            elif kind in ("identity", "CURRENT"):
                self.assertEqual(FILES[kind](server).read_bytes(), intact[kind])
        metrics = server.metrics()
        self.assertEqual(metrics["pando_storage_damage_total"], len(parts) * len(HARMS))
        self.assertGreater(metrics["pando_storage_damage_timestamp_seconds"], 1e9)
        self.assertNotIn("restarting", whole_log(server))
        self.assert_repaired(server)
        self.assert_intact(server)

    def test_damaged_tree_restarts_the_process_in_place(self):
        victims = self.ensemble()[:2]
        self.write(victims[0], 3)
        for server in victims:
            server.stop()
            server.start()
        before = [storage_id(server) for server in victims]
        for count, harm in enumerate(HARMS, 1):
            for server in victims:
                harm(FILES["table"](server))
            for server in victims:
                self.wait(server, lambda s=server, n=count:
                          whole_log(s).count("rebuilt the tree") == n, "a new tree")
            for server in victims:
                self.assert_repaired(server)
                self.assertEqual(damage_of(server)["last_part"], "tree")
                name = pathlib.Path(f"/proc/{server.process.pid}/comm").read_text()
                self.assertEqual(name, "pandod\n")
            # The rebuilt tree has the nodes in LevelDB's log, until it is opened again.
            for server in victims:
                self.assertEqual(server.stop(), 0)
                server.start()
        self.assertEqual([storage_id(server) for server in victims], before)


class KeptSettings(RepairTest):
    """A server that restarts itself has the settings that it had, wherever they came from."""

    USERS = 'Server { DigestLoginModule required user_ann="ann-secret" user_super="unused"; };'

    def pipe(self, text):
        reader, writer = os.pipe()
        self.addCleanup(os.close, reader)
        os.write(writer, text.encode())
        os.close(writer)
        return reader

    def restart(self, server):
        delete(FILES["LevelDB's CURRENT"](server))
        count = whole_log(server).count("data dir opened")
        self.wait(server, lambda: whole_log(server).count("data dir opened") > count, "a restart")
        server.wait_ready()

    def assert_needs_password(self, server, *words):
        refused = server.pando("ls", "/", *words, check=False)
        self.assertIn("requires authentication", refused.stderr)
        server.pando("ls", "/", "--auth=sasl:ann:ann-secret", *words)
        server.pando("ls", "/", "--auth=sasl:super:super-secret", *words)

    def test_from_pipes(self):
        certs = Certs(self.folder / "certs")
        password = self.pipe("super-secret")
        key = self.pipe(pathlib.Path(certs.path("server.key")).read_text())
        users = self.folder / "users"
        os.mkfifo(users)
        self.popen(["cp", "/dev/stdin", users], stdin=self.pipe(self.USERS))
        config = (f"require-auth = sasl\nsasl-users = {users}\nhttp-tls = off\n"
                  f"sasl-super-password = file:/dev/fd/{password}\n"
                  f"tls-cert = {certs.path('server.crt')}\ntls-key = /dev/fd/{key}\n")
        server = self.server(*FLAGS, "--config=-")
        server.start(stdin=self.pipe(config), pass_fds=(password, key))
        users.unlink()
        words = (f"--tls-ca={certs.path('ca.crt')}",)
        process = pathlib.Path(f"/proc/{server.process.pid}")
        for _ in range(2):
            server.pando("create", "-s", "/n", "--auth=sasl:ann:ann-secret", *words)
            self.restart(server)
            self.assert_needs_password(server, *words)
            for name in ("environ", "cmdline"):
                self.assertNotRegex((process / name).read_bytes(), b"-secret|PRIVATE KEY")

    def test_from_files_that_were_edited_or_deleted(self):
        config, users, password = (self.folder / name for name in ("config", "users", "password"))
        users.write_text(self.USERS)
        password.write_text("super-secret")
        config.write_text(f"require-auth = sasl\nsasl-users = {users}\n"
                          f"sasl-super-password = file:{password}\n")
        server = self.server(*FLAGS, f"--config={config}").start()
        config.write_text("a-later-flag = on\n")
        password.unlink()
        self.restart(server)
        self.assert_needs_password(server)


class FromPeers(RepairTest):
    def test_at_the_start(self):
        servers = self.ensemble()
        cases = itertools.product(("identity", "newest segment"), HARMS)
        for server, (kind, harm) in zip(itertools.cycle(servers), cases):
            self.write(server)
            before = storage_id(server)
            server.kill()  # so that the last batch has the write, and not a vote for a successor
            harm(FILES[kind](server))
            server.spawn()
            self.assert_repaired(server)
            self.assertNotEqual(storage_id(server), before, (kind, harm))

    def test_a_damaged_last_write_elects_no_leader_that_lacks_it(self):
        ensemble = harness.Ensemble(self.folder, "--store-interval=1m")
        self.addCleanup(ensemble.close)
        leader = ensemble.start().leader()
        damaged, behind = ensemble.followers()
        behind.kill()
        # Write through the API, so that this is the last entry of the log. The CLI would add the
        # close of its session.
        api.Caller(leader.ports[0]).ask("TreeService/Create", path="/last",
                                        data=b"the only intact copy")
        leader.kill()
        damaged.kill()
        segment = segments(damaged)[-1]
        segment.write_bytes(segment.read_bytes().replace(b"intact copy", b"intact cop!"))
        damaged.spawn()
        behind.spawn()
        self.wait(damaged, lambda: "incomplete or damaged" in damaged.log(), "the warning")
        self.wait(damaged, lambda: "start all voters" in str(damaged.http("/readyz?verbose")[1]),
                  "the reason why there is no leader")
        leader.spawn()
        for server in (leader, damaged, behind):
            server.wait_ready()
            self.assertEqual(server.pando("get", "/last").stdout, "the only intact copy")
        self.wait(damaged, lambda: not list(damaged.data_dir.glob("wal/doubtful-tail-*")),
                  "the end of the doubt")

    def test_while_another_server_rebuilds_its_tree(self):
        first, second, third = self.ensemble()
        self.write(first, 3)
        for server in (first, second):
            server.stop()
        shutil.rmtree(first.data_dir / "wal")
        shutil.rmtree(next(second.data_dir.glob("state-*")))
        first.spawn()
        second.spawn()
        for server in (first, second, third):
            self.assert_repaired(server)

    @harness.smoke
    def test_directory_is_deleted_while_running(self):
        server = self.ensemble()[0]
        self.write(server, 3)
        before = storage_id(server)
        gone = server.data_dir.rename(self.folder / "gone")
        harness.wait_until(lambda: shutil.rmtree(gone, ignore_errors=True) or not gone.exists(),
                           "the directory deleted")
        self.wait(server, lambda: whole_log(server).count("data dir opened") == 2, "a restart")
        self.assert_repaired(server)
        self.assertNotEqual(storage_id(server), before)

    def test_old_copy_is_replaced(self):
        server, other, _ = self.ensemble()
        self.write(server)
        server.stop()
        copy = shutil.copytree(server.data_dir, self.folder / "copy")
        server.start()
        self.write(server, 3)
        self.wait_stored(other)
        server.stop()
        shutil.rmtree(server.data_dir)
        copy.rename(server.data_dir)
        server.spawn()
        self.wait(server, lambda: "set the damaged data aside" in whole_log(server), "a restart")
        self.assert_repaired(server)
        self.assertNotIn(PUT_BACK, whole_log(server))

    def test_without_an_intact_majority_all_wait_and_keep_their_data(self):
        servers = self.ensemble()
        self.write(servers[0], 3)
        for server in servers:
            self.assert_repaired(server)
        for server in servers:
            server.stop()
        newest = {server: FILES["newest segment"](server) for server in servers}
        for server, path in newest.items():
            path.rename(self.folder / f"segment-{server.id}")
        for _ in ("with damage", "with an empty directory"):
            for server in servers:
                server.spawn()
            # Long enough for new servers to form an ensemble, which these must not do.
            done = servers[0].pando("ls", "/", "--timeout", "2s", check=False)
            self.assertNotEqual(done.returncode, 0, done.stdout)
            for server in servers:
                self.assertEqual(server.http("/readyz")[0], 503)
                self.assertEqual(server.metrics()["pando_storage_set_aside"], 1)
                server.stop()
        # An operator finds the missing files, and moves the data back.
        for server, path in newest.items():
            kept = (server.data_dir / "damaged").rename(self.folder / "kept")
            self.assertIn(path.name, (kept / "why").read_text())
            shutil.rmtree(server.data_dir)
            kept.rename(server.data_dir)
            (self.folder / f"segment-{server.id}").rename(path)
            server.spawn()
        for server in servers:
            self.assert_repaired(server)


class PutBack(RepairTest):
    faulty = doctor.DoctorCase.faulty

    def setUp(self):
        super().setUp()
        self.servers = self.ensemble()
        self.write(self.servers[0], 3)
        for server in self.servers:
            self.assert_repaired(server)
        self.before = [storage_id(server) for server in self.servers]

    def stop_all(self):
        for server in self.servers:
            server.stop()

    def hide_segment(self, server):
        """Starts the server without its newest segment. Returns a function that undoes the harm."""
        segment = FILES["newest segment"](server)
        hidden = segment.rename(self.folder / segment.name)
        server.spawn()
        self.wait(server, lambda: damage_of(server).get("set_aside"), "the data set aside")
        return lambda: hidden.rename(server.data_dir / "damaged/wal" / segment.name)

    def assert_all_back(self):
        for server in self.servers:
            self.assert_repaired(server)
        self.assertEqual([storage_id(server) for server in self.servers], self.before)

    def test_all_servers_outlast_failing_reads(self):
        switch = self.folder / "failing"
        environment = self.faulty(FAULT_READ_FILE=str(switch),
                                  ASAN_OPTIONS="verify_asan_link_order=0")
        self.stop_all()
        for server in self.servers:
            server.spawn(env=environment)
        # The word "/data-" is in the path of every file. The many rounds show that restarts whose
        # damage was not real do not add up to the limit.
        for count, word in enumerate(["/tree/"] + ["/data-"] * 6, 1):
            for server in self.servers:
                server.wait_ready()
            switch.write_text(word)
            for server in self.servers:
                self.wait(server, lambda s=server, n=count:
                          whole_log(s).count("waits until the disk works") == n, "waiting")
            switch.unlink()
            self.assert_all_back()

    def test_a_single_server_outlasts_failing_reads(self):
        switch = self.folder / "failing"
        server = self.servers[0]
        self.stop_all()
        shutil.rmtree(server.data_dir)
        server.flags = list(FLAGS)
        server.start(env=self.faulty(FAULT_READ_FILE=str(switch),
                                     ASAN_OPTIONS="verify_asan_link_order=0"))
        self.nodes = {}
        self.write(server)
        switch.write_text("/data-")
        self.wait(server, lambda: "waits until the disk works" in whole_log(server), "waiting")
        switch.unlink()
        self.assert_repaired(server)

    def test_a_tree_that_can_be_read_again_keeps_its_history(self):
        switch = self.folder / "failing"
        server = self.servers[0]
        server.stop()
        server.start(env=self.faulty(FAULT_READ_FILE=str(switch), FAULT_READ_THREAD="pando-scrub",
                                     ASAN_OPTIONS="verify_asan_link_order=0"))
        switch.write_text("/tree/")
        self.wait(server, lambda: "the tree is sound" in whole_log(server), "the check")
        switch.unlink()
        self.assert_all_back()
        self.assertNotIn("rebuilt the tree", whole_log(server))

    def test_server_that_waits_for_its_disk_can_be_stopped(self):
        server = self.servers[0]
        switch = self.folder / "failing"
        switch.write_text("/data-")
        self.stop_all()
        server.spawn(env=self.faulty(FAULT_READ_FILE=str(switch),
                                     ASAN_OPTIONS="verify_asan_link_order=0"))
        self.wait(server, lambda: "waits until the disk works" in whole_log(server), "waiting")
        self.assertEqual(server.stop(), 0)
        for server in self.servers:
            server.spawn()
        self.assert_all_back()

    def test_running_servers_notice_that_their_data_is_sound(self):
        self.stop_all()
        for undo in [self.hide_segment(server) for server in self.servers]:
            undo()
        self.assert_all_back()

    def test_data_whose_storage_id_was_replaced_meanwhile_becomes_a_member_again(self):
        server = self.servers[0]
        self.stop_all()
        undo = self.hide_segment(server)
        server.stop()
        undo()
        # The copy stands for a server that the leader has replaced before it got any data.
        copy = shutil.copytree(server.data_dir, self.folder / "copy")
        shutil.rmtree(server.data_dir / "damaged")
        for one in self.servers:
            one.spawn()
        self.assert_repaired(server)
        server.stop()
        shutil.rmtree(server.data_dir)
        copy.rename(server.data_dir)
        server.spawn()
        self.assert_all_back()

    def test_nothing_is_put_back_over_data(self):
        server = self.servers[0]
        self.stop_all()
        undo = self.hide_segment(server)
        server.stop()
        undo()
        damaged = (server.data_dir / "damaged").rename(self.folder / "damaged")
        for one in self.servers:
            one.spawn()
        self.assert_repaired(server)
        rejoined = storage_id(server)
        server.stop()
        damaged.rename(server.data_dir / "damaged")
        server.spawn()
        self.assert_repaired(server)
        self.assertEqual(storage_id(server), rejoined)

    def test_data_stays_if_the_server_gets_that_of_another_ensemble(self):
        first, second, _ = self.servers
        self.stop_all()
        for server in self.servers:
            server.data_dir.rename(self.folder / f"old-{server.id}")
            server.flags = [flag for flag in server.flags if "--cluster-id" not in flag]
            server.spawn()
        harness.wait_until(lambda: first.pando("bootstrap", check=False).returncode == 0,
                           "a bootstrap")
        for server in self.servers:
            server.wait_ready()
        first.stop()
        shutil.rmtree(first.data_dir)
        (self.folder / "old-1").rename(first.data_dir)
        flip(first.data_dir / "identity")
        self.nodes = {}
        self.write(second)
        for start in ("the repair", "a later start"):
            first.spawn()
            self.wait(first, lambda: damage_of(first).get("kept"), start)
            (kept,) = damage_of(first)["kept"]
            self.assertIn("it belongs to cluster", kept["reason"])
            self.assertIn(kept["dir"], whole_log(first))
            report = doctor.DoctorCase.examine(self, first, "--only=damage")
            self.assertEqual(report.codes(), report.codes() | {"data-kept": [first.id]})
            self.assertIn(kept["dir"], report.text("data-kept"))
            self.assertTrue((pathlib.Path(kept["dir"]) / "wal").exists())
            self.wait(first, lambda: not damage_of(first)["set_aside"], "the end of the repair")
            first.stop()


class LeftAlone(RepairTest):
    def assert_refused(self, server, says):
        status, text = server.run_to_end()
        self.assertEqual(status, 1, text)
        self.assertIn(says, text)
        self.assertFalse((server.data_dir / "damaged").exists())

    @harness.smoke
    def test_only_voter_rebuilds_its_tree_but_sets_no_data_aside(self):
        server = self.server(*FLAGS).start()
        self.write(server, 3)
        server.stop()
        shutil.rmtree(server.data_dir / "state-1")
        server.spawn()
        self.assert_repaired(server)
        server.stop()
        flip(server.data_dir / "identity")
        self.assert_refused(server, "identity")
        flip(server.data_dir / "identity")
        delete(FILES["newest segment"](server))
        self.assert_refused(server, "is missing")

    def test_directory_that_is_not_this_members_data(self):
        first, second, third = self.ensemble()
        self.write(first)
        backup = self.folder / "backup"
        first.pando("snapshot", "save", backup)
        for server in (first, second, third):
            server.stop()
            flip(server.data_dir / "CURRENT")
            shutil.rmtree(server.data_dir / "wal")
        (first.data_dir / "condemned").write_text("it has diverged")
        flip(first.data_dir / "identity")
        self.assert_refused(first, "it has diverged")
        second.data_dir = third.data_dir
        self.assert_refused(second, "belongs to server 3")
        third.data_dir = self.folder / "restored"
        first.pando("snapshot", "restore", backup, "--data-dir", third.data_dir, "--id", 3)
        delete(third.data_dir / "identity")
        self.assert_refused(third, "a restore was interrupted")

    def test_scrub_only_reports_a_damaged_tree_if_repair_is_off(self):
        server = self.server(*FLAGS, "--self-repair=off").start()
        self.write(server, 3)
        server.stop()
        server.start()
        flip(FILES["table"](server))
        self.wait(server, lambda: damage_of(server)["last_part"] == "tree", "the scrub")
        passes = server.metrics()["pando_scrub_passes_total"]
        self.wait(server, lambda: server.metrics()["pando_scrub_passes_total"] > passes + 2, "more")
        self.assertEqual(damage_of(server)["files"], 1)
        self.write(server)

    def test_damage_that_keeps_coming_back_stops_the_server(self):
        server = self.server(*FLAGS).start()
        self.write(server)
        for count in range(1, 7):
            self.wait(server, lambda n=count: whole_log(server).count(" serving ") == n, "serving")
            delete(FILES["LevelDB's CURRENT"](server))
        self.assertEqual(server.process.wait(harness.DEADLINE_S), 70)
        self.assertIn("replace the disk", server.log())

    def test_scrub_finds_nothing_in_files_that_change(self):
        server = self.server("--wal-segment-bytes=64KiB", "--store-interval=1ms",
                             "--scrub-interval=1ms", "--snapshot-wal-bytes=256KiB",
                             "--changes-bytes=256KiB").start()
        client = self.client(server)
        client.create("/a")
        written = 0
        # Enough for LevelDB to write tables and compact them.
        while written < 500 or server.metrics()["pando_scrub_passes_total"] < 5:
            client.set("/a", os.urandom(100_000))
            written += 1
        self.assertGreater(server.metrics()["pando_scrub_bytes_total"], 0)
        self.wait_stored(server)
        self.assertEqual(server.stop(), 0)
        self.assertNotIn(FOUND, whole_log(server))


if __name__ == "__main__":
    harness.main()
