"""differential.py [--self|--record|--recorded] [FLAG…]: plays random programs on a real ZooKeeper
and on three servers of Pando. Passes FLAGs to the fuzzer (-help lists them).

--self compares two ZooKeeper servers; any difference is a bug of the fuzzer. --record saves
ZooKeeper's responses to a few programs, and --recorded compares Pando with them, for CI, which has
no ZooKeeper.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from harness import servers

# Pando's limits, so that they cause no differences.
TIMEOUTS_MS = (4_000, 600_000)

RECORDING = servers.COMPAT / "testdata" / "zookeeper-3.10.0.json.gz"


def fuzzer():
    """Builds the fuzzer, unless COMPAT_DIFFERENTIAL names a binary."""
    if "COMPAT_DIFFERENTIAL" in os.environ:
        return os.environ["COMPAT_DIFFERENTIAL"]
    binary = servers.BUILD / "differential"
    servers.need("go", "golang")
    subprocess.run(["go", "build", "-o", str(binary), "./differential"], cwd=servers.COMPAT,
                   check=True)
    return str(binary)


def main():
    mode = next(iter({"--self", "--record", "--recorded"} & set(sys.argv)), None)
    flags = [flag for flag in sys.argv[1:] if flag != mode]
    folder = pathlib.Path(tempfile.mkdtemp(prefix="pando-differential-"))
    started = {}
    if mode != "--recorded":
        started["zookeeper"] = servers.ZooKeeper(folder / "zookeeper", timeouts_ms=TIMEOUTS_MS)
    if mode == "--self":
        started["pando"] = servers.ZooKeeper(folder / "other", timeouts_ms=TIMEOUTS_MS)
    elif mode != "--record":
        started["pando"] = servers.Pando(folder / "pando")
    if mode == "--record":
        flags = [f"-record={RECORDING}", "-ops=5000", *flags]
    elif mode == "--recorded":
        flags = [f"-recording={RECORDING}", *flags]
    try:
        for name, server in started.items():
            server.start()
            flags.append(f"-{name}={','.join(server.addresses)}")
        explained = servers.COMPAT / "explained.json"
        done = subprocess.run([fuzzer(), f"-explained={explained}", *flags], check=False)
    finally:
        for server in started.values():
            server.close()
    if done.returncode == 0:
        shutil.rmtree(folder)
    else:
        print(f"logs and data: {folder}")
    sys.exit(done.returncode)


if __name__ == "__main__":
    main()
