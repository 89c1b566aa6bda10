"""Tests a server whose large values are rewritten, so that LevelDB is behind the change log."""

import harness
from harness import zookeeper_client

NODES = 8
ROUNDS_MAX = 300
CHANGES_BYTES = 4 << 20
VALUE_BYTES = 200_000


def value(version):
    return str(version).ljust(VALUE_BYTES, ".")


class RewrittenValues(harness.TestCase):
    def rewrite_until_the_tree_lags(self, server, client):
        """Returns the nodes' version once the change log has dropped changes that LevelDB lacks."""
        for version in range(1, ROUNDS_MAX):
            for node in range(NODES):
                client.set(f"/n{node}", value(version).encode())
            metrics = server.metrics()
            behind = metrics["pando_store_lag_revisions"] * VALUE_BYTES
            if behind - metrics["pando_store_unstored_bytes"] > 2 * CHANGES_BYTES:
                return version
        self.fail("LevelDB has got every window")

    def test_kill_loses_neither_values_nor_history(self):
        server = self.server(f"--changes-bytes={CHANGES_BYTES}", "--max-tree-bytes=256MiB").start()
        client = zookeeper_client.Client(server)
        self.addCleanup(client.close)
        client.connect()
        client.create("/setting", b"kept")
        client.delete("/setting")
        for node in range(NODES):
            client.create(f"/n{node}")
        harness.wait_until(lambda: server.metrics()["pando_store_lag_revisions"] == 0, "stored")
        version = self.rewrite_until_the_tree_lags(server, client)
        server.kill()
        server.start()
        for node in range(NODES):
            self.assertEqual(server.pando("get", f"/n{node}").stdout, value(version))
        server.pando("undo", "/setting", "--yes")
        self.assertEqual(server.pando("get", "/setting").stdout, "kept")
        self.assertNotIn("damaged", server.log())


if __name__ == "__main__":
    harness.main()
