"""The story's Java application on a server that `pando init` knows only by an address, whose
reverse name is not in the certificate. `make test-package` runs this as root."""

import types

import harness
from apps.curator import JARS, Curator
from harness import servers
from harness.hosts import HostsCase
from story.shop import Shop

THIS_MACHINE = types.SimpleNamespace(as_client=lambda folder, words: words)


class ByAddress(HostsCase):
    def test_java_connects_with_the_settings_of_add_app(self):
        Curator.download()
        self.found(1)
        self.pando("add-app", "shop")
        settings = (self.dir / "apps/shop.properties").read_bytes()
        # Use a newer ZooKeeper client than the one that Curator brings, because only the newer one
        # checks the reverse name.
        classpath = f"{servers.zookeeper_jars()}/*:{JARS}/*"
        shop = Shop(THIS_MACHINE, self.folder, {"shop.properties": settings}, classpath)
        self.addCleanup(shop.kill)
        self.assertEqual(shop.ask("order first"), "first")
        self.assertIn("first", self.admin("ls", "/shop/shop/orders"))


if __name__ == "__main__":
    harness.main()
