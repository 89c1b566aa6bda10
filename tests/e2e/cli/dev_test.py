"""Tests `pando dev` with one server and with an ensemble, over a pipe and a terminal."""

import contextlib
import fcntl
import json
import os
import pathlib
import pty
import re
import signal
import shutil
import socket
import ssl
import subprocess
import termios
import threading
import urllib.request

import harness
from harness import proxies
from harness.console import Console

OK, REFUSED, USAGE, UNREACHABLE = 0, 1, 2, 69


class OneServer(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.folder_of_data = self.folder / "var"

    def dev(self, *flags, **popen):
        base = harness.free_base_port()
        log = self.enterContext(open(self.folder / "dev.log", "a"))
        process = self.popen(  # its server ends by itself
            [harness.PANDO, "dev", "--servers", "1", "--base-port", base, "--dir",
             self.folder_of_data, *flags],
            stdout=subprocess.PIPE, stderr=log, env=harness.clean_environment(), **popen)
        server = harness.Server(self.folder, ports=[base + i for i in range(4)])
        return process, server

    def started(self, process):
        """Waits until the server has started. Returns the output."""
        said, lines = "", harness.Lines(process.stdout)
        while "Ctrl-C" not in said:
            line = lines.next()
            self.assertTrue(line, f"it ended:\n{said}")
            said += line
        return said

    def assert_stops(self, sig, **popen):
        process, server = self.dev(**popen)
        said = self.started(process)
        for port in server.ports:
            self.assertIn(f"127.0.0.1:{port}", said)
        self.assertEqual(server.http("/readyz")[0], 200, "ready before it is announced")
        server.pando("create", "-s", "/n-")
        process.send_signal(sig)
        self.assertEqual(process.wait(harness.DEADLINE_S), OK)
        self.assertEqual(server.http("/healthz")[0], 0, "stopped")

    def test_the_console_starts_even_if_its_port_is_taken(self):
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        process, server = self.dev("--console-port", taken)
        url = re.search(r"Console: (\S+)", self.started(process))[1]
        server.pando("create", "/hello", "world")
        with urllib.request.urlopen(url + "v1/nodes/hello", timeout=harness.DEADLINE_S) as response:
            self.assertEqual(response.read(), b"world")

    def test_a_server_that_is_slow_to_accept_a_connection_is_found(self):
        """The test's own server takes the place of the one that the command starts."""
        slow = proxies.Front(self.server().start().ports[0], connect_delay_s=0.6)
        self.addCleanup(slow.close)
        (self.folder / "pandod").write_text("#!/bin/sh\nexec sleep 600\n")
        (self.folder / "pandod").chmod(0o755)
        process = self.popen(
            [shutil.copy(harness.PANDO, self.folder), "dev", "--servers=1", "--console-port=0",
             "--base-port", slow.endpoint.split(":")[1], "--dir", self.folder_of_data],
            stdout=subprocess.PIPE, env=harness.clean_environment())
        self.assertIn(slow.endpoint, self.started(process))

    def test_with_tls_the_console_serves_https(self):
        url = re.search(r"Console: (https\S+)", self.started(self.dev("--tls")[0]))[1]
        trust = ssl.create_default_context(cafile=self.folder_of_data / "certs/ca.crt")
        with urllib.request.urlopen(url + "v1/status", timeout=harness.DEADLINE_S,
                                    context=trust) as response:
            self.assertEqual(json.load(response)["leader_id"], 1)

    def test_sigint_and_sigterm_stop_the_server(self):
        self.assert_stops(signal.SIGINT)
        self.assert_stops(signal.SIGTERM)
        process, server = self.dev()
        self.started(process)
        self.assertEqual(len(server.pando("ls", "/").stdout.split()), 2, "the data stays")
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(harness.DEADLINE_S), OK)

    def test_signals_work_if_inherited_as_ignored(self):
        def ignore():
            signal.signal(signal.SIGINT, signal.SIG_IGN)
            signal.signal(signal.SIGTERM, signal.SIG_IGN)

        self.assert_stops(signal.SIGINT, preexec_fn=ignore)
        self.assert_stops(signal.SIGTERM, preexec_fn=ignore)

    def test_server_ends_if_dev_is_killed(self):
        process, server = self.dev()
        self.started(process)
        process.kill()
        process.wait()
        harness.wait_until(lambda: server.http("/healthz")[0] == 0, "stopped")

    def test_dev_ends_if_the_server_cannot_start(self):
        process, server = self.dev()
        self.started(process)
        second = subprocess.run(
            [harness.PANDO, "dev", "--servers", "1", "--base-port", str(server.ports[0] + 10),
             "--dir", str(self.folder_of_data)], capture_output=True, text=True,
            timeout=harness.DEADLINE_S, env=harness.clean_environment())
        self.assertEqual(second.returncode, REFUSED, second.stderr)
        self.assertIn("in use", second.stderr)
        self.assertRegex(second.stderr, r"pando: server 1 ended by itself[^\n]*\n\Z")
        self.assertEqual(server.http("/readyz")[0], 200)


