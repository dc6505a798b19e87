"""Decides which arguments of `report` are summaries, and reads them whatever their encoding."""

from __future__ import annotations

import codecs
import os
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from spark_analysis import own_files
from spark_analysis.errors import USAGE, AnalysisError
from spark_analysis.locations import Location
from spark_analysis.summaries import formats, repeats
from spark_analysis.summaries.summary import Summary, printable, unreadable

LARGEST_BYTES = 64 << 20
# Notes and scripts, in which a part of a result is no reason to fail.
_MAY_QUOTE_RESULTS = (".awk", ".html", ".ipynb", ".md", ".ps1", ".py", ".rst", ".sh", ".yaml", ".yml")
_COMPRESSED = (b"\x1f\x8b", b"PK\x03\x04", b"\x28\xb5\x2f\xfd", b"\xfd7zXZ", b"BZh9")


def summary_files(places: Sequence[Location], ignored: list[str] | None = None) -> list[Path]:
    """The files that the places name, directly or as folders of results; none if they name run folders. Everything else
    in such folders is added to `ignored`, by its name and with any special reason.

    Raises AnalysisError (exit code 2) for summaries beside run folders. Other files beside them are left to the report
    on run folders, which skips them.
    """
    places = [found for place in places for found in _results_in(place, [] if ignored is None else ignored) or [place]]
    local = [place for place in places if isinstance(place, Path) and not place.is_dir()]
    files = [path for path in local if path.is_file()]
    if len(local) == len(places):
        return local if files else []
    if summary := next((path for path in files if _is_summary(path)), None):
        folder = next(str(place) for place in places if place not in local)
        raise AnalysisError(
            "run folders cannot be combined with the summaries of other tools",
            observed=f"{printable(str(summary))} is a summary, and {printable(folder)} is a run folder or has none",
            do="write one report for the folders and another for the summaries",
            code=USAGE,
        )
    return []


def read(paths: Sequence[Path]) -> list[Summary]:
    """The runs in these files, in order. A file given twice counts once. Raises AnalysisError for the first bad one."""
    unique: dict[str, Path] = {}
    for path in paths:
        unique.setdefault(os.path.realpath(path), path.absolute())
    files = list(unique.values())
    patterns = list(map(Path, repeats.patterns(files)))
    found = []
    for path, pattern in zip(files, patterns, strict=True):
        runs = _read(path, _name(path, files))
        tools = [run.tool for run in runs]
        for run in runs:
            run.file = os.path.normpath(path)
            if tools.count(run.tool) == 1 and patterns.count(pattern) > 1:  # several may each have other settings
                run.pattern = _name(pattern, patterns, least=2 if pattern.stem == "*" else 1)
        found += runs
    return found


def named_twice(paths: Sequence[Path]) -> list[str]:
    """A warning for each file that several arguments lead to, through a folder, a link or the same name."""
    names: dict[str, list[str]] = {}
    for path in paths:
        names.setdefault(os.path.realpath(path), []).append(_name(path, paths))
    return [
        f"{' and '.join(dict.fromkeys(each))}: The same file was passed {len(each)} times, and counts once."
        for each in names.values()
        if each[1:]
    ]


def _results_in(place: Location, ignored: list[str]) -> list[Location]:
    """The result files below a local folder, by name, without hidden files, run folders and earlier reports."""
    if not isinstance(place, Path) or not place.is_dir():
        return []
    found: list[Location] = []

    def ignore(path: Path, reason: str) -> None:
        name = printable(str(Path(place.name, path.relative_to(place))), 1000)
        ignored.append(f"{name} ({reason})" if reason else name)

    walk = os.walk(place, onerror=lambda e: ignore(Path(e.filename), f"cannot be read: {e.strerror}"))
    for folder, subfolders, names in walk:
        if "events.jsonl" in names:
            ignore(Path(folder), "a run folder, which needs its own report")
            subfolders.clear()
            continue
        subfolders.sort()
        for path in (Path(folder, name) for name in list(subfolders)):
            if path.name.startswith(".") or path.is_symlink():
                ignore(path, "a link to a folder" if path.is_symlink() else "hidden")
                subfolders.remove(path.name)
        own = (own_files.LIST, *own_files.PAGES) if own_files.LIST in names else ()
        for path in (Path(folder, name) for name in sorted(names) if name not in own):
            if (reason := _reason_to_ignore(path)) is None:
                found.append(path)
            else:
                ignore(path, reason)
    return found


def _reason_to_ignore(file: Path) -> str | None:
    """None for a result, also for a damaged one, which is then an error. Empty for any other ordinary file."""
    if file.name.startswith("."):
        return "hidden"
    if not file.is_file():
        return "a broken link or a special file"
    try:
        text = _text(file, file.name)
        if not formats.is_result(text):
            return "" if text.strip() else "empty"
        if file.suffix in _MAY_QUOTE_RESULTS:
            formats.read(file.name, text)
    except AnalysisError as e:
        return e.observed
    return None


def _name(path: Path, paths: Sequence[Path], least: int = 1) -> str:
    """The shortest end of the path that no other path has."""
    length = least
    while any(other != path and other.parts[-length:] == path.parts[-length:] for other in paths):
        length += 1
    return printable(str(Path(*path.parts[-length:])), 1000)


def _is_summary(path: Path) -> bool:
    with suppress(AnalysisError):
        return bool(_read(path, path.name))
    return False


def _read(path: Path, name: str) -> list[Summary]:
    return formats.read(name, _text(path, name))


def _text(path: Path, name: str) -> str:
    """UTF-16, which PowerShell's redirection writes, or UTF-8. Any other byte is read as Latin-1."""
    try:
        with path.open("rb") as file:
            data = file.read(LARGEST_BYTES + 1)
    except OSError as e:
        raise unreadable(name, f"{printable(str(path), 1000)}: {e.strerror}", formats.DO) from e
    if data.startswith(_COMPRESSED):
        raise unreadable(name, "it is compressed", "unpack it, and pass the text")
    if len(data) > LARGEST_BYTES:
        raise unreadable(name, f"it is larger than {LARGEST_BYTES >> 20} MiB", "remove the log lines from it")
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return data.decode("utf-16", errors="replace")
    text = data.decode("utf-8-sig", errors="surrogateescape")
    return text if text.isascii() else text.translate({0xDC00 + byte: byte for byte in range(128, 256)})
