"""Tests `pando recover-quorum`, and what `status` and `doctor` say without a majority."""

import json
import os
import pty
import select
import shutil
import signal
import subprocess

import harness
from harness import api, partitions, zookeeper_client
from harness.doctor import DoctorCase

REFUSED, USAGE = 1, 2
PATIENT = "--timeout=60s"


def wipe(*servers):
    for server in servers:
        server.kill()
        shutil.rmtree(server.data_dir)


def lost_members(server):
    """Returns for how many members the server is connected to a namesake without their data."""
    status = api.Caller(server.ports[0]).ask("ClusterService/Status")
    return sum(bool(member.get("lost_data")) for member in status["members"])


class RecoveryCase(DoctorCase):
    def filled(self, ensemble):
        """Starts the ensemble, and returns it once every server has applied the write of /kept."""
        ensemble.start().pando("create", "/kept", "data")
        for server in ensemble.running():
            server.pando("get", "--linearizable", "/kept")
        return ensemble

    def recover(self, patient, *words):
        """Runs the command until it no longer says that there is a leader, or has just been one."""
        def attempt():
            done = patient.pando("recover-quorum", "--yes", "-o", "json", *words, check=False)
            return None if done.returncode == REFUSED and "lead" in done.stderr else done

        return harness.wait_until(attempt, "a server that has given up its leader")

    def refuses(self, patient, says, *words):
        def refused():
            done = patient.pando("recover-quorum", *words, check=False, input="")
            self.assertEqual((done.returncode, done.stdout), (REFUSED, ""), done.stderr)
            return says in done.stderr

        harness.wait_until(refused, says)

    def assert_whole(self, ensemble):
        for server in ensemble.servers.values():
            server.wait_ready()
            self.assertEqual(server.pando("get", "/kept").stdout, "data")
        self.expect({}, ensemble, "members,damage")