class DevEnsemble:
    """A process of `pando dev --servers N`, and its servers."""

    def __init__(self, test, folder, servers=3, base=None, stdin=subprocess.PIPE, **popen):
        self.base = base or harness.free_base_port(10 * servers)
        self.folder = pathlib.Path(folder)
        self.process = test.popen(  # its servers end by themselves
            [harness.PANDO, "dev", "--servers", servers, "--base-port", self.base, "--dir",
             self.folder / "var"],
            stdin=stdin, stdout=popen.pop("stdout", subprocess.PIPE), stderr=subprocess.STDOUT,
            env=harness.clean_environment(), **popen)
        self.servers = {
            server_id: harness.Server(folder, server_id=server_id,
                                      ports=[self.base + 10 * (server_id - 1) + i
                                             for i in range(4)])
            for server_id in range(1, servers + 1)}
        self.lines = self.process.stdout and harness.Lines(self.process.stdout)

    def wait_for(self, text):
        """Returns the output up to the line with `text`."""
        said = ""
        while text not in said:
            try:
                line = self.lines.next()
            except AssertionError:
                raise AssertionError(f"no {text!r} in time:\n{said}") from None
            if not line:
                raise AssertionError(f"it ended without {text!r}:\n{said}")
            said += line
        return said

    def started(self):
        return self.wait_for("stops them")

    def say(self, command, expected):
        """Enters a command, and waits for the expected output."""
        self.process.stdin.write(command + "\n")
        self.process.stdin.flush()
        return self.wait_for(expected)

    def pando(self, *words, to=None, **run):
        """Runs the CLI against the servers with the ids `to`, or against all."""
        servers = [self.servers[i] for i in to] if to else list(self.servers.values())
        endpoints = ",".join(server.endpoint for server in servers)
        environment = {**harness.clean_environment(), "PANDO_ENDPOINTS": endpoints}
        return servers[0].pando(*words, env=environment, **run)

    def leader(self, to=None):
        def leads():
            done = self.pando("status", "-o", "json", to=to, check=False)
            return done.returncode == OK and json.loads(done.stdout)["leader_id"]

        return harness.wait_until(leads, "a leader")

    def all_stopped(self):
        return all(server.http("/healthz")[0] == 0 for server in self.servers.values())


