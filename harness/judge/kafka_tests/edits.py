"""Applies the test parts of a user's patches to Kafka's published test sources."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from harness.common.paths import project_root
from harness.judge.kafka_tests.patch_files import PatchFile
from harness.judge.kafka_tests.published import SOURCE_SUFFIXES, PublishedTests, Source

OWN_MODULE = "kafka-patch"  # Rackspan's own tests, whose sources are in the project
_TEST_PATH = re.compile(
    r"(?:(?P<framework>test-common/[\w-]+)/src/main|(?:(?P<folder>.*?)/)?src/(?:test|testFixtures))"
    r"/(?:(?P<root>java|scala|resources)/)?(?P<path>.+)"
)
_OTHER_TESTS = re.compile(r"(?:tests|jmh-benchmarks|test-common|connect/test-plugins|streams/upgrade-system-[\w-]+)/.*")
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

    def __bool__(self) -> bool:
        return bool(self.files or self.errors or self.unusable)


def has_tests(patches: Sequence[Path]) -> bool:
    """True if a patch names a file of the tests. Unlike `apply_edits`, this needs no build."""

    def is_test(path: str) -> bool:
        return bool(_TEST_PATH.fullmatch(path) or _OTHER_TESTS.fullmatch(path))

    files = (PatchFile(file, is_test) for file in patches)
    return any(any(map(is_test, patch.paths)) or (patch.error and b"src/test" in patch.text) for patch in files)


def apply_edits(patches: Sequence[Path], published: PublishedTests, tree: Path) -> Edits:
    """Applies the patches in order, in the new folder `tree`."""
    tree.mkdir()
    edits = Edits()
    before: dict[str, Edit] = {}
    for file in patches:
        patch = PatchFile(file, lambda path: bool(_module(path, published) or _OTHER_TESTS.fullmatch(path)))
        if patch.error and b"src/test" in patch.text:
            edits.errors[patch.name] = f"its tests cannot be read: {patch.error}"
        paths = []
        for path in sorted(patch.paths - edits.errors.keys() - edits.unusable.keys()):
            if not (found := _TEST_PATH.fullmatch(path)):
                if _OTHER_TESTS.fullmatch(path):
                    edits.unusable[path] = "only JUnit tests are run"
            elif ".." in Path(path).parts or Path(path).is_absolute():
                edits.errors[path] = f"{patch.name} names a file outside the repository"
            else:
                paths.append(path)
                if path not in before:
                    before[path] = _lay_out(found, published, tree)
        # One at a time, so that a rejected file does not hide the others. A copy precedes the change of its source.
        for path in sorted(paths, key=lambda name: (tree / name).exists()):
            if (error := patch.apply(tree, path)) and before[path].source.module:
                edits.errors[path] = f"{patch.name} does not apply: {error}"
            elif error:
                edits.unusable[path] = "the test sources of its module are not available"
    for path, edit in sorted(before.items()):
        new = (tree / path).read_bytes() if (tree / path).is_file() else None
        if new != edit.old and path not in edits.unusable | edits.errors:
            edits.files.append(Edit(path, edit.source, edit.is_code, edit.old, new))
    return edits


def _module(path: str, published: PublishedTests) -> str:
    """The artifact whose test sources would contain the file. Empty if there is none."""
    if not (found := _TEST_PATH.fullmatch(path)):
        return ""
    folder = found["folder"] or (found["framework"] or "").partition("/")[2]
    names = (_ARTIFACTS.get(folder, folder.replace("/", "-")), f"kafka-{folder.replace('/', '-')}")
    return next((name for name in names if name == OWN_MODULE or published.has_module(name)), "")


def _lay_out(found: re.Match[str], published: PublishedTests, tree: Path) -> Edit:
    """Writes the file to the tree as it is without the patches, if it exists."""
    path = found[0]
    source, own = Source(_module(path, published), found["path"]), project_root() / path
    old = own.read_bytes() if source.module == OWN_MODULE and own.is_file() else published.text(source)
    if old is not None:
        (tree / path).parent.mkdir(parents=True, exist_ok=True)
        (tree / path).write_bytes(old)
    return Edit(path, source, found["root"] != "resources" and path.endswith(SOURCE_SUFFIXES), old, old)
