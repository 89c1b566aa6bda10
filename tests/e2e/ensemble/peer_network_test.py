"""Tests an ensemble whose servers are connected by a narrow link, or through a firewall."""

import concurrent.futures
import signal
import threading

import harness
from harness import partitions
from harness import zookeeper_client as zk
from harness.own_network import in_own_network, narrow_links
from harness.zookeeper_case import Case

MIB = 1 << 20


def terms(servers):
    return [server.metrics()["pando_raft_term"] for server in servers]


@harness.timed
class NarrowLink(Case):
    @in_own_network
    def test_largest_writes_cost_neither_the_term_nor_a_session(self):
        ensemble = self.ensemble("--zookeeper-min-session-timeout=1s")
        narrow_links(ensemble, bytes_per_second=2 * MIB)
        servers = ensemble.start().running()
        leader, follower = ensemble.leader(), ensemble.followers()[0]
        before = terms(servers)

        # The session's renewals share a channel with writes that take longer than its timeout.
        client = self.client(follower, timeout_ms=1_500 if harness.BOUNDS_APPLY else 60_000)
        client.create("/alive", flags=zk.EPHEMERAL)
        done = threading.Event()

        def ping():
            while not done.wait(0.1):
                client.call(zk.PING, xid=-2)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            pings = pool.submit(ping)
            try:
                for name, server in (("leader", leader), ("follower", follower)):
                    self.write(server, f"/{name}-value", [MIB])
                    self.write(server, f"/{name}-transaction", [MIB, MIB, MIB, MIB - 1_000])
            finally:
                done.set()
            self.assertIsNone(pings.exception(), f"\n{follower.log()}\n{leader.log()}")
        self.assertEqual(client.get("/alive")[2], client.opened[1])
        if harness.BOUNDS_APPLY:
            self.assertEqual(terms(servers), before)

    @staticmethod
    def write(server, prefix, sizes):
        lines = "".join(f"create {prefix}-{i} {'x' * size}\n" for i, size in enumerate(sizes))
        server.pando("txn", "-", input=lines)


class Firewall(Case):
    @harness.timed
    @harness.smoke
    def test_forgotten_connections_are_replaced(self):
        """A connection that loses all bytes is otherwise noticed after 10 s or more."""
        ensemble = self.ensemble()
        network = partitions.Network(ensemble)
        self.addCleanup(network.close)
        servers = ensemble.start().running()
        network.forget_connections()
        with harness.takes_at_most(8):
            harness.wait_until(lambda: all(server.log().count("replacing the connection") >= 2
                                           for server in servers), "all connections replaced")
        for server in servers:
            server.pando("create", f"/n{server.id}")

    def test_a_server_that_was_suspended_does_not_blame_its_peers(self):
        ensemble = self.ensemble().start()
        leader, suspended = ensemble.leader(), ensemble.followers()[0]
        replaced = "replacing the connection"
        suspended.process.send_signal(signal.SIGSTOP)
        try:
            harness.wait_until(lambda: replaced in leader.log(), "the leader gives it up")
        finally:
            suspended.process.send_signal(signal.SIGCONT)
        suspended.pando("create", "/resumed")
        self.assertNotIn(replaced, suspended.log())


if __name__ == "__main__":
    harness.main()
