"""Kinds of measurements of campaigns: counts, end to end, stalls, a ramp, a load client that falls behind."""

import json
from collections import Counter
from pathlib import Path
from typing import Any

import pytest
from pyspark.sql import SparkSession

from spark_analysis.input.folders import read_folders
from spark_analysis.report import document, markdown, render, words
from spark_analysis.report.benchmark.goals import GOALS, verdict
from spark_analysis.report.benchmark.trials import over_trials
from spark_analysis.report.markdown import summary
from spark_analysis.report.run_part import part_of
from spark_analysis.statistics import histograms
from spark_analysis.statistics.verdict_words import ACROSS, BEYOND, GOAL_MET, NO_CONTROL
from spark_analysis.tests import plain_counts
from spark_analysis.tests.generated import MS, rows_of, write
from spark_analysis.tests.generated_bench import bench_run, section_of

FAR_US = 3000


def workload(path: Path, **changes: Any) -> None:
    manifest = json.loads((path / "manifest.json").read_text())
    manifest["spec"]["workload"] |= changes
    (path / "manifest.json").write_text(json.dumps(manifest))


def windows(path: Path) -> list[tuple[dict[str, Any], int, int]]:
    """(data, begin, end) of every part of a block."""
    begun, out = {}, []
    for line in (path / "events.jsonl").read_text().splitlines():
        event = json.loads(line)
        key = (event["data"]["block"], event["data"]["part"])
        if event["state"] == "begin":
            begun[key] = event["t_ns"]
        else:
            out.append((event["data"], begun[key], event["t_ns"]))
    return out


