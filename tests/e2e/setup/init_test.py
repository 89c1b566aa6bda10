"""Tests `pando init`, the commands that use its folder, and profiles, without systemd.

tests/deploy/production_page.py has `pando install`, and profile_test.py the forms of a profile."""

import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import types

import harness
from harness import certs, zookeeper_client
from harness.doctor import DoctorCase

REFUSED, USAGE = 1, 2
HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
A, B = HOSTS[:2]
OF_THE_MACHINE = "--skip=disk-speed,disk-space,memory,files,clocks"


class Case(DoctorCase):
    def setUp(self):
        super().setUp()
        self.base = harness.free_base_port()
        self.dir = self.folder / "ensemble"
        self.servers = {}
        self.admin = self.client(self.dir / "admin.profile")

    def pando(self, *words, status=0, **variables):
        done = subprocess.run([harness.PANDO, *map(str, words)], cwd=self.folder, text=True,
                              env={**harness.clean_environment(), **variables},
                              capture_output=True, timeout=harness.DEADLINE_S, check=False)
        if status is not None:
            self.assertEqual(done.returncode, status, f"{words}: {done.stdout}{done.stderr}")
        return done

    def client(self, profile):
        def run(*words, check=True):
            return self.pando("--profile", profile, "--timeout=30s", *words,
                              status=0 if check else None)

        return types.SimpleNamespace(pando=run)

    def install(self, host):
        """Does what `pando install` does, with a folder of the test in place of /etc/pando."""
        etc = self.folder / host
        shutil.copytree(self.dir / "hosts" / host, etc, dirs_exist_ok=True)
        if host in self.servers:
            self.servers[host].send_signal(signal.SIGHUP)
            return
        config = etc / "pandod.conf"
        config.write_text(config.read_text().replace("/etc/pando", str(etc)))
        self.servers[host] = self.popen(
            [harness.PANDOD, "--config", config, "--data-dir", etc / "data"],
            env=harness.clean_environment(), stdout=self.enterContext(open(etc / "log", "wb")),
            stderr=subprocess.STDOUT)

    def found(self, hosts, *options):
        self.pando("init", *hosts, f"--base-port={self.base}", *options)
        for host in hosts:
            self.install(host)
        self.admin.pando("bootstrap")

    def assert_no_finding(self):
        self.admin.pando("set", "-p", "/zookeeper/backup", "1h")
        self.examine_until(lambda report: report["status"] == "ok" and not report["findings"],
                           self.admin, OF_THE_MACHINE)


