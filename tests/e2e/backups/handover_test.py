"""Tests what a restored ensemble owes to the one before it: votes, tokens, locks and peace."""

import json
import shutil
import time

import harness
from harness import api
from harness.doctor import DoctorCase

ID = "--cluster-id=5f3a9c01d27be845"
REFUSED = 1


class Handover(DoctorCase):
    def setUp(self):
        super().setUp()
        self.three = self.ensemble(ID)
        self.servers = list(self.three.servers.values())
        self.spawn(self.servers)
        self.pando("bootstrap", "--timeout=60s")
        self.pando("create", "/state", "saved")
        self.backup = self.folder / "backup"
        self.await_voters()
        self.pando("snapshot", "save", self.backup)

    def endpoints(self):
        return "--endpoints=" + ",".join(server.endpoint for server in self.servers)

    def pando(self, *words, **run):
        return self.servers[0].pando(self.endpoints(), *words, **run)

    def succeeds(self, *words):
        harness.wait_until(lambda: self.pando(*words, check=False).returncode == 0, str(words))

    def spawn(self, servers):
        for server in servers:
            server.spawn()
        for server in servers:
            harness.wait_until(
                lambda server=server: server.pando("status", "-o", "json", check=False).stdout,
                "an answer")

    def await_voters(self):
        self.succeeds("member", "check-voters", len(self.servers))

    def lose_all_disks(self):
        for server in self.servers:
            server.kill()
            shutil.rmtree(server.data_dir)
        self.spawn(self.servers)

    def restore(self, *words):
        plan = self.pando("restore", "--yes", self.backup, *words).stderr
        self.await_voters()
        return plan

    def token(self):
        return int(self.pando("lock", "/lock", "--", "printenv", "PANDO_FENCING_TOKEN").stdout)

    def stall_holder(self, timeout_s):
        """Takes a lock, and falls silent. Returns a time until which the holder may rely on it."""
        before = time.monotonic()
        caller = api.Caller(self.servers[0].ports[0])
        opened = caller.ask("SessionService/Open", timeout_ms=timeout_s * 1000)
        caller.but(session=opened["session_id"], token=opened["token"]).ask("LockService/Lock",
                                                                            name="/lock")
        return before + timeout_s

    def test_promoted_voters_keep_their_votes_after_the_loss_of_all_disks(self):
        for number in (4, 5):
            later = self.three.make(number, f"--join=127.0.0.1:{self.servers[0].ports[1]}")
            self.three.servers[number] = later.start()
            self.servers.append(later)
            self.succeeds("member", "promote", number)
        self.await_voters()
        self.pando("snapshot", "save", self.backup)
        self.lose_all_disks()
        self.assertNotIn("FEWER VOTERS", self.restore())

        self.servers.pop().kill()
        self.lose_all_disks()
        self.assertRegex(self.restore(), "FEWER VOTERS .* server 5")

    def test_a_removed_server_stays_out_with_its_data_and_without(self):
        self.succeeds("member", "rm", 3)
        removed = self.servers[2]
        self.pando("restore", "--yes", self.backup)
        harness.wait_until(lambda: "does not have server 3 as a member" in self.pando(
            "doctor", check=False).stdout, "the advice to stop it")
        removed.kill()
        shutil.rmtree(removed.data_dir)
        self.spawn([removed])
        self.succeeds("member", "check-voters", 2)
        self.pando("snapshot", "save", self.backup)
        self.assertIn("leaves out server 3", self.pando("restore", "--yes", self.backup).stderr)
        members = json.loads(self.pando("member", "ls", "-o", "json").stdout)
        self.assertEqual([member["id"] for member in members], [1, 2])

    def test_tokens_rise_after_several_restores_and_the_loss_of_all_disks(self):
        self.restore()
        self.restore()
        before = self.token()
        self.lose_all_disks()
        self.restore()
        self.assertGreater(self.token(), before)

    def test_no_lock_is_granted_while_a_stalled_holder_may_rely_on_it(self):
        # This is longer than the time for which an unfinished successor waits by itself.
        relies_until = self.stall_holder(14)
        plan = self.pando("restore", "--yes", self.backup, "--timeout=10s").stderr
        self.token()
        self.assertGreater(time.monotonic(), relies_until)
        self.assertIn("No server serves for 15 s", plan)

    def test_a_recovery_names_its_wait_and_skips_it_for_stopped_clients(self):
        relies_until = self.stall_holder(600)
        self.servers[0].pando("get", "--linearizable", "/state")
        for server in self.servers[1:]:
            server.kill()
        harness.wait_until(lambda: "No server serves for 601 s" in self.pando(
            "recover-quorum", "--lost=2,3", check=False, input="").stderr, "the plan")
        self.succeeds("recover-quorum", "--lost=2,3", "--yes", "--clients-stopped")
        self.assertLess(time.monotonic(), relies_until)

    def test_a_rehearsal_at_the_address_of_a_dead_member_stops_nobody(self):
        dead = self.servers.pop()
        dead.kill()
        self.succeeds("set", "/state", "today")
        strangers = [self.server(server_id=number, data_dir=self.folder / f"rehearsal-{number}")
                     for number in (1, 2)] + [dead]
        shutil.rmtree(dead.data_dir)
        members = ",".join(f"{one.id}=127.0.0.1:{one.ports[1]}" for one in strangers)
        for one in strangers:
            one.pando("snapshot", "restore", self.backup, "--data-dir", one.data_dir,
                      "--id", one.id)
            one.flags = [f"--initial-cluster={members}"]
            one.spawn()
        harness.wait_until(lambda: all(one.http("/readyz")[0] == 200 for one in strangers),
                           "the rehearsal")
        cluster = json.loads(dead.pando("status", "-o", "json", check=False).stdout)["cluster_id"]
        harness.wait_until(lambda: all(cluster in one.log() for one in self.servers), "a meeting")
        # A server that starts calls all members at once, and so meets the rehearsal as it is now.
        self.servers[0].stop()
        self.spawn(self.servers[:1])
        self.succeeds("set", "/state", "tomorrow")
        dead.pando("set", "/state", "rehearsed")
        of_original = {"cluster_id": int(ID.partition("=")[2], 16), "session_id": 7}
        harness.wait_until(lambda: api.Caller(dead.ports[0]).call(
            "TreeService/Get", path="/state", header=of_original).reason == "WRONG_CLUSTER",
            "a refusal that does not end the session")
        self.assertIn("no answer from server 3", self.restore())
        self.assertEqual(dead.pando("get", "--linearizable", "/state").stdout, "rehearsed")
        for one in self.servers + strangers:
            self.assertNotIn("stops serving", one.log())

    def test_a_script_opens_the_root_only_with_the_option(self):
        self.pando("acl", "set", "/", "world:anyone:r")
        harness.wait_until(lambda: all("cdrwa" not in one.pando("acl", "get", "/").stdout
                                       for one in self.servers), "the closed root")
        refused = self.pando("restore", "--yes", self.backup, check=False)
        self.assertEqual(refused.returncode, REFUSED)
        self.assertIn("add --open-root", refused.stderr)
        self.assertEqual(self.pando("create", "/new", check=False).returncode, REFUSED)
        self.restore("--open-root")
        self.pando("create", "/new")


if __name__ == "__main__":
    harness.main()
