"""Programs whose threads gevent or eventlet has turned into greenlets."""

from __future__ import annotations

import os
import pathlib
import subprocess
import sys

import pytest
from conftest import PATIENCE, Connect
from ensemble import Ensemble

PROGRAM = str(pathlib.Path(__file__).with_name("green_program.py"))
FORK_PROGRAM = str(pathlib.Path(__file__).with_name("green_fork_program.py"))
LIBRARIES = ["gevent", "eventlet"]


def run(*arguments: str, fork_support: str = "0") -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [sys.executable, *arguments],
        env={**os.environ, "GRPC_ENABLE_FORK_SUPPORT": fork_support},
        capture_output=True,
        text=True,
        timeout=2 * PATIENCE,
    )


@pytest.mark.parametrize("when", ["before", "after"])
@pytest.mark.parametrize("library", LIBRARIES)
def test_calls_block_only_their_greenlet(
    ensemble: Ensemble, connect: Connect, root: str, library: str, when: str
) -> None:
    done = run(PROGRAM, library, when, ensemble.endpoint(ensemble.leader()), root)
    # The greenlets share a session, so one that waits long for the lock gets this warning.
    said = [line for line in done.stderr.splitlines() if "a call still waits for" not in line]
    assert (done.returncode, done.stdout, said) == (0, "done\n", []), done.stderr
    assert not connect().exists(f"{root}/until-exit", linearizable=True)


@pytest.mark.parametrize("library", LIBRARIES)
def test_a_forked_process_does_not_end_the_wait_of_its_parent(library: str) -> None:
    done = run(FORK_PROGRAM, library)
    assert (done.returncode, done.stdout, done.stderr) == (0, "done\n", ""), done.stderr


@pytest.mark.parametrize("library", LIBRARIES)
def test_patching_after_the_first_session_is_an_error(ensemble: Ensemble, library: str) -> None:
    done = run(PROGRAM, library, "late", ensemble.endpoint(1), "/")
    assert done.returncode == 0, done.stderr
    assert done.stdout.count(f"{library} has patched this process after its first") == 2
    assert "apply the patches before pando.connect" in done.stdout


@pytest.mark.parametrize(
    ("patch", "status", "says"),
    [("", 0, "set GRPC_ENABLE_FORK_SUPPORT=0"), ("thread=False", 1, "without thread=False")],
)
def test_a_setting_that_does_not_go_with_gevent_is_named(
    ensemble: Ensemble, patch: str, status: int, says: str
) -> None:
    program = (
        f"import gevent.monkey; gevent.monkey.patch_all({patch}); import pando;"
        f" pando.connect('{ensemble.endpoint(1)}').sync()"
    )
    done = run("-c", program, fork_support="1")
    assert done.returncode == status
    assert says in done.stderr
