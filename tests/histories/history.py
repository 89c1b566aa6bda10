"""The record of a run: what the clients asked and were told, and how the tree really changed.

Times are seconds on the monotonic clock of the run's process. The checker uses them only to tell
which of two things came first.
"""

import dataclasses
import json
import math
import pathlib
from typing import Self

NEVER = math.inf
# In the result of a list, this stands for all the children that never change.
FIXED_CHILDREN = "*"


@dataclasses.dataclass
class Call:
    """A command of README.md. Whatever it writes has its id as data."""

    id: str
    client: str  # DRIVER/ROLE
    command: str
    target: str  # the id of the call that made the session, lock or cache
    path: str = ""
    argument: str = ""
    began: float = 0
    committed: int = 0  # a revision that was committed before the call began
    ended: float = NEVER
    result: list[str] = dataclasses.field(default_factory=list)
    reason: str = ""  # of its error; empty if it has succeeded or still runs
    maybe_applied: bool = False
    message: str = ""
    events: list[tuple[float, list[str]]] = dataclasses.field(default_factory=list)

    @property
    def driver(self) -> str:
        return self.client.partition("/")[0]

    @property
    def succeeded(self) -> bool:
        return self.ended < NEVER and not self.reason

    def __str__(self) -> str:
        words = " ".join(filter(None, [self.id, self.command, self.path, self.argument]))
        return f"{words} of {self.client}, begun at {self.began:.1f} s,"


@dataclasses.dataclass(frozen=True)
class Change:
    """A change of a node, as the witness saw it."""

    revision: int
    kind: str  # CREATED, DELETED, DATA_CHANGED or ACL_CHANGED
    path: str
    data: str = ""
    owner: int = 0  # the session of an ephemeral node
    hidden: bool = False  # whether the node's ACL shuts the drivers out afterwards
    seen: float = 0


@dataclasses.dataclass(frozen=True)
class Isolation:
    """From `began` to `ended`, one server did not serve, and all others had applied `revision`."""

    revision: int
    began: float
    ended: float


@dataclasses.dataclass(frozen=True)
class Checkpoint:
    """At `began`, the tree was at `revision`. The clients had until `ended` to get beyond it."""

    revision: int
    began: float
    ended: float
    frozen_clients: list[str] = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class History:
    """Threads only append to the lists, so each of them can be read at any time."""

    calls: list[Call] = dataclasses.field(default_factory=list)
    changes: list[Change] = dataclasses.field(default_factory=list)  # in the order of revisions
    isolations: list[Isolation] = dataclasses.field(default_factory=list)
    checkpoints: list[Checkpoint] = dataclasses.field(default_factory=list)

    def save(self, file: pathlib.Path) -> None:
        with file.open("w") as lines:
            for name, records in vars(self).items():
                lines.writelines(json.dumps([name, vars(record)]) + "\n" for record in records)

    @classmethod
    def load(cls, file: pathlib.Path) -> Self:
        kinds = {"calls": Call, "changes": Change, "isolations": Isolation,
                 "checkpoints": Checkpoint}
        history = cls()
        for name, fields in map(json.loads, file.read_text().splitlines()):
            getattr(history, name).append(kinds[name](**fields))
        return history
