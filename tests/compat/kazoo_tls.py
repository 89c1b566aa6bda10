"""kazoo_tls.py: tests kazoo over TLS at --listen-zookeeper-tls, with certificates on both sides:
operations, the client's identity, and refused connections. kazoo's own TLS test only creates a
node.
"""

import shutil
import subprocess
import sys

from harness import servers
from kazoo_suite import KAZOO, VENV
import harness
from harness.certs import Certs


def main():
    subprocess.run([str(KAZOO / "install")], check=True)
    with harness.scratch_folder("kazoo_tls") as folder:
        certs = Certs(folder / "certs", clients=("alice", "bob"))
        shutil.copy(Certs(folder / "other").path("ca.crt"), certs.path("other.crt"))
        port = harness.free_ports(1)[0]
        server = harness.Server(folder, *certs.server_flags(),
                                f"--listen-zookeeper-tls=127.0.0.1:{port}")
        try:
            server.spawn()
            harness.wait_until(lambda: "Mode:" in servers.four_letters(
                f"127.0.0.1:{server.ports[3]}", "srvr"), "serving")
            done = subprocess.run([str(VENV.absolute() / "bin" / "python"),
                                   str(KAZOO / "over_tls.py"), str(port), str(certs.folder)],
                                  timeout=120, check=False)
        finally:
            server.close()
        sys.exit(done.returncode)


if __name__ == "__main__":
    main()
