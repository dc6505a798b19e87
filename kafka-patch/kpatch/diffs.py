"""Splits a user's patch into the changes of single files: the output of git diff, git format-patch or diff -u."""

from __future__ import annotations

import codecs
import os
import re
from collections.abc import Iterator
from dataclasses import dataclass, field

from kpatch.errors import KpatchError

_HUNK = re.compile(rb"@@ -(\d+)(?:,(\d+))? \+\d+(?:,(\d+))? @@")
_GIT_HEADER = re.compile(rb"(old mode|new mode|deleted file|new file|copy|rename|similarity|dissimilarity|index) ")
_NO_FILE = re.compile(rb"/dev/null(\t.*)?|[^\t]*\t(1970-01-01|1969-12-31) .*")
_UNREADABLE = re.compile(rb"Only in \S+: \S+$|Binary files \S+ and \S+ differ$|diff --(cc|combined) |\*{15}$")
_COMMIT = re.compile(rb"(From|commit) [0-9a-f]{7,}\b|Subject: |---$")
_COVER_LETTER = re.compile(rb"(?m)^Subject: \[[^]]*\b0+/\d+\]")
_REMAKE = "Make the patch again with git format-patch, git diff --binary or diff -ruN"


@dataclass(frozen=True)
class Hunk:
    """A hunk with its header, and the first line that it changes."""

    start: int
    header: bytes
    lines: tuple[bytes, ...]


@dataclass
class FileChange:
    """The change of one file. Its names have no prefix such as `a/`, and are None where the file does not exist."""

    old: str | None = None
    new: str | None = None
    is_copy: bool = False
    old_blob: str = ""
    hunks: list[Hunk] = field(default_factory=list)
    commit: int = 0  # equal for the changes that no message separates
    binary: bytes = b""  # the line `index` and the data of git's binary format

    @property
    def name(self) -> str:
        """The name after the change, or that of the deleted file."""
        return self.new or self.old or ""


def parse(patch: bytes) -> list[FileChange]:
    """The changes of a patch in order, without its commit messages. Raises KpatchError."""
    if patch.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):  # as PowerShell redirects
        patch = patch.decode("utf-16", "replace").encode()
    patch = patch.removeprefix(codecs.BOM_UTF8)
    if re.search(rb"(?m)^(?:diff --git |\+\+\+ ).*\r$", patch):
        patch = patch.replace(b"\r\n", b"\n")
    lines = patch.removesuffix(b"\n").split(b"\n")[::-1]
    changes = list(_changes(lines))
    if not changes:
        raise KpatchError("it is not a patch", "no file is changed in the unified format", _REMAKE)
    return changes


def is_cover_letter(patch: bytes) -> bool:
    """True for the mail that git writes in front of a series."""
    return bool(_COVER_LETTER.search(patch)) and b"\n@@ " not in patch and b"\ndiff --git " not in patch


def _changes(lines: list[bytes]) -> Iterator[FileChange]:
    """`lines` is reversed, and is consumed from its end."""
    commit = 0
    while lines:
        if lines[-1].startswith(b"diff --git "):
            change = _git_header(lines)
        elif _has_names(lines):
            change = FileChange(_name(lines.pop()[4:]), _name(lines.pop()[4:]))
            if change.old and change.new:  # diff -u File.java.orig File.java
                change.old = change.new = min(change.new, change.old, key=len)
        else:
            if _UNREADABLE.match(line := lines.pop()) or _HUNK.match(line):
                raise KpatchError("a part of it cannot be applied", _shown(line), _REMAKE)
            commit += bool(_COMMIT.match(line))
            continue
        while lines and _HUNK.match(lines[-1]):
            change.hunks.append(_hunk(lines, change))
        change.commit = commit
        yield change


def _has_names(lines: list[bytes]) -> bool:
    return len(lines) > 2 and all(map(bytes.startswith, lines[:-4:-1], (b"--- ", b"+++ ", b"@@ ")))


def _git_header(lines: list[bytes]) -> FileChange:
    both = lines.pop().removeprefix(b"diff --git ")
    name = _name(both[len(both) // 2 + 1 :], both[: len(both) // 2])
    change, index, is_moved = FileChange(name, name), b"", False
    while lines and _GIT_HEADER.match(lines[-1]):
        kind, detail, rest = (*(line := lines.pop()).split(b" ", 2), b"")[:3]
        if line.endswith((b" 120000", b" 160000")) and kind not in (b"rename", b"copy"):
            raise KpatchError("a jar cannot hold it", f"{name} is a symbolic link or a submodule", "Add a file instead")
        if kind in (b"rename", b"copy"):
            setattr(change, "old" if detail == b"from" else "new", _unquoted(rest))
            change.is_copy, is_moved = kind == b"copy", True
        elif kind == b"index":
            change.old_blob, index = detail.partition(b"..")[0].decode(errors="replace"), line
        elif detail == b"file":
            setattr(change, "old" if kind == b"new" else "new", None)
    if _has_names(lines):
        old, new = lines.pop()[4:], lines.pop()[4:]
        if not is_moved:
            change.old, change.new = (None if _NO_FILE.fullmatch(side) else name for side in (old, new))
            if not both[: len(both) // 2].endswith(both[len(both) // 2 + 1 :].partition(b"/")[2]):
                change.old, change.new = _name(old), _name(new)  # git diff --no-index of two folders
    elif lines and lines[-1] == b"GIT binary patch":
        data = [index, lines.pop()]
        while lines and lines[-1].startswith((b"literal ", b"delta ")):
            while lines and lines[-1]:
                data.append(lines.pop())
            data.append(lines.pop() if lines else b"")
        change.binary = b"".join(line + b"\n" for line in data)
    elif lines and lines[-1].startswith(b"Binary files "):
        change.binary = index + b"\n" + lines.pop() + b"\n"
    return change


def _name(text: bytes, other: bytes = b"") -> str | None:
    """A name without the prefix of its side. `other` is the other side, which is equal in a diff without prefixes."""
    if _NO_FILE.fullmatch(text):
        return None
    name = _unquoted(text.partition(b"\t")[0])
    return name if text == other else re.sub(r"^[abciwo12]/", "", name)


def _unquoted(text: bytes) -> str:
    if text.startswith(b'"'):
        text = text.strip(b'"').decode("unicode_escape", "replace").encode("latin-1", "replace")
    return os.fsdecode(text)


def _hunk(lines: list[bytes], change: FileChange) -> Hunk:
    header = lines.pop()
    numbers = _HUNK.match(header)
    assert numbers
    old, new = (int(count or 1) for count in numbers.groups()[1:])
    body = []
    while lines and (old > 0 or new > 0 or lines[-1].startswith(b"\\")) and lines[-1][:1] in b" +-\\":
        line = lines.pop() or b" "  # Editors and mail programs strip the space of an empty line.
        old, new = old - (line[:1] in b" -"), new - (line[:1] in b" +")
        body.append(line)
    goes_on = bool(lines) and lines[-1][:1] in (b"+", b"-", b" ") and lines[-1].rstrip() not in (b"--", b"")
    if old or new or (goes_on and not _has_names(lines)):
        observed = f"the hunk {_shown(numbers[0])} of {change.name} has another number of lines than its header says"
        raise KpatchError("it is damaged", observed, _REMAKE)
    return Hunk(int(numbers[1]), numbers[0], tuple(body))


def _shown(line: bytes) -> str:
    return repr(line.decode(errors="replace")[:200])
