"""Causes the condition of each alert in real servers that a real Prometheus scrapes, and checks
that the alert fires, and ends afterwards.

Excludes the alerts in NOT_CAUSED. The rules are those of the project with shorter delays
(hasten.py). `make test-deploy` runs this. It needs root and strace, for a small disk and a slow
one.
"""

import contextlib
import os
import resource
import shutil
import signal
import socket
import subprocess
import threading

import hasten
import names_test
import prometheus
import harness
from harness import http2
from harness.certs import Certs
from harness.protobuf import field

# pandod disconnects a client that has sent nothing for this long.
SILENCE_S = 10
# Alerts that are tested only with promtool (alerts_test.yaml), and why.
NOT_CAUSED = {
    "PandoOverloaded": "needs a backlog of 256 MiB for a disk",
    "PandoStoreLags": "needs a backlog of 128 MiB for a disk",
    "PandoPeerQueue": "needs a backlog of 16 MiB for a network",
    "PandoSlowPeers": "needs a slow network",
    "PandoSnapshotsFail": "needs a member that fails three times",
    "PandoMoveLostWrites": "needs a moved ensemble; tests/e2e/migration checks its metric",
    "PandoClientCertificateExpiresSoon": "needs clients with TLS; tests/e2e/tls checks its metric",
    "PandoDigestMismatch": "needs a bug",
}


class SmallDisk(harness.Server):
    """A server with its data dir on a file system of 700 MiB."""

    def command(self, *more):
        prepare = 'mount -t tmpfs -o size=700m tmpfs "$0" && exec "$@"'
        return ["unshare", "--mount", "sh", "-c", prepare, str(self.data_dir.parent),
                *super().command(*more)]


