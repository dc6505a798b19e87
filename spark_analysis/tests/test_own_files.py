"""No verb deletes or overwrites a file that the analysis did not write."""

import shutil
from pathlib import Path

import pyarrow as pa
import pytest

from spark_analysis import cli, own_files
from spark_analysis.errors import USAGE, AnalysisError
from spark_analysis.input.cache import Cache
from spark_analysis.input.folders import read_folder
from spark_analysis.input.kept_counts import RunCounts
from spark_analysis.tests.generated_bench import bench_run

DATA = Path(__file__).parent / "data"
RECOMPUTE = ["recompute", str(DATA / "bench-counts")]
SUMMARIES = ["report", str(DATA / "summaries" / "plain.txt")]
OF_A_REPORT = [*own_files.PAGES, "tables", "tables/2025/costs.parquet", "counts/counts.json", "counts/kept/my.parquet"]


def contents(folder: Path) -> dict[Path, bytes]:
    return {file: file.read_bytes() for file in folder.rglob("*") if file.is_file()}


def assert_refused(arguments: list[str], out: Path, name: str) -> None:
    (out / name).parent.mkdir(parents=True, exist_ok=True)
    (out / name).write_text("the only copy\n")
    before = contents(out)
    assert cli.main([*arguments, str(out)]) == USAGE
    assert contents(out) == before


@pytest.fixture(scope="module")
def report(tmp_path_factory: pytest.TempPathFactory) -> Path:
    out = tmp_path_factory.mktemp("report")
    assert cli.main([*RECOMPUTE, "--out", str(out)]) == 0
    return out


@pytest.mark.parametrize("name", OF_A_REPORT)
@pytest.mark.parametrize("in_a_report", [False, True])
def test_a_report_keeps_the_files_of_the_user(
    report: Path, tmp_path: Path, name: str, in_a_report: bool, capsys: pytest.CaptureFixture[str]
) -> None:
    if in_a_report:
        shutil.copytree(report, tmp_path, dirs_exist_ok=True)
    for arguments in ([*RECOMPUTE, "--out"], ["report", str(DATA / "soak-cycle"), "--out"], ["writable", "report"]):
        assert_refused(arguments, tmp_path, name)
        assert str(tmp_path / name) in capsys.readouterr().err


def test_the_other_verbs_keep_them_too(tmp_path: Path) -> None:
    assert_refused([*SUMMARIES, "--out"], tmp_path, "report.md")
    assert_refused(["check", str(DATA), "--out"], tmp_path, "check.html")


def test_a_report_is_replaced_only_with_its_list_of_files(report: Path, tmp_path: Path) -> None:
    shutil.copytree(report, tmp_path, dirs_exist_ok=True)
    (tmp_path / "notes.txt").write_text("mine")
    for arguments in (RECOMPUTE, SUMMARIES):
        assert cli.main([*arguments, "--out", str(tmp_path)]) == 0
    (tmp_path / own_files.LIST).unlink()
    assert_refused([*RECOMPUTE, "--out"], tmp_path, "notes.txt")


def test_a_cache_beside_the_run_folders_does_not_replace_them(tmp_path: Path) -> None:
    run = bench_run(tmp_path / "run", rounds=1, per_block=10)
    before = contents(tmp_path)
    with pytest.raises(AnalysisError, match="--cache"):
        Cache(tmp_path, print).keep(read_folder(run), {}, {"numbers": pa.table({"n": [1]})}, RunCounts({}, {}))
    assert contents(tmp_path) == before


def test_a_report_of_summaries_leaves_tables_and_counts_of_the_user_alone(tmp_path: Path) -> None:
    for name in ("tables/costs.parquet", "counts/counts.json"):
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).write_text("the only copy\n")
    before = contents(tmp_path)
    assert cli.main([*SUMMARIES, "--out", str(tmp_path)]) == 0
    assert before.items() <= contents(tmp_path).items()
