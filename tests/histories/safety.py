"""The rules for what a client may be told. They hold however slow the machine is."""

import bisect
import collections
import dataclasses
import itertools
from collections.abc import Iterable, Iterator

from history import FIXED_CHILDREN, NEVER, Call, Change, History
from timeline import Place, Span, Timeline

READS = ("get", "list", "leader")
ACQUISITIONS = ("lock", "campaign")
# The faults explain these errors in any call.
OUTAGES = {"NO_SERVER", "NO_LEADER", "TIMEOUT", "SESSION_EXPIRED"}
OWN_ERRORS = {
    "guarded": {"COMPARE_FAILED"},
    "release": {"SIGHUP", "SIGKILL", "SIGTERM"},  # of a `pando lock` that has got a signal
    "watch": {"COMPACTED", "PERMISSION_DENIED"},
}


@dataclasses.dataclass(frozen=True, order=True)
class Violation:
    rule: str  # as in the table of README.md
    driver: str
    text: str


def violation(rule: str, call: Call, text: str) -> Violation:
    return Violation(rule, call.driver, f"{call} {text}")


def watched_changes(changes: Iterable[Change], start: int) -> tuple[list[Change], float]:
    """Returns what a watch from the revision `start` must report of the changes of its subtree,
    and the revision before which it must end because a node is hidden from it."""
    reported: list[Change] = []
    for change in changes:
        if change.revision < start:
            continue
        if change.hidden and change.kind == "ACL_CHANGED":
            return reported, change.revision
        if not change.hidden:
            reported.append(change)
    return reported, NEVER


