"""Who counts for a quorum in a move from ZooKeeper, at later starts, and on the way back."""

import pathlib
import shutil
import struct
import subprocess
import tempfile
import zlib

import harness
import takeover_test
from harness import zookeeper_client as zk
from harness.doctor import DoctorCase

RECONFIG = 16


def remove_lines(machine, *keys):
    lines = machine.zoo_cfg.read_text().splitlines(keepends=True)
    machine.zoo_cfg.write_text("".join(line for line in lines if not line.startswith(keys)))


class Case(takeover_test.Case, DoctorCase):
    def moved(self, *lines, flags=(), **sizes):
        machines = self.site(*lines, **sizes).machines
        for machine in machines:
            machine.flags += flags
            machine.replace()
        for machine in machines:
            machine.wait(machine.serves, "serving")
        return machines

    def refusal(self, machine, *words):
        """Returns why the way back is refused."""
        done = machine.pando("snapshot", "to-zookeeper", *words, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertTrue(machine.is_fenced())
        return done.stderr


class Takeover(Case):
    def log_reconfig(self, machine, server_lines):
        zxid = self.expected["last_zxid"] + 1
        config = "\n".join([*server_lines, f"version={zxid:x}"])
        record = (struct.pack(">qiqqi", 1, 1, zxid, 0, RECONFIG) + zk.text("/zookeeper/config") +
                  zk.text(config) + struct.pack(">i", -1))
        (machine.zoo_logs / "version-2" / f"log.{zxid:x}").write_bytes(
            b"ZKLG" + struct.pack(">iqqi", 2, 0, zlib.adler32(record), len(record)) + record + b"B")

    def test_a_file_that_lacks_voters_of_the_data_stops_the_move_and_its_rehearsal(self):
        site = self.site(voters=5)
        first = site.machines[0]
        self.log_reconfig(first, site.server_lines)
        remove_lines(first, "server.4", "server.5")
        message = "has the voters 1, 2, 3, but /zookeeper/config in ZooKeeper's data has the voters"
        self.assert_refuses(first, message)
        self.assertIn(message, first.pando("check-zookeeper", first.zoo_cfg, check=False).stderr)
        first.flags.append("--accept-differences=voters")
        first.spawn().wait(lambda: "waiting for the takeover" in first.log(), "the wait")
        first.stop()
        first.flags.pop()
        first.configure(*site.server_lines)
        first.spawn().wait(lambda: "it takes 3 replaced voters" in first.log(), "the wait")

    def test_it_needs_proof_that_zookeeper_has_stopped(self):
        (machine,) = self.site(voters=1).machines
        # As for another user's files, or on NFS, the kernel refuses to tell.
        library = self.folder / "no_leases.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library], check=True,
                       input=b"int fstatfs() { return -1; }")
        _, output = machine.run_to_end(
            env={"LD_PRELOAD": str(library), "ASAN_OPTIONS": "verify_asan_link_order=0"})
        self.assertIn("run as the owner of its files", output)
        # A ZooKeeper that has not written since its election could only be noticed by its port.
        (machine.zoo_data / "version-2" / "currentEpoch").write_text("3")
        machine.configure(f"clientPort={harness.hold_port()}")
        machine.flags.append(f"--listen-zookeeper={machine.address}")
        self.assert_refuses(machine, "leave out --listen-zookeeper")
        self.assertFalse(machine.is_fenced())
        machine.flags.append("--accept-differences=unverified-stop")
        machine.replace()
        self.assert_serve_the_tree(machine)


