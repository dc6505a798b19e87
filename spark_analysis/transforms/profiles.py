"""Profiles of the brokers: time by method, and the phases of requests."""

from pyspark.sql import Column, DataFrame, Window
from pyspark.sql import functions as F

# The time of these frames belongs to the method that called them.
_LIBRARY = (
    r"^(javax?|jdk|sun|com\.sun|scala|com\.yammer|com\.typesafe|org\.slf4j|org\.apache\.(logging|log4j))\."
    r"|^kafka\.utils\.Logging\.|\.(sleep|in(Read|Write)?Lock|nanoseconds|milliseconds|hiResClockMs)\$?$"
)
_LAMBDA = r"\.(?:\$anonfun|lambda)\$(\w+?)\$[^;]*"
# The shares of the fastest and the slowest requests that are left out. One pause would otherwise decide a mean.
_TRIMMED = 0.1


def by_method(profiles: DataFrame) -> DataFrame:
    """Events and µs of all brokers by role, pair, kind, method and stack.

    A stack keeps its thread and the frames outside of libraries, and its method is the innermost of these. A lambda
    counts as the method that contains it. The frame `[native]` has its thread in the method's name.
    """
    frames = F.split(F.regexp_replace("stack", _LAMBDA, ".$1"), ";")
    kept = F.filter(frames, lambda frame: ~frame.rlike(_LIBRARY))
    thread, innermost = F.element_at("kept", 1), F.element_at("kept", -1)
    method = F.when(innermost.startswith("["), F.concat_ws(" ", innermost, thread)).otherwise(innermost)
    return (
        profiles.withColumn("kept", kept)
        .groupBy("role", "pair", "kind", method.alias("method"), F.array_join("kept", ";").alias("stack"))
        .agg(F.sum("events").alias("events"), F.sum("us").alias("us"))
    )


def by_phase(requests: DataFrame) -> DataFrame:
    """For each role and API, the number of requests, and the mean µs of each phase over those of typical length."""
    phases = [name for name in requests.columns if name.endswith("_us")]
    total = sum((F.col(name) for name in phases), F.lit(0))
    rank = F.row_number().over(Window.partitionBy("role", "api").orderBy(total, *phases))
    number = F.count("*").over(Window.partitionBy("role", "api"))
    left_out = F.floor(F.col("requests") * _TRIMMED)
    is_typical: Column = (F.col("rank") > left_out) & (F.col("rank") <= F.col("requests") - left_out)
    ranked = requests.withColumns({"rank": rank, "requests": number}).where(is_typical)
    return ranked.groupBy("role", "api", "requests").agg(*(F.avg(name).alias(name) for name in phases))
