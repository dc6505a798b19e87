"""`bench --distribution`: another build runs wherever Rackspan would, or the option is rejected."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from harness.benchmark import campaign
from harness.benchmark.campaign import AnyPart, Campaign, Outage, Scorecard
from harness.benchmark.other_build import on_build
from harness.benchmark.workload import Workload
from harness.cli import bench, report
from harness.cli.output import ConsoleProgress
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import Exit, RackspanError
from harness.distribution import locate
from harness.spec.cluster_spec import ClusterSpec
from harness.tests.benchmark.test_workload import GOOD, made, refusal
from spark_analysis.report.benchmark.conditions import build_findings

NO_RACKS = {"topic": {"leaders": ["a"]}}


@pytest.fixture(autouse=True)
def _builds(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The custom builds `acme` on Rackspan and `plain` on stock Kafka, without jars."""
    monkeypatch.setattr(locate, "project_root", lambda: tmp_path)
    for name, kind in (("acme", "rackspan"), ("plain", "stock")):
        home = tmp_path / "build" / "custom" / name / "dist" / f"{kind}-{name}-0a1b"
        for file in ("bin/kafka-server-start.sh", "bin/kafka-storage.sh", "libs/kafka.jar"):
            (home / file).parent.mkdir(parents=True, exist_ok=True)
            (home / file).touch()
        (home / "rackspan.json").write_text(json.dumps({"distribution": kind, "custom": f"{name}-0a1b"}))
        (home.parents[1] / "current").symlink_to(home)


def only(part: AnyPart, name: str) -> Any:
    return on_build(Campaign("one", (part,)), name).parts[0]


@pytest.mark.parametrize("name", ["against-stock", "one-producer", "levels", "near-far"])
def test_the_build_replaces_rackspan_and_stock_stays(name: str) -> None:
    given = campaign.load(name)
    for before, after in zip(given.parts, on_build(given, "acme").parts, strict=True):
        assert isinstance(before, Workload) and isinstance(after, Workload)
        for old, new in zip(before.modes, after.modes, strict=True):
            assert new == old if old.distribution == "stock" else new.distribution == "acme" and "acme" in new.shown


def test_a_node_that_names_rackspan_runs_the_build() -> None:
    nodes = {"a1": {"distribution": "rackspan"}, "b1": {"distribution": "stock"}}
    found = only(made(cluster=GOOD["cluster"] | {"nodes": nodes}), "acme").cluster.nodes
    assert (found["a1"].distribution, found["b1"].distribution) == ("acme", "stock")


def test_a_build_on_stock_kafka_runs_modes_that_need_nothing_else() -> None:
    assert {mode.kind for mode in only(made(**NO_RACKS), "plain").modes} == {"stock"}


@pytest.mark.parametrize(
    ("mode", "cause"),
    [
        ({"acks": "min.insync.replicas"}, "modes.0.acks: stock Kafka does not support"),
        ({"level": 2}, "modes.0.level: stock Kafka has no feature"),
        ({"topic": {"min.insync.racks": 2}}, "modes.0.topic.min.insync.racks: stock Kafka does not have"),
    ],
)
def test_a_build_on_stock_kafka_has_no_feature_of_rackspan(tmp_path: Path, mode: dict[str, Any], cause: str) -> None:
    first, second = GOOD["modes"]
    with pytest.raises(RackspanError, match="workload mine cannot run on plain") as raised:
        only(made(**NO_RACKS, modes=[first | mode, second]), "plain")
    assert cause in raised.value.observed and raised.value.code is Exit.USAGE
    assert cause in refusal(tmp_path, **NO_RACKS, modes=[first | mode | {"distribution": "plain"}, second])


@pytest.mark.parametrize("part", [Outage(), Outage("site-loss"), Scorecard(), made()])
def test_what_requires_racks_is_rejected_on_a_build_on_stock_kafka(part: AnyPart) -> None:
    with pytest.raises(RackspanError, match="cannot run on plain") as raised:
        only(part, "plain")
    assert "min.insync.racks" in raised.value.observed


def test_the_option_is_never_ignored() -> None:
    with pytest.raises(RackspanError, match="has no effect"):
        only(made(**NO_RACKS, cluster=GOOD["cluster"] | {"distribution": "stock"}), "acme")
    with pytest.raises(RackspanError, match="--distribution together with --bootstrap-server"):
        bench.bench("quiet", bootstrap_server="localhost:9092", distribution="acme")
    with pytest.raises(RackspanError, match="acne"):
        only(made(), "acne")


@pytest.mark.parametrize(
    "part",
    [
        made(),
        Outage(),
        Outage("site-loss"),
        Scorecard(sections=("ordinary",)),
        Scorecard(rounds=1, sections=("failover",)),
    ],
)
def test_every_kind_of_part_starts_the_build(part: AnyPart, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    started = []

    @contextmanager
    def refusing(spec: ClusterSpec, **_: object) -> Iterator[None]:
        started.append(spec.distribution)
        raise RackspanError("no cluster", observed="this is a test", do="nothing")
        yield

    monkeypatch.setattr(KafkaCluster, "running", refusing)
    monkeypatch.setattr(report, "runs_folder", lambda: tmp_path / "runs")
    chosen = on_build(Campaign("one", (part,)), "acme")
    try:
        bench._parts(chosen, 1, ConsoleProgress(), None, "acme")
    except RackspanError as e:
        assert e.what == "no cluster"
    assert started[0] == "acme" and set(started) <= {"acme", "stock"}


def test_the_report_names_the_build(monkeypatch: pytest.MonkeyPatch) -> None:
    places = []
    monkeypatch.setattr(bench, "_run", lambda part, seed, place, *_: places.append(place))
    on_stock = made(**NO_RACKS, cluster=GOOD["cluster"] | {"distribution": "stock"})
    bench._parts(on_build(Campaign("two", (Outage(), on_stock)), "acme"), 1, ConsoleProgress(), None, "acme")
    (named,), unchanged = (build_findings({"campaign": place}) for place in places)
    assert "acme (rackspan-acme-0a1b, based on Rackspan)" in named and not unchanged
