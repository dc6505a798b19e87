"""Debian packages of this build and of earlier releases, for the systemd lab."""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.distribution.locate import Distribution

# The bill of materials is left empty, because it needs the archive and no test of the lab reads it.
_BUILD = """
import sys, pathlib
from kpatch import debian, upstream
home, work, target = map(pathlib.Path, sys.argv[1:])
(work / "out").mkdir()
(work / "bill").write_text("{}")
debian.build(upstream.load(), home, work / "bill", work / "out").replace(target)
"""


def write_package(distribution: Distribution, target: Path, commit: str | None = None) -> None:
    """Packages a distribution with the tool, units and scripts of a commit, or of this checkout."""
    with tempfile.TemporaryDirectory(dir=target.parent) as work:
        source = project_root()
        if commit is not None:
            source = Path(work)
            _run(["git", "-C", str(project_root()), "archive", f"--output={work}/source.tar", commit, "kafka-patch"])
            _run(["tar", "--extract", f"--file={work}/source.tar", f"--directory={work}"])
        command = [sys.executable, "-P", "-c", _BUILD, str(distribution.home), work, str(target)]
        _run(command, PYTHONPATH=str(source / "kafka-patch"), KPATCH_BASE="")


def _run(command: list[str], **variables: str) -> None:
    done = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True)
    if done.returncode:
        raise RackspanError("cannot build a Debian package", observed=done.stderr[-2000:], do="correct that error")
