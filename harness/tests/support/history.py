"""Files of earlier commits."""

import subprocess
from pathlib import Path

import pytest

from harness.common.paths import project_root


def unpack(tree: str, folder: Path, *paths: str) -> Path:
    """Writes a commit or `COMMIT:FOLDER`, or only these paths of it, into the folder. Skips the test without it."""
    archive = subprocess.run(["git", "archive", tree, *paths], cwd=project_root(), capture_output=True)
    if archive.returncode:
        pytest.skip(f"{tree} is not in the git history")
    folder.mkdir(exist_ok=True)
    subprocess.run(["tar", "-x", "-C", folder], input=archive.stdout, check=True)
    return folder
