"""Tests an ensemble of three servers through the CLI, with failures and changes of members."""

import json
import os
import shutil
import signal
import subprocess
import threading
import time

import harness
from harness import proxies

OK, REFUSED, USAGE, UNREACHABLE, MAYBE_APPLIED = 0, 1, 2, 69, 75


class EnsembleTest(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.ensemble = harness.Ensemble(self.folder)
        self.addCleanup(self.ensemble.close)
        self.ensemble.start()

    def json(self, *words, **run):
        return json.loads(self.ensemble.pando(*words, "-o", "json", **run).stdout)

    def members(self):
        return {member["id"]: member for member in self.json("member", "ls")}


class Formation(harness.TestCase):
    def test_ready_servers_have_formed_the_ensemble(self):
        """A server must not report that it is ready before it serves."""
        for turn in range(4):
            ensemble = harness.Ensemble(self.folder / f"{turn}", count=2, with_id=False)
            ensemble.folder.mkdir()
            self.addCleanup(ensemble.close)
            for server in ensemble.servers.values():
                server.spawn()
            self.popen([harness.PANDO, "bootstrap", "--timeout=60s"], env=ensemble.environment(),
                       stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            for server in ensemble.servers.values():
                harness.wait_until(lambda: server.http("/readyz")[0] == 200, "ready")
                self.assertIn(" serving client=", server.log())
            ensemble.close()


class Basics(EnsembleTest):
    @harness.smoke
    def test_writes_through_any_server_are_visible_on_all(self):
        for writer in self.ensemble.servers.values():
            done = writer.pando("create", f"/of-{writer.id}", str(writer.id), "-o", "json")
            revision = json.loads(done.stdout)["stat"]["create_revision"]
            for reader in self.ensemble.servers.values():
                got = reader.pando("get", f"/of-{writer.id}", "--min-revision", revision)
                self.assertEqual(got.stdout, str(writer.id))
        for reader in self.ensemble.servers.values():
            names = reader.pando("ls", "--linearizable", "/").stdout.split()
            self.assertEqual(names, ["of-1", "of-2", "of-3"])

    def test_future_revision_is_refused(self):
        for server in self.ensemble.servers.values():
            done = server.pando_gives_up(r"\(INVALID_ARGUMENT\)", "ls", "/", "--min-revision",
                                         1 << 40, timeout_ms=3_000)
            self.assertEqual(done.returncode, REFUSED, done.stderr)

    def test_a_read_whose_retry_times_out_names_the_refusal(self):
        follower = self.ensemble.followers()[0]
        # Without the others, it cannot learn that the revision does not exist.
        for server in self.ensemble.running():
            if server is not follower:
                server.kill()
        lifetimes_s = [60]  # Only the first connection lasts until the server answers.

        def link(_):
            until = time.monotonic() + (lifetimes_s.pop() if lifetimes_s else 0.5)
            return lambda: time.monotonic() < until

        front = proxies.Front(follower.ports[0], link)
        self.addCleanup(front.close)
        done = follower.pando("ls", "/", "--stale", "--min-revision", 1 << 40,
                              "--endpoints", front.endpoint, "--timeout", "8s", check=False)
        self.assertEqual(done.returncode, UNREACHABLE, done.stderr)
        self.assertIn("(BEHIND)", done.stderr)

    def test_status_is_the_same_on_every_server(self):
        leader = self.ensemble.leader()
        for server in self.ensemble.servers.values():
            status = json.loads(server.pando("status", "-o", "json").stdout)
            self.assertEqual(status["leader_id"], leader.id)
            self.assertEqual([m["id"] for m in status["members"]], [1, 2, 3])
            for member in status["members"]:
                self.assertEqual(member["role"],
                                 "LEADER" if member["id"] == leader.id else "FOLLOWER")
                self.assertTrue(member["answers"])
                self.assertEqual(member["client"],
                                 self.ensemble.servers[member["id"]].endpoint)
        shown = self.ensemble.pando("status").stdout
        self.assertIn(f"server {leader.id} leads", shown)

    def test_status_shows_missing_servers_and_majority(self):
        one, two = self.ensemble.followers()
        one.kill()

        def is_unreachable():
            status = self.ensemble.status()
            return status and not status["members"][one.id]["reachable"]

        harness.wait_until(is_unreachable, "the stopped server is unreachable")
        self.assertFalse(self.ensemble.status()["members"][one.id]["answers"])
        two.kill()

        def has_no_leader():
            return self.ensemble.pando("status", check=False).returncode == REFUSED

        harness.wait_until(has_no_leader, "no leader")
        done = self.ensemble.pando("status", check=False)
        self.assertIn("no leader", done.stdout)
        self.assertIn("majority", done.stderr)


class Failover(EnsembleTest):
    def test_watch_delivers_each_event_once_during_failover(self):
        """Kills the leader while the watch uses another server, and then that server."""
        leader, (own, _) = self.ensemble.leader(), self.ensemble.followers()
        watch = harness.Watcher(own, "/", out=self.folder / "events",
                                env=self.ensemble.environment(first=own))
        self.addCleanup(watch.stop)
        harness.wait_until(lambda: own.metrics().get("pando_watch_streams") == 1, "watching")
        acknowledged, unknown = [], 0

        def write(count):
            nonlocal unknown
            for _ in range(count):
                done = self.ensemble.pando("create", "-s", "/n-", check=False)
                self.assertIn(done.returncode, (OK, MAYBE_APPLIED), done.stderr)
                acknowledged.extend(done.stdout.split())
                unknown += done.returncode == MAYBE_APPLIED

        def write_while(kill):
            writer = threading.Thread(target=write, args=(40,))
            writer.start()
            target = len(acknowledged) + 10
            harness.wait_until(lambda: len(acknowledged) >= target, "writes")
            kill()
            writer.join(harness.DEADLINE_S)
            self.assertFalse(writer.is_alive(), "the writes take too long")

        write_while(leader.kill)
        leader.start()
        write_while(own.kill)
        self.assertGreaterEqual(len(acknowledged), 70)
        last = self.json("create", "/last")["stat"]["create_revision"]
        watch.wait_for(last)

        events = list(watch.events())
        self.assertEqual({event["kind"] for event in events}, {"CREATED"})
        revisions = [event["revision"] for event in events]
        self.assertEqual(revisions, sorted(set(revisions)), "events out of order, or repeated")
        seen = [event["path"] for event in events]
        there = {f"/{name}" for name in self.ensemble.pando("ls", "/").stdout.split()}
        self.assertEqual(set(seen), there, "events and nodes differ")
        self.assertLessEqual(set(acknowledged), there, "an acknowledged write is lost")
        self.assertLessEqual(len(seen) - 1 - len(acknowledged), unknown)

    @harness.timed
    @harness.smoke
    def test_write_succeeds_right_after_the_leader_fails(self):
        leader, (survivor, _) = self.ensemble.leader(), self.ensemble.followers()
        leader.kill()
        with harness.takes_at_most(5):
            survivor.pando("create", "/after")

    def test_session_moves_with_its_ephemeral_node(self):
        holder = self.popen(
            [harness.PANDO, "create", "-e", "--timeout", "10s", "/me", "here"],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=self.ensemble.environment())
        self.assertEqual(harness.Lines(holder.stdout).next(), "/me\n")
        # If a server is slow to open the session, the client opens another one on the next server.
        # So only the node tells which session is in use.
        owner = self.json("stat", "--linearizable", "/me")["stat"]["ephemeral_owner"]

        def sessions():
            listed = self.json("session", "ls", "--linearizable")
            return {each["session_id"]: each for each in listed}

        before = sessions()
        self.ensemble.servers[before[owner]["server_id"]].kill()
        survivor = self.ensemble.running()[0]

        def moved():
            now = sessions()
            self.assertIn(owner, now)
            self.assertLessEqual(set(now), set(before), "the client has opened a new session")
            return now[owner]["attach_revision"] > before[owner]["attach_revision"]

        harness.wait_until(moved, "attached to another server")
        # Longer than the session would last without heartbeats, including an election.
        deadline = time.monotonic() + 12
        while time.monotonic() < deadline:
            self.assertEqual(survivor.pando("get", "/me").stdout, "here")
            time.sleep(1)
        self.assertIsNone(holder.poll())
        holder.send_signal(signal.SIGINT)
        self.assertEqual(holder.wait(harness.DEADLINE_S), OK)
        self.assertEqual(survivor.pando("ls", "--linearizable", "/").stdout, "")

    @harness.smoke
    def test_sigterm_transfers_the_leadership(self):
        leader = self.ensemble.leader()
        watch = harness.Watcher(leader, "/", out=self.folder / "events",
                                env=self.ensemble.environment(first=leader))
        self.addCleanup(watch.stop)
        harness.wait_until(lambda: leader.metrics().get("pando_watch_streams") == 1, "watching")
        self.ensemble.pando("create", "/before")
        self.assertEqual(leader.stop(signal.SIGTERM), OK, leader.log())
        self.assertIn("hands over", leader.log())
        revision = self.json("create", "/after")["stat"]["create_revision"]
        watch.wait_for(revision)
        self.assertEqual([event["path"] for event in watch.events()], ["/before", "/after"])

    def test_writes_fail_without_a_majority(self):
        one, two = self.ensemble.followers()
        survivor = self.ensemble.leader()
        one.kill()
        two.kill()
        harness.wait_until(lambda: survivor.metrics()["pando_raft_leader_id"] == 0, "it steps down")
        harness.wait_until(lambda: survivor.http("/readyz")[0] == 503, "it stops serving")
        done = survivor.pando_gives_up(r"\(NO_LEADER\)", "create", "/lost")
        self.assertEqual(done.returncode, UNREACHABLE, done.stderr)
        self.assertEqual(survivor.pando("ls", "/", "--stale").stdout, "")
        one.start()
        self.ensemble.leader()
        self.assertEqual(survivor.pando("ls", "--linearizable", "/").stdout, "")

    @harness.timed
    def test_a_refused_write_is_not_retried_into_its_timeout(self):
        survivor = self.ensemble.leader()
        for server in self.ensemble.followers():
            server.kill()
        harness.wait_until(lambda: survivor.http("/readyz")[0] == 503, "it stops serving")
        survivor.pando_gives_up("NO_LEADER", "create", "/lost")
        slow = proxies.Front(survivor.ports[0], bytes_per_second=4_000)
        self.addCleanup(slow.close)
        for timeout_ms in (2_300, 2_350):  # These end just after a retry is due.
            done = survivor.pando("create", "/lost", "--endpoints", slow.endpoint,
                                  "--timeout", f"{timeout_ms}ms", check=False)
            # On a busy machine, a retry that begins in time may still end too late.
            allowed = [UNREACHABLE] if harness.BOUNDS_APPLY else [UNREACHABLE, MAYBE_APPLIED]
            self.assertIn(done.returncode, allowed, done.stderr)


class DiskSpace(EnsembleTest):
    def test_only_reads_and_deletes_are_served_if_most_disks_are_full(self):
        """A reserve that is larger than any disk makes the disk count as full."""
        self.ensemble.pando("create", "/before", "x")
        full = self.ensemble.followers()
        for server in full:
            server.stop()
            server.start("--disk-reserve=1TiB")

        def refusal(server, path):
            done = server.pando("set", path, "y", "--timeout", "1s", check=False)
            return done.returncode == REFUSED and done.stderr

        for server in self.ensemble.running():
            # A write that is accepted before the leader knows of the disks takes effect.
            harness.wait_until(lambda: refusal(server, "/"), "a refusal")
            server.pando_gives_up("NO_SPACE", "set", "/before", "y")
            self.assertEqual(server.pando("get", "--linearizable", "/before").stdout, "x")
        full[1].pando("rm", "/before")
        full[0].stop()
        full[0].start()
        self.assertEqual(full[0].pando("create", "/after", "z").returncode, OK)


class Members(EnsembleTest):
    def newcomer(self):
        peers = ",".join(f"127.0.0.1:{server.ports[1]}"
                         for server in self.ensemble.servers.values())
        server = self.ensemble.make(4, f"--join={peers}")
        self.ensemble.servers[4] = server
        return server

    @harness.smoke
    def test_add_promote_and_remove_a_server(self):
        self.ensemble.pando("create", "/a", "of old")
        address = f"127.0.0.1:{(fourth := self.newcomer()).ports[1]}"
        done = self.ensemble.pando("member", "add", 4, address)
        self.assertIn("--join", done.stderr)
        self.assertEqual(self.members()[4]["role"], "LEARNER")
        self.ensemble.pando("member", "add", 4, address)  # repeating it is no error
        done = self.ensemble.pando("member", "add", 4, "127.0.0.1:1", check=False)
        self.assertEqual(done.returncode, REFUSED)
        self.assertIn("(NODE_EXISTS)", done.stderr)

        done = self.ensemble.pando_gives_up(r"caught up.*\(BEHIND\)", "member", "promote", 4)
        self.assertEqual(done.returncode, UNREACHABLE, done.stderr)
        fourth.start()
        self.assertEqual(fourth.pando("get", "/a").stdout, "of old")
        self.ensemble.pando("member", "promote", 4)
        self.assertEqual(self.members()[4]["role"], "VOTER")
        self.ensemble.pando("leader", "transfer", 4)
        self.assertIs(self.ensemble.leader(), fourth)

        self.ensemble.pando("member", "rm", 4)  # the leader
        self.assertEqual(sorted(self.members()), [1, 2, 3])
        self.assertIsNot(self.ensemble.leader(), fourth)
        self.ensemble.pando("create", "/b")
        done = self.ensemble.pando("member", "rm", 4, check=False)
        self.assertEqual(done.returncode, REFUSED)
        self.assertRegex(done.stderr, r"no member 4 \(NO_NODE\)")

    def test_a_server_without_a_certificate_joins_only_once_it_is_added(self):
        fourth = self.newcomer().spawn()
        command = f"member add 4 127.0.0.1:{fourth.ports[1]}"
        harness.wait_until(lambda: f"`pando {command}`" in fourth.log(), "the refusal")
        harness.wait_until(lambda: "pando member add" in fourth.pando("health", check=False).stderr,
                           "the step in the health check")
        self.assertEqual(sorted(self.members()), [1, 2, 3])
        self.ensemble.pando(*command.split())
        harness.wait_until(lambda: fourth.http("/readyz")[0] == 200, "ready")
        self.assertEqual(self.members()[4]["role"], "LEARNER")
        self.assertEqual(self.ensemble.status()["members"][4]["role"], "LEARNER")

    def test_leader_transfer(self):
        for server in (*self.ensemble.followers(), self.ensemble.leader()):
            done = self.ensemble.pando("leader", "transfer", server.id)
            self.assertEqual(done.stdout, f"server {server.id} leads\n")
            self.assertIs(self.ensemble.leader(), server)
        before = self.ensemble.leader()
        moved = self.json("leader", "transfer")["leader_id"]
        self.assertNotEqual(moved, before.id)
        done = self.ensemble.pando("leader", "transfer", 9, check=False)
        self.assertEqual(done.returncode, REFUSED)
        self.assertRegex(done.stderr, r"no member 9 \(NO_NODE\)")

    def test_member_without_its_data_comes_back_by_itself(self):
        self.ensemble.pando("create", "/a")
        for wiped in (self.ensemble.followers()[0], self.ensemble.leader()):
            before = self.members()[wiped.id]
            wiped.kill()
            shutil.rmtree(wiped.data_dir)
            wiped.start()
            self.assertEqual(wiped.pando("ls", "/").stdout, "a\n")
            self.assertEqual(self.members()[wiped.id]["role"], "VOTER")
            self.assertNotEqual(self.members()[wiped.id], before)

    def test_member_without_its_data_is_refused_without_self_repair(self):
        wiped = self.ensemble.followers()[0]
        self.ensemble.pando("create", "/a")
        wiped.stop()
        shutil.rmtree(wiped.data_dir)
        wiped.spawn("--self-repair=off")
        harness.wait_until(lambda: "WRONG_STORAGE" in wiped.log(), "it is refused")
        self.assertIn(f"the data of server {wiped.id} is gone, and --self-repair is not on: "
                      "remove it and add it again", wiped.log())
        self.assertNotEqual(wiped.http("/readyz")[0], 200)
        wiped.close()

        self.ensemble.pando("member", "rm", wiped.id)
        shutil.rmtree(wiped.data_dir)
        peers = ",".join(f"127.0.0.1:{server.ports[1]}" for server in self.ensemble.running())
        again = self.ensemble.make(wiped.id, f"--join={peers}", ports=wiped.ports)
        self.ensemble.servers[wiped.id] = again
        again.start()
        self.ensemble.pando("member", "promote", wiped.id)
        self.assertEqual(self.members()[wiped.id]["role"], "VOTER")
        self.assertEqual(again.pando("ls", "/").stdout, "a\n")


class UnusableServers(EnsembleTest):
    def test_server_of_another_cluster_is_refused(self):
        leader, gone = self.ensemble.leader(), self.ensemble.followers()[0]
        gone.stop()
        stranger = self.server(f"--initial-cluster={gone.id}=127.0.0.1:{gone.ports[1]}",
                               "--cluster-id=5f3a9c01d27be844", server_id=gone.id,
                               data_dir=self.folder / "stranger", ports=gone.ports).spawn()
        stranger.pando("bootstrap")
        stranger.pando("create", "/theirs")
        harness.wait_until(lambda: "WRONG_CLUSTER" in leader.log(), "it is refused")
        leader.pando("create", "/ours")
        self.assertEqual(stranger.pando("ls", "/").stdout, "theirs\n")
        self.assertEqual(leader.pando("ls", "/").stdout, "ours\n")

    @harness.timed
    def test_cli_skips_endpoints_of_other_clusters(self):
        alien = self.server(data_dir=self.folder / "alien", server_id=9).start()
        alien.pando("create", "/theirs")
        self.ensemble.pando("create", "/ours")
        cluster = self.ensemble.status()["cluster_id"]
        silent = harness.SilentListener()
        self.addCleanup(silent.close)
        dead = f"127.0.0.1:{harness.free_ports(1)[0]}"
        ours = self.ensemble.servers[1].endpoint
        environment = {**harness.clean_environment(), "PANDO_CLUSTER": cluster,
                       "PANDO_ENDPOINTS": f"{dead},{silent.endpoint},{alien.endpoint},{ours}"}
        with harness.takes_at_most(5):
            self.assertEqual(self.ensemble.pando("ls", "/", env=environment).stdout, "ours\n")
        self.ensemble.pando("create", "/more", env=environment)
        self.assertEqual(alien.pando("ls", "/").stdout, "theirs\n")

        done = alien.pando("ls", "/", "--cluster", cluster, check=False)
        self.assertEqual(done.returncode, REFUSED)
        self.assertRegex(done.stderr, r"another cluster.*--endpoints.*\(WRONG_CLUSTER\)")

    def test_watch_never_continues_in_another_cluster(self):
        ours = self.ensemble.servers[1]
        alien = self.server(data_dir=self.folder / "alien", server_id=9).start()
        environment = {**harness.clean_environment(),
                       "PANDO_ENDPOINTS": f"{ours.endpoint},{alien.endpoint}"}
        watch = harness.Watcher(ours, "/", "--timeout", "60s", out=self.folder / "events",
                                env=environment)
        self.addCleanup(watch.stop)
        harness.wait_until(lambda: ours.metrics().get("pando_watch_streams") == 1, "watching")
        # The server counts a stream before its client has a revision to continue from.
        watch.wait_for(self.json("create", "/before")["stat"]["create_revision"])
        ours.kill()
        harness.wait_until(lambda: any(count for name, count in alien.metrics().items()
                                       if 'reason="WRONG_CLUSTER"' in name),
                           "an attempt on the other cluster")
        for i in range(20):
            alien.pando("create", f"/theirs-{i}")
        ours.start()
        revision = self.json("create", "/ours")["stat"]["create_revision"]
        watch.wait_for(revision)
        self.assertEqual([event["path"] for event in watch.events()], ["/before", "/ours"])

    def freeze(self, server):
        server.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, server.process.pid, os.WSTOPPED)  # Its threads may go on for a while.
        self.addCleanup(lambda: server.process and server.process.send_signal(signal.SIGCONT))

    @harness.timed
    def test_cli_skips_a_frozen_server(self):
        frozen = self.ensemble.followers()[0]
        self.freeze(frozen)
        with harness.takes_at_most(5):
            self.ensemble.pando("create", "/a", env=self.ensemble.environment(first=frozen))

    def test_write_without_a_majority_is_not_left_in_doubt(self):
        leader, followers = self.ensemble.leader(), self.ensemble.followers()
        # The write must arrive before the leader steps down, so the CLI starts first.
        write = self.prepare_create(leader, "/n-", "--sequential", timeout="8s")
        for server in followers:
            self.freeze(server)
        write.stdin.close()
        said = write.stdout.read()
        self.assertEqual(write.wait(harness.DEADLINE_S), UNREACHABLE, said)
        for server in followers:
            server.process.send_signal(signal.SIGCONT)
        self.ensemble.pando("create", "/last")
        names = self.ensemble.pando("ls", "--linearizable", "/").stdout.split()
        self.assertEqual(names, ["last"])


if __name__ == "__main__":
    harness.main()
