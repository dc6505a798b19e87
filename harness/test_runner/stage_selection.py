"""Stages for the options --safety, --shard and --changed of `rackspan test`."""

from collections.abc import Collection, Sequence
from dataclasses import replace
from pathlib import Path

from harness.judge.kafka_tests.patched_files import classes_for_patches
from harness.test_runner import stage_list
from harness.test_runner.shards import THIRDS, Shard, subset_options
from harness.test_runner.stage_list import HARNESS, SHARDED_STAGES, SYSTEM_TESTS, ListedStage

UNDIVIDED = ("main job", "soak", "documents")  # each shard runs one of them
LONG_PYTEST = "(cluster or variant) and not documents and not slow"
_USED_BY_ALL = ("rackspan", "pyproject.toml", "requirements.lock", "harness/test_runner")


def safety_stages(folder: Path, third: int | None = None) -> list[ListedStage]:
    """The stages of --safety, or a third of the tests of each."""
    stages = stage_list.select(stage_list.all_stages(folder, full=False), stage_list.SAFETY_STAGES, full=False)
    return stages if third is None else [_third(item, third) for item in stages]


def _third(stage: ListedStage, third: int) -> ListedStage:
    return replace(stage, command=lambda: (*stage.command(), *subset_options(third - 1, THIRDS)))


def shard_stages(folder: Path, shard: Shard) -> list[ListedStage]:
    """A shard's share of the tests that neither the default nor --safety runs, except those marked `slow`."""
    reports = folder / "reports"
    system = [stage_list.suite_of(name) for name in SHARDED_STAGES]
    share = ("-p", "harness.test_runner.pytest_shards", *shard.options, "-m", LONG_PYTEST)
    return [
        stage_list.system_stage(SYSTEM_TESTS, [*shard.options, *system], folder / "shard"),
        *stage_list.select(stage_list.all_stages(folder, full=False), [shard.turn(UNDIVIDED)], full=False),
        stage_list.pytest_stage("harness", HARNESS, reports, *stage_list.HARNESS_TESTS, stage_list.PATCH_TESTS, *share),
        stage_list.upstream_stage(reports, lambda: shard.share(classes_for_patches())),
        stage_list.pytest_stage("analysis", stage_list.ANALYSIS, reports, "spark_analysis/tests", *share),
    ]


def touched(stages: Sequence[ListedStage], changed: Collection[Path]) -> list[ListedStage]:
    """The stages that depend on one of the changed files."""
    return [
        stage
        for stage in stages
        if any(file.is_relative_to(path) for file in changed for path in (*stage.covers, *_USED_BY_ALL))
    ]


def changed_system_tests(folder: Path, changed: Collection[Path]) -> list[ListedStage]:
    """A stage for the changed system tests that would otherwise wait for their shard, if there are any."""
    files = [file for name in SHARDED_STAGES for file in stage_list.files_of(name) if Path(file) in changed]
    return [stage_list.system_stage(SYSTEM_TESTS, files, folder / "changed")] if files else []
