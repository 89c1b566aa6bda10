"""Holds the upgrade of the data directories of release 0.3.0, and declares it final.
rolling_upgrade_test.py has the way back, which needs the programs of a release."""

import json
import pathlib
import tarfile

import contents
import harness
from fixture_servers import running
from harness.doctor import DoctorCase

ARCHIVE = pathlib.Path(__file__).parent / "fixtures/format-7-release-0.3.0.tar.xz"
AS_SUPERUSER = f"--auth=digest:{contents.SUPERUSER}"


def create_long_path(server):
    """This needs version 9 of the state machine."""
    return contents.pando(server, "create", "/" + "x" * 5_000, check=False)


class HeldUpgrade(DoctorCase):
    def setUp(self):
        super().setUp()
        with tarfile.open(ARCHIVE) as tar:
            tar.extractall(self.folder)

    def test_features_stay_off_until_an_administrator_declares_it_final(self):
        with running(self.folder / "ensemble-clean", 3, hold_upgrades="on") as (first, _, third):
            # The fixture has a member that has never run.
            expected = json.loads((self.folder / "ensemble-clean/expected.json").read_text())
            harness.wait_until(
                lambda: contents.pando(first, "member", "rm", expected["future_voter"],
                                       check=False).returncode == 0, "a removal")
            report = self.expect({"upgrade-not-final": []}, first, "upgrade", AS_SUPERUSER)
            self.assertIn("`pando finalize-upgrade`", report.text("upgrade-not-final"))
            harness.wait_until(lambda: "`pando finalize-upgrade`" in create_long_path(first).stderr,
                               "a refusal that names the command")
            members = json.loads(contents.pando(first, "member", "ls", "-o", "json").stdout)
            self.assertEqual({(one["machine_version_min"], one["machine_version_max"])
                              for one in members}, {(1, 7)})

            self.assertIn("PERMISSION_DENIED", first.pando("finalize-upgrade", check=False).stderr)
            third.kill()
            harness.wait_until(lambda: first.metrics()["pando_raft_members_heard"] == 2,
                               "the loss of a member")
            refused = contents.pando(first, "finalize-upgrade", check=False)
            self.assertIn("member 3 is not connected", refused.stderr)
            self.assertNotEqual(create_long_path(first).returncode, 0)

            third.start()
            harness.wait_until(
                lambda: contents.pando(third, "finalize-upgrade", check=False).returncode == 0,
                "a final upgrade")
            self.assertEqual(create_long_path(third).returncode, 0)
            self.expect({}, first, "upgrade", AS_SUPERUSER)

    def test_a_restored_ensemble_has_all_features(self):
        folder = self.folder / "backup"
        self.server().pando("snapshot", "restore", folder / "backup.snapshot", "--data-dir",
                            folder / "1")
        with running(folder, 1, hold_upgrades="on") as (server,):
            self.assertEqual(create_long_path(server).returncode, 0)
            self.expect({}, server, "upgrade", AS_SUPERUSER)


if __name__ == "__main__":
    harness.main()
