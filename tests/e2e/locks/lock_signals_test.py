"""Tests that two programs of `pando lock` and `pando elect` never run at once, however the first
command ends, and that the command behaves as one job of a shell."""

import contextlib
import json
import os
import pathlib
import pty
import resource
import select
import signal
import subprocess
from collections.abc import Callable

import harness

REFUSED = 1
# The worker is a grandchild in a session of its own, so no signal for the job reaches it. After
# TERM it goes on until the file `release` exists. It stops waiting when the test's folder is gone.
WORKER = """\
trap 'echo told' TERM
echo $$
while [ -e worker.sh ] && [ ! -e release ]; do sleep 0.05; done
echo first >>journal
"""
JOB = "setsid sh worker.sh & wait"


def stat_of(pid: int) -> list[str]:
    """Returns the state, the parent and the further fields of a process, or [] if it is gone."""
    with contextlib.suppress(OSError):
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return []


def has_ended(pid: int) -> bool:
    return stat_of(pid)[:1] in ([], ["Z"])


def parent_of(pid: int) -> int:
    return int(stat_of(pid)[1])


class Case(harness.TestCase):
    def setUp(self) -> None:
        super().setUp()
        self.pandod = self.server().start()
        (self.folder / "worker.sh").write_text(WORKER)

    def queue(self) -> dict:
        return json.loads(self.pandod.pando("lock", "/l", "--show", "-o", "json").stdout)

    def start(self, script: str, command: str = "lock") -> subprocess.Popen:
        """Starts the command as a job of its own."""
        def like_a_terminal() -> None:
            resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
            for number in (signal.SIGHUP, signal.SIGINT, signal.SIGQUIT):
                signal.signal(number, signal.SIG_DFL)

        return self.popen([harness.PANDO, command, "/l", "--", "sh", "-c", script],
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, cwd=self.folder,
                          env=self.pandod.environment(), process_group=0,
                          preexec_fn=like_a_terminal)

    def start_second(self, command: str = "lock") -> subprocess.Popen:
        second = self.start("echo second >>journal", command)
        harness.wait_until(lambda: self.queue()["waiting_count"] == 1, "the second job waits")
        return second

    def release_worker(self) -> None:
        (self.folder / "release").touch()

    def journal(self) -> list[str]:
        return (self.folder / "journal").read_text().split()


class Ends(Case):
    def check_lock_outlasts(self, end: Callable[[subprocess.Popen, int], None],
                            command: str = "lock", script: str = JOB) -> None:
        """`end` gets the first command and its worker's process id."""
        first = self.start(script, command)
        self.addCleanup(self.release_worker)
        lines = harness.Lines(first.stdout)
        worker = int(lines.next())
        holder = self.queue()["holder"]
        second = self.start_second(command)
        end(first, worker)
        self.assertEqual(lines.next(), "told\n")
        self.assertEqual(self.queue()["holder"], holder)
        self.release_worker()
        self.assertEqual(second.wait(harness.DEADLINE_S), 0)
        self.assertEqual(self.journal(), ["first", "second"])

    @harness.smoke
    def test_kill(self) -> None:
        self.check_lock_outlasts(lambda first, _: first.kill())

    def test_hang_up(self) -> None:
        self.check_lock_outlasts(lambda first, _: first.send_signal(signal.SIGHUP), "elect")

    def test_quit(self) -> None:
        self.check_lock_outlasts(lambda first, _: first.send_signal(signal.SIGQUIT))

    def test_kill_of_the_whole_group(self) -> None:
        self.check_lock_outlasts(lambda first, _: os.killpg(first.pid, signal.SIGKILL))

    def test_hang_up_of_the_group_after_which_the_program_exits_normally(self) -> None:
        self.check_lock_outlasts(lambda first, _: os.killpg(first.pid, signal.SIGHUP),
                                 script=f"trap 'exit 0' HUP; {JOB}")

    def test_interrupt_that_the_program_sees_before_the_command(self) -> None:
        def interrupt(first: subprocess.Popen, worker: int) -> None:
            program = parent_of(worker)
            first.send_signal(signal.SIGSTOP)
            os.killpg(first.pid, signal.SIGINT)
            harness.wait_until(lambda: has_ended(program), "the program has ended")
            first.send_signal(signal.SIGCONT)

        self.check_lock_outlasts(interrupt, script=f"trap 'exit 0' INT; {JOB}")

    def test_hang_up_of_both_processes_of_the_command(self) -> None:
        def hang_up(first: subprocess.Popen, worker: int) -> None:
            for pid in (parent_of(parent_of(worker)), first.pid):
                os.kill(pid, signal.SIGHUP)

        self.check_lock_outlasts(hang_up)

    def test_kill_of_the_keeper_kills_the_program_and_its_descendants(self) -> None:
        first = self.start(JOB)
        self.addCleanup(self.release_worker)
        worker = int(harness.Lines(first.stdout).next())
        keeper = parent_of(parent_of(worker))
        # Commands such as `pkill pando` must not find both processes.
        for file in ("comm", "cmdline"):
            self.assertNotIn("pando", pathlib.Path(f"/proc/{keeper}/{file}").read_text())
        os.kill(keeper, signal.SIGKILL)
        self.assertEqual(first.wait(harness.DEADLINE_S), REFUSED)
        self.assertTrue(has_ended(worker))
        self.assertIn("the program was killed", first.stderr.read())

    def test_killed_waiter_leaves_the_queue_and_starts_nothing(self) -> None:
        first = self.start("echo; exec sleep 600")
        harness.Lines(first.stdout).next()
        second = self.start_second()
        second.kill()
        self.assertIn("the program was not started", harness.Lines(second.stderr).next())
        harness.wait_until(lambda: self.queue()["waiting_count"] == 0, "it has left the queue")


