"""`pandod --from-zookeeper` on the files of real ZooKeepers. tests/compat/takeover.py replaces
ZooKeepers that run."""

import contextlib
import json
import random
import shutil
import socket
import ssl
import struct
import subprocess
import time
import urllib.request

import from_zookeeper_test
import harness
from harness import api, replacement, servers
from harness import zookeeper_client as zk
from harness.certs import Certs
from harness.doctor import DoctorCase

AS_SUPER = "--auth=digest:super:test"


def drop_last_writes(machine):
    """Leaves its log as that of a follower which has stopped two transactions early."""
    log = max(machine.zoo_logs.glob("version-2/log.*"), key=lambda path: int(path.suffix[1:], 16))
    data, ends = log.read_bytes(), [16]
    while size := struct.unpack_from(">i", data, ends[-1] + 8)[0]:
        ends.append(ends[-1] + 13 + size)
    log.write_bytes(data[:ends[-3]])


def zookeepers_files(machine):
    return {path: path.read_bytes() for path in machine.folder.glob("*/version-2/*")
            if path.is_file()}


class Case(from_zookeeper_test.Case):
    def site(self, *lines, version="3.9.5", name="site", **sizes):
        site = self.enterContext(replacement.Site(
            self.folder / name, "maxSessionTimeout=600000", "4lw.commands.whitelist=ruok", *lines,
            **sizes))
        if version:
            self.unpack(version)
            for machine in site.machines:
                for folder, pattern in (machine.zoo_data, "[!l]*"), (machine.zoo_logs, "log.*"):
                    (folder / "version-2").mkdir(parents=True)
                    for file in self.source.glob(f"*/version-2/{pattern}"):
                        shutil.copy(file, folder / "version-2")
        return site

    def assert_serve_the_tree(self, *machines):
        for machine in machines:
            with machine.client() as client:
                self.assert_has_the_tree(client)

    def assert_refuses(self, machine, message, *flags):
        status, output = machine.run_to_end(*flags)
        self.assertEqual(status, 1, output)
        self.assertIn(message, output)


