"""What tree.proto says about Watch, and about each watch of a WatchMany."""

import itertools

import grpc
from generated import error_of, outcome, v1
from quiet_ensemble import MIB, QuietTest

import harness

FAR = 1_000_000
NOBODY_READS = [{"permissions": 2, "identity": {"scheme": "world", "id": "anyone"}}]


def target(path, kind="SUBTREE", **fields):
    return {"path": path, "kind": f"WATCH_KIND_{kind}", **fields}


def events_of(responses):
    return [event for response in responses for event in response.events]


def read_through(call, revision):
    return call.until(lambda response: response.progress_revision >= revision)


class EachWatch:
    """The promises that both rpcs make. `watch` starts a stream with one watch."""

    def test_first_response_comes_before_any_event_and_names_the_revision_before_the_start(self):
        past = self.set()
        now = self.settle()
        for client, start in itertools.product(self.clients, (0, past, now + 1, now + FAR)):
            with self.subTest(server=client.server.id, start=start):
                first = next(self.watch(client, start_revision=start))
                self.assertEqual(self.start_of(first), start - 1 if start else now)
                self.assertEqual(first.header.revision, now)

    def test_progress_comes_while_nobody_writes(self):
        past = self.create("child")
        now = self.settle()
        starts = [{}, {"send_initial": True},
                  *({"start_revision": start} for start in (past, now + 1, now + FAR))]
        calls = [self.watch(client, **start) for client in self.clients for start in starts]
        for call in calls:
            reached = read_through(call, now)[-1].progress_revision
            for response in itertools.islice(call, 2):
                self.assertEqual(response.progress_revision, reached)
                self.assertEqual([field.name for field, _ in response.ListFields()],
                                 ["header", "progress_revision"])
                # A client passes this on as min_revision, so it must not be in the future.
                self.assertEqual(response.header.revision, now)
            self.assertFalse(call.rpc.done())
        self.assertEqual(self.settle(), now, "the ensemble was not quiet")

    def test_progress_follows_writes_elsewhere(self):
        call = self.watch(self.follower, targets=[target(self.path, "NODE")])
        next(call)
        self.assertEqual(events_of(read_through(call, self.create("elsewhere"))), [])

    def test_events_arrive_in_order_and_once_across_resumptions_on_every_server(self):
        start, seen = self.settle() + 1, []
        writes = [client.start("Tree.Set", path=self.path) for client in self.clients * 10]
        written = sorted(write.result().header.revision for write in writes)
        for client, revision in zip(itertools.cycle(self.clients), written[4::5]):
            call = self.watch(client, start_revision=start)
            responses = read_through(call, revision)
            call.cancel()
            progress = [start - 1, *(response.progress_revision for response in responses)]
            seen += [event.revision for event in events_of(responses)]
            start = max(progress) + 1
        self.assertEqual(seen, written)

    def test_nothing_older_than_a_future_start_is_sent(self):
        start = self.settle() + 3
        call = self.watch(self.follower, start_revision=start)
        next(call)
        written = [self.set() for _ in range(5)]
        self.assertEqual([event.revision for event in events_of(read_through(call, written[-1]))],
                         [revision for revision in written if revision >= start])

    def test_changes_of_a_revision_keep_their_order_and_are_one_event_for_all_targets(self):
        b, a = f"{self.path}/b", f"{self.path}/a"
        call = self.watch(self.follower, targets=[
            target(self.path), target(self.path, "CHILDREN"), target(a, "NODE")])
        next(call)
        revision = self.leader.ask("Tree.Transact", then_operations=[
            {"create": {"path": b}}, {"create": {"path": a}}, {"set": {"path": a}},
            {"delete": {"path": b}}]).header.revision
        self.assertEqual(
            [(event.revision, event.path, event.kind)
             for event in events_of(read_through(call, revision))],
            [(revision, b, v1.EVENT_KIND_CREATED), (revision, a, v1.EVENT_KIND_CREATED),
             (revision, a, v1.EVENT_KIND_DATA_CHANGED), (revision, b, v1.EVENT_KIND_DELETED)])

    def test_events_without_permission_are_omitted(self):
        call = self.watch(self.follower.as_user("ann:a"))
        next(call)
        self.create("hidden", acl=NOBODY_READS)
        shown = self.create("shown")
        self.assertEqual([one.revision for one in events_of(read_through(call, shown))], [shown])

    def test_only_the_last_part_of_a_large_revision_advances_the_progress(self):
        for name in "abcd":
            self.create(name, data=bytes(MIB))
        self.settle()
        call = self.watch(self.follower, targets=[target(self.path, with_data=True)])
        next(call)
        revision = self.leader.ask("Tree.SetAcl", path=self.path, recursive=True, acl=[
            {"permissions": 31, "identity": {"scheme": "world", "id": "anyone"}}]).header.revision
        *parts, last = [one for one in read_through(call, revision) if one.events]
        self.assertEqual({part.partial for part in parts}, {True})
        self.assertFalse(last.partial)
        self.assertEqual(len(events_of([*parts, last])), 5)
        self.assertLessEqual(max(part.ByteSize() for part in [*parts, last]), 3 * MIB)

    def test_initial_state_has_an_own_ephemeral_node_that_is_unreadable(self):
        in_session = self.open_session()[1].as_user("ann:a")
        own = f"{self.path}/own"
        in_session.ask("Tree.Create", path=own, data=b"secret", acl=NOBODY_READS,
                       kind="NODE_KIND_EPHEMERAL")
        call = self.watch(in_session, targets=[target(own, with_data=True)], send_initial=True)
        nodes = self.initial_of(call.until(self.start_of))
        self.assertEqual([(node.path, node.data) for node in nodes], [(own, b"")])

    def test_initial_state_has_parents_first_and_is_followed_by_every_later_change(self):
        names = ["a", "a/x", "a/y", "b", "b/z"]
        for name in names:
            self.create(name, data=bytes(MIB))
        self.settle()
        call = self.watch(self.follower, targets=[target(self.path, with_data=True)],
                          send_initial=True)
        written = [self.set() for _ in range(5)]
        responses = call.until(self.start_of)
        nodes, revision = self.initial_of(responses), self.start_of(responses[-1])
        self.assertGreater(len(responses), 1)
        self.assertLessEqual(max(response.ByteSize() for response in responses), 3 * MIB)
        paths = [node.path for node in nodes]
        self.assertCountEqual(paths, [self.path, *(f"{self.path}/{name}" for name in names)])
        for index, path in enumerate(paths[1:], 1):
            self.assertIn(path.rpartition("/")[0], paths[:index])
        self.assertEqual(nodes[0].stat.version, sum(one <= revision for one in written))
        written.append(self.set())
        responses += read_through(call, written[-1])
        self.assertEqual([event.revision for event in events_of(responses)],
                         [one for one in written if one > revision])

    def test_response_to_the_session_names_the_event_that_comes_before_it(self):
        _, client, elsewhere = self.open_session()
        call = self.watch(client)
        next(call)
        written = client.ask("Tree.Set", path=self.path).header
        self.assertEqual(written.stream_revision, written.revision)
        self.assertEqual(elsewhere.ask("Tree.Sync").header.stream_revision, 0)
        self.assertEqual(read_through(call, written.revision)[-1].header.stream_revision, 0)

    def test_watch_ends_after_the_event_of_its_last_once_target(self):
        call = self.watch(self.follower, targets=[
            target(self.path, "NODE", once=True), target(self.path, "CHILDREN", once=True)])
        next(call)
        first, _, last = self.set(), self.set(), self.create("child")
        self.assertEqual([event.revision for event in events_of(call)], [first, last])

    def test_bad_watches_are_refused(self):
        for reason, fields in (
                ("INVALID_PATH", {"targets": [target("relative")]}),
                ("INVALID_ARGUMENT", {"targets": []}),
                ("INVALID_ARGUMENT", {"targets": [target("/")] * 10_001}),
                ("INVALID_ARGUMENT", {"start_revision": 1, "send_initial": True})):
            self.assertEqual(self.end_of(self.watch(self.follower, **fields)), reason)
        self.assertTrue(self.start_of(next(self.watch(self.follower,
                                                      targets=[target("/")] * 10_000))))


