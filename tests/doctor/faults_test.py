"""Causes the findings of `pando doctor` that take long or need root.

`make test-long/doctor` runs it.
It runs in a network namespace and a mount namespace of its own, so that its addresses and file
systems reach nothing else.
"""

import json
import os
import resource
import signal
import subprocess
import sys

import harness
from harness import partitions
from harness.certs import Certs
from harness.doctor import DoctorCase

ISOLATED = "DOCTOR_TEST_ISOLATED"
PRIVATE, PUBLIC = "10.9.8.7", "203.0.113.7"


def run(*words):
    subprocess.run([str(word) for word in words], check=True)


class FaultCase(DoctorCase):
    def restart(self, server, *flags, **popen):
        server.stop()
        return server.start(*flags, **popen)

    def with_slow_syncs(self, server):
        """Restarts it. Returns the file that sets the delay."""
        delay = self.folder / "delay"
        self.restart(server, env=self.faulty(FAULT_SYNC_FILE=str(delay)))
        return delay


class Members(FaultCase):
    def test_a_frozen_leader(self):
        ensemble = self.ensemble().start()
        frozen = ensemble.leader()
        frozen.process.send_signal(signal.SIGSTOP)
        report = self.expect({"no-spare-voter": [], "member-down": [frozen.id]}, ensemble,
                             "members,clocks,sessions")
        self.assertIn("it does not answer in time", report["unchecked"][0]["reason"])
        frozen.process.send_signal(signal.SIGCONT)
        self.expect({}, ensemble, "members,lag,clocks")

    def test_a_member_that_is_cut_off(self):
        ensemble = self.ensemble()
        network = partitions.Network(ensemble)
        self.addCleanup(network.close)
        lost = ensemble.start().followers()[0]
        network.cut_off(lost)
        self.expect({"no-spare-voter": [], "member-cut-off": [lost.id]}, ensemble, "members")
        network.heal()

    def test_members_that_this_client_cannot_use(self):
        ensemble = self.ensemble(count=4)
        ensemble.servers[2].flags.append(f"--advertise-client=127.0.0.1:{harness.hold_port()}")
        ensemble.servers[3].flags.append(f"--advertise-client={ensemble.servers[1].endpoint}")
        ensemble.servers[4].flags.append(f"--admin-identity=ip:{PRIVATE}")
        ensemble.start()
        report = self.expect({"member-unreachable": [2, 3], "administrators-differ": [4],
                              "even-voters": []}, ensemble.servers[1], "members")
        self.assertRegex(report.text("member-unreachable"),
                         "connection refused.*\n.*server 1 answers at")

    def test_an_ensemble_that_is_not_formed(self):
        server = self.ensemble(with_id=False).servers[1].spawn()
        report = self.expect({"not-formed": [], "not-serving": [1]}, server, "members,serving",
                             f"--http=127.0.0.1:{server.ports[2]}")
        self.assertEqual(report["unchecked"][0]["reason"], "the ensemble is not formed yet")

    def test_a_member_that_lags(self):
        ensemble = self.ensemble().start()
        slow = ensemble.followers()[0]
        delay = self.with_slow_syncs(slow)
        leader = ensemble.leader(other_than=slow)
        delay.write_text("pando-disk 600000")
        for i in range(5):
            leader.pando("create", f"/{i}")
        report = self.expect({"member-lags": [slow.id]}, leader, "lag")
        # Each command takes three revisions, because it also opens and closes a session.
        self.assertIn("by at least 15 revisions", report.text("member-lags"))
        delay.unlink()
        self.expect({}, ensemble, "lag")

    def test_load_is_no_lag(self):
        ensemble = self.ensemble().start()
        leader = ensemble.leader()
        self.popen(harness.bench_command(leader.endpoint, "set", "--duration=120s",
                                         "--connections=2", "--nodes=10"),
                   stdout=subprocess.DEVNULL)
        harness.wait_until(lambda: leader.metrics()["pando_raft_applied_revision"] > 2000,
                           "the load")
        self.expect({}, ensemble, "members,lag")


