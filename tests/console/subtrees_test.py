"""Tests undo, move, export and import in the page."""

import time

from browser_case import NODES, BrowserCase
from playwright.sync_api import expect


class Subtrees(BrowserCase):
    def confirm(self, verb):
        self.click(verb, "dialog")
        expect(self.page.locator("dialog")).to_have_count(0)

    def test_the_history_begins_with_the_newest_change(self):
        for i in range(120):
            self.put("/busy", str(i))
        page = self.open("/tree/busy?tab=history")
        self.shows("The newest 50 changes")
        self.put("/busy", "new")
        self.shows("The newest 51 changes")
        for total in ("The newest 101 changes", "121 changes"):
            self.click("Older changes")
            self.shows(total)
        expect(page.locator("summary strong")).to_have_text(
            [f"version {i}" for i in range(120, -1, -1)])

    def test_a_version_is_restored_unless_the_node_changes_meanwhile(self):
        self.put("/config", "good")
        self.put("/config", "<b>bad")
        self.put("/config/child")
        self.open("/tree/config?tab=history")
        self.click("Restore the version before")
        self.shows("0 to create, 1 to update, 0 to delete", "dialog")
        self.shows("<b>bad", ".steps")
        self.screenshot("undo")
        self.put("/config", "other")
        self.click("Restore", "dialog")
        self.shows("has changed meanwhile", "dialog")
        self.click("Preview")
        self.confirm("Restore")
        self.shows("version 3", ".change:first-child")
        self.assertEqual(self.console.get(NODES + "/config"), b"good")

    def test_a_time_means_what_the_page_shows(self):
        self.put("/timed", "good")
        time.sleep(0.002)  # the page shows milliseconds
        self.put("/timed", "bad")
        page = self.open("/tree/timed?tab=history", timezone_id="Asia/Tokyo")
        shown = page.locator("summary strong + span").first.text_content()
        self.click("Restore to a time")
        page.get_by_label("Back to").fill(shown)
        self.click("Preview")
        self.confirm("Restore")
        self.assertEqual(self.console.get(NODES + "/timed"), b"good")

    def test_a_subtree_that_was_deleted_in_steps_comes_back_whole(self):
        self.put("/shop/gone/a/b", "deep")
        for path in ("/a/b", "/a", ""):
            self.put("/shop/gone", "still in use")
            self.console.ok("DELETE", f"{NODES}/shop/gone{path}")
        page = self.open("/tree/shop?tab=history")
        page.get_by_label("Include the nodes below").check()
        self.shows("/shop/gone/a/b")
        self.screenshot("history-below")
        self.click("Undo the deletion")
        self.confirm("Restore")
        self.assertEqual(self.console.get(NODES + "/shop/gone/a/b"), b"deep")

    def test_a_large_restore_says_that_it_is_not_atomic(self):
        self.console.ok("POST", "/v1/transactions",
                        "\n".join(f"create /wide/n{i} -p" for i in range(10_000)))
        for i in range(5):
            self.put(f"/wide/n{i}", "x" * 1_000_000)
        self.ensemble.pando("rm", "-r", "/wide")
        self.open("/tree/wide")
        self.click("Restore it")
        for text in ("10,001 to create", "and 9,801 more", "not atomic"):
            self.shows(text, "dialog")
        self.screenshot("restore")
        self.confirm("Restore")
        self.shows("10,000 children")

    def test_a_later_write_hides_the_command_that_takes_a_move_back(self):
        self.put("/before")
        page = self.open("/tree/before")
        self.click("Move")
        page.get_by_label("New path").fill("/after")
        self.click("Preview")
        self.confirm("Move")
        expect(page.locator("h1")).to_have_text("/after")
        self.shows("pando mv /after /before", "#take-back")
        self.click("Delete")
        self.confirm("Delete")
        expect(page.locator("#take-back")).to_be_hidden()

    def test_a_subtree_is_moved_exported_and_imported(self):
        self.put("/old/a", b"\0\xff")
        page = self.open("/tree/old")
        self.click("Move")
        for target in ("/mistyped", "/new/"):
            page.get_by_label("New path").fill(target)
            self.click("Preview")
            self.shows(target, ".steps")
        self.confirm("Move")
        expect(page.locator("h1")).to_have_text("/new")
        expect(self.row("old")).to_have_count(0)
        self.shows("pando mv /new /old --endpoints", "#take-back")
        self.screenshot("take-back")
        self.click("Export")
        with page.expect_download() as saved:
            self.confirm("Export")
        self.assertEqual(saved.value.suggested_filename, "new.jsonl")
        self.put("/copy/extra")
        page = self.open("/tree/copy")
        self.click("Import")
        page.get_by_label("File", exact=True).set_input_files(saved.value.path())
        page.get_by_label("Delete the nodes").check()
        self.click("Preview")
        self.shows("1 to delete", "dialog")
        self.screenshot("import")
        self.confirm("Import")
        self.assertEqual(self.console.get(NODES + "/copy?children&with_data")["entries"],
                         [{"name": "a", "data_base64": "AP8="}])
