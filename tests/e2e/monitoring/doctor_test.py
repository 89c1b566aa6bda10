"""Tests `pando doctor` with faults that are quick to cause. tests/doctor has the others."""

import json
import os
import re
import shutil
import signal
import subprocess
import unittest

import harness
from harness import zookeeper_client
from harness.certs import Certs
from harness.doctor import DoctorCase

# What depends on the machine that runs the test.
MACHINE = "disk-speed,disk-space"
HTTP_CHECKS = ["placement", "upgrade", "serving", "disk-speed", "disk-space", "damage", "memory",
               "files", "limits", "clocks", "settings", "certificates", "access", "backups", "move"]
SOON = "--timeout=1s"


class Ensembles(DoctorCase):
    def test_a_member_that_is_upgraded_already(self):
        ensemble = self.ensemble()
        ensemble.servers[3].pandod = str(harness.BIN / "pandod_next")
        report = self.expect({"versions-differ": []}, ensemble.start(), "versions,settings")
        self.assertRegex(report.text("versions-differ"), "on servers 1, 2.*on server 3")
        self.assertEqual(report["unchecked"], [])

    @harness.smoke
    def test_from_healthy_to_leaderless(self):
        ensemble = self.ensemble().start()
        ensemble.pando("set", "-p", "/zookeeper/backup", "1h")
        self.expect({}, ensemble, "backups")
        report = self.examine_until(lambda report: report["status"] == "ok", ensemble,
                                    "--skip", f"{MACHINE},cluster-id,sessions")
        self.assertEqual((report["findings"], report["unchecked"]), ([], []))
        self.assertEqual(report["passed"], [
            "members", "lag", "versions", "placement", "upgrade", "serving", "damage", "memory",
            "files", "limits", "clocks", "settings", "certificates", "access", "backups", "move",
            "sequences", "namespaces"])

        first, second = ensemble.followers()
        first.kill()
        report = self.expect({"no-spare-voter": [], "member-down": [first.id]}, ensemble,
                             "members,clocks", SOON)
        self.assertIn("critical: only 2 of 3 voters work", report.text("no-spare-voter"))
        self.assertIn(f"on hosts, run `pando member rm {first.id}`", report.text("member-down"))
        self.assertIn("on Kubernetes, see docs/disaster-recovery.md, A lost node",
                      report.text("member-down"))
        self.assertEqual([(gap["checks"], gap["servers"]) for gap in report["unchecked"]],
                         [(["clocks"], [first.id])])
        self.assertEqual(report["passed"], [])

        (last,) = set(ensemble.running()) - {second}
        second.kill()
        report = self.expect({"no-leader": [], "member-down": sorted([first.id, second.id]),
                              "not-serving": [last.id]}, ensemble, "members,serving", SOON)
        self.assertIn("running: 1 of 3 voters, needed: 2", report.text("no-leader"))

    def test_watches_count_on_the_member_that_has_most(self):
        ensemble = self.ensemble().start()
        asked = ensemble.leader()
        few, many = ensemble.followers()
        harness.wait_until(lambda: asked.pando("namespace", "create", "/app", "--max-watches=10",
                                               check=False).returncode == 0, "a namespace")
        asked.pando("namespace", "grant", "/app", "ip:127.0.0.1", "write")
        for i in range(9):
            asked.pando("create", f"/app/{i}", "x")
        for server, count in ((few, 8), (many, 9)):
            self.expect({}, asked, "namespaces")
            client = zookeeper_client.Client(server)
            self.addCleanup(client.close)
            client.connect()
            for i in range(count):
                client.get(f"/app/{i}", watch=True)
        report = self.expect({"namespace-near-limit": [many.id]}, asked, "namespaces")
        self.assertIn("'/app' has 9 of at most 10 watches", report.text("namespace-near-limit"))
        many.kill()
        report = self.examine(asked, "--only=namespaces")
        self.assertEqual((report["status"], report["passed"]), ("incomplete", []))
        self.assertEqual([gap["servers"] for gap in report["unchecked"]], [[many.id]])

    def test_settings_that_differ(self):
        ensemble = self.ensemble(count=2)
        ensemble.servers[1].flags += ["--max-value-bytes=1024", "--changes-age=90s"]
        ensemble.servers[2].flags += ["--max-value-bytes=2KiB", "--changes-age=1m30s"]
        report = self.expect({"settings-differ": [], "too-few-voters": []}, ensemble.start(),
                             "members,settings")
        self.assertEqual([one["problem"] for one in report["findings"]], [
            "the ensemble has two voters: if either fails, writes fail",
            "--max-value-bytes differs: 1KiB on server 1; 2KiB on server 2"])


