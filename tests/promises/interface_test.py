"""Today's programs have all that the last release's had (fixtures/interface-VERSION.json)."""

import json
import os
import socket
import subprocess

import contents
import interface
import harness
from fixture_servers import FIXTURES
from harness.certs import Certs

RELEASE = subprocess.check_output([harness.ROOT / "scripts/released", "version"], text=True).strip()
# Differences that break no program, each with its reason.
ALLOWED = {
    # Only tests turn these flags. They still work, but --help does not show them or their defaults.
    " / options / pandod / --snapshot-interval=1h is gone",
    " / options / pandod / --store-interval=500ms is gone",
    " / options / pandod / --wal-segment-bytes=64MiB is gone",
    # Upgrades are always held. The value `on` is still accepted, and `off` names the step to take.
    " / options / pandod / --hold-upgrades=off is gone",
    # A place's name also has the number of its claim. The manual promises only that it is a path.
    *(f" / output / -o {form} elect /election -- sh -c 'echo $PANDO_OWNERSHIP_PATH "
      "$PANDO_FENCING_TOKEN' / output / 0 / 0 was '/election/session-0 0' and is "
      "'/election/session-0-0 0'" for form in ("table", "json", "raw")),
}


def missing(released, today, where=""):
    """Yields what has changed or is gone. Further keys, and so further columns, may be added."""
    if isinstance(released, dict) and isinstance(today, dict):
        for key, value in released.items():
            if key in today:
                yield from missing(value, today[key], f"{where} / {key}")
            else:
                yield f"{where} / {key} is gone"
    elif isinstance(released, list) and isinstance(today, list) and len(released) == len(today):
        for index, pair in enumerate(zip(released, today, strict=True)):
            yield from missing(*pair, f"{where} / {index}")
    elif released != today:
        yield f"{where} was {released!r} and is {today!r}"


class Interface(harness.TestCase):
    maxDiff = None

    def test_only_additions_pass(self):
        released = {"a": [{"b": 1}], "c": True}
        self.assertFalse(list(missing(released, {"a": [{"b": 1, "new": 2}], "c": True, "d": 3})))
        for changed in ({"a": [{"b": 1}]}, {"a": [{"b": "1"}], "c": True}, {"a": [], "c": True}):
            self.assertEqual(len(list(missing(released, changed))), 1)

    def test_the_programs_have_the_version_of_the_file(self):
        version = (harness.ROOT / "VERSION").read_text().strip()
        for program in (harness.PANDO, harness.PANDOD):
            self.assertEqual(subprocess.check_output([program, "--version"], text=True).split(),
                             [os.path.basename(program), version])

    def test_options_metrics_routes_and_output(self):
        released = json.loads((FIXTURES / f"interface-{RELEASE}.json").read_text())
        self.assertEqual(sorted(set(missing(released, interface.describe())) - ALLOWED), [])


class Settings(harness.TestCase):
    """Starts a server with each setting of the first release but --join, which excludes another."""

    def setUp(self):
        super().setUp()
        self.certs = Certs(self.folder / "certs", "localhost", "127.0.0.1")
        self.pandod = self.server()
        self.pandod.https = self.certs.https("client")
        self.tls_port = harness.hold_port()
        ports = dict(zip(("client", "peer", "http", "zookeeper"), self.pandod.ports, strict=True))
        self.settings = {
            "id": 5, "data-dir": self.pandod.data_dir,
            "initial-cluster": f"5=localhost:{ports['peer']}",
            **{f"listen-{name}": f"127.0.0.1:{port}" for name, port in ports.items()},
            **{f"advertise-{name}": f"localhost:{port}" for name, port in ports.items()},
            **dict.fromkeys(("tls-cert", "peer-tls-cert"), self.certs.path("server.crt")),
            **dict.fromkeys(("tls-key", "peer-tls-key"), self.certs.path("server.key")),
            **dict.fromkeys(("tls-client-ca", "http-tls-client-ca", "peer-tls-ca"),
                            self.certs.path("ca.crt")),
            "listen-zookeeper-tls": f"127.0.0.1:{self.tls_port}",
            "peer-names": "localhost,*.example", "zookeeper-enable": "reconfig,keeper",
            "zookeeper-reply-bytes": "4MiB", "zookeeper-words": "ruok,srvr", "max-connections": 100,
            "max-value-bytes": "1KB", "wal-segment-bytes": 65536, "changes-bytes": "1MiB",
            "changes-age": "2d", "snapshot-interval": "30m", "snapshot-wal-bytes": "1GB",
            "store-interval": "250ms", "disk-reserve": "1MiB", "watch-no-leader": "9s",
            "log-format": "json", "log-level": "info", "audit-log": self.folder / "audit",
            "super-digest": contents.digest(contents.SUPERUSER),
            "admin-identity": "ip:192.0.2.1;x509:CN=a,O=b"}

    def assert_in_effect(self, *flags, **variables):
        server = self.pandod
        server.command = lambda: [harness.PANDOD, *flags]
        server.start(env={name: value for name, value in os.environ.items()
                          if not name.startswith("PANDO_")} | variables)

        def pando(*words):
            return server.pando(*self.certs.client_flags(), *words, check=False)

        superuser = f"--auth=digest:{contents.SUPERUSER}"
        (member,) = json.loads(pando(superuser, "-o", "json", "member", "ls").stdout)
        self.assertEqual(member["id"], 5)
        for port in ("client", "peer", "http", "zookeeper"):
            self.assertEqual(member[port], self.settings[f"advertise-{port}"])
        self.assertEqual([pando("create", f"/{size}", "x" * size).returncode
                          for size in (1000, 1001)], [0, 1])
        backup = ("snapshot", "save", self.folder / "backup")
        self.assertEqual(pando(*backup).returncode, 1)
        self.assertEqual(pando(superuser, *backup).returncode, 0)
        harness.wait_until((self.folder / "audit").read_text, "a line in the audit log")
        self.assertEqual(server.http("/commands/ruok")[0], 200)
        socket.create_connection(("127.0.0.1", self.tls_port)).close()
        self.assertLessEqual(max(file.stat().st_size for file in server.data_dir.glob("wal/*.wal")),
                             65536)
        self.assertIsInstance(json.loads(server.log(last=1 << 20).splitlines()[0]), dict)
        self.assertNotIn("PANDO_", server.log(last=1 << 20))  # as a variable that is unknown

    def test_as_flags(self):
        self.assert_in_effect(*(f"--{name}={value}" for name, value in self.settings.items()))

    def test_as_variables(self):
        self.assert_in_effect(**{"PANDO_" + name.upper().replace("-", "_"): str(value)
                                 for name, value in self.settings.items()})

    def test_in_a_file(self):
        file = self.folder / "pandod.conf"
        file.write_text("".join(f'{name} = "{value}"\n' for name, value in self.settings.items()))
        self.assert_in_effect(PANDO_CONFIG=str(file))


if __name__ == "__main__":
    harness.main()
