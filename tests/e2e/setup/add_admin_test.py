"""Tests `pando add-admin`, and the withdrawal of the profiles that it writes."""

import re
import shutil

import harness
from harness.hosts import REFUSED, USAGE, HostsCase


class Administrators(HostsCase):
    def profile(self, name):
        return (self.dir / "admins" / f"{name}.profile").read_text()

    @harness.smoke
    def test_a_person_administers_under_their_own_name_until_withdrawn(self):
        self.found(1)
        self.pando("add-app", "shop")
        for name in "ann", "bob":
            self.assertNotIn("restarted", self.pando("add-admin", name))
        self.assertNotIn("auth =", self.profile("ann"))
        self.using("admins/ann", "create", "/shop/closed-to-others")
        self.using("admins/ann", "session", "ls")
        self.assertIn("CN=admin-ann", self.admin("history", "/shop", "-r", "-o", "json"))
        earlier = self.profile("ann")
        self.pando("withdraw", "ann")
        self.assertFalse(self.gets_in(earlier, self.hosts[0]))
        self.using("admins/ann", "member", "ls")
        earlier = self.profile("ann")
        self.pando("withdraw", "ann", "--retire", "--yes")
        self.assertFalse(self.gets_in(earlier, self.hosts[0]))
        self.assertIn("retired", self.pando("add-admin", "ann", status=REFUSED))
        self.pando("renew")
        self.assertEqual([file.name for file in (self.dir / "admins").iterdir()], ["bob.profile"])
        self.using("admins/bob", "member", "ls")

    def test_an_old_folder_and_a_restored_ensemble_still_withdraw_a_person(self):
        self.found(1)
        old = shutil.copytree(self.dir, self.folder / "old")
        older = shutil.copytree(self.dir, self.folder / "older")
        self.admin("snapshot", "save", "backup")
        for name in "ann", "bob":
            self.pando("add-admin", name)
        self.pando("withdraw", "ann", "--dir", old)
        self.assertFalse(self.gets_in(self.profile("ann"), self.hosts[0]))
        self.admin("restore", "backup", "--yes", "--clients-stopped")
        self.assertTrue(self.gets_in(self.profile("bob"), self.hosts[0]))
        self.pando("withdraw", "admins/bob", "--dir", older)
        self.assertFalse(self.gets_in(self.profile("bob"), self.hosts[0]))

    def test_hosts_without_the_setting_get_it_beside_other_changes(self):
        host = self.add_host(1)
        self.pando("init", host.name, f"--base-port={self.port}")
        folder = self.dir / "hosts" / host.name
        config = folder / "pandod.conf"
        config.write_text(re.sub("super-subject.*\n", "", config.read_text()))
        self.install()
        self.admin("bootstrap")
        self.assertIn("pando install", self.pando("add-admin", "ann"))
        self.using("admins/ann", "session", "ls", status=REFUSED)
        self.pando("add-app", "old", "--password")
        self.install()
        self.using("admins/ann", "session", "ls")

    def test_a_name_must_be_plain_and_unambiguous(self):
        self.found(1)
        for name in "", "../a", "a,O=b", "a" * 59:
            self.assertIn("is not a name", self.pando("add-admin", name, status=USAGE))
        self.pando("add-admin", "admin", status=USAGE)
        self.pando("add-app", "ann")
        self.pando("add-admin", "ann")
        self.using("apps/ann", "session", "ls", status=REFUSED)
        for more in [], ["--retire", "--yes"]:
            self.assertIn("admins/ann", self.pando("withdraw", "ann", *more, status=USAGE))
        self.pando("withdraw", "apps/ann", "--retire", "--yes")
        self.using("admins/ann", "session", "ls")


if __name__ == "__main__":
    harness.main()
