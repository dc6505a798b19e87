"""Every file that a user names is refused beyond its limits, with the limit in the message."""

import gzip
from collections.abc import Callable
from pathlib import Path

import pytest

from harness.benchmark import campaign
from harness.benchmark.existing_cluster import ExistingCluster
from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.ducktape_support.options import Options
from harness.ducktape_support.rack_cluster import RackCluster
from harness.input_files.limits import MAX_DEPTH, MIB, LimitError, parse_json, read_bytes
from harness.judge.kafka_tests.tables import Table
from harness.run_folder.run_folder import read_manifest
from harness.soak import parts
from harness.soak.differential.results import Control

READERS: dict[str, tuple[Callable[[Path], object], str]] = {
    "globals.json": (lambda file: Options(globals=str(file)).read_globals(), "1 MiB"),
    "cluster.json": (lambda file: RackCluster(str(file)), "1 MiB"),
    "soak.json": (lambda file: parts.read(file.parent), "64 MiB"),
    "differential.json": (lambda file: Control.read(file.parent, "stock"), "64 MiB"),
    "upstream.json": (Table.read, "64 MiB"),
    "manifest.json": (lambda file: read_manifest(file.parent), "64 MiB"),
    "client.properties": (lambda file: ExistingCluster("127.0.0.1:9092", file), "1 MiB"),
    ".ducktape/config": (lambda _: Options().with_configured(Progress()), "16 KiB"),
}


@pytest.mark.parametrize("name", READERS)
def test_a_huge_file_is_refused(name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    read, limit = READERS[name]
    (tmp_path / name).parent.mkdir(exist_ok=True)
    with (tmp_path / name).open("wb") as file:
        file.truncate(65 * MIB)
    with pytest.raises(RackspanError, match=f"exceeds the limit of {limit}"):
        read(tmp_path / name)


@pytest.mark.parametrize("name", [name for name in READERS if name.endswith(".json")])
def test_deep_json_is_refused(name: str, tmp_path: Path) -> None:
    (tmp_path / name).write_text("[" * 100_000)
    with pytest.raises(RackspanError, match="exceeds the limit of 20 levels"):
        READERS[name][0](tmp_path / name)


def test_the_limits_are_exact_and_apply_after_unpacking(tmp_path: Path) -> None:
    assert parse_json("[" * MAX_DEPTH + "1" + "]" * MAX_DEPTH)
    with pytest.raises(LimitError):
        parse_json("[" * MAX_DEPTH + "{}" + "]" * MAX_DEPTH)
    (tmp_path / "a.gz").write_bytes(gzip.compress(bytes(MIB)))
    assert len(read_bytes(tmp_path / "a.gz", MIB)) == MIB
    with pytest.raises(LimitError):
        read_bytes(tmp_path / "a.gz", MIB - 1)


def test_small_files_cannot_ask_for_huge_numbers(tmp_path: Path) -> None:
    (tmp_path / "c.yaml").write_text("name: c\nparts:\n" + "- {workload: quiet, times: 1000}\n" * 2)
    with pytest.raises(RackspanError, match="line 2: parts: 2,000 trials exceed the limit of 1,000"):
        campaign.load(str(tmp_path / "c.yaml"))
    with pytest.raises(RackspanError, match="exceed the limit of 10,000"):
        RackCluster(slots={"a": 10**9})


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_globals_are_read_as_editors_save_them(encoding: str, tmp_path: Path) -> None:
    (tmp_path / "g.json").write_text('{"site": "Zürich"}\r\n', encoding)
    assert Options(globals=str(tmp_path / "g.json")).read_globals() == {"site": "Zürich"}


def test_client_properties_in_utf16_are_refused(tmp_path: Path) -> None:
    (tmp_path / "client.properties").write_text("security.protocol=SSL\n", "utf-16")
    with pytest.raises(RackspanError, match="UTF-16"):
        ExistingCluster("127.0.0.1:9092", tmp_path / "client.properties")