class Ensemble(harness.TestCase):
    def dev(self, servers=3, **options):
        return DevEnsemble(self, self.folder, servers, **options)

    def test_kill_start_and_status_commands(self):
        dev = self.dev()
        said = dev.started()
        for server in dev.servers.values():
            for port in server.ports:
                self.assertIn(f"127.0.0.1:{port}", said)
        self.assertNotIn("pando>", said, "a prompt without a terminal")
        dev.pando("create", "/before", "x")
        for _ in range(2):
            leader = dev.leader()
            dev.say("kill leader", f"server {leader} is killed")
            dev.say(f"kill {leader}", f"server {leader} does not run")
            self.assertEqual(dev.servers[leader].http("/healthz")[0], 0)
            dev.pando("create", "-s", "/n-")
            shown = dev.say("status", f"server {leader} does not run")
            self.assertRegex(shown, rf"\n +{leader} +UNKNOWN .* no +no ")
            dev.say(f"start {leader}", f"server {leader} serves")
            dev.say(f"start {leader}", f"server {leader} runs already")
        names = dev.pando("ls", "--linearizable", "/").stdout.split()
        self.assertEqual((len(names), names[0]), (3, "before"))
        dev.say("help", "partition N")
        dev.say("explode", "there is no command explode; help lists them")
        dev.say("kill 4", "1 to 3")
        dev.process.stdin.write("quit\n")
        dev.process.stdin.flush()
        self.assertEqual(dev.process.wait(harness.DEADLINE_S), OK)
        self.assertTrue(dev.all_stopped())

    def test_a_server_that_is_cut_off_does_not_pass_for_up_to_date(self):
        dev = self.dev()
        dev.started()
        cut = dev.servers[1]
        cut.pando("create", "/n", "old")
        endpoints = ",".join(server.endpoint for server in dev.servers.values())
        roaming, bound = (self.enterContext(contextlib.closing(Console(cut.environment(), *flags)))
                          for flags in (["--endpoints", endpoints], []))
        self.assertEqual(roaming.get("/v1/nodes/n"), b"old")
        self.assertEqual(cut.pando("get", "/n").stderr, "")
        dev.say("partition 1", "is cut off")
        harness.wait_until(lambda: cut.http("/readyz")[0] == 503, "not serving")
        for _ in range(5):
            dev.pando("set", "/n", "new", to=[2, 3])

        def lag():
            shown = dev.pando("status", "-o", "json", check=False).stdout
            return json.loads(shown)["members"][0]["lag"]

        harness.wait_until(lambda: lag() >= 5, "the lag")
        for words in (["get", "/n"], ["get", "/none"], ["lock", "/l", "--show"], ["session", "ls"]):
            self.assertEqual(cut.pando("--stale", *words, check=False).stderr.count("out of date"),
                             1, words)
        self.assertEqual(bound.call("GET", "/v1/nodes/n").refusal, (503, "NO_LEADER"))
        harness.wait_until(lambda: roaming.get("/v1/nodes/n") == b"new", "another server")

    def wipe(self, dev, server_id):
        def storage():
            members = json.loads(dev.pando("member", "ls", "-o", "json", to=[server_id]).stdout)
            self.assertEqual(members[server_id - 1]["role"], "VOTER")
            return members[server_id - 1]["storage_id"]

        for server in dev.servers.values():
            harness.wait_until(lambda server=server: server.metrics()["pando_raft_voters_healthy"]
                               == 3, "three healthy voters")
        before = storage()
        dev.say(f"wipe {server_id}", f"server {server_id} has caught up and votes again")
        self.assertNotEqual(storage(), before)
        self.assertEqual(dev.pando("get", "/kept", to=[server_id]).stdout, "x")

    @harness.smoke
    def test_a_wiped_server_returns_as_a_voter(self):
        dev = self.dev()
        dev.started()
        dev.pando("create", "/kept", "x")
        self.wipe(dev, dev.leader())
        dev.say("partition 1", "is cut off")
        dev.say("wipe 1", "`heal 1` first")
        dev.say("wipe 2", "a repair needs 2 other voters that work")

    def test_a_voter_that_answers_late_counts_for_a_wipe(self):
        dev = self.dev()
        dev.started()
        slow, wiped = sorted({1, 2, 3} - {dev.leader()})
        children = pathlib.Path(f"/proc/{dev.process.pid}/task/{dev.process.pid}/children")
        pid, = (int(child) for child in children.read_text().split()
                if re.search(f"--id[=\0]{slow}\0",
                             pathlib.Path(f"/proc/{child}/cmdline").read_text()))
        os.kill(pid, signal.SIGSTOP)
        threading.Timer(0.6, os.kill, (pid, signal.SIGCONT)).start()
        dev.say(f"wipe {wiped}", "is deleted")

    def test_the_server_that_began_alone_can_be_wiped(self):
        alone = self.dev(servers=1)
        alone.wait_for("stops it")
        alone.pando("create", "/kept", "x")
        alone.say("wipe 1", "start with --servers 3")
        alone.process.send_signal(signal.SIGINT)
        self.assertEqual(alone.process.wait(harness.DEADLINE_S), OK)
        dev = self.dev()
        dev.started()
        self.wipe(dev, 1)
        self.wipe(dev, 3)

    def test_partitioned_leader_is_replaced_and_catches_up(self):
        dev = self.dev()
        dev.started()
        dev.pando("create", "/both", "old")
        cut = dev.leader()
        others = [server_id for server_id in dev.servers if server_id != cut]
        watch = harness.Watcher(
            dev.servers[cut], "/", out=self.folder / "events",
            env={**harness.clean_environment(), "PANDO_ENDPOINTS": ",".join(
                dev.servers[server_id].endpoint for server_id in [cut, *others])})
        self.addCleanup(watch.stop)
        harness.wait_until(lambda: dev.servers[cut].metrics().get("pando_watch_streams") == 1,
                           "watching")
        dev.say(f"partition {cut}", f"server {cut} is cut off")
        dev.say(f"partition {cut}", "already")

        def replaced():
            done = dev.pando("status", "-o", "json", to=others, check=False)
            status = json.loads(done.stdout or "{}")
            return status.get("leader_id") in others and status

        status = harness.wait_until(replaced, "another leader")
        row = next(member for member in status["members"] if member["id"] == cut)
        self.assertTrue(row["answers"], "clients can still reach it")

        def steps_down():
            return dev.servers[cut].metrics()["pando_raft_leader_id"] != cut

        harness.wait_until(steps_down, "it steps down")
        revision = json.loads(dev.pando("set", "/both", "new", "-o", "json",
                                        to=others).stdout)["stat"]["modify_revision"]
        self.assertEqual(dev.pando("get", "--stale", "/both", to=[cut]).stdout, "old")

        done = dev.servers[cut].pando_gives_up(r"\(NO_LEADER\)", "set", "/both", "lost")
        self.assertEqual(done.returncode, UNREACHABLE, done.stderr)
        watch.wait_for(revision)  # from another server
        self.assertEqual([event["revision"] for event in watch.events()], [revision])

        dev.say(f"heal {cut}", f"server {cut} reaches the others again")
        dev.say(f"heal {cut}", "is not cut off")

        def caught_up():
            done = dev.pando("get", "/both", "--min-revision", revision, to=[cut], check=False)
            return done.stdout == "new"

        harness.wait_until(caught_up, "caught up")
        self.assertEqual(dev.pando("get", "--linearizable", "/both", to=[cut]).stdout, "new")

    def test_unexpected_exit_of_a_server_is_reported(self):
        dev = self.dev()
        dev.started()
        children = pathlib.Path(f"/proc/{dev.process.pid}/task/{dev.process.pid}/children")
        os.kill(int(children.read_text().split()[1]), signal.SIGKILL)
        said = dev.wait_for("ended by itself")
        self.assertRegex(said, r"pando: server 2 ended by itself, with signal 9 .*server-2\.log")
        dev.pando("create", "/a")
        dev.say("start 2", "server 2 serves")

    def test_ports_in_use_are_reported(self):
        dev = self.dev()
        dev.started()
        second = self.dev(base=dev.base)
        self.assertEqual(second.process.wait(harness.DEADLINE_S), REFUSED)
        self.assertRegex(second.wait_for("\n"), r"in use; is another .*--base-port")
        dev.pando("create", "/a")

    def test_failed_start_shows_the_servers_error(self):
        base = harness.free_base_port(30)
        with socket.create_server(("127.0.0.1", base)):  # the client port of server 1
            dev = self.dev(base=base)
            self.assertEqual(dev.process.wait(harness.DEADLINE_S), REFUSED)
            said = dev.wait_for("\n")
        self.assertRegex(said, rf"server 1 ended by itself.*server-1\.log.*:{base}\b")
        self.assertTrue(dev.all_stopped())

    def test_servers_end_if_dev_is_killed(self):
        dev = self.dev()
        dev.started()
        dev.process.kill()
        dev.process.wait()
        harness.wait_until(dev.all_stopped, "stopped")

    def test_restart_requires_the_same_servers_and_ports(self):
        dev = self.dev()
        dev.started()
        dev.pando("create", "/a")
        dev.process.send_signal(signal.SIGINT)
        self.assertEqual(dev.process.wait(harness.DEADLINE_S), OK)
        alone = self.dev(servers=1, base=dev.base)
        self.assertEqual(alone.process.wait(harness.DEADLINE_S), USAGE)
        self.assertIn("use --servers 3", alone.wait_for("\n"))
        moved = self.dev(base=dev.base + 1000)
        self.assertEqual(moved.process.wait(harness.DEADLINE_S), USAGE)
        self.assertIn(f"use --base-port {dev.base}", moved.wait_for("\n"))
        again = self.dev(base=dev.base)
        again.started()
        self.assertEqual(again.pando("ls", "/").stdout, "a\n")

    def test_single_server_grows_to_an_ensemble(self):
        alone = self.dev(servers=1, base=harness.free_base_port(30))
        alone.wait_for("Ctrl-C stops it")
        alone.pando("create", "/a", "of old")
        alone.process.send_signal(signal.SIGTERM)
        self.assertEqual(alone.process.wait(harness.DEADLINE_S), OK)
        for _ in range(2):  # the second time from existing data
            dev = self.dev(base=alone.base)
            dev.started()
            members = json.loads(dev.pando("member", "ls", "-o", "json").stdout)
            self.assertEqual([member["role"] for member in members], ["VOTER"] * 3)
            dev.say("kill 1", "server 1 is killed")
            self.assertEqual(dev.pando("get", "--linearizable", "/a").stdout, "of old")
            dev.pando("create", "-s", "/n-")
            dev.process.send_signal(signal.SIGTERM)
            self.assertEqual(dev.process.wait(harness.DEADLINE_S), OK)


