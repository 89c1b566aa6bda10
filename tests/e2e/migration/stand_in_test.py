"""The scripts of the images that stand in for ZooKeeper's, outside an image. With real ZooKeepers,
tests/deploy/stand_in_image.py tests the images themselves."""

import contextlib
import os
import shutil
import subprocess

import from_zookeeper_test
import harness
from harness import servers
from harness import zookeeper_client as zk
from harness.certs import Certs

SCRIPTS = harness.ROOT / "deploy/image"
ANONYMOUS = {"ALLOW_ANONYMOUS_LOGIN": "yes"}
USERS = {"ZOO_ENABLE_AUTH": "yes", "ZOO_SERVER_USERS": "ann,bob", "ZOO_SERVER_PASSWORDS": "a#1;b}2",
         "ZOO_CLIENT_USER": "bob", "ZOO_CLIENT_PASSWORD": "b}2"}
CONFLUENT = {"ZOOKEEPER_SERVER_ID": "1", "ZOOKEEPER_SERVERS": "a:2888:3888;b:2888:3888"}
SERVICE_LINKS = {"ZOOKEEPER_SERVICE_HOST": "10.0.0.7", "ZK_CS_SERVICE_PORT_CLIENT": "2181",
                 "ZOOKEEPER_PORT": "tcp://10.0.0.7:2181", "ZOO_PORT_2181_TCP_PROTO": "tcp",
                 "ZK_NAME": "/app/zk", "ZK_ENV_ZOO_MY_ID": "1"}


class Container(harness.Server):
    """Has the folders and variables of one container, whose server is that of Bitnami's image."""

    def __init__(self, folder, variables):
        super().__init__(folder)
        self.address = f"127.0.0.1:{self.ports[3]}"
        self.conf, self.zoo_data = folder / "conf", folder / "zookeeper/data"
        self.conf.mkdir(parents=True)
        self.variables = {
            # Bash believes EUID, so the scripts do not look for the image's user if root runs them.
            "EUID": "1001", "PATH": f"{harness.BIN}:{os.environ['PATH']}",
            "ZOOCFGDIR": self.conf, "BITNAMI_VOLUME_DIR": folder,
            "PANDO_LISTEN_CLIENT": self.endpoint, "PANDO_LISTEN_HTTP": f"127.0.0.1:{self.ports[2]}",
            **variables}

    def environment(self):
        return harness.clean_environment() | {k: str(v) for k, v in self.variables.items()}

    def command(self):
        return [SCRIPTS / "bitnami/entrypoint.sh", SCRIPTS / "bitnami/run.sh"]

    def run(self, script, *words):
        return subprocess.run([SCRIPTS / script, *words], capture_output=True, text=True,
                              env=self.environment(), timeout=harness.DEADLINE_S, check=False)

    def ls(self, path):
        return self.run("zkCli.sh", "-server", self.address, "ls", path)

    def launch(self):
        self.variables = {
            "ZOO_PORT_NUMBER": self.ports[3], "ZOO_CFG_clientPortAddress": "127.0.0.1",
            "ZOO_ENABLE_ADMIN_SERVER": "no", "ZOO_4LW_COMMANDS_WHITELIST": "srvr, mntr, ruok",
            "PANDO_LISTEN_PEER": f"127.0.0.1:{self.ports[1]}", **self.variables}
        self.spawn(env=self.environment())

    def serve(self):
        if self.process is None:
            self.launch()

        def is_ready():
            assert self.process.poll() is None, self.log()
            status = servers.four_letters(self.address, "srvr")
            return ("Mode:" in status and "Takeover:" not in status and
                    not (self.zoo_data / "initial-acl-pending").exists())

        harness.wait_until(is_ready, "serving")
        return self


class Case(from_zookeeper_test.Case):
    def container(self, variables):
        container = Container(self.folder / str(len(list(self.folder.iterdir()))), variables)
        self.addCleanup(container.close)
        return container

    def client(self, container, **options):
        client = self.enterContext(contextlib.closing(zk.Client(container, **options)))
        client.connect()
        return client

    def assert_succeeds(self, done, output=""):
        self.assertEqual((done.returncode, done.stdout), (0, output), done.stderr)

    def assert_fails(self, done, *names):
        self.assertNotEqual(done.returncode, 0)
        for name in names:
            self.assertIn(name, done.stderr)


