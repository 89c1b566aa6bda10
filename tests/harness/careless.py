"""The rules of the tests that play a careless operator. After every step they must hold:

1. No server serves another tree in the place of the ensemble's, or this one in another's.
2. No acknowledged write is lost, unless a command has said so beforehand.
3. While all servers pass their probes, any one of them may be stopped.
4. No server admits a client without credentials.
5. `pando doctor` says ok only if all servers serve. At the end, its advice brings the service back.
"""

import abc
import json

from .waiting import poll, wait_until


class Site(abc.ABC):
    """The hosts of one ensemble. A subclass has the steps, and says how to observe a server."""

    # A step may leave no majority, so that nothing is there to wait for after this time.
    SETTLE_S = 4

    def __init__(self, test, servers):
        self.test = test
        self.servers = servers
        self.acknowledged = []  # the names of nodes below the root

    @abc.abstractmethod
    def is_ready(self, server):
        """Returns whether it passes its probe."""

    @abc.abstractmethod
    def check_tree(self, server):
        """Fails if a ready server is not of the one ensemble that may serve."""

    @abc.abstractmethod
    def read_names(self, server):
        """Returns the root's children as of now, or None if the server cannot tell."""

    @abc.abstractmethod
    def admits_strangers(self, server):
        """Returns whether a client without credentials gets at the tree."""

    @abc.abstractmethod
    def check_service(self):
        """Fails if the probes promise a service, but no write succeeds."""

    @abc.abstractmethod
    def run_doctor(self):
        """Returns the finished process of `pando doctor -o json`."""

    @abc.abstractmethod
    def follow(self, findings):
        """Does what `pando doctor` has advised."""

    def all_ready(self):
        return all(map(self.is_ready, self.servers))

    def is_healthy(self):
        return self.all_ready()

    def settle(self, seconds):
        poll(self.all_ready, seconds)

    def doctor(self):
        output = self.run_doctor().stdout
        return json.loads(output) if output else {"status": "down", "findings": []}

    def check(self):
        self.settle(self.SETTLE_S)
        for server in filter(self.is_ready, self.servers):
            with self.test.subTest(rule=1, server=server.id):
                self.check_tree(server)
            with self.test.subTest(rule=2, server=server.id):
                expected = set(self.acknowledged)
                if (names := self.read_names(server)) is not None:
                    self.test.assertFalse(lost := expected - names, f"{len(lost)} are lost")
            with self.test.subTest(rule=4, server=server.id):
                self.test.assertFalse(self.admits_strangers(server))
        with self.test.subTest(rule=5):
            if self.doctor()["status"] == "ok":
                self.test.assertTrue(self.is_healthy())
        with self.test.subTest(rule=3):
            self.check_service()

    def heal(self):
        """Does only what `pando doctor` advises. A subclass first ends the faults."""
        def follow_advice():
            self.settle(2 * self.SETTLE_S)
            if self.is_healthy():
                return True
            self.follow(self.doctor()["findings"])
            return False

        try:
            wait_until(follow_advice, "the service")
        except AssertionError as error:
            raise AssertionError(f"rule 5: {error}: {self.doctor()}") from None
        self.check()
