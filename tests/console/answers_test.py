"""Tests that the page shows what is true at present, and does only what its user has confirmed."""

import contextlib
import gzip
import random
import re
import threading
import time

from browser_case import NODES, BrowserCase
from kazoo.exceptions import CancelledError
from kazoo.recipe.lock import Lock, Semaphore
from playwright.sync_api import expect

import harness
from harness.console import Console

OPEN = ["world:anyone:cdrwa"]
CLOSED = ["world:anyone:rwa"]


class Search(BrowserCase):
    def test_the_same_search_is_made_again(self) -> None:
        page = self.open("/search?name=later")
        self.shows("0 matches")
        self.put("/later-1")
        self.click("Search")
        self.shows("1 match ")
        for name, found in (("/later-2", "2 matches"), ("/later-3", "3 matches")):
            self.put(name)
            page.get_by_role("searchbox").press_sequentially("later\n")
            self.shows(found)

    def test_it_finds_what_the_tree_shows(self) -> None:
        self.put("/shown/packed", gzip.compress(b'{"state":"ONLINE"}'))
        self.put("/shown/%C3%84rger", "ΟΔΟΣ")
        page = self.open("/search")
        for query, path in (("data=online", "packed"), ("name=ärger", "Ärger"),
                            ('data="state": "ONLINE"', "packed"), ("data=οδος", "Ärger")):
            with self.subTest(query):
                page.evaluate("(place) => { location.hash = place; }", "/search/shown?" + query)
                expect(page.locator("tbody a")).to_have_text(["/shown/" + path])


class Changes(BrowserCase):
    def set_acl(self, path: str, acl: list[str]) -> None:
        self.console.ok("PUT", f"{NODES}{path}?acl", {"acl": acl})

    def state(self, path: str) -> tuple[bytes, list[str]]:
        return self.console.get(NODES + path), self.console.get(f"{NODES}{path}?acl")["acl"]

    def restore_first_version(self) -> None:
        first = self.page.locator(".change", has=self.page.get_by_text("created", exact=True))
        first.locator("summary").click()
        first.get_by_role("button", name="Restore this version").click()
        expect(self.page.get_by_role("button", name="Restore", exact=True)).to_be_visible()

    def confirm(self, verb: str) -> None:
        self.click(verb, "dialog")
        expect(self.page.locator("dialog")).to_have_count(0)

    def test_a_restored_version_keeps_the_present_acl(self) -> None:
        for data in ("old", "new"):
            self.put("/closed", data)
        self.set_acl("/closed", CLOSED)
        self.open("/tree/closed?tab=history")
        self.restore_first_version()
        self.confirm("Restore")
        self.assertEqual(self.state("/closed"), (b"old", CLOSED))

    def test_a_version_of_a_deleted_node_comes_back_with_its_acl(self) -> None:
        self.console.ok("PUT", f"{NODES}/gone?grant={CLOSED[0]}", "old")
        self.console.ok("DELETE", NODES + "/gone")
        self.open("/tree/gone?tab=history")
        self.restore_first_version()
        self.confirm("Restore")
        self.assertEqual(self.state("/gone"), (b"old", CLOSED))

    def test_old_data_does_not_get_more_readers_unasked(self) -> None:
        self.console.ok("PUT", f"{NODES}/opened?grant={CLOSED[0]}", "old")
        self.put("/opened", "new")
        self.set_acl("/opened", [*CLOSED, "ip:192.0.2.1:cdrwa"])
        page = self.open("/tree/opened?tab=history")
        self.restore_first_version()
        expect(page.get_by_label("Give the access")).not_to_be_checked()

    def test_a_wider_acl_is_restored_only_if_the_user_says_so(self) -> None:
        self.put("/narrowed", "data")
        self.set_acl("/narrowed", CLOSED)
        page = self.open("/tree/narrowed?tab=history")
        self.click("Restore the version before")
        self.shows("will allow more", "dialog")
        self.click("Restore", "dialog")
        expect(page.get_by_label("Give the access")).to_be_focused()
        self.assertEqual(self.state("/narrowed"), (b"data", CLOSED))
        page.get_by_label("Give the access").check()
        self.confirm("Restore")
        self.assertEqual(self.state("/narrowed"), (b"data", OPEN))

    def test_nodes_that_are_created_during_the_question_lead_to_a_new_one(self) -> None:
        self.put("/growing/a")
        page = self.open("/tree/growing")
        self.click("Delete")
        for asked, created in (("1 child", ["b", "c"]), ("3 children", ["a/below"])):
            page.get_by_label(f"Also delete its {asked}").check()
            for name in created:
                self.put("/growing/" + name)
            self.click("Delete", "dialog")
            expect(page.get_by_label("Also delete its 3 children")).not_to_be_checked()
            self.shows("Nothing was deleted", "dialog")
            self.assertEqual(len(self.console.get(NODES + "/growing?children")["entries"]), 3)
        page.get_by_label("Also delete").check()
        self.put("/growing/a", "A change of data is no new node.")
        self.confirm("Delete")
        self.assertEqual(self.console.call("GET", NODES + "/growing").status, 404)

    def test_a_change_of_an_acl_shows_both_acls(self) -> None:
        self.put("/guarded")
        for address in ("192.0.2.1", "192.0.2.2", "192.0.2.3"):
            self.set_acl("/guarded", [*CLOSED, f"ip:{address}:r"])
        page = self.open("/tree/guarded?tab=history")
        page.locator("summary").nth(1).click()
        expect(page.get_by_label("ACL before")).to_contain_text(["192.0.2.2", "192.0.2.1"])
        expect(page.get_by_label("ACL after")).to_contain_text(["192.0.2.3", "192.0.2.2"])


