"""Applies the changes of a user's patch to the files of a git repository."""

import hashlib
import os
import re
from collections.abc import Iterable, Sequence
from dataclasses import replace
from itertools import groupby
from pathlib import Path

from kpatch import diffs
from kpatch.errors import KpatchError
from kpatch.git import git
from kpatch.program import SOURCE_SUFFIXES

_SHOWN_LINES = 40


class ConflictError(KpatchError):
    """A hunk whose lines the file `path` does not have."""

    def __init__(self, path: str, hunk: diffs.Hunk) -> None:
        super().__init__("a hunk does not fit", f"{path} differs from the hunk at line {hunk.start}", "")
        self.path, self.hunk = path, hunk

    def shown(self) -> str:
        """The hunk, indented."""
        lines = [line.decode(errors="replace")[:200] for line in (self.hunk.header, *self.hunk.lines)]
        more = [f"({len(lines) - _SHOWN_LINES} more lines)"] * (len(lines) > _SHOWN_LINES)
        return "\n".join(f"    {line}" for line in [*lines[:_SHOWN_LINES], *more])


def apply(tree: Path, changes: Iterable[diffs.FileChange]) -> None:
    """Applies changes in order. Each source in the tree must end with a line feed. Raises KpatchError."""
    for _, commit in groupby(changes, key=lambda change: change.commit):
        _apply_commit(tree, list(commit))


def _apply_commit(tree: Path, changes: list[diffs.FileChange]) -> None:
    """As in git, a copied or renamed file starts from its source as that was before the commit."""
    moved = [(change.old, change.is_copy) for change in changes if change.old and change.old != change.name]
    sources = {name: _content(tree, name) for name, _ in moved}
    for name in {name for name, is_copy in moved if not is_copy}:
        (tree / name).unlink()
    for change in changes:
        is_moved = change.old != change.name
        _apply_change(tree, change, sources.get(change.old or "", b"") if is_moved else _content(tree, change.name))


def _content(tree: Path, name: str) -> bytes:
    if not (tree / name).is_file():
        raise KpatchError("a file is missing", f"{name} does not exist", "")
    return (tree / name).read_bytes()


def _apply_change(tree: Path, change: diffs.FileChange, before: bytes) -> None:
    """Raises KpatchError if the change does not fit, or if the place of a hunk is a guess."""
    if change.new and change.new != change.old:
        if (tree / change.new).exists():
            raise KpatchError("a file exists", f"{change.new} already exists", "")
        (tree / change.new).parent.mkdir(parents=True, exist_ok=True)
        (tree / change.new).write_bytes(before)
    file = tree / change.name
    hunks = [_normalized(hunk) for hunk in change.hunks] if change.name.endswith(SOURCE_SUFFIXES) else change.hunks
    options = ["--whitespace=nowarn"]
    if change.old_blob and _blob(before).startswith(change.old_blob):
        options.append("--unidiff-zero")  # The patch was made against this very file, so its line numbers hold.
    elif change.old:
        _require_one_place(file, hunks)
    name = os.fsencode(change.name)
    if change.binary and change.new:
        header = b"diff --git a/%s b/%s\n" % (name, name)
        if not change.old:
            file.unlink()
            header += b"new file mode 100644\n"
        git(tree, "apply", stdin=header + change.binary)
    elif hunks:
        lines = [b"--- a/%s\t" % name, b"+++ b/%s\t" % name, *(x for h in hunks for x in (h.header, *h.lines))]
        try:
            git(tree, "apply", *options, stdin=b"".join(line + b"\n" for line in lines))
        except KpatchError as e:
            failed = re.findall(r"(?m)patch failed: .*:(\d+)$", e.observed)
            if hunk := next((hunk for hunk in hunks if str(hunk.start) in failed), None):
                raise ConflictError(change.old or change.name, hunk) from None
            raise
    if not change.new:
        file.unlink(missing_ok=True)


def _blob(data: bytes) -> str:
    return hashlib.sha1(b"blob %d\0%s" % (len(data), data), usedforsecurity=False).hexdigest()


def _normalized(hunk: diffs.Hunk) -> diffs.Hunk:
    """Every line of a source in the tree ends with a line feed alone, even the last one."""
    return replace(hunk, lines=tuple(line.removesuffix(b"\r") for line in hunk.lines if not line.startswith(b"\\")))


def _require_one_place(file: Path, hunks: Sequence[diffs.Hunk]) -> None:
    """Git puts a hunk at the match nearest to its line number, but Rackspan's patches have moved the lines."""
    source = b"\n" + file.read_bytes().removesuffix(b"\n") + b"\n"
    for hunk in hunks:
        old = [line for line in hunk.lines if line[:1] in (b" ", b"-")]
        wanted = b"\n" + b"".join(line[1:] + b"\n" for line in old)
        if wanted != source and all(line.startswith(b"-") for line in old):
            problem = "has no context lines"
        elif source.find(wanted) != source.rfind(wanted):
            problem = "fits in several places and needs more context lines"
        else:
            continue
        observed = f"the hunk at line {hunk.start} of {file.name} {problem}, unless it is made against the work tree"
        raise KpatchError("a hunk has no certain place", observed, "Add context lines")
