"""Tests that the hosts' settings and the keys for their backups come from the ensemble's folder."""

import os
import re
import shutil
import subprocess

import harness
from harness.hosts import REFUSED, USAGE, HostsCase

LARGE = "x" * 2000


def edit(file, name, value=None):
    text = re.sub(f"(?m)^{name} *=.*\n", "", file.read_text())
    file.write_text(text if value is None else f"{text}{name} = {value}\n")


class Settings(HostsCase):
    def found(self, count, *options):
        """Adds the segment size that ctest gives all servers to the folder's settings. Otherwise
        the servers' settings would differ from the folder's."""
        size = os.environ.get("PANDO_WAL_SEGMENT_BYTES", "4MiB")
        super().found(count, f"--set=wal-segment-bytes={size}", *options)

    def source(self, host, name="pandod.conf"):
        return self.dir / "hosts" / host.name / name

    def run_install(self, host, *options, folder=None, status=0):
        ended, said = host.run_install((folder or self.dir) / "hosts" / host.name, *options)
        self.assertEqual(ended, status, said)
        return said

    def takes_large_value(self, host):
        self.admin(f"--endpoints={host.name}:{self.port}", "set", "-p", "/value", "small")
        return self.admin(f"--endpoints={host.name}:{self.port}", "set", "/value", LARGE,
                          status=None)

    def edit_on_host(self, host):
        edit(host.config, "max-value-bytes", "1KiB")
        host.stop()
        host.start()
        self.await_voters(len(self.hosts))

    def test_the_folder_and_a_backup_give_the_same_servers_again(self):
        self.found(3)
        for host in self.hosts:
            edit(self.source(host), "max-value-bytes", "1KiB")
            edit(self.source(host), "zookeeper-words", '[\n  "srvr",\n  "ruok",\n]')
            edit(self.source(host, "backup.env"), "PANDO_BACKUP_KEEP", 30)
        self.assertNotIn("differs", self.pando("renew"))
        for host in self.hosts:
            self.assertIn("max-value-bytes is now as in", self.run_install(host, "--replace"))
        self.assertFalse(any(map(self.takes_large_value, self.hosts)))
        processes = [host.process for host in self.hosts]
        self.assertNotIn("differs", self.pando("renew") + self.run_install(self.hosts[0]))
        self.assertEqual([host.process for host in self.hosts], processes)

        self.admin("snapshot", "save", "last.backup")
        for host in self.hosts:
            host.stop()
            shutil.rmtree(host.root / "var/lib/pando")
            shutil.rmtree(host.root / "etc/pando")
        self.install()
        self.admin("restore", "last.backup", "--yes")
        self.pando("add-server", self.add_host(4).name)
        self.install(self.hosts[3])
        self.await_voters(4)
        for host in self.hosts:
            self.assertFalse(self.takes_large_value(host))
            self.assertIn("KEEP = 30", (host.root / "etc/pando/backup.env").read_text())

    def test_a_restore_names_the_settings_that_new_hosts_lack(self):
        self.found(3)
        self.admin("snapshot", "save", "first.backup")
        self.assertNotIn("SETTINGS", self.admin("restore", "first.backup", status=REFUSED))
        for host in self.hosts:
            self.edit_on_host(host)
        self.admin("snapshot", "save", "last.backup")
        self.admin("backup", "--to=nightly")
        self.assertNotIn("super-digest", self.admin("get", "/zookeeper/settings"))
        self.assertFalse(self.using("monitoring", "get", "/zookeeper/settings", status=None))
        for host in self.hosts:
            host.stop()
            shutil.rmtree(host.root / "var/lib/pando")
            shutil.rmtree(host.root / "etc/pando")
        self.install()
        for backup in "last.backup", "nightly":
            said = self.admin("restore", backup, status=REFUSED)
            self.assertRegex(said, r"OTHER SETTINGS .* recorded at \d{4}-")
            self.assertEqual(re.findall("(?m)^ +(.* = .*)", said), ["max-value-bytes = 1KiB"])

    def test_a_restore_names_a_removed_setting_that_an_old_copy_has_brought_back(self):
        self.found(1, "--set=admin-identity=x509:CN=contractor")
        (host,) = self.hosts
        old = shutil.copytree(self.dir, self.folder / "old")
        edit(self.source(host), "admin-identity")
        self.run_install(host, "--replace")
        self.admin("snapshot", "save", "last.backup")
        host.stop()
        shutil.rmtree(host.root / "var/lib/pando")
        shutil.rmtree(host.root / "etc/pando")
        self.install(folder=old)
        self.assertEqual(re.findall(r"(\S+) was not set",
                                    self.admin("restore", "last.backup", status=REFUSED)),
                         ["admin-identity"])

    def test_the_folder_overrules_a_change_that_a_command_has_prepared(self):
        self.found(1)
        (host,) = self.hosts
        self.pando("add-app", "legacy", "--password")
        edit(self.source(host), "listen-zookeeper", '"none"')
        self.assertNotIn("differs", self.run_install(host))
        self.assertIn('listen-zookeeper = "none"', host.config.read_text())

    def test_keys_that_were_put_into_a_hosts_folder_by_hand_stay_on_the_host(self):
        self.found(1)
        (host,) = self.hosts
        installed = host.root / "etc/pando/rclone.conf"
        self.source(host, "rclone.conf").write_text("[far]\nkey = newer\n")
        self.install()
        self.pando("add-server", "127.0.0.2")
        self.assertIn("newer", (self.dir / "hosts/127.0.0.2/rclone.conf").read_text())
        (self.dir / "rclone.conf").write_text("[far]\nkey = older\n")
        self.assertIn("is replaced by", self.pando("renew"))
        self.assertIn("rclone.conf differs", self.run_install(host))
        self.assertIn("newer", installed.read_text())

    def test_an_edit_on_a_host_is_kept_and_named_until_it_is_replaced(self):
        self.found(1)
        (host,) = self.hosts
        self.edit_on_host(host)
        self.assertIn("differs in max-value-bytes from server 1", self.pando("renew"))
        self.assertNotIn("max-value-bytes", self.source(host).read_text())
        self.assertEqual(host.run_install("/etc/pando")[0], 0)
        edit(self.source(host), "max-value-bytes", "4MiB")
        self.assertRegex(self.run_install(host), "max-value-bytes differs .* --replace")
        self.assertFalse(self.takes_large_value(host))
        edited = host.config.read_text()
        self.assertIn("pandod.conf.replaced", self.run_install(host, "--replace"))
        self.assertEqual(host.config.with_suffix(".conf.replaced").read_text(), edited)
        self.assertTrue(self.takes_large_value(host))

    def test_a_running_server_gets_another_port_for_clients(self):
        self.found(1)
        (host,) = self.hosts
        address = f"{host.name}:{self.port + 4}"
        for name in "listen-client", "advertise-client":
            edit(self.source(host), name, address)
        self.run_install(host, "--replace")
        self.admin(f"--endpoints={address}", "create", "/moved")

    def test_a_place_for_backups_in_the_wrong_file_is_named(self):
        self.found(1, "--backup-to=/var/lib/first")
        self.assertNotIn("no effect", self.pando("renew"))
        edit(self.dir / "ensemble.conf", "backup-to", "/var/lib/second")
        self.assertRegex(self.pando("renew"), "backup-to .* no effect.*backup.env")
        edit(self.dir / "ensemble.conf", "backup-to")
        self.assertNotIn("no effect", self.pando("renew"))

    def test_an_old_copy_takes_no_setting_back(self):
        self.found(1)
        (host,) = self.hosts
        old = shutil.copytree(self.dir, self.folder / "old")
        edit(self.source(host), "max-value-bytes", "1KiB")
        edit(self.source(host), "closed-root", "off")
        self.run_install(host, "--replace")
        said = self.run_install(host, folder=old)
        self.assertEqual(re.findall(r"(\S+) differs .* old copy", said),
                         ["closed-root", "max-value-bytes"])
        self.assertFalse(self.takes_large_value(host))
        self.assertIn("max-value-bytes is now", self.run_install(host, "--replace", folder=old))
        self.assertTrue(self.takes_large_value(host))

    def test_an_old_copy_does_not_start_a_withdrawn_host(self):
        self.found(3)
        first, _, third = self.hosts
        old = shutil.copytree(self.dir, self.folder / "old")
        self.await_voters(3)
        harness.wait_until(lambda: self.admin("member", "rm", 3, status=None), "the removal")
        third.stop()
        self.pando("withdraw", third.name)
        self.install(first)
        self.assertIn(f"{third.name} is withdrawn", self.pando("renew", "--dir", old))
        self.assertFalse((old / "hosts" / third.name).exists())

    def test_a_folder_that_replaces_a_lost_one_leaves_the_backups_where_they_go(self):
        self.found(1, "--backup-to=/var/lib/elsewhere")
        (host,) = self.hosts
        shutil.rmtree(self.dir)
        self.pando("init", "--adopt", "--profile", host.root / "etc/pando/admin.profile")
        for _ in range(2):
            self.assertIn("backup.env differs", self.run_install(host))
            self.assertIn("elsewhere", (host.root / "etc/pando/backup.env").read_text())

    def test_a_moved_server_takes_the_settings_once_it_is_adopted(self):
        host = self.add_host(1)
        wanted = host.root / "etc/systemd/system/multi-user.target.wants"
        for folder in wanted, host.config.parent, host.root / "var/lib/zookeeper":
            folder.mkdir(parents=True)
        (wanted / "pandod-zookeeper.service").symlink_to("/nowhere")
        host.config.touch()
        (host.root / "etc/zoo.cfg").write_text(
            "tickTime=2000\ndataDir=/var/lib/zookeeper\nadmin.enableServer=false\n"
            f"clientPortAddress={host.name}\nclientPort={self.port + 3}\nmaxClientCnxns=70\n")
        host.flags = ["--from-zookeeper=/etc/zoo.cfg",
                      *(f"--listen-{name}={host.name}:{self.port + offset}"
                        for offset, name in enumerate(["client", "peer", "http"]))]
        host.start()
        endpoint = f"--endpoints={host.name}:{self.port}"
        self.pando(endpoint, "create", "/zookeeper-data")
        self.pando(endpoint, "init", "--adopt", host.name, "--yes", "--auth-file",
                   host.root / "var/lib/zookeeper/pando/admin.auth")
        self.assertIn("adoption has ended", self.run_install(host, "--replace", status=REFUSED))
        self.install()
        self.pando("init", "--adopt", "--yes")
        self.install()
        edit(self.source(host), "max-value-bytes", "1KiB")
        self.run_install(host, "--replace")
        self.assertNotIn("data-dir", host.config.read_text())
        self.assertFalse(self.takes_large_value(host))
        self.admin("stat", "/zookeeper-data")
        self.assertNotIn("differs", self.run_install(host))

    def test_a_value_that_pandod_reads_otherwise_is_refused_with_the_plain_form(self):
        self.found(1)
        (host,) = self.hosts
        before = host.config.read_text()
        edit(self.source(host), "max-value-bytes", "1KiB#small")
        self.assertIn('NAME = "VALUE"', self.run_install(host, "--replace", status=REFUSED))
        self.assertEqual(host.config.read_text(), before)

    def test_a_mistake_in_the_folder_leaves_the_server_as_it_is(self):
        self.found(1)
        (host,) = self.hosts
        intact, before = self.source(host).read_text(), (host.config.read_text(), host.process)
        for line, cause in (("jute.maxbuffer = 4194304", "write max-value-bytes"),
                            ("max-value-bytes = much", "much"), ("closed-root = off", "already")):
            self.source(host).write_text(f"{intact}{line}\n")
            self.assertIn(cause, self.run_install(host, status=USAGE))
        self.source(host).write_text(intact)
        edit(self.source(host, "backup.env"), "PANDO_BACKUP_KEEP", "30 # a month")
        self.assertIn("backup.env:5", self.run_install(host, "--replace", status=USAGE))
        edit(self.source(host, "backup.env"), "PANDO_BACKUP_KEEP")
        edit(self.source(host), "data-dir", "/var/lib/pando/other")
        self.assertIn("moves no data", self.run_install(host, "--replace"))
        self.assertEqual((host.config.read_text(), host.process), before)

    def test_settings_with_which_the_backups_would_fail_or_vanish_are_refused(self):
        self.found(1)
        (host,) = self.hosts
        source = self.source(host, "backup.env")
        intact = source.read_text()
        for lines, cause, status in (
                ("PANDO_BACKUP_TO=/run/backups", "cannot keep files in", USAGE),
                ("PANDO_BACKUP_TO=~/backups", "absolute path", USAGE),
                ("PANDO_BACKUP_TO=/var/lib/a\nPANDO_BACKUP_TO=/run/b", "/run/b", USAGE),
                ("PANDO_BACKUP_KEEP 30", "NAME=VALUE", USAGE),
                ("PANDO_BACKUP_T0=/var/lib/a", "did you mean PANDO_BACKUP_TO", REFUSED),
                ("PANDO_BACKUP_KEEP=thirty", "whole number", REFUSED)):
            with self.subTest(lines):
                source.write_text(f"{intact}{lines}\n")
                self.assertIn(cause, self.run_install(host, "--replace", status=status))
                self.assertEqual((host.root / "etc/pando/backup.env").read_text(), intact)

    def test_a_replaced_file_is_named_even_if_the_restart_fails(self):
        self.found(1)
        (host,) = self.hosts
        edit(host.root / "etc/pando/backup.env", "PANDO_BACKUP_KEEP", 99)
        edit(self.source(host), "max-value-bytes", "1KiB#small")
        self.assertIn("backup.env.replaced", self.run_install(host, "--replace", status=REFUSED))

    def test_a_command_that_is_killed_before_the_restart_makes_it_when_it_is_repeated(self):
        self.found(1)
        (host,) = self.hosts
        edit(self.source(host), "max-value-bytes", "1KiB")
        request = host.root / "run/restart"
        words = host.inside(harness.PANDO, "install", self.source(host).parent, "--replace")
        with subprocess.Popen(words, env=harness.clean_environment()) as command:
            harness.wait_until(request.exists, "the request for a restart")
            command.kill()
        request.unlink()
        self.assertTrue(self.takes_large_value(host))
        self.run_install(host, "--replace")
        self.assertFalse(self.takes_large_value(host))
        process = host.process
        self.run_install(host, "--replace")
        self.assertIs(host.process, process)

    def test_a_replaced_key_stays_and_a_new_one_is_tried(self):
        if not shutil.which("rclone"):
            self.skipTest("it needs rclone")
        keys = {name: f"[far]\ntype = local\nkey = {name}\n"
                for name in ("first", "second", "third")}
        (self.folder / "remotes").write_text(keys["first"])
        self.found(1, "--rclone-config=remotes", f"--backup-to=far:{self.folder}/bucket")
        (host,) = self.hosts
        installed = host.root / "etc/pando/rclone.conf"
        old = shutil.copytree(self.dir, self.folder / "old")

        def give(text):
            (self.dir / "rclone.conf").write_text(text)
            self.pando("renew")

        give("[far]\ntype = locl\n")
        self.assertIn("would fail", self.run_install(host, status=REFUSED))
        self.pando("add-app", "legacy", "--password")
        self.assertIn("would fail", self.run_install(host, status=REFUSED))
        self.assertEqual(installed.read_text(), keys["first"])
        give(keys["second"])
        self.install()
        self.assertEqual(installed.with_suffix(".conf.replaced").read_text(), keys["first"])
        self.pando("renew", "--dir", old)
        self.assertRegex(self.run_install(host, folder=old), "rclone.conf .* old copy")
        self.assertEqual(installed.read_text(), keys["second"])
        installed.write_text(keys["third"])
        self.pando("renew")
        self.assertRegex(self.run_install(host), "rclone.conf .* never had these keys")
        self.assertEqual(installed.read_text(), keys["third"])

    def test_a_first_installation_without_working_backups_does_the_rest_and_fails(self):
        if not shutil.which("rclone"):
            self.skipTest("it needs rclone")
        host = self.add_host(1)
        (self.folder / "remotes").write_text("[far]\ntype = local\n")
        self.pando("init", host.name, f"--base-port={self.port}", "--rclone-config=remotes",
                   f"--backup-to=far:{self.folder}/bucket")
        self.source(host, "rclone.conf").write_text("[far]\ntype = locl\n")
        said = self.run_install(host, status=REFUSED)
        self.assertRegex(said, "(?s)server 1 has started.*it has no working backups")
        self.assertTrue((host.root / "etc/pando/pandod.conf").exists())

    def test_a_host_that_never_had_the_replaced_key_does_not_get_it_from_an_old_copy(self):
        self.found(1)
        (host,) = self.hosts
        installed = host.root / "etc/pando/rclone.conf"
        (self.dir / "rclone.conf").write_text("[far]\nkey = leaked\n")
        old = shutil.copytree(self.dir, self.folder / "old")
        (self.dir / "rclone.conf").write_text("[far]\nkey = new\n")
        self.pando("renew")
        self.install()
        self.pando("renew", "--dir", old)
        for options in ((), ("--replace",)):
            self.assertIn("rclone.conf differs", self.run_install(host, *options, folder=old))
            self.assertIn("key = new", installed.read_text())
        installed.unlink()
        self.run_install(host, folder=old)
        self.assertIn("key = leaked", installed.read_text())

    def test_a_host_that_never_had_an_earlier_value_does_not_get_it_from_an_old_copy(self):
        self.found(1, "--set=max-value-bytes=1KiB")
        (host,) = self.hosts
        old = shutil.copytree(self.dir, self.folder / "old")
        edit(old / "hosts" / host.name / "pandod.conf", "max-value-bytes", "4MiB")
        self.assertIn("max-value-bytes differs", self.run_install(host, folder=old))
        self.assertFalse(self.takes_large_value(host))


if __name__ == "__main__":
    harness.main()
