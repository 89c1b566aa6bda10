"""Gives the checker small histories: for each rule a wrong one, and the right one next to it."""

import pathlib
import tempfile
import unittest

import checker
import layout
from history import NEVER, Call, Change, Checkpoint, History, Isolation


class Story(unittest.TestCase):
    """Each step comes after the one before."""

    def setUp(self) -> None:
        self.history = History()
        self.revision = 0
        self.time = 0

    def now(self) -> int:
        self.time += 1
        return self.time

    def change(self, kind: str, path: str, data: str = "", *, hidden: bool = False,
               owner: int = 0, same_revision: bool = False) -> int:
        self.revision += not same_revision
        self.history.changes.append(
            Change(self.revision, kind, path, data, owner, hidden, self.now()))
        return self.revision

    def begin(self, command: str, path: str = "", argument: object = "", *, on: str = "session",
              client: str = "go/worker") -> Call:
        call = Call(f"c{len(self.history.calls)}", client, command, on, path, str(argument),
                    self.now(), self.revision)
        self.history.calls.append(call)
        return call

    def end(self, call: Call, *result: object, reason: str = "", maybe: bool = False) -> Call:
        call.ended, call.result = self.now(), [str(word) for word in result]
        call.reason, call.maybe_applied = reason, maybe
        return call

    def tell(self, call: Call, *words: object) -> None:
        call.events.append((self.now(), [str(word) for word in words]))

    def enter(self, call: Call, session: int = 1) -> int:
        return self.change("CREATED", f"/lock/session-{call.id}", call.id, owner=session)

    def leave(self, call: Call) -> None:
        self.change("DELETED", f"/lock/session-{call.id}")

    def acquire(self, client: str = "go/worker") -> Call:
        call = self.begin("lock", "/lock", client=client)
        return self.end(call, self.enter(call))

    def begin_checkpoint(self) -> None:
        self.checkpoint = (self.revision, self.now())

    def end_checkpoint(self, *frozen: str) -> None:
        self.history.checkpoints.append(Checkpoint(*self.checkpoint, self.now(), list(frozen)))

    def pass_checkpoint(self, *frozen: str) -> None:
        self.begin_checkpoint()
        self.end_checkpoint(*frozen)

    def assert_breaks(self, *rules: str) -> None:
        found = checker.violations(self.history)
        self.assertEqual([one.rule for one in found], list(rules), found)

    def assert_right(self) -> None:
        self.assert_breaks()


class Writes(Story):
    def test_a_job_is_taken_without_its_data(self) -> None:
        self.change("CREATED", "/job", "pay")
        take = self.begin("take", "/job")
        self.change("DELETED", "/job")
        self.end(take, "pay")
        self.assert_right()
        self.end(take)
        self.assert_breaks("transaction")

    def test_a_write_is_lost_or_applied_twice(self) -> None:
        put = self.end(self.begin("put", "/a"))
        self.assert_breaks("write")
        self.change("CREATED", "/a", put.id)
        self.assert_right()
        self.change("DATA_CHANGED", "/a", put.id)
        self.assert_breaks("write")

    def test_a_failed_write_is_applied_only_if_its_error_says_so(self) -> None:
        put = self.end(self.begin("put", "/a"), reason="TIMEOUT", maybe=True)
        self.assert_right()
        self.change("CREATED", "/a", put.id)
        self.assert_right()
        put.maybe_applied = False
        self.assert_breaks("write")

    def test_no_fault_explains_the_error(self) -> None:
        self.end(self.begin("list", "/list"), reason="NO_SERVER")
        self.assert_right()
        self.end(self.begin("list", "/list"), reason="COMPACTED")
        self.end(self.begin("release"), reason="UNIMPLEMENTED")
        self.assert_breaks("error", "error")


