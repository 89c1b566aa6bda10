"""checker.py FILE: judges a history that a run has saved."""

import collections
import itertools
import pathlib
import sys
from collections.abc import Iterator

from history import History
from liveness import Liveness
from safety import Safety, Violation

SHOWN_MAX = 3  # for each rule and driver
COMMANDS_OF_ALL = {"put", "get", "take", "list", "leader", "lock", "campaign", "guarded", "held",
                   "release", "watch", "observe"}


def violations(history: History) -> list[Violation]:
    found = list(Safety(history).violations())
    for checkpoint in history.checkpoints:
        found += Liveness(history, checkpoint).violations()
    return list(dict.fromkeys(found))


def gaps(history: History) -> Iterator[Violation]:
    """A run in which a command has never worked says nothing about it, so it must not pass."""
    worked = collections.defaultdict(set)
    for call in history.calls:
        worked[call.driver].update([call.command] if call.succeeded or call.events else [])
    for driver, commands in worked.items():
        wanted = COMMANDS_OF_ALL | ({"signal"} if driver == "cli" else {"snapshot"})
        for command in sorted(wanted - commands):
            yield Violation("coverage", driver, f"no {command} has ever succeeded")


def report(history: History) -> bool:
    """Prints the verdict, and returns whether the history is right."""
    found = sorted([*violations(history), *gaps(history)], key=lambda one: (one.rule, one.driver))
    for (rule, driver), group in itertools.groupby(found, lambda one: (one.rule, one.driver)):
        texts = [one.text for one in group]
        print(f"{rule}, {driver}: {len(texts)}", *texts[:SHOWN_MAX], sep="\n    ")
    failed = sum(bool(call.reason) for call in history.calls)
    events = sum(len(call.events) for call in history.calls)
    print(f"{len(found)} violations in {len(history.calls)} calls ({failed} failed), "
          f"{events} events and {len(history.changes)} changes")
    return not found


if __name__ == "__main__":
    sys.exit(not report(History.load(pathlib.Path(sys.argv[1]))))
