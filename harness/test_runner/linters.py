"""Checkstyle and shellcheck: the files that each one checks, and its command."""

import os
import re
import subprocess
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.distribution.build import gradle
from harness.judge.kafka_tests.classes import artifacts

EXEMPT = "gradle/lint/exempt.txt"
_SHEBANG = re.compile(rb"#!.*\b(sh|bash|dash|ksh)\b")


@dataclass(frozen=True)
class Linter:
    """A tool: the files that it checks, and its command without those files."""

    accepts: Callable[[Path], bool]
    command: Callable[[Progress], list[str]]


def _is_shell_script(file: Path) -> bool:
    with file.open("rb") as content:
        return file.suffix in (".sh", ".bash") or _SHEBANG.match(content.readline(200)) is not None


def _checkstyle_jars() -> list[Path]:
    """The locked jars, or none if they have not all been downloaded."""
    try:
        jars = [artifact.file for artifact in artifacts("checkstyle")]
    except RackspanError:
        return []
    return jars if all(jar.is_file() for jar in jars) else []


def _checkstyle(progress: Progress) -> list[str]:
    if not _checkstyle_jars():
        gradle(["verifyArtifacts"], "download Checkstyle", progress)
    class_path = os.pathsep.join(map(str, _checkstyle_jars()))
    rules = project_root() / "gradle/lint"
    java = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Dconfig_loc={rules}", "-cp", class_path]
    return [*java, "com.puppycrawl.tools.checkstyle.Main", "-c", str(rules / "checkstyle.xml")]


LINTERS = {
    "checkstyle": Linter(lambda file: file.suffix == ".java", _checkstyle),
    "shellcheck": Linter(_is_shell_script, lambda _: ["shellcheck", "--norc", "--format=gcc"]),
}


def files_to_check(linter: Linter, root: Path) -> list[Path]:
    """The linter's files below `root`, committed or not, except those that .gitignore or the exempt list names."""
    # In an empty repository every file is untracked, so this also works for a source archive without history.
    with tempfile.TemporaryDirectory() as empty:
        subprocess.run(["git", "init", "--quiet", "--bare", empty], check=True)
        git = ["git", f"--git-dir={empty}", f"--work-tree={root}", "ls-files", "-z", "--others"]
        names = subprocess.check_output([*git, "--exclude-per-directory=.gitignore"], cwd=root, text=True).split("\0")
    exempt = set((root / EXEMPT).read_text(encoding="utf-8").splitlines())
    files = (root / name for name in sorted(set(names) - exempt))
    return [file for file in files if file.is_file() and linter.accepts(file)]
