"""Pando and ZooKeeper as production runs them: with mutual TLS for clients and between servers.

Both have the same certificates, with P-256 keys. Each has `client_flags` for `pando bench`.
"""

import pathlib

from .. import certs, servers
from ..system import free_ports
from . import systems

CREDENTIAL = "digest:bench:password"
STORE_PASSWORD = "password"
SESSION_TIMEOUTS_MS = (4_000, 600_000)  # no session may expire while 10,000 clients reconnect


class Pando(systems.Pando):
    def __init__(self, folder: pathlib.Path, count: int = 3) -> None:
        self.certs = files = certs.Certs(folder / "certs", "127.0.0.1")
        super().__init__(folder, *files.server_flags(), *files.peer_flags(), "--http-tls=off",
                         count=count)
        self.ensemble.client_flags = list(files.client_flags())
        self.client_flags = (*files.client_flags(), "--auth", CREDENTIAL)
        self.secure: dict[str, str] = {}
        for server, port in zip(self.servers.values(), free_ports(count), strict=True):
            self.secure[f"127.0.0.1:{server.ports[3]}"] = f"127.0.0.1:{port}"
            server.flags.append(f"--listen-zookeeper-tls=127.0.0.1:{port}")

    def endpoints(self, protocol: str) -> list[str]:
        # The plaintext port tells the leader without certificates.
        ordered = sorted(self.addresses,
                         key=lambda one: "Mode: follower" in servers.four_letters(one, "srvr"))
        return [self.secure[one] if protocol == "zookeeper" else self.servers[one].endpoint
                for one in ordered]


class ZooKeeper(systems.ZooKeeper):
    """It uses Netty, as TLS requires, and the JDK's TLS, which is its default."""

    def __init__(self, folder: pathlib.Path, count: int = 3) -> None:
        super().__init__(folder, count, timeouts_ms=SESSION_TIMEOUTS_MS)
        files = certs.Certs(folder / "certs", "127.0.0.1")
        self.client_flags = (*files.client_flags(), "--auth", CREDENTIAL)
        self.secure: dict[str, str] = {}
        stores = {"keyStore.location": files.pkcs12("server", STORE_PASSWORD),
                  "keyStore.password": STORE_PASSWORD,
                  "trustStore.location": files.path("ca.crt"), "trustStore.type": "PEM"}
        for i, (address, port) in enumerate(zip(self.addresses, free_ports(count), strict=True), 1):
            self.secure[address] = f"127.0.0.1:{port}"
            lines = ["serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory",
                     f"secureClientPort={port}", "secureClientPortAddress=127.0.0.1",
                     "sslQuorum=true",
                     *(f"{prefix}.{name}={value}" for prefix in ("ssl", "ssl.quorum")
                       for name, value in stores.items())]
            with open(folder / f"zoo-{i}.cfg", "a") as config:
                config.writelines(f"{line}\n" for line in lines)

    def endpoints(self, protocol: str) -> list[str]:
        return [self.secure[address] for address in super().endpoints(protocol)]