class Watch(EachWatch, QuietTest):
    def watch(self, client, **fields):
        return client.start("Tree.Watch", **{"targets": [target(self.path)], **fields})

    @staticmethod
    def start_of(response):
        return response.progress_revision

    def initial_of(self, responses):
        self.assertEqual([one.initial_done for one in responses],
                         [False] * (len(responses) - 1) + [True])
        return [node for response in responses for node in response.initial_nodes]

    end_of = staticmethod(outcome)

    def test_progress_of_a_future_start_never_decreases(self):
        start = self.settle() + FAR
        call = self.watch(self.follower, start_revision=start)
        responses = [next(call)]
        revision = self.set()
        responses += call.until(lambda response: response.header.revision >= revision)
        self.assertEqual({response.progress_revision for response in responses}, {start - 1})

    def test_message_has_one_revision_unless_batches_are_allowed(self):
        written = [self.set() for _ in range(20)]
        self.settle()
        for batches in (False, True):
            call = self.watch(self.follower, start_revision=written[0], batch_revisions=batches)
            first, *responses = read_through(call, written[-1])
            self.assertFalse(first.events)
            self.assertEqual([event.revision for event in events_of(responses)], written)
            for response in filter(lambda one: one.events, responses):
                self.assertEqual(response.events[-1].revision, response.progress_revision)
                self.assertTrue(batches or len(response.events) == 1)

    def test_start_before_the_change_log_is_compacted_and_the_oldest_revision_works(self):
        server = harness.Server(self.enterContext(harness.scratch_folder("compacted")),
                                "--changes-age=1s")
        self.addCleanup(server.close)
        client = self.connect(server.start())
        start = client.ask("Tree.Create", path=self.path).header.revision

        def compacted():
            try:
                client.ask("Tree.Watch", targets=[target(self.path)], start_revision=start)
            except grpc.RpcError as error:
                return error_of(error)
            return None

        error = harness.wait_until(compacted, "the age limit of the change log")
        self.assertEqual(error["reason"], "COMPACTED")
        oldest = int(error["metadata"]["oldest_revision"])
        self.assertEqual(next(self.watch(client, start_revision=oldest)).progress_revision,
                         oldest - 1)
        self.assertEqual(client.outcome("History.ListChanges", path=self.path,
                                        start_revision=start), "COMPACTED")


