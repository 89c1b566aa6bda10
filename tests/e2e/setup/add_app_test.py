"""Tests `pando add-app`. In tests/story, a Java application uses the files that it writes."""

import concurrent.futures
import re
import shutil
import ssl
import subprocess

import harness
from harness import zookeeper_client
from harness.hosts import REFUSED, USAGE, HostsCase


class Applications(HostsCase):
    def setUp(self):
        super().setUp()
        self.found(1)

    def connect(self, port, pem=None):
        context = None
        if pem:
            context = ssl.create_default_context(cafile=pem)
            context.load_cert_chain(pem)
        client = zookeeper_client.Client(None, tls=context, port=port)
        self.addCleanup(client.close)
        client.connect()
        return client

    @harness.smoke
    def test_it_creates_its_own_top_nodes_with_the_store_and_no_others(self):
        self.pando("add-app", "storm", "--path=/storm", "--path=/transactional")
        self.pando("renew")
        text = (self.dir / "apps/storm.properties").read_text()
        settings = dict(re.findall(r"(?m)^zookeeper\.(\S+?)=(.*)", text))
        self.assertEqual(settings["connect"], f"127.0.0.1:{self.port + 3}")
        pem = self.folder / "storm.pem"
        subprocess.run(["openssl", "pkcs12", "-in", settings["ssl.keyStore.location"], "-noenc",
                        "-passin", "pass:" + settings["ssl.keyStore.password"], "-out", pem],
                       check=True)
        client = self.connect(self.port + 3, pem)
        for path in "/storm", "/transactional":
            self.assertEqual(client.create(path), path)
        self.assertRaises(zookeeper_client.Failed, client.create, "/other")
        self.using("apps/storm", "stat", "/storm")

    def test_a_password_opens_a_plaintext_port_and_can_be_withdrawn(self):
        said = self.pando("add-app", "jobs", "--password")
        self.assertIn(f"127.0.0.1:{self.port + 4}/jobs", said)
        self.install()
        first = (self.dir / "apps/jobs.password").read_text()
        client = self.connect(self.port + 4)
        self.assertRaises(zookeeper_client.Failed, client.create, "/jobs/a")
        client.add_auth("digest", first)
        client.create("/jobs/a", acl=[(31, "auth", "")])
        self.await_clean_report()
        self.pando("withdraw", "jobs")
        self.assertIsNone(client.read())
        client = self.connect(self.port + 4)
        client.add_auth("digest", (self.dir / "apps/jobs.password").read_text())
        client.create("/jobs/a/b")
        self.assertFalse(self.using("monitoring", f"--auth=digest:{first}", "--timeout=3s", "ls",
                                    "/jobs", status=None))

    def test_it_can_write_the_nodes_that_the_administrator_has_prepared(self):
        self.admin("set", "-p", "/shop/config/pool", "8")
        self.admin("set", "-p", "/shop/fixed", "1")
        self.admin("acl", "set", "/shop/fixed", "world:anyone:r")
        self.pando("add-app", "shop")
        self.using("apps/shop", "set", "/config/pool", "16")
        self.using("apps/shop", "lock", "/lock", "--", "true")
        self.using("apps/shop", "set", "/fixed", "2", status=REFUSED)
        self.using("monitoring", "get", "/shop/config/pool", status=REFUSED)

    def test_of_two_commands_at_once_only_one_gets_the_path(self):
        def add(name, path):
            return self.pando("add-app", name, "--path", path, status=None)

        for path in "/first", "/second", "/third":
            names = [path[1:] + suffix for suffix in ("-a", "-b")]
            with concurrent.futures.ThreadPoolExecutor() as pool:
                done = list(pool.map(add, names, [path] * 2))
            members = self.admin("namespace", "show", path)
            self.assertEqual([f"app-{name}," in members for name in names], done)

    def test_it_asks_before_it_shuts_out_a_live_client(self):
        self.admin("create", "/used")
        self.admin("create", "/unused")
        self.pando("add-app", "blog")
        client = self.connect(self.port + 3, self.dir / "apps/blog.profile")
        client.get("/used", watch=True)
        self.pando("add-app", "unused")
        self.assertRegex(self.pando("add-app", "used", status=REFUSED), "(?s)app-blog.*--yes")
        client.get("/used")
        self.pando("add-app", "used", "--yes")
        self.using("monitoring", "get", "/used", status=REFUSED)

    def test_a_mistaken_path_can_be_removed_and_the_profile_stays_valid(self):
        self.pando("add-app", "storm", "--path=/storm", "--path=/a/typo")
        deployed = (self.dir / "apps/storm.profile").read_text()
        self.admin("namespace", "rm", "/a/typo")
        self.assertIn("use /a, /storm.", self.pando("add-app", "storm", "--path=/a"))
        self.assertTrue(self.gets_in(deployed, self.hosts[0]))

    def test_an_application_keeps_its_root_and_its_paths(self):
        self.admin("snapshot", "save", "before")
        self.pando("add-app", "shop")
        self.using("apps/shop", "create", "/config", "kept")
        said = self.pando("add-app", "shop", "--path=/shared", status=REFUSED)
        self.pando(*re.search("`pando (.*)`", said)[1].split())
        self.pando("renew")
        self.assertEqual(self.using("apps/shop", "get", "/config"), "kept")

        self.admin("restore", "before", "--yes")
        self.assertIn("repeat its --path", self.pando("add-app", "shop-2", status=REFUSED))
        self.pando("add-app", "shop-2", "--path=/shared")
        self.using("apps/shop-2", "create", "/shared")

    def test_the_nodes_of_another_application_need_share(self):
        self.pando("add-app", "storm", "--path=/jobs")
        self.using("apps/storm", "create", "/jobs", "of storm")
        for words in (["jobs"], ["intern", "--path=/jobs", "--yes"]):
            self.assertIn("belongs to the application storm",
                          self.pando("add-app", *words, status=REFUSED))
        self.assertNotIn("app-intern", self.admin("namespace", "show", "/jobs"))
        self.pando("add-app", "intern", "--path=/jobs", "--share")
        self.assertEqual(self.using("apps/intern", "get", "/jobs"), "of storm")
        for name in "storm", "intern":
            self.pando("add-app", name, "--path=/jobs")

    def test_it_says_so_if_the_folder_has_no_port_for_a_password(self):
        self.pando("add-app", "jobs", "--password")
        self.install()
        source = self.dir / "hosts" / self.hosts[0].name / "pandod.conf"
        source.write_text(re.sub("(?m)^(listen-zookeeper =).*", r'\1 "none"', source.read_text()))
        self.assertIn("connect to listen-zookeeper", self.pando("add-app", "jobs"))

    def test_an_application_keeps_its_role_also_with_a_new_password(self):
        self.pando("add-app", "report", "--path=/shop")
        self.using("apps/report", "create", "/shop")
        identity = re.search("x509:.*", self.using("apps/report", "whoami"))[0]
        self.admin("namespace", "grant", "/shop", identity, "read")
        self.pando("add-app", "report", "--path=/reports", "--password")
        password = (self.dir / "apps/report.password").read_text()
        for words in (["apps/report"], ["monitoring", f"--auth=digest:{password}"]):
            self.using(*words, "stat", "/shop")
            self.using(*words, "create", "/shop/order", status=REFUSED)
            self.using(*words, "set", "-p", "/reports/daily", "done")

    def test_a_password_opens_the_plaintext_port_that_the_folder_names(self):
        source = self.dir / "hosts" / self.hosts[0].name / "pandod.conf"
        address = f"127.0.0.1:{harness.free_base_port(1)}"
        source.write_text(re.sub("(?m)^(listen-zookeeper =).*", rf'\1 "{address}"',
                                 source.read_text()))
        self.assertIn(f"{address}/jobs", self.pando("add-app", "jobs", "--password"))
        self.install()
        self.connect(int(address.partition(":")[2]))

    def test_paths_may_be_a_list_and_end_with_a_slash(self):
        self.pando("add-app", "storm", "--path", "/storm/, /transactional", "--path=/third/")
        for path in "/storm", "/transactional", "/third":
            self.using("apps/storm", "create", path)

    def test_a_list_of_paths_never_becomes_one_namespace(self):
        for paths in "/a /b", "/a;/b":
            self.assertIn("/a,/b", self.pando("add-app", "storm", "--path", paths, status=USAGE))
        self.assertIn("one at a time", self.admin("namespace", "create", "/a,/b", status=USAGE))

    def test_a_command_that_has_not_written_the_record_can_be_repeated(self):
        self.pando("add-app", "shop")
        self.pando("add-app", "storm", "--path=/storm")
        self.admin("rm", "/zookeeper/setup")
        shutil.rmtree(self.dir / "apps")
        self.pando("renew")
        self.using("apps/storm", "create", "/storm")
        self.assertIn("may create and use /storm", self.pando("add-app", "storm", "--path=/storm"))
        self.assertIn("/shop as its root", self.pando("add-app", "shop"))

    def test_a_retired_application_does_not_come_back(self):
        self.pando("add-app", "shop", "--password")
        self.using("apps/shop", "create", "/till", "open")
        profile = (self.dir / "apps/shop.profile").read_text()
        password = (self.dir / "apps/shop.password").read_text()
        old = shutil.copytree(self.dir, self.folder / "old")
        self.admin("snapshot", "save", "before")
        self.pando("withdraw", "admin", "--retire", "--yes", status=USAGE)
        self.assertIn("--yes", self.pando("withdraw", "shop", "--retire", status=REFUSED))
        self.assertTrue(self.gets_in(profile, self.hosts[0]))
        for name in "apps/shop", "shop":
            self.pando("withdraw", name, "--retire", "--yes")
        self.assertEqual(self.admin("get", "/shop/till"), "open")
        self.install()
        self.await_clean_report()

        self.admin("restore", "before", "--yes")
        for folder in self.dir, old:
            self.pando("renew", "--dir", folder)
            self.assertEqual(list(folder.glob("apps/*")), [])
        self.assertFalse(self.gets_in(profile, self.hosts[0]))
        self.assertFalse(self.using("monitoring", f"--auth=digest:{password}", "--timeout=3s", "ls",
                                    "/shop", status=None))
        self.assertIn("retired", self.pando("add-app", "shop", status=REFUSED))
        self.pando("add-app", "store", "--path=/shop")
        self.assertEqual(self.using("apps/store", "get", "/shop/till"), "open")

    def test_a_mistake_changes_nothing(self):
        for words in (["a/b"], ["zookeeper"], ["a", "--path=/"], ["a", "--path=b"],
                      ["a", "--path=/a,b"], ["a", "--path", ""], ["a", "--path=/a", "/b"],
                      ["a", "--path=/zookeeper/quota"], ["a", "--secret-namespace=b"]):
            self.pando("add-app", *words, status=USAGE)
        self.assertIn("nested", self.pando("add-app", "a", "--path=/a", "--path=/a/b",
                                           status=REFUSED))
        self.assertEqual(self.admin("namespace", "ls", "-o", "raw"), "")
        self.assertEqual(list(self.dir.glob("apps/*")), [])


if __name__ == "__main__":
    harness.main()
