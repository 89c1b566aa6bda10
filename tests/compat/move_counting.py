"""move_counting.py [--seed N]: tests that a live copy counts like its original, with three real
ZooKeeper servers, in both directions. Random writes go on while the copy follows, and the ZooKeeper
server that it uses is killed. Prints how long it takes to export a version of a million.
"""

import argparse
import contextlib
import pathlib
import random
import struct
import time

import harness
from compat import counting
from compat.mover import Mover
from harness import servers
from harness import zookeeper_client as zk

MULTI = 14
# The default of --max-repeats.
REPEATS = 1_000_000
SESSION_MS = 600_000  # these clients send no pings


def client_of(address: str) -> zk.Client:
    client = zk.Client(None, timeout_s=60, port=int(address.rsplit(":", 1)[1]))
    client.connect(timeout_ms=SESSION_MS)
    return client


def check_following(verb: str, zookeeper: servers.ZooKeeper, pando: harness.Server,
                    rng: random.Random) -> None:
    top = f"/{verb}"
    # The copy uses the first server. The leader comes last, and stays up.
    addresses = zookeeper.endpoints("zookeeper")[::-1]
    sides = [client_of(addresses[-1]), client_of(f"127.0.0.1:{pando.ports[3]}")]
    source, target = sides if verb == "import" else sides[::-1]
    source.create(top)
    counting.churn(source, top, rng, 20)
    with contextlib.closing(Mover(verb, addresses, pando, "--verify", top=top)) as mover:
        mover.wait_said("following")
        counting.churn(source, top, rng, 25)
        zookeeper.kill(addresses[0])
        counting.churn(source, top, rng, 25)
        mover.stop()
    assert counting.counters(target, top) == counting.counters(source, top)
    numbers = [side.create(f"{top}/queue/n-", flags=zk.SEQUENTIAL) for side in sides]
    assert numbers[0] == numbers[1], numbers
    zookeeper.start()


def check_dry_run(zookeeper: servers.ZooKeeper, pando: harness.Server) -> None:
    """Checks that the dry run of an export reports the same as the export."""
    source = client_of(f"127.0.0.1:{pando.ports[3]}")
    for path in ("/dry", "/dry/top", "/dry/top/closed", "/dry/top/closed/child", "/dry/top/fine"):
        source.create(path)
    source.set("/dry/top/fine", b"1")
    source.answer(counting.ask_set_acl(source, "/dry/top/closed", 1))
    source.create("/dry/top/unknown", acl=[(31, "world", "anyone"), (31, "sasl", "ada")])
    said = [pando.pando("export", "zookeeper", zookeeper.addresses[0], "/dry/top", word,
                        check=False).stderr.splitlines() for word in ("--dry-run", "--once")]
    assert said[0] == said[1], said
    skipped = [line.split()[2] for line in said[0] if line.startswith("pando: skipped")]
    assert skipped == ["/dry/top/closed:", "/dry/top/closed/child:", "/dry/top/unknown:"], said


def check_repeats(zookeeper: servers.ZooKeeper, pando: harness.Server) -> None:
    source = client_of(f"127.0.0.1:{pando.ports[3]}")
    source.create("/old")
    header = struct.pack(">i?i", zk.SET_DATA, False, -1)
    part = header + zk.text("/old") + zk.text(b"data") + struct.pack(">i", -1)
    for _ in range(REPEATS // 4_000):
        source.call(MULTI, part * 4_000 + struct.pack(">i?i", -1, True, -1))
    began = time.monotonic()
    pando.pando("export", "zookeeper", zookeeper.addresses[0], "/old", "--once", "--verify",
                timeout_s=600)
    print(f"raised a version to {REPEATS} in {time.monotonic() - began:.1f} s")
    assert client_of(zookeeper.addresses[0]).get("/old")[:2] == (b"data", REPEATS)


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--seed", type=int, default=1)
    rng = random.Random(parser.parse_args().seed)
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(harness.scratch_folder("move-counting"))
        zookeeper = stack.enter_context(contextlib.closing(servers.ZooKeeper(
            pathlib.Path(folder, "zookeeper"), count=3, timeouts_ms=(4_000, SESSION_MS))))
        pando = stack.enter_context(contextlib.closing(harness.Server(folder)))
        zookeeper.start()
        pando.start()
        for verb in ("import", "export"):
            check_following(verb, zookeeper, pando, rng)
        check_dry_run(zookeeper, pando)
        check_repeats(zookeeper, pando)
    print("move_counting: passed")


if __name__ == "__main__":
    main()
