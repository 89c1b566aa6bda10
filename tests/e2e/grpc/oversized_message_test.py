"""An oversized gRPC message takes no memory, and ends no call but that of its sender."""

import contextlib
import struct

import harness
from harness import api, http2
from harness.certs import Certs

MIB = 1 << 20
# With this limit on the tree, the gRPC library has 64 MiB for incomplete messages.
SMALL_SERVER = "--max-tree-bytes=16MiB"


class Plaintext(harness.TestCase):
    def start(self):
        self.pandod = self.server(SMALL_SERVER).start()
        return api.Caller(self.pandod.ports[0])

    def setUp(self):
        super().setUp()
        self.caller = self.start()
        self.bystander = self.enterContext(self.open_pipeline())

    def open_pipeline(self):
        rpc = self.caller.start("TreeService/Pipeline", stays_open=True, operations=[{"sync": {}}])
        rpc.read_until("results")
        return rpc

    def assert_goes_on(self, pipeline):
        pipeline.send(operations=[{"sync": {}}])
        self.assertIn("sync", pipeline.read_until("results")[0])

    def test_a_message_beyond_every_limit_is_refused_before_it_has_arrived(self):
        for method in ("TreeService/Set", "TreeService/Pipeline", "TreeService/WatchMany"):
            with api.Rpc(self.caller.port, method, {}, self.caller.tls) as rpc:
                rpc.call.send_raw(struct.pack(">BI", 0, 4_000 * MIB) + bytes(10_000))
                outcome = rpc.finish()
                self.assertEqual(outcome.reason, "TOO_LARGE")
                self.assertIn(str(4_000 * MIB), outcome.message)
        self.assert_goes_on(self.bystander)

    @harness.smoke
    def test_pipelines_survive_oversized_operations_that_arrive_together(self):
        message = http2.message(api.encode("PipelineRequest", {"operations": [
            {"request_id": 7, "set": {"path": "/", "data": bytes(30 * MIB)}}]}))
        with contextlib.ExitStack() as stack:
            senders = [stack.enter_context(self.open_pipeline()) for _ in range(4)]
            if not harness.SANITIZED:
                stack.enter_context(self.pandod.grows_at_most(30 * MIB))
            for part in (message[:-1], message[-1:]):
                for sender in senders:
                    sender.call.send_raw(part)
            for sender in senders:
                (result,) = sender.read_until("results")
                self.assertEqual((result["request_id"], result["error"]["reason"]),
                                 (7, "REASON_TOO_LARGE"))
                self.assert_goes_on(sender)
        self.assert_goes_on(self.bystander)

    def test_a_unary_call_is_refused_and_the_largest_value_arrives_unchanged(self):
        outcome = self.caller.call("TreeService/Set", path="/", data=bytes(6 * MIB))
        self.assertEqual(outcome.reason, "TOO_LARGE")
        value = b"\xff" * MIB
        self.caller.ask("TreeService/Set", path="/", data=value)
        self.assertEqual(self.caller.ask("TreeService/Get", path="/")["data"], value)


class Tls(Plaintext):
    def start(self):
        certs = Certs(self.folder / "certs")
        self.pandod = self.server(SMALL_SERVER, *certs.server_flags())
        self.pandod.https = certs.https()
        self.pandod.start()
        context = certs.https("client")
        context.set_alpn_protocols(["h2"])
        return api.Caller(self.pandod.ports[0], tls=context)


if __name__ == "__main__":
    harness.main()