class Founding(DoctorCase):
    def test_separate_ensembles_among_the_endpoints(self):
        ensemble = self.ensemble(count=2)
        first, second = ensemble.servers.values()
        first.flags = second.flags = []
        first.start()
        self.expect({"too-few-voters": []}, ensemble, "members")
        ensemble.pando("status")
        second.start()
        report = self.expect({"separate-ensembles": [], "too-few-voters": []}, ensemble, "members")
        done = ensemble.pando("status", check=False)
        self.assertEqual(done.returncode, 1)
        for text in (report.text("separate-ensembles"), done.stderr):
            self.assertIn(f"server 1 at {first.endpoint}", text)
            self.assertIn(f"server 2 at {second.endpoint}", text)

        second.kill()
        shutil.rmtree(second.data_dir)
        first.pando("member", "add", 2, f"127.0.0.1:{second.ports[1]}", "--voter")
        second.start(f"--cluster-id={report['cluster_id']}", f"--join=127.0.0.1:{first.ports[1]}",
                     "--join-as=voter")
        self.assertEqual(ensemble.status()["members"].keys(), {1, 2})

    def test_a_majority_that_fails_together(self):
        ensemble = self.ensemble()
        for server, machine, zone in zip(ensemble.servers.values(), "aab", "xyy", strict=True):
            server.spawn(f"--machine={machine}", f"--zone={zone}")
        ensemble.servers[1].wait_ready()
        report = self.expect({"majority-on-one-machine": [1, 2], "majority-in-one-zone": [2, 3]},
                             ensemble, "placement,settings")
        self.assertEqual(report["placement"], [{"id": 1, "machine": "a", "zone": "x"},
                                               {"id": 2, "machine": "a", "zone": "y"},
                                               {"id": 3, "machine": "b", "zone": "y"}])

    def test_separate_ensembles_with_one_cluster_id(self):
        ensemble = self.ensemble(count=2)
        for server in ensemble.servers.values():
            server.flags = ["--cluster-id=0123456789abcdef"]
            server.spawn().pando("bootstrap", "--timeout=30s")
        self.expect({"separate-ensembles": [], "too-few-voters": []}, ensemble, "members")

    def test_servers_that_wait_to_be_founded(self):
        ensemble = self.ensemble(count=2)
        first, second = ensemble.servers.values()
        first.spawn("--cluster-id=0123456789abcdef")
        second.spawn("--cluster-id=fedcba9876543211")
        self.examine_until(lambda report: "fedcba9876543211 on server 2" in
                           report.text("not-formed"), ensemble, "--only=members")
        second.kill()
        second.spawn("--cluster-id=0123456789abcdef")
        report = self.expect({"not-formed": []}, ensemble, "members")
        self.assertIn("and run `pando bootstrap`", report.text("not-formed"))

    def test_a_server_that_waits_to_join_is_not_told_to_found_an_ensemble(self):
        (port,) = harness.free_ports(1)
        server = self.server("--cluster-id=0123456789abcdef", f"--join=127.0.0.1:{port}").spawn()
        report = self.examine_until(lambda report: "not-formed" in report.codes(), server,
                                    "--only=members", "--timeout=30s")
        self.assertIn("waits for a server of its --join", report.text("not-formed"))
        self.assertNotIn("bootstrap", report.text("not-formed"))

    def test_a_server_that_returns_without_its_data(self):
        ensemble = self.ensemble().start()
        wiped = ensemble.followers()[0]
        wiped.kill()
        shutil.rmtree(wiped.data_dir)
        wiped.spawn("--cluster-id=0123456789abcdef")
        report = self.expect({"no-spare-voter": [], "server-without-data": [wiped.id]}, ensemble,
                             "members")
        self.assertIn(f"set {report['cluster_id']}", report.text("server-without-data"))
        wiped.kill()
        wiped.start(f"--cluster-id={report['cluster_id']}")
        report = self.expect({"member-rejoined": [wiped.id]}, wiped, "members")
        self.assertIn("check that its volume is mounted", report.text("member-rejoined"))

    def test_the_line_with_the_cluster_id_is_a_note(self):
        server = self.server().start()
        report = self.expect({"no-cluster-id": [1]}, server, "cluster-id")
        self.assertEqual(report["status"], "ok")
        config = self.folder / "pandod.conf"
        config.write_text(re.findall(r'cluster-id = "\w+"', report.text("no-cluster-id"))[0])
        server.stop()
        self.expect({}, server.start(f"--config={config}"), "cluster-id")


