"""kazoo_locks.py: tests that kazoo's recipes and `pando lock` never hold the same path together."""

import subprocess
import sys

from kazoo_suite import KAZOO, VENV

if __name__ == "__main__":
    subprocess.run([KAZOO / "install"], check=True)
    python = VENV.absolute() / "bin" / "python"
    sys.exit(subprocess.run([python, KAZOO / "beside_pando_locks.py"], check=False).returncode)
