"""What consumers saw while the run went on."""

from __future__ import annotations

from pyspark.sql import DataFrame, Window
from pyspark.sql import functions as F

from rackspan_compat.first_release.anomalies import anomaly
from rackspan_compat.first_release.history import PLACE, RECORD, History


def went_back(history: History) -> DataFrame:
    """A consumer's position that did not rise."""
    back = history.turns.where(F.col("offset") <= F.col("highest"))
    return anomaly(back, "nonmonotonic-poll", F.col("consumer"), " had been at offset ", F.col("highest"))


def skipped(history: History) -> DataFrame:
    """Records of the final log that lie between two that a consumer was given next to each other."""
    steps = history.turns.where(F.col("offset") > F.col("before") + 1)
    steps = steps.select("consumer", *PLACE, "before", F.col("offset").alias("after"))
    passed = history.places.drop("due_ns").join(F.broadcast(steps), PLACE, "inner")
    passed = passed.where((F.col("offset") > F.col("before")) & (F.col("offset") < F.col("after"))).distinct()
    told = (F.col("consumer"), " went from offset ", F.col("before"), " to ", F.col("after"))
    return anomaly(passed, "poll-skip", *told)


def vanished(history: History) -> DataFrame:
    """Records that a consumer was given and that the final log does not have at that offset."""
    read = history.expected.select(*PLACE).distinct()
    polls = history.polls.join(F.broadcast(read), PLACE, "left_semi")
    gone = polls.join(history.spots, [*PLACE, "offset", *RECORD], "left_anti")
    return anomaly(gone, "vanished-read", F.col("consumer"), " was given it")


def watermarks(history: History) -> DataFrame:
    """A high watermark below one that was seen before, told by a leader of the same or a later epoch.

    An older leader that has not heard of its successor may well know less; that is no fault. A new one is to tell none
    until it is beyond where its epoch begins (KIP-207), but stock looks twice and may tell what it saw first: allowed.
    """
    along = Window.partitionBy("observer", *PLACE).orderBy("number").rowsBetween(Window.unboundedPreceding, -1)
    seen = history.watermarks.withColumn("best", F.max(F.struct("high_watermark", "leader_epoch")).over(along))
    back = seen.where(
        (F.col("high_watermark") < F.col("best.high_watermark")) & (F.col("leader_epoch") >= F.col("best.leader_epoch"))
    )
    begins = history.spots.groupBy(*PLACE, F.col("leader_epoch").alias("of")).agg(F.min("offset").alias("begin"))
    begin = F.min(F.when(F.col("of") >= F.col("leader_epoch"), F.col("begin")))
    told = ["observer", "number", *PLACE, "high_watermark", "leader_epoch", "best"]
    back = back.join(begins, PLACE, "left").groupBy(*told).agg(begin.alias("begin"))
    new = F.col("leader_epoch") > F.col("best.leader_epoch")
    allowed = new & F.coalesce(F.col("high_watermark") < F.col("begin"), F.lit(False))
    back = back.withColumn("offset", F.col("high_watermark"))
    detail = (
        F.col("best.high_watermark"),
        " before, now ",
        F.col("high_watermark"),
        " at epoch ",
        F.col("leader_epoch"),
    )
    return anomaly(back, "watermark-went-back", *detail, producer=None, allowed=allowed)
