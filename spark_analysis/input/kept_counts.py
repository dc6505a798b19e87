"""The counts of a report's runs as small compressed files beside its page, from which the page is computed again.

A folder for each run: `facts.json.gz` and a Parquet file for each table. `counts.json` names the runs in order, the
digest of every file, the version of this layout and the programs that wrote it, and what the page says of how it was
made; its own digest is the last of its entries.
"""

import gzip
import hashlib
import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Protocol

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

from spark_analysis import limits, own_files
from spark_analysis.atomic_files import folder_aside
from spark_analysis.errors import ENVIRONMENT, FAILED, USAGE, AnalysisError
from spark_analysis.input import programs
from spark_analysis.locations import Location, copy_file, copy_files, files, parquet, sha256

FOLDER, INDEX = "counts", "counts.json"
VERSION = 1
_FACTS = "facts.json.gz"
_VALUE = "value"  # a column of numbers that are as a rule without a fraction


class Counts(Protocol):
    """The raw data of one run: tables of counts by name, and facts as JSON has them."""

    @property
    def facts(self) -> Mapping[str, Any]: ...

    @property
    def tables(self) -> Mapping[str, pa.Table]: ...


@dataclass(frozen=True)
class RunCounts:
    """The same, read from files."""

    facts: Mapping[str, Any]
    tables: Mapping[str, pa.Table]


@dataclass(frozen=True)
class Kept:
    """The counts of a report, read and checked: ``made`` is what its page says of how it was made."""

    folder: Location
    program: Mapping[str, str]
    made: Mapping[str, Any]
    folders: Sequence[Location]

    def runs(self) -> Iterator[RunCounts]:
        """The counts of each run, in the order of the page."""
        return map(read_run, self.folders)


def write_run(folder: Location, counts: Counts) -> None:
    """Writes the files of one run into a new folder."""
    folder.mkdir()
    text = json.dumps(counts.facts, default=str, separators=(",", ":"))
    (folder / _FACTS).write_bytes(gzip.compress(text.encode(), mtime=0))
    for name, table in counts.tables.items():
        table = _integers(table)
        numbers = {f.name: "DELTA_BINARY_PACKED" for f in table.schema if pa.types.is_integer(f.type)}
        texts = [f.name for f in table.schema if pa.types.is_string(f.type)]
        options = {"compression": "zstd", "compression_level": 19, "write_statistics": False}
        with (folder / f"{name}.parquet").open("wb") as file:
            pq.write_table(table, file, use_dictionary=texts, column_encoding=numbers, **options)


def read_run(folder: Location) -> RunCounts:
    """The counts of one run. Raises AnalysisError (exit code 4) if they are beyond the limits."""
    try:
        facts = limits.parsed(limits.text(folder / _FACTS, limits.DATA_MIB))
    except limits.BeyondLimit as e:
        raise _beyond(folder / _FACTS, str(e)) from e
    tables = files(folder, "*.parquet")
    if sum(pq.ParquetFile(**parquet(file)).metadata.num_rows for file in tables) > limits.MOST_ROWS:
        raise _beyond(folder, f"its tables have more than {limits.MOST_ROWS:,} rows, which is the limit")
    return RunCounts(facts, {file.stem: _floats(pq.read_table(**parquet(file))) for file in tables})


def _beyond(place: Location, observed: str) -> AnalysisError:
    do = "copy the counts again from their source, or split the run into shorter ones"
    return AnalysisError(f"{place} cannot be read", observed=observed, do=do, code=ENVIRONMENT)


def write(out: Location, runs: Mapping[str, Location], made: Mapping[str, Any]) -> None:
    """Writes the folder of a report in the place of an older one; ``runs`` has the files of each run."""
    index: dict[str, Any] = {
        "version": VERSION,
        "program": {"version": programs.version(), "digest": programs.digest()},
        "made": made,
        "runs": {run: folder_of(run) for run in runs},
        "files": {},
    }
    own_files.require_counts(out)
    with folder_aside(out) as aside:
        for run, folder in runs.items():
            copy_files(folder, aside / folder_of(run))
            for file in files(aside / folder_of(run)):
                index["files"][f"{folder_of(run)}/{file.name}"] = _digest(file.read_bytes())
        index["digest"] = _digest(_canonical(index))
        (aside / INDEX).write_text(json.dumps(index, indent=1) + "\n", encoding="utf-8")


