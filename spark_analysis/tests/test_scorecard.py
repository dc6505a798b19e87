"""The scorecard's rows from planted samples, and its page from a run folder and from counts."""

import json
from pathlib import Path
from typing import Any

import pytest
from pyspark.sql import SparkSession

from spark_analysis.pipeline import write_report
from spark_analysis.recompute import recompute
from spark_analysis.report.scorecard import chart, goals, table
from spark_analysis.tests.generated import event, folder, write


def sample(load: str, role: str, number: int, **figures: float) -> dict[str, Any]:
    return {"load": load, "role": role, "round": number, "rtt_ms": 20, "fetchers": 1, **figures}


@pytest.mark.parametrize(
    ("ours", "control", "verdict"),
    [
        ([400] * 6, 100, goals.MET),
        ([200] * 6, 100, goals.MISSED),
        ([400] * 5 + [200], 100, goals.INCONCLUSIVE),
        ([400] * 6, 150, goals.INCONCLUSIVE),
        ([400] * 5, 100, goals.TOO_FEW),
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


@pytest.mark.parametrize(
    ("stock", "tuned", "result", "wins"), [(120, 40, "0.75 of tuned stock", False), (20, 40, "1.50 of stock", True)]
)
def test_rackspan_is_compared_with_the_better_stock(stock: int, tuned: int, result: str, wins: bool) -> None:
    figures = {"rackspan": 30, "stock": stock, "tuned": tuned, "control": tuned, "rackspan-tuned": 25}
    data = table.scorecard([sample("ordinary", r, n, latency_p50_ms=ms) for r, ms in figures.items() for n in range(6)])
    (cells,) = table.texts(data)
    assert (cells[3], cells[4], cells[5], cells[7]) == ("40.0 ms", "25.0 ms", result, "1.00")
    assert any("Stock Kafka has a better median" in line for line in table.findings(data)) == wins


def test_the_page_says_where_tuned_stock_wins_and_what_that_costs() -> None:
    """Six trials of Rackspan give a verdict beside one of each stock variant."""
    trials = [("rackspan", n, 1.9) for n in range(6)] + [("stock", 0, 9.5), ("tuned", 0, 1.2)]
    samples = [sample("failover", role, n, rack_s=seconds, rate=100) for role, n, seconds in trials]
    samples += [
        sample("pauses", role, 0) | {"fencings": {"a broker": n}, "leader_moves": {"a broker": n + 2}}
        for role, n in (("rackspan", 0), ("tuned", 3))
    ]
    search = {"load": "failover", "side": "stock", "rtt_ms": 20, "best": {"session": "500"}, "tries": [{}, {}]}
    failures = [{"text": "a try", "expected": True}, {"text": "a trial", "expected": False}]
    data = table.scorecard(samples, [search], failures, ["failover"])
    assert data["rows"][0]["verdict"] == goals.MET and len(data["missing"]) == 2 and data["failures"] == ["a trial"]
    assert "stall (1.20 s when tuned, compared with 1.90 s)" in " ".join(table.findings(data))
    _, (head, fenced), (_, searched) = table.tables(data)
    assert list(head[1:3]) == ["Rackspan: fencings", "Rackspan: leader moves"]
    assert fenced == [["a broker", "0", "2", "3", "5"], ["all pauses", "0", "2", "3", "5"]]
    assert searched == [["failover at 20 ms", "stock", "2", "session=500"]]


def test_a_busy_compiler_is_named_and_level_2_has_its_own_row() -> None:
    used = {"rackspan": (500, 0.5), "stock": (400, 0.01), "level-2": (440, 0.01)}
    samples = [sample("no-delay", r, 0, cpu_us=us, jit_cpu_s=jit, brokers_cpu_s=1) for r, (us, jit) in used.items()]
    rows = table.scorecard(samples)["rows"]
    assert [(row["result"], row["compiling"]) for row in rows] == [(1.25, {"rackspan": 0.5}), (1.1, {})]


def test_the_chart_has_each_variant_at_each_distance() -> None:
    samples = [
        sample("curve", role, n, rtt_ms=ms, acked_per_s=1000 * n * k, latency_p50_ms=ms * n + k, latency_p99_ms=ms * 9)
        for k, role in enumerate(("stock", "tuned", "rackspan", "tuned-peak", "rackspan-tuned"), 1)
        for ms in (2, 20, 100)
        for n in (1, 2)
    ]
    data = table.scorecard(samples, sections=["curves"])
    picture = chart.pictures(data, "run")["curve"]
    assert data["missing"] == [] and all(f"p50, racks {ms} ms apart" in picture for ms in (2, 20, 100))
    assert picture.count("tuned for throughput") == 2 and picture.count("tuned for latency") == 1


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
    assert "1.10 RTT more" in page and "p99, racks 20 ms apart" in page

    recompute(tmp_path / "out", tmp_path / "again", print)
    first, again = ((tmp_path / name / "report.md").read_text() for name in ("out", "again"))
    assert first == again and "550 µs" in first


def test_counts_of_release_4_3_1_3_still_give_their_page(tmp_path: Path) -> None:
    recompute(Path(__file__).parent / "data" / "scorecard-counts", tmp_path, print)
    page = (tmp_path / "report.md").read_text()
    assert "| Ordinary load: p50 | 26.4 ms | 120 ms |" in page and "Not measured" not in page
