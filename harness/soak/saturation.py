"""The additional load of a saturated cycle: bulk writes under retention, and transactions under compaction."""

from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from harness.admin.topics import Topics
from harness.cluster.cluster_view import view
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.wait import wait_for
from harness.faults.network import bandwidth_limited
from harness.load.command import Produce
from harness.load.load_clients import LoadClients
from harness.run_folder.run_folder import RunFolder
from harness.soak.pace import FULL_RATE, Pace

# With Kafka's intervals, nothing would be cleaned up within a cycle.
BROKER_SETTINGS = {
    "log.initial.task.delay.ms": "1000",
    "log.retention.check.interval.ms": "1000",
    "log.cleaner.backoff.ms": "2000",
    "log.segment.delete.delay.ms": "1000",
}
ROLLING = {"segment.ms": 2000, "segment.index.bytes": 65_536}
_RECORD_BYTES, _RETENTION_BYTES, _UNANSWERED_KIB = 100_000, 4 << 20, 2 << 10


@dataclass(frozen=True)
class Saturation:
    """The share of saturated cycles, and the bandwidth of each broker in them; "" sets no limit."""

    share: float = 0
    bandwidth: str = ""

    def includes(self, cycle: int) -> bool:
        """True for the saturated cycles, which are evenly spread."""
        return int(cycle * self.share) > int((cycle - 1) * self.share)


def cleaned_topics(topic: str) -> tuple[str, str]:
    """The names of the topics with retention and with compaction that accompany a cycle's topic."""
    return f"{topic}-retained", f"{topic}-compacted"


def create_cleaned(
    cluster: KafkaCluster, run: RunFolder, topic: str, assignment: Sequence[Sequence[int]], settings: Mapping[str, int]
) -> None:
    """Creates both topics, and tells the checker which records they may remove. Raises KafkaException, WaitTimeout."""
    retained, compacted = cleaned_topics(topic)
    topics = Topics(cluster.bootstrap)
    topics.create(retained, assignment, **settings, segment_bytes=1 << 20, retention_bytes=_RETENTION_BYTES)
    topics.create(compacted, assignment, **settings, cleanup_policy="compact", min_cleanable_dirty_ratio=0.2)
    # Retention also counts unacknowledged records, which a new leader may truncate.
    kept = (_RETENTION_BYTES - 1024 * _UNANSWERED_KIB) // _RECORD_BYTES
    run.event("note", "cleanup", "point", {"topic": retained, "retention_records": kept})
    run.event("note", "cleanup", "point", {"topic": compacted, "overwriting": "one-key"})

    def known() -> bool:
        return all(compacted in {p.topic for p in view([broker]).partitions} for broker in cluster.alive_brokers())

    wait_for(f"all brokers to know {compacted}", known, 60)


@contextmanager
def saturated(
    cluster: KafkaCluster, load: LoadClients, topic: str, rate: float, bandwidth: str, *, transactions: bool
) -> Iterator[Pace]:
    """Starts the producers. The block sets the pace of the bulk load, which is slow after it. Raises RackspanError."""
    retained, compacted = cleaned_topics(topic)
    plain = Produce("", cluster.bootstrap, compacted, Path(), rate, delivery_timeout_ms=120_000, close_seconds=40)
    unique = replace(plain, producer="unique-keys", spread="keyed", linger_ms=100)
    bulk = replace(plain, producer="bulk", topic=retained, rate=FULL_RATE, duration=300, size=_RECORD_BYTES)
    with ExitStack() as stack:
        for node in cluster.plan.brokers if bandwidth else ():
            stack.enter_context(bandwidth_limited(cluster, node.name, bandwidth))
        load.start(replace(plain, producer="one-key", keys="constant", linger_ms=100), cluster)
        load.start(replace(unique, transaction_records=20, abort_every=5) if transactions else unique, cluster)
        client = load.start(replace(bulk, unanswered_kib=_UNANSWERED_KIB), cluster)
        pace = Pace(client)
        with ThreadPoolExecutor(max_workers=1) as pool:
            steering = pool.submit(pace.steer)
            try:
                yield pace
            finally:
                pace.end()
            steering.result()
