"""Opens all that any release has stored, and compares it with what that release has read: data
directories and backups (fixtures/format-*.tar.xz), dumps (dumps-*) and set-up folders (setup-*).

Each archive gets a class of its own, such as DataDirectories_14_release_0_6_0.
"""

import base64
import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import contents
import harness
from fixture_servers import FIXTURES, running, unpack
from harness import api
from harness import zookeeper_client as zk
from recorded_host import RecordedHost

SHARD = slice(int(os.environ.get("PANDO_SHARD_INDEX", "0")), None,
              int(os.environ.get("PANDO_TOTAL_SHARDS", "1")))
OLDEST_SERVED_VERSION = 14


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, env=harness.clean_environment())
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def owl_at(server):
    """Returns the member of the fixtures' namespaces."""
    return api.Caller(server.ports[0], user="owl:night")


class Unpacked:
    """Unpacks ARCHIVE once for all tests of a class, into `unpacked`."""

    ARCHIVE = ""
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.unpacked = unpack(cls.ARCHIVE, pathlib.Path(folder))

    def copy_of(self, name):
        """Returns a copy of the archive's folder `name`, and its expected.json."""
        folder = shutil.copytree(self.unpacked / name, self.folder / name)
        return folder, json.loads((folder / "expected.json").read_text())


class DataDirectories(Unpacked):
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
        owl, key = owl_at(server), f"{top}/key"
        self.assertEqual(owl.ask("TreeService/Get", path=key)["data"], b"hidden")
        self.assertEqual(owl.but(user="").call("TreeService/Get", path=key).reason,
                         "PERMISSION_DENIED")
        self.assertEqual(owl.call("TreeService/Create", path=f"{top}/x").reason, "QUOTA_EXCEEDED")

    def assert_stand_in_goes_with_its_place(self, server, queue):
        with contents.superuser(server) as client:
            waiter, _, place = sorted(client.children(queue))
            client.delete(f"{queue}/{place}")
            self.assertEqual(client.children(queue), [waiter])

    def session_in(self, server, path):
        caller = api.Caller(server.ports[0])
        session, token = caller.ask("TreeService/Get", path=path)["data"].decode().split()
        return caller.but(session=int(session), token=bytes.fromhex(token))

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

    def assert_opens(self, name, count, **flags):
        folder, expected = self.copy_of(name)
        for server_id in range(1, count + 1):
            run(harness.PANDOD, "--check", folder / str(server_id))
        with running(folder, count, **flags) as servers:
            for server in servers:
                self.assertGreaterEqual(contents.machine_version(server), OLDEST_SERVED_VERSION)
                self.assertEqual(contents.nodes(server), expected["nodes"])
            self.assertEqual(contents.history(servers[0], "/app", len(expected["history"])),
                             expected["history"])
            for top, session in expected["owners"].items():
                self.assert_rules_hold(servers[-1], top)
                if f"{top}/shared" in expected["nodes"]:
                    self.assert_namespace_holds(servers[-1], f"{top}/shared")
                if f"{top}/owned" in expected["nodes"]:
                    owl_at(servers[-1]).ask("TreeService/Create", path=f"{top}/owned/top")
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
        self.assert_opens("single-clean", 1, hold_upgrades="on")

    def test_one_server_that_was_killed(self):
        self.assert_opens("single-killed", 1)

    def test_an_ensemble_that_was_stopped(self):
        self.assert_opens("ensemble-clean", 3)

    def test_an_ensemble_that_was_killed(self):
        self.assert_opens("ensemble-killed", 3)

    def test_a_tree_is_rebuilt_from_its_snapshot_and_log(self):
        folder, expected = self.copy_of("single-killed")
        (folder / "1/CURRENT").write_text("damaged")
        run(harness.PANDOD, "--recover", folder / "1")
        with running(folder, 1) as (server,):
            self.assertEqual(contents.nodes(server), expected["nodes"])

    def test_a_backup_restores_all_but_the_ephemeral_nodes(self):
        folder, expected = self.copy_of("backup")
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
                owl_at(server).ask("TreeService/Create", path="/app/old/owned/top")


