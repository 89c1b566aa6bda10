"""The contract of Hold behind nginx and HAProxy, which answer pings in their client's place."""

import time

import harness
from harness import api, reverse_proxies

HOLD = "HoldService/Hold"
TIMEOUT_S = 2
# hold.proto tells a client to give up after these gRPC status codes, and to resume after any other.
GIVE_UP = {3, 5, 6, 7, 9, 16}


class BehindProxies(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.ensemble = harness.Ensemble(self.folder)
        self.addCleanup(self.ensemble.close)
        self.ensemble.start()
        endpoints = [server.endpoint for server in self.ensemble.servers.values()]
        self.proxies = {
            "nginx": reverse_proxies.Nginx(self.folder, endpoints),
            "haproxy": reverse_proxies.HaProxy(self.folder, pipelines=endpoints, watches=endpoints,
                                               others=endpoints)}
        for proxy in self.proxies.values():
            self.addCleanup(proxy.close)

    def hold(self, port, path, **fields):
        """Repeats the call until it is answered. Returns the call and its first response."""
        def answer():
            call = self.enterContext(api.Caller(port).start(HOLD, path=path, **fields))
            call.call.open_window()
            first = call.read()
            self.assertTrue(first or call.finish().code not in GIVE_UP)
            return first and (call, first)
        return harness.wait_until(answer, "a response")

    def test_a_frozen_client_loses_its_hold_and_its_place(self):
        began = time.monotonic()
        for name, proxy in self.proxies.items():
            # The test keeps these connections open, but never uses them again.
            for _ in ("holder", "waiter"):
                self.hold(proxy.port, f"/{name}", timeout_ms=TIMEOUT_S * 1000)
        for name in self.proxies:
            api.Caller(self.ensemble.leader().ports[0]).with_session().ask(
                "LockService/Lock", name=f"/{name}", wait_timeout_ms=50_000)
            self.assertGreater(time.monotonic() - began, TIMEOUT_S)

    def test_a_refusal_reaches_the_client(self):
        for name, proxy in self.proxies.items():
            self.hold(proxy.port, f"/{name}")
            with api.Caller(proxy.port).start(HOLD, path="no-slash") as call:
                self.assertEqual(call.finish().reason, "INVALID_PATH")

    def test_a_holder_resumes_after_its_server_is_killed(self):
        for name, proxy in self.proxies.items():
            call, held = self.hold(proxy.port, f"/{name}", timeout_ms=30_000)
            server = self.ensemble.servers[held["header"]["server_id"]]
            server.kill()
            self.assertNotIn(call.finish().code, {0, *GIVE_UP})
            _, again = self.hold(proxy.port, f"/{name}", resume_token=held["resume_token"])
            self.assertEqual(again["fencing_token"], held["fencing_token"])
            server.start()


if __name__ == "__main__":
    harness.main()
