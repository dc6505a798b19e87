"""Steps of the report with their former arguments, on top of the current ones."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

from pyspark.sql import SparkSession

from spark_analysis import lost_records
from spark_analysis.input import blocks
from spark_analysis.input.cache import Cache, Entry
from spark_analysis.input.folders import Folder
from spark_analysis.input.ingest import Run
from spark_analysis.input.kept_counts import RunCounts
from spark_analysis.report import document, outage, outage_records, render, times, words
from spark_analysis.report import durability as current_durability
from spark_analysis.report.benchmark import from_records, page_section
from spark_analysis.report.section import Section

Row = dict[str, Any]


def finished_blocks(run: Run) -> list[Row]:
    """The blocks of a run in the order in which they ended, with their times on the wall clock too."""
    at = {
        (e["data"]["producer"], e["data"]["block"], e["data"].get("part", ""), e["state"]): e["t_ns"]
        for e in run.events
        if (e["kind"], e["name"]) == ("phase", "block")
    }
    return [
        {f"{state}_ns": at[row["producer"], row["block"], row["part"], state] for state in ("begin", "end")}
        | _with_void(row)
        for row in blocks.finished_blocks(run.id, run.events)
    ]


def benchmark_section(spark: SparkSession, run: Run) -> Section | None:
    """The section of a benchmark run, or None if it has no finished block."""
    if not blocks.finished_blocks(run.id, run.events):
        return None
    found = page_section.section(from_records.raw_of(spark, run, _manifest(run)))
    data = found.data | {name: [_with_void(row) for row in found.data[name]] for name in ("blocks", "invalid")}
    return Section(_with_void(data), found.tables)


def outage_section(spark: SparkSession, run: Run) -> Section:
    """The section of an outage run with at least one record."""
    raw, tables = outage_records.raw_of(run, _manifest(run))
    found = outage.section(raw)
    return Section(found.data, {**found.tables, **tables})


def durability(spark: SparkSession, run: Run) -> Section:
    """Lost, duplicated, moved and reordered records of the topics that were read to their end."""
    return Section(*current_durability.durability(run, _topics(run)))


def from_cluster(spark: SparkSession, run: Run, bootstrap: str) -> Run:
    """The run with all its topics read back now."""
    return lost_records.from_cluster(spark, run, _topics(run), bootstrap)


def pictures(document: Row) -> dict[str, str]:
    """The SVG text of every picture of the page, by file name."""
    return render.files(render.draw(document))


def judge(path: Path, seen: Iterable[Mapping[str, Any]]) -> None:
    """Raises AnalysisError if a clock went back during the run."""
    times.evaluate(path, seen, {"epoch_ns": 0, "mono_ns": 0}, own=())


def lives_findings(name: str, number_of: int, goals: list[Row], candidate: str) -> list[str]:
    """Findings on the goals over several trials."""
    return words.trials_findings(name, number_of, goals, [{"role": "candidate", "label": candidate}])


def keep(self: Cache, folder: Folder, part: Row, tables: Mapping[str, Any]) -> Entry:
    """Writes a cache entry without counts."""
    return self.keep(folder, part, tables, RunCounts({}, {}))


def _with_void(row: Row) -> Row:
    return row | {"void": row["invalid"]}


def _manifest(run: Run) -> Row:
    return {name: run.manifest[name] for name in document.MANIFEST}


def _topics(run: Run) -> Sequence[str]:
    return sorted(row["topic"] for row in run.acks.select("topic").distinct().collect())
