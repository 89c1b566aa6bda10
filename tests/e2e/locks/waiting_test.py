"""What becomes of a waiter's place, and of its session, while its client is away."""

import harness
from harness.shared_server import SharedServerTest

LOCK = "LockService/Lock"
UNAVAILABLE = "14"


class Waiting(SharedServerTest):
    def tokens(self, name):
        queue = self.nobody.ask("LockService/Describe", name=name)
        return [place["fencing_token"] for place in queue.get("waiting", [])]

    def queue_up(self, name, **fields):
        """Returns the holder, a waiter whose connection has broken, and the waiter's token."""
        holder, waiter = self.nobody.with_session(), self.nobody.with_session()
        holder.ask(LOCK, name=name)
        with waiter.start(LOCK, name=name, claim_id=1, **fields):
            self.wait_for_places(name, 2)
            return holder, waiter, self.tokens(name)[0]

    def outlast_a_cancelled_claim(self, name):
        """Returns once a claim that is cancelled now has left its queue."""
        self.queue_up(name)
        self.wait_for_places(name, 1)

    def test_a_retry_after_a_broken_connection_keeps_the_position(self):
        holder, waiter, token = self.queue_up("/retried")
        with waiter.start(LOCK, name="/retried", claim_id=1) as retry:
            self.outlast_a_cancelled_claim("/not-retried")
            holder.ask("LockService/Unlock", name="/retried")
            self.assertEqual(retry.read()["fencing_token"], token)

    def test_a_kept_place_outlasts_its_calls_and_they_write_nothing(self):
        holder, waiter, token = self.queue_up("/kept", keep_place=True)
        self.outlast_a_cancelled_claim("/not-kept")
        before = self.nobody.ask("TreeService/List", path="/kept", with_stat=True)["entries"]
        waiter.call(LOCK, name="/kept", claim_id=1, keep_place=True,
                    metadata={"grpc-timeout": "300m"})
        after = self.nobody.ask("TreeService/List", path="/kept", with_stat=True)["entries"]
        self.assertEqual(after, before)
        holder.ask("LockService/Unlock", name="/kept")
        granted = waiter.ask(LOCK, name="/kept", claim_id=1, keep_place=True)
        self.assertEqual(granted["fencing_token"], token)

    @harness.smoke
    def test_a_kept_place_is_given_up_when_a_later_call_has_waited_enough(self):
        _, waiter, _ = self.queue_up("/enough", keep_place=True)
        self.assertEqual(len(self.tokens("/enough")), 1)
        outcome = waiter.call(LOCK, name="/enough", claim_id=1, keep_place=True, wait_timeout_ms=1)
        self.assertEqual((outcome.reason, self.tokens("/enough")), ("TIMEOUT", []))

    def test_observing_does_not_keep_a_silent_leader_alive(self):
        opened = self.nobody.ask("SessionService/Open", timeout_ms=3000)
        frozen = self.nobody.but(session=opened["session_id"], token=opened["token"])
        frozen.ask("ElectionService/Campaign", name="/frozen")
        observer = self.enterContext(frozen.start("ElectionService/Observe", name="/frozen"))
        standby = self.nobody.with_session()
        harness.wait_until(
            lambda: standby.call("ElectionService/Campaign", name="/frozen",
                                 wait_timeout_ms=100).reason == "OK", "the standby's election")
        # The session has expired although its client's connection is still open.
        self.assertEqual(observer.finish().reason, "SESSION_EXPIRED")

    def test_an_open_call_does_not_renew_a_hold(self):
        call = self.enterContext(
            self.nobody.start("HoldService/Hold", path="/open", timeout_ms=6000))
        outcome = call.finish()
        self.assertEqual(outcome.reason, UNAVAILABLE)
        promises = {response["certain_ms"] for response in outcome.responses}
        self.assertEqual(len(promises), 1, promises)


if __name__ == "__main__":
    harness.main()