def lines_of(dump):
    """Returns the first line of a dump, and its lasting nodes by their paths."""
    first, *others = map(json.loads, dump.splitlines())
    return first, {line["path"]: line for line in others
                   if "path" in line and line["kind"] != "ephemeral"}


def below(top, by_path):
    return {path: value for path, value in by_path.items() if f"{path}/".startswith(f"{top}/")}


class Dumps(Unpacked):
    """Loads each dump into an empty server."""

    def assert_loads(self, name, encoding="utf-8"):
        file, text = self.folder / "dump", (self.unpacked / f"{name}.jsonl").read_text()
        file.write_text(text, encoding)
        first, lines = lines_of(text)
        expected = json.loads((self.unpacked / "expected.json").read_text())
        server = self.server(*contents.flags(), data_dir=self.folder / name).start()
        contents.pando(server, "load", "--preserve", file)
        loaded = contents.nodes(server)
        for path, line in lines.items():
            # A TTL starts again.
            if line["kind"] == "ttl":
                line["mtime_ms"] = expected["nodes"][path]["mtime"] = loaded[path]["mtime"]

        # A dump has no revisions, and `load` leaves the ephemeral nodes out.
        kept = ("data", "acl", "ctime", "mtime", "version", "aversion")
        found, wanted = ({path: [node[field] for field in kept]
                          for path, node in below(f"/{name}", nodes).items() if not node["owner"]}
                         for nodes in (loaded, expected["nodes"]))
        self.assertTrue(wanted)
        self.assertEqual(found, wanted)
        # Only a dump shows each node's kind, TTL and next sequence number.
        self.assertEqual(lines_of(contents.pando(server, "dump", f"/{name}").stdout)[1], lines)

        namespaces = below(f"/{name}", expected["namespaces"]) if first["version"] >= 2 else {}
        self.assertEqual(contents.namespaces(server), namespaces)

    def test_each_dump(self):
        names = [file.stem for file in self.unpacked.glob("*.jsonl")]
        self.assertLessEqual({"plain", "shared"}, set(names))
        for name in names:
            with self.subTest(name):
                self.assert_loads(name)

    def test_a_dump_that_powershell_has_saved(self):
        self.assert_loads("plain", encoding="utf-16")


def unissued(folder):
    """Returns the files of a set-up folder without the parts that a renewal issues again."""
    pem = re.compile(r"-----BEGIN .*?-----END .*?\n", re.S)
    texts = {str(file.relative_to(folder)): "" if file.suffix == ".p12" else file.read_text()
             for file in folder.rglob("*")
             if file.is_file() and not file.match("hosts/*/admin.profile")}
    for name, text in texts.items():
        if name.endswith((".profile", "tls.crt", "tls.key")):
            text = pem.sub("", text)
        # The properties name the key store by its absolute path. The base-port of 0.4.0 is
        # dropped, because the hosts' settings have the ports.
        texts[name] = {line for line in text.splitlines()
                       if not line.startswith(("#", "base-port")) and ".location=" not in line}
    return texts


