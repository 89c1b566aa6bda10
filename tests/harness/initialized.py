"""One server as `pando init` sets it up, with the profiles of its folder."""

import os
import shutil
import signal
import ssl
import subprocess

from .pando import PANDO, Server
from .system import clean_environment, free_base_port
from .waiting import DEADLINE_S, wait_until


class InitializedServer(Server):
    """`dir` is the folder of `pando init`. The method `pando` runs as the administrator."""

    def __init__(self, folder):
        base = free_base_port()
        super().__init__(folder, ports=range(base, base + 4))
        self.dir = self.folder / "ensemble"
        self.etc = self.folder / "etc"

    def command(self, *more):
        return [self.pandod, "--config", str(self.etc / "pandod.conf"), "--data-dir",
                str(self.data_dir), *more]

    def pando(self, *words, check=True):
        profile = self.dir / "admin.profile"
        options = ["--profile", profile, "--timeout=60s"] if profile.exists() else []
        done = subprocess.run([os.path.abspath(PANDO), *map(str, [*options, *words])],
                              cwd=self.folder, env=clean_environment(), text=True,
                              capture_output=True, timeout=DEADLINE_S, check=False)
        assert done.returncode == 0 or not check, f"{words}: {done.stderr}"
        return done

    def found(self):
        self.pando("init", "127.0.0.1", f"--base-port={self.ports[0]}")
        self.install()
        self.spawn()
        self.pando("bootstrap")
        return self

    def install(self):
        """Does what `pando install` does, with a folder of the test in place of /etc/pando."""
        shutil.copytree(self.dir / "hosts/127.0.0.1", self.etc, dirs_exist_ok=True)
        config = self.etc / "pandod.conf"
        config.write_text(config.read_text().replace("/etc/pando", str(self.etc)))
        self.https = ssl.create_default_context(cafile=self.dir / "monitoring.profile")
        self.https.load_cert_chain(self.dir / "monitoring.profile")
        if self.process is not None:
            self.process.send_signal(signal.SIGHUP)

    def add_app(self, name):
        self.pando("add-app", name)
        return self.dir / f"apps/{name}.profile"

    def rotate_ca(self):
        """Takes the next step of a rotation in `dir`, once the server has the one before."""
        wait_until(lambda: self.pando("rotate-ca", check=False).returncode == 0, "rotate-ca")