class Following(BrowserCase):
    def test_a_later_page_of_children_follows_changes(self) -> None:
        self.console.ok("POST", "/v1/transactions",
                        "\n".join(f"create /paged/{i:03} -p" for i in range(102)))
        children = self.open("/tree/paged").locator(".children")
        children.get_by_role("button", name="Next page").click()
        expect(children.get_by_role("link")).to_have_text(["100", "101"])
        self.console.ok("POST", "/v1/transactions", "rm /paged/000\ncreate /paged/102")
        expect(children.get_by_role("link")).to_have_text(["101", "102"])

    def test_a_slow_reader_gets_pages_after_the_change_log_has_moved_on(self) -> None:
        server = self.server("--changes-bytes=16MiB").start()
        console = Console(server.environment())
        self.addCleanup(console.close)
        console.ok("POST", "/v1/transactions",
                   "\n".join(f"create /slow/{i:03} -p" for i in range(101)))
        for i in range(60):
            console.ok("PUT", NODES + "/slow", str(i))
        children = self.open("/tree/slow", console).locator(".children")
        expect(children.get_by_role("link")).to_have_count(100)
        self.open("/tree/slow?tab=history", console)
        self.shows("The newest 50 changes")
        for i in range(40):
            console.ok("PUT", f"{NODES}/flood/{i}?parents", random.randbytes(1_000_000))
        harness.wait_until(lambda: not console.get(NODES + "/slow?history")["entries"],
                           "the loss of the changes")
        children.get_by_role("button", name="Next page").click()
        expect(children.get_by_role("link")).to_have_text(["100"])
        self.click("Older changes")
        self.shows("changes since revision")

    def test_the_tree_says_that_its_watch_is_refused(self) -> None:
        server = self.server().start()
        console = Console(server.environment())
        self.addCleanup(console.close)
        self.open("/tree", console)
        self.shows("Live", "footer")
        server.pando("acl", "set", "/", "world:anyone:a")
        self.shows("Not live", "footer")


class Load(BrowserCase):
    def test_a_node_that_is_busy_after_a_burst_is_first(self) -> None:
        self.put("/burst")
        client = self.zookeeper()
        for request in [client.create_async(f"/burst/{i}") for i in range(10_000)]:
            request.get()
        for _ in range(40):
            client.set("/burst/7", b"")
        page = self.open("/load")
        rows = page.locator("table", has_text="Paths with most requests").locator("tbody tr")
        expect(rows.first.locator("td")).to_have_text(["/burst/7", re.compile("^4[01]$"), "0 B"])
        other_path = page.locator("td:first-child", has_text=re.compile(r"/burst/\d\d"))
        others = rows.filter(has=other_path).locator("td:nth-child(2)")
        self.assertEqual(set(others.all_text_contents()), {"1"})


