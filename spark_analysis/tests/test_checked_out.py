"""A run folder from git has no empty folders."""

import shutil
from pathlib import Path

import pytest

from spark_analysis.checker.history import read_history
from spark_analysis.errors import ENVIRONMENT, AnalysisError
from spark_analysis.input.folders import read_folder

RUN = Path(__file__).parent / "data" / "soak-cycle"


@pytest.fixture
def run(tmp_path: Path) -> Path:
    return Path(shutil.copytree(RUN, tmp_path / "run", ignore=shutil.ignore_patterns("fetches", "metrics", "reads")))


def test_tables_without_rows_may_be_missing(run: Path) -> None:
    assert read_folder(run).rows == read_folder(RUN).rows and read_history(run).ends == read_history(RUN).ends


@pytest.mark.parametrize("table", ["acks", "replicas", "partitions", "polls", "watermarks"])
def test_a_table_that_had_rows_may_not(run: Path, table: str) -> None:
    shutil.rmtree(run / table)
    with pytest.raises(AnalysisError, match=f"no folder {table}") as raised:
        read_history(run)
    assert raised.value.code == ENVIRONMENT
