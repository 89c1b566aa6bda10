"""A withdrawn certificate or password stays out of every server, whatever happens to its data."""

import hashlib
import shutil
import ssl
import time

import harness
from harness import api
from harness import zookeeper_client as zk
from harness.trust_case import CLUSTER, SUPER, TrustCase

NODE = "/zookeeper/withdrawn"
WITHDRAW = "ClusterService/Withdraw"


def certificate(subject, **more):
    return {"identity": {"scheme": "x509", "id": subject}, **more}


def password(user, **more):
    return {"identity": api.digest_identity(user), **more}


SHOP = certificate("CN=shop")


class WithdrawalCase(TrustCase):
    def withdraw(self, *withdrawals, at=0):
        def done():
            outcome = self.caller(self.servers[at]).call(WITHDRAW, withdrawals=list(withdrawals))
            self.assertIn(outcome.reason, ("OK", "NO_LEADER"), outcome)
            return outcome.reason == "OK"

        harness.wait_until(done, "a leader")

    def wait_until_known(self, count):
        harness.wait_until(lambda: all(len(self.describe(server).get("withdrawals", ())) == count
                                       for server in self.servers), "the withdrawals everywhere")

    def assert_out(self, *servers):
        for server in servers:
            done = server.pando("ls", "/", *self.certs.client_flags("shop"), check=False)
            self.assertIn('the certificate of "CN=shop" was withdrawn', done.stderr)
            self.assertEqual(self.alerts(server, "shop"), {"CERTIFICATE_REVOKED"})
            self.assertEqual(self.alerts(server, "mail"), {None})

    def wait_for_node(self):
        harness.wait_until(lambda: "CN=shop" in self.pando("get", NODE, check=False).stdout, NODE)

    def wipe(self, *servers):
        for server in servers:
            server.kill()
            shutil.rmtree(server.data_dir)
        self.spawn(*servers)


class Connections(WithdrawalCase):
    @harness.smoke
    def test_a_certificate_ends_on_all_ports_and_a_later_one_works(self):
        self.found()
        self.certs.sign_between("renewed", "/CN=shop", -1, 700)
        leaked, renewed = ([(self.watch(server, name), self.zookeeper(server, name))
                            for server in self.servers] for name in ("shop", "renewed"))
        self.withdraw(certificate("CN=shop", issued_until_s=int(time.time()) - 5 * 86_400))
        self.pando("create", "/news", "secret")
        for watch, client in leaked:
            self.assertNotIn("/news", str(watch.finish()))
            self.assertIsNone(client.read())
        self.assert_out(*self.servers)
        for watch, client in renewed:
            self.assertIn("/news", str(watch.read_until("events")))
            self.assertIn("x509:CN=shop", client.who_am_i())
        self.findings({"withdrawal-not-installed": [1, 2, 3]})

    def test_a_password_ends_unless_it_comes_with_an_excepted_certificate(self):
        audit = self.folder / "audit"
        self.found(f"--audit-log={audit}")
        server = self.servers[1]
        watch = self.watch(server, "mail", SUPER)
        leaked, own = self.zookeeper(server, "mail"), self.zookeeper(server, "server-3")
        for client in (leaked, own):
            client.add_auth("digest", SUPER)
        excepted = ["CN=admin", f"CN=server-*,O=Pando {CLUSTER}"]
        self.withdraw(password(SUPER, unless_subjects=excepted), password("ann:old"))
        self.assertIn("the password of 'super' was withdrawn", watch.finish().message)
        self.assertIsNone(leaked.read())
        self.assertIn("digest:super", own.who_am_i())
        for name, user in (("mail", SUPER), ("admin", "ann:old")):
            self.assertEqual(self.caller(server, name, user).call("TreeService/Sync").reason,
                             "UNAUTHENTICATED")
            self.assertRaises(zk.Failed, self.zookeeper(server, name).add_auth, "digest", user)
        self.caller(server, "mail", "ann:new").ask("TreeService/Sync")
        self.assertIn(WITHDRAW, audit.read_text())
        self.assertNotIn(api.digest_identity("ann:old")["id"], audit.read_text())

    def test_even_the_leader_is_cut_off_in_both_directions(self):
        self.found()
        self.pando("leader", "transfer", 3)
        self.servers[0].pando("create", "/followed", *self.admin)
        self.withdraw(certificate(f"CN=server-3,O=Pando {CLUSTER}"))
        first, second, third = self.servers
        links = ((first, 3), (second, 3), (third, 1), (third, 2))
        harness.wait_until(lambda: not any(server.metrics()[f'pando_peer_connected{{peer="{to}"}}']
                                           for server, to in links), "the end of the channels")
        self.withdraw(SHOP)
        report = self.findings({"withdrawal-missing": [3], "withdrawal-not-installed": [1, 2, 3]})
        self.assertIn("'CN=shop'", report.text("withdrawal-missing"))


