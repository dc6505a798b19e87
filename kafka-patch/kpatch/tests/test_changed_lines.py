"""The lines of each patch of a custom build, as the compiler numbers them."""

import random
from pathlib import Path

import pytest

from kpatch.changed_lines import ChangedLines
from kpatch.git import git

FILE = "kafka-clients/p/[A].java"


def changed(tree, *versions):
    """The lines of FILE that lead to each version but the first."""
    git(tree, "init", "-q")
    (tree / FILE).parent.mkdir(parents=True)
    (tree / FILE).write_text("".join(f"{line}\n" for line in versions[0]))
    lines = ChangedLines(tree)
    for number, version in enumerate(versions[1:]):
        (tree / FILE).write_text("".join(f"{line}\n" for line in version))
        lines.applied(Path(str(number)))
    return [files.get(FILE, []) for files in lines.by_patch().values()]


@pytest.mark.parametrize(
    ("versions", "expected"),
    [
        (["abc", "abXc", "YZabXc"], [[5], [1, 2]]),
        (["abc", "aXc", "aYc"], [[2], [2]]),
        (["abc", "abXc", "abc"], [[], [2, 3]]),
        (["abcd", "acd"], [[1, 2]]),
        ([["a", "// b", "c"], ["import x;", "a", "", "/** d", " * e", " */", "});", "c"]], [[]]),
        ([["a"], ["a", "/* b */ run();", "} else {", "@@ -1 +1 @@"]], [[2, 3, 4]]),
    ],
    ids=["moved", "changed again", "removed again", "deleted", "no code", "code"],
)
def test_the_lines_with_code_are_followed_through_later_patches(tmp_path, versions, expected):
    assert changed(tmp_path, *versions) == expected


@pytest.mark.parametrize("seed", range(5))
def test_each_inserted_line_belongs_to_its_patch(tmp_path, seed):
    draw, versions = random.Random(seed), [[f"old{number}" for number in range(30)]]
    for patch in range(4):
        versions.append(list(versions[-1]))
        for number in range(draw.randint(1, 9)):
            versions[-1].insert(draw.randint(0, len(versions[-1])), f"new{patch} {number}")
    own = [[n for n, text in enumerate(versions[-1], 1) if text.startswith(f"new{patch} ")] for patch in range(4)]
    assert changed(tmp_path, *versions) == own


def test_resources_and_deleted_sources_are_named_without_lines(tmp_path):
    git(tmp_path, "init", "-q")
    (tmp_path / "Gone.java").write_text("run();\n")
    lines = ChangedLines(tmp_path)
    (tmp_path / "Gone.java").unlink()
    (tmp_path / "schema.json").write_text("{}\n")
    lines.applied(Path("a"))
    assert lines.by_patch() == {Path("a"): {"Gone.java": [], "schema.json": []}}
