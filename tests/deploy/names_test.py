"""Tests that names used in one file are defined in another: metrics, alerts, flags, exit statuses.

docs/metrics.md and docs/configuration.md serve as the definitions: tests beside pandod's code
compare them with its metrics and flags.
"""

import json
import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
CHART = ROOT / "helm/pando"
ALERTS = CHART / "files/alerts.yaml"
DASHBOARDS = sorted((CHART / "files/dashboards").glob("*.json"))
# The pages that operators read when something is wrong.
RUNBOOKS = [ROOT / "SECURITY.md", *(ROOT / f"docs/{name}.md" for name in
            ("operations", "kubernetes", "security", "disaster-recovery", "backups",
             "install", "repair", "production", "by-hand", "migration"))]
WITH_CHART_VALUES = {"production.md", "disaster-recovery.md", "migration.md", "kubernetes.md",
                     "by-hand.md"}

METRIC = re.compile(r"\b(?:pando|process)_[a-z0-9_]+\b")
HISTOGRAM_SERIES = re.compile(r"_(bucket|sum|count)$")


def documented_metrics():
    """{name: kind}."""
    text = (ROOT / "docs/metrics.md").read_text()
    return dict(re.findall(r"^\| `(\w+)` \| (\w+) \|", text, re.MULTILINE))


def documented_flags():
    """Returns the flags of pandod that have a variable."""
    text = (ROOT / "docs/configuration.md").read_text()
    return set(re.findall(r"^\| `--([\w-]+)` \| `PANDO_", text, re.MULTILINE))


def expressions_of_alerts():
    """Returns the lines that are PromQL, without the annotations."""
    lines, inside = [], False
    for line in ALERTS.read_text().splitlines():
        key = re.match(r"\s*(?:- )?(\w+):", line)
        inside = key.group(1) == "expr" if key else inside
        if inside:
            lines.append(line)
    return "\n".join(lines)


def expressions_of(dashboard):
    panels = json.loads(dashboard.read_text())["panels"]
    return [target["expr"] for panel in panels for target in panel.get("targets", [])]


class Metrics(unittest.TestCase):
    def unknown(self, text):
        """Returns the names in PromQL that pandod does not export, or exports as another kind."""
        known = documented_metrics()
        wrong = []
        for name in METRIC.findall(text):
            base = HISTOGRAM_SERIES.sub("", name)
            is_histogram = known.get(base) == "histogram"
            if not (is_histogram and base != name or name in known and not is_histogram):
                wrong.append(name)
        return wrong

    def test_metrics_in_alerts_exist(self):
        text = expressions_of_alerts()
        self.assertGreater(len(METRIC.findall(text)), 5)
        self.assertEqual(self.unknown(text), [])

    def test_metrics_in_dashboards_exist(self):
        self.assertTrue(DASHBOARDS)
        for dashboard in DASHBOARDS:
            expressions = expressions_of(dashboard)
            self.assertGreater(len(expressions), 20)
            for expression in expressions:
                self.assertEqual(self.unknown(expression), [], f"{dashboard.name}: {expression}")

    def test_unknown_metrics_are_found(self):
        self.assertEqual(self.unknown("pando_raft_term + pando_no_such_thing"),
                         ["pando_no_such_thing"])
        # A histogram has no series with its own name, and a gauge has no buckets.
        self.assertEqual(self.unknown("pando_wal_sync_seconds"), ["pando_wal_sync_seconds"])
        self.assertEqual(self.unknown("pando_raft_term_bucket"), ["pando_raft_term_bucket"])


class Runbook(unittest.TestCase):
    def test_alerts_and_sections_of_the_runbook_match(self):
        alerts = re.findall(r"- alert: (\w+)", ALERTS.read_text())
        runbook = (ROOT / "docs/operations.md").read_text()
        self.assertGreater(len(alerts), 5)
        self.assertEqual(sorted(alerts), sorted(re.findall(r"^### (Pando\w+)$", runbook, re.M)))

    def test_each_alert_has_its_unit_test(self):
        alerts = re.findall(r"- alert: (\w+)", ALERTS.read_text())
        tests = "".join(file.read_text() for file in ROOT.glob("deploy/prometheus/*_test.yaml"))
        self.assertEqual(sorted(alerts), sorted(re.findall(r"- name: (\w+)", tests)))


