"""`rackspan run --workload`: each mode of a user's file becomes a benchmark of the build and its base."""

from pathlib import Path

import pytest
from typer.testing import CliRunner

from harness.benchmark.workload import Workload
from harness.cli.app import app
from harness.common.errors import Exit, RackspanError
from harness.judge.check import Build
from harness.judge.own_workload import own_benchmarks
from harness.judge.speed import benchmarks


@pytest.fixture(scope="module")
def latency() -> Workload:
    return benchmarks(Build.named("rackspan"), Build.named("stock"), "quick")[0]


def of_text(text: str, folder: Path, like: Workload) -> list[Workload]:
    (folder / "own.yaml").write_text(text)
    return own_benchmarks([str(folder / "own.yaml")], like, "0a1b2c3d")


def test_a_load_alone_runs_on_the_clusters_of_the_verdict(tmp_path: Path, latency: Workload) -> None:
    (tmp_path / "values.txt").write_text("a value\n")
    (own,) = of_text("load: {rate: 50, payload_file: values.txt}", tmp_path, latency)
    assert (own.name, own.load.payload_file) == ("own-1-load-0a1b2c3d", str(tmp_path / "values.txt"))
    assert (own.modes, own.cluster, own.topic, own.blocks) == (
        latency.modes,
        latency.cluster,
        latency.topic,
        latency.blocks,
    )


def test_each_mode_is_compared_with_itself_on_the_base(tmp_path: Path, latency: Workload) -> None:
    text = """
        load: {rate: 50}
        modes:
          - {name: commits, role: candidate, transaction_records: 10, topic: {segment.ms: 1h}}
          - {name: secure, role: baseline, tls: true}
          - {name: again, role: control}
    """
    commits, secure = of_text(text, tmp_path, latency)
    assert [mode.role for mode in commits.modes] == ["candidate", "baseline", "control"]
    assert {(mode.transaction_records, mode.topic["segment.ms"]) for mode in commits.modes} == {(10, "3600000")}
    assert secure.name.startswith("own-2-secure-") and all(mode.tls for mode in secure.modes)


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("parts: []", "no workload"),
        ("load: {rate: 5}\nmodes: [{distribution: stock}]", "names a `distribution`"),
        ("load: {rate: 5}\nrecord: records\nfault: {how: kill, target: c1}", "has a `fault`"),
        ("load: {rat: 5}", "line 1"),
    ],
)
def test_a_file_that_cannot_compare_builds_is_rejected(
    tmp_path: Path, latency: Workload, text: str, cause: str
) -> None:
    with pytest.raises(RackspanError) as raised:
        of_text(text, tmp_path, latency)
    assert raised.value.code == Exit.USAGE and cause in raised.value.observed


def test_the_main_job_takes_no_workload() -> None:
    error = CliRunner().invoke(app, ["run", "--workload", "own.yaml"]).exception
    assert isinstance(error, RackspanError) and error.code == Exit.USAGE
