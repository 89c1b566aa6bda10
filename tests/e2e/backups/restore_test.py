"""Tests `pando restore` on servers that serve, lack a majority, or are empty."""

import json
import os
import shutil
import subprocess
import tarfile

import harness
from harness.doctor import DoctorCase
from harness.proxies import Front

ID = "--cluster-id=5f3a9c01d27be845"


def wipe(*servers):
    for server in servers:
        server.kill()
        shutil.rmtree(server.data_dir)


class Restore(DoctorCase):
    def setUp(self):
        super().setUp()
        self.three = self.ensemble(ID)
        self.servers = list(self.three.servers.values())
        self.spawn(*self.servers)
        self.pando("bootstrap", "--timeout=60s")
        self.pando("create", "/state", "saved")
        self.backups = self.folder / "backups"
        self.pando("backup", "--to", self.backups)
        (self.backup,) = self.backups.iterdir()
        self.pando("set", "/state", "ruined")
        self.assert_served("ruined")

    def spawn(self, *servers):
        for server in servers:
            server.spawn()
        for server in servers:
            self.wait_for_answer(server)

    def wait_for_answer(self, server):
        harness.wait_until(lambda: server.pando("status", "-o", "json", check=False).stdout,
                           "an answer")

    def endpoints(self):
        return "--endpoints=" + ",".join(server.endpoint for server in self.servers)

    def pando(self, *words, **run):
        return self.servers[0].pando(self.endpoints(), *words, **run)

    def restore(self, *words):
        return json.loads(self.pando("restore", "--yes", "-o", "json", *words).stdout)

    def refuses(self, says, *words):
        done = self.pando("restore", *words, check=False, input="")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(says, done.stderr)

    def assert_served(self, value):
        def values():
            return {server.pando("get", "--linearizable", "/state", check=False).stdout
                    for server in self.servers}

        harness.wait_until(lambda: values() == {value}, f"{value} on all servers")
        harness.wait_until(lambda: self.pando("member", "check-voters", len(self.servers),
                                              check=False).returncode == 0, "all votes")

    def restore_offline(self, *servers):
        for server in servers:
            wipe(server)
            self.pando("snapshot", "restore", self.backup, "--data-dir", server.data_dir,
                       "--id", server.id)

    @harness.smoke
    def test_a_serving_ensemble_is_restored_and_keeps_its_old_data(self):
        self.refuses("Every write since the backup is lost", self.backup)
        self.assertEqual(self.restore(self.backup, "--if-empty")["restored_servers"], [])
        self.assert_served("ruined")
        self.assertEqual(self.restore(self.backups)["restored_servers"], [1, 2, 3])
        self.assert_served("saved")
        self.expect({}, self.three, "members,damage")

        (kept,) = self.servers[2].data_dir.glob("before-recovery-*")
        self.pando("snapshot", "save", "--from-data-dir", kept, self.folder / "12:30")
        self.restore(self.folder / "12:30")
        self.assert_served("ruined")

    def test_a_bad_backup_changes_nothing(self):
        whole = self.backup.read_bytes()
        for contents in (whole[:-1], whole[:60] + b"?" + whole[61:]):
            (self.folder / "bad").write_bytes(contents)
            self.refuses("damaged or incomplete", self.folder / "bad", "--yes")
        self.refuses("No such file", self.folder / "missing", "--yes")
        self.refuses("has no backup", self.folder, "--yes")
        self.refuses("it is running", self.backup, "--yes", "--lost=2")
        self.assert_served("ruined")

    def test_a_backup_of_the_first_release_is_restored(self):
        with tarfile.open(harness.ROOT / "tests/promises/fixtures/format-1.tar.xz") as archive:
            archive.extractall(self.folder / "first")
        (backup,) = (self.folder / "first/backup").glob("*.snapshot")
        self.refuses("ANOTHER ensemble", backup)
        wipe(*self.servers)
        self.spawn(*self.servers)
        self.restore(backup)
        self.assertIn("old", self.servers[2].pando("ls", "/app").stdout)

    def test_a_full_disk_changes_nothing(self):
        if shutil.disk_usage(self.folder).free >= 1 << 40:
            self.skipTest("the disk has more free space than the largest --disk-reserve")
        for server in self.servers:
            server.stop()
            server.flags.append("--disk-reserve=1TiB")
        self.spawn(*self.servers)
        harness.wait_until(lambda: "needs free space" in self.pando(
            "restore", self.backup, "--yes", check=False).stderr, "the refusal")
        self.assertEqual([folder for server in self.servers
                          for folder in server.data_dir.glob("*recovery*")], [])

    def test_a_large_backup_comes_from_a_pipe_and_stays_out_of_the_audit_log(self):
        for number in range(5):
            (self.folder / "value").write_bytes(os.urandom(900_000))
            self.pando("create", f"/large-{number}", "--file", self.folder / "value")
        self.pando("snapshot", "save", self.folder / "large")
        wipe(*self.servers)
        self.servers[0].flags.append(f"--audit-log={self.folder / 'audit'}")
        self.spawn(*self.servers)
        subprocess.run([harness.PANDO, self.endpoints(), "restore", "-", "--if-empty"], check=True,
                       input=(self.folder / "large").read_bytes(), capture_output=True,
                       env=harness.clean_environment())
        self.assertIn("large-4", self.servers[2].pando("ls", "/").stdout)
        self.assertIn("UploadBackup", (self.folder / "audit").read_text())
        self.assertNotIn("chunk", (self.folder / "audit").read_text())

    def test_servers_that_have_missed_two_restores_follow_when_they_return(self):
        for server in self.servers[1:]:
            server.stop()
        self.refuses("add --lost 2,3", self.backup, "--yes")
        self.restore(self.backup, "--lost=2,3")
        self.restore(self.backup)
        self.spawn(*self.servers[1:])
        self.assert_served("saved")

    def test_a_repeated_restore_prevails_over_one_that_was_out_of_reach(self):
        first, *others = self.servers
        for server in others:
            server.stop()
        for _ in range(2):
            self.restore(self.backup, "--lost=2,3")
        first.pando("set", "/state", "out of reach")
        first.kill()
        self.spawn(*others)
        self.restore(self.backup)
        self.spawn(first)
        # The first server cannot tell whether its write came before or after the last restore. So
        # it stops and keeps its data.
        harness.wait_until(lambda: "of the same line" in str(first.http("/readyz?verbose")),
                           "its stop")
        self.pando("recover-quorum", "--yes", "--lost=1")
        self.assert_served("saved")

    def test_only_one_server_has_the_id_of_an_earlier_restore_in_its_flags(self):
        first, second, third = self.servers
        first.stop()
        restored = self.restore(self.backup)["cluster_id"]
        for server in self.servers:
            server.flags.remove(ID)
        second.flags.append(f"--cluster-id={restored}")
        # In the first round, the first server still has its data from before that restore. In the
        # second round, it has none.
        for lost in ([second, third], self.servers):
            wipe(*lost)
            self.spawn(*self.servers)
            self.assertEqual(self.restore(self.backup)["restored_servers"], [1, 2, 3])
            self.assert_served("saved")

    def test_empty_servers_are_restored_after_a_founder_was_replaced(self):
        first, second, third = self.servers
        later = self.three.make(4, f"--join=127.0.0.1:{first.ports[1]}", "--join-as=voter")
        self.three.servers[4] = later.start()
        self.pando("member", "rm", 3)
        wipe(first, second, third, later)
        self.servers = [later, first, second]
        self.spawn(later)
        self.refuses("other servers do not answer", self.backup, "--yes")
        self.spawn(first, second)
        self.assertEqual(self.restore(self.backup)["restored_servers"], [1, 2, 4])
        # All servers share one host here, so the restore cannot tell from the endpoints that server
        # 3 is gone.
        self.pando("member", "rm", 3)
        self.assert_served("saved")

    def test_it_finishes_an_offline_restore_that_has_missed_a_server(self):
        self.restore_offline(*self.servers[:2])
        self.spawn(*self.servers[:2])
        report = self.expect({"no-leader": []}, self.three, "members,damage")
        self.assertIn("pando restore", report.text("no-leader"))
        self.assertIn("would bring back", self.pando("recover-quorum", "--yes", check=False).stderr)
        self.restore(self.backup)
        self.assert_served("saved")

    def test_servers_of_one_id_go_on_alone_only_on_a_command_and_can_be_united(self):
        self.restore_offline(*self.servers)
        for server in self.servers:
            server.flags = [flag for flag in server.flags if "--initial-cluster" not in flag]
        self.spawn(*self.servers)
        for server in self.servers:
            self.assertIn("its flags name no other", server.pando("status", check=False).stderr)
        for server in self.servers[:2]:
            server.pando("bootstrap")
            server.pando("set", "/state", "alone")
        self.restore(self.backup)
        self.assert_served("saved")

    def test_a_server_that_founds_an_ensemble_during_the_restore_is_restored(self):
        first, _, third = self.servers
        wipe(*self.servers)
        for server in self.servers:
            server.flags = [ID]

        def link(_):
            """The others reach the third server only after it has set its own ensemble aside."""
            if not any(third.data_dir.glob("before-recovery-*")):
                raise ConnectionRefusedError
            return lambda: True

        proxy = Front(third.ports[1], link)
        self.addCleanup(proxy.close)
        third.flags.append(f"--advertise-peer={proxy.endpoint}")
        self.spawn(*self.servers)
        restore = self.popen([harness.PANDO, self.endpoints(), "restore", "--yes", self.backup],
                             env=first.environment(), stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT)
        first.wait_ready()
        third.pando("bootstrap", check=False)
        self.assertIn("restored servers 1, 2, 3", restore.communicate()[0])
        self.assert_served("saved")

    def test_servers_of_another_ensemble_are_not_touched(self):
        self.servers.append(self.server(server_id=4, data_dir=self.folder / "other").start())
        self.refuses("different ensembles", self.backup, "--yes")


if __name__ == "__main__":
    harness.main()
