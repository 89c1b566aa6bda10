"""Hosts for the commands of docs/production.md, on which `pando install` is the real one.

Host N is 127.0.0.N, and has its own /etc, /run and /var/lib, which needs root. The test starts the
servers in the place of systemd; tests/story has a real one."""

import json
import os
import signal
import socket
import subprocess

from . import PANDO, PANDOD, TestCase
from .system import clean_environment, free_base_port
from .waiting import DEADLINE_S, wait_until

ENTER = 'for top in var/lib run etc; do mount --bind "$0/$top" "/$top"; done; exec "$@"'
SYSTEMCTL = """#!/bin/sh
case $1 in
  is-active) [ -e /run/active ] ;;
  restart) touch /run/restart; timeout 120 sh -c 'while [ -e /run/restart ]; do sleep 0.1; done' ;;
esac
"""
REFUSED, USAGE = 1, 2


class Host:
    def __init__(self, folder, server_id):
        self.id = server_id
        self.name = f"127.0.0.{server_id}"
        self.root = folder / self.name
        self.data_dir = self.root / "var/lib/pando/data"
        self.config = self.root / "etc/pando/pandod.conf"
        self.flags = []
        self.process = None
        for top in ("bin", "etc", "run/systemd/system", "var/lib"):
            (self.root / top).mkdir(parents=True)
        (self.root / "etc/passwd").write_text("pando:x:0:0::/:/bin/false\n")
        (self.root / "bin/systemctl").write_text(SYSTEMCTL)
        (self.root / "bin/systemctl").chmod(0o755)

    def inside(self, *words):
        return ["unshare", "--mount", "sh", "-ec", ENTER, self.root,
                "env", f"PATH={self.root}/bin:{os.environ['PATH']}", *words]

    def start(self):
        if self.process is None:
            with open(self.root / "log", "ab") as log:
                self.process = subprocess.Popen(
                    self.inside(PANDOD, "--config=/etc/pando/pandod.conf", *self.flags),
                    env=clean_environment(), stderr=log)
            (self.root / "run/active").touch()

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None
            (self.root / "run/active").unlink()

    def run_install(self, *words):
        """Runs `pando install`, and returns its exit status and output. Restarts the server
        whenever the command asks for that."""
        request = self.root / "run/restart"
        with subprocess.Popen(self.inside(PANDO, "install", *words), env=clean_environment(),
                              text=True, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as command:
            while command.poll() is None:
                wait_until(lambda: request.exists() or command.poll() is not None, "pando install")
                if request.exists():
                    self.stop()
                    self.start()
                    request.unlink()
            return command.returncode, command.stdout.read()


class HostsCase(TestCase):
    def setUp(self):
        super().setUp()
        if os.geteuid() != 0:
            self.skipTest("hosts with their own /etc need root")
        self.port = free_base_port(5)
        self.dir = self.folder / "ensemble"
        self.hosts = []

    def add_host(self, number):
        host = Host(self.folder, number)
        self.addCleanup(host.stop)
        self.hosts.append(host)
        return host

    def pando(self, *words, status=0):
        """Runs `pando`, and returns its output. If `status` is None, returns whether it has
        succeeded instead."""
        done = subprocess.run([PANDO, *map(str, words)], cwd=self.folder, text=True,
                              env={**clean_environment(), "PANDO_TIMEOUT": "40s"},
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=DEADLINE_S,
                              check=False)
        if status is None:
            return done.returncode == 0
        self.assertEqual(done.returncode, status, f"{words}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def using(self, name, *words, **more):
        return self.pando("--profile", self.dir / f"{name}.profile", *words, **more)

    def admin(self, *words, **more):
        return self.using("admin", *words, **more)

    def listens(self, host):
        with socket.socket() as probe:
            return probe.connect_ex((host.name, self.port + 2)) == 0

    def install(self, *hosts, folder=None):
        for host in hosts or self.hosts:
            status, said = host.run_install((folder or self.dir) / "hosts" / host.name)
            self.assertEqual(status, 0, said)
            if host.process is not None:
                host.process.send_signal(signal.SIGHUP)
            host.start()
            wait_until(lambda host=host: self.listens(host), "its ports")

    def found(self, count, *options):
        names = [self.add_host(number + 1).name for number in range(count)]
        self.pando("init", *names, f"--base-port={self.port}", *options)
        self.install()
        self.admin("bootstrap")
        # The command ends when the ensemble serves, which takes only a majority of its servers.
        for name in names:
            endpoint = f"--endpoints={name}:{self.port}"
            wait_until(lambda endpoint=endpoint: self.admin(endpoint, "health", status=None),
                       f"{name} to serve")

    def rotate(self, *options):
        wait_until(lambda: self.pando("rotate-ca", "--timeout=5s", *options, status=None), "a step")
        self.install()

    def await_voters(self, count):
        wait_until(lambda: self.admin("member", "check-voters", count, status=None), "the voters")

    def gets_in(self, profile, host):
        """Returns whether the server of `host` accepts `profile`. The test uses a copy of the
        profile that also trusts the server's present certificate, so that only the server can
        refuse."""
        copy = self.folder / "tried.profile"
        copy.write_text(profile + (host.root / "etc/pando/tls/tls.crt").read_text())
        return self.pando("--profile", copy, f"--endpoints={host.name}:{self.port}", "--timeout=3s",
                          "whoami", status=None)

    def await_clean_report(self):
        self.admin("set", "-p", "/zookeeper/backup", "1h")
        command = [PANDO, "--profile", self.dir / "admin.profile", "doctor", "-o", "json",
                   "--skip=disk-speed,disk-space,memory,files,clocks"]
        reports = []

        def is_clean():
            done = subprocess.run(command, env=clean_environment(), capture_output=True,
                                  timeout=DEADLINE_S, check=False)
            reports.append(json.loads(done.stdout or "{}"))
            return reports[-1].get("status") == "ok"

        try:
            wait_until(is_clean, "a clean report")
        except AssertionError:
            self.fail(reports[-1])
