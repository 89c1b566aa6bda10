"""Tests `pando backup` with a folder, and who may record a backup. tests/k8s covers rclone."""

import json
import shutil
import signal
import subprocess

import harness
from harness import zookeeper_client

RECORD = "/zookeeper/backup"
LAST_SUCCESS = "pando_backup_last_success_timestamp_seconds"
ID = "5f3a9c01d27be845"


def name_of_day(day):
    return f"pando-202001{day:02}T000000Z-{ID}.snapshot"


class Job(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.backups = self.folder / "backups"

    def back_up(self, server, *flags, **run):
        return server.pando("backup", "--to", self.backups, "-o", "json", *flags, **run)

    def stored(self):
        return sorted(file.name for file in self.backups.iterdir())

    def save_as(self, server, *names):
        self.backups.mkdir(exist_ok=True)
        for name in names:
            server.pando("snapshot", "save", self.backups / name)

    @harness.smoke
    def test_it_deletes_only_expired_backups_of_its_ensemble_and_tag(self):
        server = self.server().start()
        cluster = json.loads(server.pando("status", "-o", "json").stdout)["cluster_id"]
        stranger = self.server(server_id=2, data_dir=self.folder / "stranger").start()
        self.save_as(stranger, "pando-20190101T000000Z.snapshot")
        others = ["by hand.snapshot", "pando-20190103T000000Z-0123456789abcdef.snapshot",
                  f"pando-20190104T000000Z-{cluster}-b.example.snapshot"]
        own = [f"pando-2020{day}T000000Z-{cluster}.snapshot" for day in ("0201", "0229", "0301")]
        self.save_as(server, "pando-20190102T000000Z.snapshot", *others, *own)

        done = json.loads(self.back_up(server, "--keep=1", "--keep-monthly=3").stdout)
        self.assertEqual(done["deleted"], [own[0], "pando-20190102T000000Z.snapshot"])
        self.assertEqual(self.stored(), sorted(
            [*others, "pando-20190101T000000Z.snapshot", *own[1:], done["name"]]))
        server.pando("snapshot", "inspect", self.backups / done["name"])
        self.assertEqual(server.pando("get", RECORD).stdout.strip(), "26h")

        variables = {"PANDO_BACKUP_TAG": "b.example", "PANDO_BACKUP_KEEP": "1"}
        done = json.loads(self.back_up(server, env=server.environment() | variables).stdout)
        self.assertEqual(done["deleted"], [others[2]])

    def test_an_ensemble_that_is_founded_again_leaves_the_backups_of_the_first(self):
        first, second = (self.server(f"--cluster-id={ID}", data_dir=self.folder / name)
                         for name in ("first", "second"))
        for server, days in ((first, (1, 2, 5)), (second, (3, 4))):
            server.spawn().pando("--timeout=60s", "bootstrap")
            self.save_as(server, *map(name_of_day, days))
        for _ in range(10):  # so that the revisions do not tell them apart
            second.pando("set", "-p", "/new", "")
        done = self.back_up(second, "--keep=2")
        self.assertEqual(json.loads(done.stdout)["deleted"], [name_of_day(3)])
        self.assertEqual(done.stderr.count("founded with the same cluster id"), 3, done.stderr)
        (self.backups / json.loads(done.stdout)["name"]).unlink()
        done = self.back_up(first, "--keep=3")
        self.assertEqual(json.loads(done.stdout)["deleted"], [name_of_day(1)])

    def test_backups_expire_after_a_load_has_changed_the_roots_times(self):
        source = self.server(data_dir=self.folder / "source")
        server = self.server(f"--cluster-id={ID}").spawn()
        server.pando("--timeout=60s", "bootstrap")
        dump = self.folder / "dump.jsonl"
        source.start().pando("dump", "/", dump)
        self.save_as(server, name_of_day(1))
        before = server.pando("stat", "/", "-o", "json").stdout
        server.pando("load", "-p", dump, "/")
        self.assertNotEqual(server.pando("stat", "/", "-o", "json").stdout, before)
        done = self.back_up(server, "--keep=1")
        self.assertEqual(json.loads(done.stdout)["deleted"], [name_of_day(1)])

    def test_a_backup_stays_if_it_is_unreadable_or_has_what_the_ensemble_has_lost(self):
        server = self.server(f"--cluster-id={ID}").spawn()
        server.pando("--timeout=60s", "bootstrap")
        self.save_as(server, name_of_day(1))
        whole = (self.backups / name_of_day(1)).read_bytes()
        (self.backups / name_of_day(2)).write_bytes(whole[:99])
        server.stop()
        copy = shutil.copytree(server.data_dir, self.folder / "copy")
        server.start()
        for _ in range(10):
            server.pando("set", "-p", "/lost", "")
        self.save_as(server, name_of_day(3))
        done = self.back_up(self.server(data_dir=copy).start(), "--keep=1")
        self.assertEqual(json.loads(done.stdout)["deleted"], [name_of_day(1)])
        self.assertIn(f"{name_of_day(2)} does not expire: it is damaged", done.stderr)
        self.assertIn(f"{name_of_day(3)} does not expire: it has changes", done.stderr)

    def test_a_place_that_can_hold_a_key_is_refused_and_not_shown(self):
        server = self.server()
        for place in (":s3,secret_access_key=hush:bucket", "far,pass=hush/hush:backups",
                      'far,env_auth,pass="hush:hush":', "sftp://ann:hush@far/backups"):
            for words in (("backup", "--to"), ("init", "a", "--backup-to")):
                with self.subTest((words, place)):
                    done = server.pando(*words, place, "--timeout=1s", check=False, cwd=self.folder)
                    self.assertEqual(done.returncode, 2, done.stderr)
                    self.assertIn("rclone's configuration file", done.stderr)
                    self.assertNotIn("hush", done.stdout + done.stderr)

    def test_a_job_that_fails_records_nothing(self):
        server = self.server().start()
        for words, status, cause in (
                (["--to", self.folder / "not mounted/backups"], 1, "cannot create"),
                (["--to", "far:backups"], 1, "needs rclone"),
                ([], 2, "PANDO_BACKUP_TO"),
                (["--to", self.backups, "--keep=0"], 2, "--keep"),
                (["--to", self.backups, "--tag=../a"], 2, "--tag"),
                (["--to", self.backups, "--tag", "a" * 65], 2, "up to 64"),
                (["--to", self.backups, "--every=999ms"], 2, "at least 1s")):
            done = server.pando("backup", *words, check=False,
                                env=server.environment() | {"PATH": str(self.folder)})
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertIn(cause, done.stderr)
        self.assertNotEqual(server.pando("get", RECORD, check=False).returncode, 0)
        self.back_up(server, "--tag", "a" * 64)

    def test_a_local_backup_does_not_hide_a_failing_upload(self):
        server = self.server().start()

        def is_recorded_after_upload(*flags):
            upload = server.pando("backup", "--to=far:backups", *flags, check=False,
                                  env=server.environment() | {"PATH": str(self.folder)})
            self.assertEqual(upload.returncode, 1)
            return json.loads(self.back_up(server, "--tag=b").stdout)["recorded"]

        self.assertTrue(is_recorded_after_upload())
        server.pando("set", RECORD, "1ms")
        self.assertFalse(is_recorded_after_upload("--tag=a"))
        harness.wait_until(lambda: "backup-overdue" in server.pando(
            "doctor", "--only=backups", "-o", "raw", check=False).stdout, "the warning")
        server.pando("rm", "/zookeeper/backup-uploads")
        self.assertTrue(json.loads(self.back_up(server).stdout)["recorded"])

    def test_a_backup_that_cannot_be_recorded_fails_and_lets_none_expire(self):
        server = self.server(f"--cluster-id={ID}").spawn()
        server.pando("--timeout=60s", "bootstrap")
        self.save_as(server, name_of_day(1))
        server.pando("create", "-p", RECORD, "26h")
        server.pando("acl", "set", RECORD, "world:anyone:r")
        done = self.back_up(server, "--keep=1", check=False)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn("the backup is good, but the servers could not record it", done.stderr)
        self.assertEqual(self.stored(), [name_of_day(1), json.loads(done.stdout)["name"]])

    def test_a_misspelt_variable_is_named(self):
        server = self.server().start()
        done = self.back_up(server, env=server.environment() | {"PANDO_BACKUP_KEEP_DAYLY": "30"})
        self.assertIn("did you mean PANDO_BACKUP_KEEP_DAILY", done.stderr)

    def test_a_schedule_waits_for_the_founding_and_then_repeats(self):
        server = self.server("--cluster-id=unknown").spawn()
        job = self.popen([harness.PANDO, "backup", "--to", self.backups, "--every=1s", "--keep=1"],
                         env=server.environment(), stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.assertIn("waiting for the ensemble", job.stderr.readline())
        server.pando("--timeout=60s", "bootstrap")
        first, second, third = (job.stdout.readline().split() for _ in range(3))
        self.assertEqual((second[0], third), ("saved", ["deleted", first[-1]]))
        self.assertEqual(server.pando("get", RECORD).stdout.strip(), "7201s")
        job.send_signal(signal.SIGTERM)
        self.assertIn(job.wait(harness.DEADLINE_S), (0, 1))  # 1 if it was saving the next one


class Record(harness.TestCase):
    def test_only_administrators_change_it_whatever_its_acl(self):
        server = self.server("--admin-credential=on").start()
        client = zookeeper_client.Client(server)
        self.addCleanup(client.close)
        client.connect()

        def assert_refused(*words):
            self.assertIn("only administrators", server.pando(*words, check=False).stderr)

        assert_refused("set", "-p", RECORD, "1000d")
        assert_refused("create", "-p", f"{RECORD}/child")
        for other in "/zookeeper/backup-uploads", "/zookeeper/setup":
            assert_refused("create", "-p", other)
        done = server.pando("--auth-file", server.data_dir / "admin.auth", "backup", "-o", "json",
                            "--to", self.folder / "backups")
        self.assertTrue(json.loads(done.stdout)["recorded"])
        assert_refused("set", RECORD, "1000d")
        assert_refused("rm", RECORD)
        assert_refused("acl", "set", RECORD, "world:anyone:r")
        with self.assertRaises(zookeeper_client.Failed) as refusal:
            client.set(RECORD, b"1000d")
        self.assertEqual(refusal.exception.code, zookeeper_client.NO_AUTH)
        for ancestor in ("/", "/zookeeper"):
            server.pando("rm", "-r", ancestor, check=False)
        self.assertEqual(client.get(RECORD)[0], b"26h")
        harness.wait_until(lambda: server.metrics()[LAST_SUCCESS] > 0, "the metric")


if __name__ == "__main__":
    harness.main()