@harness.smoke
class Official(Case):
    def enter(self, variables):
        container = self.container(variables)
        container.variables |= dict.fromkeys(("ZOO_CONF_DIR", "ZOO_DATA_DIR", "ZOO_DATA_LOG_DIR"),
                                             container.conf)
        return container.run("zookeeper-entrypoint", "echo", "started")

    def test_variables_of_other_images_stop_it_by_name(self):
        for variables in CONFLUENT, USERS, ANONYMOUS, {"ZK_REPLICAS": "3"}, {"SERVER_COUNT": "3"}:
            with self.subTest(variables):
                self.assert_fails(self.enter(variables), *variables)

    def test_its_own_variables_and_those_without_an_effect_pass(self):
        self.assert_succeeds(self.enter({
            "ZOO_MY_ID": "2", "ZOO_INIT_LIMIT": "5", "ZOO_AUTOPURGE_PURGEINTERVAL": "1",
            "ZOO_LOG4J_PROP": "INFO,CONSOLE", "ZOOKEEPER_SERVERS": "", "ZK_REPLICAS": "3",
            "PANDO_ACCEPT_DIFFERENCES": "skipACL, ZK_REPLICAS", **SERVICE_LINKS}), "started\n")


class BitnamiSettings(Case):
    def settings(self, variables, zoo_cfg=None):
        container = self.container(ANONYMOUS | variables)
        if zoo_cfg:
            (container.conf / "zoo.cfg").write_text(f"dataDir={container.zoo_data}\n{zoo_cfg}")
        self.assert_succeeds(container.run("bitnami/setup.sh"))
        text = from_zookeeper_test.pando("config", "from-zookeeper", container.conf / "zoo.cfg")
        pairs = (line.split(" = ") for line in text.stdout.splitlines() if line[:1].isalpha())
        return {name: value.strip('"') for name, value in pairs}

    def assert_gives(self, variables, expected, **more):
        settings = self.settings(variables, **more)
        self.assertEqual({name: settings.get(name) for name in expected}, expected)

    def test_the_defaults(self):
        self.assert_gives(SERVICE_LINKS, {
            "id": "1", "listen-zookeeper": "0.0.0.0:2181", "listen-zookeeper-admin": "0.0.0.0:8080",
            "zookeeper-words": "isro,mntr,srvr", "zookeeper-min-session-timeout": "4s",
            "zookeeper-max-session-timeout": "40s", "initial-cluster": None, "sasl-users": None})

    def test_the_variables_of_the_chart(self):
        self.assert_gives({
            "ZOO_SERVER_ID": "5", "ZOO_SERVERS": "a:1:2::4 b:1:2::5 c:1:2:observer::7 ",
            "ZOO_DATA_LOG_DIR": "", "ZOO_PORT_NUMBER": "2182", "ZOO_TICK_TIME": "3000",
            "ZOO_INIT_LIMIT": "10", "ZOO_HEAP_SIZE": "1024", "ZOO_MAX_CLIENT_CNXNS": "7",
            "ZOO_LISTEN_ALLIPS_ENABLED": "yes", "ZOO_ENABLE_AUTH": "no",
            "ZOO_ENABLE_PROMETHEUS_METRICS": "yes", "ZOO_PROMETHEUS_METRICS_PORT_NUMBER": "9141",
            "ZOO_RECONFIG_ENABLED": "TRUE", "ZOO_CFG_admin_serverPort": "8081",
        }, {
            "id": "5", "initial-cluster": "4=a:1,5=b:1", "listen-peer": "0.0.0.0:1",
            "listen-zookeeper": "0.0.0.0:2182", "zookeeper-min-session-timeout": "6s",
            "max-connections-per-address": "7", "listen-http": "0.0.0.0:9141",
            "zookeeper-enable": "reconfig", "listen-zookeeper-admin": "0.0.0.0:8081"})

    def test_servers_without_ids_are_counted_and_a_single_one_is_standalone(self):
        listing = self.folder / "servers"
        listing.write_text("a:1:2,b:1:2;c:1:2\n")
        self.assert_gives({"ZOO_SERVERS_FILE": listing}, {"initial-cluster": "1=a:1,2=b:1,3=c:1"})
        self.assert_gives({"ZOO_SERVERS": "a:1:2::1 "}, {"initial-cluster": None})

    def test_a_mounted_file_takes_the_place_of_the_variables(self):
        self.assert_gives({"ZOO_PORT_NUMBER": "2182"}, {"listen-zookeeper": "0.0.0.0:2183"},
                          zoo_cfg="clientPort=2183\n")

    def test_what_cannot_be_kept_stops_every_start_by_name(self):
        ensemble = ANONYMOUS | {"ZOO_SERVERS": "a:1:2,b:1:2"}
        for name, value in (
                ("ZOO_ENABLE_QUORUM_AUTH", "yes"), ("ZOO_CFG_skipACL", "yes"),
                ("ZOO_4LW_COMMANDS_WHITELIST", "ruok,hash"), ("ZOO_TICK_TIME", "2s"),
                ("ZOO_TLS_CLIENT_ENABLE", "true"), ("ZOO_SERVERS", "server.1=a:1:2;2181"),
                ("ZOO_SERVERS", "a:1:2::1,b:1:2"), ("ZOO_SERVER_ID", "zk-0"),
                ("ZOO_SERVER_USERS", "ann"), ("ZOO_SERVER_PASSWORDS_FILE", "/missing"),
                ("ALLOW_ANONYMOUS_LOGIN", "no"), ("ZOO_MY_ID", "2"), ("ZOO_CFG_EXTRA", "a=b"),
                ("ZOO_ENABLE_AUTH", "yes"), *CONFLUENT.items()):
            with self.subTest(f"{name}={value}"):
                container = self.container(ensemble | {name: value})
                self.assert_fails(container.run("bitnami/setup.sh"), name)
                self.assertFalse((container.conf / "zoo.cfg").exists())

    def test_a_difference_can_be_accepted(self):
        self.assert_gives({"ZOO_SERVERS": "a:1:2,b:1:2", "ZOO_ENABLE_QUORUM_AUTH": "yes",
                           "PANDO_ACCEPT_DIFFERENCES": "quorum.auth.enableSasl"},
                          {"initial-cluster": "1=a:1,2=b:1"})


