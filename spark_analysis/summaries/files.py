"""Decides which arguments of `report` are summaries, and reads them whatever their encoding."""

import os
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import webencodings

from spark_analysis import own_files
from spark_analysis.errors import USAGE, AnalysisError
from spark_analysis.locations import Location
from spark_analysis.summaries import failed_sends, formats
from spark_analysis.summaries.lines import SHORTEN
from spark_analysis.summaries.summary import Summary, printable, require_few, unreadable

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
        folder = next(str(place) for place in places if not isinstance(place, Path) or place.is_dir())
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
    found: list[Summary] = []
    names = _names(files)
    for path in files:
        runs = _read(path, names[path])
        for run in runs:
            run.file = os.path.normpath(path)
        found += runs
        require_few(names[path], len(found))
    return found


def named_twice(paths: Sequence[Path]) -> list[str]:
    """A warning for each file that several arguments lead to, through a folder, a link or the same name."""
    names: dict[str, list[str]] = {}
    short = _names(paths)
    for path in paths:
        names.setdefault(os.path.realpath(path), []).append(short[path])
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
                require_few(printable(str(place), 1000), len(found))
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
        if not formats.is_result(file.name, text):
            if errors := failed_sends.in_text(text):
                return f"no result, but errors: {failed_sends.named(errors)}"
            return "" if text.strip() else "empty"
        if file.suffix in _MAY_QUOTE_RESULTS:
            formats.read(file.name, text)
    except AnalysisError as e:
        return e.observed
    return None


def _names(paths: Sequence[Path]) -> dict[Path, str]:
    """The shortest end of each path that no other path has."""
    names: dict[Path, str] = {}
    left, length = set(paths), 0
    while left:
        length += 1
        ends = Counter(path.parts[-length:] for path in left)
        unique = {path for path in left if ends[path.parts[-length:]] == 1}
        names |= {path: printable(str(Path(*path.parts[-length:])), 1000) for path in unique}
        left -= unique
    return names


def _is_summary(path: Path) -> bool:
    with suppress(AnalysisError):
        return bool(_read(path, path.name))
    return False


def _read(path: Path, name: str) -> list[Summary]:
    return formats.read(name, _text(path, name))


def _text(path: Path, name: str) -> str:
    """UTF-8, or the UTF-16 with a byte order mark that PowerShell's redirection writes."""
    try:
        with path.open("rb") as file:
            data = file.read(LARGEST_BYTES + 1)
    except OSError as e:
        raise unreadable(name, f"{printable(str(path), 1000)}: {e.strerror}", formats.DO) from e
    if data.startswith(_COMPRESSED):
        raise unreadable(name, "it is compressed", "unpack it, and pass the text")
    if len(data) > LARGEST_BYTES:
        raise unreadable(name, f"it is larger than {LARGEST_BYTES >> 20} MiB, which is the limit", SHORTEN)
    return str(webencodings.decode(data, "utf-8")[0])
