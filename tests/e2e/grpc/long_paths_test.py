"""The end of a session whose nodes have long paths, on a real server and its store."""

import harness
from harness import zookeeper_client as zookeeper


class LongPaths(harness.TestCase):
    def test_the_store_has_the_end_of_a_session_that_ran_on_the_worker(self):
        server = self.server().start()
        client = zookeeper.Client(server)
        self.addCleanup(client.close)
        client.connect()
        parents = [client.create(f"/{'p' * 4000}{i}") for i in range(3)]
        for xid in [client.ask_create(f"{parents[i % 3]}/{i}", flags=zookeeper.EPHEMERAL)
                    for i in range(600)]:
            client.answer(xid)
        client.call(zookeeper.CLOSE)

        # A start checks the stored records against the digest of the state machine.
        self.assertEqual(server.stop(), 0)
        server.start()
        self.assertNotIn("damaged", server.log())
        reader = zookeeper.Client(server)
        self.addCleanup(reader.close)
        reader.connect()
        self.assertEqual([reader.children(parent) for parent in parents], [[], [], []])


if __name__ == "__main__":
    harness.main()
