"""Runs real servers of Pando on loopback, and the real CLI.

Every wait is for an event and has the deadline of waiting.py, after which the test shows the
server's log.
"""

import contextlib
import json
import os
import pathlib
import re
import secrets
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.error
import urllib.request

from .system import BIN, ROOT, clean_environment, free_ports, resident_bytes
from .waiting import DEADLINE_S, wait_until

PANDOD = str(BIN / "pandod")
PANDO = str(BIN / "pando")


class Server:
    """A pandod with its data dir. It can be started repeatedly."""

    def __init__(self, folder, *flags, server_id=1, data_dir=None, ports=None):
        self.folder = pathlib.Path(folder)
        self.data_dir = pathlib.Path(data_dir or self.folder / "data")
        self.log_path = self.folder / f"pandod-{server_id}.log"
        self.id = server_id
        self.flags = list(flags)
        self.pandod = PANDOD
        self.ports = ports or free_ports(4)
        self.process = None
        self.https = None  # an ssl.SSLContext if the HTTP port uses TLS
        self.while_unready = lambda: None  # wait_ready calls it again and again

    @property
    def endpoint(self):
        return f"127.0.0.1:{self.ports[0]}"

    def command(self, *more):
        names = ("client", "peer", "http", "zookeeper")
        listen = [f"--listen-{name}=127.0.0.1:{port}" for name, port in zip(names, self.ports)]
        return [self.pandod, "--id", str(self.id), "--data-dir", str(self.data_dir), *listen,
                *self.flags, *more]

    def spawn(self, *more, **popen):
        """Starts the process without waiting until it is ready."""
        assert self.process is None, "already started"
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(self.command(*more), stdout=log, stderr=log,
                                            env=popen.pop("env", clean_environment()), **popen)
        return self

    def start(self, *more, **popen):
        """Starts the process and waits until it is ready."""
        self.spawn(*more, **popen)
        self.wait_ready()
        return self

    def start_to_lose_descriptors(self):
        """Starts a process from which the test will take all file descriptors."""
        environment = clean_environment()
        suppressions = f":suppressions={ROOT}/tests/ubsan-without-descriptors.supp"
        environment["UBSAN_OPTIONS"] = environment.get("UBSAN_OPTIONS", "") + suppressions
        return self.start(env=environment)

    def wait_ready(self):
        def ready():
            if self.process.poll() is not None:
                raise AssertionError(f"pandod ended with {self.process.returncode}:\n{self.log()}")
            self.while_unready()
            return self.http("/readyz")[0] == 200

        try:
            wait_until(ready, "ready")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.log()}") from None

    def run_to_end(self, *more, **popen):
        """Runs a server that must refuse to start. Returns its exit status and output."""
        done = subprocess.run(self.command(*more), capture_output=True, timeout=DEADLINE_S,
                              text=True, env=popen.pop("env", clean_environment()), **popen)
        return done.returncode, done.stdout + done.stderr

    def stop(self, sig=signal.SIGTERM):
        """Ends the process with `sig`. Returns its exit status, negative if a signal killed it."""
        process, self.process = self.process, None
        process.send_signal(sig)
        try:
            return process.wait(DEADLINE_S)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            raise AssertionError(f"still runs long after {sig}:\n{self.log()}") from None

    def kill(self):
        return self.stop(signal.SIGKILL)

    def close(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    def log(self, last=6000):
        if not self.log_path.exists():
            return "(no log)"
        return self.log_path.read_text(errors="replace")[-last:]

    def http(self, path):
        """Returns (status, body), or (0, reason) without a response."""
        url = f"{'https' if self.https else 'http'}://127.0.0.1:{self.ports[2]}{path}"
        try:
            with urllib.request.urlopen(url, timeout=5, context=self.https) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read().decode()
        except OSError as error:
            return 0, str(error)

    def resident_bytes(self):
        return resident_bytes(self.process.pid)

    def bytes_per_call(self, act, count, batches=5):
        """Calls act() `count` times, and returns the growth of its memory per call.

        The median of the batches excludes memory that a starting server takes or frees only once.
        """
        size = count // batches
        grown = []
        for _ in range(batches):
            before = self.resident_bytes()
            for _ in range(size):
                act()
            grown.append(self.resident_bytes() - before)
        return statistics.median(grown) / size

    @contextlib.contextmanager
    def grows_at_most(self, size):
        """Checks that the peak of its memory grows by at most `size` in this context."""
        pathlib.Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")  # resets the peak
        before = self.resident_bytes()
        yield
        grown = resident_bytes(self.process.pid, "VmHWM") - before
        assert grown <= size, f"it grew by {grown >> 20} MiB"

    def metrics(self):
        """Returns {name with labels: number}, or {} without a response."""
        status, body = self.http("/metrics")
        if status != 200:
            return {}
        lines = (line.rsplit(" ", 1) for line in body.splitlines() if not line.startswith("#"))
        return {name: float(value) for name, value in lines}

    def environment(self):
        """Returns an environment in which the CLI uses this server."""
        return {**clean_environment(), "PANDO_ENDPOINTS": self.endpoint}

    def pando(self, *words, check=True, text=True, timeout_s=DEADLINE_S, **run):
        """Runs the CLI against this server. With `check`, it must succeed, and has time for it."""
        environment = run.pop("env", self.environment())
        if check:
            environment = {"PANDO_TIMEOUT": f"{DEADLINE_S // 2}s", **environment}
        done = subprocess.run([PANDO, *map(str, words)], capture_output=True, text=text,
                              timeout=timeout_s, env=environment, **run)
        if check and done.returncode != 0:
            raise AssertionError(f"pando {' '.join(map(str, words))}: exit {done.returncode}\n"
                                 f"{done.stdout}{done.stderr}\n{self.log()}")
        return done

    def pando_gives_up(self, says, *words, timeout_ms=250, **run):
        """Runs a command that retries until its --timeout, and whose error must then match `says`.

        A busy machine may not have shown it the cause by then. So the command is repeated with
        twice the timeout, until the deadline."""
        end = time.monotonic() + DEADLINE_S // 2
        while True:
            done = self.pando(f"--timeout={timeout_ms}ms", *words, check=False, **run)
            if done.returncode != 0 and re.search(says, done.stderr):
                return done
            timeout_ms *= 2
            if done.returncode == 0 or time.monotonic() + timeout_ms / 1000 > end:
                raise AssertionError(f"pando {' '.join(map(str, words))}: exit {done.returncode} "
                                     f"without {says!r}\n{done.stdout}{done.stderr}")


class Ensemble:
    """Servers 1 to `count`, which form an ensemble. More can be added to `servers`.

    They are founded as those of `pando init` are: they have --cluster-id, and the first wait for
    one of them runs `pando bootstrap`, with `self.client_flags`. If `flags` has --cluster-id, that
    command is left to the test. Without `with_id`, they have no --cluster-id."""

    server_class = Server

    def __init__(self, folder, *flags, count=3, with_id=True):
        self.folder = pathlib.Path(folder)
        names = {flag.split("=")[0] for flag in flags}
        self.awaits_bootstrap = "--cluster-id" not in names
        self.client_flags = []
        if self.awaits_bootstrap:
            if with_id:
                flags += (f"--cluster-id={secrets.randbits(62) | 1 << 62:016x}",)
            if names & {"--super-digest", "--admin-identity", "--sasl-super-users"}:
                flags += ("--admin-credential=on",)
        self.flags = flags
        free = free_ports(4 * count)
        ports = {i: free[4 * i - 4:4 * i] for i in range(1, count + 1)}
        members = ",".join(f"{i}=127.0.0.1:{own[1]}" for i, own in ports.items())
        self.initial = f"--initial-cluster={members}"
        self.servers = {i: self.make(i, self.initial, ports=own) for i, own in ports.items()}
        self.founders = list(ports)

    def bootstrap(self):
        """Founds the ensemble if all founders wait for that, and it has never been founded."""
        if not self.awaits_bootstrap:
            return
        answers = [self.servers[i].http("/readyz") for i in self.founders]
        if all("pando bootstrap" in text for _, text in answers):
            self.administer(self.servers[self.founders[0]], "bootstrap")
        elif all(status != 200 for status, _ in answers):
            return
        self.awaits_bootstrap = False

    def administer(self, server, *words, **run):
        """Runs the CLI against `server`, with its data directory's credential if there is one."""
        credential = server.data_dir / "admin.auth"
        return server.pando(*words, *self.client_flags,
                            *(["--auth-file", credential] if credential.exists() else []), **run)

    def add_if_waiting(self, joiner):
        """Runs `pando member add` for a server with --join, no data and no peer's certificate."""
        names = {word.split("=")[0] for word in joiner.command()}
        if ("--join" not in names or "--peer-tls-cert" in names
                or "waits for a server of its --join" not in joiner.http("/readyz")[1]):
            return
        advertised = [flag.split("=")[1] for flag in joiner.flags if "--advertise-peer=" in flag]
        peer = advertised[-1] if advertised else f"127.0.0.1:{joiner.ports[1]}"
        voter = ["--voter"] if "--join-as=voter" in joiner.flags else []
        if member := next((one for one in self.running() if one.http("/readyz")[0] == 200), None):
            self.administer(member, "member", "add", joiner.id, peer, *voter, check=False)

    def make(self, server_id, *flags, **options):
        """Returns another server, without starting it or adding it to `servers`.

        If it has --join, a wait for it also adds it to the members."""
        options.setdefault("data_dir", self.folder / f"data-{server_id}")
        server = self.server_class(self.folder, *self.flags, *flags, server_id=server_id, **options)
        server.while_unready = lambda: (self.bootstrap(), self.add_if_waiting(server))
        return server

    def start(self):
        for server in self.servers.values():
            server.spawn()
        try:
            for server in self.servers.values():
                server.wait_ready()
        except AssertionError as error:
            # A server may only be waiting for another one, whose log has the cause.
            others = [one.log() for one in self.servers.values() if one is not server]
            raise AssertionError("\n".join([str(error), *others])) from None
        return self

    def close(self):
        for server in self.servers.values():
            server.close()

    def running(self):
        return [server for server in self.servers.values() if server.process is not None]

    def environment(self, first=None):
        """Returns an environment in which the CLI uses all servers, `first` before the others."""
        servers = sorted(self.servers.values(), key=lambda server: server is not first)
        endpoints = ",".join(server.endpoint for server in servers)
        return {**clean_environment(), "PANDO_ENDPOINTS": endpoints}

    def pando(self, *words, first=None, **run):
        """Runs the CLI against all servers."""
        return next(iter(self.servers.values())).pando(
            *words, env=run.pop("env", self.environment(first)), **run)

    def pando_gives_up(self, *words, first=None, **run):
        """Is Server.pando_gives_up against all servers."""
        return next(iter(self.servers.values())).pando_gives_up(
            *words, env=self.environment(first), **run)

    def status(self):
        """Returns the output of `pando status`, with members by id, or None without a leader."""
        done = self.pando("status", "-o", "json", check=False)
        if done.returncode != 0:
            return None
        status = json.loads(done.stdout)
        return {**status, "members": {member["id"]: member for member in status["members"]}}

    def leader(self, other_than=None):
        """Waits for a leader and returns it."""
        def leads():
            self.bootstrap()
            status = self.status()
            server = status and self.servers.get(status["leader_id"])
            return server if server is not other_than else None

        return wait_until(leads, "a leader")

    def followers(self):
        leader = self.leader()
        return [server for server in self.running() if server is not leader]


def help_of(*command):
    """Returns the command's --help, with each default as KIND=DEFAULT.

    The CLI11 of Debian 12 writes that, and newer ones write KIND [DEFAULT]. pandod has
    "(default DEFAULT)" in the flag's description."""
    text = subprocess.check_output([*command, "--help"], text=True, env=clean_environment())
    if command[0] == PANDOD:
        text = re.sub(r"^(  --\S+ \S+)(\s+.*) \(default (\S+)\)", r"\1=\3\2", text, flags=re.M)
    return re.sub(r"^(  -\S+ \S+) \[(\S+)\] ", r"\1=\2", text, flags=re.M)


def bench_command(endpoints, workload, *flags):
    return [PANDO, "bench", workload, "--endpoints", endpoints, "-o", "json", *map(str, flags)]


def bench(endpoints, workload, *flags):
    """Returns the report of `pando bench`, in which no operation may fail."""
    done = subprocess.run(bench_command(endpoints, workload, *flags), capture_output=True,
                          text=True, env=clean_environment())
    if done.returncode != 0:
        raise AssertionError(f"pando bench {workload} {flags}: {done.returncode}\n{done.stderr}")
    return json.loads(done.stdout)


class Watcher:
    """A process of `pando watch -r -o json`, which writes its events to a file."""

    def __init__(self, server, path, *words, out, env=None):
        self.out = pathlib.Path(out)
        self.errors = self.out.with_suffix(".err")
        with open(self.out, "ab") as out_file, open(self.errors, "ab") as error_file:
            self.process = subprocess.Popen(
                [PANDO, "watch", "-r", "-o", "json", *map(str, words), path],
                stdin=subprocess.DEVNULL, stdout=out_file, stderr=error_file,
                env=env or server.environment())

    def events(self):
        """Yields the events so far one by one, because there may be too many for the memory."""
        with open(self.out, "rb") as lines:
            for line in lines:
                if line.endswith(b"\n"):
                    yield json.loads(line)

    def last_revision(self):
        """Returns the revision of the last event, or 0. Reads only the end of the file."""
        with open(self.out, "rb") as file:
            size = file.seek(0, os.SEEK_END)
            tail = 1 << 16
            while True:
                file.seek(max(size - tail, 0))
                text = file.read(size - file.tell())
                text = text[:text.rfind(b"\n") + 1]
                start = text.rfind(b"\n", 0, -1) + 1
                if text and (start > 0 or tail >= size):
                    return json.loads(text[start:])["revision"]
                if tail >= size:
                    return 0
                tail *= 4

    def wait_for(self, revision):
        def seen():
            if self.process.poll() is not None:
                raise AssertionError(f"the watch ended with {self.process.returncode}: "
                                     f"{self.errors.read_text()}")
            return self.last_revision() >= revision

        wait_until(seen, f"revision {revision} seen by the watch")

    def stop(self, sig=signal.SIGTERM):
        if self.process.poll() is None:
            self.process.send_signal(sig)
        return self.process.wait(DEADLINE_S)


class TestCase(unittest.TestCase):
    """Provides a folder, and processes that end with the test."""

    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="pando-e2e-"))
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)

    def skipTest(self, reason):
        """Lists the test for the summary of `make test`, because ctest would show it as passed.

        CI has everything that a test may need, so there it fails instead."""
        if os.environ.get("PANDO_FAIL_SKIPPED"):
            self.fail(f"the test would skip itself: {reason}")
        if listing := os.environ.get("PANDO_SKIPPED_FILE"):
            with open(listing, "a") as file:
                name = self.id().replace("__main__", pathlib.Path(sys.argv[0]).stem)
                file.write(f"skipped: {name}: {reason}\n")
        super().skipTest(reason)

    def server(self, *flags, **options):
        server = Server(self.folder, *flags, **options)
        self.addCleanup(server.close)
        return server

    def prepare_create(self, server, path, *flags, timeout):
        """Returns a running CLI, which creates `path` as soon as its input is closed."""
        process = self.popen(
            [PANDO, "--timeout", timeout, "create", *flags, path, "-"], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=server.environment())
        # The CLI has started once it has taken more data than a pipe holds.
        process.stdin.write("x" * 100_000)
        process.stdin.flush()
        return process

    def popen(self, command, **popen):
        """Starts a command with text output, by default without input."""
        process = subprocess.Popen(list(map(str, command)), text=True,
                                   stdin=popen.pop("stdin", subprocess.DEVNULL), **popen)

        def end():
            if process.poll() is None:
                process.kill()
            process.wait()
            # Only now: closing a stream waits for the thread that reads it.
            for stream in (process.stdin, process.stdout, process.stderr):
                if stream:
                    stream.close()

        self.addCleanup(end)
        return process
