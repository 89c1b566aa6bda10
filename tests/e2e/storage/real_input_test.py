"""Imports the configuration and documentation of this machine, exports it, and compares both.

Meanwhile a watch streams every change, snapshots are taken, log segments are deleted, the change
log is trimmed, and the server is killed twice. The test expects no particular names or numbers of
files.
"""

import collections
import json
import os
import pathlib
import re
import shutil
import signal
import stat
import subprocess

import harness

ROOTS = ("/etc", "/usr/share/doc")
VALUE_BYTES_MAX = 256 << 10

# With these limits, snapshots and deletions happen continuously instead of about once an hour.
LIMITS = (f"--max-value-bytes={VALUE_BYTES_MAX}B", "--wal-segment-bytes=256KiB",
          "--changes-bytes=32MiB", "--snapshot-interval=1s", "--snapshot-wal-bytes=1MiB",
          "--store-interval=20ms")
HAPPENS_AT_LEAST = 20
COUNTED = ("pando_store_snapshots_total", "pando_wal_deleted_segments_total",
           "pando_changes_deleted_segments_total")

STEP_S = harness.DEADLINE_S
# In nodes. The input may be larger than the change log, so a slow watch would be COMPACTED.
WATCH_LAG_MAX = 500


def unescape(path):
    """Returns a path from a report as bytes, without escape sequences."""
    return re.sub(rb"\\(\\|x[0-9a-f]{2})",
                  lambda m: b"\\" if m[1] == b"\\" else bytes([int(m[1][1:], 16)]), path)


def reported(report):
    """Returns {path relative to the imported root: reason}."""
    lines = report.read_bytes().splitlines()
    return {unescape(path): reason.decode()
            for path, reason in (line.split(b"\t", 1) for line in lines)}


