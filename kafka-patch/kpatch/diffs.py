"""Splits a user's patch into the changes of single files: the output of git diff, git format-patch or diff -u."""

import os
import re
from dataclasses import dataclass
from itertools import takewhile
from pathlib import Path

from unidiff import patch as unidiff
from unidiff.errors import UnidiffParseError

from kpatch import files
from kpatch.errors import KpatchError

_LIMIT_KIB, _LIMIT_LINES = 16 * 1024, 500_000
# Text between the hunks that stands for a change, and that unidiff would take for a comment.
_UNREADABLE = re.compile(
    r"Only in \S+: \S+$|Binary files \S+ and \S+ differ$|diff --(cc|combined) |\*{15}$|@@+ -\d"
    r"|Content-Transfer-Encoding: (quoted-printable|base64)$"
)
_COMMIT = re.compile(r"(From|commit) [0-9a-f]{7,}\b|Subject: |---$")
_COVER_LETTER = re.compile(r"(?m)^Subject: \[[^]\n]*\b0+/\d+\]")
_INTERDIFF = re.compile(r"(?m)^Interdiff.*:\ndiff --git ")
_GIT_HEADER = re.compile(r"(\w+ mode|\w+ file mode|(?:copy|rename) (?:from|to)|(?:dis)?similarity|index) (.*)")
_BINARY = re.compile(r"GIT binary patch\n(?:(?:literal|delta) (?:.+\n)+\n?)+|Binary files .*\n")
_EMPTY_BLOB = "e69de29"
_REMAKE = "Make the patch again with git format-patch, git diff --binary or diff -ruN"


@dataclass(frozen=True)
class Hunk:
    """A hunk with its header, and the first line that it changes."""

    start: int
    header: bytes
    lines: tuple[bytes, ...]

    def side(self, sign: bytes) -> list[bytes]:
        """The lines before the change for `-`, and those after it for `+`."""
        return [line[1:] for line in self.lines if line[:1] in (b" ", sign)]


@dataclass(frozen=True)
class FileChange:
    """The change of one file. Its names have no prefix such as `a/`, and are None where the file does not exist."""

    old: str | None
    new: str | None
    commit: int  # equal for the changes that no message separates
    hunks: tuple[Hunk, ...] = ()
    is_copy: bool = False
    old_blob: str = ""
    binary: bytes = b""  # the line `index` and the data of git's binary format

    @property
    def name(self) -> str:
        """The name after the change, or that of the deleted file."""
        return self.new or self.old or ""


def read(file: Path) -> str:
    """The text of a patch file, with the line ends that it had before Windows changed them. Raises KpatchError."""
    text = files.read_text(file, _LIMIT_KIB)
    if text.count("\n") > _LIMIT_LINES:
        raise KpatchError(f"{file} is too large", f"the limit is {_LIMIT_LINES:,} lines", "Split it")
    if re.search(r"(?m)^(?:diff --git |\+\+\+ ).*\r$", text):
        text = text.replace("\r\n", "\n")
    return text.removesuffix("\n") + "\n"


def is_cover_letter(text: str) -> bool:
    """True for the mail that git writes in front of a series. Its only diff is that against an earlier version."""
    has_diff = ("\n@@ " in text or "\ndiff --git " in text) and not _INTERDIFF.search(text)
    return bool(_COVER_LETTER.search(text)) and text.count("\nSubject: [") <= 1 and not has_diff


def parse(text: str) -> list[FileChange]:
    """The changes of a patch in order, without its commit messages. Raises KpatchError."""
    if _INTERDIFF.search(text):
        raise KpatchError("it has an interdiff", "that is no change of the series", "Remove the cover letter from it")
    lines = text.split("\n")
    try:
        parsed = unidiff.PatchSet(f"{line}\n" for line in lines[:-1])
    except UnidiffParseError as e:
        raise KpatchError("it is damaged", str(e).strip()[:200], _REMAKE) from None
    if not parsed:
        _check_comments(lines)
        raise KpatchError("it is not a patch", "no file is changed in the unified format", _REMAKE)
    starts = [(file.diff_line_no or 1) - 1 for file in parsed]
    changes, commit = [], _check_comments(lines[: starts[0]])
    for file, start, end in zip(parsed, starts, [*starts[1:], len(lines)], strict=True):
        hunks, at = [], start
        for hunk in file:
            found, at = _hunk(hunk, lines, file.path)
            hunks.append(found)
        changes.append(_change(file, lines[start:end], commit, tuple(hunks)))
        commit += _check_comments(lines[at:end] if hunks else [x for x in lines[at:end] if not x.startswith("Binary")])
    return changes


