"""What a gRPC client with its library's default settings can rely on."""

import base64

import harness
from harness import http2
from harness.protobuf import field

STOCK_CLIENT_BYTES_MAX = 4 << 20
CREATE, GET, THEN, TRANSACT = 1, 6, 3, 9  # field numbers


@harness.smoke
class StockClient(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.pandod = self.server().start()

    def call(self, method, request, **options):
        """Returns the response and the headers."""
        with http2.Call(self.pandod.ports[0], f"/pando.v1.TreeService/{method}",
                        **options) as call:
            call.open_window()
            call.send(request)
            call.half_close()
            return call.read_to_end()[5:], call.header_blocks

    def test_write_with_too_large_a_response_is_not_applied(self):
        def transaction(creates):
            paths = [f"/{creates}-{i}".ljust(4000, "x").encode() for i in range(creates)]
            operations = [field(field(path, 2), CREATE) for path in paths]
            operations += [field(field(b"/large", 2), GET)] * 2
            return b"".join(field(operation, THEN) for operation in operations)

        self.pandod.pando("create", "/large", "-", input="x" * (1 << 20))
        before = self.pandod.pando("ls", "/").stdout
        too_large = transaction(530)
        _, headers = self.call("Transact", too_large)
        self.assertIn(b"the response to the transaction could have", headers)
        response, _ = self.call("Pipeline", field(field(too_large, TRANSACT), 2))
        self.assertIn(b"the response to the transaction could have", response)
        self.assertEqual(self.pandod.pando("ls", "/").stdout, before)

        response, _ = self.call("Transact", transaction(507))
        self.assertGreater(len(response), STOCK_CLIENT_BYTES_MAX * 0.98)
        self.assertLessEqual(len(response), STOCK_CLIENT_BYTES_MAX)

    def test_credential_need_not_be_ascii(self):
        credential = base64.b64encode("digest:zoë:paßwort".encode()).decode()
        response, _ = self.call("WhoAmI", b"", metadata={"pando-auth-bin": credential})
        self.assertIn("zoë:".encode(), response)

    def test_connection_that_pings_too_often_is_told_so(self):
        with http2.Call(self.pandod.ports[0], "/pando.v1.TreeService/Pipeline") as call:
            call.socket.sendall(http2.frame(http2.PING, 0, 0, bytes(8)) * 4)
            while (frame := call.read_frame())[0] != http2.GOAWAY:
                pass
            self.assertIn(b"too_many_pings", frame[3])


if __name__ == "__main__":
    harness.main()
