"""Decides which arguments of `report` are summaries, and reads them whatever their encoding."""

from __future__ import annotations

import codecs
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from spark_analysis.errors import USAGE, AnalysisError
from spark_analysis.locations import Location
from spark_analysis.summaries import openmessaging, perf_test
from spark_analysis.summaries.summary import OPENMESSAGING, PERF_TEST, Summary, printable, unreadable

LARGEST_BYTES = 64 << 20
_DO = f"pass run folders, the output of {PERF_TEST}, or a result file of the {OPENMESSAGING}"


def summary_files(places: Sequence[Location]) -> list[Path]:
    """All places if they name local files, or none if they name run folders.

    Raises AnalysisError (exit code 2) for summaries beside folders. Other files beside folders are left to the report
    on run folders, which skips them.
    """
    local = [place for place in places if isinstance(place, Path) and not place.is_dir()]
    files = [path for path in local if path.is_file()]
    if len(local) == len(places):
        return local if files else []
    if summary := next((path for path in files if _is_summary(path)), None):
        raise AnalysisError(
            "run folders cannot be combined with the summaries of other tools",
            observed=f"{printable(str(summary))} is a summary, and {len(places) - len(local)} argument(s) are folders",
            do="write one report for the folders and another for the summaries",
            code=USAGE,
        )
    return []


def read(paths: Sequence[Path]) -> list[Summary]:
    """The runs in these files, in order. A file given twice counts once. Raises AnalysisError for the first bad one."""
    unique: dict[Path, Path] = {}
    for path in paths:
        unique.setdefault(path.resolve(), path.absolute())
    files = list(unique.values())
    return [run for path in files for run in _read(path, _name(path, files))]


def _name(path: Path, paths: Sequence[Path]) -> str:
    """The shortest end of the path that no other path has."""
    length = 1
    while any(other != path and other.parts[-length:] == path.parts[-length:] for other in paths):
        length += 1
    return printable(str(Path(*path.parts[-length:])), 1000)


def _is_summary(path: Path) -> bool:
    with suppress(AnalysisError):
        return bool(_read(path, path.name))
    return False


def _read(path: Path, name: str) -> list[Summary]:
    text = _text(path, name)
    # Log lines in JSON may precede the output of the perf test.
    if perf_test.recognises(text) and "aggregatedPublishLatency" not in text:
        return perf_test.read(name, text)
    if openmessaging.recognises(text):
        return [openmessaging.read(name, text)]
    first = text.strip().partition("\n")[0]
    raise unreadable(
        name, f"no results in it; it begins with: {printable(first, 100)}" if first else "it is empty", _DO
    )


def _text(path: Path, name: str) -> str:
    """UTF-16, which PowerShell's redirection writes, or UTF-8. Log lines in other encodings are harmless."""
    try:
        with path.open("rb") as file:
            data = file.read(LARGEST_BYTES + 1)
    except OSError as e:
        raise unreadable(name, f"{printable(str(path), 1000)}: {e.strerror}", _DO) from e
    if len(data) > LARGEST_BYTES:
        raise unreadable(name, f"it is larger than {LARGEST_BYTES >> 20} MiB", "remove the log lines from it")
    wide = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return data.decode("utf-16" if wide else "utf-8-sig", errors="replace")