class LostMajority(RecoveryCase):
    def test_the_advice_leads_to_a_restored_ensemble(self):
        ensemble = self.filled(self.ensemble())
        first, second, survivor = ensemble.servers.values()
        old = ensemble.status()["cluster_id"]
        client = zookeeper_client.Client(survivor)
        self.addCleanup(client.close)
        client.connect()
        client.create("/ephemeral", flags=1)
        ensemble.pando("snapshot", "save", self.folder / "backup")
        restored = ensemble.pando("snapshot", "restore", self.folder / "backup", "--id=1",
                                  "--data-dir", self.folder / "rehearsal").stdout
        self.refuses(ensemble, "needs no recovery", "--yes")

        wipe(first, second)
        report = self.expect({"no-leader": [], "member-down": [1, 2]}, ensemble, "members",
                             "--timeout=1s")
        self.assertIn("Start servers 1, 2", report.text("no-leader"))
        self.refuses(ensemble, "add --lost 1,2", "--yes")

        first.spawn()
        second.spawn()
        report = self.expect({"no-leader": [], "server-without-data": [1, 2]}, ensemble, "members")
        self.assertIn("If the data is lost for good, run `pando recover-quorum`",
                      report.text("no-leader"))
        status = ensemble.pando("status", check=False)
        self.assertIn(survivor.endpoint, status.stdout)
        self.assertIn("without the lost data of servers 1, 2", status.stderr)
        self.refuses(first, "name all servers in --endpoints", "--yes")
        self.refuses(ensemble, "even if they were acknowledged")

        done = self.recover(ensemble, PATIENT, "--clients-stopped")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assert_whole(ensemble)
        self.assertEqual(json.loads(done.stdout)["cluster_id"], ensemble.status()["cluster_id"])
        self.assertNotEqual(ensemble.status()["cluster_id"], old)
        self.assertNotIn("ephemeral", ensemble.pando("ls", "/").stdout)
        self.assertGreater(ensemble.status()["members"][survivor.id]["applied"],
                           int(restored.split(" as revision ")[1].split()[0]))
        (kept,) = survivor.data_dir.glob("before-recovery-*")
        saved = ensemble.pando("snapshot", "save", "--from-data-dir", kept, "-o", "json",
                               self.folder / "old")
        self.assertEqual(json.loads(saved.stdout)["cluster_id"], old)

    def test_a_survivor_that_does_not_answer_is_named_before_a_backup(self):
        ensemble = self.filled(self.ensemble())
        survivor, *emptied = ensemble.servers.values()
        survivor.kill()
        wipe(*emptied)
        for server in emptied:
            server.spawn()
        self.refuses(ensemble, f"no answer from {survivor.endpoint}, which may have it", "--yes")

        survivor.spawn()
        self.refuses(ensemble, "even if they were acknowledged")
        done = self.recover(ensemble, PATIENT)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assert_whole(ensemble)

    def test_an_empty_server_at_a_new_address_is_no_proof_that_the_old_one_is_lost(self):
        ensemble = self.filled(self.ensemble())
        survivor, *down = ensemble.servers.values()
        for server in down:
            server.kill()
        self.refuses(survivor, "add --lost 2,3", "--yes")
        for server in down:
            namesake = ensemble.make(server.id, f"--join=127.0.0.1:{survivor.ports[1]}",
                                     data_dir=self.folder / f"namesake-{server.id}")
            self.addCleanup(namesake.close)
            namesake.spawn()
        harness.wait_until(lambda: lost_members(survivor) == 2, "the empty servers have called")
        self.refuses(survivor, "add --lost 2,3", "--yes")

        done = self.recover(survivor, PATIENT, "--lost=2,3")
        self.assertEqual(done.returncode, 0, done.stderr)
        # Its member has the old address, so only an administrator can let it in.
        survivor.pando("member", "rm", namesake.id)
        namesake.wait_ready()
        self.assertEqual(namesake.pando("get", "/kept").stdout, "data")

    def test_the_newest_of_two_survivors_goes_on(self):
        ensemble = self.filled(self.ensemble(count=5))
        older, newer, *lost = ensemble.servers.values()
        older.stop()
        ensemble.pando("create", "/late", "data")
        newer.pando("get", "--linearizable", "/late")
        newer.stop()
        wipe(*lost)
        for server in ensemble.servers.values():
            server.spawn()
        self.expect({"no-leader": [], "server-without-data": [3, 4, 5]}, ensemble, "members")
        done = self.recover(ensemble, PATIENT)
        self.assertIn("The data of server 1 is set aside", done.stderr)
        self.assertEqual(newer.pando("get", "/late").stdout, "data")
        harness.wait_until(lambda: list(older.data_dir.glob("before-recovery-*")), "its old data")
        self.assert_whole(ensemble)

    def test_a_survivor_that_has_joined_and_kept_damaged_files_goes_on(self):
        ensemble = self.filled(self.ensemble(count=2, with_id=False))
        first, second = ensemble.servers.values()
        survivor = ensemble.make(3, f"--join=127.0.0.1:{first.ports[1]}", "--join-as=voter")
        ensemble.servers[3] = survivor.start()
        wipe(first, second)
        (survivor.data_dir / "damaged").mkdir()
        done = self.recover(survivor, PATIENT, "--lost=1,2")
        self.assertEqual(done.returncode, 0, done.stderr)
        # Their --initial-cluster lacks the survivor, so only the id tells them to follow it.
        for server in (first, second):
            server.spawn(f"--cluster-id={json.loads(done.stdout)['cluster_id']}")
        self.assert_whole(ensemble)

    def assert_goes_on_after_a_crash(self, ensemble):
        first, second, survivor = ensemble.servers.values()
        survivor.kill()
        wipe(first, second)
        survivor.spawn()
        self.refuses(survivor, "add --lost 1,2", "--yes")
        done = self.recover(survivor, PATIENT, "--lost=1,2")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(survivor.pando("get", "/kept").stdout, "data")

    def test_a_founder_that_has_its_data_only_in_the_log_goes_on(self):
        self.assert_goes_on_after_a_crash(self.filled(self.ensemble("--store-interval=1m")))

    def test_a_server_that_crashed_right_after_it_joined_goes_on(self):
        ensemble = self.filled(self.ensemble(count=2))
        ensemble.servers[3] = ensemble.make(
            3, f"--join=127.0.0.1:{ensemble.servers[1].ports[1]}", "--join-as=voter",
            "--store-interval=1m").start()
        self.assert_goes_on_after_a_crash(ensemble)

    def test_a_partition_is_no_reason(self):
        ensemble = self.ensemble()
        network = partitions.Network(ensemble)
        self.addCleanup(network.close)
        _, second, third = self.filled(ensemble).servers.values()
        network.cut_off(second)
        third.kill()
        self.examine_until(lambda report: "server 1 does not hear server 2" in
                           report.text("no-leader"), ensemble, "--only=members", "--timeout=1s")
        self.refuses(ensemble, "a majority of the voters has its data", "--yes", "--lost=3")
        self.refuses(ensemble, "it is running with its data", "--yes", "--lost=2,3")
        network.heal()
        ensemble.leader()