def copy(kept: Kept, out: Location) -> None:
    """Copies the folder of a report into the place of another one; nothing is done where it is the same."""
    if out.resolve() == kept.folder.resolve():
        return
    own_files.require_counts(out)
    with folder_aside(out) as aside:
        for name in (*_index(kept.folder)["files"], INDEX):
            (aside / name).parent.mkdir(exist_ok=True)
            copy_file(kept.folder / name, aside / name)


def folder_of(run: str) -> str:
    """The name of a run's folder."""
    return re.sub(r"[^\w.-]|^\.{0,2}$", "_", run)


def read(folder: Location) -> Kept:
    """Reads and checks the counts of a report: the folder of its page, or the folder of counts in it. Raises
    AnalysisError for files that are missing, cut short, changed, or of a newer version.
    """
    folder = folder / FOLDER if (folder / FOLDER / INDEX).exists() else folder
    index = _index(folder)
    if index["version"] > VERSION:
        raise AnalysisError(
            f"the counts in {folder} have a newer format",
            observed=f"version {index['version']}, this program reads up to {VERSION}",
            do=f"use Rackspan {index.get('program', {}).get('version', 'of a later release')}, which wrote them",
            code=ENVIRONMENT,
        )
    written = index.pop("digest", None)
    if written != _digest(_canonical(index)):
        raise _damaged(folder / INDEX, f"its digest differs from the recorded one ({str(written)[:12]})")
    for name, digest in index["files"].items():
        if name.startswith("/") or ".." in name.split("/"):
            raise _damaged(folder / INDEX, f"it lists {name}, which is outside its folder")
        _check(folder / name, digest)
    return Kept(folder, index["program"], index["made"], [folder / name for name in index["runs"].values()])


def _index(folder: Location) -> dict[str, Any]:
    try:
        text = limits.text(folder / INDEX, limits.INDEX_MIB)
    except limits.BeyondLimit as e:
        raise _beyond(folder / INDEX, str(e)) from e
    except (OSError, UnicodeDecodeError) as e:
        raise AnalysisError(
            f"{folder} contains no report counts",
            observed=f"{INDEX}: {_why(e)}",
            do=f"pass the folder of a report.html, or its {FOLDER} subfolder",
            code=USAGE,
        ) from e
    try:
        index = limits.parsed(text)
    except ValueError as e:
        raise _damaged(folder / INDEX, f"{len(text)} characters; {e}") from e
    if not isinstance(index, dict) or not isinstance(index.get("version"), int):
        raise _damaged(folder / INDEX, "it has no version")
    return index


def _why(e: Exception) -> str:
    return str((isinstance(e, OSError) and e.strerror) or e).splitlines()[0]


def _check(file: Location, digest: str) -> None:
    try:
        found = sha256(file)
    except OSError as e:
        raise _damaged(file, _why(e)) from e
    if found != digest:
        raise _damaged(file, f"{file.stat().st_size} bytes with the digest {found[:12]}, written with {digest[:12]}")


def _damaged(file: Location, observed: str) -> AnalysisError:
    return AnalysisError(
        f"{file} has changed since it was written",
        observed=observed,
        do="copy the counts again from their source, or rebuild the report from its run folders",
        code=FAILED,
    )


def _integers(table: pa.Table) -> pa.Table:
    """The table with values as integers where none has a fraction: sorted, they take a few bits each."""
    if _VALUE not in table.column_names:
        return table
    values = table[_VALUE]
    if pc.all(pc.equal(pc.floor(values), values)).as_py() is False:
        return table
    return table.set_column(table.column_names.index(_VALUE), _VALUE, values.cast(pa.int64()))


def _floats(table: pa.Table) -> pa.Table:
    """The table with values as they are counted, with fractions."""
    if _VALUE not in table.column_names:
        return table
    return table.set_column(table.column_names.index(_VALUE), _VALUE, table[_VALUE].cast(pa.float64()))


def _canonical(index: Mapping[str, Any]) -> bytes:
    return json.dumps(index, sort_keys=True, separators=(",", ":")).encode()


def _digest(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()