class BitnamiServers(Case):
    def test_the_probes_follow_the_server(self):
        container = self.container(ANONYMOUS | {"ZOO_LOG_LEVEL": "ERROR"}).serve()
        client = self.client(container)
        for path in "/b", "/a b", "/b/é":
            client.create(path)
        self.assert_succeeds(container.run("bitnami/healthcheck.sh"))
        self.assert_succeeds(container.run("zkServer.sh", "status"), "Mode: standalone\n")
        self.assert_succeeds(container.ls("/"), "[a b, b, zookeeper]\n")
        self.assert_succeeds(container.ls("/a b"), "[]\n")
        self.assert_succeeds(container.run(
            "zkCli.sh", "-server", f"127.0.0.1:{harness.hold_port()},{container.address}/b", "ls",
            "/"), "[é]\n")
        self.assert_fails(container.ls("/missing"), "NoNode")
        self.assert_fails(container.run("zkCli.sh", "delete", "/b"), "has only")
        self.assertIn("zk_global_sessions\t1\n", servers.four_letters(container.address, "mntr"))
        self.assertEqual(container.stop(), 0)
        self.assertNotIn("INFO", container.log())
        self.assert_fails(container.run("bitnami/healthcheck.sh"), "does not answer")
        self.assert_fails(container.ls("/"), "no server")

    def test_a_new_ensemble_belongs_to_its_users(self):
        members = [self.container(USERS) for _ in range(3)]
        listing = ",".join(f"127.0.0.1:{one.ports[1]}:{harness.hold_port()}" for one in members)
        for server_id, one in enumerate(members, 1):
            one.variables |= {"ZOO_SERVER_ID": server_id, "ZOO_SERVERS": listing,
                              "PANDO_LISTEN_ZOOKEEPER": one.address}
            one.launch()
            # The chart may start each pod only when the one before it is ready.
            harness.wait_until(lambda one=one: one.run("bitnami/healthcheck.sh").returncode == 0,
                               "the probe")
        container = members[0].serve()
        client = self.client(container)
        for path in "/new", "/zookeeper/quota/new":
            with self.assertRaises(zk.Failed) as refusal:
                client.create(path)
            self.assertEqual(refusal.exception.code, zk.NO_AUTH)
        jaas = container.conf / "zoo_jaas.conf"
        jaas.write_text('// Client { username="a"; };\n/*\nClient { username="b"; }; */\n' +
                        jaas.read_text())
        self.assert_succeeds(container.ls("/"), "[zookeeper]\n")
        jaas.write_text(jaas.read_text().replace('password="b}2"', 'password="wrong"'))
        self.assert_fails(container.ls("/"), "AuthFailed")

    def test_a_single_server_grows_when_the_chart_gets_more_replicas(self):
        first, *others = members = [self.container(ANONYMOUS) for _ in range(3)]
        listing = [f"127.0.0.1:{one.ports[1]}:{harness.hold_port()}" for one in members]
        first.variables["ZOO_SERVERS"] = listing[0]
        self.client(first.serve()).create("/kept")
        for server_id, one in enumerate(members, 1):
            one.variables |= {"ZOO_SERVER_ID": server_id, "ZOO_SERVERS": " ".join(listing),
                              "PANDO_LISTEN_ZOOKEEPER": one.address}
        for one in others:
            one.launch()
        first.stop()
        (first.conf / "zoo.cfg").unlink()
        for one in members:
            one.serve()
        first.stop()
        harness.wait_until(lambda: others[0].ls("/").stdout == "[kept, zookeeper]\n",
                           "the others to serve alone")

    def test_the_acl_is_set_although_sasl_is_required(self):
        container = self.container(
            USERS | {"JVMFLAGS": "-Dzookeeper.sessionRequireClientSASLAuth=true"}).serve()
        self.assert_succeeds(container.ls("/zookeeper"), "[config, quota]\n")
        (container.conf / "java.env").unlink()
        self.assert_fails(container.ls("/"), "SessionClosedRequireAuth")

    def test_a_server_whose_users_cannot_get_their_nodes_stops(self):
        container = self.container(USERS)
        (container.conf / "zoo.cfg").write_text(
            f"dataDir={container.zoo_data}\nclientPort={container.ports[3]}\n"
            "clientPortAddress=127.0.0.1\nadmin.enableServer=false\n")
        with self.assertRaisesRegex(AssertionError, "ZOO_ENABLE_AUTH is on"):
            container.serve()

    def test_moved_data_keeps_its_acls(self):
        self.unpack("3.8.4")
        container = self.container(USERS)
        shutil.copytree(self.files, container.zoo_data / "version-2")
        client = self.client(container.serve())
        self.assertIn("quota", client.children("/zookeeper"))

    def test_tls_with_the_stores_that_the_chart_makes(self):
        certs = Certs(self.folder / "certs", "127.0.0.1")
        keys, trusted, port = self.folder / "keys.jks", self.folder / "ca.jks", harness.hold_port()
        container = self.container(ANONYMOUS | {
            "ZOO_TLS_CLIENT_ENABLE": "true", "ZOO_TLS_PORT_NUMBER": port,
            "ZOO_CFG_secureClientPortAddress": "127.0.0.1",
            "ZOO_TLS_CLIENT_KEYSTORE_FILE": keys, "ZOO_TLS_CLIENT_KEYSTORE_PASSWORD": "first",
            "ZOO_TLS_CLIENT_TRUSTSTORE_FILE": trusted, "ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD": "2nd"})
        self.assert_succeeds(container.run(
            "bitnami/keytool", "-importkeystore", "-srckeystore", certs.pkcs12("server", "first"),
            "-srcstoretype", "PKCS12", "-srcstorepass", "first", "-deststorepass", "first",
            "-destkeystore", keys))
        self.assert_succeeds(container.run(
            "bitnami/keytool", "-import", "-file", certs.path("ca.crt"), "-keystore", trusted,
            "-storepass", "2nd", "-noprompt"))
        self.assert_fails(container.run("bitnami/keytool", "-genkeypair"), "-genkeypair")
        self.assert_succeeds(container.serve().run("bitnami/healthcheck.sh"))
        client = self.client(container, tls=certs.https("client"), port=port)
        self.assertIn("x509:CN=client,", client.who_am_i()[-1])


if __name__ == "__main__":
    harness.main()
