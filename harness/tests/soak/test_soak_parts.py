"""A soak in parts: each has the same options, build and checker, and each cycle counts once."""

import gzip
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from typer.testing import CliRunner

from harness.cli.app import app
from harness.common.errors import Exit, RackspanError
from harness.common.paths import project_root
from harness.soak.checker_process import checker_version
from harness.soak.parts import carried_on, joined, read
from harness.soak.results import Cycle, Soak
from harness.soak.schedule import ScheduledFault

_ORIGIN = {"seed": 5, "checker": "abc"}
_TOTALS = {"sent": 10, "acknowledged": 8, "refused": 1, "unknown": 1, "longest_silence_ms": 2100}
SCHEMA = "harness/run_folder/schema.json"


def part(folder: Path, *numbers: int, lost: int = 0, **origin: object) -> Path:
    verdict = {"verdict": "anomalies" if lost else "ok", "counts": {"lost-write": lost}, "totals": _TOTALS}
    fault = ScheduledFault("power_cut", "rack", "a", 2.0, "torn")
    Soak(_ORIGIN | origin, [Cycle(n, f"r{n}", [fault], verdict) for n in numbers]).write(folder)
    return folder


def test_a_soak_is_continued(tmp_path: Path) -> None:
    assert carried_on(tmp_path, _ORIGIN, 7).cycles == [], "one cycle replayed, where nothing was before"
    soak = read(part(tmp_path, 1, 2))
    assert carried_on(tmp_path, _ORIGIN, 3).plain() == soak.plain()
    assert carried_on(tmp_path, _ORIGIN, 2).cycles == soak.cycles[:1], "the second cycle once more"
    assert carried_on(tmp_path, _ORIGIN, 1).cycles == []
    with pytest.raises(RackspanError) as e:
        carried_on(tmp_path, _ORIGIN, 4)
    assert e.value.code == Exit.USAGE
    assert str(e.value) == (
        f"cycle 4 does not continue the soak in {tmp_path}\n  observed: its last cycle is 2\n"
        "  do:       continue with --first 3 and the same options, or choose another folder with --out"
    )
    with pytest.raises(RackspanError, match="observed: seed 5, not 6\n"):
        carried_on(tmp_path, _ORIGIN | {"seed": 6}, 3)


def test_a_soak_is_not_continued_with_another_checker_build_or_cluster(tmp_path: Path) -> None:
    part(tmp_path, 1, level=2, build="0", racks="a:3", controllers=3)
    options = ["--seed", "5", "--level", "1", "--profile", "kafka-defaults", "--first", "2"]
    outcome = CliRunner().invoke(app, ["soak", *options, "--out", str(tmp_path)])
    assert isinstance(outcome.exception, RackspanError) and outcome.exception.code == Exit.USAGE
    others = outcome.exception.observed.split("; ")
    assert f"checker 'abc', not '{checker_version()}'" in others
    assert {"level 2, not 1", "racks 'a:3', not 'q:0,a:1,b:1,c:1'", "controllers 3, not 1"} <= set(others)
    assert "profile None, not 'kafka-defaults'" in others
    assert any(re.fullmatch("build '0', not '[0-9a-f]{12}'", other) for other in others)


@pytest.mark.parametrize(
    ("changed", "counts"),
    [
        ("spark_analysis/checker/ack_rules.py", True),
        ("spark_analysis/input/older_versions.py", True),  # imported by a module that the checker imports
        (SCHEMA, True),
        ("spark_analysis/report/render.py", False),
        ("spark_analysis/statistics/stats.py", False),
    ],
)
@pytest.mark.variant
def test_the_version_of_the_checker_changes_with_what_a_verdict_follows_from(
    tmp_path: Path, changed: str, counts: bool
) -> None:
    analysis = project_root() / "spark_analysis"
    shutil.copytree(analysis, tmp_path / analysis.name, ignore=shutil.ignore_patterns("tests"))
    (tmp_path / SCHEMA).parent.mkdir(parents=True)
    shutil.copy(project_root() / SCHEMA, tmp_path / SCHEMA)
    (tmp_path / "harness/__init__.py").touch()
    (tmp_path / "harness/input_files").symlink_to(project_root() / "harness/input_files")
    with (tmp_path / changed).open("a") as file:
        file.write("\n")
    command = [sys.executable, "-E", "-m", "spark_analysis", "checker-version"]
    version = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True).stdout.strip()
    assert (version != checker_version()) == counts


