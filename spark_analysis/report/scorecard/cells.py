"""The rows of the scorecard, with their goals."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum


class Result(Enum):
    """How a round's figures of Rackspan and stock Kafka become a result. The value is its unit."""

    RATIO = "of stock"
    ADDED_ROUND_TRIPS = "RTT more"
    ROUND_TRIPS = "RTT"
    SECONDS = "s"

    def of(self, ours: float, stock: float, rtt_ms: float) -> float:
        match self:
            case Result.RATIO:
                return ours / stock
            case Result.ADDED_ROUND_TRIPS:
                return (ours - stock) / rtt_ms
            case Result.ROUND_TRIPS:
                return ours / rtt_ms
            case Result.SECONDS:
                return ours


@dataclass(frozen=True)
class Cell:
    title: str
    load: str
    figure: str
    unit: str
    goal: float | None = None
    result: Result = Result.RATIO
    more_is_better: bool = False


_ADDED = Result.ADDED_ROUND_TRIPS
CELLS = (
    Cell("Ordinary load: p50", "ordinary", "latency_p50_ms", "ms"),
    Cell("Ordinary load: p99", "ordinary", "latency_p99_ms", "ms"),
    Cell("Ordinary load: CPU per record", "ordinary", "cpu_us", "µs"),
    Cell("Stock without delay: CPU per record", "limit", "cpu_us", "µs", 1.05),
    Cell("Stock without delay: p50", "limit", "latency_p50_ms", "ms", 1.05, _ADDED),
    Cell("Stock without delay: p99", "limit", "latency_p99_ms", "ms", 1.3, _ADDED),
    Cell("Stock without delay: p50 until consumed", "consumer", "received_p50_ms", "ms", 1.1, _ADDED),
    Cell("200 busy partitions: p50", "busy", "latency_p50_ms", "ms", 1.5, Result.ROUND_TRIPS),
    Cell("200 busy partitions: CPU per record", "busy", "cpu_us", "µs"),
    Cell("Peak: throughput", "peak", "acked_per_s", "records/s", 3, more_is_better=True),
    Cell("Peak: CPU per record", "peak", "cpu_us", "µs", 1),
    Cell("Both without delay: CPU per record", "no-delay", "cpu_us", "µs", 1),
    Cell("2,000 idle partitions: CPU", "idle", "cpu_ms_per_s", "ms/s", 1),
    Cell("Exactly-once cycle at 100 ms", "transaction", "cycle_s", "s", 0.6),
    Cell("A follower hangs: stall of a transaction", "failover", "transaction_s", "s", 0.5, Result.SECONDS),
    Cell("A rack is killed at half of peak load: stall", "failover", "rack_s", "s", 2, Result.SECONDS),
    Cell("That rack also has the active controller", "failover", "controller_rack_s", "s", 3, Result.SECONDS),
)
