"""Tests the plan that `pando restore` shows on hosts, and the set-up commands after a restore."""

import json
import re
import shlex
import shutil

import harness
from harness.hosts import REFUSED, HostsCase


class AfterRestore(HostsCase):
    def save(self):
        self.admin("snapshot", "save", "last.backup")

    def restore(self):
        self.admin("restore", "last.backup", "--yes")

    def plan(self):
        return self.admin("restore", "last.backup", status=REFUSED)

    def set_up_again(self, folder):
        for host in self.hosts:
            host.stop()
            shutil.rmtree(host.root / "var/lib/pando")
            shutil.rmtree(host.root / "etc/pando")
        self.dir = folder
        self.install()
        self.admin("bootstrap")

    def password(self):
        return (self.dir / "apps/job.password").read_text()

    def works(self, password):
        return self.using("monitoring", f"--auth=digest:{password}", "--timeout=5s", "ls", "/job",
                          status=None)

    def test_add_app_keeps_a_password_that_is_newer_than_the_backup(self):
        self.found(1)
        self.save()
        self.assertIn("new password", self.pando("add-app", "job", "--password"))
        first = self.password()
        self.restore()
        self.assertNotIn("new password", self.pando("add-app", "job", "--password"))
        self.assertTrue(self.works(first))

        self.save()
        self.pando("withdraw", "job")
        second = self.password()
        self.restore()
        self.pando("add-app", "job")
        self.assertEqual((self.works(first), self.works(second)), (False, True))

    def test_add_app_asks_before_it_withdraws_a_profile_that_is_newer_than_the_backup(self):
        self.found(1)
        self.admin("namespace", "create", "/job")
        self.save()
        self.pando("add-app", "job")
        deployed = (self.dir / "apps/job.profile").read_text()
        self.restore()
        said = self.pando("add-app", "job", status=REFUSED)
        self.admin(*shlex.split(re.search("`pando (.*)`", said)[1].replace("PATH", "/job")))
        self.pando("add-app", "job")
        self.assertTrue(self.gets_in(deployed, self.hosts[0]))

    def test_a_password_that_the_restored_ensemble_does_not_know_can_be_withdrawn(self):
        self.found(1)
        self.save()
        self.pando("add-app", "job", "--password")
        leaked = self.password()
        self.restore()
        self.assertIn("`pando add-app job --password`", self.pando("withdraw", "job"))
        self.assertFalse((self.dir / "apps/job.password").exists())
        self.assertIn("new password", self.pando("add-app", "job", "--password"))
        self.assertEqual((self.works(leaked), self.works(self.password())), (False, True))

    def test_the_configuration_may_have_the_id_of_the_restored_ensemble(self):
        self.found(1)
        (host,) = self.hosts
        self.pando("add-app", "shop")
        self.save()
        self.restore()
        cluster = json.loads(self.admin("status", "-o", "json"))["cluster_id"]
        host.config.write_text(re.sub(r"(?m)^cluster-id.*", f'cluster-id = "{cluster}"',
                                      host.config.read_text()))
        host.stop()
        host.start()
        self.await_voters(1)
        self.pando("renew")
        self.pando("add-app", "job", "--password")
        self.install()
        self.assertIn(cluster, host.config.read_text())
        self.await_clean_report()

        # A folder that is adopted anew must keep the original cluster id, so that its certificates
        # have the subjects that the namespaces know.
        self.pando("init", "--adopt", "--yes", "--dir=new", "--profile", self.dir / "admin.profile")
        self.assertEqual(*((folder / "ensemble.conf").read_text().split("cluster-id")[1].split()[1]
                           for folder in (self.dir, self.folder / "new")))

    def test_the_plan_says_that_the_root_would_be_open(self):
        self.found(1)
        self.save()
        self.assertNotIn("OPEN", self.plan())
        self.admin("acl", "set", "/", "world:anyone:cdrwa")
        self.save()
        self.assertNotIn("OPEN", self.plan())
        self.admin("acl", "set", "/", "world:anyone:r")
        self.assertIn("root is OPEN", self.plan())
        (host,) = self.hosts
        host.stop()
        shutil.rmtree(host.root / "var/lib/pando")
        self.install()
        for word in ("--yes", "--if-empty"):
            self.assertIn("add --open-root", self.admin("restore", "last.backup", word,
                                                        status=REFUSED))
        self.admin("restore", "last.backup", "--if-empty", "--open-root")

    def test_the_plan_says_that_a_server_would_be_shut_out(self):
        self.found(3)
        first_day = shutil.copytree(self.dir, self.folder / "first-day")
        self.await_voters(3)
        harness.wait_until(lambda: self.admin("member", "rm", 3, status=None), "the removal")
        self.hosts[2].stop()
        self.pando("withdraw", self.hosts[2].name)
        self.save()
        self.assertNotIn("SHUTS OUT", self.plan())

        self.set_up_again(first_day)
        self.await_voters(3)
        self.assertEqual(re.findall(r"SHUTS OUT server (\d)", self.plan()), ["3"])
        self.hosts[2].stop()
        self.assertEqual(re.findall(r"SHUTS OUT server (\d)", self.plan()), ["3"])

    def test_the_plan_says_that_the_servers_ca_is_withdrawn(self):
        self.found(1)
        first_day = shutil.copytree(self.dir, self.folder / "first-day")
        for _ in range(3):
            self.rotate()
        harness.wait_until(lambda: self.admin("get", "/zookeeper/withdrawn", status=None),
                           "the withdrawal of the first CA")
        self.save()
        self.assertNotIn("SHUTS OUT", self.plan())
        self.set_up_again(first_day)
        self.assertIn("SHUTS OUT all servers", self.plan())


if __name__ == "__main__":
    harness.main()
