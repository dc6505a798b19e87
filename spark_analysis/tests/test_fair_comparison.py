"""A benchmark's page: noisy figures, labels as typed, and the same claims for the same layout."""

import json
from pathlib import Path
from typing import Any

import pytest

from spark_analysis.report import words
from spark_analysis.report.benchmark import benchmark_charts, conditions
from spark_analysis.report.benchmark.headline import headline
from spark_analysis.report.benchmark.rounds import ratios
from spark_analysis.report.benchmark.verdicts import against_stock
from spark_analysis.report.benchmark.warnings import bench_warnings
from spark_analysis.report.promises import survives
from spark_analysis.statistics.verdict_words import GOAL_MET, IMPROVED, NO_CONTROL, NOISY, NOT_SHOWN
from spark_analysis.tests import plain_counts
from spark_analysis.tests.generated_bench import MODES, bench_run, measured

BUSY = "the CPUs were 99% busy"


def disturbed(path: Path, rounds: int, blocks: int, reason: str) -> dict[str, Any]:
    run = bench_run(path, rounds=rounds, invalid={(n, m["role"]): [reason] for n in range(blocks) for m in MODES})
    manifest = json.loads((run / "manifest.json").read_text())
    manifest["spec"]["workload"]["limits"]["keep_noisy"] = True
    (run / "manifest.json").write_text(json.dumps(manifest))
    return plain_counts.section(run)


def test_a_busy_machine_gives_figures_that_are_marked_as_noisy(tmp_path: Path) -> None:
    data = disturbed(tmp_path / "run", 6, 24, BUSY)
    assert (len(data["noisy"]), data["invalid"]) == (24, [])
    assert {row["verdict"] for row in data["ratios"] if row["role"] == "control"} == {NOISY}
    (sentence,) = headline([{"name": "run", "bench": data}])
    assert " ms " in sentence and "noisy" in bench_warnings("run", data)[0] and BUSY in bench_warnings("run", data)[0]
    assert "not shown" not in " ".join(words.bench_findings(data))


def test_a_few_disturbed_blocks_and_those_without_their_fault_stay_invalid(tmp_path: Path) -> None:
    few = disturbed(tmp_path / "few", 7, 4, BUSY)
    assert (few["noisy"], len(few["invalid"]), few["ratios"][0]["verdict"]) == ([], 4, IMPROVED)
    assert disturbed(tmp_path / "all", 1, 4, "no follower was stalled")["success"] == []


def test_labels_are_drawn_as_typed(tmp_path: Path) -> None:
    labels = {"candidate": "$80 at 50%, $125", "baseline": "${TOPIC}_${ACKS}", "least": "_first"}
    data = measured(tmp_path / "run", rounds=1, of_modes={role: {"label": label} for role, label in labels.items()})
    picture = benchmark_charts.pictures(data, "run")["blocks"]
    assert [label for label in labels.values() if f">{label}</text>" not in picture] == []


def test_readers_see_inconclusive() -> None:
    assert words.verdict(NO_CONTROL) == "inconclusive: no control" and words.verdict(GOAL_MET) == GOAL_MET


def test_noise_above_the_floor_hides_equality_but_not_a_large_gain() -> None:
    gain, equal = (against_stock(500, ratios([ratio + n / 1000 for n in range(6)]), 1.1) for ratio in (0.2, 0.9))
    assert gain["verdict"] == GOAL_MET and equal["verdict"].startswith(NOT_SHOWN)


@pytest.mark.parametrize(
    ("racks", "replicas", "minimum", "what"),
    [
        ("ab", None, 2, "any rack"),
        ("aabb", None, 2, "any broker"),
        ("aabb", None, 3, "any rack or any 2 brokers"),
        ("aabb", [[0, 2], [1, 3]], 2, "any rack"),
        ("aabb", [[0, 2], [0, 1]], 2, "any broker"),
        (["a", ""], None, 2, "any broker"),
    ],
)
def test_a_minimum_of_replicas_can_imply_racks(racks: str, replicas: object, minimum: int, what: str) -> None:
    spec = {"broker_racks": {str(number): rack for number, rack in enumerate(racks)}, "replicas": replicas}
    assert survives("all", {"min.insync.replicas": minimum}, 0, conditions.replicas_by_rack(spec, {})) == what


def test_the_measured_compression_is_stated() -> None:
    events = [{"name": "block", "data": {"role": "baseline", "compression_rate": rate}} for rate in (0, 0.2, 0.25, 0.3)]
    spec = {"keys": "skewed", "workload": {"load": {"size": 200, "payload_file": "/a/b.json", "key_count": 7}}}
    (sentence,) = conditions.findings(spec, conditions.compression(events, MODES))
    assert "4.00 to 1 with acks=all" in sentence and "b.json" in sentence and "7 skewed" in sentence
