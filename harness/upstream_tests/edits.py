"""Applies the test parts of a user's patches to Kafka's published test sources."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from harness.common.paths import project_root
from harness.upstream_tests.published import SOURCE_SUFFIXES, PublishedTests, Source

OWN_MODULE = "kafka-patch"  # Rackspan's own tests, whose sources are in the project
_TEST_PATH = re.compile(
    r"(?:(?P<folder>.*?)/)?src/(?:test|testFixtures)/(?:(?P<root>java|scala|resources)/)?(?P<path>.+)"
)
_MAIN_PATH = re.compile(r"(?:.*/src/main/(?:[\w.-]+/(?=java/))?(?:java|scala)|[^/]+)/(.+)\.(?:java|scala)")
# The folders of Kafka's repository whose artifact is not named "kafka-" and the folder.
_ARTIFACTS = {
    "core": "kafka_2.13",
    "clients/clients-integration-tests": "kafka-clients-integration-tests",
    "streams/streams-scala": "kafka-streams-scala_2.13",
    "tools/tools-api": "kafka-tools-api",
    "trogdor": "trogdor",
    OWN_MODULE: OWN_MODULE,
}


@dataclass(frozen=True)
class Edit:
    """A file of the tests with its path in the patch. `old` is None for a new file, and `new` for a deleted one."""

    path: str
    source: Source
    is_code: bool
    old: bytes | None
    new: bytes | None


@dataclass
class Edits:
    """The files that the patches change, those that they do not fit, and those of modules without test sources."""

    files: list[Edit] = field(default_factory=list)
    errors: dict[str, str] = field(default_factory=dict)
    unusable: dict[str, str] = field(default_factory=dict)


def has_tests(patches: Sequence[Path]) -> bool:
    """True if a patch names a file below src/test or src/testFixtures."""
    return any(_TEST_PATH.fullmatch(path) for patch in patches for path in _paths(patch))


def changed_classes(patches: Sequence[Path]) -> list[str]:
    """The internal names of the classes whose main sources the patches change."""
    paths = [path for patch in patches for path in _paths(patch) if not _TEST_PATH.fullmatch(path)]
    return sorted({found[1] for path in paths if (found := _MAIN_PATH.fullmatch(path))})


def apply_edits(patches: Sequence[Path], published: PublishedTests, tree: Path) -> Edits:
    """Applies the patches in order, in the new folder `tree`."""
    tree.mkdir()
    edits = Edits()
    before: dict[str, Edit] = {}
    for patch in patches:
        named = {path: found for path in _paths(patch) if (found := _TEST_PATH.fullmatch(path))}
        for path in sorted(named.keys() - before.keys()):
            if ".." in Path(path).parts or Path(path).is_absolute():
                edits.errors[path] = f"{patch.name} names a file outside the repository"
                continue
            before[path] = edit = _unchanged(named[path], published)
            if edit.old is not None:
                (tree / path).parent.mkdir(parents=True, exist_ok=True)
                (tree / path).write_bytes(edit.old)
        # One file at a time, so that a rejected file does not hide the others.
        for path in sorted(named.keys() - edits.errors.keys() - edits.unusable.keys()):
            module, folder = before[path].source.module, named[path]["folder"]
            if not (error := _apply(patch, tree, path)):
                continue
            if folder and module != OWN_MODULE and not published.has_module(module):
                edits.unusable[path] = f"the test sources of {folder} are not available"
            else:
                edits.errors[path] = f"{patch.name} does not apply: {error}"
    for path, edit in sorted(before.items()):
        new = (tree / path).read_bytes() if (tree / path).is_file() else None
        if new != edit.old and path not in edits.unusable | edits.errors:
            edits.files.append(Edit(path, edit.source, edit.is_code, edit.old, new))
    return edits


def _unchanged(found: re.Match[str], published: PublishedTests) -> Edit:
    path, folder = found[0], found["folder"] or ""
    artifact = folder.replace("/", "-") if folder.startswith("connect/") else f"kafka-{folder.replace('/', '-')}"
    source = Source(_ARTIFACTS.get(folder, folder if published.has_module(folder) else artifact), found["path"])
    own = project_root() / path
    old = own.read_bytes() if folder == OWN_MODULE and own.is_file() else published.text(source)
    return Edit(path, source, found["root"] != "resources" and path.endswith(SOURCE_SUFFIXES), old, old)


def _paths(patch: Path) -> set[str]:
    """The files that a patch names. Only the reversed patch lists the old name of a moved file."""
    listings = (_git_apply(patch, Path("/"), "--numstat", "-z", *more).stdout for more in ([], ["-R"]))
    return {os.fsdecode(entry.split(b"\t", 2)[2]) for text in listings for entry in text.split(b"\0") if entry}


def _apply(patch: Path, tree: Path, path: str) -> str:
    """Applies a patch to one file. Returns git's first error, or an empty string."""
    done = _git_apply(patch, tree, "--include=" + re.sub(r"([][*?\\])", r"\\\1", path))
    if not done.returncode:
        return ""
    first = done.stderr.decode(errors="replace").partition("\n")[0].removeprefix("error: ")
    first = first.replace(f"patch failed: {path}:", "the published file differs from the hunk at line ")
    return first.replace(f"{path}: ", "") or f"git exited with {done.returncode}"


def _git_apply(patch: Path, folder: Path, *options: str) -> subprocess.CompletedProcess[bytes]:
    """Runs git without a repository and without the user's configuration."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
    environment |= {"GIT_DIR": os.devnull, "GIT_CONFIG_GLOBAL": os.devnull, "GIT_CONFIG_NOSYSTEM": "1", "LC_ALL": "C"}
    command = ["git", "apply", "--whitespace=nowarn", *options]
    return subprocess.run(command, input=patch.read_bytes(), cwd=folder, env=environment, capture_output=True)
