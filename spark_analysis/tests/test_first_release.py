"""The analysis functions of the first release, called by their old names and with their old arguments."""

from __future__ import annotations

import pickle
import pkgutil
from pathlib import Path
from typing import Any

import pytest
from pyspark.sql import SparkSession
from pyspark.sql import functions as F

from spark_analysis.checker.history import read_history
from spark_analysis.errors import AnalysisError
from spark_analysis.input.folders import read_folder
from spark_analysis.report.benchmark.goals import GOALS
from spark_analysis.report.benchmark.rounds import Rounds
from spark_analysis.tests.copies import REAL
from spark_analysis.tests.generated import MS, ack, frame, outage_run
from spark_analysis.tests.generated_bench import bench_run

pytestmark = pytest.mark.filterwarnings("ignore:.* is deprecated; use :DeprecationWarning")


def old(path: str) -> Any:
    return pkgutil.resolve_name(f"spark_analysis.{path}")


def test_verdicts_need_no_control() -> None:
    goal = GOALS["P1", 500]
    assert old("stats:verdict")(0.5, 0.6) == "improved"
    assert old("report.goals:verdict")(goal, 0.5, 0.6) == "meets the goal"
    row = old("report.goals:judged")(goal, {"estimate": 2, "low": 1.5, "high": 2.5, "rounds": 6})
    assert row["verdict"] == old("report.goals:BEYOND")
    assert row["verdict"] in old("report.words:lives_findings")("trial", 6, [row], "acks=-2")[0]

    by_round = {
        (role, "quiet"): {n: {500: us + n} for n in range(8)} for role, us in (("candidate", 50), ("baseline", 100))
    }
    measured = Rounds(by_round, {}, {side: {0: {1.0: 1000}} for side in by_round})
    modes = [{"role": role, "label": role} for role in ("candidate", "baseline")]
    (ratio,) = old("report.comparison:compared")(modes, measured, [])
    assert (ratio["primary"], ratio["verdict"]) == (True, "improved")
    carries = old("report.rounds:Rounds").carries
    assert [carries(measured, ("baseline", "quiet"), q) for q in (500, 990)] == [True, False]
    assert old("report.knee:knee")(modes, [])["capacity"] == []


def test_the_bootstrap_gives_an_interval() -> None:
    fast, slow = ({n: {float(us + n): 100} for n in range(8)} for us in (50, 100))
    found = old("bootstrap:ratio")(fast, slow, 500)
    assert 0.5 < found.low <= found.estimate <= found.high < 0.55 and found.p < 0.01


def test_a_clock_that_went_back_is_rejected(tmp_path: Path) -> None:
    seen = {"producer": "p", "early": 0, "from_ns": 10**18, "until_ns": 10**18}
    old("report.times:judge")(tmp_path, [seen])
    with pytest.raises(AnalysisError):
        old("report.times:judge")(tmp_path, [seen | {"early": 1}])


def test_a_cache_entry_needs_no_counts(tmp_path: Path) -> None:
    folder = read_folder(outage_run(tmp_path / "run"))
    cache = old("cache:Cache")(tmp_path / "cache", tell=print)
    assert cache.keep(folder, {"kept": 1}, {}).part == cache.find(folder).part == {"kept": 1}


def test_the_current_history_is_unchanged() -> None:
    history = read_history(REAL)
    assert pickle.loads(pickle.dumps(history)) == history
    with pytest.raises(TypeError, match="missing"):
        old("checker.history:History")(REAL)


@pytest.mark.variant
@pytest.mark.timeout(1800)
def test_the_old_checker_passes_a_real_run_and_finds_a_lost_write(spark: SparkSession) -> None:
    history = old("checker.history:read_history")(spark, REAL)
    old("checker.history:require_replicas")(history)
    verdict = old("checker.check:check")(history)
    assert verdict.state == "ok" and verdict.totals["acknowledged"] > 0
    assert verdict.run in old("checker.page:text")(verdict)
    first = history.acks.where("result = 'OK'").first()
    rest = history.replicas.where((F.col("producer") != first["producer"]) | (F.col("seq") != first["seq"]))
    rebuilt = old("checker.history:History")(**{name: getattr(history, name) for name in history.__dataclass_fields__})
    (lost,) = [row.asDict() for row in old("checker.writes:lost")(rebuilt.changed(replicas=rest)).collect()]
    assert (lost["anomaly"], lost["seq"]) == ("lost-write", first["seq"])
    assert old("checker.check:told")(history, [lost])[0]["history"]
    assert old("checker.timeline:epochs")(history).isEmpty()


@pytest.mark.variant
@pytest.mark.timeout(1800)
def test_the_old_transformations_count_records(spark: SparkSession) -> None:
    acks = frame(spark, "acks", [ack(0, 0, 2 * MS), ack(1, MS, 2 * MS, result="TIMEOUT", cause="NOT_ENOUGH_RACKS")])
    marks = spark.createDataFrame([("r", 0, 0, 2**62)], "run string, mark int, t_ns long, until_ns long")
    assert {r["outcome"] for r in old("transforms.latency:outcomes")(acks, ["run"]).collect()} == {"OK", "TIMEOUT"}
    assert old("transforms.outage:answers")(acks, 0, 2**62).first()[2:] == (1, 1)
    assert old("transforms.outage:firsts_after")(acks, marks).first()["refused"] == 1
    assert old("transforms.outage:refusals_after")(acks, marks).first()["name"] == "NOT_ENOUGH_RACKS"
    assert old("transforms.clock:odd_times")(acks).first()["early"] == 0


@pytest.mark.variant
@pytest.mark.timeout(1800)
def test_the_old_sections_describe_a_run(spark: SparkSession, tmp_path: Path) -> None:
    outage = old("ingest:read_run")(spark, outage_run(tmp_path / "outage"))
    assert old("report.outage:durability")(spark, outage).data["totals"]["lost"] == 1
    assert old("report.outage:section")(spark, outage).data["durability"]["totals"]["lost"] == 1
    assert old("report.bench:section")(spark, outage) is None

    run = old("ingest:read_run")(spark, bench_run(tmp_path / "bench", rounds=2))
    assert all(block["begin_ns"] < block["end_ns"] for block in old("ingest:finished_blocks")(run))
    data = old("report.bench:section")(spark, run).data
    assert data["ratios"] and data["void"] == []
    inside = old("transforms.latency:in_blocks")(run.acks, old("ingest:blocks")(spark, [run]))
    acked = old("transforms.latency:acknowledged")(inside)
    ideal = old("report.oracle:against_oracle")(spark, run, acked, run.manifest["spec"]["workload"]).data
    assert [mode["matched"] for mode in ideal["modes"]] == [mode["matched"] for mode in data["oracle"]["modes"]]
