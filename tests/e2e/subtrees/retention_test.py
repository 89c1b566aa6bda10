"""Tests what a full or an old change log gives up, and how a deleted value leaves the disk."""

import os
import shutil

import harness
from harness import zookeeper_client as zk
from harness.subtree_case import REFUSED
from undo_case import UndoCase


class Retention(UndoCase):
    FLAGS = ("--changes-bytes=4MiB", *UndoCase.FLAGS)

    def test_a_busy_node_erases_only_its_own_past(self):
        self.create("/state", "/setting", "/gone", "/gone/a")
        revision, client = self.revision(), self.session()[0]
        self.run_all("set @/setting wrong", "rm -r @/gone")
        for _ in range(300):
            client.set(f"{self.top}/state", bytes(50_000))
        self.pandod.stop()
        self.pandod.start()
        self.fails(REFUSED, "COMPACTED", "get", f"{self.top}/state", "--revision", revision)
        self.fails(REFUSED, "COMPACTED", "watch", "-r", self.top, "--from", revision)
        self.undo()
        self.undo("--to", revision, path="/setting")
        for path in ("/gone/a", "/setting"):
            self.assertEqual(self.out("get", self.top + path), path)

    def test_a_deletion_outlasts_a_busy_queue(self):
        self.create("/a")
        before, client = self.contents(), self.session()[0]
        said = self.pandod.pando("rm", "-r", self.top).stderr
        for _ in range(300):
            client.delete(client.create("/job-", bytes(50_000), flags=zk.SEQUENTIAL))
        self.assertEqual(self.history("-r", self.top), [])
        self.take_back(said)
        self.assertEqual(self.contents(), before)

    def test_an_administrator_ends_a_deleted_value(self):
        def files_with_it(pattern):
            return [file for file in self.pandod.data_dir.rglob(pattern)
                    if file.is_file() and secret.encode() in file.read_bytes()]

        self.pandod, secret = self.server("--changes-age=1s").start(), os.urandom(16).hex()
        revision = self.revision()
        self.run_all(f"create @ {secret}", "rm @")
        harness.wait_until(lambda: not self.history(self.top), "the age limit on an idle server")
        self.fails(REFUSED, "COMPACTED", "watch", self.top, "--from", revision)
        self.out("snapshot", "save", self.folder / "backup")
        self.pandod.stop()
        self.assertEqual(files_with_it("changes/*"), [])
        self.assertTrue(files_with_it("*"))
        shutil.rmtree(self.pandod.data_dir)
        self.out("snapshot", "restore", self.folder / "backup", "--data-dir", self.pandod.data_dir,
                 "--id", 1)
        self.assertEqual(files_with_it("*"), [])


if __name__ == "__main__":
    harness.main()
