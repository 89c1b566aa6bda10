"""A new ensemble has the newest version of the state machine from its first write on."""

import contextlib
import subprocess

import harness
from harness import zookeeper_client as zk

LONG_TRANSACTION = "".join(f"create /n{i}\n" for i in range(5_000))


class MachineVersion(harness.TestCase):
    def client(self, server):
        client = self.enterContext(contextlib.closing(zk.Client(server)))
        self.assertTrue(client.connect())
        return client

    def test_the_first_sequential_node_of_a_new_ensemble_is_number_0(self):
        ensemble = self.enterContext(contextlib.closing(harness.Ensemble(self.folder))).start()
        client = self.client(ensemble.followers()[0])
        self.assertEqual(client.create("/n-", flags=zk.SEQUENTIAL), "/n-0000000000")

    def test_the_first_write_after_a_restore_may_be_a_long_transaction(self):
        backup = self.folder / "backup.snapshot"
        self.server().start().pando("snapshot", "save", backup)
        data_dir = self.folder / "restored"
        subprocess.run([harness.PANDO, "snapshot", "restore", backup, "--data-dir", data_dir],
                       check=True, capture_output=True, env=harness.clean_environment())
        restored = self.server(data_dir=data_dir).start()
        restored.pando("txn", "-", input=LONG_TRANSACTION)
        self.assertIn("n4999", self.client(restored).children("/"))

    def test_an_empty_container_lives_as_long_as_the_flag_says(self):
        for flags, outlives in (((), True), (("--container-lifetime=1s",), False)):
            server = self.server(*flags, data_dir=self.folder / str(outlives)).start()
            server.pando("txn", "-", input="create -c /c\ncreate /c/a\nrm /c/a\n"
                                           "create --ttl 1ms /ttl\n")
            client = self.client(server)
            # One sweep deletes both kinds.
            harness.wait_until(lambda c=client: "ttl" not in c.children("/"), "a sweep")
            self.assertEqual("c" in client.children("/"), outlives)


if __name__ == "__main__":
    harness.main()
