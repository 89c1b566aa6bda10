"""Runs a real Prometheus with the configuration in deploy/prometheus on the servers of a test."""

import json
import subprocess
import urllib.error
import urllib.parse
import urllib.request

import harness
import hasten
import names_test

FOLDER = names_test.ROOT / "deploy/prometheus"
# Parts of the example configuration that the tests replace: the addresses and the scrape interval.
EXAMPLE_TARGETS = "[a.example:7402, b.example:7402, c.example:7402]"
EXAMPLE_INTERVAL = "_interval: 15s"
INTERVAL = "_interval: 1s"


def targets(servers):
    return "[" + ", ".join(f"127.0.0.1:{server.ports[2]}" for server in servers) + "]"


def configuration(servers, others, rules, tls):
    """Returns the example configuration for `servers`, and for the ensemble `others`. With `tls`,
    it is the one that reads monitoring.profile beside it."""
    text = (FOLDER / ("prometheus-tls.yaml" if tls else "prometheus.yaml")).read_text()
    for what in (EXAMPLE_TARGETS, EXAMPLE_INTERVAL, "[alerts.yaml]", "- alerts.yaml"):
        assert text.count(what) <= 2, what
    assert EXAMPLE_TARGETS in text and EXAMPLE_INTERVAL in text and "- alerts.yaml" in text
    text = text.replace(EXAMPLE_INTERVAL, INTERVAL).replace("- alerts.yaml", f"- {rules}")
    text = text.replace(EXAMPLE_TARGETS, targets(servers))
    return (text + f"      - targets: {targets(others)}\n"
            "        labels:\n          ensemble: others\n")


class Prometheus:
    """Uses the alerts of the project, with shorter delays (hasten.py)."""

    def __init__(self, folder, servers, others, tls=False):
        (port,) = harness.free_ports(1)
        self.url = f"http://127.0.0.1:{port}/api/v1/"
        rules = folder / "alerts.yaml"
        rules.write_text(hasten.hasten((FOLDER / "alerts.yaml").read_text()))
        config = folder / "prometheus.yaml"
        config.write_text(configuration(servers, others, rules, tls))
        self.log = folder / "prometheus.log"
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(
                [names_test.ROOT / "build/tools/prometheus", f"--config.file={config}",
                 f"--storage.tsdb.path={folder / 'prometheus'}", "--log.level=warn",
                 f"--web.listen-address=127.0.0.1:{port}"], stdout=log, stderr=log)

    def close(self):
        self.process.kill()
        self.process.wait()

    def get(self, path):
        try:
            with urllib.request.urlopen(self.url + path, timeout=10) as response:
                return json.load(response)["data"]
        except urllib.error.HTTPError as error:
            if error.code == 503:  # it is still starting
                raise
            raise AssertionError(f"{path}: {error.read().decode()}") from None

    def query(self, expression):
        return self.get("query?" + urllib.parse.urlencode({"query": expression}))["result"]

    def firing(self, ensemble):
        """Returns the firing alerts: {(name, value of the label peer or reason)}."""
        return {(alert["labels"]["alertname"],
                 alert["labels"].get("peer") or alert["labels"].get("reason"))
                for alert in self.get("alerts")["alerts"]
                if alert["labels"]["ensemble"] == ensemble and alert["state"] == "firing"}

    def scrapes(self, count):
        """Returns whether there are `count` targets and all of them respond."""
        try:
            found = self.get("targets")["activeTargets"]
        except OSError:
            assert self.process.poll() is None, self.log.read_text()
            return False
        return len(found) == count and all(target["health"] == "up" for target in found)
