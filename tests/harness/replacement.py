"""Machines on which a real ZooKeeper and `pandod --from-zookeeper` replace each other."""

import contextlib
import os
import re
import subprocess
import sys
import time

from . import servers
from . import zookeeper_client as zk
from .pando import Server
from .system import clean_environment, free_ports
from .waiting import wait_until

JAVA = ["java", "-Xshare:auto", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"]
OWN_NETWORK = "TEST_HAS_OWN_NETWORK"
SUBNET = "192.0.2"
CANNOT_TRUNCATE_STATUS = 13


def enter_own_network():
    """Starts this program again in a network namespace, where machines get addresses that are not
    loopback. Nothing can be downloaded from then on. It needs root."""
    if OWN_NETWORK not in os.environ:
        os.environ[OWN_NETWORK] = "1"
        os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.orig_argv[1:]])
    commands = ["link set lo up", *(f"address add {SUBNET}.{i}/32 dev lo" for i in range(1, 10))]
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands) + "\n", text=True, check=True)


class Machine(Server):
    """`process` is the pandod that spawn() has started, or the ZooKeeper of spawn_zookeeper()."""

    def __init__(self, folder, server_id):
        self.zoo_data, self.zoo_logs = folder / "data", folder / "logs"
        super().__init__(folder, server_id=server_id, data_dir=self.zoo_data / "pando")
        self.host = f"{SUBNET}.{server_id}" if OWN_NETWORK in os.environ else "127.0.0.1"
        self.address = f"{self.host}:{self.ports[3]}"
        self.election_port, self.admin_port, self.secure_port = free_ports(3)
        self.zoo_cfg = folder / "zoo.cfg"
        self.java = JAVA
        self.class_path = None  # of another release than the usual one
        self.group = None  # of ZooKeeper's process
        self.zoo_data.mkdir(parents=True)
        (self.zoo_data / "myid").write_text(f"{server_id}\n")

    def configure(self, *lines):
        with open(self.zoo_cfg, "a") as file:
            file.writelines(f"{line}\n" for line in lines)

    def command(self, *more):
        return [self.pandod, f"--from-zookeeper={self.zoo_cfg}", f"--listen-client={self.endpoint}",
                f"--listen-http=127.0.0.1:{self.ports[2]}", *self.flags, *more]

    def run_zookeeper(self):
        """Returns the process, which has the options of java.env, as from zkServer.sh."""
        script = 'test ! -e java.env || . ./java.env; exec "$0" $SERVER_JVMFLAGS "$@"'
        with open(self.folder / "zookeeper.log", "ab") as log:
            return subprocess.Popen(
                ["sh", "-c", script, *self.java, "-cp",
                 self.class_path or f"{servers.zookeeper_jars()}/*",
                 "org.apache.zookeeper.server.quorum.QuorumPeerMain", self.zoo_cfg],
                stdout=log, stderr=log, cwd=self.folder, env=clean_environment(), group=self.group)

    def spawn_zookeeper(self):
        assert self.process is None, "already started"
        self.process = self.run_zookeeper()

    def srvr(self):
        return servers.four_letters(self.address, "srvr")

    def serves(self):
        answer = self.srvr()
        return "Mode:" in answer and "Takeover:" not in answer

    def wait(self, condition, what):
        def holds():
            assert self.process is None or self.process.poll() is None, "the server has ended"
            # Servers that convert their data need the processors more than this loop.
            return condition() or time.sleep(0.05)

        try:
            return wait_until(holds, what)
        except AssertionError as error:
            raise AssertionError(f"server {self.id}: {error}\n{self.log()}") from None

    def replace(self):
        """One step of a rolling update. It ends when the usual probe succeeds, or when the server
        says that it lacks its data or another voter, as it does in tests without ZooKeepers."""
        self.close()
        self.spawn()
        self.wait(lambda: re.search("Mode:|this server has no data|must be back", self.srvr()),
                  "the probe")

    def go_back(self):
        self.close()
        self.pando("snapshot", "to-zookeeper", self.zoo_cfg)
        self.spawn_zookeeper()

    def wait_until_back(self):
        """Waits until ZooKeeper serves, and restarts it once as a supervisor would. It ends if it
        has uncommitted writes of Pando and joins a leader that is just being established."""
        wait_until(lambda: self.process.poll() is not None or self.serves() or time.sleep(0.05),
                   "ZooKeeper")
        if self.process.poll() == CANNOT_TRUNCATE_STATUS:
            self.process = self.run_zookeeper()
        self.wait(self.serves, "ZooKeeper")

    def is_fenced(self):
        return any(self.folder.glob("*/version-2/log.7fffffffffffffff"))

    @contextlib.contextmanager
    def client(self):
        """Waits until the server serves, and yields a session of the superuser."""
        self.wait(self.serves, "serving")
        with contextlib.closing(zk.Client(self)) as client:
            client.connect()
            client.add_auth("digest", "super:test")
            client.call(zk.SYNC, zk.text("/"))
            yield client


class Site(contextlib.AbstractContextManager):
    """The machines of one ensemble, with the observers last. `lines` go into each zoo.cfg."""

    def __init__(self, folder, *lines, voters=3, observers=0, ports_in_lines=False):
        self.machines = [Machine(folder / f"machine-{i + 1}", i + 1)
                         for i in range(voters + observers)]
        self.voters = self.machines[:voters]
        self.server_lines = [
            f"server.{one.id}={one.host}:{one.ports[1]}:{one.election_port}:" +
            ("participant" if one.id <= voters else "observer") +
            (f";{one.ports[3]}" if ports_in_lines else "") for one in self.machines]
        if len(self.machines) == 1:
            self.machines[0].flags.append(f"--listen-peer=127.0.0.1:{self.machines[0].ports[1]}")
        for one in self.machines:
            one.configure(
                f"dataDir={one.zoo_data}", f"dataLogDir={one.zoo_logs}", "tickTime=2000",
                "initLimit=10", "syncLimit=5", "preAllocSize=1024", f"clientPort={one.ports[3]}",
                *([] if OWN_NETWORK in os.environ else ["clientPortAddress=127.0.0.1"]),
                "admin.serverAddress=127.0.0.1", f"admin.serverPort={one.admin_port}",
                f"DigestAuthenticationProvider.superDigest={servers.SUPER_DIGEST}",
                *(self.server_lines if len(self.machines) > 1 else []), *lines)

    def start_zookeepers(self, machines=None):
        for one in machines or self.machines:
            one.spawn_zookeeper()
        for one in machines or self.machines:
            one.wait(one.serves, "ZooKeeper")

    def leader(self):
        return wait_until(
            lambda: next((one for one in self.voters if "Mode: leader" in one.srvr()), None),
            "a leader")

    def __exit__(self, *_):
        for one in self.machines:
            one.close()
