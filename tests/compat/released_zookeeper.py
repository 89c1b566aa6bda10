"""One server of any release of ZooKeeper, for the tests of `pando snapshot from-zookeeper`."""

import pathlib
import shutil
import subprocess

import harness
from harness import servers
from harness import zookeeper_client as zk

JAVA = ["java", "-Xshare:auto", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m"]
# So long that no session expires during a test.
SESSION_TIMEOUT_MS = 600_000


def class_path(version: str) -> str:
    """The jars of that release, and the libraries of the newest."""
    libraries = [jar for jar in servers.zookeeper_jars().glob("*.jar")
                 if not jar.name.startswith("zookeeper")]
    second = ("log4j:log4j:1.2.17" if version.startswith("3.4.")
              else f"org.apache.zookeeper:zookeeper-jute:{version}")
    own = []
    for artifact in (f"org.apache.zookeeper:zookeeper:{version}", second):
        own.append(servers.BUILD / "releases" / f"{'-'.join(artifact.split(':')[1:])}.jar")
        if not own[-1].exists():
            subprocess.run(["mvn", "-q", "-B", "dependency:copy", f"-Dartifact={artifact}",
                            f"-DoutputDirectory={own[-1].parent}"], check=True)
    return ":".join(map(str, own + libraries))


def superuser(port: int) -> zk.Client:
    client = zk.Client(None, timeout_s=harness.DEADLINE_S, port=port)
    client.connect(timeout_ms=SESSION_TIMEOUT_MS)
    client.add_auth("digest", "super:test")
    return client


class ReleasedZooKeeper:
    """With `myid`, it is an ensemble of one, which has epochs. `properties` are those of the JVM,
    without "zookeeper." before them."""

    def __init__(self, folder: pathlib.Path, version: str, properties: dict[str, object],
                 myid: int | None = None, log_dir: bool = False) -> None:
        self.folder = folder
        self.version = version
        self.data_dir = folder / "data"
        self.log_dir = folder / "logs" if log_dir else self.data_dir
        self.properties = {"extendedTypesEnabled": "true", "forceSync": "no",
                           "DigestAuthenticationProvider.superDigest": servers.SUPER_DIGEST,
                           "4lw.commands.whitelist": "*", "jmx.log4j.disable": "true", **properties}
        self.java = JAVA
        self.reap_interval_ms = 100_000_000  # of containers and TTL nodes
        self.process: subprocess.Popen[bytes] | None = None
        self.port, quorum, election = harness.free_ports(3)
        shutil.rmtree(folder, ignore_errors=True)
        self.data_dir.mkdir(parents=True)
        lines = [f"dataDir={self.data_dir}", f"dataLogDir={self.log_dir}", "tickTime=2000",
                 "initLimit=10", "syncLimit=5", f"clientPort={self.port}",
                 "clientPortAddress=127.0.0.1", "maxClientCnxns=0", "admin.enableServer=false",
                 f"maxSessionTimeout={SESSION_TIMEOUT_MS}"]
        if myid is not None:
            (self.data_dir / "myid").write_text(f"{myid}\n")
            lines += ["standaloneEnabled=false", f"server.{myid}=127.0.0.1:{quorum}:{election}"]
        (folder / "zoo.cfg").write_text("\n".join(lines) + "\n")

    def start(self) -> None:
        options = [f"-Dzookeeper.{name}={value}" for name, value in self.properties.items()]
        with open(self.folder / "zookeeper.log", "ab") as log:
            process = self.process = subprocess.Popen(
                [*self.java, *options, f"-Dznode.container.checkIntervalMs={self.reap_interval_ms}",
                 "-Dfile.encoding=UTF-8", "-cp", class_path(self.version),
                 "org.apache.zookeeper.server.quorum.QuorumPeerMain", str(self.folder / "zoo.cfg")],
                stdout=log, stderr=log)

        def serves() -> bool:
            if process.poll() is not None:
                raise AssertionError((self.folder / "zookeeper.log").read_text()[-4000:])
            return "Mode:" in servers.four_letters(f"127.0.0.1:{self.port}", "srvr")

        harness.wait_until(serves, f"ZooKeeper {self.version}", deadline_s=5 * harness.DEADLINE_S)

    def kill(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def convert_command(self, backup: pathlib.Path, *flags: str) -> list[str]:
        log_dir = [] if self.log_dir == self.data_dir else ["--log-dir", str(self.log_dir)]
        return [harness.PANDO, "snapshot", "from-zookeeper", str(self.data_dir), str(backup),
                "--stopped", *log_dir, *flags]
