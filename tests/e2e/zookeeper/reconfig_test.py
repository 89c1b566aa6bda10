"""Tests reconfig of members' roles and addresses, and what /zookeeper/config then shows."""

import base64
import hashlib
import json
import shutil

import harness
from harness import zookeeper_client as zk

SUPER = "super:secret"
SUPER_DIGEST = "super:" + base64.b64encode(hashlib.sha1(SUPER.encode()).digest()).decode()


def line(server, role="participant"):
    return (f"server.{server.id}=127.0.0.1:{server.ports[1]}:2345:{role};"
            f"127.0.0.1:{server.ports[3]}")


def version(config):
    return int(config.rpartition("=")[2], 16)


class Reconfig(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.ensemble = harness.Ensemble(self.folder, f"--super-digest={SUPER_DIGEST}",
                                         "--admin-identity=ip:127.0.0.1",
                                         "--zookeeper-enable=reconfig")
        self.addCleanup(self.ensemble.close)
        self.ensemble.start()

    def client(self, server):
        client = zk.Client(server)
        self.addCleanup(client.close)
        client.connect()
        client.add_auth("digest", SUPER)
        return client

    def reconfig(self, client, *words, **more):
        """Repeats it while the server has not heard from the others yet."""
        def attempt():
            try:
                return client.reconfig(*words, **more)
            except zk.Failed as failed:
                self.assertEqual(failed.code, zk.NO_QUORUM)
                return None

        return harness.wait_until(attempt, "reconfigured")

    def member(self, server, asked):
        listed = json.loads(self.ensemble.pando("member", "ls", "-o", "json", first=asked).stdout)
        return next(member for member in listed if member["id"] == server.id)

    def wait_for_vote(self, server, asked):
        harness.wait_until(lambda: self.member(server, asked)["role"] == "VOTER", "a voter")

    def test_members_are_shown_as_given_and_every_reconfig_makes_a_version(self):
        client = self.client(self.ensemble.followers()[0])
        joining = "server.100=127.0.0.1:1:2345:observer;0.0.0.0:3456"
        added = self.reconfig(client, joining)
        self.assertIn(joining, added.split("\n"))
        again = self.reconfig(client, joining)
        self.assertEqual(again.split("\n")[:-1], added.split("\n")[:-1])
        self.assertGreater(version(again), version(added))

    def test_the_leader_becomes_an_observer_and_a_participant_again(self):
        leader = self.ensemble.leader()
        client = self.client(leader)
        self.assertIn(line(leader, "observer"), self.reconfig(client, line(leader, "observer")))
        self.assertEqual(self.member(leader, leader)["role"], "LEARNER")
        client.create("/through-an-observer")
        self.assertIn(line(leader), self.reconfig(client, line(leader)))
        self.wait_for_vote(leader, leader)

    def test_a_participant_is_accepted_before_it_runs(self):
        asked, leaving = self.ensemble.followers()
        client = self.client(asked)
        new = self.ensemble.make(4, f"--join=127.0.0.1:{asked.ports[1]}")
        self.addCleanup(new.close)
        config = self.reconfig(client, line(new), str(leaving.id))
        self.assertIn(line(new), config.split("\n"))
        self.assertNotIn(f"server.{leaving.id}=", config)
        waiting = self.member(new, asked)
        self.assertEqual((waiting["role"], waiting["becomes_voter"]), ("LEARNER", True))
        # Tools send back the whole configuration that they have read.
        again = self.reconfig(client, members=config)
        self.assertEqual(again.split("\n")[:-1], config.split("\n")[:-1])
        self.assertIn(line(new, "observer"), self.reconfig(client, line(new, "observer")))
        self.assertIn(line(new), self.reconfig(client, line(new)))
        new.start()
        self.wait_for_vote(new, asked)
        self.assertIn(line(new), client.get("/zookeeper/config")[0].decode())

    def test_a_removed_server_is_taken_back(self):
        asked, removed = self.ensemble.followers()
        client = self.client(asked)
        for state in ("running", "stopped", "empty"):
            self.reconfig(client, leaving=str(removed.id))
            if state != "running":
                removed.stop()
            if state == "empty":
                shutil.rmtree(removed.data_dir)
            client.create(f"/{state}", b"missed")
            self.assertIn(line(removed), self.reconfig(client, line(removed)))
            if state != "running":
                removed.spawn()
            self.wait_for_vote(removed, asked)
            removed.wait_ready()
            self.assertEqual(removed.pando("get", "--linearizable", f"/{state}").stdout, "missed")

    @harness.smoke
    def test_a_member_moves(self):
        moving, staying = self.ensemble.followers()
        client = self.client(staying)
        moved = self.ensemble.make(moving.id)
        self.addCleanup(moved.close)
        self.assertIn(line(moved), self.reconfig(client, line(moved)))
        self.client(moving).create("/it-serves-until-its-restart")
        moving.stop()
        moved.start()
        peer = f"127.0.0.1:{moved.ports[1]}"
        harness.wait_until(lambda: self.member(moved, staying)["peer"] == peer, "moved")
        self.assertIn(line(moved), self.client(moved).get("/zookeeper/config")[0].decode())

    def test_the_server_that_is_asked_can_be_removed(self):
        for pick in (lambda: self.ensemble.followers()[0], self.ensemble.leader):
            asked = pick()
            config = self.reconfig(self.client(asked), leaving=str(asked.id))
            self.assertNotIn(f"server.{asked.id}=", config)
            asked.stop()
            other = self.client(self.ensemble.running()[0])
            other.call(zk.SYNC, zk.text("/"))
            self.assertEqual(other.get("/zookeeper/config")[0].decode(), config)


if __name__ == "__main__":
    harness.main()