class JobControl(Case):
    def setUp(self) -> None:
        super().setUp()
        self.keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, self.keyboard)
        self.addCleanup(os.close, terminal)
        self.screen = ""
        self.popen(["setsid", "--ctty", "bash", "--norc", "--noediting", "-i"], stdin=terminal,
                   stdout=terminal, stderr=terminal, cwd=self.folder,
                   env={**self.pandod.environment(), "HISTFILE": ""})

    def type(self, keys: str, until: str) -> None:
        """Types `keys`, and waits for the text `until` on the screen."""
        def shows() -> bool:
            while select.select([self.keyboard], [], [], 0)[0]:
                self.screen += os.read(self.keyboard, 4096).decode()
            return until in self.screen

        self.screen = ""
        os.write(self.keyboard, keys.encode())
        harness.wait_until(shows, f"{until!r} on the screen")

    def test_suspended_job_keeps_its_lock_and_reads_the_terminal_afterwards(self) -> None:
        (self.folder / "ask.sh").write_text('echo ready; read word; echo "got $word"; exit 3')
        self.type(f"'{harness.PANDO}' lock /l --session-timeout 6s -- sh ask.sh\n", "ready")
        self.type("\x1a", "Stopped")
        # This waits for longer than the session would last without heartbeats.
        other = self.pandod.pando("lock", "/l", "--wait", "9s", "--", "true", check=False)
        self.assertIn("is busy", other.stderr)
        self.type("fg; echo status $?\nhello\n", "status 3")
        self.assertIn("got hello", self.screen)

    def test_suspended_waiter_does_not_hold_up_the_queue(self) -> None:
        first = self.start("echo; exec sleep 600")
        harness.Lines(first.stdout).next()
        self.type(f"'{harness.PANDO}' lock /l --session-timeout 4s -- touch ran\n", "ran")
        harness.wait_until(lambda: self.queue()["waiting_count"] == 1, "the job waits")
        self.type("\x1a", "Stopped")
        harness.wait_until(lambda: self.queue()["waiting_count"] == 0, "its session has expired")
        self.type("fg; echo status $?\n", f"status {REFUSED}")
        self.assertFalse((self.folder / "ran").exists())


class FrozenLeader(Case):
    def test_it_makes_way_for_the_next_candidate(self) -> None:
        leader = self.popen([harness.PANDO, "elect", "/l", "--session-timeout=3s", "--", "sh", "-c",
                             "echo $$; exec sleep 600"], stdout=subprocess.PIPE,
                            stderr=subprocess.PIPE, env=self.pandod.environment(), process_group=0)
        program = int(harness.Lines(leader.stdout).next())
        os.killpg(leader.pid, signal.SIGSTOP)
        self.pandod.pando("elect", "/l", "--wait=30s", "--", "test", "!", "-e", f"/proc/{program}")
        leader.send_signal(signal.SIGCONT)
        self.assertEqual(leader.wait(harness.DEADLINE_S), REFUSED)


if __name__ == "__main__":
    harness.main()
