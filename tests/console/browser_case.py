"""A test case with three servers, their console, and a page in headless Chromium.

CONSOLE_SCREENSHOTS=FOLDER   saves pictures of the views; history.png is docs/console.png
CONSOLE_FROM_SOURCE=1        takes the page's files from the checkout, so that no build is needed
"""

import os
import re
import shutil
import subprocess
import tempfile

from kazoo.client import KazooClient
from playwright.sync_api import expect, sync_playwright

import harness
from harness.console import Console

SOURCE = harness.ROOT / "clients/cli/console/page"
NODES = "/v1/nodes"
expect.set_options(timeout=30_000)


def from_source(route):
    name = route.request.url.split("/")[3] or "index.html"
    policy = route.fetch().headers["content-security-policy"] if name == "index.html" else ""
    route.fulfill(path=SOURCE / name, headers={"Content-Security-Policy": policy})


class BrowserCase(harness.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.ensemble = harness.Ensemble(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.addClassCleanup(cls.ensemble.close)
        leader = cls.ensemble.start().leader()
        cls.console = Console(cls.ensemble.environment(first=leader))
        cls.addClassCleanup(cls.console.close)
        playwright = cls.enterClassContext(sync_playwright())
        cls.browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
        cls.addClassCleanup(cls.browser.close)

    def open(self, place, console=None, **options):
        """Any exception, dialog, breach of the policy or request to another host fails the test."""
        url = (console or self.console).url
        context = self.browser.new_context(viewport={"width": 1200, "height": 700}, **options)
        if os.environ.get("CONSOLE_FROM_SOURCE"):
            context.route(re.compile(re.escape(url) + "[^/]*$"), from_source)
        self.page = page = context.new_page()
        surprises = []
        page.on("pageerror", surprises.append)
        page.on("dialog", lambda dialog: (surprises.append(dialog.message), dialog.accept()))
        page.on("console", lambda line: "Policy" in line.text and surprises.append(line.text))
        page.on("request", lambda sent: url in sent.url or surprises.append(sent.url))
        self.addCleanup(lambda: self.assertEqual(surprises, []))
        self.addCleanup(context.close)
        page.goto(f"{url}#{place}")
        return page

    def put(self, path, data=""):
        self.console.ok("PUT", f"{NODES}{path}?parents",
                        data.encode() if isinstance(data, str) else data)

    def client(self, *words):
        """Starts a command of the CLI that runs until the end of the test."""
        return self.popen([harness.PANDO, *words], stdin=subprocess.PIPE, stderr=subprocess.DEVNULL,
                          env=self.ensemble.environment())

    def zookeeper(self) -> KazooClient:
        """Returns a client of the ZooKeeper port whose session lasts until the end of the test."""
        client = KazooClient(f"127.0.0.1:{self.ensemble.leader().ports[3]}", timeout=40)
        client.start(harness.DEADLINE_S)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        return client

    def row(self, name):
        return self.page.get_by_role("treeitem", name=name, exact=True)

    def click(self, name, within="body"):
        self.page.locator(within).get_by_role("button", name=name, exact=True).click()

    def shows(self, text, within="main"):
        expect(self.page.locator(within)).to_contain_text(text)

    def screenshot(self, name):
        if folder := os.environ.get("CONSOLE_SCREENSHOTS"):
            self.page.screenshot(path=f"{folder}/{name}.png")
