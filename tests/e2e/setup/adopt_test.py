"""Tests `pando init --adopt` with servers that were set up by hand.

tests/story adopts moved ones."""

import shutil
import ssl

import harness
from harness import certs, zookeeper_client
from harness.hosts import REFUSED, HostsCase


class Adoptions(HostsCase):
    def start_by_hand(self, *flags, client_flags=()):
        for number in 1, 2, 3:
            self.add_host(number)
        members = "".join(f'  "{host.id}={host.name}:{self.port + 1}",\n' for host in self.hosts)
        for host in self.hosts:
            lines = [f"listen-{name} = {host.name}:{self.port + offset}"
                     for offset, name in enumerate(["client", "peer", "http", "zookeeper"])]
            lines += ["# Ours.", f"id = {host.id}", "data-dir = /var/lib/pando/data", *flags,
                      "max-value-bytes = 2MiB", f"initial-cluster = [\n{members}]"]
            host.config.parent.mkdir()
            host.config.write_text("\n".join(lines))
            host.start()
        self.endpoint = f"--endpoints=127.0.0.1:{self.port}"
        self.pando(self.endpoint, *client_flags, "bootstrap")

    def connect(self, session=(), profile=None):
        context = None
        if profile:
            context = ssl.create_default_context(cafile=profile)
            context.load_cert_chain(profile)

        def attempt():
            client = zookeeper_client.Client(None, tls=context, port=self.port + 3)
            self.addCleanup(client.close)
            granted = client.connect(*session)
            return granted and (client, granted[1:])

        return harness.wait_until(attempt, "a session")

    def test_an_open_ensemble_is_secured_without_a_lost_session(self):
        self.start_by_hand()
        for path in "/shop/till", "/forgotten/node":
            self.pando(self.endpoint, "create", "-p", path)
        client, session = self.connect()
        client.create("/shop/alive", flags=zookeeper_client.EPHEMERAL)
        self.pando(self.endpoint, "init", "--adopt")
        self.pando("snapshot", "inspect", self.dir / "before-adoption.snapshot")
        shutil.copytree(self.dir, self.folder / "begun")
        self.install(*self.hosts[:2])
        self.assertIn("server 3 has not shown", self.pando("init", "--adopt", status=REFUSED))
        self.install()
        client, _ = self.connect(session)
        self.pando("add-app", "shop", "--path=/shop")
        client.set("/shop/till", b"still open")
        self.assertIn("have no TLS", self.pando("init", "--adopt", status=REFUSED))
        client.close()
        shop = self.dir / "apps/shop.profile"
        client, _ = self.connect(session, shop)
        self.assertIn("/forgotten", self.pando("init", "--adopt", status=REFUSED))
        self.pando("init", "--adopt", "--yes")
        client.set("/shop/till", b"closed")
        self.install()
        self.connect(session, shop)[0].get("/shop/alive")
        self.await_clean_report()
        self.pando(self.endpoint, "ls", "/", status=REFUSED)
        for path in "/a", "/shop/a", "/forgotten/node/a", "/zookeeper/a":
            self.using("monitoring", "create", path, status=REFUSED)
        self.assertIn("# Ours.", self.hosts[0].config.read_text())
        self.pando("renew", "--dir=begun")
        self.install(folder=self.folder / "begun")
        self.pando(self.endpoint, "ls", "/", status=REFUSED)

        new = self.add_host(4)
        self.pando("add-server", new.name)
        self.install(new)
        self.await_voters(4)
        self.assertIn('max-value-bytes = "2MiB"', new.config.read_text())

    def test_a_server_restarts_only_if_that_is_safe_and_has_the_effect(self):
        self.start_by_hand()
        first, second, _ = self.hosts
        self.assertIn("name the pods of", self.pando(self.endpoint, "init", "--adopt",
                                                     "--kubernetes=other", status=REFUSED))
        self.pando(self.endpoint, "init", "--adopt")
        before, folder = first.config.read_text(), self.dir / "hosts" / first.name
        second.stop()
        harness.wait_until(
            lambda: "unreachable" in self.pando(self.endpoint, "status", "-o", "json"),
            "the verdict")
        self.assertIn("not safe to restart", first.run_install(folder, "--timeout=2s")[1])
        second.start()
        first.flags = [f"--advertise-http=localhost:{self.port + 2}"]
        self.assertIn("overrides advertise-http", first.run_install(folder)[1])
        self.assertEqual(first.config.read_text(), before)
        first.flags = []
        self.install()

    def test_servers_with_other_certificates_keep_their_clients_until_the_rotation(self):
        own = certs.Certs(self.folder / "own", "127.0.0.1", "127.0.0.2", "127.0.0.3")
        self.start_by_hand(*(f"{flag} = {own.path(file)}" for flag, file in [
            ("tls-cert", "server.crt"), ("tls-key", "server.key"), ("tls-client-ca", "ca.crt")]),
            client_flags=own.client_flags())
        old = self.endpoint, *own.client_flags()
        self.pando(*old, "init", "--adopt")
        self.install()
        self.pando("add-app", "shop")
        self.pando(*old, "create", "/shop/old")
        self.using("apps/shop", "create", "/new")
        self.assertIn("rotate-ca", self.pando("init", "--adopt", status=REFUSED))
        self.rotate()
        self.rotate()
        self.pando("init", "--adopt")
        self.install()
        self.await_clean_report()
        self.using("apps/shop", "stat", "/old")


if __name__ == "__main__":
    harness.main()
