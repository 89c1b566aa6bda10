"""Tests that a server closes the connection of a client that stops answering its pings."""

import harness
from harness import http2

PIPELINE = "/pando.v1.TreeService/Pipeline"
CONNECTIONS = 'pando_connections{port="client"}'


def await_frame(call: http2.Call, kind: int) -> None:
    """Reads and acknowledges the server's frames up to one of this kind."""
    while frame := call.read_frame():
        if frame[0] == kind and not frame[1] & http2.ACK:
            return
    raise AssertionError("the server has closed the connection of a client that answers")


class FrozenClient(harness.TestCase):
    def test_connection_ends_before_the_second_ping_is_due(self) -> None:
        """The server pings after 30 s of silence, and waits 10 s for the answer, where gRPC would
        wait 60 s by default. The pings to a second client are the clock, so that the test does not
        depend on the machine's speed. Neither client sends data, which would cause other pings."""
        server = self.server().start()
        with http2.Call(server.ports[0], PIPELINE) as frozen:
            await_frame(frozen, http2.SETTINGS)
            with http2.Call(server.ports[0], PIPELINE) as awake:
                await_frame(awake, http2.SETTINGS)
                harness.wait_until(lambda: server.metrics()[CONNECTIONS] == 2, "both connections")
                await_frame(awake, http2.PING)
                await_frame(awake, http2.PING)
                self.assertEqual(server.metrics()[CONNECTIONS], 1)


if __name__ == "__main__":
    harness.main()
