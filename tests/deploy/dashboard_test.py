"""Tests the layout of the dashboard, and that every alert has a panel.

prometheus_test.py runs its queries.
"""

import collections
import copy
import json
import re
import unittest

import names_test

DASHBOARD = names_test.ROOT / "deploy/grafana/pando.json"
COLUMNS = 24  # of Grafana's grid
SERIES = re.compile(r"\b(?:(?:pando|process)_\w+|up)\b")


def layout_problems(panels):
    """Returns the overlaps and gaps. Grafana would move such panels to where they fit."""
    titles = collections.defaultdict(list)  # by cell
    for panel in panels:
        at = panel["gridPos"]
        for y in range(at["y"], at["y"] + at["h"]):
            for x in range(at["x"], at["x"] + at["w"]):
                titles[y, x].append(panel["title"])
    grid = {(y, x) for y in range(max(titles)[0] + 1) for x in range(COLUMNS)}
    return ({f"overlap: {', '.join(names)}" for names in titles.values() if len(names) > 1} |
            {f"gap in line {y}" for y, _ in grid - titles.keys()} |
            {f"outside: {titles[cell][0]}" for cell in titles.keys() - grid})


def series_of_alerts():
    """Returns {alert: the metrics in its expression}."""
    rules = re.findall(r"- alert: (\w+)\n\s+expr:(.*?)\n\s+(?:for|labels):",
                       names_test.ALERTS.read_text(), re.DOTALL)
    return {alert: set(SERIES.findall(expression)) for alert, expression in rules}


def alerts_of(panel):
    return re.findall(r"\bPando[A-Z]\w+", panel.get("description", ""))


def alerts_without_panel(panels):
    """A panel is an alert's if its description names the alert and it shows all its metrics."""
    def shows(panel, alert, series):
        queries = " ".join(target["expr"] for target in panel.get("targets", []))
        return alert in alerts_of(panel) and series <= set(SERIES.findall(queries))

    return {alert for alert, series in series_of_alerts().items()
            if not any(shows(panel, alert, series) for panel in panels)}


class Dashboard(unittest.TestCase):
    def setUp(self):
        self.panels = json.loads(DASHBOARD.read_text())["panels"]

    def test_it_is_the_charts_only_one(self):
        self.assertEqual([DASHBOARD.resolve()], names_test.DASHBOARDS)

    def test_panels_fill_the_grid(self):
        self.assertEqual(layout_problems(self.panels), set())

    def test_any_panel_that_is_moved_or_missing_is_noticed(self):
        for index, panel in enumerate(self.panels):
            with self.subTest(panel["title"]):
                others = self.panels[:index] + self.panels[index + 1:]
                self.assertIn(f"gap in line {panel['gridPos']['y']}", layout_problems(others))
                wider = copy.deepcopy(panel)
                wider["gridPos"]["w"] += 1
                (problem,) = layout_problems([wider, *others])
                self.assertRegex(problem, f"^(overlap|outside): {re.escape(panel['title'])}")

    def test_panels_are_listed_from_top_to_bottom(self):
        """A row that is collapsed hides the panels that follow it in the list."""
        places = [(panel["gridPos"]["y"], panel["gridPos"]["x"]) for panel in self.panels]
        self.assertEqual(places, sorted(places))

    def test_no_id_is_missing_or_repeated(self):
        self.assertEqual(sorted(panel["id"] for panel in self.panels),
                         list(range(1, len(self.panels) + 1)))

    def test_every_alert_has_a_panel(self):
        self.assertEqual(len(series_of_alerts()), names_test.ALERTS.read_text().count("- alert:"))
        self.assertEqual(alerts_without_panel(self.panels), set())

    def test_panels_name_only_alerts_that_exist(self):
        named = {alert for panel in self.panels for alert in alerts_of(panel)}
        self.assertEqual(named - series_of_alerts().keys(), set())

    def test_a_panel_that_shows_something_else_does_not_count(self):
        (panel,) = (panel for panel in self.panels if "PandoSlowSync" in alerts_of(panel))
        panel["targets"] = [{"expr": "pando_raft_term"}]
        self.assertEqual(alerts_without_panel(self.panels), {"PandoSlowSync"})

    def test_no_tile_is_green_without_data(self):
        """Grafana gives such a tile the colour of its lowest threshold, unless null is mapped."""
        for panel in (panel for panel in self.panels if panel["type"] == "stat"):
            shown = panel["fieldConfig"]["defaults"]
            colours = [one["options"]["result"]["color"] for one in shown.get("mappings", [])
                       if one["type"] == "special"] or [shown["thresholds"]["steps"][0]["color"]]
            self.assertNotIn("green", colours, panel["title"])

    def test_every_query_is_of_the_chosen_ensemble(self):
        for expression in names_test.expressions_of(DASHBOARD):
            labels = re.findall(SERIES.pattern + r"(\{[^}]*\})?", expression)
            self.assertTrue(labels, expression)
            for selector in labels:
                self.assertIn('ensemble=~"$ensemble",namespace=~"$namespace"', selector, expression)


if __name__ == "__main__":
    unittest.main()
