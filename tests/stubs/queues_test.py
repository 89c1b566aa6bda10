"""What lock.proto, election.proto and hold.proto say about streams, order and retries."""


from generated import outcome
from quiet_ensemble import QuietTest

import harness


class WithQueue(QuietTest):
    def wait_for_places(self, count):
        harness.wait_until(lambda: self.get().stat.children_count == count, f"{count} places")


class EachQueue:
    """The promises that locks and elections both make, with the rpcs ENTER and LEAVE."""

    def enter(self, client, **fields):
        return client.start(self.ENTER, name=self.path, **fields)

    def test_places_are_granted_in_order_of_arrival(self):
        clients = [self.open_session()[index % 3] for index in range(4)]
        calls = []
        for client in clients:
            calls.append(self.enter(client))
            self.wait_for_places(len(calls))
        for index, client in enumerate(clients):
            granted = calls[index].result()
            self.assertFalse(any(call.rpc.done() for call in calls[index + 1:]))
            client.ask(self.LEAVE, ownership_path=granted.ownership_path)
        self.assert_ascending([call.result().fencing_token for call in calls])

    def test_retry_of_the_holder_returns_the_same_token_on_any_server(self):
        for claim_id in (0, 7):
            clients = self.open_session()
            granted = [self.enter(one, claim_id=claim_id).result() for one in clients]
            self.assertEqual(len({(one.ownership_path, one.fencing_token) for one in granted}), 1)
            for client in clients:
                client.ask(self.LEAVE, name=self.path, claim_id=claim_id)
            self.assertEqual(self.get().stat.children_count, 0)

    def test_cancelled_call_keeps_its_place_for_a_retry(self):
        holder, waiter, later = self.open_session()[0], self.open_session(), self.open_session()[0]
        self.enter(holder).result()
        cancelled = self.enter(waiter[1])
        self.wait_for_places(2)
        cancelled.cancel()
        last = self.enter(later)
        self.wait_for_places(3)
        retry = self.enter(waiter[2])
        holder.ask(self.LEAVE, name=self.path)
        token = retry.result().fencing_token
        waiter[0].ask(self.LEAVE, name=self.path)
        self.assertLess(token, last.result().fencing_token)

    def test_cancelled_claim_and_a_wait_that_times_out_leave_the_queue(self):
        holder, waiter = self.open_session()[0], self.open_session()[1]
        self.enter(holder).result()
        cancelled = self.enter(waiter, claim_id=1)
        self.wait_for_places(2)
        cancelled.cancel()
        self.wait_for_places(1)
        self.assertEqual(outcome(self.enter(waiter, wait_timeout_ms=50)), "TIMEOUT")
        self.assertEqual(self.get().stat.children_count, 1)

    def test_attempt_that_fails_does_not_remove_the_place_of_one_that_was_granted(self):
        holder, waiter = self.open_session()[0], self.open_session()
        self.enter(holder).result()
        slow = self.enter(waiter[1], claim_id=1)
        self.wait_for_places(2)
        with self.frozen(waiter[1]):
            slow.cancel()
            holder.ask(self.LEAVE, name=self.path)
            granted = self.enter(waiter[2], claim_id=1).result()
        for _ in range(3):
            waiter[1].ask("Tree.Set", path=self.path)
        self.assertEqual(self.get(granted.ownership_path).stat.create_revision,
                         granted.fencing_token)

    def test_late_retry_of_a_release_spares_the_next_place_with_a_claim_or_a_request_id(self):
        for first, second, header in ((1, 2, {}), (0, 0, {"request_id": 1})):
            clients = self.open_session()
            release = {"name": self.path, "claim_id": first, "header": header}
            self.enter(clients[0], claim_id=first).result()
            clients[0].ask(self.LEAVE, **release)
            granted = self.enter(clients[0], claim_id=second).result()
            clients[1].ask(self.LEAVE, **release)
            self.assertEqual(self.get(granted.ownership_path).stat.create_revision,
                             granted.fencing_token)
            clients[0].ask("Session.Close")


class Locks(EachQueue, WithQueue):
    ENTER, LEAVE = "Lock.Lock", "Lock.Unlock"


class Elections(EachQueue, WithQueue):
    ENTER, LEAVE = "Election.Campaign", "Election.Resign"

    def test_observer_gets_the_present_leader_and_then_each_that_follows(self):
        calls = [client.start("Election.Observe", name=self.path) for client in self.clients]
        self.assertEqual([next(call).HasField("leader") for call in calls], [False] * 3)
        for candidate in (self.open_session()[1], self.open_session()[2]):
            token = self.enter(candidate).result().fencing_token
            self.settle()
            calls.append(self.follower.start("Election.Observe", name=self.path))
            for response in map(next, calls):
                self.assertEqual(response.leader.fencing_token, token)
                self.assertGreaterEqual(response.header.revision, token)
            resigned = candidate.ask("Election.Resign", name=self.path).header.revision
            for response in map(next, calls):
                self.assertFalse(response.HasField("leader"))
                self.assertGreaterEqual(response.header.revision, resigned)

    def test_observer_of_quick_changes_gets_leaders_in_order_up_to_the_last(self):
        candidate = self.open_session()[0]
        call = self.follower.start("Election.Observe", name=self.path)
        next(call)
        with self.frozen(self.follower):
            tokens = [self.enter(candidate).result().fencing_token]
            for _ in range(5):
                candidate.ask("Election.Resign", name=self.path)
                tokens.append(self.enter(candidate).result().fencing_token)
        responses = call.until(lambda response: response.leader.fencing_token == tokens[-1])
        self.assert_ascending([response.header.revision for response in responses])
        seen = [one.leader.fencing_token for one in responses if one.HasField("leader")]
        self.assert_ascending(seen)
        self.assertLessEqual(set(seen), set(tokens))


class Holds(WithQueue):
    def hold(self, client, **fields):
        return client.start("Hold.Hold", **{"path": self.path, "timeout_ms": 600_000, **fields})

    def test_responds_when_it_waits_and_when_it_holds_and_resumes_without_a_write(self):
        holder = self.hold(self.leader).until(lambda response: response.held)[-1]
        call = self.hold(self.follower)
        waiting = next(call)
        self.assertFalse(waiting.held)
        call.cancel()
        now = self.settle()
        call = self.hold(self.other, resume_token=waiting.resume_token)
        self.assertFalse(next(call).held)
        resumed = next(self.hold(self.follower, resume_token=holder.resume_token))
        self.assertEqual((resumed.held, resumed.fencing_token), (True, holder.fencing_token))
        self.assertEqual(self.settle(), now)
        self.assertEqual([client.outcome("Hold.Release", resume_token=holder.resume_token)
                          for client in self.clients[1:]], ["OK", "SESSION_EXPIRED"])
        granted = call.until(lambda response: response.held)[-1]
        self.assertGreater(granted.fencing_token, holder.fencing_token)

    def test_responds_while_nobody_writes_and_outlives_its_call_by_the_timeout(self):
        call = self.hold(self.follower, timeout_ms=6_000)
        first = call.until(lambda response: response.held)[-1]
        now = self.settle()
        later = next(call)
        self.assertEqual((later.held, later.certain_ms), (True, first.certain_ms))
        self.assertLessEqual(later.header.revision, now)
        call.cancel()
        self.assertEqual(self.get().stat.children_count, 1)
        self.wait_for_places(0)
        self.assertEqual(outcome(self.hold(self.other, timeout_ms=6_000,
                                           resume_token=first.resume_token)), "SESSION_EXPIRED")
