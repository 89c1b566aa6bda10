"""Tests that the packages and the image never get Debian's gRPC unless it is asked for by name."""

import shutil
import subprocess

import harness
from harness.system import ROOT


@harness.smoke
class WithoutMicromamba(harness.TestCase):
    def test_build_stops_before_it_installs_or_compiles_anything(self) -> None:
        shutil.copytree(ROOT / "scripts", self.folder / "scripts")
        tools = self.folder / "tools"
        tools.mkdir()
        for name in ("bash", "cat", "dirname"):
            (tools / name).symlink_to(shutil.which(name))
        done = subprocess.run([self.folder / "scripts/package"], env={"PATH": tools}, text=True,
                              capture_output=True)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stderr, "micromamba is missing.*GRPC=system")
        self.assertFalse((self.folder / "build").exists())


if __name__ == "__main__":
    harness.main()
