"""`pando snapshot to-zookeeper`, read back by Pando's own readers. Real ZooKeepers start on its
files in tests/compat/convert.py."""

import json
import os
import shutil

import harness
from compat import tree_dump
from from_zookeeper_test import SUPER, Case, pando

FENCE = "log.7fffffffffffffff"
NOBODY = 65534


def files_below(folder):
    return {str(path.relative_to(folder)): path.read_bytes()
            for path in folder.rglob("*") if path.is_file()}


class ToZooKeeper(Case):
    def setUp(self):
        super().setUp()
        self.data, self.logs = self.folder / "zk-data", self.folder / "zk-logs"

    def back(self, source, *flags, status=0):
        done = pando("snapshot", "to-zookeeper", source, self.data, *flags)
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def refused(self, source, *flags, status=1):
        before = files_below(self.data), files_below(self.logs)
        message = self.back(source, *flags, status=status).stderr
        self.assertEqual((files_below(self.data), files_below(self.logs)), before)
        return message

    def moved_server(self):
        """Starts a server in directories such as `pandod --from-zookeeper` leaves."""
        for folder, name in (self.data, "snapshot.0"), (self.logs, "log.1"):
            (folder / "version-2").mkdir(parents=True)
            (folder / "version-2" / name).write_text("of ZooKeeper")
            (folder / "version-2" / FENCE).write_text("the fence")
        (self.data / "myid").write_text("1")
        return self.server(data_dir=self.data / "pando").start()

    @harness.smoke
    def test_there_and_back_twice_keeps_every_node_and_session(self):
        self.unpack("3.9.5")
        self.convert("--keep-sessions")
        tree = report = None
        for turn in range(2):
            server = self.server(SUPER, data_dir=self.folder / f"pando-{turn}")
            self.restore(server)
            server.start()
            client = self.superuser(server.ports[3])
            if turn > 0:
                self.assertEqual(tree_dump.differences(tree, tree_dump.dump(client)), [])
                self.assertGreater(client.zxid, report["zxid"])
                self.resume(server)
            client.create(f"/of-turn-{turn}", b"x")
            tree = tree_dump.as_converted(tree_dump.dump(client))
            server.kill()
            shutil.rmtree(self.data, ignore_errors=True)
            report = json.loads(self.back(server.data_dir, "-o", "json").stdout)
            self.assertGreater(report["zxid"] >> 32, client.zxid >> 32)
            self.assertEqual(int((self.data / "version-2" / "currentEpoch").read_text()),
                             report["zxid"] >> 32)
            done = pando("snapshot", "from-zookeeper", self.data, self.backup, "--keep-sessions",
                         "--without-log", "--stopped")
            self.assertEqual(done.returncode, 0, done.stderr)

    def test_lifts_the_fence_and_deletes_nothing_else(self):
        server = self.moved_server()
        self.assertIn("stop it first", self.back(server.data_dir, "--log-dir", self.logs,
                                                 status=1).stderr)
        server.stop()
        self.assertIn("--log-dir", self.refused(server.data_dir))
        if os.geteuid() == 0:
            os.chown(self.data / "version-2", NOBODY, NOBODY)
        own = files_below(server.data_dir)
        report = json.loads(self.back(server.data_dir, "--log-dir", self.logs, "-o", "json").stdout)
        written = sorted((self.data / "version-2").iterdir())
        self.assertEqual([path.name for path in written],
                         ["acceptedEpoch", "currentEpoch", f"snapshot.{report['zxid']:x}"])
        self.assertEqual({path.stat().st_uid for path in written}, {os.geteuid() or NOBODY})
        self.assertEqual(sorted(os.listdir(self.data)), ["myid", "replaced-1", "version-2"])
        self.assertEqual(files_below(self.data / "replaced-1"),
                         {"version-2/snapshot.0": b"of ZooKeeper",
                          f"fence.{report['zxid']:x}": b"the fence",
                          **{f"pando/{name}": content for name, content in own.items()}})
        self.assertEqual(files_below(self.logs), {"replaced-1/version-2/log.1": b"of ZooKeeper"})
        # ZooKeeper may have taken writes since.
        self.assertIn("has files of a ZooKeeper", self.refused(self.data / "replaced-1" / "pando"))

    def test_refuses_what_would_lose_writes_or_open_a_namespace(self):
        server = self.moved_server()
        backup, logs = self.folder / "backup", ("--log-dir", self.logs)
        server.pando("snapshot", "save", backup)
        server.pando("namespace", "create", "/shop")
        server.stop()
        self.assertIn("lacks writes", self.refused(backup, *logs))
        self.assertIn("--namespaces-as-acls", self.refused(server.data_dir, *logs))
        backup.write_bytes(backup.read_bytes()[:-1])
        self.assertIn("is damaged or incomplete", self.refused(backup, *logs))
        self.assertIn("not a directory as zoo.cfg names it",
                      self.refused(backup, "--log-dir", self.logs / "version-2", status=2))
        (self.logs / "version-2" / FENCE).rename(self.folder / FENCE)
        self.assertIn("has files of a ZooKeeper", self.refused(server.data_dir, *logs))
        (self.folder / FENCE).rename(self.logs / "version-2" / FENCE)
        self.assertIn("only ACLs guard",
                      self.back(server.data_dir, *logs, "--namespaces-as-acls").stderr)


if __name__ == "__main__":
    harness.main()
