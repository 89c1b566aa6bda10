"""Holds the upgrade of the data directories of release 0.6.0, and declares it final.
rolling_upgrade_test.py has the way back, which needs the programs of a release."""

import json

import contents
import harness
from contents import keeps_what_a_transaction_read as has_new_feature
from fixture_servers import running, unpack
from harness.doctor import DoctorCase

AS_SUPERUSER = f"--auth=digest:{contents.SUPERUSER}"


class HeldUpgrade(DoctorCase):
    def setUp(self):
        super().setUp()
        unpack("format-14-release-0.6.0.tar.xz", self.folder)

    def test_features_stay_off_until_an_administrator_declares_it_final(self):
        with running(self.folder / "ensemble-clean", 3) as (first, _, third):
            contents.remove_future_voter(first, self.folder / "ensemble-clean")
            report = self.expect({"upgrade-not-final": []}, first, "upgrade", AS_SUPERUSER)
            self.assertIn("`pando finalize-upgrade`", report.text("upgrade-not-final"))
            self.assertFalse(has_new_feature(first))
            members = json.loads(contents.pando(first, "member", "ls", "-o", "json").stdout)
            self.assertEqual({one["machine_version_max"] for one in members}, {14})

            self.assertIn("PERMISSION_DENIED", first.pando("finalize-upgrade", check=False).stderr)
            third.kill()
            harness.wait_until(lambda: first.metrics()["pando_raft_members_heard"] == 2,
                               "the loss of a member")
            refused = contents.pando(first, "finalize-upgrade", check=False)
            self.assertIn("member 3 is not connected", refused.stderr)
            self.assertFalse(has_new_feature(first))

            third.start()
            harness.wait_until(
                lambda: contents.pando(third, "finalize-upgrade", check=False).returncode == 0,
                "a final upgrade")
            self.assertTrue(has_new_feature(third))
            self.expect({}, first, "upgrade", AS_SUPERUSER)

    def test_the_setting_that_would_not_hold_it_is_refused(self):
        status, said = self.server("--hold-upgrades=off").run_to_end()
        self.assertEqual(status, 2, said)
        self.assertIn("`pando finalize-upgrade`", said)

    def test_a_restore_onto_an_empty_server_does_not_make_it_final(self):
        server = self.server("--cluster-id=5f3a9c01d27be845",
                             f"--super-digest={contents.digest(contents.SUPERUSER)}")
        server.spawn()
        harness.wait_until(
            lambda: contents.pando(server, "restore", self.folder / "backup/backup.snapshot",
                                   "--yes", check=False).returncode == 0, "the restore")
        self.assertFalse(has_new_feature(server))
        contents.pando(server, "finalize-upgrade")
        self.assertTrue(has_new_feature(server))

    def test_a_restored_ensemble_has_all_features(self):
        folder = self.folder / "backup"
        self.server().pando("snapshot", "restore", folder / "backup.snapshot", "--data-dir",
                            folder / "1")
        with running(folder, 1) as (server,):
            self.assertTrue(has_new_feature(server))
            self.expect({}, server, "upgrade", AS_SUPERUSER)


if __name__ == "__main__":
    harness.main()
