"""Tests that an undo from a full change log brings back a whole deletion, or fails."""

import harness
from harness import api
from harness import zookeeper_client as zk
from harness.subtree_case import REFUSED
from undo_case import UndoCase, printed_command


class GapsCase(UndoCase):
    FLAGS = ("--changes-bytes=4MiB", *UndoCase.FLAGS)

    def setUp(self):
        super().setUp()
        self.client = self.session()[0]
        self.create("/config", "/jobs")

    def queue_jobs(self, count=5):
        return [self.client.create(f"{self.top}/jobs/job-", b"an order", flags=zk.SEQUENTIAL)
                for _ in range(count)]

    def delete_one_by_one(self, *paths):
        for path in paths:
            self.client.delete(path)
            # Reading the history makes the server log this deletion apart from the next.
            self.history(path)

    def flood(self):
        """Makes the log drop all changes so far, except the deletions that it keeps longest."""
        for _ in range(150):
            self.client.delete(self.client.create("/job-", bytes(50_000), flags=zk.SEQUENTIAL))
        self.assertEqual(self.history("-r", self.top), [])


class AllComesBack(GapsCase):
    def setUp(self):
        super().setUp()
        self.client.delete(self.queue_jobs(1)[0])
        self.queue_jobs()
        self.before = self.contents()
        self.client.create(f"{self.top}/leader", flags=zk.EPHEMERAL)

    @harness.smoke
    def test_young_jobs_of_a_recursive_request(self):
        api.Caller(self.pandod.ports[0]).ask("TreeService/Delete", path=self.top, recursive=True)
        self.flood()
        self.pandod.stop()
        self.pandod.start()
        self.undo()
        self.assertEqual(self.contents(), self.before)

    def test_young_jobs_of_a_command(self):
        jobs = self.client.children(f"{self.top}/jobs")
        self.out("rm", *(f"{self.top}/jobs/{job}" for job in jobs))
        self.flood()
        self.client.delete(f"{self.top}/leader")
        self.undo()
        self.assertEqual(self.contents(), self.before)

    def test_young_jobs_by_the_printed_command(self):
        said = self.pandod.pando("rm", "-r", self.top).stderr
        deleted = [one for one in self.history("-r", self.top) if one["kind"] == "DELETED"]
        self.assertEqual({one["stat"]["acl_version"] for one in deleted}, {0})
        self.flood()
        self.take_back(said)
        self.assertEqual(self.contents(), self.before)


class SomeAreLost(GapsCase):
    def test_the_jobs_of_a_deleted_parent(self):
        top = self.top
        self.delete_one_by_one(*self.queue_jobs(), f"{top}/jobs", f"{top}/config", top)
        self.flood()
        lacks = f"{top}/jobs: the history lacks 5 of its deleted children"
        self.fails(REFUSED, f"{lacks}(.|\n)*nothing was written.*--partial", "undo", top, "-y")
        self.assertNotIn(top[1:], self.client.children("/"))
        self.fails(REFUSED, lacks, "undo", top, "-y", "--partial", "--force")
        self.assertEqual(sorted(self.nodes(top)), ["", "/config", "/jobs"])

    def test_the_jobs_before_a_recursive_request(self):
        caller = api.Caller(self.pandod.ports[0])
        for job in self.queue_jobs():
            caller.ask("TreeService/Delete", path=job)
            self.history(job)
        caller.ask("TreeService/Delete", path=self.top, recursive=True)
        self.flood()
        self.fails(REFUSED, "/jobs: the history lacks 5", "undo", self.top, "-y")

    def test_some_jobs_before_a_recursive_request(self):
        caller = api.Caller(self.pandod.ports[0])
        for job in self.queue_jobs()[:3]:
            caller.ask("TreeService/Delete", path=job)
            self.history(job)
        caller.ask("TreeService/Delete", path=self.top, recursive=True)
        self.flood()
        self.fails(REFUSED, "/jobs: the history lacks 3", "undo", self.top, "-y")

    def test_the_jobs_of_a_parent_that_stays(self):
        jobs, revision = self.queue_jobs(), self.revision()
        self.delete_one_by_one(f"{self.top}/config", *jobs)
        self.flood()
        for choice in ((), ("--deleted-after", revision)):
            self.fails(REFUSED, "/jobs: the history lacks 5", "undo", self.top, "-y", *choice)
        self.assertEqual(self.undo(path="/config")["created"], 1)

    def test_readers_of_an_earlier_state_fail(self):
        jobs, revision = self.queue_jobs(), self.revision()
        self.delete_one_by_one(*jobs)
        self.flood()
        for status, *words in ((REFUSED, "ls", f"{self.top}/jobs"), (REFUSED, "ls", "-R", self.top),
                               (REFUSED, "tree", self.top), (2, "diff", self.top),
                               (REFUSED, "cp", "-r", self.top, "/copy")):
            self.fails(status, "COMPACTED", *words, "--revision", revision)
        self.fails(REFUSED, "COMPACTED", "history", "-r", self.top, "--since", "1h")

    def test_the_other_writes_of_a_command(self):
        dump = self.out("dump", self.top)
        self.run_all("set @/config mine", "create @/extra")
        said = self.pandod.pando("load", "-", "--delete", input=dump).stderr
        self.flood()
        self.fails(REFUSED, "lacks whatever the command has written", *printed_command(said),
                   "--yes", "--force", "--partial")
        self.assertEqual(sorted(self.nodes(self.top)), ["", "/config", "/extra", "/jobs"])


class NoneIsLost(GapsCase):
    def assert_comes_back_after(self, *paths):
        before = self.contents()
        self.delete_one_by_one(*(self.top + path for path in paths))
        self.flood()
        self.undo("--force")
        self.assertEqual(self.contents(), before)

    def test_a_deletion_node_by_node(self):
        self.run_all("create @/jobs/earlier", "rm @/jobs/earlier")
        self.assert_comes_back_after("/jobs", "/config", "")

    def test_the_queue_was_empty_before_the_session_began(self):
        self.delete_one_by_one(*self.queue_jobs())
        self.client = self.session()[0]
        self.assert_comes_back_after("/jobs", "/config", "")

    def test_only_busy_nodes_have_lost_changes(self):
        self.client.delete(self.client.create(f"{self.top}/jobs/lock", flags=zk.EPHEMERAL))
        self.client.delete(f"{self.top}/jobs")
        for _ in range(150):
            self.client.set(f"{self.top}/config", bytes(50_000))
        self.assertEqual(self.history("-r", self.top, "-n", "1000")[-1]["kind"], "DATA_CHANGED")
        self.assertEqual(self.undo()["created"], 1)


if __name__ == "__main__":
    harness.main()
