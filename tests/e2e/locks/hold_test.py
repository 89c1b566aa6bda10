"""HoldService, and what the other recipes say about a path that Curator uses."""

import time

import harness
from harness import api
from harness.shared_server import SharedServerTest

HOLD, RELEASE = "HoldService/Hold", "HoldService/Release"
KINDS = [f"HOLD_KIND_{kind}" for kind in ("LOCK", "LEADERSHIP", "NODE")]


class Holds(SharedServerTest):
    def hold(self, path, caller=None, **fields):
        """Returns the call and its first response."""
        call = self.enterContext((caller or self.nobody).start(HOLD, path=path, **fields))
        first = call.read()
        self.assertIsNotNone(first, first or call.finish())
        return call, first

    @harness.smoke
    def test_the_second_caller_holds_once_the_first_has_released(self):
        for kind in KINDS:
            first, held = self.hold(f"/turns/{kind}", kind=kind, data=b"one")
            second, waiting = self.hold(f"/turns/{kind}", kind=kind)
            self.assertEqual(set(waiting), {"header", "resume_token"})
            node = self.nobody.ask("TreeService/Get", path=held["ownership_path"])
            self.assertEqual((node["data"], node["stat"]["create_revision"]),
                             (b"one", held["fencing_token"]))
            self.nobody.ask(RELEASE, resume_token=held["resume_token"])
            self.assertIn(first.finish().reason, ("NO_NODE", "SESSION_EXPIRED"))
            self.assertGreater(second.read_until("fencing_token"), held["fencing_token"])

    def test_a_hold_outlasts_its_timeout_and_keeps_its_last_promise(self):
        first_began = began = time.monotonic()
        first, held = self.hold("/promise", timeout_ms=6000)
        second, _ = self.hold("/promise", timeout_ms=90_000)
        while began < first_began + 7.5:
            first.finish()
            began = time.monotonic()
            first, held = self.hold("/promise", resume_token=held["resume_token"])
        first.call.socket.close()
        second.read_until("held")
        self.assertGreaterEqual(time.monotonic() - began, held["certain_ms"] / 1000)
        late = self.nobody.call(HOLD, path="/promise", resume_token=held["resume_token"])
        self.assertEqual(late.reason, "SESSION_EXPIRED")

    def test_a_node_passes_through_many_waiters(self):
        holds = [self.hold("/crowded", kind="HOLD_KIND_NODE", timeout_ms=90_000)
                 for _ in range(50)]
        for _, first in holds[:-1]:
            self.nobody.ask(RELEASE, resume_token=first["resume_token"])
            time.sleep(0.02)
        self.assertEqual(holds[-1][0].read_until("ownership_path"), "/crowded")

    def test_resuming_writes_nothing(self):
        for kind in KINDS:
            firsts = [self.hold(f"/idle/{kind}", kind=kind)[1] for _ in ("holder", "waiter")]
            before = self.nobody.ask("TreeService/Sync")
            for first in firsts * 5:
                self.hold(f"/idle/{kind}", kind=kind, resume_token=first["resume_token"])
            written = self.nobody.ask("TreeService/Sync")["header"]["revision"]
            # The sessions of earlier tests may expire meanwhile.
            self.assertLess(written - before["header"]["revision"], 5)

    def test_a_hold_whose_node_was_deleted_stays_lost(self):
        for kind in KINDS:
            call, held = self.hold(f"/lost/{kind}", kind=kind)
            self.nobody.ask("TreeService/Delete", path=held["ownership_path"])
            self.assertEqual(call.finish().reason, "NO_NODE")
            again = self.nobody.call(HOLD, path=f"/lost/{kind}", kind=kind,
                                     resume_token=held["resume_token"])
            self.assertEqual((again.responses, again.reason), ([], "NO_NODE"))

    def test_holds_share_queues_with_the_other_calls_also_below_a_root(self):
        self.nobody.ask("TreeService/Create", path="/app")
        answers = [self.hold("/two", self.nobody.but(root="/app"), mode="LOCK_MODE_SEMAPHORE",
                             permits=2)[1] for _ in range(3)]
        self.assertEqual(["held" in answer for answer in answers], [True, True, False])
        queue = self.nobody.ask("LockService/Describe", name="/app/two")
        self.assertEqual(queue["holder"]["ownership_path"], "/app" + answers[0]["ownership_path"])

    def test_bad_requests_are_refused_with_their_cause(self):
        token = self.hold("/other")[1]["resume_token"]
        self.nobody.ask("TreeService/Create", path="/plain")
        damaged = [token[:end] for end in range(1, len(token))] + [token + b"x", token[::-1]]
        for fields, cause in (
                ({"path": "plain"}, "/"), ({"timeout_ms": -1}, "negative"),
                ({"permits": 2}, "SEMAPHORE"),
                ({"header": {"session_id": 5}}, "session of its own"),
                ({"acl": [{"permissions": 1}]}, "ACL"),
                ({"kind": "HOLD_KIND_LEADERSHIP", "mode": "LOCK_MODE_SHARED"}, "mode"),
                ({"kind": "HOLD_KIND_NODE"}, "not ephemeral"),
                ({"resume_token": token}, "another path"),
                *(({"resume_token": one}, "not from a response") for one in damaged)):
            outcome = self.nobody.call(HOLD, **{"path": "/plain", **fields})
            self.assertEqual(outcome.responses, [], fields)
            self.assertIn(cause, outcome.message, fields)

    def test_a_path_that_curator_holds_is_not_called_free(self):
        owner = self.nobody.with_session()
        for name, node, foreign in (("/latch", "_c_1-latch-", "true"), ("/free", "note-", None),
                                    ("/semaphore", "leases/_c_1-lease-", "true")):
            owner.ask("TreeService/Create", path=f"{name}/{node}", sequential=True,
                      kind="NODE_KIND_EPHEMERAL", create_parents=True)
            outcome = self.nobody.call("LockService/Describe", name=name)
            self.assertEqual(outcome.metadata.get("foreign_recipe"), foreign, outcome)
            leader = self.nobody.ask("ElectionService/Leader", name=name).get("leader", {})
            self.assertEqual(leader.get("session_id"), foreign and owner.session)


class Failover(harness.TestCase):
    def resume(self, server, kind, earlier):
        def answer():
            call = self.enterContext(api.Caller(server.ports[0]).start(
                HOLD, path=f"/{kind}", kind=kind, timeout_ms=60_000,
                resume_token=earlier.get("resume_token", b"")))
            first = call.read()
            return first and (call, first)
        return harness.wait_until(answer, "a response")

    def test_holder_and_waiter_go_on_at_another_server(self):
        ensemble = harness.Ensemble(self.folder)
        self.addCleanup(ensemble.close)
        ensemble.start()
        leader, other = ensemble.leader(), ensemble.followers()[0]
        before = {kind: [self.resume(leader, kind, {})[1] for _ in range(2)] for kind in KINDS}
        leader.kill()
        for kind, (held, waiting) in before.items():
            waiter, still = self.resume(other, kind, waiting)
            self.assertNotIn("held", still)
            self.assertEqual(self.resume(other, kind, held)[1]["fencing_token"],
                             held["fencing_token"])
            api.Caller(other.ports[0]).ask(RELEASE, resume_token=held["resume_token"])
            self.assertGreater(waiter.read_until("fencing_token"), held["fencing_token"])


if __name__ == "__main__":
    harness.main()
