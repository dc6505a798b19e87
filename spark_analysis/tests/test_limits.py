"""Input beyond a limit is refused with that limit, before it is parsed."""

import gzip
import shutil
from pathlib import Path

import pytest

from spark_analysis.errors import ENVIRONMENT, AnalysisError
from spark_analysis.input import kept_counts
from spark_analysis.input.folders import read_folder
from spark_analysis.summaries import formats

DATA = Path(__file__).parent / "data"
TOTAL = (DATA / "summaries" / "plain.txt").read_text().splitlines(keepends=True)[-1]
DEEP = '{"a":' * 65 + "1" + "}" * 65


@pytest.mark.parametrize(
    ("start", "part", "times", "limit"),
    [
        (TOTAL, "ab\n", 500_000, "500,000 lines"),
        (TOTAL, "\r", 500_000, "500,000 lines"),
        (TOTAL, ",", 1_000_001, "1,000,000 characters"),
        ("", TOTAL, 20_001, "20,000 results"),
        ('{"aggregatedPublishLatencyAvg": [', "[],", 3_000_000, "8 MiB"),
        (DEEP, "", 0, "64 levels"),
    ],
    ids=lambda value: str(value)[:10],
)
def test_a_summary(start: str, part: str, times: int, limit: str) -> None:
    with pytest.raises(AnalysisError, match=limit):
        formats.read("f", start + part * times)


@pytest.mark.parametrize(
    ("name", "part", "times", "limit"),
    [
        ("manifest.json", " ", 9 << 20, "8 MiB"),
        ("manifest.json", DEEP, 1, "64 levels"),
        ("events.jsonl", "[", 100_000, "64 levels"),
        ("events.jsonl", "{}\n", 500_001, "500,000 lines"),
    ],
    ids=lambda value: str(value)[:13],
)
def test_a_run_folder(tmp_path: Path, name: str, part: str, times: int, limit: str) -> None:
    shutil.copytree(DATA / "soak-cycle", tmp_path, dirs_exist_ok=True)
    (tmp_path / name).write_text(part * times)
    with pytest.raises(AnalysisError, match=limit) as raised:
        read_folder(tmp_path)
    assert raised.value.code == ENVIRONMENT


def test_counts(tmp_path: Path) -> None:
    (tmp_path / "facts.json.gz").write_bytes(gzip.compress(b" " * (1 << 20)) * 1000)
    with pytest.raises(AnalysisError, match="64 MiB"):
        kept_counts.read_run(tmp_path)
    (tmp_path / "counts.json").write_text("[" * 100_000)
    with pytest.raises(AnalysisError, match="64 levels"):
        kept_counts.read(tmp_path)
