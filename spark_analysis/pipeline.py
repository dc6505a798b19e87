"""Parts of the document from run folders: what the cache holds is reused, what is new is computed."""

import importlib
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from pyspark.sql import SparkSession

from spark_analysis import own_files
from spark_analysis.atomic_files import folder_aside
from spark_analysis.errors import FAILED, AnalysisError
from spark_analysis.input import kept_counts
from spark_analysis.input.cache import Cache, Entry
from spark_analysis.input.folders import Folder, read_folders
from spark_analysis.locations import Location, copy_file
from spark_analysis.progress import timed
from spark_analysis.report import document
from spark_analysis.report.benchmark.raw import BENCH
from spark_analysis.report.files import plain, write_page
from spark_analysis.report.run_part import part_of
from spark_analysis.session import session

__all__ = ["RUNS_AT_A_TIME", "Done", "analyse", "write_report", "write_tables"]

# The driver plans the queries of one run while the executors compute those of another.
RUNS_AT_A_TIME = 2


@dataclass(frozen=True)
class Done:
    """Entries in the order requested, the folders that were skipped, and the work that was done."""

    entries: list[Entry]
    skipped: list[AnalysisError]
    work: dict[str, Any]


def analyse(paths: Sequence[Location], cache: Cache, master: str | None, report: Callable[[str], None]) -> Done:
    """Reads, reuses or computes every folder; one that does not fit is named and skipped."""
    folders, skipped = read_folders(paths)
    for error in skipped:
        report(f"skipped: {error}")
    known = {folder.id: entry for folder in folders if (entry := cache.find(folder))}
    fresh = [folder for folder in folders if folder.id not in known]
    computed: dict[str, Entry] = {}
    if fresh:  # the start of Spark takes longer than all else when nothing is new
        report("starting Spark")
        computed, failed = _compute(_start(fresh, master, [*paths, cache.root]), fresh, cache, report)
        skipped += failed
    work = {
        "computed": list(computed),
        "reused": list(known),
        "acks_read": sum(folder.rows["acks"] for folder in fresh if folder.id in computed),
    }
    entries = known | computed
    return Done([entries[folder.id] for folder in folders if folder.id in entries], skipped, work)


def _start(folders: Sequence[Folder], master: str | None, places: Sequence[Location]) -> SparkSession:
    """A session for these folders. Python waits while the JVM starts, and loads what a benchmark needs meanwhile."""
    with ThreadPoolExecutor(1) as beside:
        if any(folder.manifest["kind"] == BENCH for folder in folders):
            beside.submit(importlib.import_module, "scipy.stats")
        return session(master, sum(folder.bytes for folder in folders), places=places)


def _compute(
    spark: SparkSession, folders: Sequence[Folder], cache: Cache, report: Callable[[str], None]
) -> tuple[dict[str, Entry], list[AnalysisError]]:
    """Entries by run id, and the errors of the other folders, both in the order given."""

    def entry_of(folder: Folder) -> Entry:
        report(f"computing {folder.id}")
        part = part_of(spark, folder)
        return cache.keep(folder, plain(part.data), part.tables, part.raw)

    entries, failed = {}, []
    pool = ThreadPoolExecutor(RUNS_AT_A_TIME)
    try:
        for folder, entry in [(folder, pool.submit(entry_of, folder)) for folder in folders]:
            try:
                entries[folder.id] = entry.result()
            except AnalysisError as e:
                failed.append(e)
                report(f"skipped: {e}")
    except KeyboardInterrupt:
        pool.shutdown(wait=False, cancel_futures=True)
        spark.stop()  # or the threads continue with their next queries
        raise
    finally:
        pool.shutdown(cancel_futures=True)
    return entries, failed


def write_tables(entries: Sequence[Entry], out: Location) -> int:
    """All tables in one folder each, a file a run; returns how many tables there are."""
    own_files.require_tables(out)
    with folder_aside(out) as aside:
        for number, entry in enumerate(entries):
            for name, folder in entry.tables.items():
                (aside / name).mkdir(exist_ok=True)
                for file in folder.glob("*.parquet"):
                    copy_file(file, aside / name / f"run-{number}-{file.name}")
    return len(list(out.iterdir()))


def write_report(
    paths: Sequence[Location], out: Location, master: str | None = None, cache: Location | None = None
) -> Location:
    """Writes the report of the runs into ``out`` and returns the page's path; a bad folder is named and skipped."""
    own_files.require_report(out)
    report = timed()
    done = analyse(paths, Cache(cache or out / "cache", report), master, report)
    if not done.entries:
        raise AnalysisError(
            "no report was written",
            observed=f"none of {len(paths)} folder{'' if len(paths) == 1 else 's'} could be read: "
            + "; ".join(f"{e.what} ({' '.join(e.observed.split())})" for e in done.skipped),
            do="; ".join(dict.fromkeys(e.do for e in done.skipped)) or "pass run folders",
            code=max((e.code for e in done.skipped), default=FAILED),
        )
    made = document.made(done.skipped, done.work)
    out.mkdir(parents=True, exist_ok=True)
    number = write_tables(done.entries, out / "tables")
    runs = {entry.part["run_id"]: entry.counts for entry in done.entries}
    kept_counts.write(out / kept_counts.FOLDER, runs, made)
    report(f"{number} tables; computed {len(done.work['computed'])} runs, reused {len(done.work['reused'])}")
    return write_page(plain(document.assembled([entry.part for entry in done.entries], made)), out, report)
