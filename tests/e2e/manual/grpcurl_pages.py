"""Runs the commands of the manual's pages that use grpcurl, which `make test-go` builds."""

import harness
from docs_test import WITH_GRPCURL, PageCase


class Grpcurl(PageCase):
    def test_commands_succeed(self):
        self.assertGreater(sum(map(self.run_page, WITH_GRPCURL)), 0)


if __name__ == "__main__":
    harness.main()
