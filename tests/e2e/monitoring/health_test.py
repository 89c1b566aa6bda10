"""Tests that readiness, metrics, `mntr`, `status` and `doctor` show the same verdict on members."""

import re
import shutil

import harness
from harness import partitions, servers
from harness.doctor import DoctorCase

FLAGS = ("--stall-timeout=2s", "--zookeeper-words=mntr")


class Health(DoctorCase):
    def start(self, ensemble):
        """Starts the servers with disks that delay() can slow down, and waits for the verdicts."""
        for server in ensemble.servers.values():
            server.spawn(env=self.faulty(FAULT_SYNC_FILE=str(self.delay_file(server))))
        for server in ensemble.servers.values():
            server.wait_ready()
            self.wait_for_verdict(ensemble, server, "healthy")
        return ensemble

    def delay_file(self, server):
        return self.folder / f"delay-{server.id}"

    def delay(self, server, milliseconds):
        self.delay_file(server).write_text(f"pando-disk {milliseconds}")

    def wait_for_verdict(self, ensemble, server, health):
        """Waits until `pando status` shows it, and the server's readiness follows it."""
        def shown():
            status = ensemble.status()
            return (status and status["members"].get(server.id, {}).get("health") == health and
                    (server.http("/readyz")[0] == 200) == (health == "healthy"))

        harness.wait_until(shown, f"server {server.id} is {health}")

    def wait_for_counts(self, ensemble, voters, learners=0):
        """Waits until the leader counts so many healthy members, in its metrics and in `mntr`."""
        def counts():
            leader = ensemble.leader()
            metrics = leader.metrics()
            mntr = servers.four_letters(f"127.0.0.1:{leader.ports[3]}", "mntr")
            return [metrics["pando_raft_voters_healthy"], metrics["pando_raft_learners_healthy"],
                    *map(int, re.findall(r"zk_synced_(?:followers|observers)\t(\d+)", mntr))]

        harness.wait_until(lambda: counts() == [voters, learners, voters - 1, learners],
                           f"{voters} healthy voters and {learners} healthy learners")

    def test_a_follower_whose_disk_hangs_does_not_count_and_nor_does_a_learner(self):
        ensemble = self.ensemble(*FLAGS)
        ensemble.servers[4] = ensemble.make(4, f"--join=127.0.0.1:{ensemble.servers[1].ports[1]}")
        self.start(ensemble)
        self.wait_for_counts(ensemble, voters=3, learners=1)
        leader = ensemble.leader()
        hung = ensemble.followers()[0]
        self.delay(hung, 600_000)
        leader.pando("create", "/written")

        self.wait_for_verdict(ensemble, hung, "slow-disk")
        self.wait_for_counts(ensemble, voters=2, learners=1)
        of_peer = f'pando_peer_health{{health="slow-disk",peer="{hung.id}"}}'
        for server, series in ((leader, of_peer),
                               (hung, 'pando_server_health{health="slow-disk"}'),
                               (hung, "pando_wal_wait_seconds")):
            harness.wait_until(lambda server=server, series=series: server.metrics()[series] >= 1,
                               series)
        self.assertEqual(leader.metrics()["pando_raft_voters"], 3)
        report = self.expect({"no-spare-voter": [], "member-unhealthy": [hung.id],
                              "disk-stalled": [hung.id]}, leader, "members,disk-speed",
                             "--timeout=1s")
        self.assertIn("only 2 of 3 voters", report.text("no-spare-voter"))
        self.assertIn("a write to the log has waited for", report.text("disk-stalled"))
        refused = leader.pando("member", "check-restart", 3, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertIn(f"server {hung.id} is not healthy (slow-disk)", refused.stderr)

        self.delay_file(hung).unlink()
        self.wait_for_verdict(ensemble, hung, "healthy")
        self.wait_for_counts(ensemble, voters=3, learners=1)

    def test_a_follower_that_the_leader_cannot_hear_is_not_ready(self):
        ensemble = self.ensemble(*FLAGS)
        network = partitions.Network(ensemble)
        self.addCleanup(network.close)
        unheard = self.start(ensemble).followers()[0]
        network.mute(unheard)
        self.wait_for_verdict(ensemble, unheard, "unreachable")
        self.wait_for_counts(ensemble, voters=2)
        self.expect({"no-spare-voter": [], "member-cut-off": [unheard.id]}, ensemble.leader(),
                    "members", "--timeout=1s")
        network.heal()
        self.wait_for_verdict(ensemble, unheard, "healthy")

    def test_a_leader_with_a_slow_disk_hands_over(self):
        # With the default --stall-timeout, which such a sync does not reach.
        ensemble = self.start(self.ensemble())
        slow = ensemble.leader()
        writer = ensemble.followers()[0]
        self.delay(slow, 4_000)

        def replaced():
            writer.pando("create", "-s", "/written-", check=False)
            return writer.metrics()["pando_raft_leader_id"] not in (0, slow.id)

        harness.wait_until(replaced, "another leader")
        writer.pando("create", "/goes-on")

    def test_a_repair_is_reported_until_it_ends(self):
        ensemble = self.start(self.ensemble(*FLAGS))
        leader = ensemble.leader()
        wiped, down = ensemble.followers()
        down.kill()
        wiped.kill()
        shutil.rmtree(wiped.data_dir)
        wiped.spawn()
        self.expect({"repair-unfinished": [wiped.id]}, leader, "damage", "--timeout=1s")
        self.assertEqual(wiped.metrics()["pando_server_rejoining"], 1)
        self.assertEqual(wiped.http("/healthz")[0], 200)
        down.spawn()
        self.wait_for_verdict(ensemble, wiped, "healthy")
        self.wait_for_counts(ensemble, voters=3)
        self.expect({"member-rejoined": [wiped.id]}, ensemble, "members,damage")

    def test_damage_is_reported_after_its_repair(self):
        ensemble = self.start(self.ensemble(*FLAGS))
        damaged = ensemble.followers()[0]
        damaged.stop()
        with open(min(damaged.data_dir.glob("wal/*.wal")), "r+b") as segment:
            segment.write(b"rotten")
        damaged.start()
        report = self.expect({"damage-found": [damaged.id]}, ensemble, "members,damage")
        self.assertRegex(report.text("damage-found"), "^warning: .* ago in its log")


if __name__ == "__main__":
    harness.main()
