"""The list of stages: what the default runs, what only --full runs, and how stages are chosen."""

import json
import os
import sys
from dataclasses import replace
from itertools import chain
from pathlib import Path

import pytest
from typer.testing import CliRunner

from harness.cli.app import app
from harness.common import seeds
from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.ducktape_support.suites import symbols_in
from harness.test_runner import stage_list
from harness.test_runner.stage_list import (
    ACKS_TESTS,
    RACK_TESTS,
    SAFETY_STAGES,
    SHARDED_STAGES,
    ListedStage,
    all_stages,
    plan_stages,
    select,
    skipped_without_full,
)
from harness.test_runner.test_counts import cases
from harness.test_runner.test_stages import Stage

LONG = {"tool chain and reproducible build", "package in a clean root", "installed wheel"}
LONG |= {"differential campaign", "two-site drill"}


def names(full: bool, *chosen: str) -> list[str]:
    return [item.name for item in select(all_stages(Path("results"), full), chosen, full)]


def test_full_runs_every_stage_and_the_default_only_the_quick_ones() -> None:
    text = {"format", "lint", "types", "imports", "checkstyle", "shellcheck"}
    assert set(names(False)) == text | {
        "harness",
        "outage plan",
        "analysis",
        "JUnit tests of the patches",
        "patch tool",
    }
    assert set(names(True)) >= {*names(False), *LONG, *SAFETY_STAGES, ACKS_TESTS, RACK_TESTS, "upstream tests"}
    assert len(names(True)) == len(set(names(True)))


def test_a_long_stage_can_be_chosen_by_name() -> None:
    assert names(False, "lint", "scorecard") == ["lint", "scorecard"]


def test_an_unknown_stage_is_refused_with_the_nearest_name() -> None:
    with pytest.raises(RackspanError) as e:
        names(False, "rack system test")
    assert e.value.what == "stage 'rack system test' not found"
    assert e.value.observed == "did you mean 'rack system tests'?"
    assert "rackspan test --list" in e.value.do


def test_the_default_says_what_it_skips() -> None:
    line = skipped_without_full(all_stages(Path("results"), False))
    for part in ("--full", "soak", "documents", *SAFETY_STAGES, *LONG):
        assert part in line


def test_the_soak_has_four_cycles_by_default_and_24_with_full() -> None:
    for full, expected in ((False, "--cycles 4 --faults-per-cycle 5"), (True, "--cycles 24 --faults-per-cycle 3")):
        soak = next(item.stage() for item in all_stages(Path("results"), full) if item.name == "soak")
        assert expected in " ".join(soak.command)


def test_what_only_full_runs_may_take_three_hours() -> None:
    default, long = ({item.name: item for item in all_stages(Path("results"), full)} for full in (False, True))
    more = {name for name, item in default.items() if item.only_full not in ("", "all")}
    assert {"acks system tests", "analysis", "soak"} <= more
    assert all(default[name].limit < 2 * 3600 <= long[name].limit for name in more)
    assert all(default[name].limit == item.limit for name, item in long.items() if name not in more)


def test_every_stage_has_a_limit_and_depends_on_paths_that_exist() -> None:
    for item in all_stages(Path("results"), True):
        assert 0 < Stage.teardown < item.limit < 7 * 3600
        assert item.covers and all((project_root() / path).exists() for path in item.covers), item.name


def test_the_stages_that_run_alone_exist_and_belong_to_full() -> None:
    long = [item for item in all_stages(Path("results"), True) if item.only_full == "all"]
    assert {item.name for item in long if item.stage().alone} == set(stage_list.ALONE)


def test_every_folder_of_tests_is_in_a_stage() -> None:
    commands = [word for item in all_stages(Path("results"), True) for word in item.stage().command]
    for folder in {p.parent for p in project_root().glob("[!.b]*/**/tests/test_*.py") if "work" not in p.parts}:
        assert str(folder.relative_to(project_root())) in commands


def test_every_system_test_is_run_once_by_the_main_job_or_beside_it() -> None:
    root = project_root()
    beside = [path for name in SAFETY_STAGES | SHARDED_STAGES for path in stage_list.files_of(name)]
    sessions = [[word for word in stage.command if word.endswith("_test.py")] for stage in plan_stages(Path("results"))]
    together = [(root / path).resolve() for path in chain(beside, *sessions)]
    assert [len(files) for files in sessions] == [5, 1]
    assert sorted(together) == sorted((root / "system_tests").rglob("*_test.py"))


@pytest.mark.parametrize("name", SHARDED_STAGES)
def test_the_default_leaves_long_system_tests_to_full(name: str) -> None:
    short, whole = (select(all_stages(Path(), full), [name], full)[0].command()[-1] for full in (False, True))
    assert {test.partition("::")[0] for test in symbols_in(short)} < set(symbols_in(whole))


@pytest.mark.variant
def test_variants_are_selected_with_full_only() -> None:
    for full in (False, True):
        commands = {item.name: " ".join(item.stage().command) for item in all_stages(Path("results"), full)}
        for stage in ("analysis", "harness clusters", "harness"):
            assert ("not variant" in commands[stage]) != full
        assert "-m cluster and not documents" in commands["harness clusters"]
    assert "harness (variants)" in skipped_without_full(all_stages(Path("results"), False))


