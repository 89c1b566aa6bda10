"""Opens the data directories and the backup of every format version (fixtures/format-*.tar.xz)."""

import contextlib
import json
import os
import pathlib
import subprocess
import tarfile

import contents
import harness
from harness import api
from harness import zookeeper_client as zk
from fixture_servers import running

SHARD = slice(int(os.environ.get("PANDO_SHARD_INDEX", "0")), None,
              int(os.environ.get("PANDO_TOTAL_SHARDS", "1")))
ARCHIVES = sorted((pathlib.Path(__file__).parent / "fixtures").glob("format-*.tar.xz"))[SHARD]


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, env=harness.clean_environment())
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


class StoredData(harness.TestCase):
    maxDiff = None

    def each_version(self, name):
        """Yields the folder `name` of each archive, and its expected.json."""
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            with tarfile.open(archive) as tar:
                tar.extractall(self.folder / archive.name)
            folder = self.folder / archive.name / name
            yield folder, json.loads((folder / "expected.json").read_text())

    def assert_rules_hold(self, server, top):
        """Of what a listing does not show: the next sequence number, the quota, the ACL."""
        with contextlib.closing(zk.Client(server)) as client:
            client.connect()
            self.assertEqual(client.create(f"{top}/jobs/job-", flags=zk.SEQUENTIAL),
                             f"{top}/jobs/job-0000000003")
            for code, act in ((zk.QUOTA_EXCEEDED, lambda: client.create(f"{top}/jobs/more")),
                              (zk.NO_AUTH, lambda: client.get(f"{top}/private/key"))):
                with self.assertRaises(zk.Failed) as failure:
                    act()
                self.assertEqual(failure.exception.code, code)
            client.add_auth("digest", "owl:night")
            self.assertEqual(client.get(f"{top}/private/key")[0], b"hidden")

    def assert_namespace_holds(self, server, top):
        owl = "--auth=digest:owl:night"
        self.assertEqual(server.pando(owl, "get", f"{top}/key").stdout, "hidden")
        self.assertIn("PERMISSION_DENIED", server.pando("get", f"{top}/key", check=False).stderr)
        self.assertIn("QUOTA_EXCEEDED", server.pando(owl, "create", f"{top}/x", check=False).stderr)

    def assert_stand_in_goes_with_its_place(self, server, queue):
        with contents.superuser(server) as client:
            waiter, _, place = sorted(client.children(queue))
            client.delete(f"{queue}/{place}")
            self.assertEqual(client.children(queue), [waiter])

    def session_in(self, server, path):
        session, token = server.pando("get", path).stdout.split()
        return api.Caller(server.ports[0]).but(session=int(session), token=bytes.fromhex(token))

    def assert_claim_stays_released(self, server, path):
        caller = self.session_in(server, path)
        self.assertEqual(caller.call("LockService/Lock", name=path, claim_id=7).reason, "NO_NODE")

    def assert_session_continues(self, server, top, session, password):
        with contextlib.closing(zk.Client(server)) as client:
            resumed = client.connect(session, bytes.fromhex(password),
                                     timeout_ms=contents.SESSION_MS)
            self.assertEqual(resumed[:2], (contents.SESSION_MS, session))
            client.call(zk.CLOSE)
        self.assertNotIn(f"{top}/members/a", contents.nodes(server))

    def assert_opens(self, name, count):
        for folder, expected in self.each_version(name):
            for server_id in range(1, count + 1):
                run(harness.PANDOD, "--check", folder / str(server_id))
            with running(folder, count) as servers:
                for server in servers:
                    self.assertEqual(contents.nodes(server), expected["nodes"])
                self.assertEqual(contents.history(servers[0], "/app", len(expected["history"])),
                                 expected["history"])
                for top, session in expected["owners"].items():
                    self.assert_rules_hold(servers[-1], top)
                    if f"{top}/shared" in expected["nodes"]:
                        self.assert_namespace_holds(servers[-1], f"{top}/shared")
                    if f"{top}/owned" in expected["nodes"]:
                        servers[-1].pando("--auth=digest:owl:night", "create", f"{top}/owned/top")
                    if f"{top}/mixed" in expected["nodes"]:
                        self.assert_stand_in_goes_with_its_place(servers[-1], f"{top}/mixed")
                    if f"{top}/claims" in expected["nodes"]:
                        self.assert_claim_stays_released(servers[-1], f"{top}/claims")
                    if f"{top}/worker" in expected["nodes"]:
                        worker = self.session_in(servers[-1], f"{top}/worker")
                        self.assertEqual(contents.take_job(worker, f"{top}/job"), b"work")
                    self.assert_session_continues(servers[-1], top, *session)
                if expected.get("future_voter"):
                    listed = contents.pando(servers[0], "member", "ls", "-o", "json")
                    members = json.loads(listed.stdout)
                    self.assertEqual([one["id"] for one in members if one["becomes_voter"]],
                                     [expected["future_voter"]])
                changed = contents.nodes(servers[0])
            # What today's server has added to the old files, it reads again.
            with running(folder, count) as servers:
                self.assertEqual(contents.nodes(servers[-1]), changed)

    def test_one_server_that_was_stopped(self):
        self.assert_opens("single-clean", 1)

    def test_one_server_that_was_killed(self):
        self.assert_opens("single-killed", 1)

    def test_an_ensemble_that_was_stopped(self):
        self.assert_opens("ensemble-clean", 3)

    def test_an_ensemble_that_was_killed(self):
        self.assert_opens("ensemble-killed", 3)

    def test_a_tree_is_rebuilt_from_its_snapshot_and_log(self):
        for folder, expected in self.each_version("single-killed"):
            (folder / "1/CURRENT").write_text("damaged")
            run(harness.PANDOD, "--recover", folder / "1")
            with running(folder, 1) as (server,):
                self.assertEqual(contents.nodes(server), expected["nodes"])

    def test_a_backup_restores_all_but_the_ephemeral_nodes(self):
        for folder, expected in self.each_version("backup"):
            run(harness.PANDO, "snapshot", "restore", folder / "backup.snapshot", "--data-dir",
                folder / "1")
            with running(folder, 1) as (server,):
                found, wanted = contents.nodes(server), expected["nodes"]
                self.assertIn("/app/old/members/a", wanted)
                for path in [path for path, node in wanted.items() if node["owner"]]:
                    del wanted[path]
                    parent = wanted[above := path.rpartition("/")[0]]
                    parent.update(children=parent["children"] - 1, cversion=parent["cversion"] + 1,
                                  pzxid=found[above]["pzxid"])
                self.assertEqual(found, wanted)
                self.assert_rules_hold(server, "/app/old")
                if "/app/old/shared" in wanted:
                    self.assert_namespace_holds(server, "/app/old/shared")
                if "/app/old/owned" in wanted:
                    server.pando("--auth=digest:owl:night", "create", "/app/old/owned/top")


if __name__ == "__main__":
    harness.main()
