"""Workloads with several topics and consumer groups, their scale, and the dry run."""

import json
import os
from itertools import product
from pathlib import Path
from typing import Any

import pytest
import yaml
from typer.testing import CliRunner

from harness.benchmark.campaign import Campaign, Outage
from harness.benchmark.mode_run import producers
from harness.benchmark.run import run_bench
from harness.benchmark.scale import Size
from harness.benchmark.scale_down import scaled_down, size_warning
from harness.benchmark.workload import Workload
from harness.cli import report
from harness.cli.app import app
from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.spec.topology import plan
from harness.tests.benchmark.test_openmessaging import FILE
from harness.tests.benchmark.test_workload import GOOD, made, refusal
from spark_analysis.report.benchmark.conditions import warnings


def test_the_leaders_of_several_topics_are_spread() -> None:
    given = made(topic={"count": 5, "leaders": ["a", "b", "c"]})
    brokers = plan(given.cluster).brokers
    leaders = [given.replicas(brokers, topic=number)[0][0] for number in given.topics_of(given.modes[0]).values()]
    assert sorted(leaders) == [broker.id for broker in brokers]


def test_other_workloads_keep_their_clients() -> None:
    given = made(consume=True)
    (produce,) = producers(given, given.modes[0], "host:1", 0)
    assert (produce.topics, produce.groups, produce.spread, produce.properties) == (("new",), None, "round-robin", {})


@pytest.mark.parametrize(
    ("changes", "error"),
    [
        ({"consumers": {"groups": 2}, "consume": False}, "consume: `consumers` needs it"),
        ({"consumers": {"groups": 20, "members": 20}}, "400 consumers (the limit is 300)"),
        ({"topic": {"count": 50, "partitions": 50, "leaders": "a"}}, "2,500 partitions"),
        ({"topic": {"count": 2, "leaders": "a"}, "oracle": True}, "`oracle` needs a single topic"),
        ({"load": {"rate": 1, "keys": "uniform", "spread": "round-robin"}}, "load.spread: keys"),
    ],
)
def test_contradictions_are_rejected(tmp_path: Path, changes: dict[str, Any], error: str) -> None:
    assert error in refusal(tmp_path, **changes)


@pytest.mark.parametrize("cores", [1, 2, 7, 512])
def test_a_fitted_size_is_within_the_limits_and_loses_no_kind_of_client(cores: int) -> None:
    for counts in product([1, 3, 70, 1_000_000], repeat=5):
        size = Size(10_000_000, *counts)
        fitted = size.fitted(1_000_000, cores)
        assert not fitted.excesses() and fitted.fitted(1_000_000, cores) == fitted
        assert all(1 <= new <= old for old, new in zip(vars(size).values(), vars(fitted).values(), strict=True))


def test_our_own_workloads_are_scaled_down_too() -> None:
    large = made(topic={"count": 40, "leaders": ["a"]}, load={"rate": 50_000}, consumers={"groups": 2})
    small, same, _ = scaled_down(Campaign("three", (large, made(), Outage())), 2).parts
    assert isinstance(small, Workload) and same == made()
    assert small.scale.endswith("records per second from 50,000 to 666, topics from 40 to 8.")
    assert "--scale-down" in size_warning(large, 2) and not size_warning(small, 2)
    with pytest.raises(RackspanError, match="has no effect"):
        scaled_down(Campaign("one", (Outage(),)), 2)


def test_a_dry_run_states_the_scale_and_starts_nothing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: {0, 1})
    monkeypatch.setattr(report, "runs_folder", lambda: pytest.fail("a dry run has no run folder"))
    file = tmp_path / "large.yaml"
    file.write_text(yaml.safe_dump(FILE | {"topics": 5000}))
    result = CliRunner().invoke(app, ["bench", str(file), "--dry-run", "--scale-down", "--out", str(tmp_path / "page")])
    assert result.exit_code == 0 and list(tmp_path.iterdir()) == [file]
    assert "topics from 5,000 to 16" in " ".join(result.output.split())


def test_the_page_warns_of_a_group_that_missed_records() -> None:
    rows = [{"producer": name, "acked": 9, "consumed_by_group": read} for name, read in (("a", [9, 9]), ("b", [9, 7]))]
    assert warnings({"consumed": rows}) == ["A consumer group of mode b read only 7 of 9 acknowledged records."]


@pytest.mark.cluster
@pytest.mark.timeout(900)
def test_every_group_reads_every_record_and_the_page_says_so(tmp_path: Path) -> None:
    given = Workload.model_validate(
        GOOD
        | {
            "cluster": {"racks": {"a": 1}, "controllers": 1, "metrics": False, "profile": "kafka-defaults"},
            "topic": {"count": 2, "partitions": 3, "replication": 1, "leaders": ["a"]},
            "load": {"rate": 30},
            "consumers": {"groups": 2, "members": 2},
            "fault": None,
            "blocks": {"rounds": 1, "spare": 0, "seconds": 3, "warmup": 2},
            "limits": {"send_lag_p99_ms": 60_000, "cpu_busy": 1, "steal": 1},
            "scaled_from": Size(3000, 2, 3, 1, 2, 2),
        }
    )
    page = report.write([run_bench(tmp_path / "runs", given)], tmp_path / "page", Progress())
    (run,) = json.loads(page.with_name("report.json").read_text())["runs"]
    assert all(row["consumed_by_group"] == [row["acked"]] * 2 for row in run["spec"]["consumed"])
    sent, received = run["bench"]["success"], run["bench"]["end_to_end"]["success"]
    assert [row["answered"] for row in received] == [2 * row["answered"] for row in sent] != []
    text = page.read_text()
    assert "Every consumer group read every acknowledged record." in text and "2 topics, each of 3 partitions" in text
    assert "records per second from 3,000 to 30" in text
