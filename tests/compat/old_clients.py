"""The Java clients before 3.7 get a KeeperException at Pando's own limits. They would throw a
runtime exception at an error code that they do not know."""

import subprocess

import harness
from compat.released_zookeeper import JAVA, class_path
from harness import servers


class OldClients(harness.TestCase):
    def test_a_full_tree_and_a_full_namespace(self):
        server = self.server("--max-tree-bytes=16MiB").start()
        server.pando("create", "/plain")
        server.pando("namespace", "create", "/team", "--max-nodes", 3)
        server.pando("namespace", "grant", "/team", "ip:127.0.0.1", "write")
        # The client 3.4.14 cannot resolve any address on a current Java.
        for release in "3.4.12", "3.5.10", "3.6.4":
            for path in "/plain", "/team":
                with self.subTest(release=release, path=path):
                    done = subprocess.run(
                        [*JAVA, "-cp", class_path(release), servers.COMPAT / "OldClient.java",
                         f"localhost:{server.ports[3]}", path],
                        capture_output=True, text=True, timeout=120)
                    self.assertRegex(done.stdout, r"^[1-9]\d* SYSTEMERROR\n$", done.stderr[-2000:])


if __name__ == "__main__":
    harness.main()
