"""Tests that the log, the snapshots and the change log fit themselves to the volume."""

import json
import os

import harness
from harness import volumes, zookeeper_client

MIB = 1 << 20
VALUE_BYTES = MIB // 2


def size_of(files):
    return sum(path.stat().st_size for path in files)


class SmallVolume(harness.TestCase):
    def mount(self, mib):
        self.volume = self.folder / "volume"
        volumes.mount(self, self.volume, mib * MIB)
        self.pandod = self.server(data_dir=self.volume / "data")

    def start(self, *flags):
        environment = harness.clean_environment()
        environment.pop("PANDO_WAL_SEGMENT_BYTES", None)
        self.pandod.start(*flags, env=environment)

    def rewrite(self, mib):
        """Writes so much to one node. A write that is refused must succeed before long."""
        client = zookeeper_client.Client(self.pandod)
        self.addCleanup(client.close)
        client.connect(timeout_ms=600_000)
        self.pandod.pando("create", "--timeout", "60s", "/a", check=False)
        value = os.urandom(VALUE_BYTES)

        def written():
            try:
                client.set("/a", value)
            except zookeeper_client.Failed:
                return False
            return True

        try:
            for _ in range(mib * MIB // VALUE_BYTES):
                harness.wait_until(written, "a write")
        except AssertionError as error:
            raise AssertionError(f"{error}\n{self.pandod.log()}") from None

    def test_takes_many_times_its_size_in_writes(self):
        self.mount(128)
        self.start()
        self.rewrite(400)
        self.assertIn("fitted the log", self.pandod.log(last=0))

    def test_stores_a_burst_of_writes_that_has_filled_the_volume(self):
        self.mount(64)
        self.start()
        self.rewrite(80)

    def test_is_nearly_full_only_when_a_tenth_of_its_room_is_left(self):
        def findings():
            done = self.pandod.pando("doctor", "--only=disk-space", "-o", "json", check=False)
            return [finding["code"] for finding in json.loads(done.stdout)["findings"]]

        self.mount(512)
        self.start()
        harness.wait_until(lambda: self.pandod.metrics()["pando_disk_warning_bytes"] ==
                           (512 - 64) * MIB // 10, "the threshold")
        self.assertEqual(findings(), [])
        volumes.fill(self.volume, leave=(64 + 32) * MIB)
        harness.wait_until(lambda: findings() == ["disk-nearly-full"], "a finding")

    def test_idle_server_makes_room_when_another_program_takes_the_free_space(self):
        self.mount(512)
        self.start()
        self.rewrite(80)
        harness.wait_until(lambda: self.pandod.metrics()["pando_store_lag_revisions"] == 0,
                           "an idle server")
        volumes.fill(self.volume, leave=16 * MIB)
        harness.wait_until(lambda: volumes.free_bytes(self.volume) > 128 * MIB, "room")
        self.rewrite(300)

    def test_starts_on_a_volume_that_its_log_has_filled(self):
        # The slower the machine, the more of the writes reach LevelDB. There is room for all.
        self.mount(384)
        self.start("--snapshot-wal-bytes=1GiB", "--changes-bytes=16MiB", "--wal-segment-bytes=8MiB")
        self.rewrite(150)
        self.pandod.kill()
        for spare in self.pandod.data_dir.glob("wal/spare*"):
            spare.unlink()
        volumes.fill(self.volume, leave=0)
        self.start()
        self.rewrite(50)
        self.assertLess(size_of(self.pandod.data_dir.glob("snapshots/*.snapshot")), 2 * MIB)

    def test_given_sizes_are_not_lowered(self):
        self.mount(256)
        self.start("--snapshot-wal-bytes=1GiB", "--changes-bytes=256MiB",
                   "--wal-segment-bytes=16MiB", "--disk-reserve=0")
        self.rewrite(90)
        self.assertEqual(self.pandod.stop(), 0)
        data = self.pandod.data_dir
        self.assertEqual(list(data.glob("snapshots/*")), [])
        self.assertEqual(max(path.stat().st_size for path in data.glob("wal/*.wal")), 16 * MIB)
        self.assertGreater(size_of(data.glob("state-*/changes/*")), 89 * MIB)


if __name__ == "__main__":
    harness.main()