class SetUps(Unpacked):
    """Starts today's server on the host of a release, and administers it with the old folder."""

    def start_host(self, name):
        self.recorded, self.expected = self.copy_of(name)
        (self.recorded / "ensemble").rename(self.dir)
        shutil.copytree(self.recorded / "host", self.host.root, dirs_exist_ok=True)
        self.host.start()
        self.admin("stat", "/")

    def assert_is_as_recorded(self):
        self.assertEqual(self.views(), self.expected["views"])
        self.admin("diff", f"file:{self.recorded}/tree.jsonl", "/")
        for profile in (self.recorded / "refused").iterdir():
            self.assertFalse(self.gets_in(profile.read_text(), self.host), profile.name)

    def assert_opens(self, name, steps_left):
        self.start_host(name)
        self.assertNotIn("cannot read", (self.host.root / "log").read_text())
        for node, text in self.expected["nodes"].items():
            self.assertEqual(self.admin("get", f"/zookeeper/{node}"), text)
        self.assert_is_as_recorded()

        before, shop = unissued(self.dir), (self.dir / "apps/shop.profile").read_text()
        self.pando("renew")
        after = unissued(self.dir)
        for file, lines in before.items():
            self.assertLessEqual(lines, after[file], file)
        self.install()
        harness.wait_until(lambda: self.gets_in(shop, self.host), "the profile of the release")
        for _ in range(steps_left):
            self.rotate()
        # After the second step, the release has issued that profile with the CA that stays.
        harness.wait_until(lambda: self.gets_in(shop, self.host) == (steps_left == 1),
                           "only the new CA")
        self.assert_is_as_recorded()

    def test_a_rotation_goes_on_after_its_first_step(self):
        self.assert_opens("step-1", steps_left=2)

    def test_a_rotation_goes_on_after_its_second_step(self):
        self.assert_opens("step-2", steps_left=1)
        self.assertIn("Server 3 ", self.pando("add-server", "127.0.0.3"))
        self.assertIn(f'listen-client = "127.0.0.3:{self.port}"',
                      (self.dir / "hosts/127.0.0.3/pandod.conf").read_text())

    def test_a_folder_without_a_version_takes_the_settings_over_once(self):
        self.start_host("step-1")
        has_version = "\nversion = " in (self.dir / "ensemble.conf").read_text()
        source = self.dir / "hosts" / self.host.name
        with open(self.host.config, "a") as config:
            config.write("max-value-bytes = 1KiB\n")
        self.host.stop()
        self.host.start()
        self.admin("stat", "/")
        self.assertIn("max-value-bytes differs", self.host.run_install(source)[1])
        self.assertIn("differs in max-value-bytes" if has_version else "takes over max-value-bytes",
                      self.pando("renew"))
        self.assertEqual("differs" in self.host.run_install(source)[1], has_version)

        config = source / "pandod.conf"
        config.write_text(config.read_text().replace("1KiB", "4MiB"))
        self.assertNotIn("takes over", self.pando("renew"))
        self.assertEqual(self.host.run_install(source, "--replace")[0], 0)
        self.admin("create", "/large", "x" * 2000)

    def test_the_secrets_for_kubernetes_are_renewed(self):
        file = self.unpacked / "kubernetes/secrets.yaml"
        if self.ARCHIVE == "setup-0.4.0.tar.xz":
            self.assertFalse(file.exists(), "that release has no `pando init --kubernetes`")
            return
        before = secrets_in(file.read_text())
        self.dir.mkdir()
        for name, data in (before["pando-init-ca"] | before["pando-init-admin"]).items():
            (self.dir / name).write_bytes(data)
        # Without a network, the command cannot look for the servers.
        after = secrets_in(run("unshare", "--net", harness.PANDO, "renew", "--dir", self.dir))
        for secret, name in ("admin", "credentials"), ("admin", "super-digest"), ("tls", "ca.crt"):
            self.assertEqual(after[f"pando-init-{secret}"][name],
                             before[f"pando-init-{secret}"][name])
        self.assertNotEqual(after["pando-init-tls"]["tls.crt"], before["pando-init-tls"]["tls.crt"])


def secrets_in(manifests):
    """{name: {key: data}}. The programs write each manifest as JSON."""
    objects = map(json.loads, manifests.split("---\n")[1:])
    return {one["metadata"]["name"]: {key: base64.b64decode(data)
                                      for key, data in one["data"].items()}
            for one in objects if one["kind"] == "Secret"}


def add_classes():
    for kind, *bases in (("format", DataDirectories, harness.TestCase),
                         ("dumps", Dumps, harness.TestCase), ("setup", SetUps, RecordedHost)):
        archives = sorted(file.name for file in FIXTURES.glob(f"{kind}-*.tar.xz"))
        assert archives, kind
        for archive in archives[SHARD]:
            name = bases[0].__name__ + re.sub(r"\W", "_", archive[len(kind):-len(".tar.xz")])
            globals()[name] = type(name, tuple(bases), {"ARCHIVE": archive})


if __name__ == "__main__":
    add_classes()
    harness.main()
