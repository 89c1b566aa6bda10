"""The programs in README.md."""

from __future__ import annotations

import os
import pathlib
import re
import subprocess
import sys

from ensemble import Ensemble

README = pathlib.Path(__file__).resolve().parents[1] / "README.md"
OUTPUTS = [
    "somebody was faster: /app/color\nchildren: ['color']\nevent: /app/color\n",
    "written under the lock: True\nlost: False\nleader: b'host-1:8080'\n"
    "members: {'host-1': b'10.0.0.1:80'}\nsize: b'3' CREATED\n",
    "job: b'sweep'\n",
]


def test_quickstart(ensemble: Ensemble, tmp_path: pathlib.Path) -> None:
    blocks = re.findall(r"^```python\n(.*?)^```", README.read_text(), re.DOTALL | re.MULTILINE)
    assert len(blocks[0].splitlines()) <= 20
    (tmp_path / "test_application.py").write_text(blocks.pop())
    subprocess.run([sys.executable, "-m", "pytest"], cwd=tmp_path, timeout=60, check=True)
    environment = {**os.environ, "PANDO_ENDPOINTS": ",".join(ensemble.endpoints)}
    for block, expected in zip(blocks, OUTPUTS, strict=True):
        out = subprocess.check_output(
            [sys.executable, "-c", block], env=environment, text=True, timeout=30
        )
        assert out == expected
