"""The story on Debian hosts with systemd and Debian's ZooKeeper. The host `a` is also the
administrator's machine. `make test-package` runs this as root."""

import pathlib
import re
import shlex
import subprocess
import unittest

import harness
from deploy import debian_hosts
from story import manual, steps
from story.deployment import Deployment, Files

MIGRATION = (harness.ROOT / "docs/migration.md").read_text()
PRODUCTION = manual.platform_blocks(*manual.GUIDES, kubernetes=False)
INSTALL = "2. Install it on each host"
ADOPT = "Adopt a running ensemble"
ZOOKEEPERS = "abc"
DATA_DIR = "/var/lib/zookeeper"
STATUS = "/usr/share/zookeeper/bin/zkServer.sh status"


def quoted_in_migration(beginning: str) -> str:
    (command,) = re.findall(f"`({beginning}[^`]*)`", MIGRATION)
    return str(command).replace("DIR", DATA_DIR)


class Hosts(Deployment):
    def __init__(self, hosts: dict[str, debian_hosts.Host]) -> None:
        self.hosts = hosts
        self.admin = hosts["a"]
        self.exports = ""

    def type(self, script: str) -> None:
        """Runs the script in the administrator's shell, which keeps its variables."""
        self.admin.output(self.exports + script)
        self.exports += "".join(re.findall(r"(?m)^export .*\n", script))

    def follow(self, *headings: str) -> None:
        for heading in headings:
            self.type(PRODUCTION[heading][0])

    def hand_out(self) -> Files:
        """As the manual says, this corrects the path of the key store in the properties."""
        files = {file.name: file.read_bytes()
                 for file in self.admin.root.glob("root/ensemble/apps/shop.*")}
        files["shop.properties"] = files["shop.properties"].replace(b"/root/ensemble/apps/", b"")
        return files

    def start_zookeeper(self) -> str:
        self.hosts["d"].output("systemctl disable zookeeper && systemctl stop zookeeper")
        lines = [f"server.{myid}={name}:2888:3888" for myid, name in enumerate(ZOOKEEPERS, 1)]
        for myid, name in enumerate(ZOOKEEPERS, 1):
            self.hosts[name].output(f"""
                systemctl stop zookeeper
                sed -i 's,^dataDir=.*,dataDir={DATA_DIR},' /etc/zookeeper/conf/zoo.cfg
                echo {myid} >/etc/zookeeper/conf/myid
                printf '\\n%s\\n' {shlex.join(lines)} >>/etc/zookeeper/conf/zoo.cfg
                systemctl start zookeeper""")
        for name in ZOOKEEPERS:
            self.hosts[name].wait_for(STATUS)
        return ",".join(f"{name}:2181" for name in ZOOKEEPERS)

    def move(self) -> None:
        rehearsal = manual.blocks("migration.md")["Moving from ZooKeeper, and back"][0]
        for name in ZOOKEEPERS:
            self.hosts[name].output(f"cd / && runuser -u zookeeper -- {rehearsal}")
        for name in ZOOKEEPERS:
            self.hosts[name].output(quoted_in_migration("systemctl disable zookeeper"))
            self.hosts[name].wait_for(STATUS)
        self.type(quoted_in_migration("pando finalize-move"))

    def adopt(self) -> None:
        self.follow(ADOPT, INSTALL)
        for name in ZOOKEEPERS:
            self.hosts[name].wait_for(f"ls /var/lib/pando/backups/*-{name}.snapshot")

    def add_app(self) -> Files:
        command = PRODUCTION["Add an application"][0].splitlines()[0]
        self.type(f"{command} --path /shop --path /shop-jobs")
        return self.hand_out()

    def demand_tls(self) -> None:
        self.type(PRODUCTION[ADOPT][1])
        self.follow(INSTALL)
        # A moved server takes a setting from the folder like any other.
        self.type("echo 'log-format = json' | tee -a ensemble/hosts/*/pandod.conf")
        self.follow("Change a setting")
        for name in ZOOKEEPERS:
            self.hosts[name].wait_for("journalctl -u pandod-zookeeper -o cat | grep '^{'")

    def replace_host(self) -> None:
        self.hosts["c"].configure_network("link set lan down")
        self.follow("Replace a host", "Add a server", INSTALL, "Renew the certificates", INSTALL)
        self.admin.wait_for("pando --profile ensemble/admin.profile member check-voters 3")

    def save_backup(self) -> None:
        self.type("""
            systemctl start pando-backup.service
            cp "$(ls /var/lib/pando/backups/*.snapshot | tail -n 1)" last.backup""")

    def withdraw_app(self) -> Files:
        self.follow("Withdraw a profile", INSTALL)
        return self.hand_out()

    def renew(self) -> Files:
        self.follow("Renew the certificates", INSTALL)
        return self.hand_out()

    def restore(self) -> None:
        self.type(PRODUCTION["Restore a backup"][0].strip() + " --yes")

    def pando(self, *words: str) -> subprocess.CompletedProcess[str]:
        return self.admin.shell(shlex.join(["pando", "--profile=ensemble/admin.profile", *words]))

    def as_client(self, folder: pathlib.Path, words: list[str]) -> list[str]:
        return ["nsenter", "--net", f"--target={self.admin.systemd}", "unshare", "--mount",
                "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"',
                str(self.admin.root / "etc/hosts"), *words]


class OnHosts(steps.Story, unittest.TestCase):
    def setUp(self) -> None:
        self.deployment = Hosts(self.enterContext(debian_hosts.booted("zookeeperd")))


if __name__ == "__main__":
    unittest.main()
