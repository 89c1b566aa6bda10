"""Tests `pando withdraw`, and the other ways in which the set-up takes credentials back."""

import json
import pathlib
import re
import shutil

import harness
from harness import certs
from harness.doctor import Report
from harness.hosts import REFUSED, USAGE, HostsCase

WARNING, CRITICAL = 4, 5


class Withdrawals(HostsCase):
    def profile(self, name):
        return (self.dir / f"{name}.profile").read_text()

    @harness.smoke
    def test_all_earlier_profiles_stay_out_and_the_new_one_works(self):
        self.found(1)
        self.pando("add-app", "shop")
        leaked = [self.profile("apps/shop")]
        self.pando("renew")
        for _ in range(2):
            leaked.append(self.profile("apps/shop"))
            self.assertTrue(self.gets_in(leaked[-1], self.hosts[0]))
            self.pando("withdraw", "shop")
            self.using("apps/shop", "set", "-p", "/till", "open")
        self.pando("add-app", "shop")
        for profile in leaked:
            self.assertFalse(self.gets_in(profile, self.hosts[0]))

    def test_the_password_of_a_withdrawn_administrator_or_host_is_not_enough(self):
        self.found(3)
        first, _, third = self.hosts
        leaked = [self.profile("admin"), self.profile(f"hosts/{third.name}/admin")]
        password = "--auth=" + re.search("auth = (.+)", leaked[0])[1]
        self.using("monitoring", password, "create", "/before")
        self.assertIn("pando member rm 3", self.pando("withdraw", third.name, status=REFUSED))
        harness.wait_until(lambda: self.admin("member", "rm", 3, status=None), "the removal")
        third.stop()
        self.pando("withdraw", third.name)
        self.assertFalse((self.dir / "hosts" / third.name).exists())
        self.assertFalse(self.using("monitoring", password, "--timeout=3s", "create", "/after",
                                    status=None))
        self.pando("withdraw", "admin")
        for profile in leaked:
            self.assertFalse(self.gets_in(profile, first))
        self.admin("create", "/after")
        self.using(f"hosts/{first.name}/admin", "backup", "--to", self.folder / "backups")

    def test_a_name_must_be_known_and_unambiguous(self):
        self.found(1)
        self.pando("add-app", "monitoring")
        self.assertIn("which knows", self.pando("withdraw", "shpo", status=USAGE))
        self.assertIn("apps/monitoring", self.pando("withdraw", "monitoring", status=USAGE))
        leaked = self.profile("monitoring")
        self.pando("withdraw", "./monitoring")
        self.assertFalse(self.gets_in(leaked, self.hosts[0]))
        self.using("apps/monitoring", "create", "/a")

    def test_a_new_profile_does_not_readmit_a_revoked_one(self):
        self.found(1)
        self.pando("add-app", "shop")
        identity = re.search("x509:.*", self.using("apps/shop", "whoami"))[0].strip()
        for way in ["revoke", "/shop", identity], ["rm", "/shop"]:
            revoked = self.profile("apps/shop")
            self.pando("add-app", "shop")
            self.assertTrue(self.gets_in(revoked, self.hosts[0]))
            self.admin("namespace", *way)
            self.pando("add-app", "shop")
            self.assertFalse(self.gets_in(revoked, self.hosts[0]))
            self.using("apps/shop", "ls", "/")

    def test_a_rotation_drops_an_intermediate_although_its_root_stays(self):
        own = certs.Certs(self.folder / "own")

        def options(name):
            return "--ca-cert", own.path(f"{name}.crt"), "--ca-key", own.path(f"{name}.key")

        for name in "first", "second", "third":
            own.sign(name, 30, constraints="basicConstraints=critical,CA:TRUE\n")
            with open(own.path(f"{name}.crt"), "a") as chain:
                chain.write(pathlib.Path(own.path("ca.crt")).read_text())
        self.found(2, *options("first"))
        leaked = self.profile("admin")
        for name in "first", "ca":
            self.assertIn("withdraw nothing", self.pando("rotate-ca", *options(name), status=USAGE))
        self.pando("rotate-ca", *options("second"))
        self.assertIn("has not shown", self.pando("rotate-ca", status=REFUSED))
        self.install()
        self.rotate()
        self.assertTrue(self.gets_in(leaked, self.hosts[0]))
        self.rotate()
        self.hosts[1].stop()
        self.hosts[1].start()
        self.admin("set", "-p", "/after", "x")
        self.assertFalse(self.gets_in(leaked, self.hosts[0]))
        # A rotation to a CA of Pando's own withdraws the operator's root. The ensemble must still
        # be able to rotate to a further intermediate of that root afterwards.
        for first_step in (), options("third"):
            self.rotate(*first_step)
            self.rotate()
            self.rotate()
        self.admin("set", "/after", "y")