class OneServer(DoctorCase):
    def test_formats_and_invalid_options(self):
        server = self.server().start()
        self.assertRegex(
            server.pando("doctor", "--only=members,lag").stdout,
            r"^cluster [0-9a-f]{16}: ok\n\nNOTE +the ensemble has one voter.*\n  to do +For "
            r"production.*\n(?: +.*\n)?\nPASSED +members, lag\n$")
        raw = server.pando("doctor", "--only=members", "-o", "raw").stdout
        self.assertRegex(raw, r"^note\ttoo-few-voters\t\t[^\t\n]+\t[^\t\n]+\n$")
        for words, error in ((["--only=disc"], "there is no check 'disc'; the checks are members"),
                             (["--only=lag", "--skip=lag"], "nothing to check"),
                             (["--top=0"], "--top"), (["--top=1001"], "--top"),
                             (["--http=nowhere"], "--http")):
            done = server.pando("doctor", *words, check=False)
            self.assertEqual((done.returncode, done.stdout), (2, ""), words)
            self.assertIn(error, done.stderr)
        server.kill()
        self.assertEqual(server.pando("doctor", "--timeout=100ms", check=False).returncode, 69)

    def test_an_http_port_that_is_not_where_it_is_advertised(self):
        stranger = self.server(data_dir=self.folder / "stranger").start()
        server = self.server(f"--advertise-http=127.0.0.1:{stranger.ports[2]}").start()

        def reason(*words):
            report = self.examine(server, "--skip=subtrees,sessions", *words)
            self.assertEqual(report["status"], "incomplete")
            self.assertEqual(report["unchecked"][0]["checks"], HTTP_CHECKS)
            return report["unchecked"][0]["reason"]

        self.assertRegex(reason(), "a server of cluster '[0-9a-f]{16}' answers there")
        stranger.kill()
        self.assertIn("connection refused", reason())
        self.assertRegex(reason(f"--http=127.0.0.1:{server.ports[3]}"), "closes the connection")
        self.expect({}, server, "clocks", f"--http=127.0.0.1:{server.ports[2]}")

    def test_without_an_administrators_rights(self):
        server = self.server()
        digest = server.pando("acl", "digest", "chief", input="hush").stdout.strip()
        server.start(f"--super-digest={digest}", "--admin-identity=ip:192.0.2.77",
                     f"--audit-log={self.folder / 'audit'}")
        root = "--auth=digest:chief:hush"
        server.pando("acl", "set", "/", "world:anyone:r", root)
        server.pando("create", "/closed", root)
        server.pando("acl", "set", "/closed", f"digest:{digest}:cdrwa", root)
        report = self.examine(server)
        self.assertEqual((report["status"], report["passed"]), ("incomplete", []))
        self.assertEqual([gap["checks"] for gap in report["unchecked"]], [
            ["members", "lag", "versions", *HTTP_CHECKS, "sequences", "cluster-id"], ["access"],
            ["namespaces"], ["subtrees"], ["sessions"]])
        self.assertIn("you may not read 1 node, /closed", report["unchecked"][3]["reason"])
        self.expect({}, server, "clocks", f"--http=127.0.0.1:{server.ports[2]}")
        self.expect({}, server, "lag,clocks,access,namespaces,subtrees", root)

        body = server.http("/diagnostics")[1]
        self.assertEqual(json.loads(body)["settings"]["super-digest"], "set")
        for secret in (*digest.split(":"), "192.0.2.77", str(self.folder)):
            self.assertNotIn(secret, body)

    def test_every_setting_is_compared_or_is_one_servers_own(self):
        compared = json.loads(self.server().start().http("/diagnostics")[1])["settings"]
        page = (harness.ROOT / "docs/configuration.md").read_text()
        flags = set(re.findall(r"^\| `--([\w-]+)` \| `PANDO_", page, re.MULTILINE))
        only_for_tests = {"snapshot-interval", "store-interval", "wal-segment-bytes"}
        self.assertEqual(compared.keys() - flags, only_for_tests)
        own = (r"id|data-dir|(listen|advertise|log)-\w+|initial-cluster|join(-as)?|.*-key|"
               r"peer-tls-ca|sasl-(section|principal)|.*-(key|ca)-password|from-zookeeper|"
               r"accept-differences|zookeeper-release|cluster-id|machine|zone")
        self.assertEqual({flag for flag in flags - compared.keys() if not re.fullmatch(own, flag)},
                         set(), "give their bindings a `show` (services/server/config/flag.h)")

    def test_backups_that_are_missing_or_overdue(self):
        server = self.server().start()
        self.expect({"no-backup": []}, server, "backups")
        server.pando("set", "-p", "/zookeeper/backup", "1ms")
        self.expect({"backup-overdue": []}, server, "backups")
        server.pando("set", "-p", "/zookeeper/backup", "1h")
        self.expect({}, server, "backups")

    def test_backups_that_are_gone_with_their_files_or_their_volume(self):
        server = self.server().start()
        lock, backups = "/zookeeper/backup-volume", self.folder / "backups"
        words = server, "backups", f"--backup-lock={lock}"
        self.expect({"no-backup": []}, *words)
        server.pando("backup", "--to", str(backups))
        self.assertNotIn("backups", self.expect({"backups-missing": []}, *words)["passed"])

        # The chart runs this script in the pod that has the volume.
        holder = subprocess.Popen(
            ["sh", "-eu", harness.ROOT / "helm/pando/files/hold-backup-lock.sh"],
            env={"PATH": f"{os.path.abspath(harness.BIN)}:{os.environ['PATH']}",
                 "PANDO_ENDPOINTS": server.endpoint, "PANDO_BACKUP_LOCK": lock,
                 "BACKUPS": str(backups)}, start_new_session=True)
        self.addCleanup(holder.wait)
        self.addCleanup(os.killpg, holder.pid, signal.SIGTERM)
        self.expect({}, *words)
        # A job that is killed leaves a file with such a name.
        for file in list(backups.iterdir()):
            file.rename(f"{file}.Ab12Cd")
        self.expect({"backups-missing": []}, *words)
        server.pando("backup", "--to", str(backups))
        self.expect({}, *words)

    def test_a_long_path_is_cut_for_people_and_whole_for_programs(self):
        server = self.server().start()
        path = "/" + "é" * 30_000
        server.pando("create", path, "data")
        text = server.pando("doctor", "--only=subtrees").stdout
        self.assertIn("éé…\n", text)
        self.assertLess(len(text), 2_000)
        self.assertEqual(self.examine(server, "--only=subtrees")["subtrees_by_bytes"][0]["path"],
                         path)

    def test_sequence_numbers_near_their_end(self):
        server = self.server().start()
        self.expect({}, server, "sequences")
        server.pando("load", "-", input=(
            '{"format":"pando-dump","version":1,"path":"/queue"}\n'
            '{"path":"/queue","data":null,"next_sequence":2147483646}\n{"end":true}\n'))
        report = self.expect({"sequence-ending": []}, server, "sequences")
        self.assertIn("/queue", report.text("sequence-ending"))
        server.pando("create", "-s", "/queue/n")
        self.expect({"sequence-ended": []}, server, "sequences")

    def test_certificates_near_their_end(self):
        certs = Certs(self.folder / "certs")
        short = Certs(self.folder / "short", days=2)
        server = self.server(*certs.server_flags(), *short.peer_flags(),
                             f"--http-tls-client-ca={certs.path('ca.crt')}")
        server.https = certs.https("client")
        report = self.expect({"certificate-expires": [1]}, server.start(), "certificates",
                             *certs.client_flags())
        flags = re.findall(r"of --(\S+) expires in 47 h", report.text("certificate-expires"))
        self.assertEqual(flags, ["peer-tls-cert", "peer-tls-ca"])

        # The certificate of an HTTP port is verified too: its CA, and its names.
        certs.sign("elsewhere", 30, "elsewhere.example")
        for flags, error in ((short.server_flags(), "issuer"),
                             (certs.server_flags("elsewhere"), "IP address mismatch")):
            other = self.server(*flags, server_id=2, data_dir=self.folder / error).spawn()
            self.examine_until(
                lambda report, error=error: re.search(f"its certificate is not valid: .*{error}",
                                                      report["unchecked"][0]["reason"]),
                server, "--only=clocks", f"--http=127.0.0.1:{other.ports[2]}",
                *certs.client_flags())

    def test_slow_system_cas_do_not_count_against_the_http_port(self):
        certs = Certs(self.folder / "certs")
        server = self.server(*certs.server_flags(mutual=False))
        server.https = certs.https()
        server.start()
        slow = self.folder / "system.pem"
        os.mkfifo(slow)
        # The delay starts when the pipe is opened, and is longer than a member has to answer.
        self.popen(["sh", "-c", 'exec >"$0"; sleep 4; cat "$1"', slow, certs.path("ca.crt")])
        done = server.pando("doctor", "--only=clocks", "--tls", "-o", "json", check=False, env={
            **server.environment(), "SSL_CERT_FILE": str(slow),
            "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH": certs.path("ca.crt")})
        self.assertEqual(json.loads(done.stdout)["unchecked"], [], done.stderr)

    def test_a_tree_that_fills_up(self):
        server = self.server("--max-tree-bytes=1MiB").start()
        client = self.client(server)
        self.expect({}, server, "memory")
        for i in range(27):
            client.create(f"/{i}", b"x" * 32_000)
        report = self.expect({"tree-nearly-full": [1]}, server, "memory")
        self.assertRegex(report.text("tree-nearly-full"), r"8\d % of --max-tree-bytes")
        with self.assertRaises(zookeeper_client.Failed):
            for i in range(100):
                client.create(f"/small-{i}", b"x" * 4_000)
        self.expect({"tree-full": [1]}, server, "memory")

    def test_a_namespace_near_its_limit(self):
        server = self.server().start()
        server.pando("namespace", "create", "/app", "--max-bytes=100")
        server.pando("namespace", "grant", "/app", "ip:127.0.0.1", "write")
        server.pando("create", "/app/a", "x" * 80)
        self.expect({}, server, "namespaces")
        server.pando("create", "/app/b", "x")
        report = self.expect({"namespace-near-limit": []}, server, "namespaces")
        self.assertIn("'/app' has 81 of at most 100 bytes", report.text("namespace-near-limit"))
        share = 'pando_namespace_limit_used_ratio{path="/app",limit="bytes"}'
        harness.wait_until(lambda: round(server.metrics().get(share, 0), 2) == 0.81, share)

    def client(self, server):
        client = zookeeper_client.Client(server)
        self.addCleanup(client.close)
        client.session = client.connect()[1]
        return client

    def test_the_largest_subtrees(self):
        server = self.server().start()
        client = self.client(server)
        for path in ("/deep", "/deep/er", "/deep/er/queue", "/two", "/two/a"):
            client.create(path)
        for i in range(40):
            client.create(f"/deep/er/queue/{i}", b"x")
        client.create("/two/a/blob", b"x" * 600)
        client.create("/two/b", b"x" * 400)
        report = self.examine(server, "--only=subtrees", "--top=2")
        self.assertEqual(report["subtrees_by_nodes"], [
            {"path": "/deep/er/queue", "nodes": 41, "bytes": 40},
            {"path": "/two", "nodes": 4, "bytes": 1000}])
        self.assertEqual([row["path"] for row in report["subtrees_by_bytes"]],
                         ["/two", "/two/a/blob"])

    def test_the_busiest_sessions(self):
        server = self.server().start()
        earlier, watching = self.client(server), self.client(server)
        for _ in range(2000):
            earlier.get("/")
        watching.get("/", watch=True)
        self.popen(harness.bench_command(f"127.0.0.1:{server.ports[3]}", "get", "--nodes=1",
                                         "--protocol=zookeeper", "--connections=1", "--rate=50",
                                         "--duration=10m"), stdout=subprocess.DEVNULL)
        report = self.examine_until(
            lambda report: len(report["sessions"]) == 3 and
            report["sessions"][0]["requests_per_second"] > 0, server, "--only=sessions")
        busy, second, third = report["sessions"]
        self.assertEqual(busy["address"], "127.0.0.1")
        self.assertEqual((second["id"], second["watches"]), (watching.session, 1))
        self.assertEqual((third["id"], third["requests_per_second"]), (earlier.session, 0))
        self.assertGreaterEqual(third["requests"], 2000)


