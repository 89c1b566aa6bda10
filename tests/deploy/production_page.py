"""Follows docs/production.md on four hosts, each with the Debian package, systemd and sshd. The
first is also the administrator's machine. `make package-test` runs this as root."""

import json
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import debian_machine
import harness

ADDRESSES = {"a": "10.7.0.1", "b": "10.7.0.2", "c": "10.7.0.3", "d": "10.7.0.4"}
SECTIONS = re.split(r"(?m)^## ", (harness.ROOT / "docs/production.md").read_text())
BLOCKS = {section.partition("\n")[0]: found[1] for section in SECTIONS
          if (found := re.search(r"(?s)```sh\n(.*?)```", section))}
BLOCKS["Restore a backup"] = BLOCKS["Restore a backup"].strip() + " --yes\n"
# The page has set this variable in its third step.
for later in ("Replace a host", "Restore a backup"):
    BLOCKS[later] = "export PANDO_PROFILE=ensemble/admin.profile\n" + BLOCKS[later]
INSTALL = "2. Install it on each host"
ADMIN = "pando --profile ensemble/admin.profile"
SHOP = "pando --profile ensemble/apps/shop.profile"
# These checks judge the machine on which the test runs.
DOCTOR = f"{ADMIN} doctor -o json --skip disk-speed,disk-space,memory,clocks"


class Host(debian_machine.Machine):
    def __init__(self, root):
        self.root = root


def configure_network(machine, commands):
    subprocess.run(["nsenter", "--net", f"--target={machine.systemd}", "ip", "-batch", "-"],
                   input="\n".join(commands), text=True, check=True)


class ProductionPage(unittest.TestCase):
    def setUp(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        system = folder / "system"
        debian_machine.install_system(system, "openssh-server")
        (system / "etc/hosts").write_text("127.0.0.1 localhost\n" + "".join(
            f"{address} {host}\n" for host, address in ADDRESSES.items()))
        (system / "etc/machine-id").write_text("")
        subprocess.run(["chroot", system, "sh", "-ec", """
            mkdir -p /root/.ssh /data && cd /root/.ssh
            ssh-keygen -q -t ed25519 -N '' -f id_ed25519
            cp id_ed25519.pub authorized_keys
            echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts"""], check=True)
        self.hosts = {}
        for host in ADDRESSES:
            subprocess.run(["cp", "-a", system, folder / host], check=True)
            self.hosts[host] = self.enterContext(Host(folder / host).booted())
        self.admin = self.hosts["a"]
        self.connect_hosts()
        self.followed = set()

    def connect_hosts(self):
        """The first host has a bridge, and a cable to each of the others."""
        configure_network(self.admin, ["link add lan type bridge"])
        for host, machine in self.hosts.items():
            if machine is not self.admin:
                configure_network(self.admin, [
                    f"link add to-{host} type veth peer name lan netns {machine.systemd}",
                    f"link set to-{host} master lan up"])
            configure_network(machine, [f"address add {ADDRESSES[host]}/24 dev lan",
                                        "link set lan up"])
        for host in self.hosts:
            self.admin.wait_for(f"ssh root@{host} true")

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
        self.admin.output("sed -i /^tls-cer\\ /d /etc/pando/pandod.conf")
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

    def lose_a_disk(self):
        self.hosts["b"].output(
            "systemctl kill --kill-whom=main -s KILL pandod; systemctl stop pandod")
        shutil.rmtree(self.hosts["b"].root / "data/pando")
        self.follow("A lost disk")
        self.assert_findings("member-rejoined")
        self.admin.wait_for(f"{ADMIN} --endpoints b:7400 get /shop/greeting")

    def restore(self):
        self.admin.output(f"""
            systemctl start pando-backup.service
            cp "$(ls /var/lib/pando/backups/*.snapshot | tail -n 1)" last.backup
            {SHOP} set /greeting lost""")
        self.follow("Restore a backup")
        self.admin.wait_for(f"{ADMIN} member check-voters 3")
        self.assertEqual(self.admin.output(f"{SHOP} get --linearizable /greeting"), "hello")
        for machine in self.hosts.values():
            machine.output("systemctl stop pandod && rm -r /data/pando")
        self.follow(INSTALL, "Restore a backup")
        self.admin.wait_for(f"{ADMIN} member check-voters 3")
        self.assertEqual(self.admin.output(f"{SHOP} get --linearizable /greeting"), "hello")
        self.assert_refused("a", "pando --profile ensemble/monitoring.profile create /mine",
                            "PERMISSION_DENIED")

    def test_from_nothing_to_a_restore(self):
        self.set_up()
        self.replace_certificates()
        self.lose_a_disk()
        self.admin.output("rm ensemble/admin.profile")
        self.hosts["c"].output("systemctl stop pandod")
        self.follow("A forgotten password", "Replace a host", "Add a server", INSTALL,
                    "Renew the certificates", INSTALL)
        self.admin.wait_for(f"{ADMIN} member check-voters 3")
        self.restore()
        self.assertEqual(self.followed, BLOCKS.keys())


if __name__ == "__main__":
    unittest.main()
