"""The sanity test and rack outage plan of earlier releases pass, unchanged, on the current harness and brokers."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from harness.common.paths import project_root


@pytest.mark.cluster
@pytest.mark.variant
@pytest.mark.timeout(3600)
@pytest.mark.parametrize(
    ("release", "runner"),
    [
        ("d2a541629b", "harness.runner.session"),
        ("20069cf", "harness.ducktape_support.session"),
        ("18fb57f6", "harness.ducktape_support.session"),
        ("51e7c603", "harness.ducktape_support.session"),
    ],
)
def test_the_sanity_test_and_the_outage_plan_of_a_release_pass(release: str, runner: str, tmp_path: Path) -> None:
    command = ["git", "-C", str(project_root()), "archive", release, "system_tests"]
    if not shutil.which("git") or (archive := subprocess.run(command, capture_output=True)).returncode != 0:
        pytest.skip(f"commit {release} is not in the git history")
    # The current project with the release's system_tests. The harness is copied, because it finds the root by its path.
    for entry in project_root().iterdir():
        if entry.name == "harness":
            shutil.copytree(entry, tmp_path / entry.name, ignore=shutil.ignore_patterns("__pycache__", "tests"))
        elif entry.name not in ("system_tests", "results", ".rackspan"):
            (tmp_path / entry.name).symlink_to(entry)
    subprocess.run(["tar", "-x", "-C", tmp_path], input=archive.stdout, check=True)
    suites = ["system_tests/sanity/harness_test.py", "system_tests/suites/plan.yml"]
    session = [sys.executable, "-m", runner, "--attempts", "2"]
    done = subprocess.run([*session, *suites], cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
