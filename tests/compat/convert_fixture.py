#!/usr/bin/env python3
"""Records the files of real ZooKeepers, with their trees, for the tests in tests/e2e/migration.

Each folder of the archive has data/, perhaps logs/, and expected.json.
"""

import contextlib
import json
import pathlib
import shutil
import tarfile
import tempfile

from compat import tree_dump
from compat.random_writes import Writer, create, create_ttl
from compat.released_zookeeper import ReleasedZooKeeper, superuser
from harness import servers
from harness import zookeeper_client as zk

ARCHIVE = servers.COMPAT / "testdata" / "zookeeper-data-dirs.tar.xz"
WRITES = 150


def record(zookeeper: ReleasedZooKeeper, restart: bool) -> None:
    zookeeper.start()
    has_kinds = not zookeeper.version.startswith("3.4.")
    with contextlib.closing(Writer(zookeeper.version, zookeeper.port, has_kinds)) as writer:
        writer.write(WRITES, burst=10)
        if restart:
            zookeeper.kill()
            zookeeper.start()
            writer.reconnect()
        writer.write(WRITES, burst=10)
        requests = [create("/locks"), create("/locks/held", flags=zk.EPHEMERAL)]
        if has_kinds:
            # The test deletes their children, and waits for them to go.
            requests += [create_ttl("/ttl", 1), create("/ttl/child"),
                         create("/container", flags=zk.CONTAINER, opcode=zk.CREATE_CONTAINER),
                         create("/container/child")]
        tree_dump.call_all(writer.sessions[0].client, requests)
    with contextlib.closing(superuser(zookeeper.port)) as client:
        tree = tree_dump.dump(client)
        # It is idle, so these are the files that a kill leaves. Counting on changes them.
        copy = zookeeper.folder.with_name(zookeeper.version)
        for folder in {zookeeper.data_dir, zookeeper.log_dir}:
            shutil.copytree(folder, copy / folder.name)
        expected = {"tree": tree, "last_zxid": client.zxid,
                    "counts": tree_dump.count_on(client, tree),
                    "sessions": [[one.id, one.password.hex()] for one in writer.sessions]}
    (copy / "expected.json").write_text(json.dumps(expected, sort_keys=True))


def main() -> None:
    small: dict[str, object] = {"snapCount": 100, "preAllocSize": 16}
    with tempfile.TemporaryDirectory(prefix="pando-convert-") as name, \
            tarfile.open(ARCHIVE, "w:xz") as archive:
        for version, properties, myid in [
            ("3.4.14", {"preAllocSize": 16}, None),
            ("3.6.4", {**small, "snapshot.compression.method": "gz"}, 0),
            ("3.8.4", small, None),
            ("3.9.5", {**small, "snapshot.compression.method": "snappy"}, 200),
        ]:
            zookeeper = ReleasedZooKeeper(pathlib.Path(name) / "running", version, properties, myid,
                                          log_dir=myid == 200)
            try:
                record(zookeeper, restart=myid is not None)
            finally:
                zookeeper.kill()
            archive.add(pathlib.Path(name) / version, version)


if __name__ == "__main__":
    main()
