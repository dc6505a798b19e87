"""Which benchmarks are profiled, and what a real profile says about flushes."""

import json
from pathlib import Path
from typing import Any

import pytest

from harness.benchmark import forecast
from harness.benchmark.profiling import may_differ
from harness.benchmark.workload import checked
from harness.cli.run import shortened
from harness.tests.benchmark.test_kafka_versions import ONE_BROKER
from harness.tests.support.commands import rackspan

FLUSH = ONE_BROKER | {
    "modes": [
        {"name": "flush", "role": "candidate", "distribution": "stock", "topic": {"flush.messages": 1}},
        {"name": "plain", "role": "baseline", "distribution": "stock"},
    ]
}


@pytest.mark.parametrize(
    ("rounds", "asked", "profiled"), [(6, {}, 2), (5, {}, 0), (1, {"rounds": 3}, 3), (6, {"rounds": 0}, 0)]
)
def test_a_plan_that_can_reach_a_verdict_is_profiled(rounds: int, asked: dict[str, int], profiled: int) -> None:
    given = checked(FLUSH | {"blocks": {"rounds": rounds}, "profiler": asked}, "a test")
    without = given.model_copy(update={"profiler": given.profiler.model_copy(update={"rounds": 0})})
    assert forecast.profiled_rounds(given) == profiled
    assert (forecast.seconds(given) > forecast.seconds(without)) == bool(profiled)


def test_the_main_job_is_not_profiled() -> None:
    assert [forecast.profiled_rounds(each) for each in shortened()] == [0, 0, 0]


@pytest.mark.parametrize(
    ("change", "differs"),
    [
        ({}, False),
        ({"p50_us": 1050}, False),
        ({"p50_us": 1100}, True),
        ({"brokers_cpu_s": 2}, True),
        ({"p50_us": None}, True),
    ],
)
def test_modes_that_are_known_to_be_alike_need_no_profile(change: dict[str, Any], differs: bool) -> None:
    alike = {"acked": 100, "acked_per_s": 100, "p50_us": 1000, "brokers_cpu_s": 1}
    blocks = [alike | {"block": 0, "producer": "a"}, alike | change | {"block": 1, "producer": "b"}]
    events = [{"kind": "phase", "name": "block", "state": "end", "data": data} for data in blocks]
    assert may_differ(events, {"a", "b"}, 1.07) == differs


@pytest.mark.cluster
@pytest.mark.variant
def test_flush_messages_is_explained_by_its_flushes(home: Path, tmp_path: Path) -> None:
    (tmp_path / "flush.yaml").write_text(json.dumps(FLUSH | {"profiler": {"rounds": 1, "seconds": 2}}))
    done = rackspan("bench", str(tmp_path / "flush.yaml"), "--out", str(tmp_path / "out"), home=home, seconds=400)
    assert done.returncode == 0 and "not profiled" not in done.stderr, done.stderr
    (run,) = json.loads((tmp_path / "out" / "report.json").read_text())["runs"]
    (profile,) = run["bench"]["profiles"]
    assert any(row["kind"] == "flush" and row["clear"] and "FileRecords" in row["method"] for row in profile["methods"])
    assert "PRODUCE" in [row["api"] for row in profile["phases"]] and profile["flames"].keys() == {"cpu", "waits"}