def _check_comments(lines: list[str]) -> int:
    """1 if the lines have a commit message, else 0. Raises KpatchError if they have a change."""
    if line := next(filter(_UNREADABLE.match, lines), None):
        raise KpatchError("a part of it cannot be applied", repr(line[:200]), _REMAKE)
    return int(any(map(_COMMIT.match, lines)))


def _hunk(hunk: unidiff.Hunk, lines: list[str], name: str) -> tuple[Hunk, int]:
    """A hunk, and the index of the line after it. Raises KpatchError if more of its lines follow there."""
    numbers = [line.diff_line_no for line in hunk if line.diff_line_no]
    end = numbers[-1] + lines[numbers[-1]].startswith("\\") if numbers else 0
    after, second = [*lines[end : end + 2], ""][:2]
    if not numbers or (after[:1] in tuple("+- ") and after.rstrip() not in ("--", "") and second[:4] != "+++ "):
        observed = f"the hunk at line {hunk.source_start} of {name} has more lines than its header says"
        raise KpatchError("it is damaged", observed, _REMAKE)
    # Editors and mail programs strip the space of an empty line.
    header, *body = (files.as_bytes(x if x.strip("\r") else f" {x}") for x in lines[numbers[0] - 2 : end])
    return Hunk(hunk.source_start, header, tuple(body)), end


def _change(file: unidiff.PatchedFile, lines: list[str], commit: int, hunks: tuple[Hunk, ...]) -> FileChange:
    """`lines` are those of the file. unidiff does not read git's copies, blob ids and binary data."""
    old, new = _name(file.source_file, file.source_timestamp), _name(file.target_file, file.target_timestamp)
    if file.is_symlink or file.is_submodule:
        raise KpatchError(
            "a jar cannot hold it", f"{file.path} is a symbolic link or a submodule", "Add a file instead"
        )
    if not lines[0].startswith("diff --git "):
        if not hunks:
            raise KpatchError("a part of it cannot be applied", repr(lines[0][:200]), _REMAKE)
        shorter = min(new, old, key=len) if old and new else None  # diff -u File.java.orig File.java
        return FileChange(shorter or old, shorter or new, commit, hunks)
    found = list(takewhile(bool, map(_GIT_HEADER.match, lines[1:])))
    header = {match[1]: match[2] for match in found if match}
    if how := next((how for how in ("copy", "rename") if {f"{how} from", f"{how} to"} <= header.keys()), None):
        old, new = _unquoted(header[f"{how} from"]), _unquoted(header[f"{how} to"])
    index = header.get("index", "")
    binary = _BINARY.match("\n".join([*lines[len(found) + 1 :], ""])) if file.is_binary_file else None
    is_empty = not (old and new) and (not index or _EMPTY_BLOB in index)
    if not (hunks or binary or is_empty or (header and not index)):
        raise KpatchError("it is damaged", f"the change of {new or old} has no hunk", _REMAKE)
    data = files.as_bytes(f"index {index}\n{binary[0]}") if binary else b""
    return FileChange(old, new, commit, hunks, how == "copy", index.partition("..")[0], data)


def _name(text: str, time: str | None) -> str | None:
    """A name without the prefix of its side. `diff -N` gives a missing file the time 0."""
    if text == "/dev/null" or (time or "").startswith(("1970-01-01 ", "1969-12-31 ")):
        return None
    return re.sub(r"^[abciwo12]/", "", _unquoted(text))


def _unquoted(text: str) -> str:
    name = files.as_bytes(text)
    if name.startswith(b'"'):
        name = name.strip(b'"').decode("unicode_escape", "replace").encode("latin-1", "replace")
    return os.fsdecode(name)