class Requests(WithdrawalCase):
    def test_bad_requests_withdraw_nothing(self):
        self.found()
        own_ca = hashlib.sha256(ssl.PEM_cert_to_DER_cert(self.pem("ca"))).hexdigest()
        for says, bad in (("caller's own", certificate("CN=admin")),
                          ("caller's own", certificate(f"ca-sha256={own_ca}")),
                          ("caller's own", password(SUPER)),
                          ("x509 and digest", {"identity": {"scheme": "ip", "id": "127.0.0.1"}}),
                          ("USER:HASH", {"identity": {"scheme": "digest", "id": "ann:plain"}}),
                          ("a subject like", certificate("shop")),
                          ("seconds", certificate("CN=a", issued_until_s=int(time.time() * 1000))),
                          ("more than 262144 bytes", certificate("CN=" + "x" * 262_144))):
            outcome = self.caller(self.servers[0]).call(WITHDRAW, withdrawals=[SHOP, bad])
            self.assertIn(says, outcome.message)
        self.assertNotIn("withdrawals", self.describe(self.servers[0]))

    def test_only_administrators_see_or_change_them(self):
        self.found("--public-status=on")
        other = self.caller(self.servers[0], "mail", "")

        def assert_denied(method, **fields):
            self.assertEqual(other.call(method, **fields).reason, "PERMISSION_DENIED", method)

        assert_denied("ClusterService/DescribeServer")
        assert_denied(WITHDRAW, withdrawals=[SHOP])
        assert_denied("TreeService/Create", path=NODE, create_parents=True)
        self.withdraw(SHOP)
        for method in ("Get", "Set", "Delete"):
            assert_denied(f"TreeService/{method}", path=NODE)
        assert_denied("TreeService/Delete", path="/zookeeper", recursive=True)
        # The servers undo even an administrator's change.
        for words in (("rm", NODE), ("set", NODE, "nothing")):
            self.pando(*words)
            self.wait_for_node()
        self.assert_out(self.servers[0])


class Lifetime(WithdrawalCase):
    def setUp(self):
        super().setUp()
        self.found()

    def save(self):
        self.pando("snapshot", "save", self.folder / "before")
        return self.folder / "before"

    def test_servers_that_were_down_wiped_or_new_know_it_when_they_are_ready(self):
        first, second, third = self.servers
        third.kill()
        self.withdraw(SHOP)
        self.assert_out(third.start())
        self.wipe(second)
        second.wait_ready()
        self.assert_out(second)
        fourth = self.secure(self.three.make(4, f"--join=127.0.0.1:{first.ports[1]}"))
        self.addCleanup(fourth.close)
        self.spawn(fourth)
        fourth.wait_ready()
        self.assert_out(fourth)

    def test_a_damaged_file_is_written_again(self):
        self.withdraw(SHOP)
        first = self.servers[0]
        first.kill()
        file = first.data_dir / "withdrawn"
        intact = file.read_text()
        file.write_text(intact.replace("shop", "mail"))
        self.assert_out(first.start())
        self.assertEqual(file.read_text(), intact)

    def test_it_outlasts_a_crash_and_the_recovery_of_the_quorum(self):
        self.withdraw(SHOP)
        self.three.close()
        first = self.servers[0]
        self.spawn(first)
        self.assert_out(first)
        harness.wait_until(lambda: self.pando("recover-quorum", "--yes", "--lost=2,3",
                                              check=False).returncode == 0, "the recovery")
        self.assert_out(first)

    def test_it_outlasts_the_restore_of_an_older_backup(self):
        backup = self.save()
        self.withdraw(SHOP, at=1)
        self.withdraw(password("ann:old"), at=2)
        self.wait_until_known(2)
        self.pando("restore", "--yes", backup)
        self.assert_out(*self.servers)
        self.wait_for_node()


class BesideTheCas(WithdrawalCase):
    """All servers have their CAs in the test's folder, so they all read the same file
    `withdrawn`."""

    def write(self, text):
        (self.folder / "next").write_bytes(text.encode())
        (self.folder / "next").replace(self.folder / "withdrawn")

    def test_empty_servers_refuse_what_it_lists_and_keep_that_without_it(self):
        self.write('\ufeffwithdrawals {\r\n identity { scheme: "x509" id: "CN=shop" } }')
        self.spawn(*self.servers)
        self.assert_out(*self.servers)
        self.pando("bootstrap")
        self.wait_for_node()
        (self.folder / "withdrawn").unlink()
        self.three.close()
        self.spawn(self.servers[0])
        self.assert_out(self.servers[0])

    def test_a_copy_from_a_data_directory_outlasts_all_disks(self):
        self.found()
        self.pando("snapshot", "save", self.folder / "before")
        self.withdraw(SHOP)
        self.findings({"withdrawal-not-installed": [1, 2, 3]})
        self.write((self.servers[0].data_dir / "withdrawn").read_text())
        self.findings({})
        self.wipe(*self.servers)
        self.pando("restore", "--yes", self.folder / "before")
        self.assert_out(*self.servers)

    def test_an_unusable_file_stops_a_start_but_no_running_server(self):
        self.found()
        self.write('withdrawals { identity { scheme: "x509" id: "CN=shop" } }')
        self.wait_until_known(1)
        first, second, _ = self.servers
        first.kill()
        for text, says in (("withdrawals { identity {", "is not a list of withdrawals"),
                           ('withdrawals { identity { id: "CN=a" } }', "x509 and digest")):
            self.write(text)
            for more in (), ("--check-config",):
                status, said = first.run_to_end(*more)
                self.assertNotEqual(status, 0)
                self.assertRegex(said, f"/withdrawn: .*{says}")
        harness.wait_until(lambda: "withdrawals cannot be reloaded" in second.log(), "the error")
        self.assert_out(second)


if __name__ == "__main__":
    harness.main()
