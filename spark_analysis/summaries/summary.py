"""The figures of one run of another benchmark tool."""

from __future__ import annotations

from dataclasses import dataclass, field

from spark_analysis.errors import ENVIRONMENT, AnalysisError

PERF_TEST, OPENMESSAGING = "kafka-producer-perf-test.sh", "OpenMessaging Benchmark"
CONSUMER_PERF_TEST = "kafka-consumer-perf-test.sh"
MEASURES = ("average", "p50", "p95", "p99", "p99.9", "maximum")


@dataclass
class Summary:
    """Latencies are in milliseconds, by the names in MEASURES; a latency that the tool did not measure is left out."""

    name: str
    tool: str
    records_per_s: float
    latency_ms: dict[str, float]
    records: int | None = None
    mib_per_s: float | None = None
    end_to_end_ms: dict[str, float] = field(default_factory=dict)
    # The average latency of each reporting interval.
    intervals_ms: list[float] = field(default_factory=list)
    details: dict[str, str] = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)
    # The name that it shares with its repeats; empty without any.
    pattern: str = ""
    # A consumer's rate without the time in which it joined its group.
    fetch_records_per_s: float | None = None

    @property
    def is_consumer(self) -> bool:
        """True if the run read records and measured only their rate."""
        return self.tool == CONSUMER_PERF_TEST


def printable(text: str, limit: int = 200) -> str:
    """Text from a user's file as one short line without control characters."""
    shown = "".join(c if c.isprintable() else " " for c in text[:limit]).strip()
    return f"{shown}…" if len(text) > limit else shown


def unreadable(name: str, observed: str, do: str) -> AnalysisError:
    """The error for a file that is not a usable summary."""
    return AnalysisError(f"cannot read {name} as a benchmark summary", observed=observed, do=do, code=ENVIRONMENT)


def number(value: float) -> str:
    """A figure with a thousands separator and at most three decimals, fewer if it is large."""
    digits = 0 if value >= 100 else 1 if value >= 10 else 2 if value >= 1 else 3
    text = f"{value:,.{digits}f}"
    return text.rstrip("0").rstrip(".") if digits else text
