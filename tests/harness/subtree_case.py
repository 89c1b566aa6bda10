"""What the tests of the commands for subtrees share: one server for a whole class."""

import json
import pathlib
import shutil
import tempfile

import harness
from harness import zookeeper_client

ANN = ("--auth", "digest:ann:secret")
BOB = ("--auth", "digest:bob:secret")
REFUSED, USAGE = 1, 2


class SubtreeCase(harness.TestCase):
    """Each test has a node of its own, `top`, which does not exist yet."""

    FLAGS = ()

    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(tempfile.mkdtemp(prefix="pando-e2e-"))
        cls.addClassCleanup(shutil.rmtree, folder, ignore_errors=True)
        cls.pandod = harness.Server(folder, *cls.FLAGS)
        cls.addClassCleanup(cls.pandod.close)
        cls.pandod.start()

    def setUp(self):
        super().setUp()
        self.top = "/" + self.id().rsplit(".", 1)[1]

    def out(self, *words, **run):
        return self.pandod.pando(*words, **run).stdout

    def json(self, *words, **run):
        return json.loads(self.out(*words, "-o", "json", **run))

    def fails(self, status, says, *words, **run):
        done = self.pandod.pando(*words, check=False, **run)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertRegex(done.stderr, says)
        return done

    def create(self, *paths):
        """Creates `top` and the given paths below it, each with its own path as data."""
        lines = [f"create {json.dumps(self.top + path, ensure_ascii=False)} "
                 f"{json.dumps(path, ensure_ascii=False)}\n" for path in ("", *paths)]
        for start in range(0, len(lines), 4000):
            self.out("txn", "-", input="".join(lines[start:start + 4000]))

    def revision(self):
        """Returns the revision of a new write, as text."""
        path = self.out("create", "-s", "/mark-").strip()
        return str(self.json("get", path)["stat"]["create_revision"])

    def session(self):
        """Returns a ZooKeeper client and the id of its session."""
        client = zookeeper_client.Client(self.pandod)
        self.addCleanup(client.close)
        return client, client.connect()[1]

    def nodes(self, path, *flags):
        """Returns the lines of a dump by their paths relative to `path`."""
        lines = [json.loads(line) for line in self.out("dump", path, *flags).splitlines()]
        return {line.pop("path")[len(path):]: line for line in lines[1:-1]}
