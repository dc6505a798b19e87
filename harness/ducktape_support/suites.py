"""Suites and paths of system tests that a user names, and the files and folders that these stand for."""

import glob
import os
import re
from collections.abc import Sequence
from itertools import chain
from pathlib import Path

from harness.common.errors import usage_error
from harness.common.paths import project_root
from harness.common.validation import read_yaml

_TEST_FILE = re.compile(r"(test_.*|.*_test)\.py")
CLIENT_TESTS = "third_party_clients"  # the folder of tests that run clients which are built first


def path_in_project(path: str | Path) -> str:
    """The path of a suite or test for ducktape: relative to the project, or absolute if it is outside.

    Raises RackspanError.
    """
    text, mark, method = str(path).partition("::")
    file = next((place / text for place in (Path(), project_root()) if _matches(place / text)), None)
    if file is None:
        known = sorted(p.name for p in (project_root() / "system_tests" / "suites").glob("*.yml"))
        file = project_root() / "system_tests" / "suites" / f"{text}.yml"
        if not file.exists():
            raise usage_error(
                f"system tests {text!r} not found",
                observed="no such file or folder",
                do=f"pass a suite ({', '.join(name.removesuffix('.yml') for name in known)}), a folder, a file or "
                "file::Class.method",
            )
    if file.resolve().is_relative_to(project_root()):
        return str(file.resolve().relative_to(project_root())) + mark + method
    if not files_with_tests(file):
        raise usage_error(
            f"no system tests in {text}",
            observed="it is not a Python file, a suite, or a folder with test_*.py or *_test.py files",
            do="name a file with ducktape tests, or its folder",
        )
    return os.path.abspath(file) + mark + method  # noqa: PTH100  # as in ducktape, a link keeps its place


def absolute_symbol(path: str | Path) -> str:
    """The path of a suite or test, for ducktape in any folder. Raises RackspanError."""
    file, mark, method = path_in_project(path).partition("::")
    return str(project_root() / file) + mark + method


def _matches(path: Path) -> list[Path]:
    """The path if it exists, or else the paths that match it as a pattern."""
    return [path] if path.exists() else sorted(map(Path, glob.glob(str(path))))  # noqa: PTH207  # may be absolute


def files_with_tests(path: Path) -> list[Path]:
    """The test files below a folder or matching a pattern, or the path itself if it is a Python file or a suite."""
    if path.is_file():
        return [path] if path.suffix in (".py", ".yml", ".yaml") else []
    return [file for file in files_below(path) if _TEST_FILE.fullmatch(file.name)]


def files_below(path: Path, *, follow_links: bool = False) -> list[Path]:
    """The files below a folder or matching a pattern, without those of hidden folders and installed packages."""
    matches = _matches(path)
    found = [file for file in matches if file.is_file()]
    seen = set()
    for folder, below, names in chain.from_iterable(os.walk(top, followlinks=follow_links) for top in matches):
        seen.add(Path(folder).resolve())
        below[:] = [name for name in below if not name.startswith(".") and name != "site-packages"]
        below[:] = [name for name in below if Path(folder, name).resolve() not in seen]
        found += [Path(folder, name) for name in names]
    return sorted(found)


def chosen_tests(suites: Sequence[str]) -> list[Path]:
    """The files and folders of the project that suites and tests name, absolute. Raises RackspanError."""
    found: list[Path] = []
    for name in suites:
        path = project_root() / path_in_project(name).partition("::")[0]
        if path.suffix in (".yml", ".yaml"):
            found += _included(path, set())
        else:
            found += _matches(path)
    return found


def _included(file: Path, seen: set[Path]) -> list[Path]:
    """The paths that the suites of a file and of its imports include. Raises RackspanError (exit code 2)."""
    if file in seen:
        return []
    seen.add(file)
    suites = read_yaml(file, "test suite")
    found: list[Path] = []
    for name, suite in suites.items() if isinstance(suites, dict) else [("", None)]:
        entries = suite.get("included") if isinstance(suite, dict) else suite
        if name == "import" and isinstance(entries, str):
            entries = [entries]
        if not isinstance(entries, list) or not all(isinstance(entry, str) for entry in entries):
            raise usage_error(
                f"{file} is not a test suite",
                observed=f"{name!r} has no list of paths" if name else "it is not a mapping",
                do="write the suite's name and a colon, then a list of paths, or `included:` with that list",
            )
        for entry in entries:
            path = (file.parent / entry.partition("::")[0]).resolve()
            found += _included(path, seen) if name == "import" else [path]
    return found


def symbols_in(suite: str) -> list[str]:
    """The files and `file::Class.method` that a suite of the project selects, without loading any test.

    The suite may have no imports and no patterns.
    """
    file = project_root() / suite
    suites = read_yaml(file, "test suite")
    assert isinstance(suites, dict)

    def expanded(entries: Sequence[str]) -> set[Path]:
        paths = [(file.parent / entry).resolve() for entry in entries]
        return {test for path in paths for test in (path.rglob("*_test.py") if path.is_dir() else [path])}

    parts = [part if isinstance(part, dict) else {"included": part} for part in suites.values()]
    tests = {test for part in parts for test in expanded(part["included"]) - expanded(part.get("excluded", []))}
    return [str(test.relative_to(project_root())) for test in sorted(tests)]


def include(chosen: Sequence[Path], folder: str) -> bool:
    """Checks whether chosen tests are in this folder of the system tests, or are a folder that it is in."""
    wanted = project_root() / "system_tests" / folder
    return any(path.is_relative_to(wanted) or wanted.is_relative_to(path) for path in chosen)