class Raised(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.ensemble = harness.Ensemble(self.folder)
        self.addCleanup(self.ensemble.close)
        self.ensemble.start()
        self.record_backup("1h")
        disk = self.folder / "disk"
        disk.mkdir()
        self.certs = Certs(self.folder / "certs")
        self.small = SmallDisk(self.folder, *self.certs.peer_flags(), "--max-tree-bytes=16MiB",
                               "--disk-reserve=256MiB", server_id=9, data_dir=disk / "data")
        self.addCleanup(self.small.close)
        self.small.start()
        self.small.pando("set", "-p", "/zookeeper/backup", "1h")
        self.prometheus = prometheus.Prometheus(
            self.folder, self.ensemble.servers.values(), [self.small])
        self.addCleanup(self.prometheus.close)
        harness.wait_until(lambda: self.prometheus.scrapes(4), "scraped")
        self.raised = set()

    def wait_while(self, left):
        """Waits until left() returns nothing. Otherwise fails with what it returns."""
        try:
            harness.wait_until(lambda: not left(), "none left")
        except AssertionError as error:
            raise AssertionError(f"{error}: {left()}") from None

    def wait_for(self, *wanted, ensemble="pando"):
        """Waits until these alerts fire. Each is a name, or (name, value of its label peer or
        reason)."""
        def missing():
            firing = self.prometheus.firing(ensemble)
            names = {name for name, _ in firing}
            return [one for one in wanted if one not in firing and one not in names]

        self.wait_while(missing)
        self.raised |= {one if isinstance(one, str) else one[0] for one in wanted}

    def wait_for_peace(self, ensemble="pando"):
        """Waits until the alerts that this test has caused end. A busy machine may cause others."""
        self.wait_while(lambda: {name for name, _ in self.prometheus.firing(ensemble)} &
                        self.raised)

    def test_each_alert_fires_if_its_condition_is_caused(self):
        self.assertEqual(self.prometheus.firing("pando"), set())
        for cause in (self.member_stops, self.leaders_change, self.stranger_calls,
                      self.disk_is_slow, self.disk_hangs, self.namespace_fills,
                      self.namespace_writes_fast, self.sequence_ends, self.majority_dies,
                      self.repair_waits, self.backups_fail, self.voters_share_a_machine):
            with self.subTest(cause.__name__):
                cause()
                self.wait_for_peace()
        self.log_rots()
        self.lost_servers_return()
        self.disk_fills()
        self.tree_fills()
        self.certificate_ends()
        self.files_run_out()
        alerts = set(names_test.re.findall(r"- alert: (\w+)", names_test.ALERTS.read_text()))
        self.assertEqual(alerts - self.raised, set(NOT_CAUSED))

    def member_stops(self):
        stuck, _ = self.ensemble.followers()
        stuck.process.send_signal(signal.SIGSTOP)
        try:
            harness.bench(self.ensemble.leader().endpoint, "set", "--operations=1500", "--nodes=10",
                          "--warmup=0s")
            peer = str(stuck.id)
            self.wait_for(("PandoMemberLags", peer), ("PandoPeerUnreachable", peer),
                          ("PandoMemberUnhealthy", peer), "PandoServerDown", "PandoNoSpareServer")
        finally:
            stuck.process.send_signal(signal.SIGCONT)

    def sequence_ends(self):
        dump = self.folder / "queue.dump"
        dump.write_text('{"format":"pando-dump","version":1,"path":"/queue"}\n'
                        '{"path":"/queue","data":null,"next_sequence":2000000000}\n{"end":true}\n')
        self.ensemble.pando("load", dump)
        self.wait_for("PandoSequenceEnding")
        self.ensemble.pando("rm", "/queue")

    def record_backup(self, max_age):
        self.ensemble.pando("set", "-p", "/zookeeper/backup", max_age)

    def backups_fail(self):
        self.ensemble.pando("rm", "/zookeeper/backup")
        self.wait_for("PandoNoBackup")
        self.record_backup("1s")
        self.wait_for("PandoBackupOverdue")
        self.record_backup("1h")

    def voters_share_a_machine(self):
        followers = self.ensemble.followers()
        for server in followers:
            server.stop()
            server.start("--machine=shared")
        self.wait_for("PandoMajorityInOnePlace")
        followers[0].stop()
        followers[0].start()

    def leaders_change(self):
        # The start of a server would explain a change.
        harness.wait_until(lambda: len(self.prometheus.query(
            f'process_cpu_seconds_total{{ensemble="pando"}} offset {hasten.RANGE}')) == 3, "calm")
        for _ in range(6):
            self.ensemble.pando("leader", "transfer")
            self.ensemble.leader()
        self.wait_for("PandoLeaderUnsettled")

    def stranger_calls(self):
        """Sends an invalid message to a peer port."""
        port = self.ensemble.leader().ports[1]
        with http2.Call(port, "/pando.internal.v1.PeerService/Channel") as call:
            call.send(field(b"\xff" * 100))
            call.read_to_end()
        self.wait_for(("PandoPeerRefused", "UNREADABLE"))

    def disk_is_slow(self):
        leader = self.ensemble.leader()
        with self.slow_syncs(leader), self.all_the_while(self.write):
            self.wait_for("PandoSlowSync")

    def disk_hangs(self):
        hung, _ = self.ensemble.followers()
        with self.slow_syncs(hung, delay_ms=25_000), self.all_the_while(self.write):
            self.wait_for("PandoDiskStalled", ("PandoMemberUnhealthy", str(hung.id)),
                          "PandoNoSpareServer")

    def repair_waits(self):
        """Without a leader, a server that has lost its data cannot take its place."""
        wiped, down = self.ensemble.followers()
        down.kill()
        wiped.kill()
        shutil.rmtree(wiped.data_dir)
        wiped.spawn()
        self.wait_for("PandoRepairUnfinished")
        down.start()
        wiped.wait_ready()
        self.wait_for("PandoMemberRejoined")

    def log_rots(self):
        """This alert lasts for a day."""
        damaged, _ = self.ensemble.followers()
        damaged.stop()
        with open(min(damaged.data_dir.glob("wal/*.wal")), "r+b") as segment:
            segment.write(b"rotten")
        damaged.start()
        self.wait_for("PandoDamageFound")

    @contextlib.contextmanager
    def slow_syncs(self, server, delay_ms=200):
        """Delays each sync of the log."""
        strace = subprocess.Popen(
            ["strace", "-f", "-qq", "-e", "trace=fdatasync", "-e",
             f"inject=fdatasync:delay_exit={delay_ms * 1000}", "-o", "/dev/null", "-p",
             str(server.process.pid)])
        try:
            yield
        finally:
            strace.terminate()
            strace.wait(harness.DEADLINE_S)

    @contextlib.contextmanager
    def all_the_while(self, act):
        """Calls act(over) repeatedly in a thread, until the event `over` is set."""
        over = threading.Event()

        def repeat():
            while not over.is_set():
                act(over)

        thread = threading.Thread(target=repeat)
        thread.start()
        try:
            yield
        finally:
            over.set()
            thread.join()

    def write(self, _):
        self.ensemble.pando("create", "-s", "/written-", "x", check=False)

    def connect_and_be_silent(self, over):
        """Keeps connections open until the server closes them."""
        with contextlib.ExitStack() as held:
            for _ in range(35):
                held.enter_context(socket.create_connection(("127.0.0.1", self.small.ports[0])))
            over.wait(SILENCE_S + 2)

    def namespace(self, path, *limits):
        self.ensemble.pando("namespace", "create", path, *limits)
        self.ensemble.pando("namespace", "grant", path, "ip:127.0.0.1", "write")

    def namespace_fills(self):
        self.namespace("/small", "--max-bytes=100")
        self.ensemble.pando("create", "/small/a", "x" * 81)
        self.wait_for("PandoNamespaceNearLimit")
        self.ensemble.pando("namespace", "set", "/small", "--max-bytes=1000")

    def namespace_writes_fast(self):
        self.namespace("/fast", "--writes-per-second=2")
        with self.all_the_while(lambda _: self.ensemble.pando("set", "/fast", "x", check=False)):
            self.wait_for("PandoNamespaceNearRate")

    def majority_dies(self):
        followers = self.ensemble.followers()
        for server in followers:
            server.kill()
        self.wait_for("PandoNoLeader", "PandoNoMajority", "PandoServerNotReady", "PandoServerDown")
        for server in followers:
            server.spawn()
        for server in followers:
            server.wait_ready()

    def lost_servers_return(self):
        survivor, *lost = self.ensemble.servers.values()
        survivor.stop()
        lost[0].pando("create", "/only-on-the-lost-servers")
        for server in lost:
            server.stop()
        survivor.spawn()
        recover = ("recover-quorum", "--yes", "--lost=2,3")
        harness.wait_until(lambda: survivor.pando(*recover, check=False).returncode == 0,
                           "the recovery")
        for server in lost:
            server.spawn()
        self.wait_for("PandoStoppedForRival")
        harness.wait_until(lambda: self.ensemble.pando(*recover, check=False).returncode == 0,
                           "the decision")
        for server in lost:
            server.wait_ready()

    def disk_fills(self):
        self.assertNotIn("PandoDiskNearlyFull",
                         {name for name, _ in self.prometheus.firing("others")})
        filler = f"/proc/{self.small.process.pid}/root{self.small.data_dir.parent}/filler"
        volume = os.statvfs(os.path.dirname(filler))
        leaves_20_mib = volume.f_bavail * volume.f_frsize - ((256 + 20) << 20)
        subprocess.run(["fallocate", "-l", str(leaves_20_mib), filler], check=True)
        self.wait_for("PandoDiskNearlyFull", ensemble="others")
        subprocess.run(["fallocate", "-l", "500M", filler], check=True)
        self.wait_for("PandoNoSpace", ensemble="others")
        subprocess.run(["rm", filler], check=True)
        self.wait_for_peace("others")

    def tree_fills(self):
        self.small.pando("create", "/large")
        for size in (1 << 20, 1 << 15):
            for _ in range(64):
                if self.small.pando("create", "-s", "/large/", "-", input="x" * size,
                                    check=False).returncode != 0:
                    break
        self.wait_for("PandoTreeNearlyFull", "PandoTreeFull", ensemble="others")
        self.small.pando("rm", "-r", "--no-undo", "/large")
        self.wait_for_peace("others")

    def certificate_ends(self):
        """A server refuses a certificate that has expired, so this one expires while in use."""
        self.certs.sign("server", 3, "127.0.0.1")
        self.wait_for("PandoCertificateExpiresSoon", ensemble="others")
        self.certs.expire_in("server", seconds=20)
        self.wait_for("PandoCertificateExpired", ensemble="others")
        self.certs.sign("server", 30, "127.0.0.1")
        self.wait_for_peace("others")

    def files_run_out(self):
        pid = self.small.process.pid
        idle = len(os.listdir(f"/proc/{pid}/fd"))
        with self.all_the_while(self.connect_and_be_silent):
            self.wait_for(("PandoConnectionsRefused", "SILENT"), ensemble="others")
        # The server keeps a reserve of its limit, so clients alone do not get it this far.
        harness.wait_until(lambda: len(os.listdir(f"/proc/{pid}/fd")) <= idle + 2, "closed")
        limit = idle + 5
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit, limit))
        self.wait_for("PandoFileDescriptors", ensemble="others")


if __name__ == "__main__":
    harness.main()
