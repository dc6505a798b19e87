"""The sentences with which a report on summaries begins."""

from spark_analysis.summaries.summary import E2E_LATENCY, RDKAFKA_PRODUCER, Summary, number


def sentence(run: Summary, baseline: Summary | None = None) -> str:
    """The main figure of a set-up, compared with that of its baseline if it has one."""
    runs = [run, baseline] if baseline else [run]
    rates = [number(each.records_per_s or 0) for each in runs]
    if run.is_consumer or run.tool == RDKAFKA_PRODUCER:
        subject = "consumer read" if run.is_consumer else "producer delivered"
        compared = f", compared with {rates[1]} in {baseline.name}" if baseline else ""
        return f"The {subject} {rates[0]} records/s in {run.name}{compared}{_while_fetching(runs)}.{_averages(runs)}"
    end_to_end = run.tool == E2E_LATENCY
    p99 = ", compared with ".join(f"{_latency(each, 'p99', end_to_end)} in {each.name}" for each in runs)
    if end_to_end:
        return f"End-to-end p99 latency is {p99}.{_averages(runs)}"
    return f"p99 latency is {p99}, at {' and '.join(rates)} records/s."


def _latency(run: Summary, measure: str, end_to_end: bool) -> str:
    if not (bounds := run.bounds(measure, end_to_end)):
        return "unknown"
    low, high = map(number, bounds)
    return "below 1 ms" if not bounds[1] else f"{high} ms" if low == high else f"between {low} and {high} ms"


def _averages(runs: list[Summary]) -> str:
    end_to_end = runs[0].tool != RDKAFKA_PRODUCER
    if not all(run.bounds("average", end_to_end) for run in runs):
        return ""
    values = ", compared with ".join(_latency(run, "average", end_to_end) for run in runs)
    return f" The average {'end-to-end ' if runs[0].is_consumer else ''}latency is {values}."


def _while_fetching(runs: list[Summary]) -> str:
    rates = [number(run.fetch_records_per_s) for run in runs if run.fetch_records_per_s]
    return f" ({' and '.join(rates)} without the time to join the group)" if len(rates) == len(runs) else ""
