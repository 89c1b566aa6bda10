"""Both mechanisms with ZooKeeper's Java client and kazoo, and the names that ZooKeeper gives."""

import logging
import os
import shutil
import subprocess
from unittest import mock

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import CREATOR_ALL_ACL

import harness
from harness import servers
from harness.kdc import REALM, Kdc

CLASSES = harness.ROOT / "build" / "kerberos" / "classes"
JAVA = ["java", "-Xmx128m", "-Xshare:auto", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
        "-Dfile.encoding=UTF-8", "-Dzookeeper.sasl.client.canonicalize.hostname=false",
        "-Dzookeeper.fips-mode=false"]
DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule required"
SERVICE = "zookeeper/localhost"


def setUpModule():
    logging.disable(logging.CRITICAL)
    subprocess.run(["javac", "-cp", f"{servers.zookeeper_jars()}/*", "-d", CLASSES,
                    harness.ROOT / "tests" / "kerberos" / "Visit.java"], check=True)


def kerberos_module(keytab, principal):
    return ("com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true "
            f'keyTab="{keytab}" principal="{principal}@{REALM}";')


class Clients(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.kdc = Kdc(self.folder / "kdc")
        self.addCleanup(self.kdc.close)
        self.enterContext(mock.patch.dict(os.environ, self.kdc.variables))
        self.keytab = self.kdc.keytab(SERVICE)
        self.jaas = self.folder / "server.conf"
        self.jaas.write_text(f"Server {{ {kerberos_module(self.keytab, SERVICE)}\n"
                             f'{DIGEST} user_ann="a\\"b" user_zoe="pässword"; }};')

    def start(self, *flags):
        self.pandod = self.server(*flags).start()
        return self.pandod.ports[3]

    def java(self, module, *words):
        config = self.folder / "client.conf"
        config.write_text(module)
        return self.popen([*JAVA, self.kdc.java_flag, f"-Djava.security.auth.login.config={config}",
                           "-cp", f"{servers.zookeeper_jars()}/*:{CLASSES}", *words],
                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)

    def visitor(self, port, module, connections=1):
        return self.java(f"Client {{ {module} }};", "Visit", f"localhost:{port}", connections)

    def visit(self, port, module):
        return self.visitor(port, module).communicate(timeout=120)[0].strip()

    def principal(self, name):
        return kerberos_module(self.kdc.keytab(name), name)

    def kazoo(self, port, **sasl_options):
        client = KazooClient(f"localhost:{port}", sasl_options=sasl_options)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        client.start(60)
        return client

    def kinit(self, name):
        os.environ["KRB5CCNAME"] = f"FILE:{self.folder}/tickets"
        subprocess.run(["kinit", "-k", "-t", self.kdc.keytab(name), name], check=True)

    def test_java_gets_the_names_that_zookeeper_gives(self):
        kafka = self.principal("kafka/broker1")
        for strip, name in (([], f"kafka/broker1@{REALM}"), (["Host"], f"kafka@{REALM}"),
                            (["Realm"], "kafka/broker1"), (["Host", "Realm"], "kafka")):
            with self.subTest(name):
                port = self.start(f"--sasl-users={self.jaas}",
                                  "--sasl-strip=" + ",".join(strip).lower())
                self.assertEqual(self.visit(port, kafka), f"sasl:{name}", self.pandod.log())
                self.pandod.stop()
                zookeeper = self.java(
                    self.jaas.read_text(), "-Dzookeeper.admin.enableServer=false",
                    "-Dzookeeper.authProvider.1="
                    "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                    *(f"-Dzookeeper.kerberos.remove{part}FromPrincipal=true" for part in strip),
                    "org.apache.zookeeper.server.ZooKeeperServerMain", self.zoo_cfg(port))
                harness.wait_until(
                    lambda port=port: "Mode" in servers.four_letters(f"127.0.0.1:{port}", "srvr"),
                    "ZooKeeper")
                self.assertEqual(self.visit(port, kafka), f"sasl:{name}")
                zookeeper.kill()

    def zoo_cfg(self, port):
        path = self.folder / "zoo.cfg"
        path.write_text(f"dataDir={self.folder}/zookeeper-{port}\n"
                        f"clientPortAddress=127.0.0.1\nclientPort={port}\n")
        return path

    def test_java_with_passwords(self):
        port = self.start(f"--sasl-users={self.jaas}")
        for login, result in (('username="ann" password="a\\"b"', "sasl:ann"),
                              ('username="zoe" password="pässword"', "sasl:zoe"),
                              ('username="ann" password="ab"', "AUTHFAILED")):
            self.assertEqual(self.visit(port, f"{DIGEST} {login};"), result, self.pandod.log())

    def test_java_is_told_of_a_mechanism_that_is_not_set_up(self):
        ann = f'{DIGEST} username="ann" password="a";'
        (self.folder / "users").write_text("ann:a\n")
        for flags, module in (([], ann), ([f"--sasl-keytab={self.keytab}"], ann),
                              ([f"--sasl-users={self.folder}/users"], self.principal("bob"))):
            self.assertEqual(self.visit(self.start(*flags), module), "AUTHFAILED")
            self.pandod.stop()

    def test_java_keeps_its_session_where_authentication_is_required(self):
        port = self.start(f"--sasl-users={self.jaas}", "--require-auth=sasl")
        for module, name in ((self.principal("bob"), f"sasl:bob@{REALM}\n"),
                             (f'{DIGEST} username="ann" password="a\\"b";', "sasl:ann\n")):
            visitor = self.visitor(port, module, connections=2)
            self.assertEqual(visitor.stdout.readline(), name, self.pandod.log())
            self.pandod.kill()
            self.pandod.start()
            self.assertEqual(visitor.communicate(timeout=120)[0], name, self.pandod.log())

    def test_kazoo(self):
        port = self.start(f"--sasl-users={self.jaas}", "--require-auth=sasl", "--sasl-strip=realm",
                          "--sasl-super-users=root/admin")
        self.kinit("bob")
        bob = self.kazoo(port, mechanism="GSSAPI")
        ann = self.kazoo(port, mechanism="DIGEST-MD5", username="ann", password='a"b')
        zoe = self.kazoo(port, mechanism="DIGEST-MD5", username="zoe", password="pässword")
        for name, client in (("bob", bob), ("ann", ann), ("zoe", zoe)):
            client.create(f"/{name}", b"own", acl=CREATOR_ALL_ACL)
            self.assertEqual(tuple(client.get_acls(f"/{name}")[0][0].id), ("sasl", name))
        self.assertRaises(NoAuthError, bob.get, "/ann")
        self.kinit("root/admin")
        self.assertEqual(self.kazoo(port, mechanism="GSSAPI").get("/ann")[0], b"own")

    def test_new_key_counts_as_soon_as_the_keytab_has_it(self):
        mounted = self.folder / "mounted.keytab"
        shutil.copy(self.keytab, mounted)
        port = self.start(f"--sasl-keytab={mounted}")
        bob = self.principal("bob")
        self.kdc.keytab(SERVICE)
        self.assertEqual(self.visit(port, bob), "AUTHFAILED")
        self.assertIn("kvno", self.pandod.log())
        shutil.copy(self.keytab, mounted)
        self.assertEqual(self.visit(port, bob), f"sasl:bob@{REALM}")

    def test_principal_must_be_in_the_keytab(self):
        status, output = self.server(f"--sasl-users={self.jaas}",
                                     "--sasl-principal=zookeeper/other").run_to_end()
        self.assertEqual(status, 1)
        self.assertIn(f"no key for the principal 'zookeeper/other', only for '{SERVICE}@{REALM}'",
                      output)


if __name__ == "__main__":
    harness.main()
