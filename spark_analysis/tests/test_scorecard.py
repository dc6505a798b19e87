"""The scorecard's rows from planted samples, and its page from a run folder and from counts."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from pyspark.sql import SparkSession

from spark_analysis.pipeline import write_report
from spark_analysis.recompute import recompute
from spark_analysis.report.scorecard import table
from spark_analysis.tests.generated import event, folder, write


def sample(load: str, role: str, number: int, **figures: float) -> dict[str, Any]:
    return {"load": load, "role": role, "round": number, "rtt_ms": 20, "fetchers": 1, **figures}


@pytest.mark.parametrize(
    ("ours", "control", "verdict"),
    [
        ([400] * 6, 100, table.MET),
        ([200] * 6, 100, table.MISSED),
        ([400] * 5 + [200], 100, table.INCONCLUSIVE),
        ([400] * 6, 150, table.INCONCLUSIVE),
        ([400] * 5, 100, table.TOO_FEW),
    ],
)
def test_a_verdict_holds_for_the_interval_and_the_control(ours: list[int], control: int, verdict: str) -> None:
    samples = [
        sample("peak", role, number, acked_per_s=rate)
        for number, own in enumerate(ours)
        for role, rate in (("rackspan", own), ("stock", 100), ("control", control))
    ]
    (row,) = table.scorecard(samples)["rows"]
    assert (row["verdict"], row["control"]) == (verdict, control / 100)


def test_the_page_follows_from_the_histograms(spark: SparkSession, tmp_path: Path) -> None:
    """Two percent of Rackspan's records have no response. Block 9 belongs to no sample."""
    usage = {"seconds": 2, "acked_per_s": 1000}
    samples = [
        sample("limit", "rackspan", 0, block=0, brokers_cpu_s=1.1, **usage),
        sample("limit", "stock", 0, block=1, brokers_cpu_s=1.0, rtt_ms=0, **usage),
        sample("curve", "stock", 0, block=2, brokers_cpu_s=1.0, **usage),
    ]
    run = folder(tmp_path / "run", kind="scorecard", events=[event(1, "note", "sample", **each) for each in samples])
    bucket = {"part": "", "producer": "p", "measure": "latency", "cause": "", "width_us": 1}
    counted = [(0, "OK", 27_000, 98), (0, "", 0, 2), (1, "OK", 5_000, 100), (2, "OK", 90_000, 100), (9, "OK", 1, 1)]
    names = ("block", "result", "low_us", "records")
    write(run, "histograms", [bucket | dict(zip(names, row, strict=True)) for row in counted])

    page = write_report([run], tmp_path / "out").read_text()
    data = json.loads((tmp_path / "out/report.json").read_text())["runs"][0]["scorecard"]
    assert [(row["rackspan"], row["result"]) for row in data["rows"]] == [(550, 1.1), (27, 1.1), ("Infinity",) * 2]
    assert [point["latency_p50_ms"] for point in data["curve"]] == [90]
    assert "Peak: throughput" in data["missing"]
    assert "1.10 RTT more" in page and "stock Kafka, p99" in page

    recompute(tmp_path / "out", tmp_path / "again", print)
    first, again = ((tmp_path / name / "report.md").read_text() for name in ("out", "again"))
    assert first == again and "550 µs" in first
