"""What the clients do all the time, whichever driver they use and whatever fault there is."""

import random
import threading

import layout
from clients import Client
from history import Call
from recorder import Recorder

BREAK_CHANCE = 0.15  # that the connections break during a worker's call


def use_and_release(client: Client, grant: Call) -> None:
    """Does a holder's work, and then tries it once more without the lock."""
    client.call("guarded", layout.GUARDED, grant.id)
    client.call("release", on=grant.id)
    client.call("guarded", layout.GUARDED, grant.id)


class Workload:
    """Each loop has its own thread and its own random numbers, and ends with the run."""

    def __init__(self, recorder: Recorder, seed: int) -> None:
        # A break would end a call that hangs, so a fault that leaves calls hanging clears this.
        self.breaks_connections = threading.Event()
        self.breaks_connections.set()
        self._recorder = recorder
        self._seed = seed

    def start_worker(self, client: Client) -> None:
        for loop in (self._read_and_write, self._compete):
            self._recorder.spawn(loop, client, self._rng(client, loop.__name__))

    def start_follower(self, client: Client) -> None:
        for path in (layout.OPEN, layout.CONFIG, layout.SECRET):
            self._recorder.spawn(self._watch, client, path)
        self._recorder.spawn(self._observe, client)
        self._recorder.spawn(self._disturb, client, self._rng(client, "disturb"))
        if client.driver != "cli":
            self._recorder.spawn(self._read_cache, client)

    def _rng(self, client: Client, purpose: str) -> random.Random:
        return random.Random(f"{self._seed} {client.name} {purpose}")

    def _read_and_write(self, client: Client, rng: random.Random) -> None:
        chunks: dict[str, int] = {}  # the fewest that a command has needed

        def call(command: str, path: str) -> Call:
            before = client.link.chunks
            if rng.random() < BREAK_CHANCE * (3 if command == "take" else 1):
                if self.breaks_connections.is_set() and command in chunks:
                    client.link.break_within(chunks[command], rng)
            done = client.call(command, path)
            client.link.spare()
            if done.succeeded:
                used = client.link.chunks - before
                chunks[command] = min(chunks.get(command, used), used)
            return done

        while True:
            self._recorder.pause(rng.uniform(0.2, 0.8))
            match rng.choice(["job", "job", "job", "register", "register", "list", "leader"]):
                case "job":
                    job = f"{layout.JOBS}/{rng.getrandbits(64):x}"
                    if call("put", job).succeeded:
                        call("take", job)
                case "register":
                    call("put", layout.REGISTER)
                    call("get", rng.choice([layout.REGISTER, layout.TICK]))
                case "list":
                    call("list", rng.choice(list(layout.LISTS)))
                case "leader":
                    call("leader", layout.ELECTION)

    def _compete(self, client: Client, rng: random.Random) -> None:
        while True:
            self._recorder.pause(rng.uniform(0.5, 2))
            command, path = rng.choice([("lock", layout.LOCK), ("campaign", layout.ELECTION)])
            wait_ms = rng.choice(["", "", rng.randint(100, 2_000)])
            work_s = rng.uniform(0, 0.2)
            if (grant := client.call(command, path, wait_ms)).succeeded:
                self._recorder.pause(work_s)
                # The CLI needs time to end a job whose lock is lost, and a busy machine has none.
                if client.driver != "cli":
                    client.call("held", on=grant.id)
                use_and_release(client, grant)

    def _watch(self, client: Client, path: str) -> None:
        while True:
            client.call("watch", path, self._recorder.revision + 1)
            self._recorder.pause(1)

    def _observe(self, client: Client) -> None:
        while True:
            client.call("observe", layout.ELECTION)
            self._recorder.pause(1)

    def _read_cache(self, client: Client) -> None:
        while not (cache := client.call("cache", layout.CONFIG)).succeeded:
            self._recorder.pause(1)
        while True:
            client.call("snapshot", on=cache.id)
            self._recorder.pause(0.4)

    def _disturb(self, client: Client, rng: random.Random) -> None:
        while True:
            self._recorder.pause(rng.uniform(1, 8))
            if self.breaks_connections.is_set():
                client.link.break_now()
