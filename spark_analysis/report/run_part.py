"""The raw data of one run by Spark, and its part of the document. Nothing else of a report needs Spark."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

import pyarrow as pa
from py4j.protocol import Py4JJavaError
from pyspark.errors import PySparkException
from pyspark.sql import DataFrame, SparkSession

from spark_analysis.errors import AnalysisError
from spark_analysis.input.folders import Folder
from spark_analysis.input.ingest import open_run, read_table
from spark_analysis.report import document, outage_records
from spark_analysis.report.benchmark import from_records
from spark_analysis.report.benchmark.raw import BENCH
from spark_analysis.report.checks_raw import CHECKS, ChecksRaw
from spark_analysis.report.scorecard import raw as scorecard_raw
from spark_analysis.statistics import histograms


@dataclass(frozen=True)
class RunPart:
    """One run's part of the document, the tables behind it, and the raw data that the part follows from."""

    data: dict[str, Any]
    tables: Mapping[str, DataFrame | pa.Table]
    raw: document.AnyRaw


def part_of(spark: SparkSession, folder: Folder) -> RunPart:
    """One run. Raises AnalysisError for a run without records, or whose files or times cannot be trusted."""
    is_scorecard = folder.manifest["kind"] == scorecard_raw.SCORECARD  # its failover trials have only events
    is_checks = folder.manifest["kind"] == CHECKS
    if not (folder.rows["acks"] or folder.rows.get(histograms.TABLE) or is_scorecard or is_checks):
        raise AnalysisError(
            f"{folder.path} contains no sent records",
            observed=f"no row in acks, {len(folder.events)} events, state {folder.manifest['state']}",
            do="repeat the run; its logs may show why nothing was sent",
        )
    run = open_run(spark, folder)
    try:
        raw: document.AnyRaw
        more: Mapping[str, DataFrame | pa.Table] = {}
        manifest = {name: run.manifest[name] for name in document.MANIFEST}
        if run.manifest["kind"] == BENCH:
            raw = from_records.raw_of(spark, run, manifest)
        elif is_scorecard:
            raw = scorecard_raw.raw_of(manifest, run.events, read_table(spark, folder.path, histograms.TABLE).toArrow())
        elif is_checks:
            raw = ChecksRaw(manifest)
        else:
            raw, more = outage_records.raw_of(run, manifest)
        made = document.part(raw)
        return RunPart(made.data, {**made.tables, **more}, raw)
    except (Py4JJavaError, PySparkException, pa.ArrowException, OverflowError) as e:
        raise AnalysisError(
            f"{folder.path} could not be analysed",
            observed=_cause(e),
            do="copy the run folder again, or repeat the run: a table may be damaged",
        ) from e
    except KeyError as e:
        raise AnalysisError(
            f"{folder.path} lacks data that the report needs",
            observed=f"no {e} in its manifest or events",
            do="read it with the release that wrote it, or repeat the run",
        ) from e


def _cause(e: Exception) -> str:
    """The innermost cause of a Spark error, in one line."""
    text = str(e.java_exception if isinstance(e, Py4JJavaError) else e)
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    causes = [line.partition("Caused by: ")[2] for line in lines if line.startswith("Caused by: ")]
    return (causes or lines or [type(e).__name__])[-1 if causes else 0][:300]
