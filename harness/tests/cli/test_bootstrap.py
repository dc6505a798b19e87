"""The bootstrap script names what is missing; it never half-installs."""

import hashlib
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from harness.cli.system_packages import BUILD
from harness.common.errors import Exit
from harness.common.paths import project_root

_ALL = ("bash", "readlink", "dirname", "id", "grep", "mktemp", "tail", "sha256sum", "cat", "tr")


@pytest.fixture
def bare(tmp_path: Path) -> Path:
    """A PATH with only what every Debian has, and a user who is not root."""
    folder = tmp_path / "bin"
    folder.mkdir()
    for name in _ALL:
        for place in ("/usr/bin", "/bin"):
            if Path(place, name).exists():
                (folder / name).symlink_to(Path(place, name))
                break
    (folder / "id").unlink()
    (folder / "id").write_text("#!/bin/bash\necho 1000\n")
    (folder / "id").chmod(0o755)
    return folder


def _run(path: Path) -> subprocess.CompletedProcess[str]:
    env = {"PATH": str(path), "HOME": os.environ["HOME"]}
    for name in ("rackspan", "requirements.lock"):
        shutil.copy(project_root() / name, path.parent)
    command = [str(path.parent / "rackspan"), "ls"]
    return subprocess.run(command, env=env, capture_output=True, text=True, timeout=60, check=False)


def test_a_complete_environment_needs_no_other_python_until_the_lock_changes(bare: Path, tmp_path: Path) -> None:
    python = tmp_path / ".venv" / "bin" / "python"
    python.parent.mkdir(parents=True)
    python.write_text("#!/bin/bash\necho 3.15\n")
    python.chmod(0o755)
    digest = hashlib.sha256((project_root() / "requirements.lock").read_bytes()).hexdigest()
    for stamp, code in ((digest, Exit.OK), ("0" * 64, Exit.ENVIRONMENT)):
        (tmp_path / ".venv" / "stamp").write_text(f"3.15 {stamp}  -")
        assert _run(bare).returncode == code


def test_what_is_missing_is_named_exactly(bare: Path) -> None:
    (bare / "python3").symlink_to(sys.executable)
    done = _run(bare)
    assert done.returncode == Exit.ENVIRONMENT
    first, second = done.stderr.splitlines()
    assert first.startswith("missing on this machine: g++ ")
    named = [package for package in first.split()[5:] if package != "libzmq3-dev"]
    assert named == [p for need in BUILD for p in need.packages if p in named]  # what a build needs, by one message
    assert "gradle" in named and "git" in named
    assert second.startswith("install them (Debian, Ubuntu: sudo apt-get install g++ ")


def test_a_missing_or_old_python_is_named(bare: Path) -> None:
    assert "needs Python 3.15 or later, and PATH has no python3." in _run(bare).stderr
    (bare / "python3").write_text('#!/bin/bash\n[ "$1" = --version ] && echo Python 3.11.2\n')
    (bare / "python3").chmod(0o755)
    done = _run(bare)
    assert (done.returncode, "and PATH has Python 3.11.2." in done.stderr) == (Exit.ENVIRONMENT, True)


def test_paths_are_those_of_the_callers_folder(tmp_path: Path) -> None:
    (tmp_path / "own.yaml").write_text("racks: {a: 1}\ncontroler: 1\n")
    command = [str(project_root() / "rackspan"), "up", "--file", "own.yaml"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == Exit.USAGE
    assert "error: own.yaml is not valid\n  observed: line 2: no key 'controler'; did you mean " in done.stderr


def test_the_lock_has_versions_and_hashes_and_no_source_of_packages() -> None:
    lines = (project_root() / "requirements.lock").read_text(encoding="utf-8").splitlines()
    allowed = re.compile(r"[\w.\[\],-]+==[\w.!]+ \\|    --hash=sha256:[0-9a-f]{64}( \\)?|#.*|")
    assert [line for line in lines if not allowed.fullmatch(line)] == []
