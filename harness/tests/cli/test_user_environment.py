"""Other versions of Gradle and Java, paths with spaces, an ASCII locale, no root, and an installed copy."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from typer.testing import CliRunner

from harness.cli import bench, capabilities
from harness.cli.app import app
from harness.cluster.jvm_options import option_variables
from harness.common import installation
from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.distribution.gradle_jvm import older_java
from harness.distribution.locate import find


def java(home: Path, version: int) -> Path:
    home.mkdir(parents=True)
    (home / "release").write_text(f'JAVA_VERSION="{version}.0.1"\n')
    return home


def gradle(folder: Path, version: str) -> str:
    (folder / version / "lib").mkdir(parents=True, exist_ok=True)
    (folder / version / "lib" / f"gradle-core-api-{version}.jar").touch()
    return str(folder / version / "bin" / "gradle")


def test_gradle_runs_on_a_java_that_it_supports(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    installed = tmp_path / "jvm"
    monkeypatch.setenv("JAVA_HOME", str(java(installed / "new", 25)))
    assert older_java(gradle(tmp_path, "9.3.1"), installed) is None
    with pytest.raises(RackspanError, match=r"Gradle 8\.11 does not run on Java 25"):
        older_java(gradle(tmp_path, "8.11.1"), installed)
    old = java(installed / "old", 17)
    assert [older_java(gradle(tmp_path, version), installed) for version in ("4.4.1", "8.11.1")] == [old, old]


def test_an_option_with_spaces_reaches_the_jvm() -> None:
    environment = os.environ | option_variables(["-XshowSettings:properties"], ["-Dplace=/Ann's work/x"])
    command = [find("stock").script("kafka-run-class.sh"), "-version"]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=True)
    assert "place = /Ann's work/x\n" in done.stderr


def test_an_ascii_locale_does_not_fail_the_command_or_its_children() -> None:
    program = "from harness.common.text_encoding import *; use_utf8(); print('\\u2713'); os.system('locale charmap')"
    environment = {"PATH": os.defpath, "LC_ALL": "C", "PYTHONUTF8": "0"}
    printed = subprocess.check_output([sys.executable, "-uc", program], env=environment, cwd=project_root())
    assert printed == b"?\nUTF-8\n"


def test_bench_acquires_network_rights_before_its_first_part(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(bench, "install", lambda *_: None)
    monkeypatch.setattr(bench, "acquire_network_rights", lambda: sys.exit(42))
    monkeypatch.setattr(bench, "_parts", lambda *_: pytest.fail("a part started"))
    assert CliRunner().invoke(app, ["bench", "far-rack", "--out", str(tmp_path)]).exit_code == 42


def test_doctor_requires_the_build_tools_and_a_writable_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "file").touch()
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("RACKSPAN_HOME", str(tmp_path / "file" / "home"))
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/none")
    missing = {check.name for check in capabilities.examine() if check.needed and not check.ok}
    assert {"gradle", "git", "folder for clusters"} <= missing


def test_advice_fits_an_installed_copy(monkeypatch: pytest.MonkeyPatch) -> None:
    advice = "run `./rackspan build`; see docs/operations/machines.md"
    assert installation.fitted(advice) == advice
    monkeypatch.setattr(installation, "is_installed", lambda: True)
    assert installation.fitted(advice) == f"run `rackspan build`; see {project_root()}/docs/operations/machines.md"