class Locks(BrowserCase):
    def wait_in_thread(self, lock: Lock | Semaphore) -> None:
        def acquire() -> None:
            with contextlib.suppress(CancelledError):
                lock.acquire()

        thread = threading.Thread(target=acquire, daemon=True)
        thread.start()
        self.addCleanup(thread.join, harness.DEADLINE_S)
        self.addCleanup(lock.cancel)

    def rows(self, path: str) -> list[list[str]]:
        """Returns the cells of the queue at `path`, which must be the only one."""
        expect(self.page.locator(".queue h2")).to_have_text([path])
        return [row.locator("td").all_text_contents()
                for row in self.page.locator(".queue tbody tr").all()]

    def time_of_last_deletion(self, path: str) -> str:
        changes = self.console.get(f"{NODES}{path}?history&recursive")["entries"]
        deleted = [one["time_ms"] for one in changes if one["event"]["kind"] == "DELETED"]
        return time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(deleted[-1] // 1000))

    def test_a_waiter_that_takes_over_holds_since_then(self) -> None:
        page = self.open("/locks/job", timezone_id="UTC")
        self.put("/job")
        clients = []
        for count in (1, 2):
            clients.append(self.client("lock", "/job", "--", "cat"))
            expect(page.locator(".queue tbody tr")).to_have_count(count)
        time.sleep(1)  # The page shows whole seconds.
        clients[0].stdin.close()
        expect(page.locator(".queue tbody tr")).to_have_count(1)
        (row,) = self.rows("/job")
        self.assertEqual((row[0], row[-2]), ("holds", self.time_of_last_deletion("/job")))

    def test_two_hold_a_semaphore_of_kazoo_and_the_third_waits(self) -> None:
        semaphores = [self.zookeeper().Semaphore("/kazoo/pool", name, max_leases=2)
                      for name in ("a", "b", "c")]
        for semaphore in semaphores[:2]:
            semaphore.acquire()
        self.wait_in_thread(semaphores[2])
        page = self.open("/locks/kazoo")
        expect(page.locator(".queue tbody tr")).to_have_count(3)
        self.assertEqual([row[0] for row in self.rows("/kazoo/pool")], ["holds", "holds", "waits"])

    def test_readers_of_kazoo_hold_together_once_the_writer_has_left(self) -> None:
        writer = self.zookeeper().WriteLock("/rw")
        writer.acquire()
        for _ in range(2):
            self.wait_in_thread(self.zookeeper().ReadLock("/rw"))
        badges = self.open("/locks/rw", timezone_id="UTC").locator(".queue .badge")
        expect(badges).to_have_text(["holds", "waits", "waits"])
        time.sleep(1)  # The page shows whole seconds.
        writer.release()
        expect(badges).to_have_text(["holds", "holds"])
        self.assertEqual([row[-2] for row in self.rows("/rw")],
                         [self.time_of_last_deletion("/rw")] * 2)

    def test_a_lease_of_curator_does_not_count_while_its_client_has_the_inner_lock(self) -> None:
        holder, waiter = self.zookeeper(), self.zookeeper()
        for client, name in ((holder, "leases/_c_a-lease-"), (waiter, "locks/_c_b-lock-"),
                             (waiter, "leases/_c_b-lease-")):
            client.create("/curator/" + name, ephemeral=True, sequence=True, makepath=True)
        expect(self.open("/locks/curator").locator(".queue .badge")).to_have_text(
            ["holds", "waits"])


class Start(BrowserCase):
    def test_a_page_that_is_loaded_during_an_outage_finds_out_who_its_user_is(self) -> None:
        server = self.server().start()
        console = Console(server.environment(), "--timeout", "2s")
        self.addCleanup(console.close)
        self.assertTrue(console.get("/v1/whoami")["administrator"])
        server.kill()
        self.open("/namespaces", console)
        self.shows("No server answers")
        server.start()
        self.shows("There is none that you may see")
        expect(self.page.locator("main")).not_to_contain_text("You see only those")
