"""The search for the best settings: its order, its input, and a benchmark that uses it."""

import json
import math
from pathlib import Path
from typing import Any

import pytest
import yaml

from harness.benchmark import forecast, workload
from harness.benchmark.existing_workload import ExistingWorkload
from harness.benchmark.search import best_of
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError
from harness.run_folder.run_folder import read_events
from harness.spec.cluster_spec import parse
from harness.tests.benchmark.test_workload import GOOD, made, refusal
from harness.tests.support.commands import rackspan

TUNED = [GOOD["modes"][0] | {"tuned": True}, GOOD["modes"][1]]
STEPS = [[{"a": "1"}, {"a": "2"}], [{"b": "1"}]]


def search(costs: dict[str, float], passes: int = 1) -> tuple[dict[str, str], list[str]]:
    """The winner and the tries, where a try is named like a1b1."""

    def name(settings: dict[str, str]) -> str:
        return "".join(key + value for key, value in settings.items())

    found = best_of(STEPS, lambda settings: costs.get(name(settings), math.inf), passes)
    return found.settings, [name(settings) for settings, _ in found.tries]


def test_each_step_keeps_the_winner_of_the_one_before() -> None:
    assert search({"": 100, "a1": 80, "a2": 50, "a2b1": 40}) == ({"a": "2", "b": "1"}, ["", "a1", "a2", "a2b1"])


def test_a_gain_within_noise_and_a_failure_change_nothing() -> None:
    assert search({"": 100, "a1": 98})[0] == search({})[0] == {}
    assert search({"b1": 500})[0] == {"b": "1"}


def test_a_second_pass_drops_a_setting_that_no_longer_helps_and_repeats_no_try() -> None:
    best, tries = search({"": 100, "a1": 80, "a1b1": 60, "b1": 30}, passes=3)
    assert best == {"b": "1"} and len(tries) == len(set(tries)) == 6


def test_values_are_read_as_producer_settings() -> None:
    given = made(modes=TUNED, search={"settings": {"batch.size": ["64k", 65536], "linger.ms": ["1s"]}})
    assert given.search and given.search.settings == {"batch.size": ["65536"], "linger.ms": ["1000"]}
    assert given.modes[0].shown.endswith(" tuned") and forecast.seconds(given) > forecast.seconds(made())


@pytest.mark.parametrize(
    ("changes", "error"),
    [
        ({"modes": TUNED}, "modes.0.tuned: it needs a `search`"),
        ({"search": {"settings": {"linger.ms": [1]}}}, "search: no mode uses it"),
        ({"modes": TUNED, "search": {"settings": {"linger.ms": 5}}}, "search.settings.linger.ms: expected a list"),
        ({"modes": TUNED, "search": {"settings": {"linger.mss": [5]}}}, "did you mean 'linger.ms'?"),
        ({"modes": TUNED, "search": {"settings": {"acks": [1]}}}, "search.settings.acks: set `acks` as a key"),
        ({"modes": TUNED, "search": {"settings": {"num.replica.fetchers": [2]}}}, "not a producer setting"),
        ({"modes": TUNED, "search": {"objective": "throughput", "settings": {"linger.ms": [1]}}}, "closed loop"),
    ],
)
def test_a_search_that_cannot_work_is_rejected(tmp_path: Path, changes: dict[str, Any], error: str) -> None:
    assert error in refusal(tmp_path, **changes)


def test_a_search_on_an_existing_cluster_takes_no_secret() -> None:
    given = {"name": "own", "load": {"rate": 1}, "modes": TUNED, "search": {"settings": {"ssl.key.password": ["x"]}}}
    with pytest.raises(RackspanError, match="put secrets into the file"):
        workload.checked(given, "a test", ExistingWorkload)


@pytest.mark.cluster
@pytest.mark.variant
def test_the_rounds_measure_the_winner_of_a_search(home: Path, tmp_path: Path) -> None:
    """The mode lingers for far longer than a busy machine delays a record. No producer starts with one of the tries."""
    given = {
        "name": "own",
        "load": {"rate": 300, "size": 64, "settings": {"linger.ms": 1500, "batch.size": "1m"}},
        "modes": [{"name": "plain", "role": "candidate"}, {"name": "best", "role": "baseline", "tuned": True}],
        "search": {"settings": {"linger.ms": [0], "compression.type": ["zip"]}, "passes": 1},
        "blocks": {"rounds": 1, "spare": 0, "seconds": 2, "settle": 0.5, "warmup": 1},
        "limits": {"send_lag_p99_ms": 60000, "cpu_busy": 1, "steal": 1},
    }
    (tmp_path / "own.yaml").write_text(yaml.safe_dump(given, sort_keys=False))
    with KafkaCluster.running(parse({"name": "search", "racks": "a:1", "controllers": 1, "metrics": False})) as cluster:
        options = ("--bootstrap-server", cluster.bootstrap, "--out", str(tmp_path / "out"))
        done = rackspan("bench", str(tmp_path / "own.yaml"), *options, home=home, seconds=500)
    assert done.returncode == 0, done.stderr
    document = json.loads((tmp_path / "out/report.json").read_text())
    (run,) = document["runs"]
    baseline, control = run["bench"]["search"]
    assert baseline["best"] == {"linger.ms": "0"} and control == baseline | {"role": "control"}
    assert [bool(each["failure"]) for each in baseline["tries"]] == [False, False, True]
    started = [event["data"] for event in read_events(Path("runs", run["run_id"])) if event["name"] == "producer"]
    lingering = {producer["producer"]: producer["linger_ms"] for producer in started}
    assert lingering == {"plain": 1500, "best": 0, "again": 0}
    assert "tuned (linger.ms=0)" in document["headline"][0] and "compression.type=zip" in run["findings"][0]
