"""The lines that each of a user's patches changes, numbered as in the sources that are compiled."""

import re
from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path

from kpatch.git import git
from kpatch.program import SOURCE_SUFFIXES

_HEADER = re.compile(r"^@@ -(\d+)(?:,(\d+))? \+(\d+)(?:,(\d+))? @@.*\n", re.MULTILINE)
_NO_CODE = re.compile(r"[\s{}();]*(?:$|//|/\*.*\*/\s*$|/\*(?!.*\*/)|\*(?:[\s/]|$)|import |package )")

Lines = dict[str, list[int]]


@dataclass(frozen=True)
class _Hunk:
    """Its lines before and after the change. An empty range starts at the line that follows."""

    old: range
    new: range
    removed: list[str]
    added: list[str]


class ChangedLines:
    """Follows the files of a git repository from one patch to the next."""

    def __init__(self, tree: Path) -> None:
        self._tree, self._patches = tree, list[Path]()
        self._states = [self._state()]

    def applied(self, patch: Path) -> None:
        """Notes that the files now have this patch too."""
        self._patches.append(patch)
        self._states.append(self._state())

    def by_patch(self) -> dict[Path, Lines]:
        """For each patch, the lines with code in each file that it changes.

        Deleted code counts as a change of the lines around it. A line that a later patch changes counts for both.
        """
        steps = zip(self._patches, pairwise(self._states), strict=True)
        return {patch: self._lines(before, after) for patch, (before, after) in steps}

    def _lines(self, before: str, after: str) -> Lines:
        found: Lines = {}
        for path in git(self._tree, "diff-tree", "-r", "-z", "--name-only", before, after).split("\0")[:-1]:
            found[path] = []
            if path.endswith(SOURCE_SUFFIXES) and (self._tree / path).is_file():
                own = {line for hunk in self._hunks(before, after, path) for line in _with_code(hunk)}
                found[path] = sorted(_moved(own, self._hunks(after, self._states[-1], path)))
        return found

    def _state(self) -> str:
        git(self._tree, "add", "--all", "--force")
        return git(self._tree, "write-tree").strip()

    def _hunks(self, before: str, after: str, path: str) -> list[_Hunk]:
        text = git(self._tree, "--literal-pathspecs", "diff-tree", "--text", "-p", "-U0", before, after, "--", path)
        parts = _HEADER.split(text)[1:]
        return [
            _Hunk(_range(old, olds), _range(new, news), _marked(body, "-"), _marked(body, "+"))
            for old, olds, new, news, body in (parts[start : start + 5] for start in range(0, len(parts), 5))
        ]


def _range(start: str, count: str | None) -> range:
    first = int(start) + (count == "0")
    return range(first, first + int(count or 1))


def _marked(body: str, mark: str) -> list[str]:
    return [line[1:] for line in body.split("\n") if line.startswith(mark)]


def _with_code(hunk: _Hunk) -> list[int]:
    added = [number for number, text in zip(hunk.new, hunk.added, strict=True) if not _NO_CODE.match(text)]
    if added or all(map(_NO_CODE.match, hunk.removed)):
        return added
    return [hunk.new.start - 1, hunk.new.stop]


def _moved(lines: set[int], later: list[_Hunk]) -> set[int]:
    starts = [hunk.old.start for hunk in later]

    def places(line: int) -> Iterator[int]:
        if not (passed := bisect_right(starts, line)):
            yield line
        elif line not in (hunk := later[passed - 1]).old:
            yield line + hunk.new.stop - hunk.old.stop
        elif hunk.new:
            yield hunk.new[min(line - hunk.old.start, len(hunk.new) - 1)]

    return {place for line in lines for place in places(line)}
