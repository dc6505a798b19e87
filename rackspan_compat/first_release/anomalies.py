"""Anomalies as rows of a DataFrame."""

from __future__ import annotations

from pyspark.sql import Column, DataFrame
from pyspark.sql import functions as F

from spark_analysis.checker.anomalies import NAMES


def anomaly(
    frame: DataFrame,
    name: str,
    *detail: Column | str,
    producer: str | None = "producer",
    allowed: Column | None = None,
) -> DataFrame:
    """Rows of a frame as anomalies of one kind; `detail` is joined into one text. Missing columns become null."""
    assert name in NAMES, name

    def column(of: str) -> Column:
        return F.col(of) if of in frame.columns else F.lit(None)

    text = F.concat(*(F.lit(part) if isinstance(part, str) else part.cast("string") for part in detail))
    return frame.select(
        F.lit(name).alias("anomaly"),
        column("topic").cast("string").alias("topic"),
        column("partition").cast("int").alias("partition"),
        column("offset").cast("long").alias("offset"),
        (column(producer) if producer else F.lit(None)).cast("string").alias("producer"),
        (column("seq") if producer else F.lit(None)).cast("long").alias("seq"),
        (F.lit(False) if allowed is None else allowed).alias("allowed"),
        text.alias("detail"),
    )
