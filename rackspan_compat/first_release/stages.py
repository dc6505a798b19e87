"""The list of test stages as `harness.cli.test` had it."""

from __future__ import annotations

from pathlib import Path

from harness.test_runner import stage_list
from harness.test_runner.test_stages import Stage


def everything(folder: Path) -> list[Stage]:
    """The stages of `rackspan test --full`, with results below `folder`."""
    return [listed.stage() for listed in stage_list.all_stages(folder, full=True)]


def beside_the_plan() -> list[str]:
    """The files of system tests that the main job does not run."""
    stages = (stage_list.ACKS_TESTS, stage_list.RACK_TESTS)
    return sorted(file for name in stages for file in stage_list.beside_the_plan(name))
