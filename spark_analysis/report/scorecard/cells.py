"""The rows of the scorecard, with their goals."""

from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum

from spark_analysis.report.scorecard import flush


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

    @property
    def needs_stock(self) -> bool:
        return self in (Result.RATIO, Result.ADDED_ROUND_TRIPS)


@dataclass(frozen=True)
class Cell:
    title: str
    load: str
    figure: str
    unit: str
    goal: float | None = None
    result: Result = Result.RATIO
    more_is_better: bool = False
    # The samples that stand for Rackspan.
    role: str = "rackspan"
    # Tuned Rackspan stands for it if that is better, because the figure mostly depends on the producer's batches.
    tunes_both: bool = False


_ADDED, _RTT = Result.ADDED_ROUND_TRIPS, Result.ROUND_TRIPS
_STREAMS = "Kafka Streams {}: p50 until the output is committed"
# By the section of the scorecard that measures them.
SECTIONS = {
    "ordinary": (
        Cell("Ordinary load: p50", "ordinary", "latency_p50_ms", "ms"),
        Cell("Ordinary load: p99", "ordinary", "latency_p99_ms", "ms"),
        Cell("Ordinary load: CPU per record", "ordinary", "cpu_us", "µs"),
        Cell("Stock without delay: CPU per record", "limit", "cpu_us", "µs", 1.05),
        Cell("Stock without delay: p50", "limit", "latency_p50_ms", "ms", 1.05, _ADDED),
        Cell("Stock without delay: p99", "limit", "latency_p99_ms", "ms", 1.3, _ADDED),
        Cell("Stock without delay: p50 until consumed", "consumer", "received_p50_ms", "ms", 1.1, _ADDED),
        Cell("200 busy partitions: p50", "busy", "latency_p50_ms", "ms", 1.3, _RTT),
        Cell("200 busy partitions: CPU per record", "busy", "cpu_us", "µs"),
        Cell("Peak: throughput", "peak", "acked_per_s", "records/s", 3, more_is_better=True, tunes_both=True),
        Cell("Peak: CPU per record", "peak", "cpu_us", "µs", 1, tunes_both=True),
        Cell("2,000 idle partitions: CPU", "idle", "cpu_ms_per_s", "ms/s", 1),
    ),
    "no-delay": (
        Cell("Both without delay: CPU per record", "no-delay", "cpu_us", "µs", 1.03),
        Cell("Both without delay, Rackspan at level 2: CPU per record", "no-delay", "cpu_us", "µs", role="level-2"),
    ),
    "transactions": (
        Cell("Exactly-once cycle at 100 ms", "transaction", "cycle_s", "s"),
        Cell("Exactly-once cycle at 100 ms, in round trips", "transaction", "cycle_ms", "ms", 10, _RTT),
        Cell("Cycle of 24 jobs at 100 ms", "many-jobs", "cycle_s", "s", 0.7),
        Cell(_STREAMS.format("at 20 ms"), "streams", "received_p50_ms", "ms", 0.7),
        Cell("Cycle of librdkafka at 20 ms", "librdkafka", "cycle_ms", "ms", 1),
        Cell("Exactly-once cycle without delay", "transaction-no-delay", "cycle_ms", "ms", 1),
        Cell("Cycle of 24 jobs without delay", "many-jobs-no-delay", "cycle_ms", "ms", 1),
        Cell(_STREAMS.format("without delay"), "streams-no-delay", "received_p50_ms", "ms", 1),
        Cell("Cycle of librdkafka without delay", "librdkafka-no-delay", "cycle_ms", "ms", 1),
    ),
    "failover": (
        Cell("A follower hangs: stall of a transaction", "failover", "transaction_s", "s", 0.5, Result.SECONDS),
        Cell("A rack is killed at half of peak load: stall", "failover", "rack_s", "s", 2, Result.SECONDS),
        Cell("That rack also has the active controller", "failover", "controller_rack_s", "s", 3, Result.SECONDS),
    ),
}
CELLS = tuple(cell for cells in SECTIONS.values() for cell in cells)
# Release 4.3.1-3 had no sections, and measured these loads at level 3.
_FIRST_LOADS = ("ordinary", "limit", "consumer", "busy", "peak", "no-delay", "idle", "transaction", "failover")
_HEADLINE_LOADS = ("ordinary", "peak", "no-delay", "transaction", "failover")
# By section, the loads without a row here, and the roles that must have measured them.
_BOTH, _TUNED = ("rackspan", "stock"), ("rackspan-tuned", "tuned")
_PRICE = {"peak-no-delay": _TUNED, "near": (*_BOTH, *_TUNED), "events": (*_BOTH, *_TUNED)}
_RELAY = {"crossing": ("relay", *_BOTH), "crossing-light": ("relay", "rackspan"), "narrow": ("relay", *_BOTH, "tuned")}
OTHER_LOADS: dict[str, dict[str, tuple[str, ...]]] = {
    "price": _PRICE,
    "relay": _RELAY,
    "flush": dict.fromkeys(flush.LOADS, ("rackspan", *_TUNED)),
    "headline": _PRICE | _RELAY | {"ordinary": _TUNED, "peak": _TUNED, "transaction": _TUNED, "pauses": _BOTH},
}


def planned(sections: Sequence[str] | None) -> list[Cell]:
    """The rows that a run of these sections must have; None stands for a run of release 4.3.1-3."""
    if sections is None:
        return [cell for cell in CELLS if cell.load in _FIRST_LOADS and cell.role == "rackspan"]
    if "headline" in sections:
        return [cell for cell in CELLS if cell.load in _HEADLINE_LOADS and cell.role == "rackspan"]
    return [cell for name in sections for cell in SECTIONS.get(name, ())]