class Machines(FaultCase):
    def small_disk(self):
        """Returns a folder with a file system of its own, in memory."""
        disk = self.folder / "disk"
        disk.mkdir()
        run("mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", disk)
        self.addCleanup(run, "umount", disk)
        return disk

    def test_a_slow_disk(self):
        # The machine's own disk may be slow too.
        disk = self.small_disk()
        ensemble = self.ensemble("--disk-reserve=0", "--wal-segment-bytes=1MiB")
        for server in ensemble.servers.values():
            server.data_dir = disk / str(server.id)
        slow = ensemble.start().leader()
        self.with_slow_syncs(slow).write_text("pando-disk 150")
        for i in range(4):
            slow.pando("create", f"/{i}")
        report = self.expect({"disk-slow": [slow.id]}, ensemble, "disk-speed")
        self.assertRegex(report.text("disk-slow"), r"of the last \d+ syncs .* longer than 100 ms")

    def test_a_disk_that_does_not_keep_up(self):
        server = self.server("--max-tree-bytes=32MiB").start()
        delay = self.with_slow_syncs(server)
        server.pando("create", "/large")
        delay.write_text("pando-store 600000")
        for _ in range(20):
            if server.pando("set", "/large", "-", "--timeout=1s", input="x" * 1_000_000,
                            check=False).returncode != 0:
                break
        self.expect({"overloaded": [1]}, server, "serving")
        delay.unlink()
        self.expect({}, server, "serving")

    def test_a_disk_that_fills_up(self):
        disk = self.small_disk()
        server = self.server("--disk-reserve=128MiB", "--wal-segment-bytes=1MiB",
                             data_dir=disk / "data").start()
        self.expect({}, server, "disk-space")
        volume = os.statvfs(disk)
        leaves_6_mib = volume.f_bavail * volume.f_frsize - ((128 + 6) << 20)
        run("fallocate", "-l", leaves_6_mib, disk / "filler")
        self.expect({"disk-nearly-full": [1]}, server, "disk-space")
        run("fallocate", "-l", "100M", disk / "filler")
        self.expect({"disk-full": [1]}, server, "disk-space")

    def test_little_memory(self):
        """The limit is a cgroup's file that the kernel does not enforce, so nothing is killed."""
        cgroup = self.folder / "cgroup"
        (cgroup / "memory").mkdir(parents=True)
        run("mount", "--bind", cgroup, "/sys/fs/cgroup")
        self.addCleanup(run, "umount", "/sys/fs/cgroup")
        server = self.server("--max-tree-bytes=1GiB").start()

        def limit(size):
            for name in ("memory.max", "memory/memory.limit_in_bytes"):
                (cgroup / name).write_text(f"{size}\n")

        limit(1536 << 20)
        report = self.expect({"tree-limit-too-high": [1]}, server, "memory")
        self.assertIn("the cgroup's memory limit (1.5 GiB)", report.text("tree-limit-too-high"))
        limit(server.resident_bytes())
        self.expect({"memory-low": [1], "tree-limit-too-high": [1]}, server, "memory")

    def test_servers_with_different_memory(self):
        ensemble = self.ensemble().start()
        self.expect({}, ensemble, "settings")
        resource.prlimit(ensemble.servers[2].process.pid, resource.RLIMIT_DATA, (1 << 30, 1 << 30))
        self.expect({"memory-differs": []}, ensemble, "settings")

    def test_few_files_left(self):
        server = self.server().start()
        self.expect({}, server, "files")
        limit = len(os.listdir(f"/proc/{server.process.pid}/fd")) + 6
        resource.prlimit(server.process.pid, resource.RLIMIT_NOFILE, (limit, limit))
        self.expect({"files-low": [1]}, server, "files")

    def test_wrong_clocks(self):
        ensemble = self.ensemble().start()
        ahead = self.faulty(FAULT_CLOCK_AHEAD_S="5")
        self.restart(ensemble.servers[2], env=ahead)
        report = self.expect({"clock-skew": [2]}, ensemble, "clocks")
        self.assertRegex(report.text("clock-skew"), r"its clock is [45]\.\d s ahead of")
        for other in (1, 3):
            self.restart(ensemble.servers[other], env=ahead)
        report = self.expect({"own-clock-skew": []}, ensemble, "clocks")
        self.assertEqual(report["status"], "ok")

    def test_a_certificate_that_has_expired(self):
        certs = Certs(self.folder / "certs")
        certs.sign("peer", -1, "127.0.0.1")
        server = self.server(*certs.peer_flags("peer")).start()
        report = self.expect({"certificate-expired": [1]}, server, "certificates")
        self.assertIn("--peer-tls-cert has expired", report.text("certificate-expired"))


