"""Runs `pando doctor`, and reads its report."""

import json
import subprocess

from .pando import Ensemble, TestCase
from .system import ROOT, clean_environment
from .waiting import wait_until

NO_SERVER = 69
EXIT_STATUS = {"ok": 0, "incomplete": 3, "warning": 4, "critical": 5}


class Report(dict):
    """The JSON of `pando doctor`."""

    def codes(self):
        """Returns {code: the servers that it is found on}."""
        codes = {}
        for finding in self["findings"]:
            codes[finding["code"]] = sorted({*codes.get(finding["code"], ()), *finding["servers"]})
        return codes

    def text(self, code):
        """Returns all that the findings with this code say."""
        return "\n".join(f"{one['severity']}: {one['problem']} / {one['advice']}"
                         for one in self["findings"] if one["code"] == code)


class DoctorCase(TestCase):
    maxDiff = None

    def ensemble(self, *flags, **options):
        """Returns an ensemble that has not started yet."""
        ensemble = Ensemble(self.folder, *flags, **options)
        self.addCleanup(ensemble.close)
        return ensemble

    def faulty(self, **variables: str) -> dict[str, str]:
        """Returns an environment with tests/doctor/faults.cc."""
        library = self.folder / "faults.so"
        if not library.exists():
            subprocess.run(["c++", "-shared", "-fPIC", "-o", library,
                            ROOT / "tests/doctor/faults.cc"], check=True)
        return {**clean_environment(), "LD_PRELOAD": str(library), **variables}

    def examine(self, patient, *words):
        """`patient` is a Server or an Ensemble."""
        def run():
            # Retry, because with a short --timeout the doctor may reach no server on a busy
            # machine.
            done = patient.pando("doctor", "-o", "json", *words, check=False)
            return done if done.returncode != NO_SERVER else None

        done = wait_until(run, "a server that answers the doctor")
        self.assertTrue(done.stdout, done.stderr)
        report = Report(json.loads(done.stdout))
        self.assertEqual(done.returncode, EXIT_STATUS[report["status"]], done.stdout)
        for finding in report["findings"]:
            self.assertTrue(finding["problem"] and finding["advice"], finding)
        return report

    def examine_until(self, condition, patient, *words):
        """Returns the first report for which `condition` holds."""
        reports = []

        def holds():
            reports.append(self.examine(patient, *words))
            return condition(reports[-1])

        try:
            wait_until(holds, "the expected report")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{json.dumps(reports[-1:], indent=1)}") from None
        return reports[-1]

    def expect(self, codes, patient, checks, *words):
        """Waits until `checks` find exactly `codes`; for none, until they pass."""
        return self.examine_until(
            lambda report: report.codes() == codes and (codes or report["status"] == "ok"),
            patient, "--only", checks, *words)
