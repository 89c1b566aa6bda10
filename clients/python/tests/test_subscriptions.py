"""Watches without a server, in situations that are hard to cause with one."""

from __future__ import annotations

import asyncio
import functools
import random
from collections.abc import Callable, Coroutine, Sequence
from typing import Any

import pando
from pando._subscriptions import Subscription, Subscriptions, _Progress, matches
from pando.v1 import common_pb2 as common
from pando.v1 import tree_pb2 as tree


def on_a_loop(test: Callable[[], Coroutine[Any, Any, None]]) -> Callable[[], None]:
    return functools.wraps(test)(lambda: asyncio.run(test()))


def event(path: str, kind: tree.EventKind, revision: int = 1) -> tree.WatchEvent:
    return tree.WatchEvent(path=path, kind=kind, revision=revision)


def test_watch_targets_match_the_same_events_as_on_the_server() -> None:
    created, changed = tree.EVENT_KIND_CREATED, tree.EVENT_KIND_DATA_CHANGED
    assert matches(pando.watch_node("/a"), event("/a", changed))
    assert not matches(pando.watch_node("/a"), event("/a/b", changed))
    assert matches(pando.watch_children("/a"), event("/a/b", created))
    assert not matches(pando.watch_children("/a"), event("/a/b", changed))
    assert not matches(pando.watch_children("/a"), event("/a/b/c", created))
    assert matches(pando.watch_children("/"), event("/a", created))
    assert not matches(pando.watch_children("/"), event("/", created))
    assert matches(pando.watch_subtree("/a"), event("/a/b/c", changed))
    assert not matches(pando.watch_subtree("/a"), event("/ab", changed))
    assert matches(pando.watch_subtree("/"), event("/", changed))


class Recorder:
    def __init__(self, watches: Subscriptions, seen: int = 0, **request: Any) -> None:
        self.starts: list[int] = []
        self.revisions: list[int] = []
        self.has_room = True
        self.error: pando.PandoError | None = None
        add = tree.AddWatch(targets=[pando.watch_subtree("/")], **request)
        self.subscription = Subscription(add, self)
        watches.add(self.subscription, seen)

    def start(self, initial: Sequence[tree.WalkEntry], revision: int) -> None:
        self.starts.append(revision)

    def take(self, events: Sequence[tree.WatchEvent]) -> bool:
        self.revisions += [event.revision for event in events]
        return self.has_room

    def end(self, error: pando.PandoError) -> None:
        self.error = error


def message(
    progress: int,
    *events: tuple[int, int],
    started: dict[int, int] | None = None,
    partial: bool = False,
) -> tree.WatchManyResponse:
    """Returns a message of server 1. Each event is given as a revision and a watch_id."""
    return tree.WatchManyResponse(
        header=common.ResponseHeader(server_id=1, revision=progress),
        started=[
            tree.WatchStarted(watch_id=watch_id, progress_revision=revision)
            for watch_id, revision in (started or {}).items()
        ],
        events=[tree.WatchEvent(revision=revision) for revision, _ in events],
        matches=[tree.WatchMatch(watch_ids=[watch_id]) for _, watch_id in events],
        partial=partial,
        progress_revision=progress,
    )


def sent(watches: Subscriptions) -> tree.WatchManyRequest:
    """Returns all that there is to send, as one message."""
    merged = tree.WatchManyRequest()
    while (request := watches.next_request()) is not None:
        merged.MergeFrom(request)
    return merged


def starts(watches: Subscriptions) -> list[int]:
    return [add.start_revision for add in sent(watches).add]


def with_one_watch(revision: int) -> tuple[Subscriptions, Recorder]:
    watches = Subscriptions()
    watch = Recorder(watches)
    sent(watches)
    watches.take(message(revision, started={1: revision}))
    return watches, watch


async def is_held(reply: asyncio.Task[None]) -> bool:
    await asyncio.sleep(0)
    return not reply.done()


