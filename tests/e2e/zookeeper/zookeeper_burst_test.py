"""Tests that a burst of ZooKeeper clients' writes is slowed, and not refused."""

import concurrent.futures
import struct
import threading
import unittest

from harness import zookeeper_client as zk
from harness.own_network import in_own_network, narrow_links
from harness.zookeeper_case import Case


class Bursts(Case):
    def burst(self, server, path, count, size):
        """Each write expects the version of the one before, so none may be lost or overtaken."""
        client = self.client(server)
        client.create(path)

        def send():
            for version in range(count):
                client.ask(zk.SET_DATA, zk.text(path) + zk.text(bytes(size)) +
                           struct.pack(">i", version), xid=version + 100)

        threading.Thread(target=send, daemon=True).start()
        for version in range(count):
            client.answer(version + 100)

    def run_bursts(self, servers, clients, count, size):
        with concurrent.futures.ThreadPoolExecutor(clients) as pool:
            for done in [pool.submit(self.burst, servers[i % len(servers)], f"/b{i}", count, size)
                         for i in range(clients)]:
                done.result()

    def test_pipelined_writes_are_slowed_and_all_succeed(self):
        self.run_bursts(self.ensemble().start().running(), clients=20, count=500, size=10_000)

    @in_own_network
    def test_burst_over_a_network_of_100_megabits_costs_no_election(self):
        ensemble = self.ensemble()
        narrow_links(ensemble, bytes_per_second=100_000_000 // 8)
        servers = ensemble.start().running()
        elections = [server.metrics()["pando_raft_elections_total"] for server in servers]
        self.run_bursts(servers, clients=21, count=200, size=10_000)
        self.assertEqual([server.metrics()["pando_raft_elections_total"] for server in servers],
                         elections)


if __name__ == "__main__":
    unittest.main()
