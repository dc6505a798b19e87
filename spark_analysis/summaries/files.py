"""Decides which arguments of `report` are summaries, and reads them whatever their encoding."""

from __future__ import annotations

import codecs
import os
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from spark_analysis.errors import USAGE, AnalysisError
from spark_analysis.locations import Location
from spark_analysis.summaries import consumer_perf_test, openmessaging, perf_test, repeats
from spark_analysis.summaries.summary import (
    CONSUMER_PERF_TEST,
    OPENMESSAGING,
    PERF_TEST,
    Summary,
    printable,
    unreadable,
)

LARGEST_BYTES = 64 << 20
_DO = f"pass run folders, the output of {PERF_TEST} or {CONSUMER_PERF_TEST}, or a result file of the {OPENMESSAGING}"


def summary_files(places: Sequence[Location], ignored: list[str] | None = None) -> list[Path]:
    """The files that the places name, directly or as folders of results; none if they name run folders. The names of
    the other files in such folders are added to `ignored`.

    Raises AnalysisError (exit code 2) for summaries beside run folders. Other files beside them are left to the report
    on run folders, which skips them.
    """
    places = [found for place in places for found in _results_in(place, [] if ignored is None else ignored) or [place]]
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
    patterns = list(map(Path, repeats.patterns(files)))
    found = []
    for path, pattern in zip(files, patterns, strict=True):
        runs = _read(path, _name(path, files))
        tools = [run.tool for run in runs]
        for run in runs:
            if tools.count(run.tool) == 1 and patterns.count(pattern) > 1:  # several may each have other settings
                run.pattern = _name(pattern, patterns, least=2 if pattern.stem == "*" else 1)
        found += runs
    return found


def _results_in(place: Location, ignored: list[str]) -> list[Location]:
    """The result files below a local folder, by name, without those in hidden folders and in run folders."""
    if not isinstance(place, Path):
        return []
    found: list[Location] = []
    for folder, subfolders, names in os.walk(place):
        is_run = "events.jsonl" in names
        subfolders[:] = [] if is_run else sorted(name for name in subfolders if not name.startswith("."))
        for file in (Path(folder, name) for name in sorted(names) if not is_run and not name.startswith(".")):
            if _looks_like_result(file):
                found.append(file)
            else:
                ignored.append(printable(str(file.relative_to(place))))
    return found


def _looks_like_result(file: Path) -> bool:
    """True also for a damaged result, which is then an error."""
    with suppress(AnalysisError):
        text = _text(file, file.name) if file.is_file() else ""
        is_perf_test = perf_test.recognises(text) and "ms avg latency" in text
        is_openmessaging = openmessaging.recognises(text) and '"publishRate"' in text
        return is_perf_test or is_openmessaging or consumer_perf_test.recognises(text)
    return False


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
    text = _text(path, name)
    # Log lines in JSON may precede the output of the perf tests, and a script may write that of both to one file.
    if "aggregatedPublishLatency" not in text:
        runs = perf_test.read(name, text) if perf_test.recognises(text) else []
        if consumer_perf_test.recognises(text):
            runs += consumer_perf_test.read(f"{name}, consumer" if runs else name, text)
        if runs:
            return runs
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
