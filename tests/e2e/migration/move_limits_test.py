"""Tests that what worked with ZooKeeper still works after the move: writing large values, and
adding servers."""

import shutil

import harness
import takeover_test

LARGE = bytes(1_800_000)
REFUSAL = "'/ideal', which has 1800000 bytes"


class LargeValues(takeover_test.Case):
    def setUp(self):
        """Leaves ZooKeeper's files with a large node, as the way back writes them."""
        super().setUp()
        (self.machine,) = self.site(voters=1).machines
        self.machine.spawn("--max-value-bytes=2MiB")
        with self.machine.client() as client:
            client.create("/ideal", LARGE)
        self.machine.stop()
        self.machine.pando("snapshot", "to-zookeeper", self.machine.zoo_cfg)
        for folder in self.machine.folder.glob("*/replaced-*"):
            shutil.rmtree(folder)

    def test_the_rehearsal_and_the_takeover_stop_unless_the_node_fits(self):
        machine = self.machine
        scratch = self.folder / "rehearsal"
        self.assert_refuses(machine, REFUSAL, f"--rehearse={scratch}")
        self.assert_refuses(machine, REFUSAL, f"--max-value-bytes={len(LARGE) - 1}")
        self.assertFalse(machine.is_fenced())
        machine.log_path.write_text("")
        (machine.folder / "java.env").write_text("JVMFLAGS=-Djute.maxbuffer=4000000\n")
        status, output = machine.run_to_end(f"--rehearse={scratch}")
        self.assertEqual(status, 0, output)
        machine.replace()
        with machine.client() as client:
            client.set("/ideal", LARGE)
        self.assertNotIn("/ideal", output + machine.log())

    def test_a_manual_move_stops_unless_the_node_fits(self):
        done = self.machine.pando("snapshot", "from-zookeeper", self.machine.zoo_data, self.backup,
                                  "--without-log")
        self.assertNotIn("/ideal", done.stderr)
        server = self.server()
        self.assert_refuses(server, REFUSAL, f"--restore={self.backup}")
        server.start().pando("create", "/kept")
        self.assertIn(REFUSAL, server.pando("restore", self.backup, "--yes", check=False).stderr)
        server.pando("get", "/kept")
        server.pando("snapshot", "restore", self.backup, "--id=1",
                     "--data-dir", self.folder / "new",
                     env=server.environment() | {"PANDO_MAX_VALUE_BYTES": str(len(LARGE))})


class Growth(takeover_test.Case):
    def test_a_standalone_server_grows_to_three_before_it_restarts(self):
        """A StatefulSet starts its new pods one by one, and only then updates the first."""
        site = self.site()
        first, *others = site.machines
        grown = first.zoo_cfg.read_text()
        first.zoo_cfg.write_text("\n".join(line for line in grown.splitlines()
                                           if line not in site.server_lines[1:]))
        first.spawn(f"--listen-peer=127.0.0.1:{first.ports[1]}")
        self.assert_serve_the_tree(first)
        for machine in others:
            for folder in machine.folder.glob("*/version-2"):
                shutil.rmtree(folder)
            machine.spawn()
            first.pando(takeover_test.AS_SUPER, "member", "add", machine.id,
                        f"127.0.0.1:{machine.ports[1]}", "--voter")
            self.assert_serve_the_tree(machine)
        first.wait(lambda: first.pando(takeover_test.AS_SUPER, "member", "check-voters", "3",
                                       check=False).returncode == 0, "three voters")
        first.stop()
        self.assert_serve_the_tree(*others)
        # A server that has other members opens its peer port without --listen-peer, too.
        first.spawn()
        self.assert_serve_the_tree(first)
        self.assertIn('"name": "peer"', first.http("/diagnostics")[1])
        first.stop()
        self.assert_refuses(first, "give it --listen-peer", "--listen-peer=none")
        (log,) = first.folder.glob("*/pando/wal")
        shutil.rmtree(log)
        first.spawn()
        self.assert_serve_the_tree(first)
        first.stop()
        first.zoo_cfg.write_text(grown)
        first.replace()
        self.assert_serve_the_tree(first)


if __name__ == "__main__":
    harness.main()
