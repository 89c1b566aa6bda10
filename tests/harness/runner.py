"""Runs tests, and keeps the logs of the servers of each one that fails."""

import contextlib
import faulthandler
import os
import pathlib
import shutil
import sys
import tempfile
import unittest

from .system import ROOT

KEPT_LOGS = ROOT / "build" / "failed-tests"
SHOWN_LINES = 15


def smoke(test):
    """Marks a test, or a class of tests, as the quick check of its feature that `make test`
    runs."""
    test.smoke = True
    return test


def timed(test):
    """Marks a test, or a class of tests, as having bounds for `scripts/bench bounds` to check."""
    test.timed = True
    return test


def floods(test):
    """Marks a test, or a class of tests, in which three servers get a flood of large values."""
    reason = "with TSan, the queued values take longer to commit than a request may wait"
    return unittest.skipIf(os.environ.get("SANITIZER", "").startswith("tsan"), reason)(test)


def copy_logs(folder, kept):
    """Replaces the folder `kept` by one with the logs below `folder`, and returns the copies."""
    copies = []
    shutil.rmtree(kept, ignore_errors=True)
    for parent, _, files in os.walk(folder):
        for log in (pathlib.Path(parent, file) for file in sorted(files)):
            # Skip LevelDB's write-ahead logs, which have names like 000003.log.
            if log.suffix == ".log" and not log.stem.isdigit() and log.is_file():
                copy = kept / log.relative_to(folder)
                copy.parent.mkdir(parents=True, exist_ok=True)
                with contextlib.suppress(OSError):  # A server that still runs may have removed it.
                    shutil.copyfile(log, copy)
                    copies.append(copy)
    return copies


def keep_logs(folder, name):
    """Copies the logs below `folder` to build/failed-tests/NAME.

    It also prints the end of each, because a CI may keep nothing but the output."""
    for copy in copy_logs(folder, KEPT_LOGS / name):
        end = copy.read_text(errors="replace").splitlines()[-SHOWN_LINES:]
        print(f"\nThe end of {copy}:", *end, sep="\n", file=sys.stderr)


@contextlib.contextmanager
def scratch_folder(name):
    """Yields a temporary folder. If the block raises an error, the logs in it are kept."""
    with tempfile.TemporaryDirectory(prefix="pando-", ignore_cleanup_errors=True) as folder:
        try:
            yield pathlib.Path(folder)
        except BaseException as error:
            if not isinstance(error, SystemExit) or error.code:
                keep_logs(folder, name)
            raise


class _Result(unittest.TextTestResult):
    """Keeps the logs of a failed test. They still exist at this point, because unittest reports a
    failure before the test's cleanups run."""

    def addError(self, test, err):
        self._keep_logs(test)
        super().addError(test, err)

    def addFailure(self, test, err):
        self._keep_logs(test)
        super().addFailure(test, err)

    def addSubTest(self, test, subtest, err):
        if err:
            self._keep_logs(test)
        super().addSubTest(test, subtest, err)

    @staticmethod
    def _keep_logs(test):
        name = test.id().replace("__main__", pathlib.Path(sys.argv[0]).stem).replace(" ", "")
        keep_logs(tempfile.gettempdir(), name)


class _Runner(unittest.TextTestRunner):
    resultclass = _Result

    def run(self, test):
        """Puts all temporary folders below one folder, in which _Result finds the logs of this
        process."""
        # ctest kills a test at its timeout without showing where it hung, so print the stacks
        # shortly before.
        if timeout_s := os.environ.get("TEST_TIMEOUT_S"):
            faulthandler.dump_traceback_later(int(timeout_s) - 20)
        with scratch_folder(pathlib.Path(sys.argv[0]).stem) as folder:
            folder.chmod(0o755)  # Some tests run programs as another user.
            tempfile.tempdir = str(folder)
            try:
                return super().run(test)
            finally:
                tempfile.tempdir = None


def main(**options):
    """Replaces unittest.main in a file whose tests start servers."""
    unittest.main(testRunner=_Runner, **options)