def counted(path: Path, times: int = 1) -> Path:
    """The run with counts in place of its records, each of which counts so many times."""
    found: Counter[tuple[int, str, str, str, str, int]] = Counter()
    records = rows_of(path, "acks")
    for data, begin, end in windows(path):
        for r in records:
            if r["producer"] == data["producer"] and begin <= r["due_ns"] < end:
                place = (data["block"], data["part"], data["producer"])
                found[*place, "latency", r["result"], (r["done_ns"] - r["due_ns"]) // 1000] += times
                found[*place, "send_lag", "", (r["sent_ns"] - r["due_ns"]) // 1000] += times
    names = ("block", "part", "producer", "measure", "result", "low_us")
    rows = [dict(zip(names, key, strict=True)) | {"cause": "", "width_us": 1, "records": n} for key, n in found.items()]
    write(path, "histograms", rows)
    write(path, "acks", [])
    write(path, "fetches", [])
    return path


def consumed(path: Path) -> Path:
    """The run with a consumer of each mode, which receives a record FAR_US and up to 0.25 ms after it was due."""
    polls = [
        {"consumer": r["producer"], "number": n, "topic": r["topic"], "partition": 0, "offset": r["offset"]}
        | {"leader_epoch": 0, "producer": r["producer"], "seq": r["seq"]}
        | {"read_ns": r["due_ns"] + (FAR_US + r["seq"] % 250) * 1000}
        for n, r in enumerate(rows_of(path, "acks"))
    ]
    write(path, "polls", polls)
    workload(path, consume=True)
    return path


def test_counts_say_what_the_records_say(spark: SparkSession, equal_racks: dict[str, Any], tmp_path: Path) -> None:
    data = section_of(spark, counted(bench_run(tmp_path / "counts"))).data
    assert histograms.of(tmp_path / "counts") is not None and not data["exact"] and data["oracle"] is None
    for name in ("pooled", "per_block", "ratios", "outcomes", "shift"):
        assert data[name] == equal_racks[name], name
    assert [(b["records"], b["lag_p99_us"]) for b in data["blocks"]] == [
        (b["records"], b["lag_p99_us"]) for b in equal_racks["blocks"]
    ]


@pytest.mark.variant
def test_p8_end_to_end_latency_is_equal_whatever_the_producer_waits_for(tmp_path: Path) -> None:
    path = consumed(bench_run(tmp_path / "run", rtt_ms={"b": 2.0, "c": 20.0}))
    part = plain_counts.part(path)
    rows = part["bench"]["goals"]
    assert [(r["id"], r["what"][:3]) for r in rows] == [("P8", "p50"), ("P8", "p99")]
    assert (rows[0]["estimate"], rows[0]["verdict"], rows[0]["sign"]) == (pytest.approx(1), GOAL_MET, "0.95 to ")
    received = part["bench"]["end_to_end"]["pooled"]
    observed = {p["role"]: p["value_us"] for p in received if p["per_thousand"] == 500}
    assert observed["candidate"] == observed["baseline"] == FAR_US + 124.5
    answered = {p["role"]: p["value_us"] for p in part["bench"]["pooled"] if p["per_thousand"] == 500}
    assert answered["candidate"] < 1300, "the producer's own wait is another thing"
    made = document.build([part], [])
    assert "| 0.95 to 1.05 | 0.95 to 1.05 |" in markdown.summary(made) and "End-to-end latency" in render.page(made)


@pytest.mark.parametrize(
    ("low", "high", "expected"), [(0.96, 1.04, GOAL_MET), (0.94, 1.04, ACROSS), (0.8, 0.9, BEYOND), (1.06, 1.2, BEYOND)]
)
def test_equal_means_on_both_variants(low: float, high: float, expected: str) -> None:
    assert verdict(GOALS["P8", 500], low, high, 1.0) == expected


@pytest.mark.variant
def test_p6_stalled_followers_need_a_sample_that_carries_the_quantile(spark: SparkSession, tmp_path: Path) -> None:
    few = counted(bench_run(tmp_path / "few"))
    workload(few, stalls={"nodes": ["b1", "c1"], "seconds": 0.05, "every": 1.6})
    write(few, "histograms", [r for r in rows_of(few, "histograms") if r["block"] != 3])
    data = section_of(spark, few).data
    (row,) = data["goals"]
    assert [(b["block"], b["invalid"]) for b in data["invalid"]] == [(3, ["no record was sent"])]
    assert (row["id"], row["estimate"], row["verdict"]) == ("P6", None, "not enough runs")
    assert row["note"] == "p99.9 needs 100,000 records in each mode"
    invalid = {(0, "candidate"): ["no follower was stalled"]}
    many = counted(bench_run(tmp_path / "many", rounds=7, invalid=invalid), times=100)
    workload(many, stalls={"nodes": ["b1", "c1"], "seconds": 0.05, "every": 1.6})
    data = section_of(spark, many).data
    (row,) = data["goals"]
    # The near follower takes 1 to 1.249 ms, the far one three times that; the answer 0.1 ms more.
    assert row["estimate"] == pytest.approx(1.349 / 3.847, rel=0.005) and row["verdict"] == "meets the floor"
    assert [b["invalid"] for b in data["invalid"]] == [["no follower was stalled"]]


def test_p6_is_evaluated_for_each_mode_that_answers_early(spark: SparkSession, tmp_path: Path) -> None:
    slow = {"role": "set", "acks": "min.insync.replicas", "label": "level 2"}  # waits as long as acks=all
    path = counted(bench_run(tmp_path / "run", of_modes={"least": slow}), times=100)
    workload(path, stalls={"nodes": ["b1", "c1"], "seconds": 0.05, "every": 1.6})
    part = part_of(spark, read_folders([path])[0][0]).data
    for rows in (part["bench"]["goals"], over_trials([part] * 6)[0]["goals"]):
        assert [(row["what"].split(", ")[-1], row["verdict"]) for row in rows] == [
            ("candidate / acks=all", "meets the floor"),
            ("level 2 / acks=all", BEYOND),
        ]


@pytest.mark.parametrize("how", ["stalls", "pause", "kill"])
@pytest.mark.parametrize("role", ["candidate", "baseline"])
@pytest.mark.variant
def test_goals_are_not_evaluated_for_modes_that_they_do_not_speak_of(tmp_path: Path, how: str, role: str) -> None:
    fault = None if how == "stalls" else {"how": how, "target": "c1", "seconds": 2.5, "recover": 0}
    path = bench_run(tmp_path / "run", fault=fault, of_modes={role: {"acks": "1"}})
    if how == "stalls":
        workload(path, stalls={"nodes": ["b1", "c1"], "seconds": 0.05, "every": 1.6})
    assert [(row["id"], row["verdict"]) for row in plain_counts.section(path)["goals"]] == []


def test_swaps_are_added_up_over_valid_blocks(tmp_path: Path) -> None:
    path = bench_run(tmp_path / "run", rounds=3, per_block=200, invalid={(0, "candidate"): ["busy"]})
    assert plain_counts.section(path)["swaps"] == [], "not counted is not none"
    file = path / "events.jsonl"
    events = [json.loads(line) for line in file.read_text().splitlines()]
    for event in events:
        event["data"]["swaps"] = {"candidate": 7, "baseline": 0}.get(event["data"].get("role"))
    file.write_text("".join(f"{json.dumps(event)}\n" for event in events))
    expected = "Electable set swaps: 14 in 4 s of acks=min.insync.replicas; 0 in 6 s of acks=all."
    assert expected in words.bench_findings(plain_counts.section(path))


def test_a_load_client_that_sends_later_and_later_discards_its_block(tmp_path: Path) -> None:
    path = bench_run(tmp_path / "run", rounds=1)
    data, begin, end = windows(path)[1]
    acks = rows_of(path, "acks")
    for r in acks:
        if r["producer"] == data["producer"] and begin <= r["due_ns"] < end:
            late = (r["due_ns"] - begin) * 6 * MS // (end - begin)
            r |= {"sent_ns": r["due_ns"] + late, "done_ns": r["done_ns"] + late}
    write(path, "acks", acks)
    (invalid,) = plain_counts.section(path)["invalid"]
    assert invalid["block"] == 1 and invalid["invalid"] == ["the load client fell behind: its send lag grew by 4.5 ms"]


def test_a_ramp_gives_the_capacity_of_each_mode(tmp_path: Path) -> None:
    path = bench_run(tmp_path / "run", rounds=6, per_block=100, late=(1, "baseline"))
    lines = []
    for line in (path / "events.jsonl").read_text().splitlines():
        event = json.loads(line)
        data = event["data"] | {"part": "rate-100", "rate": 100.0}
        if event["state"] == "end":
            most = {"baseline": 99.0, "candidate": 120.0}.get(data["role"], 100.0) + data["pair"] / 10
            data |= {"acked_per_s": most, "p99_us": 2_000, "lag_p99_us": 10, "beyond": "too few were answered"}
        if data["role"] == "control":
            data |= {"role": "stock"}
        lines.append(json.dumps(event | {"data": data}))
    (path / "events.jsonl").write_text("".join(f"{line}\n" for line in lines))
    manifest = json.loads((path / "manifest.json").read_text())
    modes = [m | ({"role": "stock"} if m["role"] == "control" else {}) for m in manifest["spec"]["workload"]["modes"]]
    (path / "manifest.json").write_text(json.dumps({**manifest, "plan": {**manifest["plan"], "modes": modes}}))
    workload(path, modes=modes, ramp={"rates": [100.0, 200.0], "answered": 0.9, "times": 10.0})
    part = plain_counts.part(path)
    assert part["bench"]["invalid"] == [], "a client that is late is what a ramp looks for"
    (goal,) = part["bench"]["goals"]
    assert goal["what"].startswith("maximum responses/s") and goal["sign"] == "≥ "
    assert goal["estimate"] == pytest.approx(0.99, abs=0.001) and goal["verdict"] == NO_CONTROL
    assert "acks=all: 99 responses/s at most; no rate was sustained." in part["findings"]
    page = render.page(document.build([part], []))
    assert "Throughput at the knee" in page and "too few were answered" in page
    text = summary(document.build([part], []))
    assert "| acks=all | 100 | 99 | 2.00 ms | 6 of 6 |" in text and "| records | acknowledged |" not in text


def ramp(path: Path, rounds: int, invalid: dict[tuple[int, str], list[str] | None]) -> dict[str, Any]:
    """The part of a run with two steps in each block; those that are ``invalid`` are second ones."""
    seconds = dict.fromkeys(("minisr", "all", "again", "one"), 1.0)
    two_parts = {"how": "pause", "target": "c1", "seconds": 1, "recover": 0}
    bench_run(path, rounds=rounds, per_block=20, fault=two_parts, cpu_s=seconds, invalid=invalid)
    events = [json.loads(line) for line in (path / "events.jsonl").read_text().splitlines()]
    for data in (event["data"] for event in events if event["name"] == "block"):
        rate = {"quiet": 900, "fault": 2000}[data["part"]]
        data |= {"part": f"rate-{rate}", "rate": rate, "acked_per_s": rate, "beyond": ""}
    (path / "events.jsonl").write_text("".join(f"{json.dumps(event)}\n" for event in events))
    workload(path, fault=None, ramp={"rates": [900, 2000]})
    return plain_counts.part(path)


def test_the_imbalance_of_ramps_is_counted_by_block(tmp_path: Path) -> None:
    """Two of twenty steps are within a tenth; two of ten blocks are not."""
    data = ramp(tmp_path / "run", 10, {(block, "baseline"): ["busy"] for block in range(8)})["bench"]
    reason = "not shown: 0 of 10 blocks invalid with acks=min.insync.replicas, 2 of 10 with acks=all"
    assert data["knee"]["ratios"]["candidate"]["verdict"] == reason
    assert data["processor_time"]["modes"][0]["ratio"]["verdict"] == reason


def test_a_ramp_with_an_invalid_step_gives_no_capacity(tmp_path: Path) -> None:
    """Without its highest step a block would count with the rate of a lower one."""
    part = ramp(tmp_path / "run", 6, {(1, "baseline"): ["busy"]})
    assert part["bench"]["knee"]["ratios"]["candidate"]["by_round"] == [1.0] * 5
    assert part["bench"]["processor_time"]["again"]["rounds"] == 5
    text = summary(document.build([part], []))
    assert text.index("| acks=all, at 900 records/s |") < text.index("| acks=all, at 2,000 records/s |")
    assert "1 of 6 with acks=all at 2,000 records/s" in text
