"""No command deletes or overwrites a file that Rackspan did not write."""

import shutil
import subprocess
from pathlib import Path

import pytest

from harness.benchmark.scorecard import overload
from harness.cluster import cluster_folders, lifecycle
from harness.common.errors import Exit, RackspanError
from harness.common.paths import locked, project_root
from harness.spec.cluster_spec import parse
from harness.spec.cluster_state import State
from harness.tests.support.commands import rackspan

TEXT = "the only copy\n"


def own(file: Path) -> Path:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(TEXT)
    return file


@pytest.mark.parametrize(
    ("command", "name", "code"),
    [
        ("down ../../mine", "mine/notes", Exit.USAGE),
        ("down prod", "home/clusters/prod/state.json", Exit.USAGE),
        ("up --name prod", "home/clusters/prod/notes", Exit.USAGE),
        ("down --all", "home/clusters/prod/notes", Exit.OK),
        ("run --out .", "report.md", Exit.USAGE),
        ("bench quiet --out mine/report", "mine", Exit.USAGE),
        ("soak --out .", "soak.md", Exit.USAGE),
        ("soak --out .", "check.log", Exit.USAGE),
        ("verify-stock --out .", "junit.xml", Exit.USAGE),
        ("report --into page.md", "counts/page/stock.csv", Exit.USAGE),
    ],
)
def test_a_command_keeps_a_file_that_is_in_its_way(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, command: str, name: str, code: Exit
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "home" / "clusters").mkdir(parents=True)
    (tmp_path / "page.md").write_text("<!-- report -->\n<!-- end -->\n")
    file = own(tmp_path / name)
    done = rackspan(*command.split(), home=tmp_path / "home")
    assert (done.returncode, file.read_text()) == (code, TEXT), done.stderr
    assert not code or Path(name).parts[0] in done.stderr


def test_experiments_and_locks_keep_it_too(tmp_path: Path) -> None:
    file = own(tmp_path / "report.md")
    assert overload.main(["--json", str(file)]) == Exit.USAGE
    with pytest.raises(RackspanError, match="overwritten"), locked(file, busy="busy"):
        pass
    assert file.read_text() == TEXT


def test_the_cluster_of_an_earlier_release_is_removed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("RACKSPAN_HOME", str(tmp_path))
    State(spec=parse({"name": "old"}), distribution="", block=0, cluster_id="x").save(tmp_path / "clusters" / "old")
    assert cluster_folders.names() == ["old"]
    assert lifecycle.remove("old") and not (tmp_path / "clusters" / "old").exists()


def test_a_virtual_environment_of_the_user_is_kept(tmp_path: Path) -> None:
    for name in ("rackspan", "requirements.lock"):
        shutil.copy(project_root() / name, tmp_path)
    file = own(tmp_path / ".venv" / "pyvenv.cfg")
    done = subprocess.run([tmp_path / "rackspan", "ls"], capture_output=True, text=True, check=False)
    assert (done.returncode, file.read_text()) == (Exit.ENVIRONMENT, TEXT) and ".venv" in done.stderr
