"""Tests the mash-up's page in headless Chromium, while its providers and servers fail.

With MASHUP_SCREENSHOT=FILE, also saves a picture of the page.
"""

import functools
import http.server
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import threading

from playwright.sync_api import expect, sync_playwright

import harness

HOSTILE = '<img src=x onerror="document.title=1"><script>document.title=1</script>'
expect.set_options(timeout=30_000)


class QuietFiles(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class Page(harness.TestCase):
    def setUp(self):
        super().setUp()
        port = harness.free_base_port(34)
        self.run_py = self.popen(
            [sys.executable, "-B", harness.ROOT / "examples/mashup/run.py", "--port", port],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.addCleanup(self.run_py.wait, 30)
        self.addCleanup(self.run_py.terminate)
        self.lines = harness.Lines(self.run_py.stdout)
        said = self.read_until("Ctrl-C")
        self.pids = {name: int(pid) for name, pid in re.findall(r"(\S+) +pid (\d+)", said)}
        self.urls = dict(re.findall(r"(\S+) +pid \d+ +(\S+)", said))
        self.endpoints = re.search(r"PANDO_ENDPOINTS=(\S+)", said)[1]
        playwright = self.enterContext(sync_playwright())
        self.browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
        self.addCleanup(self.browser.close)
        self.surprises = []
        self.page = self.open(re.search(r"Open (\S+)", said)[1])

    def read_until(self, text):
        said = ""
        while text not in said:
            line = self.lines.next(120)
            self.assertTrue(line, f"it ended:\n{said}")
            said += line
        return said

    def open(self, url):
        page = self.browser.new_page(viewport={"width": 1280, "height": 720})
        page.on("pageerror", self.surprises.append)
        page.on("request", lambda request: request.url.startswith("http://127.0.0.1:") or
                self.surprises.append(request.url))
        page.goto(url)
        return page

    def pando(self, *words):
        return subprocess.run([harness.PANDO, "--endpoints", self.endpoints, *words], check=True,
                              stdout=subprocess.PIPE, text=True).stdout

    def layer(self, name, page=None):
        return (page or self.page).locator(f"#layer-{name}")

    def test_page_outlives_its_providers_and_servers(self):
        self.check_map()
        self.check_killed_providers()
        self.check_changed_format()
        self.check_killed_servers()
        self.check_added_feeds()
        self.check_hanging_feed()
        self.check_lost_quorum()
        self.assertEqual(self.surprises, [])

    def check_map(self):
        for name in ("news", "restaurants", "sights", "real-estate"):
            expect(self.layer(name)).to_contain_text("sample items from")
            expect(self.page.locator(f".marker-{name}").first).to_be_attached()
        self.layer("sights").get_by_role("checkbox").uncheck()
        expect(self.page.locator(".marker-sights")).to_have_count(0)
        self.layer("sights").get_by_role("checkbox").check()
        everywhere = self.page.locator("#news li").count()
        self.page.locator(".marker-news").first.dispatch_event("click")
        expect(self.page.locator(".leaflet-popup")).to_contain_text("Shanghai")
        self.page.locator(".leaflet-popup-close-button").click()
        self.page.select_option("#region", "China")
        expect(self.page.locator("#news li").first).to_contain_text("Shanghai")
        self.assertLess(self.page.locator("#news li").count(), everywhere)
        self.page.reload()
        expect(self.page.locator("#news li")).to_have_count(everywhere)
        self.page.mouse.click(690, 230)
        expect(self.page.locator("#region")).to_have_value("Russia")
        self.page.select_option("#region", "")

    def check_killed_providers(self):
        sights = self.page.locator(".marker-sights").count()
        for name in ("news-a", "sights"):
            os.kill(self.pids[name], signal.SIGKILL)
        expect(self.layer("news")).to_contain_text("from news-b")
        expect(self.page.locator("#news")).to_contain_text("Jazz festival")
        expect(self.layer("sights")).to_contain_text("Old data")
        expect(self.layer("sights")).to_contain_text("sights is down")
        expect(self.page.locator(".marker-sights")).to_have_count(sights)
        if file := os.environ.get("MASHUP_SCREENSHOT"):
            self.page.screenshot(path=file)

    def check_changed_format(self):
        pages = [self.page, self.open(self.urls["web-2"])]
        for name in ("restaurants", "news-b"):
            os.kill(self.pids[name], signal.SIGUSR1)
        for layer, provider in (("restaurants", "restaurants"), ("news", "news-b")):
            for page in pages:
                expect(self.layer(layer, page)).to_contain_text(
                    re.compile("changed its format.*headline.*Old data"))
            self.pando("set", f"/mashup/mappings/{provider}", '{"title": "headline"}')
            for page in pages:
                expect(self.layer(layer, page)).not_to_contain_text("Old data")
        pages[1].close()

    def check_killed_servers(self):
        status = self.page.locator("#status")
        expect(status).to_contain_text("Served by web-1")
        os.kill(self.pids["web-1"], signal.SIGKILL)
        expect(status).to_have_text("Served by web-2. web-2 polls the providers.")
        expect(self.layer("sights")).to_contain_text("Old data")
        self.killed = json.loads(self.pando("status", "-o", "json"))["leader_id"]
        print(f"kill {self.killed}", file=self.run_py.stdin, flush=True)
        self.read_until("is killed")
        os.kill(self.pids["real-estate"], signal.SIGKILL)
        expect(self.layer("real-estate")).to_contain_text("Old data")

    def check_added_feeds(self):
        (self.folder / "feed.json").write_text(json.dumps({
            "type": "Feature", "geometry": {"type": "Point", "coordinates": [13.4, 52.5]},
            "properties": {"name": HOSTILE, "description": HOSTILE, "url": "javascript:alert(1)"}}))
        for name, text in (("digits", "&amp;#" + "1" * 4400), ("astral", "&#x110000000;")):
            (self.folder / f"{name}.xml").write_text(
                f'<rss version="2.0"><channel><item><description>{text}</description></item>'
                "</channel></rss>")
        files = http.server.ThreadingHTTPServer(
            ("127.0.0.1", 0), functools.partial(QuietFiles, directory=self.folder))
        threading.Thread(target=files.serve_forever, daemon=True).start()
        self.addCleanup(files.server_close)
        self.addCleanup(files.shutdown)
        url = f"http://127.0.0.1:{files.server_port}/feed.json"
        for name, config, says in (
                ("broken", "{'url': 1}", "must hold a JSON object"),
                ("digits", json.dumps({"url": url.replace("feed.json", "digits.xml")}), "be read"),
                ("astral", json.dumps({"url": url.replace("feed.json", "astral.xml")}), "be read"),
                ("missing", json.dumps({"url": url + "x"}), "HTTP status 404"),
                ("local", json.dumps({"url": f"file://{self.folder}/feed.json"}), "no valid http"),
                ("other", json.dumps({"url": url, "every": "often"}), "number of seconds")):
            self.pando("create", f"/mashup/providers/{name}", config)
            expect(self.layer(name)).to_contain_text(says)
            self.pando("rm", f"/mashup/providers/{name}")
            expect(self.layer(name)).to_have_count(0)
        self.pando("create", "/mashup/providers/mine", json.dumps({"layer": "news", "url": url}))
        expect(self.page.locator("#news li")).to_have_text([HOSTILE * 2])
        self.page.locator(".marker-news").dispatch_event("click")
        expect(self.page.locator(".leaflet-popup-content")).to_have_text(HOSTILE * 2)
        expect(self.page.locator("#news :is(a, img, script)")).to_have_count(0)
        expect(self.page).to_have_title("News map")

    def check_hanging_feed(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        silent.settimeout(30)
        url = f"http://127.0.0.1:{silent.getsockname()[1]}"
        self.pando("create", "/mashup/providers/hanging", json.dumps({"url": url}))
        with silent.accept()[0]:
            self.pando("create", "/mashup/providers/later", "{}")
            expect(self.layer("later")).to_contain_text("later is down")
            self.assertEqual(self.layer("hanging").count(), 0)
        expect(self.layer("hanging")).to_contain_text("does not answer")

    def check_lost_quorum(self):
        status = self.page.locator("#status")
        print(f"kill {self.killed % 3 + 1}", file=self.run_py.stdin, flush=True)
        self.read_until("is killed")
        expect(status).to_contain_text("the data may be old")
        expect(status).not_to_contain_text("polls")
        print(f"start {self.killed}", file=self.run_py.stdin, flush=True)
        expect(status).to_have_text("Served by web-2. web-2 polls the providers.")
