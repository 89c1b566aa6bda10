"""Tests the view of the ensemble in states that take minutes to reach, with the browser's clock."""

import json

from browser_case import BrowserCase
from playwright.sync_api import expect


class EnsembleView(BrowserCase):
    def watch(self):
        page = self.open("/tree")
        page.clock.install()
        page.get_by_role("link", name="Ensemble").click()
        self.shows("Server 3")
        return page

    def answer(self, body, status=200):
        self.page.route("**/v1/status",
                        lambda route: route.fulfill(status=status, body=json.dumps(body)))

    def wait_for_samples(self):
        for _ in range(3):
            self.page.wait_for_event("request", lambda sent: sent.url.endswith("/v1/status"))

    def test_a_selection_outlasts_the_next_samples(self):
        page = self.watch()
        page.get_by_text("Nothing has changed").select_text()
        self.wait_for_samples()
        self.assertIn("Nothing has changed", page.evaluate("getSelection().toString()"))

    def test_a_long_outage_keeps_the_servers_and_the_events(self):
        page = self.watch()
        self.answer({"reason": "NO_SERVER", "message": "nobody is there"}, 503)
        self.shows("No server answers", ".events")
        page.clock.fast_forward("03:00")
        self.wait_for_samples()
        self.shows("No server answers", ".events")
        expect(page.locator(".stale .member")).to_have_count(3)
        expect(page.locator("figcaption strong")).to_have_text("–")

    def test_servers_are_not_down_because_the_console_is(self):
        page = self.watch()
        page.route("**/v1/status", lambda route: route.abort())
        self.shows("The console does not answer")
        self.assertEqual(page.locator("rect.down").count(), 0)
        self.shows("The status is not known", ".events")

    def test_no_role_is_drawn_for_a_time_without_samples(self):
        widths = self.open("/tree").evaluate("""async () => {
          const { bands } = await import("./charts.js");
          const points = [0, 2000, 90_000].map((at) => [at, "leader"]);
          const drawn = bands([["", points]], { now: 90_000, seconds: 100 });
          return [...drawn.querySelectorAll("rect")].map((one) => one.getAttribute("width"));
        }""")
        self.assertEqual([round(float(width)) for width in widths], [1, 2, 1])

    def test_learners_and_a_server_without_an_ensemble(self):
        self.watch()
        status = self.console.get("/v1/status")
        status["members"][2]["role"] = "LEARNER"
        self.answer(status)
        self.shows("learner", "figcaption:has-text('Roles')")
        self.answer(status | {"leader_id": 0, "members": []})
        self.shows("in no ensemble yet")
        self.shows("Server 3 is no longer a member")
        self.wait_for_samples()
        self.assertNotIn("NaN", self.page.locator("main").inner_html())
