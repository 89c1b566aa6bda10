"""`pando snapshot from-zookeeper` and `pando config from-zookeeper`, on files that real ZooKeepers
wrote (tests/compat/convert_fixture.py)."""

import contextlib
import json
import os
import struct
import subprocess
import tarfile

import harness
from compat import tree_dump
from compat.convert_fixture import ARCHIVE
from compat.released_zookeeper import superuser
from harness import servers
from harness import zookeeper_client as zk
from harness.certs import Certs

SUPER = f"--super-digest={servers.SUPER_DIGEST}"
SET_WATCHES, SET_WATCHES_XID = 101, -8
DELETED, DATA_CHANGED = 2, 3


def pando(*words, **run):
    return subprocess.run([harness.PANDO, *map(str, words)], capture_output=True, text=True,
                          env=harness.clean_environment(), timeout=harness.DEADLINE_S, check=False,
                          **run)


class Case(harness.TestCase):
    def unpack(self, version):
        with tarfile.open(ARCHIVE) as archive:
            archive.extractall(self.folder, [member for member in archive
                                             if member.name.startswith(version)])
        self.source = self.folder / version
        self.files = self.source / "data" / "version-2"
        self.backup = self.folder / f"{version}.backup"
        self.expected = json.loads((self.source / "expected.json").read_text())

    def convert(self, *flags, status=0):
        logs = ["--log-dir", self.source / "logs"] if (self.source / "logs").exists() else []
        done = pando("snapshot", "from-zookeeper", self.source / "data", self.backup, *logs, *flags)
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def restore(self, server):
        return server.pando("snapshot", "restore", self.backup, "--data-dir", server.data_dir,
                            "--id", server.id).stdout

    def superuser(self, port):
        return self.enterContext(contextlib.closing(superuser(port)))

    def assert_has_the_tree(self, client):
        theirs = tree_dump.as_converted(self.expected["tree"])
        self.assertEqual(tree_dump.differences(theirs, tree_dump.dump(client)), [])

    def resume(self, server, index=0):
        session, password = self.expected["sessions"][index]
        client = self.enterContext(contextlib.closing(zk.Client(server)))
        answer = client.connect(session, bytes.fromhex(password), self.expected["last_zxid"],
                                timeout_ms=600_000)
        self.assertEqual(answer[1], session)
        return client


