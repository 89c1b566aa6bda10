"""Who gets into an ensemble that `pandod --from-zookeeper` has taken over."""

import contextlib
import shutil
import socket
import stat
import time

import harness
import takeover_test
from harness import servers
from harness import zookeeper_client as zk
from harness.certs import Certs
from harness.doctor import DoctorCase
from harness.own_network import in_own_network


class Case(takeover_test.Case, DoctorCase):
    def standalone(self, *lines, version=None):
        """Returns a machine whose ZooKeeper has no superuser."""
        (machine,) = self.site("DigestAuthenticationProvider.superDigest=", *lines, voters=1,
                               version=version).machines
        return machine

    def assert_healthy(self, machine, *words):
        """Leaves out the checks that judge the machine on which the test runs."""
        return self.examine_until(lambda report: report["status"] == "ok", machine,
                                  "--skip=disk-speed,disk-space,memory,files,clocks", *words)


class Administrators(Case):
    def test_only_the_reader_of_the_data_directory_administers(self):
        machine = self.standalone(version="3.9.5")
        machine.replace()
        self.assert_healthy(machine, "--skip=access")
        # This ZooKeeper had open nodes below a closed root.
        self.expect({"open-nodes": []}, machine, "access")
        machine.pando("status")
        backup = self.folder / "copy"
        for words in (("snapshot", "save", backup), ("finalize-move",), ("session", "ls"),
                      ("session", "kill", self.expected["sessions"][0][0]),
                      ("member", "add", "2", "127.0.0.1:1")):
            self.assertIn("admin.auth", machine.pando(*words, check=False).stderr, words)
        file = machine.data_dir / "admin.auth"
        self.assertEqual(stat.S_IMODE(file.stat().st_mode), 0o600)
        credential = file.read_text().strip()
        # An operator may have copied the file through an editor.
        file.write_text(f"{credential}\r\n", encoding="utf-8-sig")
        machine.replace()
        machine.pando(f"--auth={credential}", "snapshot", "save", backup)
        machine.pando(f"--auth-file={file}", "finalize-move")
        report = self.assert_healthy(machine, "--skip=access", f"--auth-file={file}")
        self.assertIn("namespaces", report["passed"])

    def test_a_damaged_credential_opens_nothing(self):
        machine = self.standalone()
        machine.replace()
        machine.wait(machine.serves, "serving")
        (machine.data_dir / "admin.auth").write_text("digest:admin:")
        machine.replace()
        self.assert_healthy(machine)
        self.assertIn("is not one line of the form", machine.log())
        self.assertIn("for administrators", machine.pando(
            "--auth=digest:admin:", "session", "ls", check=False).stderr)

    def test_required_authentication_leaves_only_the_status_open(self):
        machine = self.standalone("enforce.auth.enabled=true", "enforce.auth.schemes=digest")
        machine.replace()
        self.assert_healthy(machine, "--skip=access")
        self.assertIn("requires authentication", machine.pando("ls", "/", check=False).stderr)


class Founding(Case):
    def test_empty_servers_wait_for_a_command_but_those_with_data_do_not(self):
        first, second, late = self.site("db.autocreate=false").machines
        for machine in first, second:
            machine.spawn()
        self.assert_serve_the_tree(first, second)
        for folder in late.folder.glob("*/version-2"):
            shutil.rmtree(folder)
        late.spawn()
        self.assert_serve_the_tree(late)

        empty = self.site("db.autocreate=false", version=None, name="empty").machines
        for machine in empty:
            machine.spawn()
        self.examine_until(lambda report: "pando bootstrap" in report.text("not-formed"),
                           empty[0], "--timeout=30s", "--only=members")
        endpoints = ",".join(machine.endpoint for machine in empty)
        empty[0].pando(takeover_test.AS_SUPER, f"--endpoints={endpoints}", "bootstrap")
        empty[0].wait(empty[0].serves, "serving")


