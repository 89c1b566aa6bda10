"""SASL's DIGEST-MD5, its users over gRPC, and --require-auth. tests/kerberos has GSSAPI."""

import json
import signal

import harness
from harness import zookeeper_client as zk
from harness.zookeeper_client import log_in

GET_ACL = 6
AUTH_FAILED, SASL_REQUIRED = -115, -124
CREATOR = [(31, "auth", "")]
JAAS = """Client { org.apache.zookeeper.server.auth.DigestLoginModule required user_eve="e"; };
Server {
    org.apache.zookeeper.server.auth.DigestLoginModule required
    user_ann="ann-secret"  // a comment
    user_bob="bob-secret"
    user_root="root-secret";
};
"""


class SaslCase(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.users = self.folder / "jaas.conf"
        self.users.write_text(JAAS)

    def start(self, *flags):
        self.pandod = self.server(f"--sasl-users={self.users}", *flags).start()
        return self.pandod

    def client(self, user=None, password=None, server=None):
        client = zk.Client(server or self.pandod)
        self.addCleanup(client.close)
        client.connect()
        if user:
            log_in(client, user, password or f"{user}-secret")
        return client

    def assert_fails(self, code, act, *words):
        with self.assertRaises(zk.Failed) as failure:
            act(*words)
        self.assertEqual(failure.exception.code, code)

    def wait_for_log(self, text, times=1):
        harness.wait_until(lambda: self.pandod.log(last=0).count(text) >= times, text)


@harness.smoke
class Users(SaslCase):
    def test_own_their_nodes_on_every_server_and_after_a_restart(self):
        ensemble = harness.Ensemble(self.folder, f"--sasl-users={self.users}",
                                    "--sasl-super-users=root")
        self.addCleanup(ensemble.close)
        first, self.pandod, _ = ensemble.start().servers.values()
        ann = self.client("ann", server=first)
        self.assertIn("sasl:ann", ann.who_am_i())
        ann.create("/ann", b"hers", acl=CREATOR)

        self.pandod.kill()
        self.pandod.start()
        again = self.client("ann")
        again.call(zk.SYNC, zk.text("/"))
        self.assertEqual(again.get("/ann")[0], b"hers")
        self.assertIn(zk.text("sasl") + zk.text("ann"), again.call(GET_ACL, zk.text("/ann")))
        self.assertEqual(self.client("root").get("/ann")[0], b"hers")
        for other in (self.client("bob"), self.client()):
            self.assert_fails(zk.NO_AUTH, other.get, "/ann")

    def test_a_failure_is_answered_and_logged_without_secrets(self):
        self.start("--log-level=debug", "--audit-log=-")
        self.assert_fails(AUTH_FAILED, self.client, "ann", "bob-secret")
        self.wait_for_log("the password of 'ann' is wrong")
        self.assert_fails(AUTH_FAILED, self.client, "eve", "e")
        refused = self.pandod.pando("whoami", "--auth=sasl:ann:bob-secret", check=False)
        self.assertIn("the user or the password is wrong", refused.stderr)
        self.assertNotIn("-secret", self.pandod.log(last=0) + refused.stderr)

    def test_are_the_same_over_grpc(self):
        pando = self.start("--sasl-super-users=root").pando
        ann, bob, root = (f"--auth=sasl:{user}:{user}-secret" for user in ("ann", "bob", "root"))
        self.client("ann").create("/ann", b"hers", acl=CREATOR)
        self.assertIn("sasl:ann", pando("whoami", ann).stdout)
        self.assertIn("sasl:ann:cdrwa", pando("acl", "get", "/ann", ann).stdout)
        self.assertNotEqual(pando("get", "/ann", bob, check=False).returncode, 0)

        pando("acl", "set", "/ann", "sasl:bob:r", "sasl:kafka/a@EXAMPLE.COM:cdrwa", root)
        self.assertEqual(self.client("bob").get("/ann")[0], b"hers")
        backup = ("snapshot", "save", self.folder / "backup")
        self.assertIn("administrator", pando(*backup, ann, check=False).stderr)
        pando(*backup, root)

    def test_follow_a_kubernetes_secret_and_outlast_a_bad_file(self):
        mount = self.folder / "secret"
        mount.mkdir()
        self.users = mount / "users"
        self.users.symlink_to("..data/users")

        def publish(version, text):
            (mount / version).mkdir()
            (mount / version / "users").write_text(text)
            (mount / "..new").symlink_to(version)
            (mount / "..new").replace(mount / "..data")

        publish("..1", "ann:ann-secret\n")
        self.start()
        ann = self.client("ann")
        publish("..2", JAAS.replace("user_ann", "user_cy"))
        self.wait_for_log("SASL users in use", times=2)
        self.assert_fails(AUTH_FAILED, self.client, "ann")
        self.assertIn("sasl:ann", ann.who_am_i())

        publish("..3", JAAS.replace('bob-secret"', "bob-secret"))
        self.pandod.process.send_signal(signal.SIGHUP)
        self.wait_for_log("line 5: a quote is not closed")
        self.assertIn("sasl:bob", self.client("bob").who_am_i())
        self.assertNotIn("-secret", self.pandod.log(last=0))

    def test_can_come_from_a_pipe_as_windows_saves_them(self):
        (self.folder / "saved").write_bytes(JAAS.replace("\n", "\r\n").encode("utf-8-sig"))
        pipe = self.popen(["cat", self.folder / "saved"], stdout=-1).stdout
        self.pandod = self.server("--sasl-users=-").start(stdin=pipe)
        self.pandod.process.send_signal(signal.SIGHUP)
        self.wait_for_log("SIGHUP")
        self.assertIn("sasl:ann", self.client("ann").who_am_i())
        self.assertEqual(self.pandod.stop(), 0)
        self.assertNotIn("ERROR", self.pandod.log())


class RequireAuth(SaslCase):
    def test_closes_both_ports_to_others(self):
        pando = self.start("--require-auth=sasl").pando
        self.assertIn("zookeeper", self.client("ann").children("/"))
        self.assert_fails(SASL_REQUIRED, self.client().children, "/")
        self.assert_fails(SASL_REQUIRED, self.client, "ann", "wrong")

        pando("ls", "/", "--auth=sasl:ann:ann-secret")
        for command in (["ls", "/"], ["create", "/a"], ["watch", "/"], ["lock", "/l", "true"],
                        ["snapshot", "save", self.folder / "backup"],
                        ["ls", "/", "--auth=digest:ann:ann-secret"]):
            with self.subTest(command):
                self.assertIn("requires authentication by sasl",
                              pando(*command, check=False).stderr)

    def test_admits_the_superuser_and_named_administrators_over_grpc(self):
        pando = self.start("--require-auth=sasl",
                           "--super-digest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=").pando
        status = pando("status", "-o", "json", "--auth=digest:super:test").stdout
        self.assertEqual(json.loads(status)["leader_id"], 1)
        self.assertNotEqual(pando("ls", "/", check=False).returncode, 0)
        self.pandod.stop()
        self.start("--require-auth=sasl", "--admin-identity=ip:127.0.0.1").pando("ls", "/")


class Start(SaslCase):
    def test_names_what_is_missing(self):
        krb5 = self.folder / "krb5.conf"
        krb5.write_text("[libdefaults]\n default_realm = PANDO.TEST\n")
        (self.folder / "empty.conf").touch()
        users, keytab = f"--sasl-users={self.users}", f"--sasl-keytab={self.users}"
        for flags, variables, cause in (
                ([users + ".gone"], {}, "jaas.conf.gone"),
                ([users, "--sasl-section=Zk"], {}, "no section 'Zk', only 'Client, Server'"),
                ([users], {"SASL_PATH": str(self.folder)}, "package libsasl2-modules,"),
                ([keytab], {"SASL_PATH": str(self.folder)}, "libsasl2-modules-gssapi-mit"),
                ([keytab + ".gone"], {}, "jaas.conf.gone' cannot be read: No such file"),
                ([keytab], {}, "is not a keytab"),
                ([keytab], {"KRB5_CONFIG": str(self.folder / "empty.conf")}, "default_realm")):
            with self.subTest(cause):
                env = {**harness.clean_environment(), "KRB5_CONFIG": str(krb5), **variables}
                status, output = self.server(*flags).run_to_end(env=env)
                self.assertEqual(status, 1, output)
                self.assertIn(cause, output)
                self.assertFalse((self.folder / "data").exists())


if __name__ == "__main__":
    harness.main()