class WatchMany(EachWatch, QuietTest):
    def add(self, watch_id, **fields):
        return {"watch_id": watch_id, "targets": [target(self.path)], **fields}

    def watch(self, client, **fields):
        call = client.start("Tree.WatchMany", add=[self.add(1, **fields)])
        call.half_close()
        return call

    @staticmethod
    def start_of(response):
        return response.started[0].progress_revision if response.started else 0

    @staticmethod
    def initial_of(responses):
        return [node for response in responses for part in response.initial for node in part.nodes]

    @staticmethod
    def end_of(call):
        (ended,) = [ended for response in call for ended in response.ended]
        return v1.Reason.Name(ended.error.reason).removeprefix("REASON_")

    @staticmethod
    def matches_of(responses):
        return [(event.revision, sorted(match.watch_ids)) for response in responses
                for event, match in zip(response.events, response.matches, strict=True)]

    def test_empty_stream_is_answered_and_gets_progress_also_in_a_session(self):
        in_session = self.open_session()[1]
        now = self.settle()
        for call in [client.start("Tree.WatchMany") for client in (*self.clients, in_session)]:
            self.assertEqual([next(call).progress_revision for _ in range(2)], [now, now])

    def test_change_is_sent_once_with_its_watches_and_the_data_that_any_requested(self):
        call = self.follower.start("Tree.WatchMany", add=[
            self.add(7), self.add(8, targets=[target(self.path, with_data=True)]),
            self.add(9, targets=[target("/other")])])
        call.until(lambda response: 9 in [started.watch_id for started in response.started])
        revision = self.set(b"new")
        responses = read_through(call, revision)
        self.assertEqual(self.matches_of(responses), [(revision, [7, 8])])
        self.assertEqual(events_of(responses)[0].data, b"new")

    def test_watch_from_the_past_lowers_the_progress_once_and_repeats_nothing_for_others(self):
        call = self.follower.start("Tree.WatchMany", add=[self.add(1)])
        next(call)
        old = [self.set(), self.set()]
        before = read_through(call, old[-1])[-1]
        call.send(add=[self.add(2, start_revision=old[0])])
        responses = call.until(lambda response: response.started)
        new = self.set()
        responses += read_through(call, new)
        self.assertEqual(self.matches_of(responses), [(old[0], [2]), (old[1], [2]), (new, [1, 2])])
        for earlier, later in itertools.pairwise([before, *responses]):
            self.assertTrue(later.started or later.progress_revision >= earlier.progress_revision)

    def test_requests_take_effect_in_order_and_an_ended_id_is_free(self):
        call = self.follower.start("Tree.WatchMany", add=[self.add(1)], cancel=[1, 5])
        call.send(add=[self.add(1, targets=[target("bad")]), self.add(2)])
        call.send(add=[self.add(1)], cancel=[2])
        responses = call.until(lambda response: 2 in [one.watch_id for one in response.ended])
        self.assertEqual(
            [step for response in responses for step in (
                *(("started", one.watch_id) for one in response.started),
                *(("ended", one.watch_id, one.error.reason) for one in response.ended))],
            [("started", 1), ("ended", 1, 0), ("ended", 1, v1.REASON_INVALID_PATH), ("started", 2),
             ("started", 1), ("ended", 2, 0)])
        revision = self.set()
        self.assertEqual(self.matches_of(read_through(call, revision)), [(revision, [1])])

    def test_report_is_answered_without_an_event(self):
        # No progress would come by itself for 20 seconds.
        client = self.open_session()[1]
        now = self.settle()
        call = client.start("Tree.WatchMany", add=[self.add(1)])
        next(call)
        for _ in range(20):
            call.send(report_revision=now)
            self.assertEqual(next(call).progress_revision, now)

    def test_bad_request_ends_the_stream(self):
        for request in ({"add": [self.add(0)]}, {"add": [self.add(1)]},
                        {"header": {"session_id": 5}}):
            call = self.follower.start("Tree.WatchMany", add=[self.add(1)])
            call.send(**request)
            self.assertEqual(outcome(call), "INVALID_ARGUMENT")