class Runbooks(unittest.TestCase):
    """The names in the operators' pages exist."""

    def used(self, pattern, pages=RUNBOOKS):
        """Returns [(page, match of the pattern in its inline code)]."""
        return [(page.name, name) for page in pages
                for code in re.findall(r"`([^`\n]+)`", page.read_text())
                for name in re.findall(pattern, code)]

    def assert_known(self, used, known):
        self.assertGreater(len(used), 5)
        self.assertEqual([(page, name) for page, name in used if name not in known], [])

    def sources(self):
        for folder in ("clients/cli", "services/server"):
            for file in (ROOT / folder).rglob("*.cc"):
                if not file.name.endswith("_test.cc"):
                    yield file.read_text()

    def test_metrics_exist(self):
        pages = [*RUNBOOKS, ROOT / "docs/limits.md", ROOT / "docs/performance.md"]
        self.assert_known(self.used(METRIC, pages), documented_metrics())

    def test_flags_exist(self):
        page = (ROOT / "docs/configuration.md").read_text()
        known = {flag for text in (page, *self.sources())
                 for flag in re.findall(r"--[a-z][a-z-]+", text)}
        known |= {"--no-hooks", "--delete-emptydir-data", "--target"}  # of helm, kubectl, docker
        self.assert_known(self.used(r"^(?:pandod? .*)?(--[a-z][a-z-]+)"), known)

    def test_commands_exist(self):
        known = {name for text in self.sources()
                 for name in re.findall(r'(?:add_subcommand|Add\w*Command)\([^"]*"([a-z-]+)"',
                                        text)}
        self.assert_known(self.used(r"^pando ([a-z-]+)"), known)

    def test_values_of_the_chart_exist(self):
        def resolves(path):
            schema = json.loads((CHART / "values.schema.json").read_text())
            for key in path.split("."):
                schema = schema.get("properties", {}).get(key)
                if schema is None:
                    return False
            return True

        values = json.loads((CHART / "values.schema.json").read_text())["properties"]
        used = [(page, path) for page, path in self.used(r"^([A-Za-z]+\.[A-Za-z.]+)(?:=\w+)?$")
                if page in WITH_CHART_VALUES and path.split(".")[0] in values]
        self.assert_known(used, {path for _, path in used if resolves(path)} |
                          {"tls.crt", "tls.key"})  # These are files.


class Flags(unittest.TestCase):
    def test_the_chart_knows_each_flag(self):
        only_for_tests = {"store-interval", "wal-segment-bytes", "snapshot-interval"}
        of_earlier_releases = {"hold-upgrades"}
        schema = json.loads((CHART / "values.schema.json").read_text())
        self.assertEqual(set(schema["properties"]["config"]["propertyNames"]["enum"]),
                         documented_flags() | only_for_tests | of_earlier_releases)

    def test_variables_exist(self):
        known = {"PANDO_" + flag.upper().replace("-", "_") for flag in documented_flags()}
        known.add("PANDO_ENDPOINTS")  # of the backup job
        known.add("PANDO_CONFIG")  # The manual describes it above its table of flags.
        for file in ("helm/pando/templates/_env.tpl", "deploy/docker-compose.yaml", "Dockerfile"):
            text = (ROOT / file).read_text()
            used = set(re.findall(r"\bPANDO_[A-Z_]+[A-Z]\b", text)) - {"PANDO_IMAGE"}
            self.assertGreater(len(used), 3)
            self.assertEqual(used - known, set(), file)

    def test_flags_of_the_configuration_file_exist(self):
        known = documented_flags()
        text = (ROOT / "deploy/systemd/pandod.conf").read_text()
        used = set(re.findall(r"^(?:# )?([a-z-]+) = ", text, re.M))  # also in comments
        self.assertGreater(len(used), 10)
        self.assertEqual(used - known, set())


class Systemd(unittest.TestCase):
    def test_only_failures_that_need_an_operator_prevent_a_restart(self):
        """Not 1: after a reboot, the address to listen on may appear late."""
        unit = (ROOT / "deploy/systemd/pandod.service").read_text()
        statuses = re.search(r"^RestartPreventExitStatus=(.*)$", unit, re.M).group(1)
        self.assertEqual(statuses, "2 65 70 78")
        self.assertLess(set(statuses.split()), self.statuses_in("configuration"))

    def statuses_in(self, page):
        return set(re.findall(r"^\| (\d+) \| ", (ROOT / f"docs/{page}.md").read_text(), re.M))

    def test_the_runbook_says_what_to_do_for_each_exit_status(self):
        self.assertIn("configuration.md#exit-status", (ROOT / "docs/operations.md").read_text())
        page = (ROOT / "docs/configuration.md").read_text()
        remedies = dict(re.findall(r"^\| (\d+) \| [^|]+ \|([^|]+)\|", page, re.M))
        self.assertEqual([status for status, text in remedies.items() if not text.strip()], ["0"])


if __name__ == "__main__":
    unittest.main()
