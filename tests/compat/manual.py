"""Runs the manual's commands that need a ZooKeeper, as they are printed, with a real one.

Only the paths and the addresses of the examples are replaced.
"""

import contextlib
import os
import signal

import harness
from harness import pages
from harness import replacement
from harness import zookeeper_client as zk

MARK = "tests/compat/manual.py"


def commands_of(page):
    """Returns the lines of the blocks that name this test, without those that are comments."""
    blocks = pages.blocks((harness.ROOT / "docs" / page).read_text())
    return [line for block in blocks if MARK in block.note
            for line in block.text.splitlines() if not line.startswith("#")]


class Manual(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.site = self.enterContext(
            replacement.Site(self.folder / "site", "4lw.commands.whitelist=*", voters=1))
        (self.machine,) = self.site.machines
        # The examples have no dataLogDir.
        config = self.machine.zoo_cfg
        config.write_text(config.read_text().replace(f"dataLogDir={self.machine.zoo_logs}\n", ""))
        self.site.start_zookeepers()
        with self.machine.client() as client:
            client.create("/app", b"from ZooKeeper")
        self.environment = self.machine.environment()

    def start(self, line):
        for example, real in (("/etc/zookeeper/conf/zoo.cfg", self.machine.zoo_cfg),
                              ("/var/lib/zookeeper", self.machine.zoo_data),
                              ("zk1:2181,zk2:2181,zk3:2181", self.machine.address)):
            line = line.replace(example, str(real))
        path = {"PATH": f"{harness.BIN}:{os.environ['PATH']}"}
        return self.popen(["bash", "-c", f"exec {line}"], cwd=self.machine.folder,
                          env=self.environment | path)

    def run_to_end(self, line):
        self.assertEqual(self.start(line).wait(60), 0, line)

    def value(self, server):
        """Returns the data of /app, or None if it cannot be read."""
        with contextlib.suppress(OSError, zk.Failed), contextlib.closing(zk.Client(server)) as one:
            return one.connect() and one.get("/app")[0]
        return None

    def wait_for_value(self, server, value):
        harness.wait_until(lambda: self.value(server) == value, f"the value {value}")

    def test_the_move_and_the_way_back(self):
        rehearse, go_back = commands_of("migration.md")
        self.run_to_end(rehearse)
        self.machine.replace()
        with self.machine.client() as client:
            client.set("/app", b"from Pando")
        self.machine.stop()
        self.run_to_end(go_back)
        self.site.start_zookeepers()
        self.wait_for_value(self.machine, b"from Pando")

    def test_the_rehearsal_finds_options_that_are_only_on_the_command_line(self):
        rehearse, _ = commands_of("migration.md")
        jaas = self.machine.folder / "jaas.conf"
        jaas.write_text("Server { org.apache.zookeeper.server.auth.DigestLoginModule required "
                        'user_kafka="secret"; };\n')
        options = [f"-Djava.security.auth.login.config={jaas}",
                   "-Dzookeeper.authProvider.1="
                   "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
                   "-Dzookeeper.sessionRequireClientSASLAuth=true"]
        self.machine.close()
        self.machine.java = [*self.machine.java, "-Dzookeeper.log.dir=logs", *options]
        self.site.start_zookeepers()
        check = self.start(f"{rehearse} 2>said")
        self.assertEqual(check.wait(60), 1)
        said = (self.machine.folder / "said").read_text()
        self.assertIn("-Dzookeeper.sessionRequireClientSASLAuth", said)
        self.assertNotIn("log.dir", said)
        (self.machine.folder / "java.env").write_text(f'JVMFLAGS="{" ".join(options)}"\n')
        self.run_to_end(rehearse)

    def test_the_live_copy_in_both_directions(self):
        copy_in, copy_out = commands_of("live-copy.md")
        server = self.server().start()
        self.environment = server.environment()
        copy = self.start(copy_in)
        self.wait_for_value(server, b"from ZooKeeper")
        copy.send_signal(signal.SIGINT)
        self.assertEqual(copy.wait(60), 0)

        server.pando("set", "/app", "from Pando")
        copy = self.start(copy_out)
        self.wait_for_value(self.machine, b"from Pando")
        copy.send_signal(signal.SIGINT)
        self.assertEqual(copy.wait(60), 0)

    def test_the_manual_move(self):
        configure, convert, restore, serve = commands_of("takeover.md")
        # The ports that zoo.cfg does not name must be free.
        self.environment |= {f"PANDO_LISTEN_{name}": f"127.0.0.1:{port}" for name, port
                             in zip(("CLIENT", "PEER", "HTTP"), self.machine.ports, strict=False)}
        self.run_to_end(configure)
        self.machine.stop()
        self.run_to_end(convert)
        self.run_to_end(restore)
        self.start(serve)
        self.wait_for_value(self.machine, b"from ZooKeeper")


if __name__ == "__main__":
    harness.main()
