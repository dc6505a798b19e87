"""Modes on published Kafka versions, and the client library that all modes share."""

import json
from pathlib import Path
from typing import Any

import pytest

from harness.benchmark.client_library import Client, client_library
from harness.benchmark.other_build import require_built
from harness.benchmark.run import cluster_spec
from harness.benchmark.workload import Workload, checked
from harness.common.errors import Exit, RackspanError
from harness.common.progress import Progress
from harness.distribution import published
from harness.distribution.locate import find
from harness.tests.support.commands import rackspan

ONE_BROKER: dict[str, Any] = {
    "name": "upgrade",
    "cluster": {"racks": {"a": 1}, "controllers": 1, "metrics": False},
    "topic": {"leaders": ["a"], "replication": 1},
    "load": {"rate": 200},
    "control": False,
    "blocks": {"rounds": 1, "spare": 0, "seconds": 1, "warmup": 1},
}


def written(old: str, new: str, acks: str = "all", **more: Any) -> dict[str, Any]:
    baseline = {"name": "old", "role": "baseline", "distribution": old}
    return (
        ONE_BROKER
        | {"modes": [baseline, {"name": "new", "role": "candidate", "distribution": new, "acks": acks}]}
        | more
    )


def comparing(old: str, new: str, **more: Any) -> Workload:
    return checked(written(old, new, **more), "a test")


@pytest.fixture
def downloads(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The versions that were asked for. Only 3.9.1 exists, with one jar."""
    asked: list[str] = []

    def gradle(task: list[str], *_: object) -> None:
        asked.append(version := task[1].rpartition(":")[2])
        libs = Path(task[2].removeprefix("-Pinto="))
        libs.mkdir()
        if version != "3.9.1":
            raise RackspanError("gradle failed", observed=f"> Could not find kafka:{version}.\nat line 1", do="")
        (libs / "kafka-clients-3.9.1.jar").touch()

    monkeypatch.setattr(published, "project_root", lambda: tmp_path)
    monkeypatch.setattr(published, "gradle", gradle)
    return asked


def test_a_version_is_downloaded_once_and_only_for_a_real_run(downloads: list[str]) -> None:
    given = comparing("3.9.1", "stock")
    require_built(given)
    assert not downloads and given.modes[0].kind == "stock"
    first, again = (published.assemble("3.9.1", Progress()) for _ in range(2))
    assert (first, first.version, downloads) == (again, "kafka_2.13-3.9.1", ["3.9.1"])
    assert find(cluster_spec(given, "3.9.1", None, 0).distribution) == first


def test_an_unpublished_version_is_named_and_leaves_no_folder(downloads: list[str]) -> None:
    with pytest.raises(RackspanError) as raised:
        published.assemble("3.9.99", Progress())
    assert (raised.value.code, raised.value.observed) == (Exit.ENVIRONMENT, "Could not find kafka:3.9.99.")
    assert not published.folder_of("3.9.99").exists()


@pytest.mark.parametrize(
    ("old", "new", "client", "used"),
    [
        ("3.9.1", "stock", None, ["stock", "stock"]),
        ("stock", "3.9.1", None, ["stock", "stock"]),
        ("rackspan", "stock", None, ["rackspan", "rackspan"]),
        ("3.9.1", "rackspan", "own", ["3.9.1", "rackspan"]),
        ("stock", "rackspan", "3.9.1", ["3.9.1", "3.9.1"]),
    ],
)
def test_all_modes_share_one_client_unless_the_workload_says_otherwise(
    downloads: list[str], old: str, new: str, client: str | None, used: list[str]
) -> None:
    published.assemble("3.9.1", Progress())
    given = comparing(old, new, **({"client": client} if client else {}))
    assert [client_library(given, mode) for mode in given.modes] == [find(published.located(name)) for name in used]


def test_an_older_client_gets_the_libraries_that_it_lacks(downloads: list[str]) -> None:
    assert Client("one", find("stock")).jars == []
    assert any("HdrHistogram" in jar.name for jar in Client("one", published.assemble("3.9.1", Progress())).jars)


@pytest.mark.parametrize(("new", "more"), [("3.9.1", {}), ("rackspan", {"client": "3.9.1"})])
def test_a_published_version_has_none_of_rackspans_features(new: str, more: dict[str, str]) -> None:
    with pytest.raises(RackspanError) as raised:
        comparing("stock", new, acks="min.insync.replicas", **more)
    assert "stock Kafka" in raised.value.observed


@pytest.mark.cluster
@pytest.mark.variant
def test_an_older_version_is_measured_with_the_client_of_the_newer(home: Path, tmp_path: Path) -> None:
    (tmp_path / "upgrade.yaml").write_text(json.dumps(written("3.9.1", "stock")))
    done = rackspan("bench", str(tmp_path / "upgrade.yaml"), "--out", str(tmp_path / "out"), home=home, seconds=400)
    assert done.returncode == 0, done.stderr
    (run,) = json.loads((tmp_path / "out" / "report.json").read_text())["runs"]
    assert run["versions"]["3.9.1"] == "kafka_2.13-3.9.1"
    assert len({producer["client_version"] for producer in run["producers"]}) == 1
    assert all(row["answered"] for row in run["bench"]["success"])
