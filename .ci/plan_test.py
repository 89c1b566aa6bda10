"""Tests which jobs .ci/plan chooses."""

import importlib.machinery
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import types
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent
plan = sys.modules["plan"] = types.ModuleType("plan")
plan.__file__ = str(ROOT / ".ci/plan")
importlib.machinery.SourceFileLoader("plan", plan.__file__).exec_module(plan)

JOBS = plan.FURTHER + plan.REQUIRED
TURNS = range(len(JOBS))
PACKAGES = {f"test-clients/{name}" for name in ("python", "node", "go", "java", "cpp", "rust")}


def in_every_turn(*changed: str) -> set[str]:
    return set.intersection(*({job.name for job in plan.choose(list(changed), turn)}
                              for turn in TURNS))


class Choice(unittest.TestCase):
    def test_a_part_is_tested_whatever_the_turn(self) -> None:
        for name in PACKAGES:
            self.assertEqual(in_every_turn(f"clients/{name.split('/')[1]}/README.md"), {name})
        self.assertEqual(in_every_turn("protos/pando/v1/tree.proto"), PACKAGES)
        self.assertIn("test-deploy/chart", in_every_turn("helm/pando/values.yaml"))
        for path, subject in (("services/storage/wal/format.h", "storage"),
                              ("services/ports/grpc/api/call.h", "grpc"),
                              ("clients/cli/copy/undo.cc", "subtrees"),
                              ("clients/cli/process/keeper.cc", "locks")):
            self.assertIn(subject, in_every_turn(path, "protos/pando/v1/tree.proto"))

    def test_an_unknown_path_gets_the_required_jobs_and_no_more(self) -> None:
        for turn in TURNS:
            self.assertEqual(plan.choose(["clients/zig/build.zig"], turn), plan.REQUIRED)

    def test_every_job_comes_up_beside_a_change_of_the_manual(self) -> None:
        seen = {job for turn in TURNS for job in plan.choose(["docs/cli.md"], turn)}
        self.assertEqual(seen, set(JOBS))


class Table(unittest.TestCase):
    def test_each_path_exists_and_each_file_has_a_job(self) -> None:
        files = plan.output("git", "ls-files").splitlines()
        prefixes = tuple(path for job in [plan.EVERY_RUN, *JOBS] for path in job.paths.split())
        unused = {path for path in prefixes if not any(file.startswith(path) for file in files)}
        self.assertLessEqual(unused, {"examples/java/", "examples/node/", "examples/rust/"})
        self.assertEqual([file for file in files if not file.startswith(prefixes)
                          and file != ".python-version"], [])

    def test_each_subject_and_each_part_of_a_suite_runs_somewhere(self) -> None:
        names = {job.name.split()[0] for job in JOBS}
        subjects = {file.parent.name for file in ROOT.glob("tests/e2e/*/*_test.py")}
        self.assertEqual(subjects - names, set())
        parts = set(plan.output("make", "--no-print-directory", "list").split())
        self.assertEqual({name for name in names if "/" in name} - parts, set())
        weekly = re.findall(r"- (\S+/\w\S*)", (ROOT / ".github/workflows/weekly.yml").read_text())
        in_every_run = {"lint", "test", "test-clients/histories", "test-upgrade/servers"}
        # The subjects make up test-long/e2e. No hosted machine has what Kubernetes' nodes need.
        self.assertEqual(parts - names - set(weekly) - in_every_run,
                         {"test-long/e2e", "test-deploy/kubernetes"})


class Base(unittest.TestCase):
    """A release, a commit that changes Go's package, and two that change Java's and Rust's."""

    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / ".ci").mkdir()
        shutil.copy(ROOT / ".ci/plan", self.root / ".ci")
        self.git("init", "-q")
        self.commit("scripts/released", "#!/bin/sh\ngit rev-list --max-parents=0 HEAD\n")
        (self.root / "scripts/released").chmod(0o755)
        self.landed = self.commit("clients/go/a")
        (self.root / ".ci/base").write_text(self.landed + "\n")
        self.commit("clients/java/a")
        self.commit("clients/rust/a")

    def git(self, *words: str) -> str:
        return subprocess.check_output(["git", "-c", "user.name=a", "-c", "user.email=a@b.invalid",
                                        *words], cwd=self.root, text=True).strip()

    def commit(self, path: str, text: str = "text") -> str:
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)
        self.git("add", ".")
        self.git("commit", "-qm", path)
        return self.git("rev-parse", "HEAD")

    def packages(self, base: str = "") -> set[str]:
        done = subprocess.run([self.root / ".ci/plan"], env={**os.environ, "BASE": base},
                              text=True, capture_output=True, check=True)
        return {name.split("/")[1] for name in PACKAGES & set(done.stdout.splitlines())}

    def test_all_commits_since_the_recorded_base_count(self) -> None:
        self.assertEqual(self.packages(), {"java", "rust"})

    def test_the_caller_can_name_the_base(self) -> None:
        self.assertEqual(self.packages(self.landed + "~"), {"go", "java", "rust"})

    def test_a_base_outside_the_history_gives_way_to_the_last_release(self) -> None:
        self.assertEqual(self.packages("0" * 40), {"go", "java", "rust"})

    def test_an_uncommitted_move_touches_both_ends(self) -> None:
        (self.root / "clients/node").mkdir()
        self.git("mv", "clients/go/a", "clients/node/a")
        self.assertEqual(self.packages(), {"go", "java", "node", "rust"})


if __name__ == "__main__":
    unittest.main()