class Disasters(HostsCase):
    def leak(self, name):
        shutil.copy(self.dir / f"{name}.profile", self.folder / "leaked.profile")
        return (self.folder / "leaked.profile").read_text()

    def lose_data(self, *hosts):
        for host in hosts:
            host.stop()
            shutil.rmtree(host.data_dir)

    def start(self, *hosts):
        for host in hosts:
            host.start()
            harness.wait_until(lambda host=host: self.listens(host), "its ports")

    def assert_needs_installation(self, *words):
        def is_refused():
            said = self.admin(*words, status=REFUSED)
            return "Install the hosts' folders" in said and "CN=app-shop" in said

        harness.wait_until(is_refused, "the refusal")

    def lose_an_uninstalled_withdrawal(self):
        """Makes a withdrawal that is never installed on the hosts, and then loses all data. Saves
        the backups `before` and `after` around the withdrawal, and returns the withdrawn
        profile."""
        self.found(1)
        self.pando("add-app", "shop")
        leaked = self.leak("apps/shop")
        self.admin("snapshot", "save", "before")
        self.pando("withdraw", "shop")
        self.admin("snapshot", "save", "after")
        self.lose_data(*self.hosts)
        self.start(*self.hosts)
        return leaked

    def test_empty_servers_need_the_withdrawals_beside_the_profile(self):
        leaked = self.lose_an_uninstalled_withdrawal()
        self.assert_needs_installation("restore", "before", "--yes")
        self.assert_needs_installation("restore", "before", "--if-empty")
        self.assert_needs_installation("bootstrap")
        self.install()
        self.admin("restore", "before", "--yes")
        self.assertFalse(self.gets_in(leaked, self.hosts[0]))

    def test_the_withdrawals_of_the_backup_count_for_its_restore(self):
        leaked = self.lose_an_uninstalled_withdrawal()
        self.admin("restore", "after", "--yes")
        self.assertFalse(self.gets_in(leaked, self.hosts[0]))

    def test_doctor_compares_the_servers_with_the_file_beside_the_profile(self):
        self.lose_an_uninstalled_withdrawal()
        self.pando("--profile", self.hosts[0].root / "etc/pando/admin.profile", "bootstrap")
        doctor = "doctor", "--only=certificates", "-o", "json"
        self.assertRegex(self.admin(*doctor, status=CRITICAL),
                         "withdrawal-missing.*CN=app-shop.*Install the hosts' folders")
        self.install()
        self.await_clean_report()
        (self.dir / "withdrawn").write_text("withdrawals {")
        report = Report(json.loads(self.admin(*doctor, status=WARNING).splitlines()[0]))
        self.assertEqual(report.codes(), {"withdrawal-file-unreadable": []})

    def test_a_withdrawn_administrator_cannot_restore_empty_servers(self):
        self.found(1)
        (host,) = self.hosts
        self.admin("snapshot", "save", "before")
        leaked = self.leak("admin")
        shutil.copytree(self.dir, self.folder / "old")
        self.assertIn("pando install", self.pando("withdraw", "admin"))
        self.assertIn("withdrawal-not-installed",
                      self.admin("doctor", "--only=certificates", "-o", "json", status=WARNING))
        self.install()
        self.await_clean_report()
        self.lose_data(host)
        self.install(folder=self.folder / "old")
        self.assertIn("was withdrawn", self.pando("--profile=leaked.profile", "restore", "before",
                                                  "--yes", status=REFUSED))
        self.pando("--profile", host.root / "etc/pando/admin.profile", "restore", "before", "--yes")
        self.assertFalse(self.gets_in(leaked, host))

    def test_a_survivor_that_was_down_does_not_readmit_a_profile(self):
        self.found(3)
        first, second, survivor = self.hosts
        self.pando("add-app", "shop")
        leaked = self.leak("apps/shop")
        self.await_voters(3)
        survivor.stop()
        harness.wait_until(lambda: self.pando("withdraw", "shop", "--timeout=5s", status=None),
                           "the withdrawal")
        self.lose_data(first, second)
        self.start(*self.hosts)
        self.assert_needs_installation("recover-quorum", "--yes")
        self.install()
        harness.wait_until(lambda: self.admin("recover-quorum", "--yes", status=None), "a recovery")
        self.await_voters(3)
        for host in self.hosts:
            self.assertFalse(self.gets_in(leaked, host))

    def test_a_host_keeps_the_withdrawals_of_its_own_ensemble_only(self):
        self.found(1)
        (host,) = self.hosts
        offered = self.dir / "hosts" / host.name / "tls/withdrawn"
        installed = host.root / "etc/pando/tls/withdrawn"
        self.pando("withdraw", "monitoring")
        self.install()
        intact = installed.read_text()
        offered.write_text(intact[:-5])
        status, said = host.run_install(offered.parents[1])
        self.assertEqual((status, installed.read_text()), (REFUSED, intact))
        self.assertIn("tls/withdrawn is damaged", said)
        offered.write_text('withdrawals {\r\n identity { scheme: "x509" id: "CN=a" } }', "utf-16")
        self.install()
        self.assertRegex(installed.read_text(), '(?s)"CN=a".*"CN=monitoring,')
        self.lose_data(host)
        host.config.unlink()
        self.pando("init", host.name, f"--base-port={self.port}", "--dir=other")
        self.install(folder=self.folder / "other")
        self.assertEqual(installed.read_text(), "")

    def rotate_and_keep_a_copy(self):
        """Returns the administrator's profile from before the rotation."""
        shutil.copytree(self.dir, self.folder / "old")
        leaked = self.leak("admin")
        for _ in range(3):
            self.rotate()
        return leaked

    def test_old_files_do_not_bring_a_dropped_ca_back(self):
        self.found(1)
        (host,) = self.hosts
        leaked = self.rotate_and_keep_a_copy()
        old = self.folder / "old/hosts" / host.name
        shutil.copytree(old / "tls", host.root / "etc/pando/tls", dirs_exist_ok=True)
        harness.wait_until(lambda: "CA that was withdrawn" in (host.root / "log").read_text(),
                           "the refusal of the files")
        self.admin("create", "/still-served")
        self.lose_data(host)
        host.start()
        harness.wait_until(lambda: self.listens(host), "its ports")
        self.assertIn("CA that was withdrawn",
                      self.pando("--profile=leaked.profile", "bootstrap", status=REFUSED))
        self.assertFalse(self.gets_in(leaked, host))
        host.stop()
        host.config.unlink()
        self.assertIn("was withdrawn, so nothing was changed", host.run_install(old)[1])

    def test_an_old_folder_gets_back_in_after_the_restore_of_a_newer_backup(self):
        self.found(1)
        (host,) = self.hosts
        leaked = self.rotate_and_keep_a_copy()
        harness.wait_until(lambda: self.admin("get", "/zookeeper/withdrawn", status=None), "a node")
        self.admin("create", "/kept")
        self.admin("snapshot", "save", "newer")
        self.lose_data(host)
        shutil.rmtree(host.root / "etc/pando")
        shutil.rmtree(self.dir)
        (self.folder / "old").rename(self.dir)
        self.install()
        self.assertIn("has their CA as withdrawn", self.admin("restore", "newer", status=REFUSED))
        # The restore withdraws the command's own CA, so the command may be refused before it has
        # seen its success.
        self.admin("restore", "newer", "--yes", "--timeout=10s", status=None)
        harness.wait_until(lambda: not self.gets_in(leaked, host), "the withdrawal of the CA")
        self.assertIn("rotate-ca --at-once", self.pando("renew", status=REFUSED))
        self.pando("rotate-ca", "--at-once")
        self.install()
        harness.wait_until(lambda: self.admin("get", "/kept", status=None), "the new files")
        self.assertFalse(self.gets_in(leaked, host))


if __name__ == "__main__":
    harness.main()