class Reads(Story):
    def setUp(self) -> None:
        super().setUp()
        self.change("CREATED", "/a", "old")
        self.change("DATA_CHANGED", "/a", "new")

    def test_a_list_lacks_the_renamed_child_or_has_it_twice(self) -> None:
        path, fixed = next(iter(layout.LISTS.items()))
        self.change("CREATED", f"{path}/a1")
        self.change("DELETED", f"{path}/a1")
        self.change("CREATED", f"{path}/z2", same_revision=True)
        call = self.begin("list", path)
        for names in (["a1", *fixed], [*fixed, "z2"]):
            self.end(call, *layout.abridged(path, names))
            self.assert_right()
        for names in (fixed, ["a1", *fixed, "z2"], ["a1", *fixed[1:]], ["a1", *fixed, fixed[-1]]):
            self.end(call, *layout.abridged(path, names))
            self.assert_breaks("one revision")

    def test_a_session_goes_back(self) -> None:
        overlapping = self.begin("get", "/a")
        self.end(self.begin("get", "/a"), "new")
        self.end(overlapping, "old")
        self.end(self.begin("get", "/a", on="another session"), "old")
        self.assert_right()
        self.end(self.begin("get", "/a"), "old")
        self.assert_breaks("old read")

    def test_a_session_misses_its_own_write(self) -> None:
        put = self.end(self.begin("put", "/b"))
        self.change("CREATED", "/b", put.id)
        self.end(self.begin("get", "/a"), "old")
        self.assert_breaks("old read")

    def test_the_cli_misses_an_earlier_write(self) -> None:
        self.end(self.begin("get", "/a", client="cli/worker"), "old")
        self.assert_breaks("old read")

    def test_a_cut_off_server_names_the_old_leader(self) -> None:
        term = self.acquire()
        self.leave(term)
        isolation_began = self.now()
        read = self.end(self.begin("leader", "/lock", on="another session"), *term.result)
        self.history.isolations.append(Isolation(self.revision, isolation_began, self.now()))
        self.assert_breaks("cut-off server")
        self.end(read, *term.result)  # A server that serves again may lag.
        self.assert_right()


class Followers(Story):
    def setUp(self) -> None:
        super().setUp()
        self.change("CREATED", "/config", "top")
        self.change("CREATED", "/config/db", "db1")

    def hide(self) -> None:
        self.change("ACL_CHANGED", "/config/db", "db1", hidden=True)

    def test_a_cache_keeps_a_hidden_node(self) -> None:
        cache = self.end(self.begin("cache", "/config"))
        self.hide()
        snapshot = self.begin("snapshot", on=cache.id)
        for right in (["false", 2, "/config=top", "/config/db=db1"], ["false", 3, "/config=top"],
                      ["true", 3, "/config=top", "/config/db=db1"]):
            self.end(snapshot, *right)
            self.assert_right()
        self.end(snapshot, "false", 3, "/config=top", "/config/db=db1")
        self.assert_breaks("cache")

    def test_a_cache_goes_back(self) -> None:
        cache = self.end(self.begin("cache", "/config"))
        self.end(self.begin("snapshot", on=cache.id), "false", 2, "/config=top", "/config/db=db1")
        self.end(self.begin("snapshot", on=cache.id), "false", 1, "/config=top")
        self.assert_breaks("cache")

    def test_a_cache_stays_behind_or_stale(self) -> None:
        cache = self.end(self.begin("cache", "/config"))
        self.begin_checkpoint()
        snapshot = self.end(self.begin("snapshot", on=cache.id), "false", 1, "/config=top")
        self.end_checkpoint()
        self.assert_breaks("progress")
        snapshot.result = ["true", "2", "/config=top", "/config/db=db1"]
        self.assert_breaks("progress")
        snapshot.result[0] = "false"
        self.assert_right()

    def test_a_watch_skips_or_repeats_an_event(self) -> None:
        watch = self.begin("watch", "/config", 1)
        first, second = (1, "/config=top"), (2, "/config/db=db1")
        for events, rules in ([first, second], []), ([second], ["watch"]), ([first] * 2, ["watch"]):
            watch.events.clear()
            for event in events:
                self.tell(watch, *event)
            self.assert_breaks(*rules)

    def test_a_watch_is_silent_about_a_hidden_node(self) -> None:
        watch = self.begin("watch", "/config", 3)
        self.hide()
        self.begin_checkpoint()
        self.end(watch, reason="PERMISSION_DENIED")
        self.end_checkpoint()
        self.assert_right()
        watch.ended, watch.reason = NEVER, ""
        self.assert_breaks("watch")

    def test_a_watch_goes_past_a_hidden_node(self) -> None:
        old = self.begin("watch", "/config", 3)
        self.hide()
        new = self.begin("watch", "/config", 4)
        self.change("DATA_CHANGED", "/config/db", "db2", hidden=True)
        self.change("DATA_CHANGED", "/config", "later")
        self.tell(new, 5, "/config=later")
        self.assert_right()
        self.tell(old, 5, "/config=later")
        self.assert_breaks("watch")

    def test_a_watch_is_denied_without_cause(self) -> None:
        self.end(self.begin("watch", "/config", 3), reason="PERMISSION_DENIED")
        self.assert_breaks("watch")

    def test_a_watch_catches_up_only_after_the_deadline(self) -> None:
        watch = self.begin("watch", "/config", 2)
        self.pass_checkpoint()
        self.tell(watch, 2, "/config/db=db1")
        self.assert_breaks("progress")

    def test_an_observer_goes_back_or_stays_behind(self) -> None:
        observer = self.begin("observe", "/lock")
        first = self.acquire()
        self.leave(first)
        second = self.acquire()
        self.tell(observer, *first.result)
        self.tell(observer, *second.result)
        self.assert_right()
        self.tell(observer, *first.result)
        self.assert_breaks("observer")
        del observer.events[1:]
        self.leave(second)
        self.pass_checkpoint()
        self.assert_breaks("progress")