class Ensembles(Case):
    def test_a_minority_answers_commands_and_changes_nothing(self):
        first, empty, _ = self.site().machines
        for folder in empty.folder.glob("*/version-2"):
            shutil.rmtree(folder)
        first.replace()
        empty.replace()
        first.wait(lambda: "server 2: it has no data" in first.srvr(), "the reason")
        self.assertEqual(servers.four_letters(first.address, "ruok"), "imok")
        for name in "ruok", "monitor", "configuration", "dump", "watches", "leader", "voting_view":
            url = f"http://127.0.0.1:{first.admin_port}/commands/{name}"
            with urllib.request.urlopen(url, timeout=harness.DEADLINE_S) as answer:
                self.assertEqual(json.load(answer)["command"], name)
        with contextlib.closing(zk.Client(first)) as client:
            self.assertIsNone(client.connect())
        for machine in first, empty:
            self.assertEqual(machine.stop(), 0)
            self.assertFalse(machine.is_fenced() or machine.data_dir.exists())

    @harness.smoke
    def test_a_majority_serves_the_newest_data_and_the_rest_join(self):
        site = self.site(observers=1)
        newest, late, lagging, observer = site.machines
        drop_last_writes(lagging)
        for machine in observer, lagging, newest:
            machine.replace()
        self.assert_serve_the_tree(lagging, newest, observer)
        self.resume(lagging)
        # The latecomer has a vote at once, so it makes up for a server that has failed.
        newest.kill()
        late.replace()
        self.assertIn("Mode: observer", observer.wait(
            lambda: observer.serves() and observer.srvr(), "a new leader"))
        with late.client() as client:
            client.create("/new")
            self.assertEqual(client.get("/zookeeper/config")[0].decode().splitlines()[:-1],
                             site.server_lines)
        # A server that loses Pando's data must not get its vote from the converted data again.
        storage = (newest.data_dir / "identity").read_text().splitlines()[2]
        shutil.rmtree(newest.data_dir)
        newest.replace()
        self.assertNotIn(storage, (newest.data_dir / "identity").read_text())
        with newest.client() as client:
            client.get("/new")

    def test_kills_at_any_point_lose_nothing(self):
        for seed in range(3):
            chance = random.Random(seed)
            with self.subTest(seed), self.site(name=f"site-{seed}") as site:
                drop_last_writes(chance.choice(site.machines))
                for machine in site.machines:
                    machine.spawn()
                for _ in range(20):
                    time.sleep(chance.uniform(0, 0.08))
                    victim = chance.choice(site.machines)
                    self.assertEqual(victim.kill(), -9, victim.log())
                    victim.spawn()
                self.assert_serve_the_tree(*site.machines)

    def test_a_latecomer_joins_when_zookeepers_files_are_gone(self):
        first, second, late = self.site().machines
        first.replace()
        second.replace()
        self.assert_serve_the_tree(first, second)
        for machine in first, second:
            shutil.rmtree(machine.zoo_data / "version-2" / "pando-takeover")
        late.replace()
        self.assert_serve_the_tree(late)
        first.stop()
        for folder in first.folder.glob("*/version-2"):
            shutil.rmtree(folder)
        first.replace()
        self.assert_serve_the_tree(first)
        self.assertTrue(first.is_fenced())

    def test_a_takeover_that_is_stuck_halts_the_rollout(self):
        first, second, _ = self.site().machines
        first.configure(f"server.2=127.0.0.1:{second.ports[1]}:{harness.hold_port()}")
        first.replace()
        second.spawn()
        second.wait(second.is_fenced, "the fence")
        self.assertFalse(first.is_fenced())
        self.assertNotIn("Mode", second.srvr())
        # Kubernetes may publish its host name to the others only once this probe has passed.
        second.wait(lambda: servers.four_letters(second.address, "ruok") == "imok", "ruok")

    def test_giving_up_a_stuck_takeover_leaves_zookeepers_files_as_they_were(self):
        first, second, third = self.site().machines
        before = zookeepers_files(second)
        first.configure(f"server.2=127.0.0.1:{second.ports[1]}:{harness.hold_port()}")
        first.replace()
        second.spawn()
        second.wait(second.is_fenced, "the fence")
        for machine in first, second:
            machine.stop()
            for fence in machine.folder.glob("*/version-2/log.7fffffffffffffff"):
                fence.unlink()
            shutil.rmtree(machine.data_dir, ignore_errors=True)
        self.assertEqual(zookeepers_files(second), before)

        # A later attempt takes what ZooKeeper has then, not what was converted the first time.
        for machine in second, third:
            drop_last_writes(machine)
            machine.spawn()
        with second.client() as client, self.assertRaises(AssertionError):
            self.assert_has_the_tree(client)

    def test_a_new_voter_joins_and_the_way_back_needs_its_line(self):
        site = self.site(voters=4)
        first, second, _, new = site.machines
        for folder in new.folder.glob("*/version-2"):
            shutil.rmtree(folder)
        for machine in first, second:
            machine.zoo_cfg.write_text(machine.zoo_cfg.read_text().replace("server.4", "#"))
            machine.replace()
        new.spawn()
        new.wait(lambda: "`pando member add 4" in new.log(), "the refusal")
        first.pando(AS_SUPER, "member", "add", 4, f"127.0.0.1:{new.ports[1]}", "--voter")
        new.wait(lambda: new.serves() and "Mode: follower" in new.srvr(), "its vote")
        self.assert_serve_the_tree(new, first)
        first.stop()
        back = ["snapshot", "to-zookeeper", first.data_dir, first.zoo_data, "--log-dir",
                first.zoo_logs]
        for words in back, [*back[:2], first.zoo_cfg]:
            self.assertIn("has the voters 1, 2, 3, but Pando has the voters 1, 2, 3, 4",
                          first.pando(*words, check=False).stderr)
        first.pando(*back, "--new-members")
        self.assertFalse(first.is_fenced())

    def test_empty_servers_with_wildcards_form_a_new_ensemble(self):
        site = self.site(version=None)
        for machine, line in zip(site.machines, site.server_lines, strict=True):
            machine.configure(line.replace("127.0.0.1", "0.0.0.0"))
            machine.replace()
        with site.machines[0].client() as client:
            self.assertEqual(client.get("/zookeeper/config")[0].count(b"=127.0.0.1:"), 3)

    def test_a_new_ensemble_admits_its_observer_and_is_founded_only_once(self):
        site = self.site(version=None, observers=1)
        for machine in site.machines:
            machine.spawn()
        with site.machines[-1].client() as client:
            client.create("/kept")
        for machine in site.machines:
            machine.stop()
            shutil.rmtree(machine.data_dir)
        # The second start finds the directories that the first one has created.
        for _ in range(2):
            for machine in site.voters:
                machine.close()
                machine.spawn()
            for machine in site.voters:
                machine.wait(lambda one=machine: "`pando bootstrap`" in one.http("/readyz")[1],
                             "the wait for a command")

    def test_servers_share_a_key_store_without_their_host_names(self):
        certs = Certs(self.folder / "certs", "elsewhere.example")
        certs.sign("shared", 30)
        first, second, _ = self.site(
            "sslQuorum=true", f"ssl.quorum.keyStore.location={certs.pkcs12('shared', 'hush')}",
            "ssl.quorum.keyStore.password=hush",
            f"ssl.quorum.trustStore.location={certs.path('ca.crt')}").machines
        self.assert_refuses(first, "--peer-tls-verify-hosts")
        for machine in first, second:
            machine.configure("ssl.quorum.hostnameVerification=false")
            machine.replace()
        self.assert_serve_the_tree(first, second)

    def test_the_election_port_refuses_a_withdrawn_host(self):
        certs = Certs(self.folder / "certs")
        certs.sign("removed", 30, "127.0.0.1")
        first, second, _ = self.site().machines
        for machine in first, second:
            machine.flags += certs.peer_flags()
            machine.replace()
        first.wait_ready()
        api.Caller(first.ports[0], "super:test").ask("ClusterService/Withdraw", withdrawals=[
            {"identity": {"scheme": "x509", "id": "CN=removed"}}])
        caller = zk.Client(first, tls=certs.https("removed"), port=first.election_port)
        self.addCleanup(caller.close)
        self.assertRaisesRegex(ssl.SSLError, "revoked", caller.read)

    def test_port_unification_is_carried_at_each_of_zookeepers_steps(self):
        certs = Certs(self.folder / "certs")
        stores = [f"ssl.{side}{line}" for side in ("", "quorum.") for line in (
            f"keyStore.location={certs.pkcs12('server', 'hush')}", "keyStore.password=hush",
            f"trustStore.location={certs.path('ca.crt')}")]
        for name, first_lines, second_lines in (
                ("first", ["portUnification=true"], []),
                ("last", ["sslQuorum=true"], ["sslQuorum=true", "portUnification=true"])):
            with self.subTest(name):
                first, second, _ = self.site(*stores, name=name).machines
                first.configure(*first_lines, "client.portUnification=true")
                second.configure(*second_lines)
                # One server has to fetch the data of the other.
                drop_last_writes(first)
                first.replace()
                with socket.create_connection((first.host, first.ports[3]),
                                              harness.DEADLINE_S) as plain, \
                        certs.https("client").wrap_socket(plain, server_hostname=first.host) as tls:
                    tls.sendall(b"ruok")
                    self.assertEqual(tls.recv(4), b"imok")
                second.replace()
                self.assert_serve_the_tree(first, second)
                with contextlib.closing(zk.Client(first, tls=certs.https("client"))) as client:
                    client.connect()
                    self.assertIn("x509:CN=client,O=Pando try-out", client.who_am_i())


