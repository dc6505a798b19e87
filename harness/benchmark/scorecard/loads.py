"""The loads of the scorecard. The analysis finds the rows of its table by their names."""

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
    # The aim of the search for the best settings. Without one, only the defaults are measured.
    tuned_for: Literal["latency", "throughput", "commits", "output"] | None = None
    # A Kafka Streams application copies the records to this topic, in which the producer's process reads them.
    copied_to: Topic | None = None
    # So many exactly-once jobs of that client write to the topic.
    jobs: int = 0
    client: Literal["java", "librdkafka"] = "java"
    # The length of a block, as a multiple of the plan's.
    length: float = 1
    # The longest wait for steady brokers, as a multiple of the plan's warm-up.
    patience: float = 0
    # The values are JSON events instead of random bytes.
    compressible: bool = False
    # The rate counts from the first send to the last response, because responses come in large lumps.
    lumpy: bool = False

    def at_rate(self, rate: float) -> Load:
        return replace(self, produce=self.produce and replace(self.produce, rate=rate))

    def at_distance(self, rtt_ms: int) -> Load:
        return replace(self, rtt_ms=rtt_ms, stock_rtt_ms=rtt_ms)


# The JIT compiler counts calls, and a single producer makes few requests on a slow link.
WARM_UP = Load(
    "warm-up", produce=replace(_PRODUCER, rate=800, connections=10, spread="round-robin", linger_ms=0), patience=4
)
ORDINARY = Load("ordinary", tuned_for="latency", length=1.5, patience=1.5)
PEAK = Load("peak", produce=replace(_PRODUCER, rate=1e6, unanswered_kib=8192), tuned_for="throughput", patience=1)
# The scorecard halves this rate until half a core is idle.
BUSY = Load(
    "busy",
    Topic("busy", 200, ((1, 2),)),
    replace(_PRODUCER, rate=5003, size=200, connections=5, spread="round-robin", linger_ms=0),
    tuned_for="latency",
    patience=0.3,
)
CURVE = Load("curve")
LIMIT = Load("limit", stock_rtt_ms=0, patience=0.3)
CONSUMER = Load("consumer", produce=replace(_PRODUCER, consume=True), stock_rtt_ms=0)
NO_DELAY = Load("no-delay", rtt_ms=0, stock_rtt_ms=0, length=1.5, patience=2)
PEAK_NO_DELAY = replace(PEAK, name="peak-no-delay").at_distance(0)
NEAR = replace(ORDINARY, name="near").at_distance(2)
EVENTS = Load(
    "events",
    Topic("events", 6, ROTATED[:1]),
    replace(_PRODUCER, rate=400, properties={"compression.type": "lz4"}),
    tuned_for="latency",
    length=1.5,
    patience=1,
    compressible=True,
).at_distance(40)
IDLE = Load("idle", Topic("idle", 2000), produce=None)

# On two sites with two brokers each. The first site has all leaders.
_TWO_SITES = Topic("crossing", 6, ((1, 2, 3, 4), (2, 1, 4, 3)))
CROSSING = Load("crossing", _TWO_SITES, replace(_PRODUCER, rate=2000), tuned_for="latency", patience=0.2)
CROSSING_LIGHT = Load("crossing-light", _TWO_SITES, replace(_PRODUCER, rate=50))
NARROW = Load(
    "narrow", _TWO_SITES, replace(_PRODUCER, rate=1e6, unanswered_kib=2048), tuned_for="throughput", lumpy=True
)

TRANSACTION = Load("transaction", Topic("target", 3), None, 100, 100, "commits", jobs=1, length=1.5)
MANY_JOBS = replace(TRANSACTION, name="many-jobs", jobs=24, length=2.5)
JOBS_WARM_UP = replace(MANY_JOBS, name="warm-up", patience=WARM_UP.patience).at_distance(0)
RDKAFKA = replace(TRANSACTION, name="librdkafka", client="librdkafka", length=0.75).at_distance(RTT_MS)
STREAMS = Load(
    "streams",
    Topic("input", 3),
    replace(_PRODUCER, rate=200, size=200),
    tuned_for="output",
    copied_to=Topic("output", 3),
    patience=0.5,
)
# By rising distance.
EXACTLY_ONCE = (
    *(
        replace(load, name=f"{load.name}-no-delay", length=0.5).at_distance(0)
        for load in (TRANSACTION, MANY_JOBS, RDKAFKA, STREAMS)
    ),
    RDKAFKA,
    STREAMS,
    TRANSACTION,
    MANY_JOBS,
)

# A keyed record goes to the next partition, so that each flush covers many logs.
_KEYED = Load("flush-keyed", produce=replace(_PRODUCER, spread="round-robin"), length=1.5, patience=0.3)
_NEAR_PEAK = replace(PEAK, name="flush-peak", patience=0.5).at_distance(2)
_LARGE_BATCHES = replace(_PRODUCER, rate=1e6, unanswered_kib=32 << 10, properties={"batch.size": "262144"})
# By rising distance, except that the large topic comes last. Its idle partitions would burden the other loads.
FLUSH = (
    replace(_KEYED, name="flush-keyed-near").at_distance(2),
    _NEAR_PEAK,
    replace(_NEAR_PEAK, name="flush-bulk", produce=_LARGE_BATCHES, patience=0.3),
    replace(_NEAR_PEAK, name="flush-one", topic=Topic("one", 1), patience=0),
    replace(TRANSACTION, name="flush-transaction", length=1, patience=0.5).at_distance(2),
    _KEYED,
    replace(_NEAR_PEAK, name="flush-many", topic=Topic("many", 200), patience=0.3),
)

# Kafka would place these at random. Here a job's two coordinators are always different brokers.
INTERNAL_TOPICS = (Topic("__transaction_state", 6), Topic("__consumer_offsets", 6, (*ROTATED[1:], ROTATED[0])))