def test_the_list_names_each_stage_and_runs_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("harness.cli.test.build", lambda progress: pytest.fail("built"))
    done = CliRunner().invoke(app, ["test", "--list"])
    assert done.exit_code == 0
    for item in all_stages(Path("results"), False):
        assert item.name in done.output


def test_stages_and_system_tests_are_not_chosen_together() -> None:
    done = CliRunner().invoke(app, ["test", "--stage", "lint", "system_tests/suites/smoke.yml"])
    assert isinstance(done.exception, RackspanError)
    assert done.exception.what == "system tests and stages cannot be combined"


def test_the_stage_of_the_empty_machine_is_there_with_its_program(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stage_list, "EMPTY_MACHINE", "harness.tests.test_runner.test_stage_list")
    assert "empty machine" in names(True) and "empty machine" not in names(False)
    monkeypatch.setattr(stage_list, "EMPTY_MACHINE", "harness.tests.no_such_program")
    assert "empty machine" not in names(True)


@pytest.fixture
def prepared(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> list[str]:
    """Stages of one line each, nothing to install or to build, and a results folder of the test's own."""
    done: list[str] = []

    def listed(folder: Path, full: bool) -> list[ListedStage]:
        good = ListedStage("good", ("harness",), lambda: [sys.executable, "-c", "pass"], only_full="half")
        bad = ListedStage("bad", ("harness",), lambda: [sys.executable, "-c", "raise SystemExit(1)"], default=False)
        return [good, replace(bad, only_full="all")]

    monkeypatch.setenv(seeds.VARIABLE, "0")  # so that a seed which the command sets is removed again
    monkeypatch.delenv(seeds.VARIABLE)
    monkeypatch.setattr(stage_list, "all_stages", listed)
    monkeypatch.setattr("harness.cli.test.results_folder", lambda: tmp_path)
    monkeypatch.setattr("harness.cli.test.install", lambda needs, progress: done.append("install"))
    monkeypatch.setattr("harness.cli.test.build", lambda progress: done.append("build"))
    monkeypatch.setattr("harness.cli.test.archive_spark_classes", lambda progress: done.append("archive"))
    monkeypatch.setattr("harness.cli.test.gradle", lambda tasks, label, progress: done.extend(tasks))
    return done


def test_each_stage_is_in_the_junit_xml(prepared: list[str], tmp_path: Path) -> None:
    CliRunner().invoke(app, ["test", "--full"])
    assert [(case.name, case.state) for case in cases(tmp_path)] == [("good", "passed"), ("bad", "failed")]


def test_the_default_runs_its_stages_and_writes_their_times(prepared: list[str], tmp_path: Path) -> None:
    done = CliRunner().invoke(app, ["test"])
    assert done.exit_code == 0
    assert done.stdout.splitlines()[-1] == "1 passed, 0 failed"
    assert "good (half), bad" in done.stderr
    assert prepared == ["install", "build", "archive", "checkPatches", "checkChanges"]
    assert [s["stage"] for s in json.loads((tmp_path / "times.json").read_text())["stages"]] == ["good"]


def test_stages_keep_pythons_bytecode(prepared: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHONDONTWRITEBYTECODE", "1")
    assert CliRunner().invoke(app, ["test"]).exit_code == 0
    assert "PYTHONDONTWRITEBYTECODE" not in os.environ


def test_full_runs_all_and_a_failure_is_the_exit_code(prepared: list[str]) -> None:
    done = CliRunner().invoke(app, ["test", "--full"])
    assert (done.exit_code, done.stdout.splitlines()[-1]) == (1, "1 passed, 1 failed")
    assert "good (half)" not in done.stderr


def test_a_chosen_stage_runs_alone_without_the_checks_of_patches(prepared: list[str]) -> None:
    done = CliRunner().invoke(app, ["test", "--stage", "bad"])
    assert (done.exit_code, done.stdout.splitlines()[-1]) == (1, "0 passed, 1 failed")
    assert prepared == ["install", "build"]


def test_a_mistyped_stage_installs_nothing(prepared: list[str]) -> None:
    done = CliRunner().invoke(app, ["test", "--stage", "goood"])
    assert isinstance(done.exception, RackspanError) and done.exception.observed == "did you mean 'good'?"
    assert prepared == []


def test_the_seed_is_fixed_by_default_and_new_and_printed_with_full(prepared: list[str]) -> None:
    CliRunner().invoke(app, ["test"])
    assert seeds.first_seed() == 0
    printed = CliRunner().invoke(app, ["test", "--full"]).stderr
    assert seeds.first_seed() > 0 and f"--seed {seeds.first_seed()}" in printed
    CliRunner().invoke(app, ["test", "--full", "--seed", "7"])
    commands = {
        item.name: " ".join(item.command()) for item in select(all_stages(Path(), True), ["soak", "analysis"], True)
    }
    assert "--hypothesis-seed=7" in commands["analysis"] and "--seed 8" in commands["soak"]


def test_a_run_in_which_every_test_is_skipped_fails(prepared: list[str], tmp_path: Path, home: Path) -> None:
    imports = "from ducktape.mark import ignore\nfrom ducktape.tests.test import Test\n"
    (tmp_path / "own_test.py").write_text(f"{imports}class Own(Test):\n    @ignore\n    def test_it(self): pass\n")
    done = CliRunner().invoke(app, ["test", str(tmp_path / "own_test.py")])
    assert isinstance(done.exception, RackspanError) and "skipped" in done.exception.observed, done.output
