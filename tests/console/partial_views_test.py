"""Tests what the page shows in a large tree, during an outage, and to a caller with few rights."""

from browser_case import NODES, BrowserCase
from playwright.sync_api import expect

import harness
from harness.console import Console, basic


class Rights(BrowserCase):
    def sign_in(self, place, password):
        page = self.open(place)
        self.click("Sign in")
        page.get_by_label("User").fill("ann")
        page.get_by_label("Password").fill(password)
        with page.expect_event("load"):
            self.click("Sign in", "dialog")
        return page

    def test_a_password_counts_once_it_has_opened_something(self):
        self.console.ok("PUT", NODES + "/own?grant=auth::r", "", basic("ann", "right"))
        page = self.sign_in("/tree/own", "wrong")
        self.shows("Not allowed")
        expect(page.locator("#account")).to_have_text("ann (unverified)")
        self.screenshot("unverified")
        expect(self.sign_in("/tree/own", "right").locator("#account")).to_have_text("ann")

    def test_a_namespace_is_marked_and_limits_what_is_offered(self):
        self.put("/team/key", "secret")
        digest = self.console.get("/v1/whoami", basic("ann", "member"))["identities"][-1]["id"]
        self.ensemble.pando("namespace", "create", "/team")
        self.ensemble.pando("namespace", "grant", "/team", "digest:" + digest, "read")
        page = self.sign_in("/tree/team/key?tab=acl", "member")
        self.shows("Any member of the namespace", "table")
        expect(self.row("team")).to_contain_text("namespace")
        expect(page.locator("#account")).to_have_text("ann")
        for name in ("Edit", "Delete", "New child"):
            expect(page.get_by_role("button", name=name)).to_have_count(0)
        self.screenshot("namespace")
        self.open("/locks")
        self.shows("that you may not read")
        self.shows("No lock was found in the part")


class Large(BrowserCase):
    def test_locks_are_found_and_the_subtree_is_deleted(self):
        self.console.ok("POST", "/v1/transactions",
                        "\n".join(f"create /wide/n{i} -p" for i in range(12_000)))
        self.open("/locks")
        self.shows("Nobody holds a lock here, as of")
        self.client("lock", "/job", "--", "cat")
        self.shows("holds", ".queue")
        self.open("/tree/wide")
        self.click("Delete")
        self.page.get_by_label("Also delete").check()
        self.click("Delete", "dialog")
        expect(self.page.locator("dialog")).to_have_count(0)
        self.assertEqual(self.console.call("GET", NODES + "/wide").status, 404)


class Outage(BrowserCase):
    def test_the_page_warns_and_an_event_source_resumes(self):
        console = Console(self.ensemble.environment(), "--timeout", "2s")
        self.addCleanup(console.close)
        self.put("/n", "before")
        page = self.open("/tree/n", console)
        page.evaluate("""() => {
          window.seen = [];
          const source = new EventSource("v1/nodes/n?watch&start_revision=1");
          source.addEventListener("change", ({ data }) => seen.push(JSON.parse(data).data));
          source.addEventListener("end", () => seen.push("end"));
        }""")

        def wait_for(text, times=1):
            harness.wait_until(lambda: page.evaluate("seen").count(text) >= times, text)

        wait_for("before")
        lost = self.ensemble.followers()
        for server in lost:
            server.kill()
        expect(page.locator("#stale")).to_be_visible()
        self.shows("NO_LEADER", ".pane")
        expect(page.locator("pre")).to_be_hidden()
        self.screenshot("stale")
        ensemble = page.context.new_page()
        ensemble.goto(console.url + "#/ensemble")
        expect(ensemble.locator(".member")).to_have_count(3)
        expect(ensemble.locator("#health")).to_have_text("No leader")
        ensemble.close()
        wait_for("end", 3)
        for server in lost:
            server.start()
        self.ensemble.leader()
        self.put("/n", "after")
        wait_for("after")
        self.assertEqual([one for one in page.evaluate("seen") if one != "end"],
                         ["before", "after"])
        expect(page.locator("#stale")).to_be_hidden()
