"""Tests that `make test` after `make run` does not compile the programs again."""

import json
import pathlib
import subprocess
import tempfile
import unittest

import harness


def configure(folder, *options):
    """Returns the command that compiles each file."""
    subprocess.run(["cmake", "--preset", "release", "-B", folder,
                    "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", *options],
                   cwd=harness.ROOT, check=True, stdout=subprocess.DEVNULL)
    entries = json.loads(pathlib.Path(folder, "compile_commands.json").read_text())
    return {(entry["file"], entry["command"]) for entry in entries}


class Reconfigure(unittest.TestCase):
    def test_turning_the_tests_on_changes_no_command(self):
        with tempfile.TemporaryDirectory() as folder:
            before = configure(folder, "-DPANDO_TESTS=OFF")
            after = configure(folder, "-DPANDO_TESTS=ON")
        self.assertTrue(before)
        self.assertEqual(sorted(file for file, _ in before - after), [])


if __name__ == "__main__":
    harness.main()
