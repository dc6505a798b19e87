"""Checkstyle and shellcheck: which files they check, and that they reject what the style forbids."""

import re
import shutil
from pathlib import Path

import pytest

from harness.cli.linters import main
from harness.common.errors import Exit
from harness.common.paths import project_root
from harness.test_runner.linters import EXEMPT, LINTERS, files_to_check
from harness.test_runner.stage_list import all_stages, select

GOOD_JAVA = """// SPDX-License-Identifier: Apache-2.0
package io.rackspan;

import java.util.List;

sealed interface Example {
    record Racks(List<String> names) implements Example {
        int count(boolean known) {
            if (known) {
                return names.size();
            }
            return 0;
        }
    }
}
"""
# The check that must object, and the replacement that provokes it.
JAVA_DEFECTS = {
    "Header": ("// SPDX-License-Identifier: Apache-2.0\n", ""),
    "NeedBraces": ("(known) {\n                return names.size();\n            }", "(known) return names.size();"),
    "UnusedImports": ("List;", "List;\nimport java.util.Map;"),
    "AvoidStarImport": ("util.List", "util.*"),
    "LineLength": ("return 0;", "return 0; // " + "x" * 96),
    "FileLength": ("\nsealed", "\n" * 400 + "sealed"),
    "Indentation": ("            return 0;", "          return 0;"),
    "MethodName": ("count(", "Count("),
    "WhitespaceAround": ("known) {\n                return", "known){\n                return"),
    "SimplifyBooleanExpression": ("(known)", "(known == true)"),
}
needs_shellcheck = pytest.mark.skipif(shutil.which("shellcheck") is None, reason="shellcheck is not installed")


def write(file: Path, text: str) -> str:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(text)
    return str(file)


def test_checkstyle_accepts_java_17_in_the_projects_style(tmp_path: Path) -> None:
    assert main(["checkstyle", write(tmp_path / "Example.java", GOOD_JAVA)]) == Exit.OK


def test_checkstyle_reports_each_defect(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    files = [write(tmp_path / rule / "Example.java", GOOD_JAVA.replace(*edit)) for rule, edit in JAVA_DEFECTS.items()]
    assert main(["checkstyle", *files]) == Exit.FAILED
    reported = set(re.findall(r"/(\w+)/Example\.java:.*\[(\w+)\]$", capfd.readouterr().out, re.MULTILINE))
    assert {folder for folder, rule in reported if folder == rule} == set(JAVA_DEFECTS)


def test_java_packages_import_one_way(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    """Also covers the exempt files, which the checkstyle stage does not read."""
    sources = "kafka-patch/src/main"
    exempt = [str(project_root() / name) for name in (project_root() / EXEMPT).read_text().split() if sources in name]
    upwards = {
        "tools.racks.common": "tools.racks.move",
        "partition.acks": "partition.isr",
        "partition.stale": "partition",
        "metadata": "metadata.recovery",
        "contact": "replication",
    }
    files = []
    for package, imported in upwards.items():
        text = GOOD_JAVA.replace("io.rackspan;", f"io.rackspan.{package};")
        file = tmp_path / sources / "jar/java/io/rackspan" / package / "Example.java"
        files.append(write(file, text.replace("java.util.List", f"io.rackspan.{imported}.List")))
    main(["checkstyle", *files, *exempt])
    reported = re.findall(r"([\w.]+)/\w+\.java:.*\[ImportControl\]$", capfd.readouterr().out, re.MULTILINE)
    assert sorted(reported) == sorted(upwards)


@needs_shellcheck
def test_shellcheck_rejects_an_unquoted_variable(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    assert main(["shellcheck", write(tmp_path / "good.sh", '#!/bin/sh\nls "$1"\n')]) == Exit.OK
    assert main(["shellcheck", write(tmp_path / "bad.sh", "#!/bin/sh\nls $1\n")]) == Exit.FAILED
    assert "SC2086" in capfd.readouterr().out


def test_files_that_are_neither_exempt_nor_ignored_are_checked(tmp_path: Path) -> None:
    for name in ("src/New.java", "src/Old.java", "build/Generated.java", "bin/new.sh", "bin/old.sh", "notes.txt"):
        write(tmp_path / name, "")
    write(tmp_path / ".ci/run", "#!/usr/bin/env bash\n")
    write(tmp_path / "bin/tool", "#!/usr/bin/env python3\n")
    write(tmp_path / ".gitignore", "/build/\n")
    write(tmp_path / EXEMPT, "# A comment.\nsrc/Old.java\nbin/old.sh\nsrc/Deleted.java\n")
    assert files_to_check(LINTERS["checkstyle"], tmp_path) == [tmp_path / "src/New.java"]
    assert files_to_check(LINTERS["shellcheck"], tmp_path) == [tmp_path / ".ci/run", tmp_path / "bin/new.sh"]


@pytest.mark.parametrize("name", ["Missing.java", "notes.txt"])
def test_a_file_that_the_linter_cannot_check_is_a_usage_error(
    name: str, tmp_path: Path, capfd: pytest.CaptureFixture[str]
) -> None:
    write(tmp_path / "notes.txt", "")
    assert main(["checkstyle", str(tmp_path / name)]) == Exit.USAGE
    assert f"checkstyle cannot check {tmp_path / name}" in capfd.readouterr().err


def test_each_linter_is_a_stage_of_the_default_tests() -> None:
    default = {item.name: item for item in select(all_stages(Path("results"), False), (), False)}
    for name in LINTERS:
        assert list(default[name].stage().command[-2:]) == ["harness.cli.linters", name]


@pytest.mark.parametrize(("ci", "code"), [("", Exit.OK), ("true", Exit.ENVIRONMENT)])
def test_a_missing_shellcheck_is_skipped_except_in_ci(
    ci: str, code: Exit, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "git").symlink_to(str(shutil.which("git")))
    monkeypatch.setenv("PATH", str(tmp_path))  # without apt-get, root cannot install it either
    monkeypatch.setenv("CI", ci)
    assert main(["shellcheck"]) == code
    assert "missing: shellcheck" in capfd.readouterr().err
