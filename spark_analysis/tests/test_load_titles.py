"""A reviewer reads what a benchmark did, and not where it was stored."""

from pathlib import Path
from typing import Any

import pytest

from spark_analysis.report import document, render, words
from spark_analysis.report.markdown import summary
from spark_analysis.tests.test_build_verdict import LOAD, bench_part, checks_part

STEADY = {"name": "latency-0a1b2c3d", "load": {"rate": 1311.0, "size": 200}}
RAMP = {"name": "knee", "ramp": {"rates": [100.0, 1e7]}}
CLOSED = RAMP | {"load": {"rate": 100.0, "size": 200, "unanswered_kib": 1024}}


@pytest.mark.parametrize(
    ("workload", "title"),
    [
        (STEADY | {"consume": True}, "latency: 1,311 records/s of 200 bytes, with a consumer"),
        (STEADY | RAMP, "knee: 100 to 10,000,000 records/s of 200 bytes"),
        (CLOSED, "knee: records of 200 bytes at full speed"),
    ],
)
def test_a_title_describes_the_load(workload: dict[str, Any], title: str) -> None:
    assert words.load_title(workload) == title


def test_a_closed_loop_has_no_sustained_rate() -> None:
    row = {"mode": "acme", "per_s": 118_755, "knee_rate": 100, "rounds": 12, "ended": 12}
    data = {"workload": CLOSED, "knee": {"capacity": [row]}, "ratios": [], "goals": []}
    assert words.bench_findings(data) == ["acme: 118,755 records/s at full speed."]


def test_a_verdict_names_its_benchmarks_by_their_load(tmp_path: Path) -> None:
    part = bench_part(tmp_path, rounds=2, per_block=20) | {"warnings": ["bench: a leader moved."]}
    made = document.build([checks_part(tmp_path, LOAD), part], [])
    assert made["warnings"] == ["made: a leader moved."]
    assert "## made: 100 records/s of 200 bytes\n" in summary(made)
    assert "<h2>made: 100 records/s of 200 bytes " in render.page(made)


def test_the_measures_of_an_own_workload_name_it(tmp_path: Path) -> None:
    part = bench_part(tmp_path, rounds=2, per_block=20)
    part["bench"]["workload"]["name"] = "own-1-commits-0a1b2c3d"
    measures = document.build([checks_part(tmp_path, LOAD), part], [])["build"]["measures"]
    assert measures[0]["name"] == "median latency with commits"