class Listening(harness.Server):
    """Listens on `host` with all ports but that for HTTP."""

    host = "0.0.0.0"

    def command(self, *more):
        return [word.replace("127.0.0.1", self.host)
                if word.startswith("--listen-") and not word.startswith("--listen-http") else word
                for word in super().command(f"--advertise-client={self.endpoint}", *more)]


class Addresses(FaultCase):
    def add_address(self, address):
        run("ip", "address", "add", f"{address}/32", "dev", "lo")
        self.addCleanup(run, "ip", "address", "del", f"{address}/32", "dev", "lo")

    def listening(self, *flags):
        server = Listening(self.folder, *flags)
        self.addCleanup(server.close)
        return server

    def test_an_open_ensemble_on_ever_wider_networks(self):
        server = self.listening().start()
        self.assertIn("admin.auth", server.pando("member", "ls", check=False).stderr)
        server.pando("--auth-file", server.data_dir / "admin.auth", "member", "ls")
        self.restart(server, "--admin-identity=world:anyone")
        self.expect({}, server, "access")
        everything = {"open-ensemble": [1], "open-peer-port": [1], "open-root": []}
        self.add_address(PRIVATE)
        self.assertEqual(self.expect(everything, server, "access")["status"], "warning")
        self.add_address(PUBLIC)
        report = self.expect(everything, server, "access")
        for code in "open-ensemble", "open-peer-port":
            self.assertIn("critical: open on a public address", report.text(code))

    def test_following_the_advice_closes_it(self):
        self.add_address(PUBLIC)
        certs = Certs(self.folder / "certs")
        server = self.listening("--admin-identity=ip:127.0.0.1", *certs.peer_flags(),
                                f"--advertise-peer=127.0.0.1:{harness.hold_port()}").start()
        server.pando("acl", "set", "/", "world:anyone:r")
        self.expect({"anonymous-clients": [1]}, server, "access")
        self.restart(server, "--require-auth=digest")
        self.expect({"anonymous-clients": [1]}, server, "access")
        server.https = certs.https()
        self.restart(server, *certs.server_flags())
        report = self.expect({"anonymous-clients": [1], "plaintext-port": [1]}, server, "access",
                             *certs.client_flags())
        self.assertIn(f"(--listen-zookeeper 0.0.0.0:{server.ports[3]})",
                      report.text("anonymous-clients"))
        self.restart(server, *certs.server_flags(), "--require-auth=x509")
        self.expect({}, server, "access", *certs.client_flags())


class Scale(FaultCase):
    NODES = int(os.environ.get("DOCTOR_TEST_NODES", 1_000_000))

    def test_a_large_tree_takes_little_memory(self):
        server = self.server().start()
        harness.bench(server.endpoint, "create", "--nodes", self.NODES, "--operations", self.NODES,
                      "--warmup=0s", "--duration=20m", "--data-bytes=10", "--root=/many")
        nodes = server.metrics()["pando_tree_nodes"]
        self.assertGreater(nodes, self.NODES)
        doctor = self.popen([harness.PANDO, "doctor", "--only=subtrees", "-o", "json"],
                            env=server.environment(), stdout=subprocess.PIPE)
        report = json.load(doctor.stdout)
        peak_bytes = os.wait4(doctor.pid, 0)[2].ru_maxrss * 1024
        print(f"{nodes:.0f} nodes: at most {peak_bytes >> 20} MiB", file=sys.stderr)
        # The benchmark's nodes, and their parents, are in one node below /many.
        largest = report["subtrees_by_nodes"][0]
        self.assertGreater(largest["nodes"], self.NODES)
        self.assertEqual(largest["bytes"], 10 * largest["nodes"])
        self.assertLess(peak_bytes, 100 << 20)


if __name__ == "__main__":
    if ISOLATED not in os.environ:
        os.execvpe("unshare", ["unshare", "--net", "--mount", sys.executable, *sys.argv],
                   {**os.environ, ISOLATED: "1"})
    run("ip", "link", "set", "lo", "up")
    harness.main()
