"""The package's units under a real systemd, on a Debian 12 that has Debian's ZooKeeper. That system
runs in systemd-nspawn, without a network. `make test-package` runs this as root."""

import pathlib
import re
import tempfile
import unittest

import debian_machine
import harness


class Units(debian_machine.Machine, unittest.TestCase):
    """The tests share one system. Each uses another unit, with other ports."""

    @classmethod
    def setUpClass(cls):
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "root"
        debian_machine.install_system(cls.root, "rclone", "zookeeperd")

    def test_the_start_fails_unless_the_server_comes_up(self):
        config = self.root / "etc/pando/pandod.conf"
        ports = ("id = 1\nlisten-client = 127.0.0.1:7440\nlisten-peer = none\n"
                 "listen-http = none\nlisten-zookeeper = none\n")
        with self.booted():
            for lines, reason in (("data-dir = /var/lib/pando/waits\ntls-cer = x", "tls-cer"),
                                  ("data-dir = /etc/pando/data", "/etc/pando/data")):
                config.write_text(ports + lines)
                self.assertNotEqual(self.shell("systemctl start pandod").returncode, 0)
                self.wait_for(f"systemctl status --full pandod | grep {reason}")
                self.output("systemctl stop pandod")
            config.write_text(ports + "data-dir = /var/lib/pando/waits\ncluster-id = unknown")
            self.output("systemctl start pandod")
            self.wait_for("systemctl show --property=StatusText pandod | grep 'pando bootstrap'")

    def test_the_server_keeps_its_data_in_any_folder_of_its_user(self):
        with self.booted():
            for folder in "/var/lib/pando", "/data/pando", "/usr/local/pando":
                (self.root / "etc/pando/pandod.conf").write_text(
                    f"id = 1\ndata-dir = {folder}/data\nlisten-client = 127.0.0.1:7420\n"
                    "listen-peer = 127.0.0.1:7421\nlisten-http = 127.0.0.1:7422\n"
                    "listen-zookeeper = 127.0.0.1:7423\n")
                self.output(f"install -d -o pando -g pando {folder}; systemctl start pandod")
                self.wait_for("pando --endpoints 127.0.0.1:7420 health")
                self.output(f"""
                    pando --endpoints 127.0.0.1:7420 create /kept yes
                    systemctl reload pandod
                    systemctl kill --signal=KILL pandod
                    test -e {folder}/data/identity""")
                self.wait_for("pando --endpoints 127.0.0.1:7420 get /kept")
                self.output("systemctl stop pandod")
                self.assertEqual(self.state("pandod"), "inactive")

    def test_the_timer_saves_a_backup_as_soon_as_the_ensemble_serves(self):
        (self.root / "etc/pando/pandod.conf").write_text(
            "id = 1\ndata-dir = /var/lib/pando/new\ncluster-id = unknown\n"
            "listen-client = 127.0.0.1:7430\nlisten-peer = 127.0.0.1:7431\n"
            "listen-http = 127.0.0.1:7432\nlisten-zookeeper = 127.0.0.1:7433\n")
        settings = self.root / "etc/pando/backup.env"
        settings.write_text("PANDO_ENDPOINTS=127.0.0.1:7430\n")
        with self.booted():
            self.output("systemctl start pandod pando-backup.timer")
            self.wait_for("pando --endpoints 127.0.0.1:7430 bootstrap")
            self.wait_for("pando --endpoints 127.0.0.1:7430 get /zookeeper/backup")
            self.wait_for("test $(systemctl is-active pando-backup.service) = inactive")
            self.output("pando snapshot inspect /var/lib/pando/backups/*-$(uname -n).snapshot")

            settings.write_text(settings.read_text() + "PANDO_BACKUP_TO=far:/mnt/far\n")
            self.output("""
                printf '[far]\\ntype = local\\n' >/etc/pando/rclone.conf
                install -d -o pando /mnt/far
                systemctl start pando-backup.service
                pando snapshot inspect /mnt/far/*.snapshot""")

    def test_the_line_of_the_manual_replaces_zookeeper_for_good(self):
        manual = (harness.ROOT / "docs/migration.md").read_text()
        line = re.search(r"\| under systemd \| `(.+)` \|", manual)[1]
        zk_cli = "/usr/share/zookeeper/bin/zkCli.sh"
        with self.booted():
            self.output("""
                install -d -o zookeeper -g zookeeper /usr/local/zookeeper/data
                sed -i 's,^dataDir=.*,dataDir=/usr/local/zookeeper/data,' \
                  /etc/zookeeper/conf/zoo.cfg
                systemctl restart zookeeper""")
            self.wait_for(f"{zk_cli} create /moved yes")
            self.output(line)
            self.assertEqual(self.state("zookeeper"), "inactive")
            self.wait_for("pando --endpoints 127.0.0.1:7400 get /moved")
            self.shell("systemctl start zookeeper")
            self.assertEqual(self.state("pandod-zookeeper"), "active")
        with self.booted():
            self.assertEqual(self.state("zookeeper"), "inactive")
            self.wait_for(f"{zk_cli} get /moved")
            self.assertEqual(self.output("pando --endpoints 127.0.0.1:7400 get /moved"), "yes")


if __name__ == "__main__":
    unittest.main()
