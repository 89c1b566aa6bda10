"""Follows docs/production.md and docs/disaster-recovery.md for a new ensemble, on hosts with
systemd. The first is also the administrator's machine. `make test-package` runs this as root."""

import json
import shutil
import unittest

import harness
from deploy import debian_hosts
from story import manual

BLOCKS = {heading: blocks[0]
          for heading, blocks in manual.platform_blocks(*manual.GUIDES, kubernetes=False).items()}
# production.md has set this variable in its third step.
BLOCKS["Restore a backup"] = ("export PANDO_PROFILE=ensemble/admin.profile\n"
                              f"{BLOCKS['Restore a backup'].strip()} --yes")
# tests/story/on_hosts.py tests these sections.
IN_THE_STORY = {"Adopt a running ensemble", "Replace a host", "Withdraw a profile"}
# recover_quorum_test.py and succession_test.py in tests/e2e/backups run these commands.
IN_OTHER_TESTS = {"Permanent loss of a majority", "Two ensembles after a restore"}
INSTALL = "2. Install it on each host"
ADMIN = "pando --profile ensemble/admin.profile"
SHOP = "pando --profile ensemble/apps/shop.profile"
# These checks judge the machine on which the test runs.
DOCTOR = f"{ADMIN} doctor -o json --skip disk-speed,disk-space,memory,clocks"


class ProductionPage(unittest.TestCase):
    def setUp(self):
        self.hosts = self.enterContext(debian_hosts.booted())
        self.admin = self.hosts["a"]
        self.followed = set()

    def follow(self, *headings):
        self.followed.update(headings)
        for heading in headings:
            self.admin.output(BLOCKS[heading])

    def assert_findings(self, *codes):
        reports = []

        def matches():
            reports.append(json.loads(self.admin.shell(DOCTOR).stdout or "{}"))
            found = {finding["code"] for finding in reports[-1].get("findings", ())}
            return reports[-1].get("unchecked") == [] and found == set(codes)

        try:
            harness.wait_until(matches, f"the findings {codes}")
        except AssertionError as error:
            self.fail(f"{error}\n{reports[-1]}\n{self.admin.output('journalctl -n 40 -o cat')}")

    def assert_refused(self, host, script, reason):
        done = self.hosts[host].shell(script)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(reason, done.stderr)

    def process_ids(self):
        return [machine.output("systemctl show --property=MainPID pandod")
                for machine in self.hosts.values()]

    def set_up(self):
        self.follow("1. Write the configuration")
        self.assert_refused("a", "pando install ensemble/hosts/b", "not an address of this machine")
        self.assert_refused("a", """
            cp -r ensemble/hosts/a wrong && echo 'tls-cer = x' >>wrong/pandod.conf
            pando install wrong""", "tls-cer")
        self.assert_refused("d", "pando init d --backup-to :s3:b && pando install ensemble/hosts/d",
                            "needs rclone")
        self.follow(INSTALL, "3. Found the ensemble")
        report = json.loads(self.admin.output(f"{DOCTOR} --timeout 60s"))
        self.assertEqual((report["findings"], report["unchecked"]), ([], []))
        self.follow("Add an application")
        for machine in list(self.hosts.values())[:3]:
            self.assertEqual(machine.state("pando-backup.timer"), "active")
            machine.wait_for("ls /var/lib/pando/backups/*.snapshot")
        self.assert_refused("a", "pando init a --dir other && pando install other/hosts/a",
                            "this machine has another server")

    def replace_certificates(self):
        before = self.process_ids()
        self.admin.output("cp -r ensemble first")
        self.follow("Renew the certificates", INSTALL)
        for step in range(3):
            # A server presents a new certificate within a second.
            self.admin.wait_for(BLOCKS["Replace the CA"])
            self.follow(INSTALL)
            self.admin.output(f"{SHOP} create /step-{step}")
        self.followed.add("Replace the CA")
        self.assert_findings()
        self.assertEqual(self.process_ids(), before)
        self.assert_refused("a", "pando --profile first/admin.profile ls /", "certificate")
        self.assert_refused("a", "pando install first/hosts/a", "older than the installed one")

    def change_a_setting(self):
        self.admin.output("echo 'max-value-bytes = 4MiB' | tee -a ensemble/hosts/*/pandod.conf")
        self.follow("Change a setting")
        self.assert_takes_large_values("abc")

    def assert_takes_large_values(self, hosts):
        for host in hosts:
            self.admin.output(
                f"head -c 2M /dev/zero | {ADMIN} --endpoints {host}:7400 set -p /shop/large -")

    def lose_a_disk(self):
        self.hosts["b"].output(
            "systemctl kill --kill-whom=main -s KILL pandod; systemctl stop pandod")
        shutil.rmtree(self.hosts["b"].root / "data/pando")
        self.follow("A lost disk")
        self.assert_findings("member-rejoined")
        self.admin.wait_for(f"{ADMIN} --endpoints b:7400 get /shop/greeting")

    def lose_the_folder(self):
        before = self.process_ids()
        self.admin.output("mv ensemble lost")
        self.followed.add("A lost folder")
        self.admin.output(BLOCKS["A lost folder"].strip() + " --data-dir /data/pando")
        self.follow(INSTALL)
        self.admin.output("pando --profile lost/apps/shop.profile get /greeting")
        for _ in range(2):
            self.admin.wait_for(BLOCKS["Replace the CA"])
            self.follow(INSTALL)
            self.admin.output(f"{SHOP} get /greeting")
        self.assert_findings("member-rejoined")
        self.assertEqual(self.process_ids(), before)
        self.assert_refused("a", "pando --profile lost/admin.profile ls /", "certificate")

    def restore_to_empty_disks(self):
        self.admin.output(f"""
            systemctl start pando-backup.service
            cp "$(ls /var/lib/pando/backups/*.snapshot | tail -n 1)" last.backup
            {SHOP} set /greeting lost""")
        for machine in self.hosts.values():
            machine.output("systemctl stop pandod && rm -r /data/pando")
        self.follow(INSTALL, "Restore a backup")
        self.admin.wait_for(f"{ADMIN} member check-voters 4")
        self.assertEqual(self.admin.output(f"{SHOP} get --linearizable /greeting"), "hello")
        self.assert_takes_large_values("abcd")
        self.assert_refused("a", "pando --profile ensemble/monitoring.profile create /mine",
                            "PERMISSION_DENIED")

    def test_from_nothing_to_a_restore(self):
        self.set_up()
        self.replace_certificates()
        self.change_a_setting()
        self.lose_a_disk()
        self.lose_the_folder()
        self.follow("Add a server", INSTALL, "Renew the certificates", INSTALL)
        self.admin.wait_for(f"{ADMIN} member check-voters 4")
        self.restore_to_empty_disks()
        self.assertEqual(self.followed | IN_THE_STORY | IN_OTHER_TESTS, BLOCKS.keys())


if __name__ == "__main__":
    unittest.main()
