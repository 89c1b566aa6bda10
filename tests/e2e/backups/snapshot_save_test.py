"""Tests backups of stopped servers, and a `snapshot save` that is stopped or gets no data."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess

import harness
from harness import zookeeper_client


class SaveTest(harness.TestCase):
    def fill(self, server, count, size):
        client = zookeeper_client.Client(server)
        self.addCleanup(client.close)
        client.connect()
        for i in range(count):
            client.create(f"/n{i}", bytes([i]) * size)
        return client


class FromDataDir(SaveTest):
    def save(self, server, *words):
        return server.pando("snapshot", "save", "--from-data-dir", server.data_dir,
                            self.folder / "backup", *words, check=False)

    def nodes_in_backup(self):
        """Returns the nodes of a server that is restored from the backup."""
        again = self.server(data_dir=self.folder / "restored")
        again.pando("snapshot", "restore", self.folder / "backup", "--data-dir", again.data_dir)
        return self.nodes(again.start())

    @staticmethod
    def nodes(server):
        listed = json.loads(server.pando("ls", "-R", "-o", "json", "/").stdout)
        return [node for node in listed if not node["path"].startswith("/zookeeper")]

    @staticmethod
    def contents(server):
        return {path: (path.stat().st_mtime_ns, path.is_file() and path.read_bytes())
                for path in [server.data_dir, *server.data_dir.rglob("*")]}

    def test_survivor_gives_a_new_ensemble_every_acknowledged_write(self):
        old = harness.Ensemble(self.folder, "--store-interval=1m")
        self.addCleanup(old.close)
        old.start()
        survivor = old.followers()[0]
        self.fill(survivor, 30, 100).delete("/n7")
        nodes = self.nodes(survivor)
        self.assertIn("in use", self.save(survivor).stderr)
        old.close()
        before = self.contents(survivor)
        done = self.save(survivor)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("not committed", done.stderr)
        self.assertEqual(self.contents(survivor), before)

        # Every address of the new ensemble is different.
        (self.folder / "new").mkdir()
        new = harness.Ensemble(self.folder / "new", with_id=False)
        self.addCleanup(new.close)
        for server in new.servers.values():
            server.pando("snapshot", "restore", self.folder / "backup", "--id", server.id,
                         "--data-dir", server.data_dir)
        self.assertEqual(self.nodes(new.start()), nodes)

    @harness.smoke
    def test_damaged_tree_is_rebuilt_from_the_log(self):
        server = self.server().start()
        self.fill(server, 5, 100)
        nodes = self.nodes(server)
        server.stop()
        (server.data_dir / "state-1" / "tree" / "CURRENT").unlink()
        done = self.save(server)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.nodes_in_backup(), nodes)

    def test_damaged_log_is_left_out_only_on_request(self):
        server = self.server().start()
        self.fill(server, 5, 100)
        nodes = self.nodes(server)
        server.stop()
        max(server.data_dir.glob("wal/*.wal")).unlink()
        done = self.save(server)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("--without-log", done.stderr)
        self.assertEqual(list(self.folder.glob("backup*")), [])
        done = self.save(server, "--without-log")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.nodes_in_backup(), nodes)


class Stopped(SaveTest):
    def test_signal_ends_it_and_leaves_no_file(self):
        silent = harness.SilentListener()
        self.addCleanup(silent.close)
        for sig, status in ((signal.SIGTERM, 1), (signal.SIGINT, 1), (signal.SIGHUP, -1)):
            save = self.popen([harness.PANDO, "snapshot", "save", self.folder / "backup",
                               "--endpoints", silent.endpoint, "--timeout", "10m"],
                              stderr=subprocess.PIPE, env=harness.clean_environment())
            threads = pathlib.Path(f"/proc/{save.pid}/task")
            harness.wait_until(lambda t=threads: len(os.listdir(t)) > 2, "it connects")
            save.send_signal(sig)
            self.assertEqual(save.wait(harness.DEADLINE_S), status)
            self.assertEqual(os.listdir(self.folder), [])

    def test_timeout_is_for_the_server_and_not_for_the_reader(self):
        server = self.server().start()
        self.fill(server, 40, 1_000_000)  # more than the connection buffers

        def outlasts_its_timeout():
            """Returns a save that has waited for its reader for longer than --timeout."""
            save = self.popen([harness.PANDO, "snapshot", "save", "-", "--timeout", "2s"],
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              env=server.environment())
            save.stdout.buffer.read(1)
            with contextlib.suppress(subprocess.TimeoutExpired):
                save.wait(2.2)
            return save if save.returncode is None else None

        def blames_the_server():
            save = harness.wait_until(outlasts_its_timeout, "a save that waits for its reader")
            server.process.send_signal(signal.SIGSTOP)
            save.stdout.buffer.read()
            self.assertEqual(save.wait(harness.DEADLINE_S), 69)
            server.process.send_signal(signal.SIGCONT)
            return "sent no part of the backup for 2000 ms" in save.stderr.read()

        # Retry, because on a busy machine the server may close the unread connection first.
        harness.wait_until(blames_the_server, "a save that ends with the server's silence")


if __name__ == "__main__":
    harness.main()
