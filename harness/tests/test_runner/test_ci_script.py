"""The commands that .ci/run chooses, with a `rackspan` that only prints its arguments."""

import shutil
import subprocess

import pytest

from harness.common.paths import project_root


@pytest.fixture
def root(tmp_path):
    shutil.copytree(project_root() / ".ci", tmp_path / ".ci")
    (tmp_path / "rackspan").write_text('#!/bin/sh\necho "$@"\n')
    (tmp_path / "rackspan").chmod(0o755)
    return tmp_path


def commands(root, *arguments):
    return subprocess.check_output(["bash", root / ".ci/run", *arguments], text=True).splitlines()


def test_commits_take_turns_between_safety_and_the_shards(root, monkeypatch):
    for who in ("AUTHOR", "COMMITTER"):
        for key, value in (("NAME", "t"), ("EMAIL", "t@invalid"), ("DATE", "2027-01-01T00:00:00Z")):
            monkeypatch.setenv(f"GIT_{who}_{key}", value)
    subprocess.run(["git", "init", "-q"], cwd=root, check=True)
    seen = set()
    for number in range(8):
        subprocess.run(["git", "commit", "-q", "--allow-empty", "-m", str(number)], cwd=root, check=True)
        seen.add(tuple(commands(root)))
    assert seen == {("test", "test --safety --third commit"), ("test", "test --shard commit --third commit")}


def test_a_source_archive_runs_a_third_of_safety(root):
    assert commands(root) == ["test", "test --safety --third commit"]


def test_a_named_shard_runs_with_safety(root):
    assert commands(root, "5") == ["test", "test --safety --shard 5"]
    assert commands(root, "5", "2") == ["test", "test --safety --shard 5 --third 2"]


def test_a_failure_of_the_default_stages_fails_the_script(root):
    (root / "rackspan").write_text("#!/bin/sh\n[ $# -gt 1 ]\n")
    with pytest.raises(subprocess.CalledProcessError):
        commands(root)
