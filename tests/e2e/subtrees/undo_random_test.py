"""Seeded mistakes on a real server, each followed by the command that takes it back.

The trees have random shapes, kinds and ACLs, and sizes on both sides of the limits of a transaction
and of the history. Their creation is no longer in the history. A command may be killed, and
another client may write during it and after it. Afterwards the tree must be as it was, with all the
changes of that client, unless the command has named the loss before its first write.

SEEDS is a list such as "1,2,3", and STEPS is the number of mistakes for each seed.
"""

import base64
import concurrent.futures
import contextlib
import hashlib
import json
import os
import random
import shlex
import struct
import subprocess
import threading
import time

import harness
from harness import zookeeper_client as zk
from harness.console import Console, basic
from harness.subtree_case import ANN, REFUSED, SubtreeCase
from undo_case import KEPT

SEEDS = [int(seed) for seed in os.environ.get("SEEDS", "3").split(",")]
STEPS = int(os.environ.get("STEPS", "9"))
MIB = 1 << 20
HISTORY_BYTES = 24 * MIB
# These are around the compares of a transaction, and the nodes of a recursive deletion.
NODE_COUNTS = (1, 2, 30, 30, 30, 300, 4096, 4097, 10_000, 10_001)
# These are around a transaction, what the history keeps of one, and half of the history.
DATA_BYTES = (0, 5000, 3 * MIB - 50_000, 4 * MIB, 4 * MIB + 1, 6 * MIB, 6 * MIB, 13 * MIB)
OWNER = "digest:ann:" + base64.b64encode(hashlib.sha1(b"ann:secret").digest()).decode()
OPEN = ["world:anyone:cdrwa"]
ACLS = (OPEN, OPEN, [f"{OWNER}:cdrwa"], [f"{OWNER}:cdrwa", "world:anyone:r"], [f"{OWNER}:dra"])
TAKE_BACK = "pando: to take this back, with the same --auth: "
WRITTEN = "/written-"
READ_ONLY = struct.pack(">ii", 1, 1) + zk.text("world") + zk.text("anyone")
SET_ACL = 7


def random_dump(rng, top):
    count, left = rng.choice(NODE_COUNTS), rng.choice(DATA_BYTES)
    paths = [top]
    for index in range(count - 1):
        paths.append(f"{rng.choice(paths[:20])}/{rng.choice(('n', 'a b', 'it’s'))}{index}")
    parents = {path.rpartition("/")[0] for path in paths}
    lines = [{"format": "pando-dump", "version": 1, "path": top}]
    for index, path in enumerate(rng.sample(paths, count)):
        size = min(left, MIB, MIB if count - index < 14 else rng.choice((0, 10, 100_000, MIB)))
        left -= size
        node = {"path": path, "acl": OPEN if path == top else rng.choice(ACLS),
                "data": rng.choice("xyz") * size or rng.choice(("", None))}
        if path != top and rng.random() < 0.2:
            node |= {"kind": "container"} if path in parents else {"kind": "ttl", "ttl_ms": 10**8}
        lines.append({"kind": "persistent", **node})
    return "".join(json.dumps(line) + "\n" for line in [*lines, {"end": True, "nodes": count}])


class OtherClient:
    """Writes below `top` through ZooKeeper's protocol, and notes what is acknowledged.

    `contents` is the tree as its changes would leave it. It changes a leaf at most once."""

    def __init__(self, client, rng, top, contents, changes_leaves):
        self.client, self.rng, self.top = client, random.Random(rng.random()), top
        self.contents, self.created, self.changed = dict(contents), [], []
        parents = {path.rpartition("/")[0] for path in contents}
        leaves = sorted(set(contents) - parents - {""})
        self.first_leaf = leaves[0] if leaves else ""
        # A move deletes these last.
        self.leaves = leaves[1:][-6:] if changes_leaves else []
        self.change = self.rng.choice((self.set, self.close, self.delete, self.delete))

    def exists(self, path):
        with contextlib.suppress(zk.Failed):
            return bool(self.client.get(path))
        return False

    def create(self):
        with contextlib.suppress(zk.Failed):
            path = self.client.create(self.top + WRITTEN, b"w" * 3000, flags=zk.SEQUENTIAL)
            self.created.append(path)

    def change_leaf(self):
        if self.leaves:
            path = self.leaves.pop()
            with contextlib.suppress(zk.Failed):
                self.change(path)
                self.changed.append(path)

    def set(self, path):
        self.client.set(self.top + path, b"theirs")
        self.contents[path] = (hash("theirs"), *self.contents[path][1:])

    def close(self, path):
        self.client.call(SET_ACL, zk.text(self.top + path) + READ_ONLY + b"\xff" * 4)
        data, _, *rest = self.contents[path]
        self.contents[path] = (data, ["world:anyone:r"], *rest)

    def delete(self, path):
        self.client.delete(self.top + path)
        del self.contents[path]