class RealInput(harness.TestCase):
    def setUp(self):
        super().setUp()
        self.counted = collections.Counter()
        self.pandod = self.server(*LIMITS).start()
        # The input is a copy, because the machine's files may change while the test runs. The copy
        # lacks the files that this user may not read.
        subprocess.run(["cp", "-R", *ROOTS, self.folder], stderr=subprocess.DEVNULL, check=False)
        self.roots = [str(self.folder / os.path.basename(root)) for root in ROOTS]

    def count(self):
        """Returns the server's counters since its last start."""
        metrics = self.pandod.metrics()
        return collections.Counter({name: int(metrics[name]) for name in COUNTED})

    def kill(self):
        self.counted += self.count()
        self.pandod.kill()

    def importing(self, root):
        """Starts an import. Returns its process and its report."""
        report = self.folder / f"skipped{root.replace('/', '-')}"
        return subprocess.Popen(
            [harness.PANDO, "import", "-o", "json", "--timeout", f"{STEP_S}s", "--report",
             str(report), root, root], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, text=True, env=self.pandod.environment()), report

    def end_of(self, process):
        """Waits for the end of an import. Returns its summary."""
        self.addCleanup(process.kill)
        out, err = process.communicate(timeout=harness.DEADLINE_S)
        self.assertTrue(out, f"{err}\n{self.pandod.log()}")
        summary = json.loads(out)
        self.assertEqual(process.returncode, 1 if summary["skipped"] else 0, err)
        return summary

    def nodes(self):
        """Returns {path: stat} of all nodes except the root."""
        listed = self.pandod.pando("ls", "-R", "-o", "json", "/", "--timeout", f"{STEP_S}s")
        return {node["path"]: node["stat"] for node in json.loads(listed.stdout)}

    def expected(self, skipped_of):
        """Copies the input without the skipped files. Returns the copy's path."""
        copy = self.folder / "expected"
        for root, skipped in skipped_of.items():
            top = os.fsencode(root)
            for folder, names, files in os.walk(top):
                relative = os.path.relpath(folder, top)
                here = b"" if relative == b"." else relative + b"/"
                to = os.path.join(os.fsencode(copy), folder.lstrip(b"/"))
                os.makedirs(to)
                names[:] = [name for name in names if here + name not in skipped]
                links = [name for name in names if os.path.islink(os.path.join(folder, name))]
                for name in links + files:
                    if here + name not in skipped:
                        shutil.copyfile(os.path.join(folder, name), os.path.join(to, name),
                                        follow_symlinks=False)
        return copy

    def assert_rightly_skipped(self, root, skipped):
        for relative, reason in skipped.items():
            path = os.path.join(os.fsencode(root), relative)
            status = os.lstat(path)
            if stat.S_ISREG(status.st_mode) and os.access(path, os.R_OK):
                self.assertTrue("max-value-bytes" in reason or "can hold" in reason, reason)
                self.assertGreater(status.st_size, VALUE_BYTES_MAX, path)
            else:
                self.assertFalse(stat.S_ISDIR(status.st_mode) and os.access(path, os.R_OK), path)

    def assert_seen_once(self, events, nodes):
        """Checks that the events are the complete history of exactly these nodes."""
        history = collections.defaultdict(list)
        last = 0
        for event in events:
            self.assertGreaterEqual(event["revision"], last)
            last = event["revision"]
            text = event.get("data")
            self.assertIn("data" if "data" in event else "data_base64", event)
            if text is not None:
                self.assertEqual(len(text.encode()), event["stat"]["data_length"])
            history[event["path"]].append((event["revision"], event["kind"], event["stat"]))
        self.assertEqual(set(history), set(nodes))
        for path, happened in history.items():
            revisions = [revision for revision, _, _ in happened]
            self.assertEqual(revisions, sorted(set(revisions)), path)
            kinds = [kind for _, kind, _ in happened]
            # The version is the number of data changes, so no event is missing or repeated.
            self.assertEqual(kinds, ["CREATED"] + ["DATA_CHANGED"] * nodes[path]["version"], path)
            self.assertEqual(revisions[0], nodes[path]["create_revision"], path)
            self.assertEqual(revisions[-1], nodes[path]["modify_revision"], path)
            self.assertEqual([entry["version"] for _, _, entry in happened],
                             list(range(len(happened))), path)

    def test_import_and_export_survive_server_kills(self):
        watch = harness.Watcher(self.pandod, "/", "--timeout", f"{STEP_S}s",
                                out=self.folder / "events")
        self.addCleanup(lambda: watch.stop())
        harness.wait_until(lambda: self.pandod.metrics().get("pando_watch_streams") == 1,
                           "watching")

        events, seen = self.enterContext(open(watch.out, "rb")), 0

        def has_seen(nodes):
            nonlocal seen
            seen += events.read().count(b"\n")
            return seen > nodes - WATCH_LAG_MAX

        def paced(process):
            """Pauses an import while the watch is far behind. Returns the number of nodes."""
            nodes = self.pandod.metrics()["pando_tree_nodes"]
            if not has_seen(nodes):
                process.send_signal(signal.SIGSTOP)
                try:
                    harness.wait_until(lambda: has_seen(nodes), "the watch to catch up")
                finally:
                    process.send_signal(signal.SIGCONT)
            return nodes

        # Kill the server during an import. The import and the watch must continue.
        reports, said = {}, {}
        for root in self.roots:
            total = sum(1 + len(files) for _, _, files in os.walk(root))
            before = self.pandod.metrics()["pando_tree_nodes"]
            process, reports[root] = self.importing(root)
            if root == self.roots[-1]:
                harness.wait_until(lambda: paced(process) > before + total / 3,
                                   "a third of the import")
                self.kill()
                self.assertIsNone(process.poll(), "killed after the end of the import")
                self.pandod.start()
            harness.wait_until(lambda: paced(process) and process.poll() is not None,
                               "the end of the import")
            said[root] = self.end_of(process)
        skipped = {root: reported(report) for root, report in reports.items()}
        for root in self.roots:
            self.assertEqual(said[root]["skipped"], len(skipped[root]))
            self.assert_rightly_skipped(root, skipped[root])

        # Import the smaller root repeatedly, until each counter is high enough.
        def often_enough():
            counted = self.counted + self.count()
            if all(counted[name] >= HAPPENS_AT_LEAST for name in COUNTED):
                return True
            self.end_of(self.importing(self.roots[0])[0])
            return False

        harness.wait_until(often_enough, f"{HAPPENS_AT_LEAST} of each of {COUNTED}")
        nodes = self.nodes()
        above = {self.folder, *self.folder.parents} - {pathlib.Path("/")}
        self.assertEqual(sum(done["files"] + done["folders"] for done in said.values()) +
                         len(above), len(nodes))
        watch.wait_for(max(stat["modify_revision"] for stat in nodes.values()))

        # Kill the server again. A new watch continues where the last one ended.
        self.kill()
        watch.stop()
        self.pandod.start()
        watch = harness.Watcher(self.pandod, "/", "--from", watch.last_revision() + 1,
                                out=watch.out)
        exported = self.folder / "exported"
        self.pandod.pando("export", "/", exported)
        self.pandod.pando("create", "/last")
        nodes = self.nodes()
        watch.wait_for(nodes["/last"]["create_revision"])
        watch.stop()

        diff = subprocess.run(["diff", "-r", "--no-dereference", self.expected(skipped), exported],
                              capture_output=True, text=True, errors="replace")
        self.assertEqual((diff.returncode, diff.stdout[:4000]), (0, ""))
        self.assert_seen_once(watch.events(), nodes)
        status, _ = self.pandod.http("/readyz")
        self.assertEqual(status, 200)
        self.pandod.stop()
        check = subprocess.run([harness.PANDOD, "--check", self.pandod.data_dir],
                               capture_output=True, text=True, timeout=harness.DEADLINE_S)
        self.assertEqual(check.returncode, 0, check.stdout + check.stderr)
        print({name: self.counted[name] for name in COUNTED}, len(nodes), "nodes")


if __name__ == "__main__":
    harness.main()