class Locks(Story):
    def test_a_waiter_is_granted_the_lock_before_its_turn(self) -> None:
        self.acquire()
        self.acquire()
        self.assert_breaks("exclusion")

    def test_a_job_works_beside_the_next_one(self) -> None:
        first = self.acquire()
        self.leave(first)
        self.end(self.begin("held", on=first.id), "true")  # It cannot know yet.
        self.acquire()
        self.end(self.begin("held", on=first.id), "false")
        self.assert_right()
        self.end(self.begin("held", on=first.id), "true")
        self.assert_breaks("exclusion")

    def test_a_false_guard_succeeds_or_lets_the_write_through(self) -> None:
        grant = self.acquire()
        self.change("CREATED", "/guarded", self.end(self.begin("guarded", "", grant.id)).id)
        self.leave(grant)
        late = self.end(self.begin("guarded", "", grant.id), reason="COMPARE_FAILED")
        self.assert_right()
        self.end(late)
        self.assert_breaks("guard")
        self.change("DATA_CHANGED", "/guarded", late.id)
        self.assert_breaks("guard")

    def test_a_waiter_loses_its_position_while_its_session_lives(self) -> None:
        waiter = self.begin("lock", "/lock")
        for session in (1, 2):
            self.enter(waiter, session)
            self.leave(waiter)
        self.assert_right()
        self.enter(waiter, 2)
        self.assert_breaks("position")
        waiter.argument = "1"  # Its wait was over by then.
        self.assert_right()

    def test_a_waiter_is_never_told_and_only_it_is_blamed(self) -> None:
        self.enter(self.begin("lock", "/lock"))
        self.enter(self.begin("lock", "/lock"))
        self.pass_checkpoint()
        self.pass_checkpoint()
        self.assert_breaks("abandoned lock")

    def test_a_release_is_never_repeated(self) -> None:
        grant = self.acquire()
        self.begin_checkpoint()
        self.leave(grant)
        later = self.acquire()
        self.end_checkpoint()
        self.assert_right()
        self.end(self.begin("release", on=later.id), reason="NO_SERVER")
        self.pass_checkpoint()
        self.assert_breaks("abandoned lock")

    def test_a_frozen_leader_goes_on_leading(self) -> None:
        self.acquire("go/sleeper")
        self.begin("observe", "/lock", client="go/sleeper")
        self.pass_checkpoint("go/sleeper")
        self.assert_breaks("frozen client")


class Runs(Story):
    def test_a_call_never_ends(self) -> None:
        self.begin("get", "/a")
        self.assert_right()
        self.pass_checkpoint()
        self.assert_breaks("progress")

    def test_all_later_writes_of_a_client_fail(self) -> None:
        self.change("CREATED", "/a", self.end(self.begin("put", "/a")).id)
        self.begin_checkpoint()
        put = self.end(self.begin("put", "/a"), reason="TIMEOUT")
        self.end_checkpoint()
        self.assert_breaks("progress")
        put.reason = ""
        self.change("DATA_CHANGED", "/a", put.id)
        self.assert_right()

    def test_a_command_has_never_succeeded(self) -> None:
        calls = [self.end(self.begin(name)) for name in [*checker.COMMANDS_OF_ALL, "snapshot"]]
        self.assertEqual(list(checker.gaps(self.history)), [])
        calls[0].reason = "NO_SERVER"
        self.assertEqual([one.rule for one in checker.gaps(self.history)], ["coverage"])

    def test_a_saved_history_gets_the_same_verdict(self) -> None:
        self.acquire()
        self.tell(self.begin("observe", "/lock"), 7)
        self.pass_checkpoint()
        with tempfile.TemporaryDirectory() as folder:
            self.history.save(file := pathlib.Path(folder, "history.log"))
            self.history = History.load(file)
        self.assert_breaks("observer", "abandoned lock", "progress")


if __name__ == "__main__":
    unittest.main()
