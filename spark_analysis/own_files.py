"""Tells the files that the analysis wrote from the user's, so that only the former are replaced or deleted.

Pages and pictures have common names, so their digests are listed in the output folder. Folders that are replaced as a
whole are recognized by their layout.
"""

import hashlib
import json
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from spark_analysis import limits
from spark_analysis.atomic_files import locked, write_aside
from spark_analysis.errors import USAGE, AnalysisError
from spark_analysis.locations import Location, files, sha256

LIST = ".rackspan-files.json"
PAGES = ("report.json", "report.md", "report.html")
CHECK_PAGES = ("check.json", "check.html")
_TABLE = re.compile(r"[^/]+/run-\d+-part-[^/]+\.parquet")
_CACHED = re.compile(r"(entry|part)\.json|counts/(facts\.json\.gz|\w+\.parquet)|tables/[^/]+/\.?(part-|_).+")


def write(out: Location, texts: Mapping[str, str]) -> None:
    """Writes files by their names below a folder. Raises AnalysisError first if one would replace a user's file."""
    out.mkdir(parents=True, exist_ok=True)
    with locked(out):
        require_files(out, texts)
        listed = _listed(out)
        for name, text in texts.items():
            # The old digest stays valid, in case this process ends before it has replaced the file.
            old = [sha256(out / name)] if (out / name).exists() else []
            listed[name] = sorted({*old, hashlib.sha256(text.encode()).hexdigest()})
        write_aside(out / LIST, json.dumps(listed, indent=1) + "\n")
        for name, text in texts.items():
            (out / name).parent.mkdir(exist_ok=True)
            write_aside(out / name, text)


def require_report(out: Location) -> None:
    """Raises AnalysisError if a report in this folder would replace a user's file."""
    require_files(out, PAGES)
    require_tables(out / "tables")
    require_counts(out / "counts")


def require_files(out: Location, names: Iterable[str]) -> None:
    """Raises AnalysisError if one of these files exists, and the analysis did not write it or it was edited since."""
    if out.exists() and not out.is_dir():
        raise _refusal(out)
    listed = _listed(out)
    for name in names:
        file = out / name
        if _is_link(file) or file.is_dir():
            raise _refusal(file)
        if file.exists() and sha256(file) not in listed.get(name, ()):
            raise _refusal(file)


def require_tables(folder: Location) -> None:
    """Raises AnalysisError if the folder holds anything but the tables of a report."""
    _require_only(folder, _TABLE.fullmatch)


def require_cache_entry(folder: Location) -> None:
    """Raises AnalysisError if the folder holds anything but a cache entry, which may be damaged."""
    _require_only(folder, _CACHED.fullmatch, "--cache")


def require_counts(folder: Location) -> None:
    """Raises AnalysisError if the folder holds anything but the counts of a report, which may be damaged."""
    index = _text(folder / "counts.json")
    has_index = re.match(r'\{\s*"version": \d+,\s*"program"', index)

    def is_own(name: str) -> object:
        if name == "counts.json":
            return has_index
        if name == "report.md":  # Earlier releases copied it along with published counts.
            return has_index and "<!-- report -->" in _text(folder / name)
        if has_index:
            return json.dumps(name) in index
        return name.endswith((".parquet", "/facts.json.gz")) and (folder / name).with_name("facts.json.gz").exists()

    _require_only(folder, is_own)


def _require_only(folder: Location, is_own: Callable[[str], object], option: str = "--out") -> None:
    if _is_link(folder) or (folder.exists() and not folder.is_dir()):
        raise _refusal(folder, option)
    for name in _names(folder):
        if not is_own(name):
            raise _refusal(folder / name, option)


def _names(folder: Location) -> Iterator[str]:
    for found in files(folder):
        if found.is_dir() and not _is_link(found):
            yield from (f"{found.name}/{name}" for name in _names(found))
        else:
            yield found.name


def _listed(out: Location) -> dict[str, list[str]]:
    with suppress(ValueError, TypeError, OSError):
        return dict(limits.parsed(limits.text(out / LIST, limits.INDEX_MIB)))
    return {}


def _text(file: Location) -> str:
    if not file.exists() or file.is_dir():
        return ""
    with file.open("rb") as data:
        return data.read(limits.INDEX_MIB << 20).decode(errors="replace")


def _is_link(place: Location) -> bool:
    return isinstance(place, Path) and place.is_symlink()


def _refusal(file: Location, option: str = "--out") -> AnalysisError:
    return AnalysisError(
        f"{file} would be overwritten or deleted",
        observed="Rackspan has no record of writing it, or it was changed afterwards",
        do=f"move it away, or choose another folder with {option}",
        code=USAGE,
    )
