"""One application of `pando add-app` fills the tree, and nobody has set a limit."""

import harness
from harness.hosts import HostsCase


class FullTree(HostsCase):
    def fill_tree(self, application):
        for size in (100_000, 10_000, 1_000, 100, 0):
            while self.using(application, "create", "-s", "/leak-", "x" * size, status=None):
                pass

    def test_others_take_locks_and_the_administrator_shuts_it_out(self):
        self.found(3)
        for name in ("shop", "blog"):
            self.pando("add-app", name)
        for host in self.hosts:
            host.stop()
            host.flags = ["--max-tree-bytes=2MiB"]
            host.start()
            self.await_voters(3)
        self.using("apps/shop", "create", "/catalog", "x" * 100_000)
        self.fill_tree("apps/blog")
        self.assertIn("memory limit", self.using("apps/blog", "create", "/more", status=1))

        self.using("apps/shop", "create", "/order", "x" * 200)
        for name in ("shop", "blog"):
            self.using(f"apps/{name}", "lock", "/locks/orders", "--", "true")
        self.using("apps/shop", "acl", "set", "/catalog", "auth::cdrwa")

        leaked = (self.dir / "apps/blog.profile").read_text()
        self.pando("withdraw", "blog")
        for host in self.hosts:
            self.assertFalse(self.gets_in(leaked, host))
        self.admin("rm", "/blog/leak-0000000000")


if __name__ == "__main__":
    harness.main()