class Terminal(harness.TestCase):
    """Tests with a pseudo terminal."""

    def setUp(self):
        super().setUp()
        self.ours, theirs = pty.openpty()
        os.set_blocking(self.ours, False)
        self.dev = DevEnsemble(
            self, self.folder, stdin=theirs, stdout=theirs, start_new_session=True,
            preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
        os.close(theirs)
        self.addCleanup(os.close, self.ours)
        self.seen = ""

    def wait_for(self, text):
        """Returns the output since the last call, up to `text`."""
        def shown():
            with contextlib.suppress(BlockingIOError):
                self.seen += os.read(self.ours, 1 << 16).decode(errors="replace")
            return text in self.seen

        try:
            harness.wait_until(shown, repr(text))
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.seen}") from None
        before, self.seen = self.seen.split(text, 1)
        return before

    def type(self, text):
        os.write(self.ours, text.encode())

    def test_prompt_and_ctrl_c(self):
        self.wait_for("stops them")
        self.wait_for("pando> ")
        self.type("status\n")
        self.assertIn("LEADER", self.wait_for("pando> "))
        self.type("kill 3\n")
        self.assertIn("server 3 is killed", self.wait_for("pando> "))
        self.type("\x03")
        self.assertEqual(self.dev.process.wait(harness.DEADLINE_S), OK)
        self.assertTrue(self.dev.all_stopped())

    def test_end_of_input_ends_dev(self):
        self.wait_for("pando> ")
        self.type("\x04")
        self.assertEqual(self.dev.process.wait(harness.DEADLINE_S), OK)


if __name__ == "__main__":
    harness.main()
