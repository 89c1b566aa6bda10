"""Tests how scripts/lint-new reads clang-tidy's output for files that clash in one unit."""

import pathlib
import unittest

from checks.clang_tidy import sort_out

FILES = [pathlib.Path("/src/raft", name) for name in ("a.cc", "b.cc", "c.h")]
FINDING = "{}:3:9: error: use nullptr [modernize-use-nullptr,-warnings-as-errors]\n  p = 0;\n"
ERROR = "{}:1:5: error: {} [clang-diagnostic-error]\nint n;\n{}:1:5: note: here\n"


class SortOut(unittest.TestCase):
    def test_only_the_file_with_the_error_runs_again(self):
        kept = FINDING.format(FILES[0])
        output = kept + ERROR.format(FILES[1], "redefinition", FILES[0]) + FINDING.format(FILES[1])
        self.assertEqual(sort_out(output, FILES), ([FILES[1]], kept))

    def test_an_error_in_a_template_belongs_to_its_user(self):
        output = ERROR.format("/usr/include/c++/vector", "no match", "/build/include/raft/c.h")
        self.assertEqual(sort_out(output, FILES), ([FILES[2]], ""))

    def test_no_result_is_trusted_after_other_errors(self):
        for error in (ERROR.format("/src/old/x.h", "redefinition", "/src/old/y.h"),
                      ERROR.format(FILES[1], "'x.h' file not found", FILES[1]),
                      "error: unknown argument [clang-diagnostic-error]\n"):
            self.assertEqual(sort_out(FINDING.format(FILES[0]) + error, FILES), (FILES, ""))


if __name__ == "__main__":
    unittest.main()