class OneServer(Case, DoctorCase):
    @harness.smoke
    def test_the_move_is_reversible_until_it_is_final(self):
        (machine,) = self.site(voters=1, version="3.4.14").machines
        self.assert_refuses(machine, "--zookeeper-release")
        machine.flags += ["--zookeeper-release=3.4"]
        machine.replace()
        self.assert_serve_the_tree(machine)
        self.expect({"move-not-final": []}, machine, "move", AS_SUPER)
        machine.pando(AS_SUPER, "finalize-move")
        machine.replace()
        self.expect({}, machine, "move", AS_SUPER)
        with contextlib.closing(zk.Client(machine)) as client:
            session, password = self.expected["sessions"][0]
            self.assertIsNone(client.connect(session, bytes.fromhex(password),
                                             self.expected["last_zxid"] + 1))
        self.expect({"move-lost-writes": [1]}, machine, "move", AS_SUPER)
        self.assertEqual(machine.metrics()["pando_move_refused_clients_total"], 1)
        machine.stop()
        self.assert_refuses(machine, "correct --data-dir", f"--data-dir={self.folder / 'typo'}")

    def test_whatever_is_wrong_stops_the_move_before_the_fence(self):
        (machine,) = self.site(voters=1).machines
        with socket.create_server(("127.0.0.1", machine.ports[3])):
            self.assert_refuses(machine, "if ZooKeeper still runs")
        with open(max(machine.zoo_logs.glob("version-2/log.*")), "ab"):
            self.assert_refuses(machine, "a ZooKeeper is writing")
        machine.zoo_logs.rename(self.folder / "unmounted")
        self.assert_refuses(machine, "is its volume not mounted?")
        (self.folder / "unmounted").rename(machine.zoo_logs)
        self.assert_refuses(machine, "not an empty folder", f"--data-dir={machine.zoo_data}")
        self.assert_refuses(machine, "missing/audit", f"--audit-log={self.folder}/missing/audit")
        machine.configure("skipACL=yes")
        (machine.folder / "java.env").write_text("JVMFLAGS=-Dzookeeper.ssl.ofTomorrow=1\r\n")
        self.assert_refuses(machine, "--accept-differences ssl.ofTomorrow,skipACL")
        self.assert_refuses(machine, "skipACL", "--accept-differences=ssl.ofTomorrow")
        self.assertFalse(machine.is_fenced())

        machine.flags += ["--accept-differences=ssl.ofTomorrow,skipACL"]
        machine.replace()
        machine.stop()
        for fence in machine.folder.glob("*/version-2/log.7f*"):
            fence.unlink()
        self.assert_refuses(machine, "both ZooKeeper and Pando have data")

    def test_passwords_keep_their_meaning(self):
        (machine,) = self.site("DigestAuthenticationProvider.digestAlg=SHA-256",
                               "SASLAuthenticationProvider.superPassword=new", voters=1,
                               version=None).machines
        (machine.folder / "jaas.conf").write_text(
            'Server { org.apache.zookeeper.server.auth.DigestLoginModule required\n'
            '  user_super="old"; };')
        (machine.folder / "java.env").write_text(
            'SERVER_JVMFLAGS="-Djava.security.auth.login.config=$ZOOCFGDIR/jaas.conf"')
        machine.replace()
        digest = machine.pando("acl", "digest", "super", "--algorithm=sha256", input="test").stdout
        self.assertEqual(digest, "super:wjySwxg860UATFtciuZ1lpzrCHrPeov6SPu/ZD56uig=\n")
        with machine.client() as client:
            client.create("/own", b"x", acl=[(31, "digest", digest.strip())])
            self.assertEqual(client.get("/own")[0], b"x")
        machine.pando(AS_SUPER, "get", "/own")
        machine.pando("--auth=sasl:super:new", "whoami")
        self.assertIn("wrong", machine.pando("--auth=sasl:super:old", "whoami", check=False).stderr)

    def test_the_rehearsal_compares_the_files_with_the_running_server(self):
        (machine,) = self.site(voters=1).machines
        (running,) = self.site(voters=1, name="running").machines
        running.replace()
        machine.configure(f"clientPort={running.ports[3]}", "skipACL=yes")
        with running.client() as client:
            client.set("/locks", b"later")
        before = set(machine.folder.rglob("*"))
        done = machine.pando("check-zookeeper", machine.zoo_cfg, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("skipACL: Pando always checks ACLs", done.stderr)
        words = ["check-zookeeper", machine.zoo_cfg, "--", "--accept-differences=skipACL"]
        said = machine.pando(*words).stdout
        self.assertRegex(said,
                         r"would wait about .*\n.* [1-9]\d* nodes are equal, [1-9].* 0 differ")
        self.assertRegex(said, "warning: .*/commands/snapshot will fail.*: snapshot, restore, ")
        self.assertEqual(set(machine.folder.rglob("*")), before)
        (other,) = self.site(voters=1, name="other", version="3.8.4").machines
        other.replace()
        machine.configure(f"clientPort={other.ports[3]}")
        self.assertIn("serves something else", machine.pando(*words, check=False).stderr)

    def test_a_manual_move_needs_proof_that_zookeeper_has_stopped(self):
        self.unpack("3.8.4")
        # As for another user's files, or on NFS, the kernel refuses to tell.
        library = self.folder / "no_leases.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library], check=True,
                       input=b"int fstatfs() { return -1; }")
        words = [harness.PANDO, "snapshot", "from-zookeeper", self.files, self.backup,
                 "--keep-sessions"]
        environment = {"LD_PRELOAD": str(library), "ASAN_OPTIONS": "verify_asan_link_order=0"}
        refused = subprocess.run(words, env=environment, capture_output=True, text=True)
        self.assertIn("cannot tell whether ZooKeeper", refused.stderr)
        self.assertFalse(self.backup.exists())
        subprocess.run([*words, "--stopped"], env=environment, capture_output=True, check=True)


if __name__ == "__main__":
    harness.main()
