"""The section of docs/api.md that generates stubs for Ruby, a language without a client package."""

import re
import unittest

import common

PAGE = "docs/api.md"


class RubyStubs(common.PackageTest):
    def test_the_program_holds_a_lock(self):
        (self.folder / "protos").symlink_to(common.ROOT / "protos")
        [commands] = [block for block in common.code_blocks(PAGE, "sh") if "--ruby_out" in block]
        [program] = common.code_blocks(PAGE, "ruby")
        self.write("lock.rb", program)
        out = self.against_server("bash", "-ec", commands)
        self.assertRegex(out, re.compile(r"\Aheld, with fencing token [1-9]\d*\nwritten: true\n\Z"))


if __name__ == "__main__":
    unittest.main()
