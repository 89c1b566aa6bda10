"""The faults of a round. Each one first brings the clients into the state in which it hurts most,
and is followed by a checkpoint."""

import contextlib
import dataclasses
import random
import signal
from collections.abc import Callable, Iterator

import harness
import layout
from clients import Client
from history import NEVER, Call, Checkpoint, Isolation
from liveness import Liveness
from network import Balancer, Peers
from recorder import Recorder
from safety import Violation
from witness import Witness
from workload import Workload, use_and_release

# These times decide how likely a fault is found. None of them decides what counts as one.
FAULT_S = 4
RECONNECT_S = 2
BEYOND_SESSION_TIMEOUT_S = 15
POLL_S_MAX = 3


@dataclasses.dataclass
class Team:
    """The clients of one driver. Those that are not said to be direct use the balancer."""

    workers: list[Client]  # a direct one, and one that is not
    followers: list[Client]  # the same
    rival: Client  # direct
    waiter: Client  # It makes no other call that would let it notice a silent server.
    stranded: Client  # It knows only one server.
    sleeper: Client  # It has a process of its own, which is frozen.

    def behind_balancer(self) -> list[Client]:
        return [self.workers[1], self.followers[1], self.waiter]


@dataclasses.dataclass
class Faults:
    recorder: Recorder
    rng: random.Random
    servers: list[harness.Server]
    peers: Peers
    balancer: Balancer
    witness: Witness
    workload: Workload
    teams: list[Team]
    _overdue: set[Violation] = dataclasses.field(default_factory=set)  # at earlier checkpoints

    def run_round(self) -> None:
        faults = [self._kill_server, self._cut_off_server, self._lose_route, self._freeze]
        self.rng.shuffle(faults)
        for fault in faults:
            fault()
            self._checkpoint()

    def _checkpoint(self, frozen: tuple[Client, ...] = ()) -> None:
        """Waits until nothing is overdue, or else until the deadline."""
        history, names = self.recorder.history, [client.name for client in frozen]
        revision, began = self.witness.catch_up(), self.recorder.now()
        deadline, pause_s = began + harness.DEADLINE_S, 1.0
        while True:
            self.recorder.pause(pause_s)
            pause_s = min(1.25 * pause_s, POLL_S_MAX)
            checkpoint = Checkpoint(revision, began, min(self.recorder.now(), deadline), names)
            overdue = set(Liveness(history, checkpoint).violations()) - self._overdue
            if not overdue or checkpoint.ended == deadline:
                break
        history.checkpoints.append(checkpoint)
        self._overdue |= overdue
        self.recorder.say(f"{len(overdue)} things are overdue" if overdue else
                          f"all clients are beyond revision {revision}")

    def _each[Result](self, step: Callable[[Team], Result]) -> list[Result]:
        """Takes a step with all teams at once."""
        results: dict[int, Result] = {}

        def take(number: int) -> None:
            results[number] = step(self.teams[number])

        for thread in [self.recorder.spawn(take, number) for number in range(len(self.teams))]:
            thread.join()
        assert len(results) == len(self.teams), "a fault cannot be prepared"
        return [results[number] for number in range(len(self.teams))]

    def _choose_victim(self) -> tuple[harness.Server, harness.Server]:
        """Returns the server that gets the fault, and another one."""
        victim, other = self.rng.sample(self.servers, 2)
        self.witness.avoided = victim
        return victim, other

    @contextlib.contextmanager
    def _long_calls_at(self, victim: harness.Server, other: harness.Server) -> Iterator[None]:
        """Moves the long calls behind the balancer to `victim`, and the heartbeats to `other`."""
        self.workload.breaks_connections.clear()
        self.balancer.steer(long_calls=victim, heartbeats=other)
        yield
        for team in self.teams:
            for client in team.behind_balancer():
                client.link.break_now()
        self.recorder.pause(RECONNECT_S)
        self.balancer.balance()

    def _queue(self, client: Client, path: str) -> Call:
        """Returns a call `lock` that has a place in the queue."""
        for _ in range(10):
            call = client.start("lock", path)
            harness.wait_until(lambda call=call: self.witness.has_place(call.id) or call.reason,
                               f"a place for {call}")
            if not client.wait(call, 0).reason:
                return call
        raise AssertionError(f"{call} fails again and again: {call.message}")

    def _use_when_granted(self, client: Client, call: Call) -> None:
        if client.wait(call).succeeded:
            use_and_release(client, call)

    # --- The four faults ------------------------------------------------------------------------

    def _kill_server(self) -> None:
        victim, _ = self._choose_victim()
        self.recorder.say(f"killing server {victim.id}")
        victim.kill()
        self.recorder.pause(FAULT_S / 2)
        victim.start()

    def _cut_off_server(self) -> None:
        victim, other = self._choose_victim()
        with self._long_calls_at(victim, other):
            self._each(lambda team: team.stranded.link.redirect(victim.ports[0]))
            self._each(lambda team: team.stranded.insist("get", layout.TICK))
        self.recorder.say(f"cutting off server {victim.id}")
        self.peers.cut_off(victim)
        harness.wait_until(lambda: victim.http("/readyz")[0] == 503, "the end of its service")
        # The tree moves on, so that what the victim has is old.
        self.recorder.pause(FAULT_S / 2)
        revision = self.witness.catch_up()
        for server in self.servers:
            if server is not victim:
                self.witness.wait_until_applied(server, revision)
        began = self.recorder.now()
        for team in self.teams:
            for read in [("get", layout.TICK), ("leader", layout.ELECTION),
                         ("list", min(layout.LISTS))]:
                self.recorder.spawn(team.stranded.call, *read)
        self.recorder.pause(FAULT_S)
        self.recorder.history.isolations.append(Isolation(revision, began, self.recorder.now()))
        self.peers.heal(victim)
        self.workload.breaks_connections.set()
        victim.wait_ready()

    def _lose_route(self) -> None:
        grants = self._each(lambda team: team.waiter.insist(
            "lock", f"/locks/route-{team.waiter.driver}-{self.recorder.revision}"))
        self.recorder.say("the balancer loses its route")
        self.balancer.lose_route()
        for team, grant in zip(self.teams, grants, strict=True):
            team.waiter.start("release", on=grant.id)
        self.recorder.pause(FAULT_S)
        self.balancer.restore_route()

    def _freeze(self) -> None:
        """Freezes a server that has the long calls, and leaders that observe their elections.

        Both stay frozen until the end of a checkpoint, because nobody may wait for them."""
        victim, other = self._choose_victim()
        suffix = self.recorder.revision
        self.balancer.steer(long_calls=other, heartbeats=other)
        terms = self._each(lambda team: self._lead_and_observe(
            team.sleeper, f"/elections/frozen-{team.sleeper.driver}-{suffix}"))
        with self._long_calls_at(victim, other):
            grants = self._each(lambda team: self._hold_before_waiter(
                team, f"/locks/frozen-{team.waiter.driver}-{suffix}"))
        self.recorder.say(f"freezing server {victim.id}, and a leader of each driver")
        assert victim.process
        victim.process.send_signal(signal.SIGSTOP)
        threads = []
        for team, term, grant in zip(self.teams, terms, grants, strict=True):
            team.sleeper.process.freeze()
            team.rival.start("release", on=grant.id)
            self.recorder.spawn(self._stand_by, team.rival, term)
            if team.rival.driver == "cli":
                threads += [self.recorder.spawn(self._signal_holder, team.rival, name)
                            for name in ("SIGHUP", "SIGKILL")]
        for thread in threads:
            thread.join()
        self._checkpoint(frozen=tuple(team.sleeper for team in self.teams))
        victim.process.send_signal(signal.SIGCONT)
        self.workload.breaks_connections.set()
        for team, term in zip(self.teams, terms, strict=True):
            team.sleeper.process.thaw()
            self.recorder.spawn(self._wake_up, team.sleeper, term)
        victim.wait_ready()

    # --- The parts of the freeze ----------------------------------------------------------------

    def _lead_and_observe(self, sleeper: Client, path: str) -> Call:
        term = sleeper.insist("campaign", path)
        observer = sleeper.start("observe", path)
        harness.wait_until(lambda: observer.events or observer.ended < NEVER, f"{observer} begins")
        return term

    def _hold_before_waiter(self, team: Team, path: str) -> Call:
        grant = team.rival.insist("lock", path)
        self.recorder.spawn(self._use_when_granted, team.waiter, self._queue(team.waiter, path))
        return grant

    def _stand_by(self, rival: Client, term: Call) -> None:
        """Campaigns for a second at a time, so that the frozen leader's election keeps changing."""
        while not (grant := rival.call("campaign", term.path, 1_000)).succeeded:
            self.recorder.pause(0.2)
        use_and_release(rival, grant)

    def _wake_up(self, sleeper: Client, term: Call) -> None:
        # A job of the CLI wakes up before the CLI can end it.
        if sleeper.driver != "cli":
            sleeper.call("held", on=term.id)
        use_and_release(sleeper, term)

    def _signal_holder(self, client: Client, name: str) -> None:
        """Sends a signal to a `pando lock` alone, and sees whether its job works beside the next.

        The job may be ended, or keep the lock."""
        first = client.insist("lock", f"/locks/{name}-{self.recorder.revision}")
        second = self._queue(client, first.path)
        client.call("signal", name, on=first.id)
        client.wait(second, BEYOND_SESSION_TIMEOUT_S)
        client.call("held", on=first.id)
        client.start("release", on=first.id)
        self.recorder.spawn(self._use_when_granted, client, second)
