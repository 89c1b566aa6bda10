"""What a replaced server answers while it waits, and whether the rehearsal foresees it.

These tests have no Java, so only the election port of each ZooKeeper is played. In
tests/compat/takeover.py, the same probes meet real ZooKeepers.
"""

import contextlib
import re
import shutil
import socketserver
import ssl
import subprocess
import tempfile
import threading
import urllib.error
import urllib.request

import harness
import takeover_test
from harness import servers
from harness.certs import Certs
from harness.system import ROOT, clean_environment

ALL_PROBES = {"ruok", "/commands/ruok", "srvr", "zkServer.sh", "zkCli.sh", "/readyz"}
LIVENESS_PROBES = {"ruok", "/commands/ruok"}


class ElectionPort(socketserver.TCPServer):
    """Like ZooKeeper's, it reads from a caller that it does not understand, and hangs up."""

    allow_reuse_address = True

    def __init__(self, machine, tls):
        super().__init__((machine.host, machine.election_port), None)
        self.tls = tls
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def finish_request(self, request, _):
        with contextlib.suppress(OSError):
            with self.tls.wrap_socket(request, server_side=True) if self.tls else request as caller:
                caller.recv(100)

    def stop(self):
        self.shutdown()
        self.server_close()


def admin_status(machine):
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{machine.admin_port}/commands/ruok",
                                    timeout=harness.DEADLINE_S) as answer:
            return answer.status
    except urllib.error.HTTPError as error:
        return error.code


def script_status(machine, script, *words):
    return subprocess.run([ROOT / "deploy/image" / script, *words], capture_output=True,
                          env={**clean_environment(), "PANDO_LISTEN_ZOOKEEPER": machine.address},
                          check=False).returncode


def erase(machine):
    for folder in machine.folder.glob("*/version-2"):
        shutil.rmtree(folder)


class Case(takeover_test.Case):
    def play_zookeeper(self, machine, tls=None):
        port = ElectionPort(machine, tls)
        self.addCleanup(port.stop)
        return port

    def assert_passes(self, machine, probes, reason):
        machine.wait(lambda: reason in machine.srvr(), reason)
        results = {"ruok": servers.four_letters(machine.address, "ruok") == "imok",
                   "/commands/ruok": admin_status(machine) == 200,
                   "srvr": "Mode" in machine.srvr(),
                   "zkServer.sh": script_status(machine, "zkServer.sh", "status") == 0,
                   "zkCli.sh": script_status(machine, "zkCli.sh", "-server", machine.address,
                                             "ls", "/") == 0,
                   "/readyz": machine.http("/readyz")[0] == 200}
        self.assertEqual({name for name, passes in results.items() if passes}, probes)

    def assert_rehearsal_fails(self, machine, reason):
        status, output = machine.run_to_end(f"--rehearse={tempfile.mkdtemp(dir=self.folder)}")
        self.assertEqual(status, 1, output)
        self.assertIn(reason, output)


class Rollouts(Case):
    def test_a_rollout_that_trusts_the_probes_completes(self):
        for voters in 2, 3, 4:
            with self.subTest(voters), self.site(voters=voters, name=f"site-{voters}") as site:
                zookeepers = [self.play_zookeeper(machine) for machine in site.machines]
                for machine, zookeeper in zip(site.machines, zookeepers, strict=True):
                    zookeeper.stop()
                    machine.spawn()
                    machine.wait(lambda machine=machine: "Mode:" in machine.srvr(), "the probe")
                self.assert_serve_the_tree(*site.machines)

    def test_the_probes_fail_while_a_voter_is_missing(self):
        first, second, third = self.site().machines
        self.play_zookeeper(second)
        self.assert_rehearsal_fails(first, "server 3 must be back")
        first.spawn()
        self.assert_passes(first, LIVENESS_PROBES, "ZooKeeper has no majority")
        self.play_zookeeper(third)
        self.assert_passes(first, ALL_PROBES, "the next server can be replaced")
        self.assertNotIn("clients are served", first.http("/readyz?verbose")[1])

    def test_a_server_without_data_passes_no_probe(self):
        first, *others = self.site().machines
        erase(first)
        for machine in others:
            self.play_zookeeper(machine)
        self.assert_rehearsal_fails(first, "could destroy the last copy")
        first.spawn()
        self.assert_passes(first, set(), "could destroy the last copy")
        self.assertEqual(first.http("/healthz")[0], 200)


