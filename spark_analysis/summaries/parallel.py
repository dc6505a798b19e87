"""Combines the results of clients that ran at the same time.

Rates and records add up, and the average and the maximum of all records follow from those of the clients. A percentile
of all records does not, but it lies between the lowest and the highest of the clients' values of that percentile.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from spark_analysis.summaries.summary import MEASURES, Summary


@dataclass(frozen=True)
class Repeat:
    """One measurement of a set-up: a single run, or the runs of parallel clients, and their total."""

    runs: list[Summary]
    total: Summary


def alone(run: Summary) -> Repeat:
    """A run that had no other client beside it."""
    return Repeat([run], run)


def together(name: str, runs: list[Summary]) -> Repeat:
    """The runs of one tool as parallel clients."""
    records = _sum([run.records for run in runs])
    total = Summary(
        f"{name} ({len(runs)} in parallel)",
        runs[0].tool,
        _sum([run.records_per_s for run in runs]),
        {},
        None if records is None else int(records),
        _sum([run.mib_per_s for run in runs]),
        fetch_records_per_s=_sum([run.fetch_records_per_s for run in runs]),
    )
    measured = [run for run in runs if run.has_figures]
    total.least_latency_ms, total.latency_ms = _bounds(measured, [run.latency_ms for run in measured])
    total.least_end_to_end_ms, total.end_to_end_ms = _bounds(measured, [run.end_to_end_ms for run in measured])
    return Repeat(runs, total)


def _sum(values: Sequence[float | None]) -> float | None:
    return None if None in values else sum(value or 0 for value in values)


def _bounds(
    runs: Sequence[Summary], latencies: Sequence[dict[str, float]]
) -> tuple[dict[str, float], dict[str, float]]:
    """The lower bounds of the latencies that are not exact, and the upper bounds of all that every client has."""
    least, most = {}, {}
    for measure in (name for name in MEASURES if runs and all(name in each for each in latencies)):
        values = [each[measure] for each in latencies]
        if measure == "average" and all(run.records for run in runs):
            weights = [run.records or 0 for run in runs]
            most[measure] = sum(value * weight for value, weight in zip(values, weights, strict=True)) / sum(weights)
        else:
            most[measure] = max(values)
            if measure != "maximum":
                least[measure] = min(values)
    return least, most
