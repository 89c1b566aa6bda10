"""The section of docs/api.md that generates stubs for Ruby, a language without a client package."""

import re
import signal
import subprocess
import unittest

import common
import harness

PAGE = "docs/api.md"


class RubyStubs(common.PackageTest):
    def test_the_program_keeps_its_lock_when_its_server_dies_or_falls_silent(self):
        (self.folder / "protos").symlink_to(common.ROOT / "protos")
        [commands] = [block for block in common.code_blocks(PAGE, "sh") if "--ruby_out" in block]
        [program] = common.code_blocks(PAGE, "ruby")
        self.write("lock.rb", program)
        for fault in (signal.SIGKILL, signal.SIGSTOP):
            (self.folder / fault.name).mkdir()
            ensemble = harness.Ensemble(self.folder / fault.name)
            self.addCleanup(ensemble.close)
            ensemble.start()
            leader, other = ensemble.leader(), ensemble.followers()[0]
            holder = self.popen(["timeout", "60", "bash", "-ec", commands], cwd=self.folder,
                                env=ensemble.environment(leader), stderr=subprocess.PIPE)
            said = holder.stderr.readline()
            leader.process.send_signal(fault)
            said += holder.stderr.read()
            self.assertEqual(holder.wait(), 0, said)
            tokens = re.findall(r"with fencing token (\d+)", said)
            self.assertEqual(tokens, [tokens[0]] * 5)
            other.pando("lock", "/locks/nightly", "--wait", "0s", "--", "true")


if __name__ == "__main__":
    unittest.main()