class Ports(Case):
    def test_nobody_can_join_a_standalone_server(self):
        machine = self.standalone()
        machine.flags.clear()
        machine.configure(f"server.1=127.0.0.1:{machine.ports[1]}:{machine.election_port}")
        machine.replace()
        self.assert_healthy(machine)
        for port in machine.ports[1], machine.election_port:
            with self.assertRaises(ConnectionRefusedError):
                socket.create_connection(("127.0.0.1", port))
        self.assertEqual(machine.stop(), 0)

    def test_a_server_without_a_majority_serves_no_read_only_client(self):
        first, second, _ = self.site().machines
        for machine in first, second:
            machine.spawn("--watch-no-leader=100ms")
        first.wait(first.serves, "serving")
        second.kill()
        first.wait(lambda: first.http("/readyz")[0] != 200, "the loss of the leader")
        time.sleep(0.5)
        self.assertEqual(servers.four_letters(first.address, "isro"), "null")

    @in_own_network
    def test_doctor_passes_although_it_reaches_only_its_own_machine(self):
        machines = self.site(version=None).machines
        here = machines[0]
        for machine in machines:
            # On machines of their own, all servers would have the same loopback addresses.
            machine.flags += [f"--advertise-client={here.endpoint}",
                              f"--advertise-http=127.0.0.1:{here.ports[2]}"]
            machine.spawn()
        report = self.assert_healthy(here, "--skip=access")
        self.assertIn("pando init --adopt", report.text("no-backup"))
        access = self.examine(here, "--only=access")
        for code in "open-peer-port", "open-root":
            self.assertRegex(access.text(code), "^warning: .*pando init --adopt")
        self.assertIn([2, 3], [gap["servers"] for gap in report["unchecked"]])
        machines[2].kill()
        self.examine_until(lambda report: report.codes().get("member-down") == [3], here)

    @in_own_network
    def test_ipv6_stays_closed_if_java_has_left_it_closed(self):
        machine = self.standalone()
        (machine.folder / "java.env").write_text("JVMFLAGS=-Djava.net.preferIPv4Stack=true")
        machine.spawn()
        machine.wait(machine.serves, "serving")
        with self.assertRaises(OSError):
            socket.create_connection(("::1", machine.ports[3]))

    @in_own_network
    def test_there_is_no_plain_port_if_zookeeper_had_none(self):
        certs = Certs(self.folder / "certs", "127.0.0.1")
        port = harness.hold_port()
        machine = self.standalone(
            "clientPort=", f"secureClientPort={port}",
            f"ssl.keyStore.location={certs.pkcs12('server', 'hush')}", "ssl.keyStore.password=hush",
            f"ssl.trustStore.location={certs.path('ca.crt')}")
        machine.spawn()
        machine.wait(lambda: " serving client=" in machine.log(), "serving")
        self.assertIn(" zookeeper=none ", machine.log())
        with contextlib.closing(zk.Client(machine, tls=certs.https("client"), port=port)) as client:
            client.connect()
            client.create("/inside")

    def test_the_election_port_is_open_only_while_a_server_is_missing(self):
        def is_open(machine):
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", machine.election_port)) == 0

        first, second, third = machines = self.site().machines
        for machine in first, second:
            machine.spawn()
        self.assert_serve_the_tree(first, second)
        self.assertTrue(is_open(first))
        third.spawn()
        self.assert_serve_the_tree(third)
        first.wait(lambda: not any(map(is_open, machines)), "closed election ports")
        first.wait(lambda: not list(self.folder.glob("site/**/pando-takeover/*")), "no backups")

        # A server that has lost its whole volume learns there that the takeover is done.
        third.kill()
        for folder in (*third.folder.glob("*/version-2"), third.data_dir):
            shutil.rmtree(folder)
        third.spawn()
        self.assert_serve_the_tree(third)
        first.wait(lambda: not any(map(is_open, machines)), "closed election ports")


if __name__ == "__main__":
    harness.main()