class LaterStarts(Case):
    def test_required_authentication_is_not_dropped(self):
        (machine,) = self.site("sessionRequireClientSASLAuth=true", voters=1, version=None).machines
        (machine.folder / "jaas.conf").write_text(
            'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_a="b"; };')
        options = machine.folder / "java.env"
        options.write_text('JVMFLAGS="-Djava.security.auth.login.config=$ZOOCFGDIR/jaas.conf"')
        machine.spawn().wait(machine.serves, "serving")
        machine.stop()
        options.unlink()
        self.assert_refuses(machine, "--accept-differences sessionRequireClientSASLAuth")

    def test_lines_that_differ_from_the_voters_are_named_and_found_no_new_ensemble(self):
        first, _, _ = self.moved(version=None)
        first.stop()
        first.replace()
        self.assertNotIn("Pando's data has", first.log())
        remove_lines(first, "server.3")
        first.replace()
        self.assertIn("has the voters 1, 2, but Pando's data has the voters 1, 2, 3", first.log())
        first.stop()
        remove_lines(first, "server.2")
        shutil.rmtree(first.data_dir)
        self.assert_refuses(first, "has taken over from ZooKeeper before")

    def test_doctor_names_the_command_that_an_edit_of_the_lines_needs(self):
        first, _, third = self.moved(version=None)
        self.expect({}, first, "move")
        third.kill()
        remove_lines(first, "server.3")
        first.replace()
        report = self.expect({"voter-not-in-zoo-cfg": [1]}, first, "move")
        self.assertIn("`pando member rm 3`", report.text("voter-not-in-zoo-cfg"))
        first.pando(f"--auth-file={first.data_dir}/admin.auth", "member", "rm", 3)
        self.expect({"zoo-cfg-line-without-voter": [2]}, first, "move")

    def test_servers_that_miss_their_data_found_no_new_ensemble(self):
        machines = self.moved()
        for machine in machines:
            machine.kill()
            machine.data_dir.rename(machine.folder / "unmounted")
        for machine in machines:
            machine.spawn()
        self.examine_until(lambda report: "If it has had data, do not" in report.text("not-formed"),
                           self.wait_for_ports(machines[0]))
        for machine in machines:
            machine.kill()
            shutil.rmtree(machine.data_dir, ignore_errors=True)
            (machine.folder / "unmounted").rename(machine.data_dir)
        for machine in machines:
            machine.spawn()
        self.assert_serve_the_tree(*machines)

    @staticmethod
    def wait_for_ports(machine):
        machine.wait(lambda: machine.http("/diagnostics")[0] == 200, "the ports")
        return machine

    def test_restored_servers_with_wildcards_learn_their_hosts(self):
        site = self.site(version=None)
        for machine, line in zip(site.machines, site.server_lines, strict=True):
            machine.configure(line.replace("127.0.0.1", "0.0.0.0"))
            machine.spawn()
        first, backup = site.machines[0], self.folder / "backup"
        with first.client() as client:
            client.create("/kept", b"x")
        first.pando(takeover_test.AS_SUPER, "snapshot", "save", backup)
        for machine in site.machines:
            machine.kill()
            for folder in machine.data_dir, *machine.folder.glob("*/version-2"):
                shutil.rmtree(folder)
            machine.pando("snapshot", "restore", backup, "--data-dir", machine.data_dir, "--id",
                          machine.id)
        for machine in site.machines:
            machine.spawn()
        with first.client() as client:
            self.assertEqual(client.get("/kept")[0], b"x")


