"""The host of the fixtures setup-*.tar.xz, for the script that records them and for their test."""

import os
from unittest import mock

from fixture_servers import FIRST_PORT, fixed_ports
from harness.hosts import HostsCase


class RecordedHost(HostsCase):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(fixed_ports())
        # The server gets all its settings from its file.
        self.enterContext(mock.patch.dict(os.environ))
        os.environ.pop("PANDO_WAL_SEGMENT_BYTES", None)
        self.port = FIRST_PORT + 10
        self.host = self.add_host(1)

    def views(self) -> dict[str, list[str]]:
        """Returns for each profile of the folder whom the server takes it for, and what is in
        its root."""
        profiles = [*self.dir.glob("*.profile"), *self.dir.glob("apps/*.profile")]
        return {str(file.relative_to(self.dir)): [
            line for words in (["whoami"], ["ls", "/"])
            for line in self.pando("--profile", file, *words).splitlines()
            if not line.startswith("pando: ")] for file in profiles}
