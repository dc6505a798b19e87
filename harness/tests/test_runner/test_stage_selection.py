"""The options --safety, --shard and --changed: together the selections leave no test out."""

# mypy: allow-untyped-defs, allow-untyped-calls

import os
import re
import subprocess
import sys
from datetime import date, timedelta
from pathlib import Path

import pytest
from typer.testing import CliRunner

from harness.cli.app import app
from harness.common.errors import Exit, RackspanError
from harness.common.paths import project_root
from harness.ducktape_support.session import run_suite
from harness.ducktape_support.suites import symbols_in
from harness.judge.kafka_tests.patched_files import classes_for_patches
from harness.test_runner.changed_files import changed_files
from harness.test_runner.shards import SHARDS, Shard, named_third
from harness.test_runner.stage_list import (
    ACKS_TESTS,
    RACK_TESTS,
    SAFETY_STAGES,
    all_stages,
    files_of,
    suite_of,
)
from harness.test_runner.stage_selection import safety_stages, shard_stages

ALL = [Shard(number) for number in range(1, SHARDS + 1)]


def listed(*options):
    done = CliRunner().invoke(app, ["test", "--list", *options], catch_exceptions=False)
    return set(re.findall(r"^(\S.*?) +(?:yes|no) ", done.stdout, re.MULTILINE))


def test_consecutive_days_run_every_shard():
    days = [date(2026, 12, 25) + timedelta(days) for days in range(SHARDS)]
    assert {Shard.named("today", day) for day in days} == set(ALL)


def test_consecutive_days_run_each_test_of_the_shards_in_one_third():
    days = [date(2026, 12, 25) + timedelta(days) for days in range(3 * SHARDS)]
    thirds = [Shard(Shard.named("today", day).number, named_third("today", day)) for day in days]
    tests = [f"{number:03}" for number in range(200)]
    assert sorted(test for third in thirds for test in third.share(tests)) == tests
    assert all(set(third.share(tests)) < set(Shard(third.number).share(tests)) for third in thirds)
    assert Shard(2, 3).options == ("--subset=33", "--subsets=48")


def test_a_third_of_safety_divides_each_stage():
    options = {stage.name: list(stage.command())[-2:] for stage in safety_stages(Path(), 2)}
    assert options == {name: ["--subset=1", "--subsets=3"] for name in SAFETY_STAGES}


def git(folder, *arguments):
    command = ["git", "-c", "user.name=t", "-c", "user.email=t@invalid", *arguments]
    return subprocess.check_output(command, cwd=folder, text=True).strip()


def shard_of_commit(root, monkeypatch):
    """The shard that the command chooses in this folder, and its notes."""
    monkeypatch.setattr("harness.test_runner.shards.project_root", lambda: root)
    monkeypatch.setattr("harness.test_runner.stage_selection.shard_stages", lambda folder, shard: [])
    notes = " ".join(CliRunner().invoke(app, ["test", "--list", "--shard", "commit"]).stderr.split())
    return int(re.findall(r"--shard (\d+)", notes)[0]), notes


def test_the_commit_chooses_the_shard_also_in_a_shallow_clone(tmp_path, monkeypatch):
    git(tmp_path, "init", "-q", "whole")
    for number in range(4):
        git(tmp_path / "whole", "commit", "-q", "--allow-empty", "-m", str(number))
        expected = int(git(tmp_path / "whole", "rev-parse", "HEAD")[-1], 16) + 1
        assert shard_of_commit(tmp_path / "whole", monkeypatch)[0] == expected
    git(tmp_path, "clone", "-q", "--depth=1", (tmp_path / "whole").as_uri(), "shallow")
    shard, notes = shard_of_commit(tmp_path / "shallow", monkeypatch)
    assert shard == expected and "by date" not in notes


def test_without_a_commit_the_date_chooses_the_shard(tmp_path, monkeypatch):
    git(tmp_path, "init", "-q")
    assert "by date, because the commit is unknown: " in shard_of_commit(tmp_path, monkeypatch)[1]
    git(tmp_path, "commit", "-q", "--allow-empty", "-m", "first")
    (tmp_path / "unpacked").mkdir()
    assert "is not a git checkout" in shard_of_commit(tmp_path / "unpacked", monkeypatch)[1]
    monkeypatch.setenv("PATH", "")
    assert "git is not installed" in shard_of_commit(tmp_path, monkeypatch)[1]
    assert Shard.named("commit", date(2026, 12, 25)) == Shard.named("today", date(2026, 12, 25))


def test_a_named_shard_is_printed():
    assert "--shard 5" in CliRunner().invoke(app, ["test", "--list", "--shard", "5"]).stderr


@pytest.mark.parametrize(
    "options",
    [
        ["--shard", "0"],
        ["--shard", str(SHARDS + 1)],
        ["--shard", ""],
        ["--safety", "--full"],
        ["--since=-x"],
        ["--third", "1"],
        ["--safety", "--third", "4"],
    ],
)
def test_bad_options_are_usage_errors(options):
    with pytest.raises(RackspanError) as raised:
        listed(*options)
    assert raised.value.code is Exit.USAGE


