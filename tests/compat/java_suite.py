"""java_suite.py [--zookeeper]: tests the Java client's zkCli and Curator's recipes on three servers
of Pando, or of real ZooKeeper. Each test kills a server.
"""

import pathlib
import socketserver
import subprocess
import sys
import threading

import harness
from harness import servers
import zkcli


class Control(socketserver.StreamRequestHandler):
    """Handles one line from a test: `kill ADDRESS`, or `start` to start the killed servers."""

    def handle(self):
        words = self.rfile.readline().decode().split()
        try:
            if words[0] == "kill":
                self.server.ensemble.kill(words[1])
            else:
                self.server.ensemble.start()
            self.wfile.write(b"done\n")
        except Exception as error:  # reported by the test
            self.wfile.write(f"{error!r}\n".encode())


def recipes(ensemble):
    """Runs the tests of Curator's recipes. Returns True if they pass."""
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Control) as control:
        control.ensemble = ensemble
        threading.Thread(target=control.serve_forever, daemon=True).start()
        # With PANDO_ENDPOINTS, the recipes are also tested beside Pando's own locks.
        own = isinstance(ensemble, servers.Pando)
        environment = ensemble.ensemble.environment() if own else harness.clean_environment()
        done = subprocess.run(
            ["mvn", "-q", "-B", "-f", str(servers.COMPAT / "java" / "pom.xml"), "test",
             f"-DbuildDirectory={servers.BUILD / 'java'}",
             f"-Dservers={','.join(ensemble.addresses)}",
             f"-Dpando={harness.PANDO}", f"-Dcontrol={control.server_address[1]}"],
            check=False, env=environment)
        control.shutdown()
    return done.returncode == 0


def main():
    servers.need("mvn", "maven")
    servers.need("javac", "default-jdk-headless")
    kind = servers.ZooKeeper if "--zookeeper" in sys.argv else servers.Pando
    with harness.scratch_folder("java") as folder:
        ensemble = kind(pathlib.Path(folder, "servers"), count=3)
        try:
            ensemble.start()
            passed = [zkcli.passes(ensemble), recipes(ensemble)]
        finally:
            ensemble.close()
    print(f"zkCli: {passed[0]}, recipes: {passed[1]}")
    sys.exit(0 if all(passed) else 1)


if __name__ == "__main__":
    main()
