"""Applies the test parts of a user's patches to Kafka's published test sources."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby
from pathlib import Path

from harness.common.paths import project_root
from harness.judge.kafka_tests.published import PublishedTests, Source
from kpatch import diffs, hunks
from kpatch.errors import KpatchError
from kpatch.git import git
from kpatch.program import SOURCE_SUFFIXES

OWN_MODULE = "kafka-patch"  # Rackspan's own tests, whose sources are in the project
_TEST_PATH = re.compile(
    r"(?:(?P<framework>test-common/[\w-]+)/src/main|(?:(?P<folder>.*?)/)?src/(?:test|testFixtures))"
    r"/(?:(?P<root>java|scala|resources)/)?(?P<path>.+)"
)
_OTHER_TESTS = re.compile(r"(?:tests|jmh-benchmarks|test-common|connect/test-plugins|streams/upgrade-system-[\w-]+)/.*")
_TIMED = "`rackspan run --distribution` times JMH benchmarks"
# The folders of Kafka's repository whose artifact has another name than the folder, with or without "kafka-".
_ARTIFACTS = {
    "core": "kafka_2.13",
    "clients/clients-integration-tests": "kafka-clients-integration-tests",
    "streams/streams-scala": "kafka-streams-scala_2.13",
    "tools/tools-api": "kafka-tools-api",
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
    """The files that the patches change, those that they do not fit, and those that cannot be built here."""

    files: list[Edit] = field(default_factory=list)
    errors: dict[str, str] = field(default_factory=dict)
    unusable: dict[str, str] = field(default_factory=dict)
    conflicts: dict[str, str] = field(default_factory=dict)  # the hunk of each error that has one

    def __bool__(self) -> bool:
        return bool(self.files or self.errors or self.unusable)


def has_tests(patches: Sequence[Path]) -> bool:
    """True if a patch names a file of the tests. Unlike `apply_edits`, this needs no build."""

    try:
        changes = [change for file in patches for change in diffs.parse(diffs.read(file))]
    except KpatchError:
        return True  # `apply_edits` reports it.
    names = {name for change in changes for name in (change.old, change.new) if name}
    paths = names | {name.partition("/")[2] for name in names}
    return any(_TEST_PATH.fullmatch(path) or _OTHER_TESTS.fullmatch(path) for path in paths)


def apply_edits(patches: Sequence[Path], published: PublishedTests, tree: Path) -> Edits:
    """Applies the patches in order, in the new folder `tree`."""
    tree.mkdir()
    git(tree, "init", "-q")
    edits = Edits()
    before: dict[str, Edit] = {}
    for file in patches:
        try:
            changes = _test_changes(file, published, edits)
        except KpatchError as e:
            edits.errors[file.name] = f"its tests cannot be read: {e.what}: {e.observed}"
            continue
        for path in {path for change in changes for path in (change.old, change.new) if path} - before.keys():
            before[path] = _lay_out(path, published, tree)
        for group in _groups(changes):
            names = [change.name for change in group]
            if not (edits.errors | edits.unusable).keys().isdisjoint(names):
                continue
            try:
                hunks.apply(tree, group)
            except KpatchError as e:
                for path in names:
                    _reject(edits, before[path], file.name, e)
    for path, edit in sorted(before.items()):
        new = (tree / path).read_bytes() if (tree / path).is_file() else None
        if new != edit.old and path not in edits.unusable | edits.errors:
            edits.files.append(Edit(path, edit.source, edit.is_code, edit.old, new))
    return edits


def _test_changes(file: Path, published: PublishedTests, edits: Edits) -> list[diffs.FileChange]:
    """The changes of JUnit tests with the paths of Kafka's repository. Enters those that cannot be used."""
    found = []
    for change in diffs.parse(diffs.read(file)):
        old, new = (name and _in_repository(name, published) for name in (change.old, change.new))
        path = new or old or ""
        if not _TEST_PATH.fullmatch(path):
            if _OTHER_TESTS.fullmatch(path):
                is_timed = path.startswith("jmh-benchmarks/src/")
                edits.unusable[path] = _TIMED if is_timed else "only JUnit tests are run"
        elif any({"..", ".git", ""} & set(name.split("/")) for name in (old, new) if name):
            edits.errors[path] = f"{file.name} names a file outside the repository"
        elif old and not _TEST_PATH.fullmatch(old):
            edits.errors[path] = f"it comes from {old}; make {file.name} with git's option --no-renames"
        else:
            found.append(replace(change, old=old, new=new))
    return found


def _in_repository(name: str, published: PublishedTests) -> str:
    """The first folder may be the name of a copy of the repository, as in the output of diff -ruN."""
    known = (p for p in (name, name.partition("/")[2]) if _module(p, published) or _OTHER_TESTS.fullmatch(p))
    return next(known, name)


def _groups(changes: list[diffs.FileChange]) -> Iterator[list[diffs.FileChange]]:
    """One file at a time, so that a rejected one does not hide the others. Copies precede changes of their sources."""
    for _, found in groupby(changes, key=lambda change: change.commit):
        commit = list(found)
        moved = [change for change in commit if change.old not in (None, change.name)]
        yield from ([moved] if moved else [])
        yield from ([change] for change in commit if change not in moved)


def _reject(edits: Edits, edit: Edit, patch: str, error: KpatchError) -> None:
    if not edit.source.module:
        edits.unusable[edit.path] = "the test sources of its module are not available"
        return
    observed = error.observed.replace(edit.path, "the published file")
    edits.errors[edit.path] = f"{patch} does not apply: {' '.join(observed.split())}"
    if isinstance(error, hunks.ConflictError):
        edits.conflicts[edit.path] = error.shown()


def _module(path: str, published: PublishedTests) -> str:
    """The artifact whose test sources would contain the file. Empty if there is none."""
    if not (found := _TEST_PATH.fullmatch(path)):
        return ""
    folder = found["folder"] or (found["framework"] or "").partition("/")[2]
    names = (_ARTIFACTS.get(folder, folder.replace("/", "-")), f"kafka-{folder.replace('/', '-')}")
    return next((name for name in names if name == OWN_MODULE or published.has_module(name)), "")


def _lay_out(path: str, published: PublishedTests, tree: Path) -> Edit:
    """Writes the file to the tree as it is without the patches, if it exists."""
    found = _TEST_PATH.fullmatch(path)
    assert found
    source, own = Source(_module(path, published), found["path"]), project_root() / path
    old = own.read_bytes() if source.module == OWN_MODULE and own.is_file() else published.text(source)
    if old and path.endswith(SOURCE_SUFFIXES):
        old = old.removesuffix(b"\n") + b"\n"
    if old is not None:
        (tree / path).parent.mkdir(parents=True, exist_ok=True)
        (tree / path).write_bytes(old)
    return Edit(path, source, found["root"] != "resources" and path.endswith(SOURCE_SUFFIXES), old, old)
