"""marked.py MARK [SUBJECT…]: runs the tests with the mark `smoke` or `timed` (harness/runner.py).

A subject is a folder beside this file. The default is all of them.
"""

import importlib
import pathlib
import sys
import unittest

import harness

HERE = pathlib.Path(__file__).parent


def marked_in(file, mark):
    """Yields the names of the file's tests that have the mark, or whose class has it."""
    if f"@harness.{mark}" not in file.read_text():
        return
    sys.path.insert(0, str(file.parent))
    module = importlib.import_module(file.stem)
    for suite in unittest.defaultTestLoader.loadTestsFromModule(module):
        for test in suite:
            method = getattr(test, test.id().rpartition(".")[2])
            if test.__module__ == file.stem and (hasattr(test, mark) or hasattr(method, mark)):
                yield test.id()


def main():
    if len(sys.argv) < 2 or sys.argv[1] not in ("smoke", "timed"):
        sys.exit(__doc__)
    mark, *subjects = sys.argv[1:]
    names = []
    for subject in subjects or ["*"]:
        files = sorted(HERE.glob(f"{subject}/*_test.py"))
        if not (found := [name for file in files for name in marked_in(file, mark)]):
            sys.exit(f"marked.py: no test in tests/e2e/{subject} has the mark {mark}")
        names += found
    harness.main(module=None, argv=[sys.argv[0], *names], verbosity=2)


if __name__ == "__main__":
    main()
