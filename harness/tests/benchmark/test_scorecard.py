"""The plan and the exit code of the scorecard. The stage `scorecard` runs it on real clusters."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from harness.benchmark import campaign
from harness.benchmark.campaign import Scorecard
from harness.cli.measured import require_measured
from harness.common.errors import RackspanError


def test_the_options_change_the_plan() -> None:
    shipped = campaign.load("scorecard").with_controls().on(None)
    assert shipped.changed(rounds=2, seconds=None, warmup=0).parts == (replace(Scorecard(), rounds=2, warmup=0),)
    with pytest.raises(RackspanError, match="netns"):
        shipped.on("local")


def test_a_missing_row_fails_the_command() -> None:
    run = {"name": "scorecard", "scorecard": {"missing": ["Peak: throughput"]}}
    with pytest.raises(RackspanError, match="Peak: throughput"):
        require_measured({"skipped": [], "runs": [run]}, Path("report.html"))