class WayBack(Case):
    def test_weights_are_refused_with_and_without_the_file(self):
        first, _, _ = self.moved("group.1=1:2:3", "weight.1=5", version=None,
                                 flags=["--accept-differences=group.1,weight.1"])
        first.stop()
        paths = first.data_dir, first.zoo_data, "--log-dir", first.zoo_logs
        for words in [first.zoo_cfg], paths, [*paths, "--new-members"]:
            self.assertIn("with groups or weights, but Pando", self.refusal(first, *words))
        self.assertIn("leave out --log-dir", self.refusal(first, first.zoo_cfg, "--new-members"))
        self.assertIn("name ZooKeeper's zoo.cfg", self.refusal(first, first.data_dir))
        remove_lines(first, "group.", "weight.")
        first.pando("snapshot", "to-zookeeper", first.zoo_cfg)
        self.assertFalse(first.is_fenced())

    def test_a_backup_does_not_stand_in_for_lost_data_unasked(self):
        first, _, _ = self.moved()
        backup = self.folder / "backup"
        first.pando(takeover_test.AS_SUPER, "snapshot", "save", backup)
        first.stop()
        shutil.rmtree(first.data_dir)
        for words in [first.zoo_cfg], [first.zoo_data, "--log-dir", first.zoo_logs]:
            self.assertIn("take those servers back first", self.refusal(first, backup, *words))
        done = first.pando("snapshot", "to-zookeeper", backup, first.zoo_cfg, "--allow-stale")
        self.assertIn("lacks any writes after revision", done.stderr)

    def test_a_directory_that_may_lack_acknowledged_writes_is_refused(self):
        first, second, third = self.moved()
        for machine in first, second, third:
            machine.stop()
        # A repair that is under way has a new storage id, and the beginning of the old log.
        empty = self.server("--cluster-id=unknown", data_dir=self.folder / "empty").spawn()
        harness.wait_until((empty.data_dir / "identity").exists, "an identity")
        shutil.copy(empty.data_dir / "identity", first.data_dir)
        self.assertIn("has not finished its repair", self.refusal(first, first.zoo_cfg))
        (second.data_dir / "wal" / "doubtful-tail-unbounded").touch()
        self.assertIn("last write to its log is broken", self.refusal(second, second.zoo_cfg))
        backup = self.folder / "backup"
        second.pando("snapshot", "save", "--from-data-dir", second.data_dir, backup)
        self.assertIn("--allow-stale", self.refusal(second, backup, second.zoo_cfg))
        for machine in first, second:
            machine.pando("snapshot", "to-zookeeper", machine.zoo_cfg, "--allow-stale")
            self.assertFalse(machine.is_fenced())

    def test_data_on_the_disk_of_the_log_goes_back_and_returns(self):
        site = self.site()
        first = site.machines[0]
        other = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        if other.stat().st_dev == self.folder.stat().st_dev:
            self.skipTest("the temporary folder is not on a disk")
        for folder in first.zoo_data, site.machines[1].zoo_logs:
            folder.symlink_to(shutil.move(folder, other))
        for machine in site.machines:
            machine.replace()
        self.assert_serve_the_tree(*site.machines)
        # The second server has its log in memory, where Pando's only copy must not be.
        homes = [first.zoo_logs, *(one.zoo_data for one in site.machines[1:])]
        identities = [(home / "pando/identity").read_text() for home in homes]
        first.stop()
        # A start without the volume of the log leaves such a second folder.
        second_folder = shutil.copytree(first.zoo_logs / "pando", first.zoo_data / "pando")
        refused = first.pando("snapshot", "to-zookeeper", first.zoo_cfg, check=False)
        self.assertIn("has also run on", refused.stderr)
        shutil.rmtree(second_folder)
        first.pando("snapshot", "to-zookeeper", first.zoo_cfg)
        self.assertFalse((first.zoo_logs / "pando").exists())
        self.assert_serve_the_tree(first.spawn())
        self.assertEqual((first.zoo_logs / "pando/identity").read_text(), identities[0])

    def test_a_majority_that_gives_up_goes_on_with_its_data_and_votes(self):
        first, second, third = self.moved()
        with first.client() as client:
            client.create("/kept", b"x")
        identities = [(one.data_dir / "identity").read_text() for one in (first, second)]
        for machine in first, second:
            machine.stop()
            machine.pando("snapshot", "to-zookeeper", machine.zoo_cfg)
        third.kill()
        # This is what a crash leaves between the last two steps of the command.
        (second.zoo_data / "replaced-1" / "pando").rename(second.data_dir)
        for machine in first, second:
            machine.spawn()
        with first.client() as client:
            self.assertEqual(client.get("/kept")[0], b"x")
        self.assertEqual([(one.data_dir / "identity").read_text() for one in (first, second)],
                         identities)
        self.assertTrue(first.is_fenced() and second.is_fenced())

        # A ZooKeeper that has been in a quorum has accepted a higher epoch.
        first.stop()
        first.pando("snapshot", "to-zookeeper", first.zoo_cfg)
        epoch = first.zoo_data / "version-2" / "acceptedEpoch"
        epoch.write_text(str(int(epoch.read_text()) + 1))
        first.spawn().wait(lambda: "has begun with older data" in first.log(), "the reason")
        self.assertFalse(first.is_fenced() or first.data_dir.exists())
        report = self.expect({"no-leader": [], "takeover-waiting": [1], "member-down": [3]}, second,
                             "members", "--timeout=1s")
        self.assertIn("take it back to ZooKeeper too", report.text("takeover-waiting"))


if __name__ == "__main__":
    harness.main()