class Ensembles(Case):
    def test_from_nothing_to_the_first_write_of_an_application(self):
        self.found(HOSTS)
        monitoring = self.dir / "monitoring.profile"
        stranger = self.client(monitoring)
        for words in (("create", "/mine"), ("create", "/zookeeper/backup"), ("member", "ls"),
                      ("create", "/zookeeper/quota/a"), ("acl", "set", "/", "world:anyone:a")):
            self.assertIn("PERMISSION_DENIED", stranger.pando(*words, check=False).stderr)
        self.assert_no_finding()
        for host in HOSTS:
            self.assertNotIn("check the configuration", (self.folder / host / "log").read_text())

        for name in "shop", "monitoring", "shop":
            self.pando("add-app", name)
        shop = self.dir / "apps/shop.profile"
        self.client(shop).pando("create", "/till", "open")
        self.assertEqual(self.admin.pando("get", "--linearizable", "/shop/till").stdout, "open")
        for client in stranger, self.client(self.dir / "apps/monitoring.profile"):
            self.assertNotEqual(client.pando("get", "/shop/till", check=False).returncode, 0)
        self.assertNotEqual(stranger.pando("create", "/monitoring/a", check=False).returncode, 0)

        # Any TLS library takes a profile as its PEM file.
        server = harness.Server(self.folder, ports=range(self.base, self.base + 4))
        server.https = ssl.create_default_context(cafile=shop)
        self.assertEqual(server.http("/metrics")[0], 0)
        server.https.load_cert_chain(shop)
        self.assertEqual(server.http("/metrics")[0], 200)
        client = zookeeper_client.Client(server, tls=server.https)
        self.addCleanup(client.close)
        client.connect()
        self.assertEqual(client.create("/shop/second", b"x"), "/shop/second")

        for host in "127.0.0.4", "127.0.0.5":
            self.pando("add-server", host)
            self.install(host)
        harness.wait_until(
            lambda: self.admin.pando("member", "check-voters", 5, check=False).returncode == 0,
            "five voters")
        self.assertIn(f"127.0.0.5:{self.base}/shop\n", shop.read_text())

    def test_the_calls_of_an_administrator_are_recorded(self):
        self.found(["127.0.0.1"])
        self.pando("add-app", "shop")
        self.pando("add-app", "intern", "--path=/shop", "--share")
        log = self.folder / "127.0.0.1/log"
        harness.wait_until(lambda: re.search("Grant.*CN=app-intern", log.read_text()), "the grant")

    def test_doctor_waits_for_the_first_backup_and_reports_one_that_does_not_come(self):
        self.found(HOSTS)
        harness.wait_until(lambda: "no-backup" in self.pando(
            "--profile", self.dir / "admin.profile", "doctor", "--timeout=1s", "--only=backups",
            "-o", "raw", status=None).stdout, "the finding")
        doctor = self.popen([harness.PANDO, "--profile", self.dir / "admin.profile", "doctor",
                             "--timeout=60s", "--only=backups", "-o", "raw"],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.assertIn("waiting for its first backup", doctor.stderr.readline())
        self.admin.pando("backup", "--to", self.folder / "backups")
        self.assertEqual((doctor.stdout.read(), doctor.wait(harness.DEADLINE_S)), ("", 0))

    def test_each_step_of_a_rotation_waits_for_all_servers(self):
        self.found(HOSTS)
        self.pando("add-app", "shop")
        shop = self.dir / "apps/shop.profile"
        first = shutil.copy(shop, self.folder / "first.profile")
        self.pando("rotate-ca")
        for step in 2, 3:
            for host in HOSTS[:2]:
                self.install(host)
            self.client(shop).pando("create", f"/before-{step}")
            harness.wait_until(lambda: f"because {HOSTS[2]} has not shown" in self.pando(
                "rotate-ca", "--timeout=2s", status=REFUSED).stderr, "the refusal")
            self.install(HOSTS[2])
            harness.wait_until(lambda step=step: f"Step {step}" in self.pando(
                "rotate-ca", "--timeout=2s", status=None).stdout, f"step {step}")
        for host in HOSTS:
            self.install(host)
        self.client(shop).pando("create", "/after")
        self.assertEqual(shop.read_text().count("BEGIN CERTIFICATE"), 2)
        self.assertNotEqual(self.client(first).pando("ls", "/", check=False).returncode, 0)
        self.assert_no_finding()

    @harness.smoke
    def test_a_ca_of_the_operator_signs_and_its_other_clients_have_no_rights(self):
        own = certs.Certs(self.folder / "own")
        own.sign("team", 30, constraints="basicConstraints=critical,CA:TRUE\n")
        options = "--ca-cert", own.path("team.crt"), "--ca-key", own.path("team.key")
        self.assertIn("not a root", self.pando("init", "a", *options, status=USAGE).stderr)
        with open(own.path("team.crt"), "a") as chain:
            chain.write(pathlib.Path(own.path("ca.crt")).read_text())
        self.found(HOSTS[:1], *options)
        self.admin.pando("create", "/a")
        done = self.pando(f"--endpoints={HOSTS[0]}:{self.base}", *own.client_flags(), "create",
                          "/b", status=REFUSED)
        self.assertIn("PERMISSION_DENIED", done.stderr)


class Folders(Case):
    def files(self):
        return {path.relative_to(self.dir).as_posix(): path.read_text()
                for path in self.dir.rglob("*") if path.is_file()}

    def test_nothing_is_overwritten_and_only_the_owner_reads(self):
        self.pando("init", "a.example", "10.0.0.2", "[2001:db8::3]")
        before = self.files()
        self.assertIn("never overwritten", self.pando("init", "a", status=REFUSED).stderr)
        self.pando("init", "a.example", "A.example.", "--dir=other", status=USAGE)
        self.assertEqual(self.files(), before)
        self.assertEqual({path.stat().st_mode & 0o077 for path in self.dir.rglob("*")}, {0})
        self.assertIn('"1=a.example:7401,2=10.0.0.2:7401,3=[2001:db8::3]:7401"',
                      before["hosts/a.example/pandod.conf"])

    def test_a_mistake_leaves_no_folder(self):
        own = certs.Certs(self.folder / "own")
        for words in ((), ("a", "a"), ("a:7400",), ("../a",), ("0.0.0.0",), ("10.0.0.256",),
                      tuple("abcdefghijkl"), ("a", "--data-dir=data"),
                      ("a", "--data-dir=/var/../tmp/pando"), ("a", "--backup-to=backups"),
                      ("a", "--base-port=65533"), ("a", "--ca-cert", own.path("ca.crt")),
                      ("a", "--ca-cert", own.path("ca.crt"), "--ca-key", own.path("server.key"))):
            with self.subTest(words):
                self.pando("init", *words, status=USAGE)
                self.assertFalse(self.dir.exists())
        self.assertIn("--dir", self.pando("renew", status=USAGE).stderr)

    def test_a_renewal_keeps_the_ca_the_password_and_the_configuration(self):
        self.pando("init", A, f"--base-port={self.base}")
        before = self.files()
        self.pando("renew")
        after = self.files()
        self.assertEqual({name for name, text in after.items() if text != before[name]},
                         {"admin.profile", "monitoring.profile", f"hosts/{A}/admin.profile",
                          f"hosts/{A}/tls/tls.crt", f"hosts/{A}/tls/tls.key"})
        self.assertIn(re.search("auth = .+", before["admin.profile"])[0], after["admin.profile"])
        (self.dir / "admin.profile").unlink()
        self.assertIn("/etc/pando/admin.profile", self.pando("renew", status=REFUSED).stderr)
        shutil.copy(self.dir / f"hosts/{A}/admin.profile", self.dir)
        self.pando("renew")

    def test_each_host_gets_the_remote_of_its_backups_and_a_renewal_replaces_it(self):
        remotes = self.folder / "remotes"
        remotes.write_text("[far]\ntype = local\nsecret_access_key = first\n")
        for words in ((), ("--backup-to=/backups",), ("--backup-to=fra:bucket",)):
            said = self.pando("init", "a", "--rclone-config", remotes, *words, status=USAGE).stderr
            self.assertIn("with a remote that", said)
        self.pando("init", A, f"--base-port={self.base}", "--rclone-config", remotes,
                   f"--backup-to=far:{self.folder}/bucket")
        self.pando("add-server", B)
        self.assertEqual({name for name, text in self.files().items() if "= first" in text},
                         {"rclone.conf", f"hosts/{A}/rclone.conf", f"hosts/{B}/rclone.conf"})
        (self.dir / "rclone.conf").write_text(remotes.read_text().replace("first", "second"))
        self.pando("renew")
        self.assertIn("= second", self.files()[f"hosts/{A}/rclone.conf"])

    def test_a_remote_is_tried_when_it_is_given(self):
        if not shutil.which("rclone"):
            self.skipTest("it needs rclone")
        remotes = self.folder / "remotes"
        remotes.write_text("[far]\ntype = local\n[typo]\ntype = locl\n")
        init = "init", "a", "--rclone-config", remotes
        for wrong in f"typo:{self.folder}/bucket", f"far:{remotes}/below-a-file":
            said = self.pando(*init, "--backup-to", wrong, status=REFUSED).stderr
            self.assertRegex(said, f"(?s)backups to {wrong} would fail.*--yes")
            self.assertFalse(self.dir.exists())
        self.pando(*init, "--backup-to", wrong, "--yes", "--dir=other")
        self.pando(*init, f"--backup-to=far:{self.folder}/bucket")
        self.assertEqual(list((self.folder / "bucket").iterdir()), [])

    def test_a_list_of_new_servers_is_refused_with_the_right_form(self):
        self.assertIn("one host at a time", self.pando("add-server", "d,e", status=USAGE).stderr)

    def test_the_id_of_a_removed_server_is_not_given_out_again(self):
        self.pando("init", A, B, f"--base-port={self.base}")
        shutil.rmtree(self.dir / "hosts" / B)
        self.assertIn("Server 3", self.pando("add-server", B).stdout)

    def test_further_names_and_settings_reach_every_host(self):
        self.pando("init", A, f"--base-port={self.base}", "--name=zk.example, 10.1.2.3",
                   "--set=max-value-bytes=4MiB", '--set=audit-log=/var/log/a "b" #c\\')
        self.assertIn("for audit-log", self.pando("add-server", B).stdout)
        for host in A, B:
            config = self.files()[f"hosts/{host}/pandod.conf"]
            self.assertIn('max-value-bytes = "4MiB"', config)
            self.assertIn(r'audit-log = "/var/log/a \"b\" #c\u005c"', config)
            names = subprocess.check_output(
                ["openssl", "x509", "-noout", "-ext", "subjectAltName", "-in",
                 self.dir / f"hosts/{host}/tls/tls.crt"], text=True)
            self.assertIn("DNS:zk.example, IP Address:10.1.2.3", names)

    def test_a_whole_setting_may_stand_between_the_hosts(self):
        self.pando("init", A, "--set", "zookeeper-words=srvr,ruok", B, f"--base-port={self.base}")
        self.assertIn(f"hosts/{B}/pandod.conf", self.files())

    def test_a_mistake_is_named(self):
        for words, cause in ((["3"], "is a number"), (["10.1"], "not the name"),
                             (["a", "--name=b,DNS:c"], "--name"), (["a", "--set=x"], "FLAG=VALUE"),
                             (["a", "--set=max-value-byte=1"], "max-value-bytes"),
                             (["a", "--set=election-timeout=soon"], "soon"),
                             (["a", "--set=jute.maxbuffer=4194304"], "write max-value-bytes"),
                             (["a", "--set=maxClientCnxns=60"], "config from-zookeeper"),
                             (["a", "b", "--name", "x", "y"], "--name X,Y"),
                             (["--name", "x", "y", "a,b,c"], "--name X,Y"),
                             (["a", "--set", "zookeeper-words=srvr,", "ruok"], "without blanks"),
                             (["a", "--set=id=2"], "chooses itself"),
                             (["--kubernetes=Big"], "'Big'"), (["--kubernetes=a/"], "''"),
                             (["--kubernetes=a", "--image=host:5000/pando:1"], "no tag"),
                             (["a", "--kubernetes=b"], "--kubernetes")):
            with self.subTest(words):
                self.assertIn(cause, self.pando("init", *words, status=USAGE).stderr)
                self.assertFalse(self.dir.exists())


class Profiles(Case):
    def write(self, text):
        (self.folder / "profile").write_text(text)
        return str(self.folder / "profile")

    def test_the_more_specific_setting_wins(self):
        server = self.server().start()
        profile = self.write(f"endpoints = {server.endpoint}\ntls = off\nauth = digest:ann:a#=b\n")
        for words, variables, user in (
                ((), {"PANDO_PROFILE": profile}, "ann"),
                ((), {"PANDO_PROFILE": profile, "PANDO_AUTH": "digest:bob:b"}, "bob"),
                (("--profile", profile), {"PANDO_AUTH": "digest:bob:b"}, "ann"),
                (("--profile", profile, "--auth=digest:bob:b"), {}, "bob")):
            with self.subTest((words, variables)):
                said = self.pando("whoami", *words, **variables).stdout
                self.assertEqual(re.findall(r"digest:(\w+)", said), [user])

    def test_a_profile_without_certificates_still_demands_tls(self):
        server = self.server().start()
        done = self.pando("--profile", self.write(f"endpoints = {server.endpoint}\n"), "ls", "/",
                          status=REFUSED)
        self.assertIn("TLS", done.stderr)


if __name__ == "__main__":
    harness.main()
