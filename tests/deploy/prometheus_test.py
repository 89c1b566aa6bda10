"""Tests the alerts and dashboards with a real Prometheus that scrapes real servers: it evaluates
all rules, and has data for all of their metrics and for all panels.

`make test-deploy` runs it, after it has installed Prometheus in build/tools.
"""

import json
import math
import re
import subprocess

import names_test
import prometheus
import harness
from harness.certs import Certs

# Variables that Grafana replaces in queries.
VARIABLES = {"$ensemble": "pando", "$namespace": ".*", "$instance": ".*", "$__rate_interval": "30s"}


class Scraped(harness.TestCase):
    def setUp(self):
        super().setUp()
        # The metrics of certificates exist only with TLS.
        self.certs = Certs(self.folder / "certs")
        self.ensemble = harness.Ensemble(self.folder, *self.certs.peer_flags(),
                                         *self.certs.server_flags(), "--tls-optional=client,http",
                                         "--zone=north")
        self.addCleanup(self.ensemble.close)
        self.ensemble.start()
        self.prometheus = prometheus.Prometheus(self.folder, self.ensemble.servers.values(), [])
        self.addCleanup(self.prometheus.close)
        harness.wait_until(lambda: self.prometheus.scrapes(3), "scraped")

    def test_every_rule_is_evaluated(self):
        def rules():
            (group,) = self.prometheus.get("rules")["groups"]
            return {rule["name"]: rule["health"] for rule in group["rules"]}

        alerts = re.findall(r"- alert: (\w+)", names_test.ALERTS.read_text())
        harness.wait_until(lambda: rules() == dict.fromkeys(alerts, "ok"),
                           f"all rules are evaluated: {rules()}")

    def test_the_memory_of_the_tree_includes_its_data(self):
        self.ensemble.pando("create", "/a", "x" * 100_000)
        harness.wait_until(lambda: len(self.prometheus.query("pando_tree_bytes > 100000")) == 3,
                           "all servers report it")

    def use_a_namespace(self):
        """Returns a function that writes, reads and causes a watch event and an error."""
        limits = [f"--{name}=1000000" for name in (
            "max-nodes", "max-bytes", "max-sessions", "max-watches", "writes-per-second",
            "write-bytes-per-second")]
        self.ensemble.pando("namespace", "create", "/app", *limits)
        self.ensemble.pando("namespace", "grant", "/app", "ip:127.0.0.1", "write")
        watcher = harness.Watcher(self.ensemble.leader(), "/app", out=self.folder / "events")
        self.addCleanup(watcher.stop)

        def use():
            self.ensemble.pando("create", "-s", "/app/", "1")
            self.ensemble.pando("get", "/app/not-there", check=False)

        return use

    def query(self, expression):
        for variable, value in VARIABLES.items():
            expression = expression.replace(variable, value)
        return self.prometheus.query(expression)

    def test_the_tiles_show_the_loss_of_the_majority(self):
        panels = json.loads(names_test.DASHBOARDS[0].read_text())["panels"]

        def shows(wanted):
            return wanted == {
                panel["title"]: [one["value"][1] for one in self.query(panel["targets"][0]["expr"])]
                for panel in panels if panel["title"] in wanted}

        harness.wait_until(lambda: shows({"Writes refused": ["0"]}), "no refusal")
        for server in self.ensemble.followers():
            server.kill()
        outage = {"Writes refused": ["1"], "Leader": ["0"], "Largest lag": [], "Spare voters": []}
        harness.wait_until(lambda: shows(outage), "the outage on all tiles")

    def drawn(self, expression):
        """Returns the labels of the series that have a number; a quantile of nothing has none."""
        return [series["metric"] for series in self.query(expression)
                if math.isfinite(float(series["value"][1]))]

    def test_all_alerts_and_panels_have_data(self):
        self.ensemble.pando("set", "-p", "/zookeeper/backup", "1h")
        use = self.use_a_namespace()
        self.certs.sign_between("expiring", "/CN=shop", -700, 10)
        self.ensemble.pando("ls", "/", *self.certs.client_flags("expiring"))
        # By query, the labels that its legend or its variable takes from the result.
        wanted = {f'{name}{{ensemble="pando"}}': [] for name in
                  names_test.METRIC.findall(names_test.expressions_of_alerts())}
        for file in names_test.DASHBOARDS:
            dashboard = json.loads(file.read_text())
            for panel in dashboard["panels"]:
                for target in panel.get("targets", []):
                    wanted[target["expr"]] = re.findall(r"{{(\w+)}}", target["legendFormat"])
            for variable in dashboard["templating"]["list"]:
                # Only Kubernetes has the label `namespace`.
                if variable["type"] == "query" and variable["name"] != "namespace":
                    query, label = re.fullmatch(r"label_values\((.*), (\w+)\)",
                                                variable["query"]["query"]).groups()
                    wanted[query] = [label]

        def all_are_drawn():
            use()
            for query, labels in list(wanted.items()):
                if any(set(labels) <= series.keys() for series in self.drawn(query)):
                    del wanted[query]
            return not wanted

        try:
            harness.wait_until(all_are_drawn, "data for every query")
        except AssertionError as error:
            raise AssertionError("\n".join([f"{error}; without data:", *wanted])) from None


class ScrapedOverTls(harness.TestCase):
    def test_a_port_that_demands_a_certificate_is_scraped(self):
        ensemble = self.folder / "ensemble"
        subprocess.run([harness.PANDO, "init", "127.0.0.1", "--dir", ensemble], check=True,
                       stdout=subprocess.DEVNULL)
        tls = ensemble / "hosts/127.0.0.1/tls"
        server = self.server(f"--tls-cert={tls}/tls.crt", f"--tls-key={tls}/tls.key",
                             f"--http-tls-client-ca={tls}/ca.crt").spawn()
        scraper = prometheus.Prometheus(ensemble, [server], [], tls=True)
        self.addCleanup(scraper.close)
        harness.wait_until(lambda: scraper.scrapes(1), "scraped")


if __name__ == "__main__":
    harness.main()
