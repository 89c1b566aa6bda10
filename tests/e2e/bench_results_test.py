"""Tests the results of scripts/bench and the tables that are made from them, without any server."""

import contextlib
import io
import unittest

import harness
from harness.benchmarks import growth, page, plan, results
from harness.benchmarks.results import RATE, Row


def measured(suite, *values):
    taken = results.Results(suite)
    with contextlib.redirect_stderr(io.StringIO()):
        for value in values:
            taken.add_report("set, 30 x 1", {"operations_per_second": value, "unknown": 1}, "etcd")
    return taken.rows()


class ResultsTest(harness.TestCase):
    def test_row_has_median_and_range(self):
        self.assertEqual(results.table(measured("compare", 2600, 2400, 2450)).splitlines()[2:],
                         ["| set, 30 x 1 | etcd | operations/s | 2,450 [2,400 to 2,600] |"])

    def test_saving_replaces_only_the_rows_of_its_suite(self):
        path = self.folder / "results.csv"
        path.write_text("")
        for suite, value in (("compare", 1), ("growth", 12_345), ("compare", 0.25)):
            results.replace(suite, measured(suite, value), f"setup of {value}", path)
        self.assertEqual(results.read(path), measured("compare", 0.25) + measured("growth", 12_345))
        self.assertEqual(path.read_text().count("setup of"), 2)


class PagesTest(unittest.TestCase):
    saved = results.Saved(results.read())

    def test_pages_show_the_saved_results(self):
        shown = []
        for path in page.PAGES:
            text = path.read_text()
            self.assertEqual(page.updated(text, self.saved), text, "run scripts/bench page")
            shown += [name for _, name, _ in page.TABLE.findall(text)]
        self.assertCountEqual(shown, page.TABLES)

    def test_every_planned_measurement_is_saved(self):
        planned = [(one.name, contender.name) for one in plan.MEASUREMENTS
                   for contender in plan.CONTENDERS if contender.takes(one)]
        self.assertCountEqual(planned, {(row.what, row.who) for row in self.saved.of("compare")})
        planned = [(sweep.what(point.workload, point.size), who) for sweep in growth.SWEEPS
                   for protocol, who in growth.PROTOCOLS.items()
                   for point in sweep.points(protocol, 10 ** 7)]
        self.assertCountEqual(planned, {(row.what, row.who) for row in self.saved.of("growth")})

    def test_slower_loads_are_held_against_the_fastest_system(self):
        rates = {page.PORT: 95, page.PIPELINE: 50, "ZooKeeper": 40, "etcd": 100}
        saved = results.Saved(Row("compare", "set, 30 x 1", who, RATE, rate, rate, rate)
                              for who, rate in rates.items())
        self.assertEqual(page.slower(saved).splitlines()[2:],
                         ["| set, 30 x 1 | etcd | Pipeline 0.50 |"])


if __name__ == "__main__":
    unittest.main()
