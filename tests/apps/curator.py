"""Curator with a chroot and mutual TLS, from Java's key stores.

Curator replaces its connection string by the client addresses in /zookeeper/config, if there are
any. It would then lose its TLS ports and its chroot, and get a lock that is held already.
"""

import pathlib
import subprocess
import threading

import harness
from apps.application import PATIENCE_S, Application
from harness import certs, servers
from harness.replacement import Machine

DRIVER = pathlib.Path(__file__).resolve().parent / "curator_driver"
JARS = harness.ROOT / "build" / "apps" / "curator"
CHROOT = "/curator"
PASSWORD = "changeit"


class Curator(Application):
    @staticmethod
    def download() -> None:
        servers.fetch_jars(DRIVER / "pom.xml", JARS, "-DincludeScope=runtime")

    def stores(self, prefix: str, key_store: str) -> list[str]:
        return [f"{prefix}.keyStore.location={key_store}", f"{prefix}.keyStore.password={PASSWORD}",
                f"{prefix}.trustStore.location={self.certs.path('trust.jks')}",
                f"{prefix}.trustStore.password={PASSWORD}"]

    def configure(self, machines: list[Machine]) -> None:
        self.machines = machines
        self.certs = certs.Certs(self.folder / "certs", *(one.host for one in machines))
        own = self.certs.path("server.jks")
        certs.run("keytool", "-importkeystore", "-srckeystore",
                  self.certs.pkcs12("server", PASSWORD), "-srcstorepass", PASSWORD, "-destkeystore",
                  own, "-deststorepass", PASSWORD, "-deststoretype", "JKS")
        certs.run("keytool", "-importcert", "-noprompt", "-file", self.certs.path("ca.crt"),
                  "-keystore", self.certs.path("trust.jks"), "-storepass", PASSWORD)
        for one in machines:
            one.configure("serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
                          f"secureClientPort={one.secure_port}", *self.stores("ssl", own),
                          "ssl.protocol=TLSv1.2",  # the only one of Curator's client
                          "sslQuorum=true", *self.stores("ssl.quorum", own))
        self.servers = ",".join(f"{one.host}:{one.secure_port}" for one in machines) + CHROOT

    def start(self) -> str:
        with self.machines[0].client() as client:
            client.create(CHROOT)
        self.turn = threading.Lock()  # of the driver, which answers one line at a time
        self.driver = self.spawn("driver", [
            "java", "-cp", f"{JARS}/*", "-Dzookeeper.client.secure=true",
            "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
            *self.stores("-Dzookeeper.ssl", self.certs.pkcs12("client", PASSWORD)),
            str(DRIVER / "Driver.java"), self.servers,
        ], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.answers = harness.Lines(self.driver.stdout)
        return "Curator " + next(JARS.glob("curator-recipes-*.jar")).stem.split("-")[-1]

    def ask(self, line: str) -> str:
        with self.turn:
            print(line, file=self.driver.stdin, flush=True)
            return str(self.answers.next(PATIENCE_S)).strip()

    def store(self, record: int) -> None:
        assert self.ask(f"/records/{record}") == f"/records/{record}"

    def coordinate(self, turn: int) -> None:
        assert self.ask("acquire") == "false", "the lock has two holders"
        assert self.ask("servers") == self.servers, "Curator has changed its connection string"

    def held_nodes(self) -> list[str]:
        return [CHROOT + self.ask("held")]

    def finish(self) -> None:
        self.ask("release")
        assert self.ask("acquire") == "true"

    def replicas(self) -> list[list[int]]:
        return [[int(word) for word in self.ask("records").split()]]
