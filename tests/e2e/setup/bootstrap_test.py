"""An ensemble is founded once: `pando bootstrap`, with and without --cluster-id."""

import json
import shutil

import harness

WRONG_DATA = 65
ID = "feed000000000002"


class Founding(harness.TestCase):
    def ensemble(self, *flags, name="servers"):
        (self.folder / name).mkdir()
        ensemble = harness.Ensemble(self.folder / name, *flags, with_id=False)
        self.addCleanup(ensemble.close)
        return ensemble

    def await_reason(self, server, words):
        harness.wait_until(lambda: words in server.http("/readyz?verbose")[1], repr(words))

    def spawn_waiting(self, *servers):
        for server in servers:
            server.spawn()
        for server in servers:
            self.await_reason(server, "`pando bootstrap`")

    def bootstrap(self, ensemble):
        self.spawn_waiting(*ensemble.servers.values())
        founded = json.loads(ensemble.pando("bootstrap", "-o", "json").stdout)
        for server in ensemble.servers.values():
            server.wait_ready()
        return founded

    @harness.smoke
    def test_the_command_founds_the_named_ensemble_once(self):
        ensemble = self.ensemble("--cluster-id", ID)
        self.assertEqual(self.bootstrap(ensemble), {"cluster_id": ID, "founded": True})
        ensemble.pando("create", "/kept", "x")
        self.assertIn("exists already", ensemble.pando("bootstrap").stdout)
        self.assertEqual(ensemble.pando("--cluster", ID, "get", "/kept").stdout.strip(), "x")

    def test_it_can_refuse_to_hide_the_backups_of_its_id(self):
        backups = self.folder / "backups"
        lost, stranger, empty = (
            self.server(f"--cluster-id={cluster}", data_dir=self.folder / name)
            for cluster, name in ((ID, "a"), ("0123456789abcdef", "b"), (ID, "c")))
        self.spawn_waiting(lost, stranger, empty)
        careful = ("bootstrap", "--unless-backups-in", backups)
        self.assertIn("may have backups", stranger.pando(*careful, check=False).stderr)
        backups.mkdir()
        for server in (stranger, lost):
            self.assertIn("founded", server.pando(*careful).stdout)
            server.pando("backup", "--wait", "--to", backups)
        self.assertIn("exists already", lost.pando(*careful).stdout)
        refused = empty.pando(*careful, check=False)
        self.assertEqual(refused.returncode, 1)
        self.assertRegex(refused.stderr, f"{ID}.snapshot: get its data back with `pando restore`")
        self.assertIn("founded the ensemble", empty.pando("bootstrap").stdout)

    def test_without_an_id_the_command_chooses_one_and_shows_the_line(self):
        server = self.server("--cluster-id", "unknown")
        self.spawn_waiting(server)
        line = server.pando("bootstrap").stdout.splitlines()[-1]
        self.assertRegex(line, 'cluster-id = "[0-9a-f]{16}"$')
        server.stop()
        status, output = server.run_to_end("--cluster-id", ID)
        self.assertEqual(status, WRONG_DATA, output)
        self.assertIn(line.split('"')[1], output)
        server.flags = ["--cluster-id", line.split('"')[1]]
        server.start()

    def test_the_command_names_a_server_that_is_missing(self):
        ensemble = self.ensemble("--cluster-id", ID)
        one, two, three = ensemble.servers.values()
        self.spawn_waiting(one, two)
        done = ensemble.pando("bootstrap", check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(f"no answer from server 3 at 127.0.0.1:{three.ports[1]}", done.stderr)

    def test_servers_without_their_volumes_wait_and_go_on_when_these_are_back(self):
        self.assert_wait_for_their_volumes(self.ensemble("--cluster-id", ID))

    def test_they_also_wait_if_they_have_no_id(self):
        self.assert_wait_for_their_volumes(self.ensemble())

    def test_a_single_server_waits_if_other_machines_can_have_joined_it(self):
        server = self.server()
        server.flags = [f"--listen-peer=0.0.0.0:{server.ports[1]}"]
        self.spawn_waiting(server)
        server.pando("bootstrap")
        server.stop()
        server.start()

    def assert_wait_for_their_volumes(self, ensemble):
        self.bootstrap(ensemble)
        ensemble.pando("create", "/kept", "x")
        servers = ensemble.servers.values()
        for server in servers:
            server.stop()
            server.data_dir.rename(f"{server.data_dir}.volume")
        self.spawn_waiting(*servers)
        for server in servers:
            server.stop()
            shutil.rmtree(server.data_dir)
            shutil.move(f"{server.data_dir}.volume", server.data_dir)
        self.assertEqual(ensemble.start().pando("get", "/kept").stdout.strip(), "x")

    def test_a_bootstrap_without_the_volumes_costs_none_of_their_data(self):
        ensemble = self.ensemble("--cluster-id", ID)
        self.bootstrap(ensemble)
        ensemble.pando("create", "/kept", "x")
        first, *others = servers = ensemble.servers.values()
        for server in servers:
            server.pando("get", "--linearizable", "/kept")
        for server in servers:
            server.stop()
            server.data_dir.rename(f"{server.data_dir}.volume")
        self.bootstrap(ensemble)

        def mount(server):
            server.stop()
            shutil.rmtree(server.data_dir)
            shutil.move(f"{server.data_dir}.volume", server.data_dir)
            server.spawn()

        mount(first)
        harness.wait_until(
            lambda: "with the same --cluster-id" in ensemble.pando("doctor", check=False).stdout,
            "the cause in the findings")
        for server in others:
            mount(server)
        for server in servers:
            server.wait_ready()
            self.assertEqual(server.pando("get", "/kept").stdout.strip(), "x")

    def test_a_restore_needs_no_other_id_and_no_command(self):
        ensemble = self.ensemble("--cluster-id", ID)
        self.bootstrap(ensemble)
        ensemble.pando("create", "/kept", "x")
        backup = self.folder / "backup"
        ensemble.pando("snapshot", "save", backup)
        for server in ensemble.servers.values():
            server.stop()
            shutil.rmtree(server.data_dir)
            server.pando("snapshot", "restore", backup, "--data-dir", server.data_dir,
                         "--id", server.id)
        ensemble.start()
        wiped = ensemble.servers[2]
        wiped.kill()
        shutil.rmtree(wiped.data_dir)
        self.assertEqual(wiped.start().pando("get", "/kept").stdout.strip(), "x")

    def test_a_new_server_at_a_dead_members_address_stays_out_of_that_ensemble(self):
        old = self.ensemble(name="old").start()
        old.pando("create", "/old", "x")
        old.servers[2].kill()
        new = self.ensemble(name="new")
        heir = new.servers[2]
        members = new.initial.replace(f":{heir.ports[1]}", f":{old.servers[2].ports[1]}")
        heir.ports = old.servers[2].ports
        for server in new.servers.values():
            server.flags = [members]
        self.spawn_waiting(*new.servers.values())
        self.await_reason(heir, "vouches")
        self.assertIn("else with another id", new.pando("bootstrap", check=False).stderr)
        for server in new.servers.values():
            server.stop()
            server.flags.append(f"--cluster-id={ID}")
        self.bootstrap(new)
        self.assertEqual(heir.pando("ls", "/").stdout.count("old"), 0)

    def test_a_server_joins_through_another_name_of_a_follower(self):
        ensemble = self.ensemble().start()
        joiner = ensemble.make(4, "--join", f"localhost:{ensemble.followers()[0].ports[1]}")
        self.addCleanup(joiner.close)
        joiner.start()
        self.assertIn(4, ensemble.status()["members"])

    def test_a_lone_founder_that_the_last_release_has_stopped_stays_stopped(self):
        server = self.server()
        server.start().stop()
        shutil.copy(harness.ROOT / "tests/promises/fixtures/claimed-0.6.0",
                    server.data_dir / "claimed")
        status, output = server.run_to_end()
        self.assertEqual(status, 1, output)
        self.assertIn("has this server as a member", output)
        (server.data_dir / "claimed").unlink()
        server.start()

    def test_a_founder_that_has_grown_needs_its_peer_port(self):
        first = self.server().start()
        joiner = self.server(f"--join=127.0.0.1:{first.ports[1]}", server_id=2,
                             data_dir=self.folder / "second")
        first.pando("member", "add", 2, f"127.0.0.1:{joiner.ports[1]}")
        joiner.start()
        first.stop()
        status, output = first.run_to_end("--listen-peer=none")
        self.assertEqual(status, 1, output)
        self.assertIn("give it --listen-peer", output)

    def test_a_malformed_id_is_refused(self):
        for text in ("", "0" * 16, "cafe", "0x" + "1" * 14, "-" + "1" * 15, "g" * 16, "1" * 17):
            status, output = self.server(f"--cluster-id={text}").run_to_end()
            self.assertEqual(status, 2, output)
            self.assertIn("--cluster-id", output)

    def test_a_template_with_an_unset_variable_founds_nothing(self):
        server = self.server()
        config = server.folder / "pando.conf"
        config.write_text('cluster-id = ""\n')
        environment = {**harness.clean_environment(), "PANDO_CLUSTER_ID": ""}
        for status, output in (server.run_to_end("--config", config),
                               server.run_to_end(env=environment)):
            self.assertEqual(status, 2, output)
            self.assertIn("16 hexadecimal digits", output)


if __name__ == "__main__":
    harness.main()
