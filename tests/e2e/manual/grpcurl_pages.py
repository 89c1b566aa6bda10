"""Runs the commands of the manual's pages that use grpcurl, which `make test-long/go` builds."""

import subprocess

import harness
from docs_test import WITH_GRPCURL, PageCase
from harness import pages
from harness.certs import Certs


class Grpcurl(PageCase):
    def test_commands_succeed(self):
        self.assertGreater(sum(map(self.run_page, WITH_GRPCURL)), 0)

    def test_commands_succeed_with_a_profile(self):
        certs = Certs(self.folder / "certs")
        server = self.server(*certs.server_flags())
        server.https = certs.https()
        server.start()
        server.pando("create", "/shop", *certs.client_flags())
        profile = self.folder / "ensemble/apps/shop.profile"
        profile.parent.mkdir(parents=True)
        profile.write_text(certs.profile(f"{server.endpoint}/shop"))

        variables, *blocks = pages.blocks((harness.ROOT / "docs/api.md").read_text())
        exports = variables.text.replace("a:7400", server.endpoint)
        shell = {"cwd": self.folder, "env": self.environment(server), "stdin": subprocess.DEVNULL}
        for block in blocks:
            if "grpcurl " in block.text:
                self.run_block("api.md", block._replace(text=exports + block.text), shell)
        self.assertEqual(server.pando("get", "/shop/color", *certs.client_flags()).stdout, "blue")


if __name__ == "__main__":
    harness.main()
