"""Seeded mistakes of the command line, taken back while an application goes on running.

The application has a registration, a lock and a queue in the subtree. Afterwards its settings and
their parents are as they were, no finished job is back, and it has stayed able to work.
SEEDS is a list such as "1,2,3".
"""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import random
import shlex
import subprocess
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import PATIENCE, eventually
from ensemble import Ensemble

import pando

SEEDS = [int(seed) for seed in os.environ.get("SEEDS", "0,1,2,3").split(",")]
PANDO = os.environ["PANDO_BIN"] + "/pando"
IDENTITY = "digest:ann:secret"
PARENTS = ("/members", "/jobs", "/locks")
TAKE_BACK = "pando: to take this back"


class CommandLine:
    def __init__(self, endpoints: str) -> None:
        self.program = [PANDO, "--endpoints", endpoints, "--timeout=120s", "--linearizable"]

    def run(self, *words: str, text: str = "") -> str:
        return self.succeed([*self.program, *words], text)

    def succeed(self, command: list[str], text: str = "") -> str:
        done = subprocess.run(
            [*command, "--auth", IDENTITY], input=text, text=True, capture_output=True
        )
        assert done.returncode == 0, done.stderr
        return done.stdout

    def run_and_take_back(self, words: list[str], kill_after: float | None) -> None:
        command = [*self.program, *words, "--auth", IDENTITY]
        with subprocess.Popen(
            command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True
        ) as process:
            assert process.stderr is not None
            said = next((line for line in process.stderr if line.startswith(TAKE_BACK)), None)
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(kill_after)
            process.kill()
            assert said is not None
            assert TAKE_BACK not in process.stderr.read()
        back = shlex.split(said.split(": ", 2)[2])[1:]
        self.succeed([PANDO, *back, *["--yes"] * (back[0] == "undo")])

    def lasting_nodes(self, top: str) -> dict[str, object]:
        lines = map(json.loads, self.run("dump", top).splitlines())
        return {
            node["path"]: (node["data"], node["acl"])
            for node in lines
            if "kind" in node and not node["path"].rpartition("/")[0].endswith(PARENTS)
        }


@contextlib.contextmanager
def running(session: pando.Session, top: str) -> Iterator[list[str]]:
    """Gives the list of the jobs that the application has finished."""
    finished: list[str] = []
    stop = threading.Event()

    def work() -> None:
        for number in itertools.takewhile(lambda _: not stop.wait(0.005), itertools.count()):
            with session.lock(f"{top}/locks"), contextlib.suppress(pando.NoNodeError):
                session.put(job := f"{top}/jobs/{number}", "work")
                session.delete(job)
                finished.append(job)

    with session.register(f"{top}/members/one") as member, ThreadPoolExecutor(1) as pool:
        worker = pool.submit(work)
        try:
            yield finished
            count = len(finished)
            eventually(lambda: member.registered and len(finished) > count)
        finally:
            stop.set()
            worker.result(PATIENCE)


@pytest.mark.parametrize("seed", SEEDS)
def test_the_printed_command_takes_back_only_the_mistake(
    ensemble: Ensemble, root: str, seed: int
) -> None:
    rng = random.Random(seed)
    has_namespace, has_root = divmod(seed % 4, 2)
    endpoints = ",".join(ensemble.endpoints)
    whole = CommandLine(endpoints)
    if has_namespace:
        whole.run("namespace", "create", root)
        whole.run("namespace", "grant", root, "world:anyone", "write")
    cli = CommandLine(endpoints + root) if has_root else whole
    base = "" if has_root else root
    top, other = f"{base}/app", f"{base}/other"
    settings = [f"/settings/{i}" for i in range(rng.choice((3, 50, 4200, 10_100)))]
    for place, paths in ((top, [*PARENTS, "/settings", *settings]), (other, ["/settings", "/new"])):
        cli.run(
            "txn", "-", text="".join(f"create {place}{path} {place}\n" for path in ["", *paths])
        )
    cli.run("acl", "set", "-R", top, "auth::cdrwa")
    before = cli.lasting_nodes(top)
    mistakes = [
        ["rm", "-r", top],
        ["cp", "-r", other, top, "--delete", "--force"],
        ["mv", f"{top}/settings", f"{top}/moved"],
    ]
    with pando.connect(endpoints + root, identities=[IDENTITY]) as session:
        with running(session, "/app") as finished:
            for words in rng.sample(mistakes, len(mistakes)):
                cli.run_and_take_back(words, rng.choice((None, None, 0, 0.02, 0.1)))
                assert cli.lasting_nodes(top) == before, words
        assert not [job for job in finished if session.exists(job)]
    whole.run(*(["namespace"] * has_namespace), "rm", "-r", root)
