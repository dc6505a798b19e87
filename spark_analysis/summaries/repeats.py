"""The repeats of one set-up, and their median."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from statistics import median

from spark_analysis.summaries.parallel import Repeat
from spark_analysis.summaries.summary import MEASURES, RECORD_SIZE, Summary

WORKLOAD = ("workload", "driver", "topics", "partitions per topic", "producers per topic", "consumers per subscription")


@dataclass(frozen=True)
class Setup:
    """The runs of one set-up, a summary with the median of each figure, and the runs of each repeat."""

    runs: list[Summary]
    typical: Summary
    repeats: list[Repeat] = field(default_factory=list)


def setup_of(name: str, repeats: list[Repeat]) -> Setup:
    """The set-up with these repeats. A single one keeps its own name."""
    typical = _typical(name, repeats) if repeats[1:] else repeats[0].total
    return Setup([run for repeat in repeats for run in repeat.runs], typical, repeats)


def differing_settings(runs: Sequence[Summary]) -> dict[str, list[str]]:
    """The values of each setting that is recorded in several runs, and differs."""
    values: dict[str, dict[str, None]] = {}
    for run in runs:
        for name, value in _recorded(run).items():
            values.setdefault(name, {})[value] = None
    return {name: list(each) for name, each in values.items() if len(each) > 1}


def _recorded(run: Summary) -> dict[str, str]:
    return run.settings | {name: run.details[name] for name in (*WORKLOAD, RECORD_SIZE) if name in run.details}


def _typical(name: str, repeats: list[Repeat]) -> Summary:
    runs = [repeat.total for repeat in repeats]

    def middle(values: list[float | None]) -> float | None:
        return None if None in values else median(value or 0 for value in values)

    def latencies(end_to_end: bool) -> tuple[dict[str, float], dict[str, float]]:
        """The medians of the lower and of the upper bounds enclose the median of the true values."""
        least, most = {}, {}
        for measure in MEASURES:
            bounds = [found for run in runs if (found := run.bounds(measure, end_to_end))]
            if len(bounds) == len(runs):
                least[measure], most[measure] = map(median, zip(*bounds, strict=True))
        return {measure: value for measure, value in least.items() if value != most[measure]}, most

    clients = sorted({len(repeat.runs) for repeat in repeats})
    each = "" if clients == [1] else f", each {' or '.join(map(str, clients))} in parallel"
    typical = Summary(
        f"{name} (median of {len(runs)} runs{each})",
        runs[0].tool,
        middle([run.records_per_s for run in runs]),
        {},
        fetch_records_per_s=middle([run.fetch_records_per_s for run in runs]),
    )
    typical.least_latency_ms, typical.latency_ms = latencies(False)
    typical.least_end_to_end_ms, typical.end_to_end_ms = latencies(True)
    return typical