class Security(DoctorCase):
    def test_an_open_root_fails_unless_the_server_is_a_try_out(self):
        server = self.server().start()
        self.expect({}, server, "access")
        server.kill()
        server.start("--admin-identity=ip:127.0.0.1")
        self.assertEqual(self.expect({"open-root": []}, server, "access")["status"], "warning")
        server.pando("acl", "set", "/", "world:anyone:r")
        self.expect({}, server, "access")

    def test_a_refused_renewal_fails_until_the_files_are_corrected(self):
        certs = Certs(self.folder / "certs")
        server = self.server(*certs.server_flags(), *certs.peer_flags())
        server.https = certs.https()
        server.start()
        shutil.copy(certs.path("client.key"), certs.path("server.key"))
        report = self.examine_until(lambda report: len(report["findings"]) == 2, server,
                                    "--only=certificates", *certs.client_flags())
        self.assertEqual((report.codes(), report["status"]), ({"renewal-refused": [1]}, "warning"))
        Certs(certs.folder)
        self.expect({}, server, "certificates", *certs.client_flags())


@harness.smoke
class Catalogue(unittest.TestCase):
    def test_every_finding_is_documented_and_caused_in_a_test(self):
        def read(*patterns):
            return "".join(file.read_text() for pattern in patterns
                           for file in harness.ROOT.glob(pattern))

        sources = read("clients/cli/doctor/*_checks.cc", "clients/cli/doctor/*_usage.cc",
                       "clients/cli/doctor/backup_lock.cc")
        codes = set(re.findall(r'"([a-z]+(?:-[a-z]+)+|overloaded)"(?:,\n| :)', sources))
        page = read("docs/operations.md").split("\n## pando doctor\n")[1].split("\n## ")[0]
        rows = re.findall(r"^\|[^|]*\|([^|]*)\|", page, re.MULTILINE)
        self.assertEqual(set(re.findall(r"`([a-z-]+)`", "".join(rows))), codes)
        tests = read("tests/e2e/*/*_test.py", "tests/doctor/*_test.py",
                     "tests/promises/held_upgrade_test.py")
        self.assertEqual({code for code in codes if f'"{code}": [' not in tests}, set())


if __name__ == "__main__":
    harness.main()