class Mistakes(SubtreeCase):
    FLAGS = (f"--changes-bytes={HISTORY_BYTES}", "--store-interval=2ms", "--container-lifetime=1h")

    def client(self):
        client = zk.Client(self.pandod)
        client.connect()
        client.add_auth("digest", "ann:secret")
        return contextlib.closing(client)

    def contents(self, top):
        """Returns what an undo promises to bring back, without the other writer's nodes."""
        if self.pandod.pando("stat", top, *ANN, check=False).returncode != 0:
            return {}
        return {path: (hash(node["data"]), node["acl"], node["kind"], node.get("ttl_ms"))
                for path, node in self.nodes(top, *ANN).items() if WRITTEN not in path}

    def assert_contents(self, top, expected):
        found = self.contents(top)
        wrong = [path for path in {*found, *expected} if found.get(path) != expected.get(path)]
        self.assertEqual(sorted(wrong)[:5], [], f"{len(wrong)} nodes differ")

    def outlive_the_history(self):
        with self.client() as client:
            for _ in range(HISTORY_BYTES // 2_000_000 + 3):
                client.delete(client.create("/flood", b"f" * 1_000_000))

    @contextlib.contextmanager
    def meanwhile(self, other, disturbance):
        """Lets the other client create nodes throughout, or change a leaf in a step of a move."""
        stop = threading.Event()
        is_due = {"copy": lambda: other.exists(f"{other.top}-moved"),
                  "deletion": lambda: not other.exists(other.top + other.first_leaf)}

        def write():
            while disturbance in is_due and not stop.wait(0.001):
                if is_due[disturbance]():
                    other.change_leaf()
                    return
            for _ in range(300 if disturbance == "creations" else 0):
                other.create()
                if stop.wait(0.01):
                    return

        with concurrent.futures.ThreadPoolExecutor() as threads:
            writer = threads.submit(write)
            try:
                yield
            finally:
                stop.set()
            writer.result()

    def run_command(self, words, kill_after_s):
        """Returns the exit status and stderr. A kill follows the line about taking it back."""
        process = self.popen([harness.PANDO, *words, *ANN, "--timeout=60s"],
                             stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                             env=self.pandod.environment())
        said = []
        for line in process.stderr:
            said.append(line)
            if kill_after_s is not None and line.startswith(TAKE_BACK):
                time.sleep(kill_after_s)
                process.kill()
        return process.wait(), "".join(said)

    def random_folder(self, rng, top, before):
        """Returns a folder with new files, and with some for the open leaves of the tree."""
        folder = self.folder / top.lstrip("/")
        folder.mkdir()
        parents = {path.rpartition("/")[0] for path in before}
        leaves = [path for path, (_, acl, *_) in before.items()
                  if acl == OPEN and path not in parents and path.count("/") == 1]
        for path in (*leaves, *(f"/file{index}" for index in range(rng.choice(NODE_COUNTS)))):
            (folder / path[1:]).write_text(rng.choice(("", "imported")))
        return folder

    def words_of(self, mistake, rng, top, before):
        if mistake == "rm":
            return ["rm", "-r", top]
        if mistake == "acl":
            return ["acl", "set", "-R", top, "auth::cdrwa", "ip:10.0.0.1:r"]
        if mistake == "import":
            return ["import", self.random_folder(rng, top, before), top]
        if mistake == "mv":
            return ["mv", top, f"{top}-moved", *rng.choice(([], ["--no-acls"]))]
        if mistake == "restore":
            return ["undo", top, "--yes", "--partial"]
        if mistake == "load":
            (self.folder / "dump").write_text(random_dump(rng, top))
            return ["load", self.folder / "dump", "--delete", "--force"]
        return ["undo", top, "--backup", self.folder / "backup", "--yes"]

    def by_command(self, mistake, rng, top, before):
        words = self.words_of(mistake, rng, top, before)
        steps = ("copy", "deletion", "deletion") if mistake == "mv" else ()
        disturbance = rng.choice(("none", "creations", *steps))
        kill_after_s = rng.choice((0, 0.01, 0.05, 0.3)) if rng.random() < 0.35 else None
        with self.client() as client:
            other = OtherClient(client, rng, top, before, mistake in ("mv", "restore"))
            with self.meanwhile(other, disturbance):
                status, said = self.run_command(words, kill_after_s)
            print(f"  {disturbance}: exit {status}, {said[-300:]!r}", flush=True)
            other.change_leaf()
            other.create()
        commands = [line.removeprefix(TAKE_BACK) for line in said.splitlines()
                    if line.startswith(TAKE_BACK)]
        if mistake == "mv" and status == REFUSED:
            self.assert_contents(f"{top}-moved", {})
        if not commands and status != 0:
            self.assertEqual(status, REFUSED)
            self.assertRegex(said, "nothing was (moved|(written|deleted).* (be undone|meanwhile))")
        self.assertLessEqual(len(commands), 1)
        for command in commands:
            words = shlex.split(command)[1:]
            self.take_back(*words, *(["--yes"] if words[0] == "undo" else []))
        self.assert_contents(top, other.contents)
        self.assert_contents(f"{top}-moved", {})
        self.assertLessEqual(set(other.created), set(self.out("ls", "-R", top, *ANN).splitlines()))
        if mistake == "mv":
            quotas = self.out("ls", "-R", "/zookeeper/quota").split()
            self.assertIn(f"/zookeeper/quota{top}/zookeeper_limits", quotas)
            self.assertNotIn(f"/zookeeper/quota{top}-moved/zookeeper_limits", quotas)

    def take_back(self, *words):
        done = self.pandod.pando(*words, *ANN, timeout_s=300, check=False)
        # An undo fails if it leaves a node as the other client has written it.
        self.assertEqual(done.returncode, REFUSED if KEPT in done.stderr else 0, done.stderr)

    def by_console(self, top, before):
        console = Console(self.pandod.environment(), "--timeout=60s")
        try:
            login = basic("ann", "secret")
            reply = console.call("DELETE", f"/v1/nodes{top}?recursive&batches", "", login)
            if reply.status == 200:
                self.take_back(*shlex.split(reply.json["take_back"])[1:], "--yes", "--timeout=60s")
            else:
                self.assertIn("cannot be undone", reply.json["message"])
        finally:
            console.close()
        self.assert_contents(top, before)

    def by_zookeeper_client(self, top, before):
        with self.client() as client:
            xids = [client.ask(zk.DELETE, zk.text(top + path) + b"\xff" * 4)
                    for path in sorted(before, reverse=True)]
            for xid in xids:
                client.answer(xid)
        self.take_back("undo", top, "--yes", "--timeout=60s")
        self.assert_contents(top, before)

    def test_the_printed_command_brings_the_tree_back(self):
        kinds = ["rm", "mv", "load", "undo", "restore", "console", "zookeeper", "acl", "import"]
        for seed in SEEDS:
            rng = random.Random(seed)
            order = rng.sample(kinds, len(kinds))
            for step in range(STEPS):
                with self.subTest(seed=seed, step=step):
                    self.make_mistake(order[step % len(order)], rng, f"/tree-{seed}-{step}")

    def test_a_node_that_another_client_creates_during_a_command_is_kept(self):
        self.out("create", "/app")
        first = json.loads(self.out("stat", "-o", "json", "/app"))["stat"]["create_revision"] + 1
        with self.client() as client:
            client.create("/app/theirs", b"kept")
        self.out("acl", "set", "-R", "/app", "world:anyone:cdrw", "auth::a", *ANN)
        last = json.loads(self.out("status", "-o", "json"))["members"][0]["applied"]
        done = self.fails(REFUSED, KEPT, "undo", "/app", f"--changes={first}..{last}", "-y", *ANN)
        self.assertEqual(self.out("get", "/app/theirs"), "kept")
        self.assertIn("this keeps 1 node", done.stderr)
        self.assertEqual(self.contents("/app")[""][1], OPEN)

    def make_mistake(self, mistake, rng, top):
        if mistake == "undo":
            self.out("create", top)
            self.out("snapshot", "save", self.folder / "backup")
        if mistake == "restore":
            self.out("txn", "-", input="".join(f"create {top}/{name} -p\n" for name in "abc"))
        loaded = f"{top}/gone" if mistake == "restore" else top
        self.out("load", "-", *ANN, "--timeout=60s", input=random_dump(rng, loaded))
        if mistake == "mv":
            self.out("quota", "set", top, "--max-nodes=20000")
        self.outlive_the_history()
        if mistake == "restore" and self.pandod.pando("rm", "-r", loaded, *ANN, "--timeout=60s",
                                                      check=False).returncode != 0:
            self.out("rm", f"{top}/a")
        before = self.contents(top)
        print(f"{top}: {mistake} on {len(before)} nodes", flush=True)
        if mistake == "console":
            self.by_console(top, before)
        elif mistake == "zookeeper":
            self.by_zookeeper_client(top, before)
        else:
            self.by_command(mistake, rng, top, before)
        self.out("rm", "-rf", top, f"{top}-moved", "--no-undo", *ANN, "--timeout=60s")


if __name__ == "__main__":
    harness.main()
