"""The figures of one run of another benchmark tool."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from spark_analysis.errors import ENVIRONMENT, AnalysisError

PERF_TEST, OPENMESSAGING = "kafka-producer-perf-test.sh", "OpenMessaging Benchmark"
CONSUMER_PERF_TEST = "kafka-consumer-perf-test.sh"
E2E_LATENCY = "kafka-e2e-latency.sh"
RDKAFKA_PRODUCER, RDKAFKA_CONSUMER = "rdkafka_performance (producer)", "rdkafka_performance (consumer)"
CONSUMERS = (CONSUMER_PERF_TEST, RDKAFKA_CONSUMER)
RECORD_SIZE = "record size, bytes"
MEASURES = ("average", "p50", "p95", "p99", "p99.9", "maximum")
MOST_RESULTS = 20_000
_WHOLE_MILLISECONDS = {PERF_TEST: MEASURES[1:], E2E_LATENCY: MEASURES[1:]}


@dataclass(frozen=True)
class Period:
    """The start and end of a run, in seconds. Only periods of the same clock can be compared."""

    clock: str
    start: float
    end: float


@dataclass
class Summary:
    """Latencies are in milliseconds, by the names in MEASURES; a latency that the tool did not measure is left out."""

    name: str
    tool: str
    # None if the tool does not measure it.
    records_per_s: float | None
    latency_ms: dict[str, float]
    records: int | None = None
    mib_per_s: float | None = None
    end_to_end_ms: dict[str, float] = field(default_factory=dict)
    # The average latency of each reporting interval.
    intervals_ms: list[float] = field(default_factory=list)
    details: dict[str, str] = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)
    # A consumer's rate without the time in which it joined its group.
    fetch_records_per_s: float | None = None
    # The client's settings, if the file has its command line or its log.
    settings: dict[str, str] = field(default_factory=dict)
    client_id: str | None = None
    # The records that its command line asks for, and those that its figures leave out as a warm-up.
    requested_records: int | None = None
    warm_up_records: int = 0
    # The duration, including any warm-up.
    seconds: float | None = None
    period: Period | None = field(default=None, compare=False)
    # The file, and the line of the result in it.
    file: str = field(default="", compare=False)
    line: int | None = field(default=None, compare=False)
    # Of clients that ran in parallel: the lower bounds of the percentiles. The figures above are the upper bounds.
    least_latency_ms: dict[str, float] = field(default_factory=dict)
    least_end_to_end_ms: dict[str, float] = field(default_factory=dict)

    @property
    def is_consumer(self) -> bool:
        """True if the run only read records."""
        return self.tool in CONSUMERS

    @property
    def has_figures(self) -> bool:
        """False if no record was acknowledged or read."""
        return bool(self.records or self.latency_ms or self.end_to_end_ms)

    def bounds(self, measure: str, end_to_end: bool = False) -> tuple[float, float] | None:
        """The lowest and the highest possible value of a latency. They are equal for a single client."""
        most = (self.end_to_end_ms if end_to_end else self.latency_ms).get(measure)
        least = self.least_end_to_end_ms if end_to_end else self.least_latency_ms
        return None if most is None else (least.get(measure, most), most)

    def true_bounds(self, measure: str, end_to_end: bool = False) -> tuple[float, float] | None:
        """The bounds, widened by the tool's resolution.

        kafka-e2e-latency.sh rounds down. kafka-producer-perf-test.sh subtracts two readings of a clock of whole
        milliseconds, so it can be wrong by almost 1 ms in either direction.
        """
        found = self.bounds(measure, end_to_end)
        if not found or measure not in _WHOLE_MILLISECONDS.get(self.tool, ()):
            return found
        return max(0, found[0] - (self.tool == PERF_TEST)), found[1] + 1


def printable(text: str, limit: int = 200) -> str:
    """Text from a user's file as one short line without control characters."""
    shown = "".join(c if c.isprintable() else " " for c in text[:limit]).strip()
    return f"{shown}…" if len(text) > limit else shown


def unreadable(name: str, observed: str, do: str) -> AnalysisError:
    """The error for a file that is not a usable summary."""
    return AnalysisError(f"cannot read {name} as a benchmark summary", observed=observed, do=do, code=ENVIRONMENT)


def require_few(name: str, results: int) -> None:
    """Raises AnalysisError if there are more results than a report can show."""
    if results > MOST_RESULTS:
        observed = f"the report would have more than {MOST_RESULTS:,} results, which is the limit"
        raise unreadable(name, observed, "write several reports, each on a part of the results")


def number(value: float) -> str:
    """A figure with a thousands separator and at most three decimals, fewer if it is large."""
    digits = 0 if value >= 100 else 1 if value >= 10 else 2 if value >= 1 else 3
    text = f"{value:,.{digits}f}"
    return text.rstrip("0").rstrip(".") if digits else text


def between(low: float, high: float) -> str:
    """A range, or one figure if its ends look alike."""
    return " to ".join(dict.fromkeys((number(low), number(high))))


def listed(items: Sequence[str], limit: int = 8) -> str:
    """An enumeration such as "a, b and c", which counts the items beyond the limit."""
    shown = [*items[:limit], f"{len(items) - limit:,} more"] if len(items) > limit + 1 else list(items)
    separator = "; " if any(", " in item for item in shown) else ", "
    return " and ".join(filter(None, (separator.join(shown[:-1]), *shown[-1:])))
