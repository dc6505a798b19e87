"""The raw data of an outage from its run folder, by Spark."""

from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Any

import pyarrow as pa
from pyspark.sql import DataFrame
from pyspark.sql import functions as F

from spark_analysis.input.clocks import producer_clocks
from spark_analysis.input.ingest import Run
from spark_analysis.report import site_loss, stock_comparison, times
from spark_analysis.report.collected import collected, rows
from spark_analysis.report.durability import durability
from spark_analysis.report.outage_raw import OutageRaw, period
from spark_analysis.transforms import outage
from spark_analysis.transforms.clock import on_the_clock_of_the_run, spans
from spark_analysis.transforms.durability import not_read


def raw_of(run: Run, manifest: dict[str, Any]) -> tuple[OutageRaw, Mapping[str, DataFrame | pa.Table]]:
    """Counts of one run with at least one record, and tables of its durability, which may be large. Raises
    AnalysisError if its times cannot be trusted.
    """
    own, clock = producer_clocks(run.events).own, run.manifest["clock"]
    ahead_ns = clock["epoch_ns"] - clock["mono_ns"]
    producers = rows(spans(run.acks, ahead_ns, own))
    times.evaluate(run.folder.path, producers, clock, own)
    run = replace(run, acks=on_the_clock_of_the_run(run.acks, ahead_ns, own))
    first_ns, last_ns = min(p["first_ns"] for p in producers), max(p["last_ns"] for p in producers)
    topics = sorted({topic for p in producers for topic in p["topics"]})
    drawn = period(run.events, first_ns, last_ns)
    order = ("producer", "bucket", "outcome", "cause")
    marks = [int(m["t_ns"]) for m in drawn.line.marks]
    stock = stock_comparison.producers(run.events)
    own_acks = run.acks.where(~F.col("producer").isin(stock)) if stock else run.acks
    # A query is planned in the thread that asks for it, and a small one takes longer to plan than to run.
    with ThreadPoolExecutor(1) as beside:
        read_back = beside.submit(durability, run, topics)
        fates = collected(outage.fates(run.acks, drawn.origin_ns, drawn.bucket_ns), *order)
        over_time = collected(outage.latency_over_time(own_acks, drawn.origin_ns, drawn.bucket_ns), "bucket")
        silences = collected(outage.longest_silence(run.acks), "producer").to_pylist()
        answers = rows(outage.answers_between(own_acks, marks))
        waits = collected(outage.longest_waits(run.acks, marks), "producer", "mark").to_pylist() if stock else []
        racks = _racks(run, topics, drawn.origin_ns)
        missing = []
        if site_loss.setups(run.events):
            absent = outage.fates(not_read(run.acks, run.reads), drawn.origin_ns, drawn.bucket_ns)
            missing = collected(absent, *order).to_pylist()
    kept, tables = read_back.result()
    raw = OutageRaw(
        manifest=manifest,
        events=run.events,
        first_ns=first_ns,
        last_ns=last_ns,
        fates=fates,
        over_time=over_time,
        silences=silences,
        answers=answers,
        racks=racks,
        durability=kept,
        waits=waits,
        missing=missing,
    )
    return raw, tables


def _racks(run: Run, topics: Sequence[str], origin: int) -> list[dict[str, Any]]:
    """Least and greatest number of racks in the ISR of the run's topics, per second, where the run sampled it."""
    sampled = run.metrics.where(F.col("name") == "kafka_cluster_Partition_IsrRackCount").where(
        F.get_json_object("labels", "$.topic").isin(*topics) & (F.col("value") > 0)
    )
    # Nodes are sampled one after the other: one second joins the samples of all nodes.
    per_second = (
        sampled.withColumn("second", F.floor((F.col("t_ns") - F.lit(origin)) / F.lit(1_000_000_000)))
        .groupBy("second")
        .agg(F.min("value").alias("least"), F.max("value").alias("most"))
    )
    return sorted(rows(per_second), key=lambda row: int(row["second"]))