def test_safety_runs_the_tests_of_recovery_replication_and_failover():
    assert listed("--safety") == set(SAFETY_STAGES)
    files = [file for name in SAFETY_STAGES for file in files_of(name)]
    assert {Path(file).parent.name for file in files} == {"recovery", "replication", "upgrade"}
    assert "system_tests/replication/early_failover_test.py" in files
    assert "system_tests/upgrade/rolling_test.py" in files


def test_safety_runs_a_test_of_disks_of_two_sites_and_of_an_earlier_release():
    for subject in ("/disks/", "/sites/", "/release_test.py"):
        assert any(subject in test for test in symbols_in(suite_of("selected system tests"))), subject


def test_every_stage_but_the_installations_has_a_turn_in_ci():
    in_shards = {stage.name for shard in ALL for stage in shard_stages(Path(), shard)}
    others = {stage.name for stage in all_stages(Path(), False) if not stage.default and stage.only_full != "all"}
    assert others - in_shards - set(SAFETY_STAGES) == {ACKS_TESTS, RACK_TESTS, "harness clusters"}
    commands = {stage.name: stage.command() for stage in shard_stages(Path(), Shard(3))}
    assert {suite_of(ACKS_TESTS), suite_of(RACK_TESTS), "--subset=2"} <= set(commands["system tests"])
    assert "--fresh" in commands["upstream tests"]


def test_the_test_class_of_each_patched_file_is_in_one_shard():
    classes = classes_for_patches()
    assert {"kafka.network.SocketServerTest", "org.apache.kafka.controller.QuorumControllerTest"} <= set(classes)
    assert sorted(name for shard in ALL for name in shard.share(classes)) == classes


def test_subsets_of_pytest_divide_the_marked_files(tmp_path):
    for name in "abcd":
        mark = "" if name == "b" else "import pytest\npytestmark = pytest.mark.variant\n"
        (tmp_path / f"test_{name}.py").write_text(f"{mark}def test_one(): pass\ndef test_two(): pass\n")

    def files(subset, subsets):
        command = [sys.executable, "-m", "pytest", "-p", "harness.test_runner.pytest_shards", "--collect-only", "-q"]
        command += ["-m", "variant", f"--subset={subset}", f"--subsets={subsets}"]
        environment = os.environ | {"PYTHONPATH": str(project_root()), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
        printed = subprocess.check_output(command, cwd=tmp_path, env=environment, text=True)
        return "".join(re.findall(r"test_(\w)\.py::", printed))

    assert [files(0, 2), files(1, 2), files(4, 5)] == ["aadd", "cc", "cc"]


def test_a_subset_of_system_tests_has_every_nth(tmp_path, home):
    methods = "".join(f"    def test_{name}(self): pass\n" for name in "abcd")
    (tmp_path / "own_test.py").write_text(f"from ducktape.tests.test import Test\nclass Own(Test):\n{methods}")
    result = run_suite([tmp_path / "own_test.py"], tmp_path / "results", subset=1, subsets=2)
    assert sorted(outcome.test[-1] for outcome in result.outcomes) == ["b", "d"]


@pytest.mark.parametrize(
    ("file", "run", "not_run"),
    [
        ("docs/design.md", {"harness"}, {"analysis", "lint", *SAFETY_STAGES}),
        ("spark_analysis/cli.py", {"analysis", "types"}, {"JUnit tests of the patches", *SAFETY_STAGES}),
        ("kafka-patch/patches/series", {"JUnit tests of the patches", *SAFETY_STAGES}, {"analysis", "system tests"}),
        ("system_tests/acks/rack_lost_test.py", {"system tests"}, {"patch tool"}),
        ("requirements.lock", {"analysis", "patch tool"}, {"empty machine"}),
    ],
)
def test_changed_selects_the_stages_that_depend_on_a_file(file, run, not_run, monkeypatch):
    monkeypatch.setattr("harness.cli.test.changed_files", lambda root, since: [Path(file)])
    stages = listed("--changed")
    assert run <= stages and not not_run & stages


def test_changed_files_include_unpushed_commits_renames_and_untracked_files(tmp_path):
    git(tmp_path, "init", "-q", "-b", "main")
    for name in ("old", "same"):
        (tmp_path / name).write_text(name)
    git(tmp_path, "add", ".")
    git(tmp_path, "commit", "-qm", "first")
    assert changed_files(tmp_path) == []
    git(tmp_path, "checkout", "-qb", "work", "--track", "main")
    git(tmp_path, "mv", "old", "new")
    git(tmp_path, "commit", "-qm", "second")
    (tmp_path / "a b").touch()
    assert changed_files(tmp_path) == [Path("a b"), Path("new"), Path("old")]
    assert changed_files(tmp_path, "HEAD") == [Path("a b")]
