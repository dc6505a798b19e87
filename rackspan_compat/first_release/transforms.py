"""DataFrame transformations that the report no longer uses."""

from __future__ import annotations

from collections.abc import Sequence

from pyspark.sql import DataFrame
from pyspark.sql import functions as F

from spark_analysis.statistics.counts import MIN_EXCEEDANCES, QUANTILES
from spark_analysis.transforms import benchmark, outage
from spark_analysis.transforms.clock import clock_observed, early, shift
from spark_analysis.transforms.latency import outcome


def histogram(values: DataFrame, by: Sequence[str], value: str) -> DataFrame:
    """Records by group and bucket: merging groups is adding rows."""
    return (
        values.withColumn("value", benchmark.bucket(F.col(value)))
        .groupBy(*by, "value")
        .agg(F.count("*").alias("records"))
        .select(*by, "value", "records")
    )


def odd_times(acks: DataFrame) -> DataFrame:
    """CLOCK_SEEN of each producer."""
    told = acks.select("producer", early().alias("early"), shift().alias("shift"))
    return told.groupBy("producer").agg(*clock_observed())


def unread(reads: DataFrame, ends: DataFrame) -> DataFrame:
    """Partitions (run, topic, partition, end_offset) whose last record before the end offset was not read."""
    seen = reads.groupBy("run", "topic", "partition").agg(F.max("offset").alias("last"))
    return (
        ends.where(F.col("end_offset") > 0)
        .join(seen, on=["run", "topic", "partition"], how="left")
        .where(F.coalesce("last", F.lit(-1)) < F.col("end_offset") - 1)
        .select("run", "topic", "partition", "end_offset", "last")
    )


def outcomes(acks: DataFrame, by: Sequence[str]) -> DataFrame:
    """How many records ended how: one row per group, outcome and cause. Nothing is left out."""
    return (
        acks.withColumn("outcome", outcome())
        .groupBy(*by, "outcome", "cause")
        .agg(F.count("*").alias("records"))
        .select(*by, "outcome", "cause", "records")
    )


def quantiles(
    acked: DataFrame, by: Sequence[str], *, value: str = "latency_us", per_thousand: Sequence[float] = QUANTILES
) -> DataFrame:
    """Exact quantiles (linear between ranks, as numpy's default), one row per group and quantile.

    ``value_us`` is null where the sample does not carry the quantile. Counting equal values first makes the exact
    computation cheaper than on single records.
    """
    asked = [q / 1000 for q in per_thousand]
    rows = (
        acked.groupBy(*by, value)
        .agg(F.count("*").alias("times"))
        .groupBy(*by)
        .agg(
            F.sum("times").alias("n"),
            F.percentile(F.col(value), F.array(*[F.lit(q) for q in asked]), F.col("times")).alias("found"),
        )
        .withColumn("asked", F.array(*[F.lit(float(q)) for q in per_thousand]))
        .select(*by, "n", F.explode(F.arrays_zip("asked", "found")).alias("both"))
    )
    # Rounded, so that the sample rule is arithmetic of whole numbers; a quantile has one decimal at most.
    enough = F.col("n") * F.round((1000 - F.col("per_thousand")) * 10) >= MIN_EXCEEDANCES * 10_000
    return (
        rows.withColumn("per_thousand", F.col("both.asked"))
        .withColumn("value_us", F.when(enough, F.col("both.found")))
        .select(*by, "per_thousand", "n", "value_us")
    )


def answers(acks: DataFrame, origin_ns: int, width_ns: int) -> DataFrame:
    """Answers by the bucket in which they came: acknowledged and refused."""
    good = F.col("result") == "OK"
    return (
        acks.where(F.col("done_ns") > 0)
        .withColumn("bucket", outage.bucket("done_ns", origin_ns, width_ns))
        .groupBy("run", "bucket")
        .agg(
            F.count(F.when(good, 1)).alias("acknowledged"),
            F.count(F.when(~good, 1)).alias("refused"),
        )
        .select("run", "bucket", "acknowledged", "refused")
    )


def firsts_after(acks: DataFrame, marks: DataFrame) -> DataFrame:
    """What came after each mark (run, mark, t_ns, until_ns): answers with t_ns <= done < until_ns, and their first.

    Without a kind of answer its first and last are null.
    """
    good = F.col("result") == "OK"
    inside = (F.col("done_ns") >= F.col("t_ns")) & (F.col("done_ns") < F.col("until_ns"))
    return (
        acks.where(F.col("done_ns") > 0)
        .join(F.broadcast(marks), on="run", how="inner")
        .where(inside)
        .groupBy("run", "mark", "t_ns")
        .agg(
            F.min(F.when(good, F.col("done_ns"))).alias("first_ack_ns"),
            F.max(F.when(good, F.col("done_ns"))).alias("last_ack_ns"),
            F.min(F.when(~good, F.col("done_ns"))).alias("first_refusal_ns"),
            F.count(F.when(good, 1)).alias("acknowledged"),
            F.count(F.when(~good, 1)).alias("refused"),
        )
        .select(
            "run",
            "mark",
            "t_ns",
            "first_ack_ns",
            "last_ack_ns",
            "first_refusal_ns",
            "acknowledged",
            "refused",
        )
    )


def refusals_after(acks: DataFrame, marks: DataFrame) -> DataFrame:
    """Per mark and name how many records ended without an acknowledgement, and when the first of them did.

    A refusal is named by its cause where there is one (a batch given up after refusals), else by its result.
    """
    name = F.when(F.col("cause") != "", F.col("cause")).otherwise(F.col("result"))
    return (
        acks.where((F.col("done_ns") > 0) & (F.col("result") != "OK"))
        .join(F.broadcast(marks), on="run", how="inner")
        .where((F.col("done_ns") >= F.col("t_ns")) & (F.col("done_ns") < F.col("until_ns")))
        .withColumn("name", name)
        .groupBy("run", "mark", "name")
        .agg(F.count("*").alias("records"), F.min("done_ns").alias("first_ns"))
        .select("run", "mark", "name", "records", "first_ns")
    )
