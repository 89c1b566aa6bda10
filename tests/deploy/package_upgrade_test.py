"""Upgrades the package of the last release to that of scripts/package, with nobody to answer dpkg.

The earlier package has its release's maintainer scripts, conffiles and units, but no programs,
which dpkg only replaces. So no release is compiled. `make test-package` runs this as root."""

import pathlib
import subprocess
import tempfile
import unittest

import harness
from deploy import debian_machine

CONFIG = "etc/pando/pandod.conf"


def output(*words, **more):
    return subprocess.check_output(words, cwd=harness.ROOT, text=True, **more)


def pack_release(package):
    version, commit = (output("scripts/released", what).strip() for what in ("version", "commit"))
    places = {"deploy/systemd/pandod.conf": CONFIG,
              "deploy/systemd/pandod.service": "usr/lib/systemd/system/pandod.service",
              **{f"deploy/debian/{name}": f"DEBIAN/{name}"
                 for name in ("conffiles", "postinst", "prerm", "postrm")}}
    with tempfile.TemporaryDirectory() as folder:
        top = pathlib.Path(folder) / "package"
        for source, place in places.items():
            (top / place).parent.mkdir(parents=True, exist_ok=True)
            (top / place).write_text(output("git", "show", f"{commit}:{source}"))
            (top / place).chmod(0o755 if place.startswith("DEBIAN/p") else 0o644)
        (top / "DEBIAN/control").write_text(
            f"Package: pando\nVersion: {version}\nArchitecture: all\nMaintainer: Pando\n"
            "Description: the packaging of a release\n")
        output("dpkg-deb", "--build", top, package)


class Upgrades(unittest.TestCase):
    def dpkg(self, *words):
        done = subprocess.run(["chroot", self.root, "dpkg", "--refuse-confold,confdef", *words],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_no_upgrade_and_no_way_back_asks_or_changes_the_configuration(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = folder / "root"
        debian_machine.install_system(self.root)
        output(harness.PANDO, "init", "a", "--dir", folder / "ensemble")
        of_init = (folder / "ensemble/hosts/a/pandod.conf").read_text()
        config = self.root / CONFIG
        pack_release(self.root / "old.deb")
        for is_set_up in False, True:
            with self.subTest(is_set_up=is_set_up):
                self.dpkg("--purge", "pando")
                self.assertFalse(config.exists())
                self.dpkg("--install", "/old.deb")
                if is_set_up:
                    config.write_text(of_init)
                    config.chmod(0o640)
                before = config.read_text(), config.stat().st_mode
                for package in "/pando.deb", "/old.deb", "/pando.deb", "/pando.deb":
                    self.dpkg("--install", package)
                    self.assertEqual((config.read_text(), config.stat().st_mode), before)
                    self.assertEqual(list(config.parent.iterdir()), [config])


if __name__ == "__main__":
    unittest.main()
