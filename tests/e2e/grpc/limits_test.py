"""Tests that gRPC and the ZooKeeper port have the same limits (docs/limits.md)."""

import harness
from harness import zookeeper_client as zk


class LimitsTest(harness.TestCase):
    def start(self, *flags):
        self.one = self.server(*flags).start()
        self.zookeeper = self.connect()

    def connect(self):
        client = zk.Client(self.one)
        self.addCleanup(client.close)
        self.assertIsNotNone(client.connect())
        return client

    def refused(self, reason, *words):
        done = self.one.pando(*words, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(reason, done.stderr)
        return done.stderr

    def fails(self, code, call, *words, **more):
        with self.assertRaises(zk.Failed) as failed:
            call(*words, **more)
        self.assertEqual(failed.exception.code, code)

    def test_paths_and_data(self):
        self.start("--max-value-bytes=1000")
        self.one.pando("create", "/" + "g" * 4095, "x" * 1000)
        self.zookeeper.create("/" + "z" * 4095, b"x" * 1000)
        self.refused("65536", "create", "/" + "g" * 65536)
        self.fails(zk.BAD_ARGUMENTS, self.zookeeper.create, "/" + "z" * 65536)
        self.refused("TOO_LARGE", "create", "/g", "x" * 1001)
        self.fails(zk.BAD_ARGUMENTS, self.zookeeper.create, "/z", b"x" * 1001)
        self.one.pando("create", "-p", "/d" * 256)
        self.zookeeper.create("/d" * 255 + "/z")
        self.refused("256", "create", "/d" * 257)
        self.fails(zk.BAD_ARGUMENTS, self.zookeeper.create, "/d" * 257)

    def test_entries_of_an_acl(self):
        self.start()
        entries = [(31, "world", "anyone")] + [(1, "ip", f"10.0.0.{i}") for i in range(128)]
        words = ["world:anyone:cdrwa"] + [f"ip:10.0.0.{i}:r" for i in range(128)]
        self.zookeeper.create("/a", acl=entries[:128] * 100)
        self.one.pando("acl", "set", "/a", *words[:128] * 2)
        self.fails(zk.INVALID_ACL, self.zookeeper.create, "/b", acl=entries)
        self.refused("more than 128 entries", "acl", "set", "/a", *words)

    def test_identities(self):
        self.start()
        credentials = [f"u{i}:p" for i in range(61)] + ["long:" + "p" * 1019, "last:p"]
        flags = [f"--auth=digest:{credential}" for credential in credentials]
        self.one.pando(*flags[:62], "whoami")
        self.refused("UNAUTHENTICATED", *flags, "whoami")
        self.refused("UNAUTHENTICATED", flags[61] + "p", "whoami")
        for credential in credentials[:62]:
            self.zookeeper.add_auth("digest", credential)
        self.assertRaises(zk.Failed, self.zookeeper.add_auth, "digest", credentials[62])
        self.assertRaises(zk.Failed, self.connect().add_auth, "digest", credentials[61] + "p")

    @harness.smoke
    def test_full_tree_refuses_only_growth(self):
        self.start("--max-tree-bytes=16MiB")
        data = b"x" * 100_000
        with self.assertRaises(zk.Failed) as failed:
            for i in range(200):
                self.zookeeper.create(f"/n{i}", data)
        self.assertEqual(failed.exception.code, zk.SYSTEM_ERROR)
        self.assertGreater(i * len(data), 12 << 20)
        message = self.refused("QUOTA_EXCEEDED", "create", "/g", data.decode())
        self.assertIn("--max-tree-bytes", message)

        later = self.connect()
        self.assertEqual(later.get("/n0")[0], data)
        later.set("/n0", b"y" * len(data))
        self.fails(zk.SYSTEM_ERROR, later.set, "/n0", 3 * data)
        self.one.pando("rm", "/n1")
        later.delete("/n2")
        later.create("/again", data)


if __name__ == "__main__":
    harness.main()