class Certificates(Case):
    """Each server names itself by a wildcard, so it cannot check its own certificate alone."""

    def setUp(self):
        super().setUp()
        self.certs = Certs(self.folder / "certs", "127.0.0.1")
        self.certs.sign("by-name", 30, "*.example")
        self.certs.sign("by-address", 30, "*.example", "127.0.0.1")
        site = self.site("sslQuorum=true",
                         f"ssl.quorum.trustStore.location={self.certs.path('ca.crt')}",
                         "ssl.quorum.keyStore.password=hush")
        self.machines = site.machines
        for machine, line in zip(site.machines, site.server_lines, strict=True):
            machine.configure(line.replace("127.0.0.1", "0.0.0.0"))

    def give(self, machine, name):
        machine.configure(f"ssl.quorum.keyStore.location={self.certs.pkcs12(name, 'hush')}")

    def tls(self, name, trusted=None):
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH,
                                             cafile=(trusted or self.certs).path("ca.crt"))
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_cert_chain(self.certs.path(f"{name}.crt"), self.certs.path(f"{name}.key"))
        return context

    def test_the_first_server_halts_whichever_side_rejects(self):
        first, second, third = self.machines
        self.give(first, "by-address")
        self.play_zookeeper(second, self.tls("by-address"))
        stranger = Certs(self.folder / "stranger", "127.0.0.1")
        for tls, reason in ((self.tls("by-name"), "is for *.example, and for no other"),
                            (self.tls("by-address", stranger), "it rejects this server's")):
            zookeeper = self.play_zookeeper(third, tls)
            self.assert_rehearsal_fails(first, reason)
            first.spawn()
            self.assert_passes(first, set(), reason)
            first.stop()
            zookeeper.stop()
        self.play_zookeeper(third, self.tls("by-address"))
        first.spawn()
        self.assert_passes(first, ALL_PROBES, "the next server can be replaced")

    def test_a_server_that_another_would_reject_does_not_fence(self):
        first, second, third = self.machines
        self.give(first, "by-name")
        self.give(second, "by-address")
        self.play_zookeeper(third, self.tls("by-address"))
        first.spawn()
        second.spawn()
        self.assert_passes(first, set(), "server 2: it rejects this server's certificate")
        self.assert_passes(second, set(), "is for *.example, and for no other")
        self.assertFalse(first.is_fenced() or second.is_fenced())


class Tools(Case):
    def test_status_doctor_and_a_metric_name_the_wait(self):
        certs = Certs(self.folder / "certs", "127.0.0.1")
        plain, _, _ = self.site().machines
        secure, _, _ = self.site(name="secure").machines
        secure.flags += certs.server_flags()
        for machine, flags in (plain, []), (secure, certs.client_flags()):
            machine.replace()
            for command, begin in (["status"], ""), (["doctor", "-o", "raw"], "takeover-waiting\t"):
                def names_the_wait(machine=machine, words=(*flags, "--timeout=1s", *command),
                                   begin=begin):
                    done = machine.pando(*words, check=False)
                    self.assertNotEqual(done.returncode, 0)
                    return re.search(f"{begin}.*waits for the takeover from ZooKeeper.*server 3: ",
                                     done.stdout + done.stderr)

                machine.wait(names_the_wait, command[0])
        self.assertEqual(plain.metrics()["pando_move_waiting"], 1)

    def test_the_rehearsal_fails_without_the_files_of_a_server_that_runs(self):
        (machine,) = self.site(voters=1, version=None).machines
        self.assertIn("has no data", machine.pando("check-zookeeper", machine.zoo_cfg).stdout)
        (running,) = self.site(voters=1, name="running").machines
        running.replace()
        self.assertEqual(running.metrics()["pando_move_waiting"], 0)
        machine.configure(f"clientPort={running.ports[3]}")
        done = machine.pando("check-zookeeper", machine.zoo_cfg, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"its data is not in {machine.zoo_data}", done.stderr)


class Wildcards(Case):
    def test_restored_servers_learn_their_hosts_from_each_other(self):
        site = self.site()
        first = site.machines[0]
        for machine, line in zip(site.machines, site.server_lines, strict=True):
            machine.configure(line.replace("127.0.0.1", "0.0.0.0"))
            machine.spawn()
        with first.client() as client:
            client.create("/kept")
        first.pando(takeover_test.AS_SUPER, "snapshot", "save", self.backup)
        for machine in site.machines:
            machine.close()
            erase(machine)
            shutil.rmtree(machine.data_dir)
            self.restore(machine)
        first.spawn()
        self.assert_passes(first, LIVENESS_PROBES, "waits for another voter to name it")
        for machine in site.machines[1:]:
            machine.spawn()
        with first.client() as client:
            self.assertIn("kept", client.children("/"))
            self.assertEqual(client.get("/zookeeper/config")[0].count(b"=127.0.0.1:"), 3)


if __name__ == "__main__":
    harness.main()
