"""Another base than the product's, in a copy of the project: what is apart, and what is shared."""

import os
import shutil
import subprocess
import sys

import pytest

from kpatch import changes, paths, series, upstream


@pytest.fixture
def project(tmp_path):
    """Its base `port` has the sources of the main base, and only the first patch."""
    for folder in ("gradle", "kafka-patch/kpatch"):
        shutil.copytree(paths.PROJECT / folder, tmp_path / folder, ignore=shutil.ignore_patterns("tests"))
    for file in ("build.gradle", "settings.gradle", "kafka-patch/upstream.toml"):
        shutil.copy(paths.PROJECT / file, tmp_path / file)
    base, up, first = tmp_path / "kafka-patch/bases/port", upstream.load(), series.read_series(paths.PATCHES)[0]
    (base / "patches").mkdir(parents=True)
    (base / "upstream.toml").write_text(f'version = "{up.version}"\nscala = "{up.scala}"\nbuild = 99\n')
    (base / "patches/series").write_text(f"{first}\n")
    shutil.copy(paths.PATCHES / first, base / "patches")
    return tmp_path


def run(project, base, *code):
    variables = {**os.environ, "KPATCH_BASE": base, "PYTHONPATH": str(project / "kafka-patch")}
    return subprocess.run([sys.executable, *code], env=variables, capture_output=True, text=True)


def test_a_base_changes_versions_and_places_only(project):
    code = "from kpatch.paths import *; print(*(PATCHES, WORK, BUILD, ARTIFACTS, OWN), sep='\\n')"
    base, build = project / "kafka-patch/bases/port", project / "build/bases/port"
    expected = [base / "patches", base / "work", build, build / "artifacts.json", project / "kafka-patch/src/main"]
    assert run(project, "port", "-c", code).stdout.splitlines() == [str(p) for p in expected]
    other = upstream.load(base=base / "upstream.toml")
    assert (other.build, other.modules) == (99, upstream.load().modules)


def test_patches_of_a_base_are_listed(project):
    lines = run(project, "port", "-m", "kpatch", "list").stdout.splitlines()
    assert [line.split("\t")[0] for line in lines] == series.read_series(paths.PATCHES)[:1]


def test_an_unknown_base_is_refused(project):
    reported = run(project, "1.2.3", "-m", "kpatch", "list")
    assert reported.returncode == 1 and "base 1.2.3 not found" in reported.stderr


@pytest.mark.slow
def test_gradle_locks_and_checks_a_base(project):
    for task in ("lockArtifacts", "checkPatches"):
        command = ["gradle", "--no-daemon", "-q", f"-Ppython={sys.executable}", "-Pbase=port", task]
        done = subprocess.run(command, cwd=project, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
    assert done.stdout.startswith("1 patch(es): strict apply")
    assert (project / "kafka-patch/bases/port/artifacts.lock").is_file()


def test_the_list_of_changed_classes_names_every_patch_and_every_class_of_ours():
    """`gradle checkChanges`, which needs a build, compares all of it."""
    lines = changes.LIST.read_text().splitlines()[1:]
    named = {name for line in lines for name in line.partition(": ")[2].split(", ")}
    assert {name.removesuffix(".patch") for name in series.read_series(paths.PATCHES)} <= named
    listed = {line.split(": ")[0] for line in lines if line.endswith(f": {changes.OWN}")}
    for module in upstream.load().modules:
        for file in module.own.rglob("*.java"):
            name = f"{module.artifact} {file.relative_to(module.own).with_suffix('')}"
            assert name in listed or file.name == "package-info.java", name
