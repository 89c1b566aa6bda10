"""Tests that the set-up commands trust the running ensemble over an outdated folder."""

import concurrent.futures
import shutil
import socket

import harness
from harness.hosts import REFUSED, USAGE, HostsCase


class StaleFolders(HostsCase):
    def test_an_old_copy_learns_members_settings_and_applications(self):
        self.found(3)
        shutil.copytree(self.dir, self.folder / "copy")
        self.pando("add-app", "shop", "--path=/a")
        for host in self.hosts:
            host.stop()
            host.flags = ["--max-value-bytes=4MiB"]
            host.start()
            harness.wait_until(lambda host=host: self.listens(host), "its ports")
        new = self.add_host(4)
        self.pando("add-server", new.name)
        self.install(new)
        self.assertIn('max-value-bytes = "4MiB"', new.config.read_text())
        self.await_voters(4)
        harness.wait_until(lambda: self.admin("member", "rm", 3, status=None), "the removal")
        self.hosts.pop(2).stop()
        self.pando("withdraw", "127.0.0.3")
        self.assertIn("Server 5", self.pando("add-server", "127.0.0.5"))

        first, self.dir = self.dir, self.folder / "copy"
        self.assertIn("Server 6", self.pando("add-server", "127.0.0.6", "--dir=copy"))
        self.rotate("--dir=copy")
        self.assertEqual({path.name[-1] for path in (self.dir / "hosts").iterdir()}, set("1246"))
        for command in ["renew"], ["rotate-ca"], ["add-app", "blog"]:
            said = self.pando(*command, "--dir", first, status=REFUSED)
            self.assertIn("trusts a CA that the folder lacks", said)
        self.rotate("--dir=copy")
        self.rotate("--dir=copy")
        new.stop()
        new.start()
        self.using("apps/shop", f"--endpoints={new.name}:{self.port}", "create", "/a")
        self.pando("renew", "--dir", first, status=REFUSED)

    def test_a_profile_or_a_server_of_another_ensemble_changes_nothing(self):
        self.found(1)
        other = self.add_host(2)
        self.pando("init", other.name, f"--base-port={self.port}", "--dir=staging")
        self.install(other, folder=self.folder / "staging")
        before = (self.dir / "admin.profile").read_text()
        for command in (["add-app", "trial"], ["renew"], ["rotate-ca"], ["withdraw", "admin"],
                        ["add-server", "127.0.0.3"], ["init", "--adopt"]):
            said = self.pando("--profile=staging/admin.profile", *command, status=USAGE)
            self.assertIn("another ensemble", said)
            self.pando(f"--endpoints={other.name}:{self.port}", *command, status=REFUSED)
        self.assertEqual((self.dir / "admin.profile").read_text(), before)
        self.assertNotIn("trial", self.admin("ls", "/"))

    def test_a_lost_folder_is_replaced_without_a_restart(self):
        self.found(3, "--name=zk.example")
        self.pando("add-app", "shop")
        old = (self.dir / "apps/shop.profile").read_text()
        shutil.rmtree(self.dir)
        processes = [host.process for host in self.hosts]
        self.pando("init", "--adopt", "--profile", self.hosts[0].root / "etc/pando/admin.profile")
        self.install()
        (self.folder / "old.profile").write_text(old)
        self.pando("--profile=old.profile", "create", "/with-the-old")
        self.using("apps/shop", "create", "/with-the-new")
        self.rotate()
        self.rotate()
        self.await_clean_report()
        self.using("apps/shop", "--tls-server-name=zk.example", "stat", "/with-the-old")
        self.assertFalse(self.gets_in(old, self.hosts[0]))
        self.assertEqual([host.process for host in self.hosts], processes)

    def test_a_server_that_answers_late_in_a_rotation_needs_no_restart(self):
        self.found(3)
        late = self.hosts[2]
        shutil.rmtree(self.dir)
        self.pando("init", "--adopt", "--profile", late.root / "etc/pando/admin.profile")
        self.install()
        late.stop()
        harness.wait_until(lambda: self.admin("create", "/a", status=None), "the new profile")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            # This socket fails the command's first question, and the server gets the later ones.
            with socket.create_server((late.name, self.port)) as absent:
                absent.settimeout(harness.DEADLINE_S)
                rotation = pool.submit(self.pando, "rotate-ca")
                absent.accept()[0].close()
            late.start()
            self.assertNotIn("has not reported", rotation.result())
        processes = [host.process for host in self.hosts]
        self.install()
        self.assertEqual([host.process for host in self.hosts], processes)

    def test_a_new_folder_names_the_server_whose_settings_it_has_assumed(self):
        self.found(3)
        first, second, silent = self.hosts
        shutil.rmtree(self.dir)
        silent.stop()
        said = self.pando("init", "--adopt", "--profile", first.root / "etc/pando/admin.profile")
        self.assertRegex(said, "server 3 has not reported its settings.* installing it restarts")
        self.assertEqual(said.count("has not reported"), 1, said)
        silent.start()
        before = [host.process for host in self.hosts]
        self.install()
        self.assertEqual([first.process, second.process], before[:2])
        self.assertIsNot(silent.process, before[2])
        self.rotate()
        self.rotate()
        self.await_clean_report()


if __name__ == "__main__":
    harness.main()
