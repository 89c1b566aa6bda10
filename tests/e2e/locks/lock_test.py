"""Tests `pando lock` and `pando elect` with three servers, and with failures."""

import contextlib
import json
import os
import pathlib
import pty
import re
import shutil
import signal
import subprocess

import harness

REFUSED = 1
NO_SERVER = 69
USAGE = 2
SESSION_S = 10
FOR_EVER = f"--timeout={harness.BEYOND_DEADLINE_S}s"


class Holder:
    """A process of `pando lock` or `pando elect`, whose program first prints its fencing token."""

    def __init__(self, environment, command, name, *words, script="echo $PANDO_FENCING_TOKEN; cat"):
        self.process = subprocess.Popen(
            [harness.PANDO, command, name, "--session-timeout", f"{SESSION_S}s", *words, "--",
             "sh", "-c", script],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
            env=environment)
        self.lines = harness.Lines(self.process.stdout)

    def token(self):
        """Waits until it has the lock. Returns the fencing token."""
        line = self.lines.next()
        assert line, f"it ended: {self.process.communicate(timeout=harness.DEADLINE_S)[1]}"
        return int(line)

    def waits(self):
        return self.lines.lines.empty() and self.process.poll() is None

    def end(self):
        """Ends the program. Returns the exit status."""
        self.process.stdin.close()
        return self.process.wait(harness.DEADLINE_S)

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        self.process.stderr.close()


