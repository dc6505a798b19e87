"""The wheel: what it contains, and where a copy installed from it reads and writes."""

# mypy: allow-untyped-defs, allow-untyped-calls

import re
import sys
import sysconfig
import tomllib
import zipfile
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

from harness.cli import entry
from harness.common.errors import Exit
from harness.common.paths import project_root
from harness.tests.support.installed_copy import InstalledCopy, build_wheel
from harness.tests.support.tracked_files import tracked

# Files that only a checkout needs. Everything else must be in the wheel.
CHECKOUT_ONLY = re.compile(
    r"\.|docs/|[A-Z]+\.md|rackspan$|Dockerfile|compose\.yaml|requirements\.lock"
    r"|(\w+|kafka-patch/kpatch|system_tests/\w+)/tests/"
)


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    return build_wheel(tmp_path_factory.mktemp("wheel"))


@pytest.fixture(scope="module")
def installed(wheel, tmp_path_factory):
    """It borrows the dependencies of the environment that runs the tests."""
    copy = InstalledCopy(tmp_path_factory.mktemp("installed"))
    copy.install("--no-deps", "--no-compile", wheel)
    (copy.site / "dependencies.pth").write_text(sysconfig.get_path("purelib"))
    return copy


def test_the_wheel_has_no_tests_and_nothing_that_was_built(wheel):
    names = zipfile.ZipFile(wheel).namelist()
    assert [name for name in names if re.search(r"(^|/)(tests|build|work|__pycache__)/|\.jar$", name)] == []


def test_the_wheel_has_the_version_of_the_release_and_the_pages_that_errors_name(wheel):
    base = tomllib.loads((project_root() / "kafka-patch/upstream.toml").read_text())
    assert wheel.name.startswith("rackspan-{version}.post{build}-".format(**base))
    assert "harness/_project/docs/reference/input-files.md" in zipfile.ZipFile(wheel).namelist()


def test_the_cached_copy_has_every_source_of_the_checkout(installed):
    before = installed.installed_files()
    done = installed.run("rackspan", "--version")
    assert done.returncode == 0 and done.stdout.startswith("rackspan "), done.stderr
    (cached,) = (installed.home / ".cache" / "rackspan").iterdir()
    for name in tracked():
        if not CHECKOUT_ONLY.match(str(name)):
            copy = installed.site / "rackspan_launcher.py" if str(name) == "harness/launcher.py" else cached / name
            assert copy.read_bytes() == (project_root() / name).read_bytes(), name
    assert installed.installed_files() == before


def test_builds_state_and_results_go_to_the_user(installed, tmp_path):
    program = (
        "from harness.common.paths import *; from harness.cli.report import runs_folder; "
        "from spark_analysis.home import *; print(project_root(), state_home(), runs_folder(), build_folder())"
    )
    done = installed.run("python", "-c", program, XDG_CACHE_HOME=str(tmp_path), XDG_STATE_HOME="relative")
    assert done.returncode == 0, done.stderr
    sources, state, runs, analysis = map(Path, done.stdout.split())
    assert sources.parent == analysis.parent == tmp_path / "rackspan"
    assert state == installed.home / ".local" / "state" / "rackspan"
    assert runs == installed.work / "runs"


@pytest.mark.variant
def test_other_sources_get_another_cache(installed, tmp_path):
    installed.run("rackspan", "--version", XDG_CACHE_HOME=str(tmp_path))
    added = installed.site / "harness" / "_project" / "kafka-patch" / "patches" / "added.patch"
    added.touch()
    try:
        installed.run("rackspan", "--version", XDG_CACHE_HOME=str(tmp_path))
    finally:
        added.unlink()
    assert len(list((tmp_path / "rackspan").iterdir())) == 2


def test_missing_system_packages_are_named_and_never_installed(installed, tmp_path):
    apt = tmp_path / "apt-get"
    apt.write_text(f"#!/bin/sh\n: > {tmp_path}/called\n")
    apt.chmod(0o755)
    done = installed.run("rackspan", "build", PATH=str(tmp_path))
    assert done.returncode == Exit.ENVIRONMENT and "gradle git" in done.stderr, done.stderr
    assert not (tmp_path / "called").exists()


def test_an_unusable_cache_gives_one_error(installed, tmp_path):
    (tmp_path / "file").touch()
    done = installed.run("rackspan", "--help", XDG_CACHE_HOME=str(tmp_path / "file"))
    assert done.returncode == Exit.ENVIRONMENT and "XDG_CACHE_HOME" in done.stderr and "Traceback" not in done.stderr


def test_the_stages_of_the_project_need_a_checkout(installed):
    done = installed.run("rackspan", "test")
    assert done.returncode == Exit.USAGE and "checkout" in done.stderr


def test_a_test_of_the_user_needs_no_checkout(installed, tmp_path):
    (tmp_path / "own_test.py").touch()
    done = installed.run("rackspan", "test", str(tmp_path / "own_test.py"), PATH=str(tmp_path))
    assert done.returncode == Exit.ENVIRONMENT and "gradle git" in done.stderr, done.stderr


def test_the_command_starts_beside_a_users_package_named_harness(installed, tmp_path):
    (tmp_path / "harness.py").touch()
    done = installed.run("rackspan", "--version", PYTHONPATH=str(tmp_path))
    assert done.returncode == 0 and done.stdout.startswith("rackspan "), done.stderr


def test_another_system_is_told_what_is_supported(monkeypatch, capsys):
    monkeypatch.setattr(sys, "platform", "darwin")
    with pytest.raises(SystemExit) as ended:
        entry.main()
    assert ended.value.code == Exit.ENVIRONMENT and "only on Linux" in capsys.readouterr().err


def test_each_dependency_is_a_range_that_contains_the_locked_version():
    lock = (project_root() / "requirements.lock").read_text()
    locked = {canonicalize_name(n): v for n, v in re.findall(r"^([\w.-]+)(?:\[.*\])?==(\S+)", lock, re.MULTILINE)}
    for text in tomllib.loads((project_root() / "pyproject.toml").read_text())["project"]["dependencies"]:
        wanted = Requirement(text)
        assert {clause.operator for clause in wanted.specifier} == {">=", "<"}, text
        assert locked[canonicalize_name(wanted.name)] in wanted.specifier, text