class Snapshot(Case):
    def contents(self):
        return {path: (path.stat().st_mtime_ns, path.is_file() and path.read_bytes())
                for path in self.source.rglob("*")}

    def newest(self, prefix):
        return max(self.files.glob(f"{prefix}.*"), key=lambda path: int(path.suffixes[0][1:], 16))

    def test_every_node_and_counter_continues(self):
        for version in "3.4.14", "3.6.4", "3.8.4", "3.9.5":
            with self.subTest(version):
                self.unpack(version)
                before = self.contents()
                stopped = ["--stopped"] if version == "3.4.14" else []
                done = self.convert("--keep-sessions", "-o", "json", *stopped)
                self.assertEqual(done.stderr, "")
                self.assertEqual(self.contents(), before)
                report = json.loads(done.stdout)
                self.assertEqual(report["last_zxid"], self.expected["last_zxid"])
                self.assertEqual(report["digest_matches"], version != "3.4.14")

                server = self.server(SUPER, data_dir=self.folder / f"pando-{version}")
                self.restore(server)
                client = self.superuser(server.start().ports[3])
                self.assert_has_the_tree(client)
                self.assertEqual(tree_dump.count_on(client, self.expected["tree"]),
                                 self.expected["counts"])
                self.resume(server)
                # The ids of server 0 are within the reach of revisions, which are the new ids.
                for session, _ in self.expected["sessions"]:
                    self.assertFalse(client.zxid <= session < client.zxid + 2**52, hex(session))
                server.close()

    @harness.smoke
    def test_clients_keep_their_locks_and_watches_in_an_ensemble(self):
        self.unpack("3.9.5")
        self.convert("--keep-sessions")
        ensemble = harness.Ensemble(self.folder, SUPER, with_id=False)
        self.addCleanup(ensemble.close)
        for server in ensemble.servers.values():
            self.assertRegex(self.restore(server), r"kept \d+ sessions")
        ensemble.start()
        holder = self.resume(ensemble.servers[2])
        waiter = self.resume(ensemble.servers[3], index=1)
        with contextlib.closing(zk.Client(ensemble.servers[1])) as stranger:
            self.assertEqual(stranger.connect(self.expected["sessions"][0][0], bytes(16))[0], 0)

        # It has seen the lock, but not the node that was created next.
        seen = self.expected["tree"]["/locks/held"]["czxid"]
        paths = struct.pack(">i", 2) + zk.text("/locks/held") + zk.text("/ttl")
        waiter.call(SET_WATCHES, struct.pack(">q", seen) + paths + bytes(8), SET_WATCHES_XID)
        holder.call(zk.CLOSE)
        waiter.call(zk.SYNC, zk.text("/"))
        self.assertEqual([event[:2] for event in waiter.events],
                         [(DATA_CHANGED, "/ttl"), (DELETED, "/locks/held")])

    def test_without_sessions_but_with_kinds(self):
        self.unpack("3.8.4")
        self.assertRegex(self.convert().stdout, r"left out \d+ sessions with [1-9]\d* ephemeral")
        server = self.server(SUPER, "--container-lifetime=1s")
        self.restore(server)
        client = self.superuser(server.start().ports[3])
        self.assertEqual(client.children("/locks"), [])
        self.assertEqual(client.create("/locks/n", flags=zk.SEQUENTIAL), "/locks/n0000000001")
        client.delete("/ttl/child")
        client.delete("/container/child")
        harness.wait_until(lambda: not {"ttl", "container"} & set(client.children("/")),
                           "the TTL node and the container to be deleted")

    def test_older_files_replace_a_torn_snapshot(self):
        self.unpack("3.6.4")
        self.convert("--keep-sessions")
        whole = self.backup.read_bytes()
        torn = self.newest("snapshot")
        os.truncate(torn, torn.stat().st_size // 2)
        done = pando("snapshot", "from-zookeeper", self.files, self.backup, "--keep-sessions")
        self.assertIn(f"{torn} is damaged", done.stderr)
        self.assertEqual(self.backup.read_bytes(), whole)

    def test_refuses_damaged_and_missing_files_by_name(self):
        self.unpack("3.8.4")
        log = self.newest("log")
        with open(log, "r+b") as file:
            file.seek(40)
            file.write(b"\xff\xfe")
        self.assertIn(f"{log} is damaged", self.convert(status=1).stderr)
        log.unlink()
        self.assertRegex(self.convert(status=1).stderr, rf"such as {log.name} is missing")
        self.assertFalse(self.backup.exists())

    def test_refuses_slips(self):
        self.unpack("3.9.5")
        data = self.source / "data"
        for words, status, message in [
            ([data, self.backup], 1, "--log-dir"),
            ([data, self.backup, "--log-dir", self.source], 1, "there is no transaction log"),
            ([self.source / "logs", self.backup, "--without-log"], 1, "there is no snapshot"),
            ([self.source, self.backup], 2, f"did you mean {data}?"),
            ([data / "myid", self.backup], 2, "is not a directory"),
            ([self.folder / "typo", self.backup], 2, "there is no directory"),
            ([data, self.files / "backup"], 2, "write the backup elsewhere"),
        ]:
            done = pando("snapshot", "from-zookeeper", *words)
            self.assertEqual((done.returncode, done.stdout), (status, ""), done.stderr)
            self.assertIn(message, done.stderr)
        self.assertFalse(self.backup.exists())
        for mistaken in data, self.newest("snapshot"):
            done = pando("snapshot", "restore", mistaken, "--data-dir", self.folder / "new")
            self.assertIn("`pando snapshot from-zookeeper`", done.stderr)

    def test_sessions_of_a_running_zookeeper_are_not_moved(self):
        self.unpack("3.8.4")
        with open(self.newest("log"), "ab"):
            refusal = self.convert("--keep-sessions", status=1)
            self.assertIn("stop all of its servers", refusal.stderr)
            self.assertIn("lacks its later writes", self.convert().stderr)

    def test_a_zookeeper_that_may_have_restarted_does_not_pass_for_stopped(self):
        def after_an_election():
            (self.files / "currentEpoch").write_text("3")

        def after_a_snapshot():
            for log in self.files.glob("log.*"):
                log.unlink()
            for snapshot in self.files.glob("snapshot.*"):
                if snapshot.name != "snapshot.0":
                    snapshot.unlink()
            (self.files / "log.1").touch()

        for version, restart in [("3.6.4", after_an_election), ("3.8.4", after_a_snapshot),
                                 ("3.4.14", lambda: None)]:
            with self.subTest(version):
                self.unpack(version)
                restart()
                self.assertIn("may have started after its last write",
                              self.convert("--keep-sessions", status=1).stderr)
                self.convert("--keep-sessions", "--stopped")

    def test_a_new_epoch_counts_for_more_than_the_writes_of_a_deposed_leader(self):
        self.unpack("3.6.4")
        (self.files / "currentEpoch").write_text("3")
        self.assertIn("up to zxid 0x300000000", self.convert().stdout)
        self.assertEqual(json.loads(self.convert("-o", "json").stdout)["last_zxid"], 3 << 32)

    def test_pandod_names_the_commands_when_given_a_data_dir(self):
        self.unpack("3.8.4")
        for folder in self.source / "data", self.files:
            status, output = self.server(data_dir=folder).run_to_end()
            self.assertEqual(status, 1)
            self.assertIn("pando snapshot from-zookeeper", output)
            self.assertIn("pando config from-zookeeper", output)


class Config(Case):
    def test_starts_an_ensemble_with_an_observer_on_the_same_ports(self):
        self.unpack("3.8.4")
        self.convert("--keep-sessions")
        ids = [0, 1, 2, 3]
        ports = {i: harness.free_ports(4) for i in ids}
        dynamic = self.folder / "zoo.cfg.dynamic.100000000"
        dynamic.write_text("".join(
            f"server.{i}=127.0.0.1\\:{ports[i][1]}\\:1\\:{'observer' if i == 3 else 'participant'};"
            f"127.0.0.1\\:{ports[i][3]}\n" for i in ids))
        for i in ids:
            data = self.folder / f"zoo keeper #{i}"
            data.mkdir()
            (data / "myid").write_text(f"{i}\r\n")
            (self.folder / "zoo.cfg").write_text(
                f"# ZooKeeper\ntickTime = 2000\ninitLimit=10\ndataDir={data}\n"
                f"dynamicConfigFile={dynamic}\nmaxSessionTimeout=3600000\nreconfigEnabled=true\n"
                f"admin.serverAddress=127.0.0.1\nadmin.serverPort={ports[i][2]}\n"
                "jute.maxbuffer=50000000\nmaxCnxns=100\naudit.enable=true\n"
                "4lw.commands.whitelist=conf, cons, crst, dirs, dump, envi, gtmk, hash, mntr, \\\n"
                "    ruok, srst, stat, stmk, wchc, wchp, wchs\n"
                f"DigestAuthenticationProvider.superDigest={servers.SUPER_DIGEST}\n",
                encoding="utf-8-sig", newline="\r\n")
            done = pando("config", "from-zookeeper", self.folder / "zoo.cfg")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertRegex(done.stdout, r"#   initLimit: \w")
            config = self.folder / f"pando-{i}.conf"
            config.write_text(done.stdout)
            if i != 3:
                subprocess.run([harness.PANDOD, "--config", config, "--restore", self.backup],
                               check=True, stdout=subprocess.DEVNULL)
            # zoo.cfg has no counterpart of this port, and its default may be in use.
            self.popen([harness.PANDOD, "--config", config,
                        f"--listen-client=127.0.0.1:{ports[i][0]}"], stderr=subprocess.DEVNULL)
        for i in ids:
            server = harness.Server(self.folder, ports=ports[i])
            harness.wait_until(lambda server=server: server.http("/readyz")[0] == 200,
                               f"server {i}")
            if i == 0:
                server.pando("--auth=digest:super:test", "member", "add", 3,
                             f"127.0.0.1:{ports[3][1]}")
        self.assertEqual(servers.four_letters(f"127.0.0.1:{ports[0][3]}", "ruok"), "imok")
        self.assert_has_the_tree(self.superuser(ports[3][3]))
        with contextlib.closing(zk.Client(None, port=ports[1][3])) as client:
            self.assertEqual(client.connect(timeout_ms=1)[0], 4000)

    def test_starts_a_server_with_tls_and_sasl(self):
        certs = Certs(self.folder / "certs", "127.0.0.1")
        store = self.folder / "store.pem"
        store.write_text((certs.folder / "server.key").read_text() +
                         (certs.folder / "server.crt").read_text())
        jaas = self.folder / "jaas.conf"
        jaas.write_text("Own { org.apache.zookeeper.server.auth.DigestLoginModule required\n"
                        '  user_admin="secret"; };\n')
        server = self.server(ports=harness.free_ports(5))
        _, peer, _, plain, secure = server.ports
        stores = "".join(f"{keys}keyStore.location={store}\n{keys}trustStore.type=PEM\n"
                         f"{keys}trustStore.location={certs.path('ca.crt')}\n"
                         for keys in ("ssl.", "ssl.quorum."))
        done = pando("config", "from-zookeeper", "-", "--jaas", jaas, input=(
            f"dataDir={self.folder}/zookeeper\nserver.1=127.0.0.1:{peer}:1;127.0.0.1:{plain}\n"
            f"secureClientPort={secure}\nsecureClientPortAddress=127.0.0.1\n{stores}"
            "sslQuorum=true\nsasl.serverconfig=Own\n"
            "superUser=admin\nkerberos.removeRealmFromPrincipal=true\n"
            "enforce.auth.enabled=true\nenforce.auth.schemes=sasl,x509\n"))
        (self.folder / "pando.conf").write_text(done.stdout)
        server.https = certs.https()
        server.start("--config", self.folder / "pando.conf")
        with contextlib.closing(zk.Client(server, tls=certs.https("client"), port=secure)) as known:
            known.connect()
            self.assertEqual(known.children("/"), ["zookeeper"])
        with contextlib.closing(zk.Client(server)) as stranger:
            stranger.connect()
            self.assertRaises(zk.Failed, stranger.children, "/")


if __name__ == "__main__":
    harness.main()
