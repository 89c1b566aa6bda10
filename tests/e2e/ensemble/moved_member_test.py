"""Members find one that has restarted at another peer address, even without a leader."""

import harness


class MovedMember(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.ensemble = harness.Ensemble(self.folder).start()
        self.addCleanup(self.ensemble.close)
        self.leader = self.ensemble.leader()
        self.mover, self.other = self.ensemble.followers()

    def move(self):
        """Starts the stopped server `mover` at a new peer address, and returns that."""
        old = f"127.0.0.1:{self.mover.ports[1]}"
        self.mover.ports[1] = harness.hold_port()
        new = f"127.0.0.1:{self.mover.ports[1]}"
        self.mover.flags = [flag.replace(old, new) for flag in self.mover.flags]
        self.mover.spawn()
        return new

    def assert_the_two_serve(self, address):
        self.mover.wait_ready()
        self.other.wait_ready()
        self.other.pando("create", "/after")
        harness.wait_until(lambda: address in self.other.pando("member", "ls").stdout,
                           "the new address in the membership")

    def test_a_voter_that_has_missed_the_move_elects_the_moved_one(self):
        self.other.kill()
        self.mover.stop()
        address = self.move()
        harness.wait_until(lambda: address in self.mover.pando("member", "ls", check=False).stdout,
                           "the move")
        self.leader.kill()
        self.other.spawn()
        self.assert_the_two_serve(address)

    def test_a_member_moves_while_it_is_needed_for_a_majority(self):
        self.mover.stop()
        self.leader.kill()
        self.assert_the_two_serve(self.move())


if __name__ == "__main__":
    harness.main()
