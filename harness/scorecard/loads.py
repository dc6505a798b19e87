"""The loads of the scorecard. The analysis finds the rows of its table by their names."""

from __future__ import annotations

from dataclasses import dataclass, replace
from itertools import cycle, islice
from pathlib import Path
from typing import Literal

from harness.load.command import Produce

RTT_MS = 20
ROTATED = ((1, 2, 3), (2, 3, 1), (3, 1, 2))
# The Java producer's default linger.ms and partitioner, as in kafka-producer-perf-test.sh.
_PRODUCER = Produce("", "", "", Path(), rate=1000, size=1000, spread="sticky", linger_ms=5)


@dataclass(frozen=True)
class Topic:
    name: str
    partitions: int
    replicas: tuple[tuple[int, ...], ...] = ROTATED

    @property
    def assignment(self) -> list[tuple[int, ...]]:
        return list(islice(cycle(self.replicas), self.partitions))


@dataclass(frozen=True)
class Load:
    name: str
    topic: Topic = Topic("ordinary", 24)
    produce: Produce | None = _PRODUCER
    rtt_ms: int = RTT_MS
    stock_rtt_ms: int = RTT_MS
    # What stock Kafka's number of fetchers is chosen for. Without delay or load, one is the cheapest.
    tuned_for: Literal["latency", "throughput", "commits"] | None = None
    # An exactly-once job copies the records to this topic.
    copied_to: Topic | None = None

    def at_rate(self, rate: float) -> Load:
        return replace(self, produce=self.produce and replace(self.produce, rate=rate))


ORDINARY = Load("ordinary", tuned_for="latency")
PEAK = Load("peak", produce=replace(_PRODUCER, rate=1e6, unanswered_kib=8192), tuned_for="throughput")
BUSY = Load(
    "busy",
    Topic("busy", 200, ((1, 2),)),
    replace(_PRODUCER, rate=5003, size=200, connections=5, spread="round-robin", linger_ms=0),
    tuned_for="latency",
)
CURVE = Load("curve")
LIMIT = Load("limit", stock_rtt_ms=0)
CONSUMER = Load("consumer", produce=replace(_PRODUCER, consume=True), stock_rtt_ms=0)
NO_DELAY = Load("no-delay", rtt_ms=0, stock_rtt_ms=0)
TRANSACTION = Load(
    "transaction",
    produce=replace(_PRODUCER, rate=50),
    topic=Topic("source", 3),
    rtt_ms=100,
    stock_rtt_ms=100,
    tuned_for="commits",
    copied_to=Topic("target", 3),
)
IDLE = Load("idle", Topic("idle", 2000), produce=None)

# Kafka would place these at random. Here a job's two coordinators are always different brokers.
INTERNAL_TOPICS = (Topic("__transaction_state", 6), Topic("__consumer_offsets", 6, (*ROTATED[1:], ROTATED[0])))
