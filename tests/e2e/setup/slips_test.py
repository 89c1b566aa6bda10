"""Slips of an operator, with real servers: lists of members, old copies of data, and clones."""

import json
import re
import shutil
import subprocess

import harness

WRONG_DATA = 65


class Slips(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.ensemble = harness.Ensemble(self.folder, with_id=False)
        self.addCleanup(self.ensemble.close)

    def await_log(self, server, words):
        harness.wait_until(lambda: words in server.log(), f"{words!r} in the log")

    def test_a_mistyped_list_is_shown_and_stops_nobody(self):
        one, two, three = self.ensemble.servers.values()
        right = self.ensemble.initial.split("=", 1)[1]
        wrong = right.replace(f":{two.ports[1]}", f":{harness.hold_port()}")
        three.flags = [f"--initial-cluster={wrong}"]
        for server in (one, two, three):
            server.spawn()
        self.popen([harness.PANDO, "bootstrap", "--timeout=60s"], env=one.environment(),
                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.await_log(one, f"server 3 has {wrong}, and this server has {right}")
        self.await_log(one, f"waiting for server 3 at 127.0.0.1:{three.ports[1]}")
        self.assertIn(f"server 3 at 127.0.0.1:{three.ports[1]}", one.http("/readyz?verbose")[1])

        three.stop()
        three.flags = [self.ensemble.initial]
        three.start()
        one.wait_ready()
        two.wait_ready()

    def test_the_directory_of_a_lone_founder_refuses_a_larger_list(self):
        server = self.ensemble.servers[1]
        server.flags = []
        server.start().stop()
        status, output = server.run_to_end(self.ensemble.initial)
        self.assertEqual(status, WRONG_DATA, output)
        self.assertIn("an ensemble of this server alone, but --initial-cluster is", output)

    def test_a_list_that_is_ignored_gets_a_warning(self):
        server = self.ensemble.start().servers[1]
        server.stop()
        server.flags = [f"{self.ensemble.initial},4=127.0.0.1:{harness.hold_port()}"]
        self.assertRegex(server.start().log(), r"--initial-cluster \S+ is ignored")

    def test_an_old_copy_is_refused_after_all_servers_have_restarted(self):
        follower, other = self.ensemble.start().followers()
        leader = self.ensemble.leader()
        follower.stop()
        shutil.copytree(follower.data_dir, self.folder / "old")
        follower.start()
        saved = [server.data_dir / "peers" for server in (leader, other)]
        for _ in range(3):
            # What is saved the third time was reported after the first write.
            before = [path.exists() and path.read_bytes() for path in saved]

            def saved_anew(before=before):
                follower.pando("create", "-s", "/n")
                return all(path.exists() and path.read_bytes() != old
                           for path, old in zip(saved, before, strict=True))

            harness.wait_until(saved_anew, "the positions of the peers are saved")
        for server in (follower, leader, other):
            server.stop()
        leader.spawn()
        other.start()

        follower.data_dir = self.folder / "old"
        status, output = follower.run_to_end("--self-repair=off")
        self.assertEqual(status, WRONG_DATA, output)
        self.assertIn("old copy of its data directory", output)

        follower.start()
        self.assertEqual(follower.pando("ls", "/").stdout, other.pando("ls", "/").stdout)
        self.assertIn("has its data and its place in the ensemble back", follower.log())

    def test_a_wiped_founder_that_began_alone_rejoins_with_the_id_that_it_names(self):
        founder, *later = self.ensemble.servers.values()
        founder.flags = ["--cluster-id=unknown"]
        founder.spawn().pando("bootstrap")
        founder.pando("create", "/kept")
        for server in later:
            server.flags = [f"--join=127.0.0.1:{founder.ports[1]}", "--join-as=voter"]
            server.start()
        founder.kill()
        shutil.rmtree(founder.data_dir)
        founder.spawn()
        self.await_log(founder, "start it with --cluster-id")
        founder.stop()
        shutil.rmtree(founder.data_dir)
        founder.start("--cluster-id", re.search(r"with --cluster-id (\w+)", founder.log())[1])
        self.assertEqual(founder.pando("ls", "/").stdout, "kept\n")
        members = json.loads(founder.pando("member", "ls", "-o", "json").stdout)
        self.assertEqual([member["role"] for member in members], ["VOTER"] * 3)

    def test_a_clone_is_refused_and_the_member_stays(self):
        follower = self.ensemble.start().followers()[0]
        follower.stop()
        shutil.copytree(follower.data_dir, self.folder / "clone")
        follower.start()
        follower.pando("create", "/before")

        clone = self.ensemble.make(follower.id, self.ensemble.initial,
                                   data_dir=self.folder / "clone")
        status, output = clone.run_to_end()
        self.assertEqual(status, WRONG_DATA, output)
        self.assertIn("copy of its data directory", output)
        follower.pando("create", "/after")
        self.assertNotIn(clone.endpoint, follower.pando("member", "ls").stdout)


if __name__ == "__main__":
    harness.main()