def reply(watches: Subscriptions, **header: int) -> asyncio.Task[None]:
    return asyncio.create_task(watches.precede(common.ResponseHeader(**header)))


@on_a_loop
async def test_a_revision_that_arrives_in_parts_is_delivered_whole_and_once() -> None:
    watches, watch = with_one_watch(3)
    watches.take(message(4, (4, 1), (5, 1), partial=True))
    assert watch.revisions == [4]
    watches.disconnected()
    assert starts(watches) == [5]
    watches.take(message(4, (5, 2), started={2: 4}, partial=True))
    watches.take(message(5, (5, 2)))
    assert watch.revisions == [4, 5, 5]


@on_a_loop
async def test_a_watch_that_starts_in_the_past_does_not_take_the_others_back() -> None:
    watches, _ = with_one_watch(3)
    watches.take(message(20))
    Recorder(watches, start_revision=6)
    sent(watches)
    watches.take(message(7, started={2: 5}))
    watches.disconnected()
    assert starts(watches) == [21, 8]


def test_the_highest_progress_since_any_message() -> None:
    generator = random.Random(1)
    progress, history = _Progress(), []
    for _ in range(300):
        history.append(generator.randrange(50))
        progress.record(history[-1])
        since = generator.randrange(len(history))
        assert progress.highest_since(since) == max(history[since:])


@on_a_loop
async def test_a_paused_watch_holds_no_reply_and_resumes_at_its_cursor() -> None:
    watches, watch = with_one_watch(4)
    watch.has_room = False
    watches.take(message(5, (5, 1)))
    assert sent(watches).cancel == [1]
    watches.take(message(6, (6, 1)))
    assert watch.revisions == [5]
    assert not await is_held(reply(watches, server_id=1, revision=9, stream_revision=9))
    watches.resume(watch.subscription)
    assert starts(watches) == [6]


@on_a_loop
async def test_an_error_ends_only_its_own_watch() -> None:
    watches, first = with_one_watch(4)
    second = Recorder(watches, start_revision=1)
    sent(watches)
    ending = message(4)
    ending.ended.add(watch_id=2).error.reason = common.REASON_COMPACTED
    watches.take(ending)
    assert isinstance(second.error, pando.CompactedError)
    assert first.error is None
    watches.disconnected()
    assert starts(watches) == [5]


@on_a_loop
async def test_a_reply_of_another_server_waits_for_its_revision() -> None:
    watches, _ = with_one_watch(4)
    assert not await is_held(reply(watches, server_id=1, revision=9, stream_revision=4))
    held = reply(watches, server_id=2, revision=9)
    assert await is_held(held)
    assert sent(watches).report_revision == 9
    watches.take(message(8))
    assert await is_held(held)
    assert sent(watches).report_revision == 0
    watches.take(message(9))
    assert not await is_held(held)


@on_a_loop
async def test_a_reply_waits_for_a_watch_that_resumes() -> None:
    watches, _ = with_one_watch(4)
    watches.disconnected()
    held = reply(watches, server_id=1, revision=9)
    assert await is_held(held)
    sent(watches)
    resumed = message(4, started={2: 4})
    resumed.header.revision = 9
    watches.take(resumed)
    assert await is_held(held)
    watches.take(message(9, (7, 2)))
    assert not await is_held(held)


@on_a_loop
async def test_a_server_that_is_behind_shows_nothing_older_than_the_session_has_seen() -> None:
    watches = Subscriptions()
    events, state = Recorder(watches, seen=9), Recorder(watches, seen=9, send_initial=True)
    sent(watches)
    watches.take(message(5, started={1: 5, 2: 5}))
    assert (events.starts, state.starts) == ([9], [])
    assert sent(watches).report_revision == 9
    watches.take(message(10, (9, 1), (9, 2), (10, 1), (10, 2)))
    again = sent(watches)
    assert (list(again.cancel), [add.send_initial for add in again.add]) == ([2], [True])
    watches.take(message(10, started={3: 10}))
    assert (events.revisions, state.revisions, state.starts) == ([10], [], [10])
