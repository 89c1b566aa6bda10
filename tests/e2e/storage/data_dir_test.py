"""Tests what a data directory may hold besides Pando's files, which of these files may be missing,
and a server that cannot open any."""

import os
import resource
import shutil
import subprocess

import harness
from harness import zookeeper_client

FRESH = [".snapshot", "joins", "lost+found"]


def run(*words):
    done = subprocess.run([*map(str, words)], capture_output=True, text=True,
                          timeout=harness.DEADLINE_S, env=harness.clean_environment())
    return done.returncode, done.stdout + done.stderr


class DataDirTest(harness.TestCase):
    def directory(self, name, *folders):
        path = self.folder / name
        for folder in folders:
            (path / folder).mkdir(parents=True)
        return path

    def client(self, server):
        client = zookeeper_client.Client(server)
        self.addCleanup(client.close)
        client.connect()
        return client


class OtherFiles(DataDirTest):
    def test_fresh_volume_is_empty_for_every_command(self):
        volume = self.directory("volume", *FRESH)
        found = volume / "lost+found" / "#12"
        found.write_text("from fsck")
        for flag in ("--check", "--recover", "--backup"):
            status, text = run(harness.PANDOD, flag, volume)
            self.assertEqual(status, 1, text)
            self.assertIn("it is empty", text)
        server = self.server(data_dir=self.directory("first", *FRESH)).start()
        self.assertNotIn("WARN", server.log())
        server.pando("create", "/a", "1")
        good, bad = self.folder / "good", self.folder / "bad"
        server.pando("snapshot", "save", good)
        bad.write_bytes(good.read_bytes()[:-1])
        restore = (harness.PANDO, "snapshot", "restore", "--data-dir", volume)
        self.assertIn("damaged", run(*restore, bad)[1])
        self.assertEqual(sorted(os.listdir(volume)), FRESH)
        status, text = run(*restore, good)
        self.assertEqual(status, 0, text)
        self.assertEqual(self.server(data_dir=volume).start().pando("get", "/a").stdout, "1")
        self.assertEqual(found.read_text(), "from fsck")

    def test_data_of_another_program_is_refused_by_name(self):
        backup = self.folder / "backup"
        backup.write_text("")
        for program, folder in (("ZooKeeper", "version-2"), ("etcd", "member/wal")):
            path = self.directory(program.lower(), folder)
            top = folder.split("/")[0]
            for status, text in (
                    self.server(data_dir=path).run_to_end(), run(harness.PANDOD, "--check", path),
                    run(harness.PANDO, "snapshot", "restore", backup, "--data-dir", path)):
                self.assertEqual(status, 1, text)
                self.assertIn(f"data of {program} ({top})", text)
            self.assertEqual(os.listdir(path), [top])

    def test_other_files_get_a_warning(self):
        server = self.server(data_dir=self.directory("data", "photos")).start()
        self.assertRegex(server.log(), "WARN.*not Pando's.*photos")
        server.pando("create", "/a", "1")
        server.stop()
        # A directory that is Pando's already keeps working.
        (server.data_dir / "version-2").mkdir()
        server.start()
        self.assertRegex(server.log(), "WARN.*data of ZooKeeper")
        self.assertEqual(server.pando("get", "/a").stdout, "1")


class MissingFiles(DataDirTest):
    def filled(self):
        """Returns a server whose writes are only in its log, in several segments."""
        server = self.server("--wal-segment-bytes=64KiB", "--store-interval=1m",
                             "--self-repair=off").start()
        client = self.client(server)
        for i in range(12):
            client.create(f"/n{i}", bytes(10_000))
        return server

    def assert_missed(self, server, pattern, says):
        """Checks that nothing works without the last match, and nothing is changed meanwhile."""
        path, aside = sorted(server.data_dir.glob(pattern))[-1], self.folder / "aside"
        path.rename(aside)
        for status, text in (run(harness.PANDOD, "--check", server.data_dir), server.run_to_end()):
            self.assertEqual(status, 1, f"{path.name}: {text}")
            self.assertIn(says or path.name, text)
        self.assertFalse(path.exists())
        aside.rename(path)

    def test_missing_file_is_named_and_can_be_put_back(self):
        server = self.filled()
        for end in (server.kill, server.stop):
            end()
            self.assert_missed(server, "wal/*.wal", None)
            self.assert_missed(server, "wal", "log is missing")
            self.assert_missed(server, "CURRENT", "CURRENT: missing")
            self.assert_missed(server, "state-1", "state-1")
            server.start()
            self.assertEqual(server.pando("ls", "/").stdout.count("n"), 12)

    def test_check_reports_files_that_a_start_can_do_without(self):
        server = self.filled()
        server.stop()
        for pattern, says in (("tree/*.log", "*.log"), ("changes/*", "change log")):
            copy = shutil.copytree(server.data_dir, self.folder / pattern[:4])
            for path in copy.glob(f"state-1/{pattern}"):
                path.unlink()
            status, text = run(harness.PANDOD, "--check", copy)
            self.assertEqual(status, 1, text)
            self.assertIn(says, text)

    def test_recover_keeps_the_tree_if_the_log_is_lost(self):
        server = self.filled()
        server.stop()
        shutil.rmtree(server.data_dir / "wal")
        current = (server.data_dir / "CURRENT").read_text()
        status, text = run(harness.PANDOD, "--recover", server.data_dir)
        self.assertEqual(status, 1, text)
        self.assertEqual((server.data_dir / "CURRENT").read_text(), current)


class NoDescriptors(DataDirTest):
    def test_writes_wait_for_a_descriptor(self):
        server = self.server("--wal-segment-bytes=64KiB", "--store-interval=5ms")
        client = self.client(server.start_to_lose_descriptors())
        limit = resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE, (3, limit[1]))
        asked = [client.ask_create(f"/n{i}", bytes(20_000)) for i in range(8)]
        harness.wait_until(lambda: "ulimit -n" in server.log() or server.process.poll() is not None,
                           "the warning")
        self.assertIsNone(server.process.poll(), server.log())
        resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE, limit)
        for xid in asked:
            client.answer(xid)
        server.kill()
        self.assertEqual(server.start().pando("ls", "/").stdout.count("n"), 8)


if __name__ == "__main__":
    harness.main()
