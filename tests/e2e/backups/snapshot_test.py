"""Tests backups: save under load, inspect, and restore as one server and as three."""

import json
import os
import re
import shutil
import stat
import subprocess
import threading

import harness
from harness import api

REFUSED = 1
GAP = 10**12  # between the revisions of a backup and of the restored ensemble


def run(*words, **popen):
    return subprocess.run([*map(str, words)], capture_output=True, text=True,
                          timeout=harness.DEADLINE_S, env=harness.clean_environment(), **popen)


class SnapshotTest(harness.TestCase):
    def filled(self, *flags, **options):
        """Returns a server with various nodes."""
        server = self.server(*flags, **options).start()
        for path, data in (("/config/color", "blue"), ("/config/empty", ""), ("/queue", "q")):
            server.pando("create", "-p", path, data)
        server.pando("create", "/null")
        server.pando("set", "/config/color", "green")
        for _ in range(3):
            server.pando("create", "-s", "/queue/n-", "x" * 5000)
        server.pando("rm", "/queue/n-0000000001")
        return server

    def holding(self, server, path):
        """Creates an ephemeral node, whose session lasts until the end of the test."""
        holder = self.popen([harness.PANDO, "create", "-e", path], stdout=subprocess.PIPE,
                            stderr=subprocess.DEVNULL, env=server.environment())
        self.assertEqual(harness.Lines(holder.stdout).next().strip(), path)

    def saved(self, server, name="backup"):
        path = self.folder / name
        server.pando("snapshot", "save", path)
        return path

    @staticmethod
    def inspected(path):
        done = run(harness.PANDO, "snapshot", "inspect", path, "-o", "json")
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    @staticmethod
    def restore(path, data_dir, *words):
        return run(harness.PANDO, "snapshot", "restore", path, "--data-dir", data_dir, *words)

    def restored(self, path, *words, server_id=1, ports=None, flags=()):
        """Restores the backup. Returns a server with the new data dir, without starting it."""
        data_dir = self.folder / f"restored-{server_id}"
        done = self.restore(path, data_dir, "--id", server_id, *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return self.server(*flags, server_id=server_id, data_dir=data_dir, ports=ports)

    def nodes(self, server):
        """Returns the stat and the data of every node except the root."""
        listed = json.loads(server.pando("ls", "-R", "-o", "json", "/").stdout)
        data = {node["path"]: server.pando("get", "-o", "json", node["path"]).stdout
                for node in listed}
        return listed, data

    @staticmethod
    def cluster(server):
        return json.loads(server.pando("status", "-o", "json").stdout)["cluster_id"]

    def assert_refuses_to_watch_from(self, server, revision):
        done = server.pando("watch", "-r", "--from", revision, "/", check=False,
                            stdin=subprocess.DEVNULL)
        self.assertEqual(done.returncode, REFUSED, done.stdout)
        self.assertIn("(COMPACTED)", done.stderr)


class Save(SnapshotTest):
    def test_save_and_inspect_report_the_same(self):
        server = self.filled()
        self.holding(server, "/alive")
        path = self.folder / "backup"
        said = server.pando("snapshot", "save", path).stdout
        facts = self.inspected(path)
        self.assertRegex(said, rf"\Asaved 9 nodes at revision {facts['revision']}, .* in .* s\n\Z")
        self.assertEqual(facts["cluster_id"], self.cluster(server))
        self.assertEqual(facts["nodes"], 9)
        self.assertEqual(facts["sessions"], 1)
        self.assertEqual(facts["bytes"], path.stat().st_size)
        self.assertEqual(facts["format"], 1)
        self.assertEqual(facts["checksum"], "ok")
        changed = json.loads(server.pando("stat", "/alive", "-o", "json").stdout)["stat"]
        self.assertEqual(facts["time_ms"], changed["mtime_ms"])
        self.assertGreaterEqual(facts["revision"], changed["create_revision"])
        text = run(harness.PANDO, "snapshot", "inspect", path).stdout
        for word in (facts["cluster_id"], str(facts["revision"]), "20", "checksum"):
            self.assertIn(word, text)

    def test_backup_is_private_and_replaces_an_old_one(self):
        server = self.filled()
        path = self.folder / "backup"
        path.write_text("an older one")
        server.pando("snapshot", "save", path)
        self.assertEqual(stat.S_IMODE(path.stat().st_mode), 0o600)
        self.assertEqual(self.inspected(path)["nodes"], 8)
        self.assertEqual(self.beside(path), [])

    def beside(self, path):
        return [name for name in os.listdir(path.parent)
                if name.startswith(path.name) and name != path.name]

    def test_save_to_standard_output(self):
        server = self.filled()
        piped = server.pando("snapshot", "save", "-", text=False)
        self.assertEqual(piped.stderr, b"")
        done = subprocess.run([harness.PANDO, "snapshot", "inspect", "-", "-o", "json"],
                              input=piped.stdout, capture_output=True, timeout=harness.DEADLINE_S)
        self.assertEqual(json.loads(done.stdout)["bytes"], len(piped.stdout))

    def test_failed_write_leaves_no_file(self):
        server = self.filled()
        (self.folder / "dir").mkdir()
        for path, says in ((self.folder / "dir", "not a regular file"),
                           ("/dev/null", "not a regular file"),
                           (self.folder / "nowhere" / "backup", "No such file"),
                           ("/proc/backup", "cannot write")):
            done = server.pando("snapshot", "save", path, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertRegex(done.stderr, r"\Apando: [^\n]+\n\Z")
            self.assertIn(says, done.stderr)
        self.assertEqual(os.listdir(self.folder / "dir"), [])

    def test_save_without_a_server_creates_no_file(self):
        server = self.server()
        path = self.folder / "backup"
        done = server.pando("snapshot", "save", path, "--timeout", "300ms", check=False)
        self.assertEqual(done.returncode, 69)
        self.assertFalse(path.exists())
        self.assertEqual(self.beside(path), [])

    def test_backup_under_load_is_consistent(self):
        """Each transaction sets two nodes to the same value, so they must be equal in every backup.
        It must also contain all writes that were acknowledged before it began."""
        server = self.server().start()
        server.pando("create", "/x", "0")
        server.pando("create", "/y", "0")
        bulk = self.folder / "bulk"
        bulk.mkdir()
        for i in range(40):
            (bulk / str(i)).write_bytes(os.urandom(200_000))
        server.pando("import", bulk, "/bulk")  # so that a backup has many chunks
        stop, acknowledged, failed = threading.Event(), [0], []

        def write():
            for i in range(1, 100_000):
                if stop.is_set():
                    return
                transaction = f"then set /x {i}\nthen set /y {i}\n"
                done = server.pando("txn", "-", check=False, input=transaction)
                if done.returncode != 0:
                    failed.append(done.stderr)
                    return
                acknowledged[0] = i

        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(stop.set)
        backups = []
        for number in range(4):
            harness.wait_until(lambda n=number: acknowledged[0] > 5 * n or failed, "writes")
            before = acknowledged[0]
            backups.append((before, self.saved(server, f"backup-{number}")))
        stop.set()
        writer.join()
        self.assertEqual(failed, [])
        for number, (before, path) in enumerate(backups):
            self.assertEqual(self.inspected(path)["nodes"], 1 + 2 + 1 + 40)
            again = self.restored(path, server_id=number + 1).start()
            x, y = (int(again.pando("get", "-o", "raw", name).stdout) for name in ("/x", "/y"))
            self.assertEqual(x, y)
            self.assertGreaterEqual(x, before)
            again.stop()


class RestoreOne(SnapshotTest):
    @harness.smoke
    def test_every_node_is_restored(self):
        server = self.filled()
        before = self.nodes(server)
        path = self.saved(server)
        again = self.restored(path).start()
        self.assertEqual(self.nodes(again), before)
        self.assertNotEqual(self.cluster(again), self.cluster(server), "the cluster id is not new")
        # Revisions and sequential numbers continue after those of the old server.
        self.assertEqual(again.pando("create", "-s", "/queue/n-").stdout, "/queue/n-0000000003\n")
        made = json.loads(again.pando("create", "/new", "-o", "json").stdout)["stat"]
        self.assertGreater(made["create_revision"], self.inspected(path)["revision"] + GAP)
        again.kill()
        again.start()
        self.assertEqual(json.loads(again.pando("stat", "/new", "-o", "json").stdout)["stat"], made)
        # The old server is unchanged.
        self.assertEqual(self.nodes(server), before)

    def test_sessions_and_ephemerals_are_left_out(self):
        server = self.filled()
        self.holding(server, "/alive")
        self.holding(server, "/queue/lock")
        path = self.saved(server)
        done = self.restore(path, self.folder / "restored")
        self.assertRegex(done.stdout, r"\Arestored 8 nodes .*left out 2 sessions with 2 ephemeral")
        again = self.server(data_dir=self.folder / "restored").start()
        self.assertEqual(json.loads(again.pando("session", "ls", "-o", "json").stdout), [])
        listed = again.pando("ls", "-R", "/").stdout.split()
        self.assertNotIn("/alive", listed)
        self.assertNotIn("/queue/lock", listed)
        shown = json.loads(again.pando("stat", "/queue", "-o", "json").stdout)["stat"]
        self.assertEqual(shown["children_count"], 2)

    def test_old_watch_positions_are_compacted(self):
        server = self.filled()
        path = self.saved(server)
        server.pando("create", "/after-the-backup")
        lost = json.loads(server.pando("stat", "/after-the-backup", "-o", "json").stdout)
        again = self.restored(path).start()
        self.assert_refuses_to_watch_from(again, lost["stat"]["create_revision"])
        self.assert_refuses_to_watch_from(again, 2)

    def test_restored_server_can_be_saved_and_restored(self):
        server = self.filled()
        path = self.saved(server)
        first = self.restored(path).start()
        second = self.saved(first, "second")
        self.assertGreater(self.inspected(second)["revision"], GAP)
        above = self.restored(second, server_id=2).start()
        self.assertEqual(self.nodes(above), self.nodes(first))
        # Restore the first backup again, above the revisions of the first restored ensemble.
        last = self.inspected(second)["revision"]
        twice = self.restored(path, "--above", last, server_id=3).start()
        made = json.loads(twice.pando("create", "/new", "-o", "json").stdout)["stat"]
        self.assertGreater(made["create_revision"], last)
        # The clock is far from this revision, so the restore cannot rely on it.
        ahead = self.restored(path, "--above", 2 * last, server_id=4).start()
        made = json.loads(ahead.pando("create", "/new", "-o", "json").stdout)["stat"]
        self.assertGreater(made["create_revision"], 2 * last + GAP)

    def test_each_restore_gives_out_higher_tokens(self):
        old = self.filled()
        older = self.saved(old)
        old.pando("create", "/later")
        last = 0
        for server_id, path in enumerate((older, older, self.saved(old, "newer")), start=1):
            server = self.restored(path, server_id=server_id).start()
            lock = api.Caller(server.ports[0]).with_session().ask("LockService/Lock", name="/lock")
            self.assertGreater(lock["fencing_token"], last)
            last = lock["fencing_token"]

    def test_a_session_of_the_old_ensemble_is_told_that_it_has_ended(self):
        old = self.filled()
        path = self.saved(old)
        caller = api.Caller(old.ports[0]).with_session()
        cluster = int(self.cluster(old), 16)
        caller = caller.but(port=self.restored(path).start().ports[0])
        for method in ("SessionService/KeepAlive", "SessionService/Attach", "TreeService/Pipeline"):
            outcome = caller.call(method, header={"cluster_id": cluster,
                                                  "session_id": caller.session})
            self.assertEqual(outcome.reason, "SESSION_EXPIRED", method)
        outcome = caller.call("SessionService/Open", header={"cluster_id": cluster})
        self.assertEqual(outcome.reason, "WRONG_CLUSTER")

    def test_snapshots_in_the_data_dir_can_be_restored(self):
        server = self.filled("--snapshot-interval=1s")
        snapshots = server.data_dir / "snapshots"
        path = harness.wait_until(lambda: snapshots.exists() and sorted(
            snapshots.glob("*.snapshot")), "a snapshot")[-1]
        server.stop()
        self.assertGreater(self.restored(path).start().metrics()["pando_tree_nodes"], 0)

    def test_restored_dir_can_be_checked_and_recovered(self):
        again = self.restored(self.saved(self.filled()))
        done = run(harness.PANDOD, "--check", again.data_dir)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        again.start()
        harness.wait_until(lambda: list(again.data_dir.glob("snapshots/*.snapshot")),
                           "its first snapshot, at once")
        before = self.nodes(again)
        again.kill()
        done = run(harness.PANDOD, "--recover", again.data_dir)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        again.start()
        self.assertEqual(self.nodes(again), before)


class RestoreThree(SnapshotTest):
    def three(self, path, **others):
        """Returns three servers of a new ensemble, without starting them. `others` sets another
        backup for a server, or None for an empty one: server_2=path."""
        ports = {number: harness.free_ports(4) for number in (1, 2, 3)}
        list_of_all = ",".join(f"{number}=127.0.0.1:{ports[number][1]}" for number in ports)
        servers = []
        for number in ports:
            options = {"server_id": number, "ports": ports[number],
                       "flags": (f"--initial-cluster={list_of_all}",)}
            source = others.get(f"server_{number}", path)
            if source is not None:
                servers.append(self.restored(source, **options))
            else:
                flags = options.pop("flags")
                servers.append(self.server(*flags, data_dir=self.folder / f"empty-{number}",
                                           **options))
        return servers

    def start(self, servers):
        for server in servers:
            server.spawn()
        for server in servers:
            server.wait_ready()

    def test_restored_servers_form_an_ensemble(self):
        old = self.filled()
        self.holding(old, "/alive")
        before = self.nodes(old)
        before = ([node for node in before[0] if node["path"] != "/alive"],
                  {path: data for path, data in before[1].items() if path != "/alive"})
        servers = self.three(self.saved(old))
        self.start(servers)
        self.assertEqual(len({self.cluster(server) for server in servers}), 1)
        self.assertNotEqual(self.cluster(servers[0]), self.cluster(old))
        for server in servers:
            self.assertEqual(self.nodes(server), before)
        watch = harness.Watcher(servers[2], "/", out=self.folder / "events")
        self.addCleanup(watch.stop)
        made = json.loads(servers[0].pando("create", "/new", "x", "-o", "json").stdout)["stat"]
        revision = made["create_revision"]
        for server in servers:
            harness.wait_until(lambda s=server: "/new" in s.pando("ls", "-R", "/").stdout.split(),
                               "the write on every server")
        status = json.loads(servers[1].pando("status", "-o", "json").stdout)
        self.assertEqual(len(status["members"]), 3)
        # The ensemble works without one server, which catches up later.
        servers[1].kill()
        servers[0].pando("set", "/new", "y")
        newest = json.loads(servers[0].pando("stat", "/new", "-o", "json").stdout)["stat"]
        servers[1].start()
        harness.wait_until(lambda: servers[1].pando("get", "-o", "raw", "/new").stdout == "y",
                           "it has caught up")
        self.assertGreater(newest["modify_revision"], revision)
        watch.wait_for(newest["modify_revision"])
        # Without a majority, only a backup of a single server is possible.
        servers[1].kill()
        servers[2].kill()
        refused = servers[0].pando("snapshot", "save", self.folder / "none", "--timeout", "2s",
                                   check=False)
        self.assertEqual(refused.returncode, 69, refused.stderr)
        self.assertFalse((self.folder / "none").exists())
        servers[0].pando("snapshot", "save", "--local", self.folder / "alone")
        self.assertGreaterEqual(self.inspected(self.folder / "alone")["revision"],
                                newest["modify_revision"])

    def test_server_from_another_backup_prevents_formation(self):
        old = self.filled()
        path = self.saved(old)
        old.pando("create", "/later")
        servers = self.three(path, server_3=self.saved(old, "later"))
        self.assert_does_not_form(servers)
        # Restoring the right backup solves the problem.
        servers[2].close()
        shutil.rmtree(servers[2].data_dir)
        self.assertEqual(self.restore(path, servers[2].data_dir, "--id", 3).returncode, 0)
        servers[2].spawn()
        for server in servers:
            server.wait_ready()
        self.assertNotIn("/later", servers[0].pando("ls", "/").stdout.split())

    def test_empty_server_prevents_formation(self):
        self.assert_does_not_form(self.three(self.saved(self.filled()), server_3=None))

    def assert_does_not_form(self, servers):
        for server in servers:
            server.spawn()
        try:
            harness.wait_until(lambda: all("WRONG_CLUSTER" in server.log()
                                           for server in servers[:2]), "refused by name")
        except AssertionError as error:
            logs = "\n\n".join(server.log() for server in servers)
            raise AssertionError(f"{error}\n{logs}") from None
        self.assertIn("restore the same one", servers[0].log())
        for server in servers:
            self.assertEqual(server.http("/readyz")[0], 503)

    def test_server_of_the_old_ensemble_is_refused(self):
        ports = {number: harness.free_ports(4) for number in (1, 2, 3)}
        flags = ["--initial-cluster=" + ",".join(
            f"{number}=127.0.0.1:{ports[number][1]}" for number in ports)]
        old = [self.server(*flags, server_id=number, ports=ports[number],
                           data_dir=self.folder / f"old-{number}") for number in ports]
        for server in old:
            server.spawn()
        harness.wait_until(lambda: old[0].pando("bootstrap", check=False).returncode == 0,
                           "the bootstrap")
        old[0].pando("create", "/config", "x")
        path = self.saved(old[0])
        old[0].stop()
        old[1].stop()
        # The third server was not stopped, and uses an address of the new ensemble.
        new = [self.restored(path, server_id=number, ports=ports[number], flags=flags)
               for number in (1, 2)]
        for server in new:
            server.spawn()
        harness.wait_until(lambda: all("WRONG_CLUSTER" in server.log() for server in new),
                           "refused by name")
        for server in new:
            self.assertEqual(server.http("/readyz")[0], 503)
        old[2].stop()
        new.append(self.restored(path, server_id=3, ports=ports[3], flags=flags))
        new[2].spawn()
        for server in new:
            server.wait_ready()
            self.assertEqual(server.pando("get", "-o", "raw", "/config").stdout, "x")
        # It is also refused after the new ensemble has formed.
        new[2].stop()
        old[2].spawn()
        harness.wait_until(lambda: "belongs to cluster" in new[0].log() + new[1].log(), "refused")
        new[0].pando("set", "/config", "y")


class Refusals(SnapshotTest):
    def assert_refused(self, path, says):
        """Checks that restore and inspect fail with one line, and that restore creates nothing."""
        data_dir = self.folder / "target"
        done = self.restore(path, data_dir)
        self.assertEqual(done.returncode, REFUSED, done.stdout)
        self.assertRegex(done.stderr, r"\Apandod: [^\n]+\n\Z")
        self.assertRegex(done.stderr, says)
        self.assertFalse(data_dir.exists())
        data_dir.mkdir()
        self.assertEqual(self.restore(path, data_dir).returncode, REFUSED)
        self.assertEqual(os.listdir(data_dir), [])
        data_dir.rmdir()
        done = run(harness.PANDO, "snapshot", "inspect", path)
        self.assertEqual(done.returncode, REFUSED, done.stdout)
        self.assertEqual(done.stdout, "")
        self.assertRegex(done.stderr, r"\Apando: [^\n]+\n\Z")
        self.assertIn(str(path), done.stderr)

    def test_damaged_backups_are_refused(self):
        server = self.filled()
        bulk = self.folder / "bulk"
        bulk.mkdir()
        for i in range(8):
            (bulk / str(i)).write_bytes(os.urandom(100_000))
        server.pando("import", bulk, "/bulk")
        good = self.saved(server).read_bytes()
        self.assertGreater(len(good), 800_000)
        bad = self.folder / "bad"
        flips = {"header": 20, "header's checksum": 50, "first block's header": 58,
                 "first records": 80, "middle": len(good) // 2, "last records": len(good) - 50,
                 "trailer": len(good) - 20, "last byte": len(good) - 1}
        for where, offset in flips.items():
            with self.subTest(where):
                bad.write_bytes(good[:offset] + bytes([good[offset] ^ 1]) + good[offset + 1:])
                self.assert_refused(bad, rf"{bad} is damaged or incomplete: at byte \d+: ")
        for where, data in {"one byte": good[:1], "half a header": good[:30],
                            "header only": good[:56], "half": good[:len(good) // 2],
                            "without its end": good[:-1], "zeros": bytes(len(good))}.items():
            with self.subTest(where):
                bad.write_bytes(data)
                self.assert_refused(bad, rf"{bad} is damaged or incomplete: ")
        for data, says in ((b"", "is empty"), (good + b"x", "has other bytes behind"),
                           (good + good, f"head -c {len(good)}"),
                           (b"not a backup\n" * 1000, "is text")):
            with self.subTest(says):
                bad.write_bytes(data)
                self.assert_refused(bad, says)

    def test_unreadable_files_are_refused(self):
        (self.folder / "dir").mkdir()
        self.assert_refused(self.folder / "dir", "is a folder")
        self.assert_refused(self.folder / "nowhere", "nowhere")
        self.assert_refused(self.folder / "no" / "where", "no")
        secret = self.folder / "secret"
        secret.write_bytes(b"x")
        secret.chmod(0)
        if not os.access(secret, os.R_OK):  # root can read everything
            self.assert_refused(secret, "secret")

    def test_target_must_be_an_empty_folder(self):
        server = self.filled()
        path = self.saved(server)
        used = self.folder / "used"
        used.mkdir()
        (used / "file").write_text("mine")
        self.assert_not_taken(path, used)
        self.assertEqual((used / "file").read_text(), "mine")
        self.assertEqual(os.listdir(used), ["file"])
        self.assert_not_taken(path, server.data_dir)
        self.assert_not_taken(path, path)
        server.pando("create", "/still-there")

    def assert_not_taken(self, path, data_dir):
        done = self.restore(path, data_dir)
        self.assertEqual(done.returncode, REFUSED)
        self.assertRegex(done.stderr, r"\Apandod: [^\n]+ is not an empty folder: [^\n]+\n\Z")

    def test_misuse_of_a_restored_dir_is_refused(self):
        path = self.saved(self.filled())
        again = self.restored(path)
        status, text = again.run_to_end("--join=127.0.0.1:1")
        self.assertEqual(status, 1)
        self.assertRegex(text, "restored from a backup.*cannot --join")
        status, text = self.server(server_id=2, data_dir=again.data_dir).run_to_end()
        self.assertEqual(status, 1)
        self.assertIn("belongs to server 1, not 2", text)
        # The identity is written last, so it is missing if restore was killed.
        (again.data_dir / "identity").unlink()
        status, text = again.run_to_end()
        self.assertEqual(status, 1)
        self.assertIn("no file identity", text)

    def test_incomplete_restore_is_refused(self):
        server = self.filled()
        bulk = self.folder / "bulk"
        bulk.mkdir()
        for i in range(40):
            (bulk / str(i)).write_bytes(os.urandom(500_000))
        server.pando("import", bulk, "/bulk")  # so that reading the backup takes longer
        path = self.saved(server)
        interrupted = 0
        for number in range(5):
            data_dir = self.folder / f"killed-{number}"
            restoring = subprocess.Popen(
                [harness.PANDOD, "--restore", path, "--data-dir", data_dir, "--id", "1"],
                stdout=subprocess.DEVNULL, env=harness.clean_environment())
            while not (data_dir / "lock").exists() and restoring.poll() is None:
                pass
            restoring.kill()
            if restoring.wait() == 0:
                continue  # it ended before the kill
            status, text = self.server(data_dir=data_dir).run_to_end()
            self.assertEqual(status, 1, text)
            self.assertIn("no file identity", text)
            interrupted += 1
        self.assertGreater(interrupted, 0)

    def test_usage_errors(self):
        for words in (["save"], ["inspect"], ["restore", "x"], ["restore", "--data-dir", "x"], []):
            done = run(harness.PANDO, "snapshot", *words)
            self.assertEqual(done.returncode, 2, words)
            self.assertTrue(re.fullmatch(r"pando: [^\n]+\n", done.stderr), done.stderr)


if __name__ == "__main__":
    harness.main()
