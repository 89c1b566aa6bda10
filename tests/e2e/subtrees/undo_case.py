"""What the tests of `pando undo` share."""

import json
import shlex

from harness.subtree_case import REFUSED, SubtreeCase

# One more than the nodes whose state a transaction can check.
TOO_MANY = [f"/{i}" for i in range(4097)]
KEPT = "could not be put back, because a client has written there since"


def printed_command(stderr):
    (line,) = (line for line in stderr.splitlines() if "to take this back" in line)
    return shlex.split(line.split(": ", 2)[2])[1:]


def without(nodes, *fields):
    return {path: {name: value for name, value in node.items() if name not in fields}
            for path, node in nodes.items()}


class UndoCase(SubtreeCase):
    FLAGS = ("--store-interval=2ms",)

    def run_all(self, *lines, user=()):
        for line in lines:
            self.out(*line.replace("@", self.top).split(), *user)

    def contents(self, *flags):
        return without(self.nodes(self.top, *flags), "version", "acl_version", "next_sequence",
                       "ctime_ms", "mtime_ms")

    def undo(self, *words, path=""):
        lines = self.out("undo", self.top + path, *words, "--yes", "-o", "json")
        return json.loads(lines.splitlines()[-1])

    def undo_keeping(self, *words):
        """Runs an undo that leaves a node as a client has written it since."""
        return self.fails(REFUSED, KEPT, *words, "--yes")

    def take_back(self, stderr, *words):
        self.out(*printed_command(stderr), "--yes", *words)

    def history(self, *words):
        return [json.loads(line) for line in self.out("history", *words, "-o", "json").splitlines()]