class LockTest(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.ensemble = harness.Ensemble(self.folder).start()
        self.addCleanup(self.ensemble.close)

    def holder(self, command="lock", name="/locks/a", *words, first=None, **options):
        holder = Holder(self.ensemble.environment(first), command, name, *words, **options)
        self.addCleanup(holder.close)
        return holder

    def show(self, name="/locks/a"):
        return json.loads(self.ensemble.pando("lock", name, "--show", "-o", "json").stdout)

    def await_waiting(self, count, name="/locks/a"):
        harness.wait_until(lambda: self.show(name)["waiting_count"] == count, f"{count} wait")

    @harness.smoke
    def test_lock_is_granted_in_order(self):
        leader, followers = self.ensemble.leader(), self.ensemble.followers()
        one = self.holder(first=leader)
        tokens = [one.token()]
        two = self.holder(first=followers[0])
        self.await_waiting(1)
        three = self.holder(first=followers[1])
        self.await_waiting(2)
        shown = self.show()
        self.assertEqual(shown["holder"]["fencing_token"], tokens[0])
        self.assertTrue(two.waits() and three.waits())
        for before, after in ((one, two), (two, three)):
            self.assertEqual(before.end(), 0)
            tokens.append(after.token())
        self.assertEqual(tokens, sorted(set(tokens)))
        self.assertEqual([tokens[1:]], [[place["fencing_token"] for place in shown["waiting"]]])
        three.end()
        self.assertIsNone(self.show()["holder"])

    def test_lock_of_a_killed_holder_is_released(self):
        one = self.holder()
        one.token()
        two = self.holder()
        self.await_waiting(1)
        one.process.kill()
        two.token()

    def test_waiter_keeps_its_place_after_leader_failure(self):
        leader = self.ensemble.leader()
        one = self.holder(first=self.ensemble.followers()[0])
        one.token()
        two = self.holder(first=leader)
        self.await_waiting(1)
        place = self.show()["waiting"][0]
        leader.kill()
        self.ensemble.leader(other_than=leader)
        self.assertTrue(two.waits())
        self.await_waiting(1)
        self.assertEqual(self.show()["waiting"][0]["fencing_token"], place["fencing_token"])
        self.assertEqual(one.end(), 0)
        self.assertEqual(two.token(), place["fencing_token"])

    def test_program_stops_before_the_next_holder_starts(self):
        one = self.holder(script="trap 'date +%s%N; exit 0' TERM; echo $PANDO_FENCING_TOKEN; "
                                 "while :; do sleep 0.05; done")
        one.token()
        # The holder gets no more responses.
        for server in self.ensemble.servers.values():
            os.kill(server.process.pid, signal.SIGSTOP)
        stopped_ns = int(one.lines.next())
        self.assertEqual(one.process.wait(harness.DEADLINE_S), REFUSED)
        self.assertIn("the lock or leadership is lost", one.process.stderr.read())
        for server in self.ensemble.servers.values():
            os.kill(server.process.pid, signal.SIGCONT)
        another = self.holder(script="date +%s%N; cat")
        self.assertLess(stopped_ns, int(another.lines.next()))
        another.end()

    def test_program_stops_when_its_node_is_deleted(self):
        for command in ("lock", "elect"):
            one = self.holder(command, f"/{command}", script=(
                "trap 'echo stopped; exit 0' TERM; echo $PANDO_OWNERSHIP_PATH; "
                "while :; do sleep 0.05; done"))
            path = one.lines.next().strip()
            self.ensemble.pando("rm", *([path] if command == "lock" else ["-r", "/elect"]))
            self.assertEqual(one.lines.next(), "stopped\n")
            self.assertEqual(one.process.wait(harness.DEADLINE_S), REFUSED)
            self.assertRegex(one.process.stderr.read(), rf"is lost.*{path}")

    def test_shared_lock_and_permits_have_several_holders(self):
        for name, mode, last_mode in (("/shared", ["--shared"], []),
                                      ("/two", ["--permits", "2"], ["--permits", "2"])):
            holders = [self.holder("lock", name, *mode) for _ in range(2)]
            tokens = sorted(holder.token() for holder in holders)
            last = self.holder("lock", name, *last_mode)
            self.await_waiting(1, name)
            shown = self.show(name)
            self.assertEqual([place["fencing_token"] for place in shown["holders"]], tokens)
            self.assertEqual(shown["holders_count"], 2)
            table = self.ensemble.pando("lock", name, "--show").stdout
            self.assertEqual(re.findall("holds|waits", table), ["holds", "holds", "waits"])
            self.assertEqual([holder.end() for holder in holders], [0, 0])
            last.token()
        for status, words in ((REFUSED, ["--permits", "3"]), (USAGE, ["--permits", "0"]),
                              (USAGE, ["--permits", "1001"]),
                              (USAGE, ["--permits", "2", "--shared"])):
            done = self.ensemble.pando("lock", "/two", *words, "--", "true", check=False)
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertIn("permits", done.stderr)

    @harness.timed
    def test_wait_option_limits_the_waiting_time(self):
        self.holder().token()
        for wait in ("0s", "300ms"):
            # The command must give up after --wait, and not retry until --timeout.
            with harness.takes_at_most(5):
                refused = self.ensemble.pando("lock", "/locks/a", "--wait", wait, FOR_EVER, "--",
                                              "true", check=False)
            self.assertEqual(refused.returncode, REFUSED, refused.stderr)
            self.assertIn("TIMEOUT", refused.stderr)
        self.assertEqual(self.show()["waiting_count"], 0)

    def test_an_outage_during_the_wait_is_not_called_busy(self):
        self.holder().token()
        waiter = self.holder("lock", "/locks/a", "--wait", "15s")
        self.await_waiting(1)
        self.ensemble.close()
        self.assertEqual(waiter.process.wait(harness.DEADLINE_S), NO_SERVER,
                         waiter.process.stderr.read())

    def test_stopped_waiter_leaves_the_queue(self):
        self.holder().token()
        two = self.holder()
        self.await_waiting(1)
        two.process.send_signal(signal.SIGTERM)
        self.assertEqual(two.process.wait(harness.DEADLINE_S), REFUSED)
        self.await_waiting(0)

    def test_exit_status_is_that_of_the_program(self):
        run = self.ensemble.pando
        self.assertEqual(run("lock", "/l", "--", "sh", "-c", "exit 7", check=False).returncode, 7)
        killed = run("lock", "/l", "--", "sh", "-c", "kill -9 $$", check=False)
        self.assertEqual(killed.returncode, 137)
        self.assertEqual(run("lock", "/l", "--", "no-such-program", check=False).returncode, USAGE)
        self.assertEqual(run("lock", "/l", check=False).returncode, USAGE)
        hasty = run("lock", "/l", "--session-timeout", "1ms", "--", "true", check=False)
        self.assertEqual(hasty.returncode, USAGE)
        self.assertIn("--session-timeout", hasty.stderr)
        bad = run("lock", "no-path", "--", "true", check=False)
        self.assertIn("INVALID_PATH", bad.stderr)
        self.assertIsNone(self.show("/l")["holder"])

    @harness.smoke
    def test_observer_sees_every_leader(self):
        observer = self.popen([harness.PANDO, "elect", "/e", "--observe"],
                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                              env=self.ensemble.environment())
        seen = harness.Lines(observer.stdout)
        self.assertEqual(seen.next(), "-\n")
        ann = self.holder("elect", "/e", "--data", "ann:1")
        first = ann.token()
        self.assertRegex(seen.next(), rf"^{first}\t\d+\tann:1\n$")
        bob = self.holder("elect", "/e", "--data", "bob:2")
        self.await_waiting(1, "/e")
        shown = self.ensemble.pando("elect", "/e", "--show").stdout
        self.assertTrue(re.match(rf"{first}\t", shown), shown)
        ann.end()
        second = bob.token()
        self.assertGreater(second, first)
        self.assertRegex(seen.next(), rf"^{second}\t\d+\tbob:2\n$")
        bob.end()
        self.assertEqual(seen.next(), "-\n")


def exists(pid):
    """Also true for a zombie."""
    return pathlib.Path(f"/proc/{pid}").exists()


def is_sleeping(pid):
    with contextlib.suppress(OSError):
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "S"
    return False


class ProgramTest(harness.TestCase):
    """The processes and the environment of the program, with one server."""

    def setUp(self):
        super().setUp()
        self.server = harness.Server(self.folder).start()
        self.addCleanup(self.server.close)
        self.environment = {**os.environ, "PANDO_ENDPOINTS": self.server.endpoint}

    def holder(self, script, command="lock"):
        holder = Holder(self.environment, command, "/l", script=script)
        self.addCleanup(holder.close)
        return holder

    def next_pid(self, lines):
        """Reads a process id, and ends that process after the test."""
        pid = int(lines.next())
        descriptor = os.open(f"/proc/{pid}", os.O_RDONLY)

        def end():
            with contextlib.suppress(ProcessLookupError, FileNotFoundError):
                # This fails once the process has ended, even if another one has its id by now.
                os.stat("stat", dir_fd=descriptor)
                os.kill(pid, signal.SIGKILL)
            os.close(descriptor)

        self.addCleanup(end)
        return pid

    def place(self, name="/l"):
        return json.loads(self.server.pando("lock", name, "--show", "-o", "json").stdout)["holder"]

    def test_loss_stops_all_descendants(self):
        odd = self.folder / "a) S 1\n(b"
        odd.symlink_to(shutil.which("sleep"))
        holder = self.holder(f"""
            (setsid sh -c 'echo $$; exec sleep 600' &)
            '{odd}' 600 & echo $!
            sh -c 'trap "" TERM; echo $$; exec sleep 600' &
            sh -c 'trap "sleep 0.05 && echo cleaned; exit" TERM; echo $$; sleep 600 & wait'
            echo went on""")
        pids = [self.next_pid(holder.lines) for _ in range(4)]
        self.server.pando("rm", "-r", "/l")
        self.assertEqual(holder.process.wait(harness.DEADLINE_S), REFUSED)
        self.assertEqual([pid for pid in pids if exists(pid)], [])
        self.assertEqual([holder.lines.next(), holder.lines.next()], ["cleaned\n", ""])

    def test_lock_is_held_until_the_rest_of_a_stopped_program_has_ended(self):
        script = """echo $$
            sh -c 'trap "echo told; read line; exit" TERM; echo $$; while :; do sleep 0.05; done'
            echo went on"""
        for command, whom in (("lock", "pando"), ("elect", "program")):
            holder = self.holder(script, command)
            program, worker = self.next_pid(holder.lines), self.next_pid(holder.lines)
            os.kill(holder.process.pid if whom == "pando" else program, signal.SIGTERM)
            self.assertEqual(holder.lines.next(), "told\n")
            self.assertIsNotNone(self.place())
            self.assertEqual(holder.end(), 128 + signal.SIGTERM)
            self.assertFalse(exists(worker))
            self.assertIsNone(self.place())

    def test_orphans_are_reaped_and_a_daemon_outlives_a_normal_end(self):
        holder = self.holder("(sleep 600 & echo $!); (sleep 600 & echo $!); cat; exit 3")
        orphan, daemon = self.next_pid(holder.lines), self.next_pid(holder.lines)
        os.kill(orphan, signal.SIGKILL)
        harness.wait_until(lambda: not exists(orphan), "the orphan is reaped")
        self.assertEqual(holder.end(), 3)
        harness.wait_until(lambda: is_sleeping(daemon), "the daemon goes on")
        os.kill(daemon, signal.SIGKILL)
        harness.wait_until(lambda: self.place() is None, "the lock is free")

    def test_a_process_that_the_program_leaves_keeps_the_lock(self):
        holder = self.holder("sleep 600 >/dev/null 2>&1 & echo $!; exit 3")
        worker = self.next_pid(holder.lines)
        self.assertEqual(holder.end(), 3)
        self.assertIsNotNone(self.place())
        os.kill(worker, signal.SIGKILL)
        harness.wait_until(lambda: self.place() is None, "the lock is free")

    def test_a_daemon_with_its_own_session_does_not_keep_the_lock(self):
        holder = self.holder("setsid sleep 600 >/dev/null 2>&1 & echo $!")
        daemon = self.next_pid(holder.lines)
        self.assertEqual(holder.end(), 0)
        self.assertIsNone(self.place())
        self.assertTrue(exists(daemon))

    def test_loss_spares_the_children_that_pando_has_inherited(self):
        shell = self.popen(
            ["sh", "-c", 'sleep 600 & echo $!; exec "$0" lock /l -- sh -c "echo; exec sleep 600"',
             harness.PANDO],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, env=self.environment)
        lines = harness.Lines(shell.stdout)
        inherited = self.next_pid(lines)
        lines.next()
        self.server.pando("rm", "-r", "/l")
        self.assertEqual(shell.wait(harness.DEADLINE_S), REFUSED)
        self.assertTrue(is_sleeping(inherited))

    def test_program_reads_the_terminal(self):
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        os.write(keyboard, b"typed\n")
        command = [harness.PANDO, "lock", "/l", "--", "head", "-1", "/dev/tty"]
        done = subprocess.run(["setsid", "--ctty", "--wait", *command], stdin=terminal, text=True,
                              capture_output=True, env=self.environment, timeout=harness.DEADLINE_S,
                              check=True)
        self.assertEqual(done.stdout, "typed\n")

    def test_nested_command_replaces_the_variables(self):
        self.environment["PANDO_FENCING_TOKEN_2"] = "kept"
        holder = self.holder(f"""exec '{harness.PANDO}' lock /inner -- sh -c '
            echo $PANDO_FENCING_TOKEN $PANDO_OWNERSHIP_PATH $PANDO_FENCING_TOKEN_2; cat'""",
                             "elect")
        printed = holder.lines.next().split()
        inner = self.place("/inner")
        self.assertEqual(printed, [str(inner["fencing_token"]), inner["ownership_path"], "kept"])
        self.assertEqual(holder.end(), 0)


if __name__ == "__main__":
    harness.main()
