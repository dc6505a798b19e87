"""The report on the flush: its price, the power cut of all racks, and the modes that flush."""

from typing import Any

import pytest

from spark_analysis.report import question_charts
from spark_analysis.report.benchmark import conditions
from spark_analysis.report.questions import questions
from spark_analysis.report.scorecard import flush, table
from spark_analysis.report.scorecard.raw import completed

_FETCHERS = {"num.replica.fetchers": "8"}
_VARIANTS = [
    ("rackspan", {}),
    ("rackspan-tuned", {"flush.before.ack": "false"}),
    ("tuned", _FETCHERS),
    ("tuned", _FETCHERS | {"flush.messages": "1"}),
]


def samples(load: str, figure: str, values: list[float]) -> list[dict[str, Any]]:
    return [
        {"load": load, "role": role, "settings": settings, "round": 0, "rtt_ms": 2, figure: value}
        for (role, settings), value in zip(_VARIANTS, values, strict=False)
    ]


def test_the_flush_is_compared_with_its_opt_out_and_with_stock_that_flushes() -> None:
    measured = samples("flush-keyed", "latency_p50_ms", [10, 8, 13, 50])
    measured += samples("flush-peak", "acked_per_s", [80, 100, 40, 10]) + samples("flush-bulk", "acked_per_s", [70])
    measured += samples("flush-transaction", "cycle_ms", [40, 30, 90, 120])
    data = table.scorecard(measured, sections=["flush"])
    ((head, (keyed, cycle, peak, bulk)),) = table.tables(data)
    assert head == flush.HEAD
    assert keyed[1:] == ["10.0 ms", "8.0 ms", "13.0 ms", "50.0 ms", "+2.0 ms", "5.0"]
    assert cycle[-2:] == ["+10.0 ms", "3.0"]
    assert (peak[-2:], bulk[1:]) == (["0.80", "8.0"], ["70 records/s", *"-----"])
    assert "Load flush-bulk of tuned" in data["missing"]


def test_written_bytes_count_for_each_byte_of_each_replica() -> None:
    counted = {"records": 10, "replicas": 3, "into_racks": {"a": 1}, "on_disk": 30_000}
    sample = {"brokers_cpu_s": 1, "seconds": 1, "size": 1000, "written_bytes": 45_000, "bytes": counted}
    assert completed(sample)["amplification"] == 1.5


@pytest.mark.parametrize(("file_system", "said"), [("ext4", "lost power at once"), ("folder", "was simulated")])
def test_a_power_cut_has_its_own_question(file_system: str, said: str) -> None:
    row = {
        "acknowledged": 9,
        "unavailable_s": 1,
        "unclean_election": False,
        "stretches": [{"state": "kept", "begin_s": 0, "end_s": 1}],
    }
    outage = {
        "setups": [row | {"label": "Stock Kafka", "lost": 7}, row | {"label": "Rackspan", "lost": 0}],
        "segments": [],
    }
    specs: list[dict[str, Any]] = [{}, {"scene": "power-cut", "cluster": {"disks": {"file_system": file_system}}}]
    loss, cut = questions([{"run_id": "run", "spec": spec, "outage": outage, "bench": None} for spec in specs])
    assert (loss["id"], cut["id"]) == ("loss", "power-cut")
    assert said in cut["answer"] and "7 of 9" in cut["answer"] and "7 records lost" in question_charts.picture(cut)


@pytest.mark.parametrize(
    ("level", "topic", "is_named"),
    [
        (4, {"min.insync.racks": "2"}, True),
        (4, {"flush.before.ack": "true"}, True),
        (0, {"flush.messages": "1"}, True),
        (4, {"min.insync.racks": "2", "flush.before.ack": "false"}, False),
        (3, {"min.insync.racks": "2"}, False),
        (4, {}, False),
    ],
)
def test_a_comparison_says_if_only_one_side_flushes(level: int, topic: dict[str, str], is_named: bool) -> None:
    modes = [{"label": "ours", "level": level, "topic": topic}, {"label": "stock", "level": 0}]
    load = {"size": 100, "payload_file": None, "compressibility": 0}
    found = conditions.findings({"keys": "none", "workload": {"load": load, "modes": modes}}, [])
    assert ("acknowledge: ours. These do not: stock." in found[-1]) == is_named