class OneSurvivor(RecoveryCase):
    def setUp(self):
        super().setUp()
        self.servers = self.filled(self.ensemble())
        self.cluster = self.servers.status()["cluster_id"]
        for server in self.servers.running():
            server.stop()
        self.survivor = self.servers.servers[1]

    def running_cluster(self):
        """Waits until the survivor answers with a cluster id, and returns that."""
        def cluster():
            out = self.survivor.pando("status", "-o", "json", check=False).stdout
            found = json.loads(out)["cluster_id"] if out else "0"
            return found if int(found, 16) else None

        return harness.wait_until(cluster, "a cluster id")

    def crashes_in_recovery(self):
        """Orders a recovery. Returns True if the survivor is killed, and False once it is ready."""
        survivor = self.survivor
        harness.wait_until(
            lambda: "cannot reach a majority" in str(survivor.http("/readyz?verbose")),
            "a server that has given up its leader")
        command = self.popen([harness.PANDO, "recover-quorum", "--yes", "--lost=2,3", PATIENT],
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                             env=survivor.environment())
        harness.wait_until(
            lambda: survivor.process.poll() is not None or command.poll() is not None,
            "a crash or the end")
        # After a crash, the command would wait for the server until its timeout.
        command.kill()
        output = command.communicate()[0] + survivor.log()
        if survivor.process.poll() is not None:
            self.assertEqual(survivor.process.returncode, -signal.SIGKILL, output)
            return True
        self.assertEqual(command.returncode, 0, output)
        survivor.wait_ready()
        return False

    @harness.smoke
    def test_the_user_is_asked(self):
        def answer(typed):
            terminal, inner = pty.openpty()
            self.addCleanup(os.close, terminal)
            self.addCleanup(os.close, inner)
            command = self.popen([harness.PANDO, "recover-quorum", "--lost=2,3", PATIENT],
                                 stdin=inner, stdout=inner, stderr=inner,
                                 env=self.survivor.environment())
            shown = b""
            while b"[y/N]" not in shown:
                self.assertTrue(select.select([terminal], [], [], 60)[0], shown)
                shown += os.read(terminal, 1000)
            os.write(terminal, typed)
            return command.wait(harness.DEADLINE_S)

        self.survivor.spawn()
        self.assertEqual(self.survivor.pando("recover-quorum", "--lost=x", check=False).returncode,
                         USAGE)
        self.refuses(self.survivor, "to confirm, add --yes", "--lost=2,3")
        self.assertEqual(answer(b"\n"), REFUSED)
        self.assertEqual(self.running_cluster(), self.cluster)
        harness.wait_until(lambda: answer(b"y\n") == 0, "the recovery")
        self.assertNotEqual(self.running_cluster(), self.cluster)

    def test_a_full_disk_leaves_the_old_ensemble(self):
        if shutil.disk_usage(self.folder).free >= 1 << 40:
            self.skipTest("the disk has more free space than the largest --disk-reserve")
        self.survivor.spawn("--disk-reserve=1TiB")
        self.running_cluster()
        self.assertNotEqual(self.recover(self.survivor, "--lost=2,3", "--timeout=15s").returncode,
                            0)
        harness.wait_until(lambda: "not enough free disk space" in self.survivor.log(),
                           "the reason")
        self.assertEqual(self.running_cluster(), self.cluster)
        self.assertEqual(list(self.survivor.data_dir.glob("*recovery*")), [])
        self.survivor.kill()
        self.assert_whole(self.servers.start())

    def test_a_crash_before_any_rename_keeps_the_old_data(self):
        crashes = 0
        while True:
            self.survivor.spawn(env=self.faulty(FAULT_RENAME_PATH="recovery",
                                                FAULT_RENAME_KILLS=str(crashes + 1)))
            if not self.crashes_in_recovery():
                break
            crashes += 1
            self.survivor.close()
            self.survivor.spawn()
            self.assertEqual(self.running_cluster(), self.cluster)
            self.survivor.kill()
            self.assertEqual(list(self.survivor.data_dir.glob("*recovery*")), [])
        self.assertGreater(crashes, 5)
        self.assertEqual(self.survivor.pando("get", "/kept").stdout, "data")


if __name__ == "__main__":
    harness.main()
