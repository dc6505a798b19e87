"""Run folders that 4.3.1-5 recorded give the results that its own `check` and `report` gave."""

import json
from pathlib import Path

import pytest

from spark_analysis.checker.cli import write_check
from spark_analysis.pipeline import write_report

DATA = Path(__file__).parent / "data" / "release-4.3.1-5"


def read(path):
    return json.loads(path.read_text())


def test_a_soak_cycle_has_the_same_verdict(tmp_path):
    assert write_check([*DATA.glob("*-cycle-1")], tmp_path) == 0
    assert read(tmp_path / "check.json") == read(DATA / "check.json")


@pytest.mark.variant
def test_a_benchmark_has_the_same_figures(spark, tmp_path):
    (run,) = read(write_report([*DATA.glob("*-bench-quiet")], tmp_path).with_name("report.json"))["runs"]
    then = read(DATA / "figures.json")
    assert {name: run["bench"][name] for name in then} == then