class Safety:
    def __init__(self, history: History) -> None:
        self._history = history
        self._tree = Timeline(history.changes)
        self._calls = {call.id: call for call in history.calls}
        self._places: dict[str, list[Place]] = collections.defaultdict(list)  # by call
        for place in self._tree.places:
            self._places[place.call].append(place)

    def violations(self) -> Iterator[Violation]:
        yield from self._errors()
        yield from self._writes()
        yield from self._takes()
        yield from self._reads()
        yield from self._caches()
        yield from self._watches()
        yield from self._observers()
        yield from self._grants()
        yield from self._positions()
        yield from self._guards()
        yield from self._exclusion()

    def _of(self, *commands: str) -> Iterator[Call]:
        return (call for call in self._history.calls if call.command in commands)

    def _successful(self, *commands: str) -> Iterator[Call]:
        return (call for call in self._of(*commands) if call.succeeded)

    def _errors(self) -> Iterator[Violation]:
        for call in self._history.calls:
            if call.reason and call.reason not in OUTAGES | OWN_ERRORS.get(call.command, set()):
                yield violation("error", call, f"failed with {call.reason}: {call.message}")

    # --- Writes ---------------------------------------------------------------------------------

    def _applied_at(self, call: Call) -> list[int]:
        """Returns the revisions at which a write took effect. Each job has only one taker."""
        if call.command == "take":
            return [int(span.end) for span in self._tree.values[call.path] if span.end < NEVER]
        return [change.revision for change in self._tree.writes[call.id]]

    def _writes(self) -> Iterator[Violation]:
        for call in self._of("put", "take", "guarded"):
            revisions = self._applied_at(call)
            if len(revisions) > 1:
                yield violation("write", call, f"was applied at each of the revisions {revisions}")
            elif call.succeeded and not revisions:
                rule = "guard" if call.command == "guarded" else "write"
                yield violation(rule, call, "succeeded, but was never applied")
            elif call.reason and not call.maybe_applied and revisions:
                yield violation("write", call, f"failed with {call.reason} and without "
                                f"maybe_applied, but was applied at revision {revisions[0]}")

    def _takes(self) -> Iterator[Violation]:
        for call in self._successful("take"):
            job = [span.value for span in self._tree.values[call.path]]
            if call.result != job:
                yield violation("transaction", call, f"returned {call.result} for the job {job}")

    # --- Reads ----------------------------------------------------------------------------------

    def _spans_of(self, call: Call) -> list[Span]:
        """Returns the times in which the result of a read was true."""
        if call.command == "list":
            # Exactly one child changes: each rename replaces it by one with a new name.
            if len(call.result) != 2 or min(call.result) != FIXED_CHILDREN:
                return []
            return self._tree.values[f"{call.path}/{max(call.result)}"]
        true = (self._tree.values if call.command == "get" else self._tree.holders)[call.path]
        value = "".join(call.result)
        return [span for span in true if span.value == value]

    def _revision_shown_by(self, call: Call) -> int:
        """Returns a revision that the session has seen once the call has succeeded."""
        if call.command in READS + ACQUISITIONS:
            return next((span.first for span in self._spans_of(call)), 0)
        return max(self._applied_at(call), default=0)

    def _reads(self) -> Iterator[Violation]:
        sessions = collections.defaultdict(list)
        for call in self._successful(*READS, *ACQUISITIONS, "put", "take", "guarded"):
            sessions[call.target].append(call)
        for calls in sessions.values():
            calls.sort(key=lambda call: call.ended)
            newest = list(itertools.accumulate(map(self._revision_shown_by, calls), max, initial=0))
            for call in calls:
                if call.command in READS:
                    earlier = bisect.bisect_left(calls, call.began, key=lambda one: one.ended)
                    yield from self._read(call, newest[earlier])

    def _read(self, call: Call, seen_by_session: int) -> Iterator[Violation]:
        spans = self._spans_of(call)
        if not spans:
            shown = call.result if len(call.result) < 10 else f"{len(call.result)} names"
            yield violation("one revision", call, f"returned {shown}, which was never true")
            return
        bounds = [("cut-off server", one.revision, "every serving server had applied")
                  for one in self._history.isolations
                  if one.began < call.began and call.ended < one.ended]
        bounds.append(("old read", seen_by_session, "its client had seen"))
        if call.driver == "cli":
            bounds.append(("old read", call.committed, "the ensemble had committed"))
        for rule, revision, who in bounds:
            if spans[-1].end <= revision:
                yield violation(rule, call, f"returned {call.result}, which ended at revision "
                                f"{spans[-1].end}, although {who} revision {revision}")
                return

    # --- Caches, watches and observers ----------------------------------------------------------

    def _caches(self) -> Iterator[Violation]:
        revisions: dict[str, int] = {}  # the last one of each cache
        for call in self._successful("snapshot"):
            stale, revision_text, *nodes = call.result
            top, revision = self._calls[call.target].path, int(revision_text)
            if revision < revisions.get(call.target, 0):
                yield violation("cache", call, f"went back from revision {revisions[call.target]} "
                                f"to {revision}")
            revisions[call.target] = revision
            true = self._tree.readable_nodes(top, revision)
            if stale == "false" and set(nodes) != true:
                yield violation("cache", call, f"is not stale at revision {revision}, but has "
                                f"{sorted(set(nodes) - true)} for {sorted(true - set(nodes))}")

    def _watches(self) -> Iterator[Violation]:
        for call in self._of("watch"):
            subtree = self._tree.changes_below(call.path)
            changes, end = watched_changes(subtree, int(call.argument))
            true = ([str(change.revision), f"{change.path}={change.data}"] for change in changes)
            for _, event in call.events:
                if event != (expected := next(true, None)):
                    due = expected or f"an error for the node that was hidden at revision {end}"
                    yield violation("watch", call, f"reported {event} instead of {due}")
                    break
            if call.succeeded:
                yield violation("watch", call, "ended without an error")
            if call.reason == "PERMISSION_DENIED" and not any(one.hidden for one in subtree):
                yield violation("watch", call, "was denied, although no node was ever hidden")

    def _observers(self) -> Iterator[Violation]:
        for call in self._of("observe"):
            leaders = [span.value for span in self._tree.holders[call.path]]
            position = 0
            for _, event in call.events:
                leader = "".join(event)
                if leader not in leaders[position:]:
                    yield violation("observer", call, f"reported {leader or 'nobody'} after "
                                    f"{leaders[position] or 'nobody'}, which was never the order")
                    break
                position = leaders.index(leader, position)
            if call.succeeded:
                yield violation("observer", call, "ended without an error")

    # --- Locks and elections --------------------------------------------------------------------

    def _grants(self) -> Iterator[Violation]:
        for call in self._successful(*ACQUISITIONS):
            tokens = [[str(place.token)] for place in self._places[call.id]]
            if call.result not in tokens or not self._spans_of(call):
                yield violation("exclusion", call, f"was granted the token {call.result}, but had "
                                "no such place at the head of the queue")

    def _positions(self) -> Iterator[Violation]:
        for call in self._of(*ACQUISITIONS):
            # Once the wait is over, a server removes the place, and the client may try a last time.
            wait_end = call.began + int(call.argument) / 1000 if call.argument else NEVER
            for earlier, later in itertools.pairwise(self._places[call.id]):
                if earlier.session == later.session and later.seen < wait_end:
                    yield violation("position", call, f"had the place of revision {earlier.token} "
                                    f"and queued again at {later.token}, in the same session")

    def _guards(self) -> Iterator[Violation]:
        for call in self._of("guarded"):
            terms = self._spans_of(self._calls[call.argument])
            for revision in self._applied_at(call):
                if not any(term.covers(revision) for term in terms):
                    yield violation("guard", call, f"wrote at revision {revision} without the lock")

    def _exclusion(self) -> Iterator[Violation]:
        """Nobody acts as the holder after a client behind it was told that it holds the lock."""
        grants = collections.defaultdict(list)
        for grant in self._successful(*ACQUISITIONS):
            grants[grant.path].append(grant)
        for call in self._successful("held", "guarded"):
            if call.result == ["true"] or (call.command == "guarded" and self._applied_at(call)):
                own = self._calls[call.argument or call.target]
                for other in grants[own.path]:
                    if other.ended < call.began and int(other.result[0]) > int(own.result[0]):
                        yield violation("exclusion", call, f"shows that {own} still acted as the "
                                        f"holder after {other} had been granted the lock")
                        break
