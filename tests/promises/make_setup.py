"""make_setup.py ARCHIVE: sets up a host with the programs in PANDO_BIN, for stored_data_test.py.

It needs root. All keys and passwords are made for the fixture, and protect nothing. The archive has
a folder for each of the first two steps of a rotation of the CA, with:

  ensemble/        the folder of `pando init`
  host/            /etc/pando and /var/lib/pando of its server, after kill -9
  refused/         profiles that the server must not accept
  tree.jsonl       a dump of the tree
  expected.json    what the release has read with each profile, and its own nodes in /zookeeper

If the release can do that, the folder `kubernetes` has the files of `pando init --kubernetes`.
The fixtures of 0.4.0 and 0.5.0 were recorded with a server of 0.6.0.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys

import harness
from fixture_servers import pack
from recorded_host import RecordedHost

# The programs set the end of each certificate with this function of OpenSSL. With 100 more years,
# the test does not depend on the date.
LONG_LIVES = """
#include <openssl/asn1.h>
#include <time.h>
ASN1_TIME* X509_time_adj_ex(ASN1_TIME* end, int days, long seconds, time_t* from) {
  return ASN1_TIME_adj(end, from ? *from : time(NULL), days + (days > 0) * 36500, seconds);
}
"""
SETTINGS = 'wal-segment-bytes = "64KiB"\nzookeeper-words = "srvr,ruok"\n'


class Recording(RecordedHost):
    def has(self, *words: str) -> bool:
        """Returns whether the release's --help of a command has the last of the words."""
        return words[-1] in self.pando(*words[:-1], "--help")

    def refuse(self, profile: str, name: str) -> None:
        """Keeps a profile that the next commands shut out."""
        (self.folder / "refused").mkdir(exist_ok=True)
        shutil.copy(self.dir / f"{profile}.profile", self.folder / f"refused/{name}.profile")

    def set_up(self) -> None:
        self.pando("init", self.host.name, f"--base-port={self.port}",
                   "--backup-to=/var/lib/elsewhere")
        with open(self.dir / "hosts" / self.host.name / "pandod.conf", "a") as config:
            config.write(SETTINGS)
        (self.dir / "rclone.conf").write_text("[far]\ntype = local\n")
        self.pando("renew")
        self.install()
        self.admin("bootstrap")
        self.pando("add-app", "shop")
        self.using("apps/shop", "create", "/greeting", "hello")
        self.refuse("apps/shop", "of-the-first-ca")
        for _ in range(3):
            self.rotate()

    def use_commands_of_0_5_0(self) -> None:
        self.pando("add-app", "storm", "--path=/storm", "--path=/transactional")
        self.using("apps/storm", "create", "/storm")
        self.using("apps/storm", "create", "/storm/topology", "wordcount")
        self.pando("add-app", "legacy", "--password")
        self.install()
        if self.has("withdraw", "--retire"):
            self.pando("add-app", "gone")
            self.refuse("apps/gone", "retired")
            self.pando("withdraw", "gone", "--retire", "--yes")
        self.refuse("apps/shop", "leaked")
        self.pando("withdraw", "shop", *(["--yes"] if self.has("withdraw", "--yes") else []))
        self.install()
        self.admin("snapshot", "save", "last.backup")
        self.admin("restore", "last.backup", "--yes")

    def save(self, to: pathlib.Path) -> None:
        harness.wait_until(lambda: self.admin("health", status=None), "the new certificates")
        shutil.copytree(self.dir, to / "ensemble")
        self.admin("dump", "/", to / "tree.jsonl")
        own = set(self.admin("ls", "/zookeeper").split()) & {"setup", "settings", "withdrawn"}
        expected = {"views": self.views(),
                    "nodes": {name: self.admin("get", f"/zookeeper/{name}") for name in own}}
        (to / "expected.json").write_text(json.dumps(expected))
        self.host.stop()
        shutil.copytree(self.folder / "refused", to / "refused")
        for place in "etc/pando", "var/lib/pando":
            shutil.copytree(self.host.root / place, to / "host" / place)
        self.host.start()

    def record(self, archive: str) -> None:
        top = self.folder / "fixture"
        top.mkdir()
        self.set_up()
        if self.has("withdraw"):
            self.use_commands_of_0_5_0()
        if self.has("init", "--kubernetes"):
            self.pando("init", "--kubernetes=pando", "--set=max-value-bytes=4MiB",
                       "--dir", top / "kubernetes")
        self.rotate()
        self.save(top / "step-1")
        self.rotate()
        self.pando("add-server", "127.0.0.2")
        self.save(top / "step-2")
        pack(top, archive)


def main(archive: str) -> None:
    recording = Recording()
    try:
        recording.setUp()
        library = recording.folder / "long_lives.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-lcrypto", "-o", library],
                       input=LONG_LIVES, text=True, check=True)
        os.environ["LD_PRELOAD"] = str(library)
        recording.record(archive)
    finally:
        recording.doCleanups()


if __name__ == "__main__":
    main(*sys.argv[1:])
