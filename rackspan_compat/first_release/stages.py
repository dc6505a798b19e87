"""The list of test stages as `harness.cli.test` had it, and the tables of `stage_list` that suite files replaced."""

from __future__ import annotations

from pathlib import Path

from harness.ducktape_support.suites import symbols_in
from harness.test_runner import stage_list
from harness.test_runner.test_stages import Stage

RACK_FOLDERS = ("proposals", "rack_outage", "upgrade")
SAFETY = {
    name: tuple(sorted({Path(file).parts[1] for file in stage_list.files_of(name)}))
    for name in stage_list.SAFETY_STAGES
}
_SHORT = [test for name in stage_list.SHARDED_STAGES for test in symbols_in(stage_list.suite_of(name, short=True))]
LONG_TESTS = {
    file: tuple(test.partition("::")[2] for test in _SHORT if test.startswith(f"{file}::"))
    for name in stage_list.SHARDED_STAGES
    for file in stage_list.files_of(name)
    if file not in _SHORT
}


def everything(folder: Path) -> list[Stage]:
    """The stages of `rackspan test --full`, with results below `folder`."""
    return [listed.stage() for listed in stage_list.all_stages(folder, full=True)]


def beside_the_plan() -> list[str]:
    """The files of system tests that the main job does not run."""
    stages = stage_list.SAFETY_STAGES | stage_list.SHARDED_STAGES
    return sorted(file for name in stages for file in stage_list.files_of(name))


def half_beside_the_plan(name: str) -> list[str]:
    """Those of them in RACK_FOLDERS for RACK_TESTS, otherwise those in all other folders."""
    in_racks = name == stage_list.RACK_TESTS
    return [file for file in beside_the_plan() if (Path(file).parts[1] in RACK_FOLDERS) == in_racks]
