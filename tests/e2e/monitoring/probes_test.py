"""Tests the probes of the server and of the console with HAProxy's health checks."""

import csv
import socket
import subprocess

import harness
from harness.console import Console


class Probes(harness.TestCase):
    def test_haproxy_finds_only_what_serves(self):
        serving = self.server().start()
        console = Console(serving.environment())
        self.addCleanup(console.close)
        (self.folder / "unformed").mkdir()
        ensemble = harness.Ensemble(self.folder / "unformed")
        self.addCleanup(ensemble.close)
        alone = ensemble.servers[1]
        alone.spawn()
        checks = [(port, request, status)
                  for port, path, status in [(serving.ports[2], "/readyz", "200"),
                                             (alone.ports[2], "/readyz", "503"),
                                             (console.port, "/healthz", "200")]
                  for request in ("", path, f"HEAD {path}", f"GET {path}")]
        (stats,) = harness.free_ports(1)
        config = self.folder / "haproxy.cfg"
        config.write_text(
            f"global\n maxconn 100\n stats socket ipv4@127.0.0.1:{stats}\n"
            "defaults\n timeout connect 5s\n timeout check 5s\n" +
            "".join(f"backend b{i}\n option httpchk {request}\n"
                    f" server one 127.0.0.1:{port} check inter 200ms\n"
                    for i, (port, request, _) in enumerate(checks)))
        self.popen(["haproxy", "-db", "-f", config], stderr=subprocess.DEVNULL)

        def statuses():
            try:
                with socket.create_connection(("127.0.0.1", stats), harness.DEADLINE_S) as client:
                    client.sendall(b"show stat\n")
                    with client.makefile() as lines:
                        return [row["check_code"] for row in csv.DictReader(lines)
                                if row["svname"] == "one"]
            except ConnectionRefusedError:
                return []

        wanted = [status for _, _, status in checks]
        harness.wait_until(lambda: statuses() == wanted, "the status of each check")


if __name__ == "__main__":
    harness.main()