@pytest.mark.parametrize(("lost", "code"), [(0, Exit.OK), (3, Exit.FAILED)])
def test_parts_are_joined_in_the_order_of_their_cycles(tmp_path: Path, lost: int, code: Exit) -> None:
    parts = ["--join", str(part(tmp_path / "b", 3, lost=lost)), "--join", str(part(tmp_path / "a", 1, 2))]
    outcome = CliRunner().invoke(app, ["soak", *parts, "--out", str(tmp_path / "all")])
    assert outcome.exit_code == code
    assert [cycle.number for cycle in read(tmp_path / "all").cycles] == [1, 2, 3]
    page = (tmp_path / "all" / "soak.md").read_text()
    assert page.startswith("seed 5; checker abc\n") and f"| all | 3 | 3 | 30 | 24 | 3 | 3 | {lost} | 2.1 s |" in page


@pytest.mark.parametrize(
    ("numbers", "origin", "observed"),
    [
        ((2, 3), {}, "cycle 2 appears twice"),
        ((4,), {}, "cycle 3 is missing"),
        ((3,), {"checker": "def"}, "checker 'def', not 'abc'"),
        ((3,), {"level": 1}, "level 1, not None"),
    ],
)
def test_parts_that_do_not_fit_are_refused(
    tmp_path: Path, numbers: tuple[int, ...], origin: dict[str, object], observed: str
) -> None:
    with pytest.raises(RackspanError) as e:
        joined([part(tmp_path / "a", 1, 2), part(tmp_path / "b", *numbers, lost=0, **origin)])
    assert (e.value.observed, e.value.code) == (observed, Exit.USAGE)


def test_a_join_refuses_the_options_of_cycles(tmp_path: Path) -> None:
    options = ["--join", str(part(tmp_path / "a", 1)), "--min-racks", "2", "--cycles", "300"]
    error = CliRunner().invoke(app, ["soak", *options, "--out", str(tmp_path / "all")]).exception
    assert isinstance(error, RackspanError) and error.code == Exit.USAGE
    assert str(error) == (
        "--join cannot be combined with options for running cycles\n  observed: --cycles, --min-racks\n  do: "
        "      pass only --join and --out"
    )
    assert not (tmp_path / "all").exists()


def test_a_join_writes_over_one_of_its_parts_and_over_no_other_soak(tmp_path: Path) -> None:
    first, second, other = part(tmp_path / "a", 1), part(tmp_path / "b", 2), part(tmp_path / "c", 1, lost=1)
    join = ["soak", "--join", str(first), "--join", str(second), "--out"]
    error = CliRunner().invoke(app, [*join, str(other)]).exception
    assert isinstance(error, RackspanError) and error.code == Exit.USAGE
    assert str(error) == (
        f"the soak in {other} would be overwritten\n  observed: its cycle 1 is in none of the parts\n"
        "  do:       choose another folder with --out"
    )
    assert [cycle.anomalies for cycle in read(other).cycles] == [1]
    assert CliRunner().invoke(app, [*join, str(first)]).exit_code == Exit.OK
    assert [cycle.number for cycle in read(first).cycles] == [1, 2]


def test_a_folder_without_a_soak_is_refused(tmp_path: Path) -> None:
    with pytest.raises(RackspanError, match="soak not found in") as e:
        joined([tmp_path])
    assert (e.value.observed, e.value.code) == ("it has no soak.json", Exit.USAGE)


@pytest.mark.parametrize("damage", ["cut", "compressed and cut", "no totals", "no object"])
def test_a_damaged_soak_is_one_error(tmp_path: Path, damage: str) -> None:
    data = (part(tmp_path / "good", 1) / "soak.json").read_bytes()
    name, damaged = {
        "cut": ("soak.json", data[:-20]),
        "compressed and cut": ("soak.json.gz", gzip.compress(data)[:-20]),
        "no totals": ("soak.json", data.replace(b'"totals"', b'"sums"')),
        "no object": ("soak.json", b"[]"),
    }[damage]
    (tmp_path / name).write_bytes(damaged)
    with pytest.raises(RackspanError, match=f"{name} cannot be read as a soak") as e:
        carried_on(tmp_path, _ORIGIN, 2)
    assert e.value.code == Exit.ENVIRONMENT


def test_the_tables_of_the_published_soak_follow_from_its_cycles() -> None:
    results = project_root() / "docs" / "results"
    soak, page = joined([results / "soak"]), (results / "soak" / "report.md").read_text(encoding="utf-8")
    assert f"{soak.options()}\n\n{soak.by_kind()}\n\n{soak.tried()}\n" in page
