"""Replication over SASL_SSL in reused buffers and packed messages leaves equal replicas."""

from functools import partial
from typing import Any

from harness.admin.reassignment import lead, reassign
from harness.cluster.security import trust_file
from harness.cluster.server_properties import to_text
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.replica_logs import Row, rows_of
from harness.recording.segment_files import settled_segments
from system_tests.lib import expect, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.streams import STREAMS, wait_same_bytes

KEYS = 20
TRANSACTION_RECORDS = 10
ABORT_EVERY = 3
RECORDS = 300
LOGIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="b" password="b" user_b="b";'
COMPACTED = {"cleanup_policy": "compact", "min_cleanable_dirty_ratio": 0.0, "segment_ms": 1000}


class EncryptedReplication(RackTest):
    """Three racks, 20 ms apart, whose brokers re-authenticate every few seconds."""

    @needs_networks
    def test_transactions_compression_and_compaction_leave_equal_replicas(self) -> None:
        """Large batches arrive in reused buffers, and small ones in packed responses. A follower then leads."""
        cleaning = PATIENT | {"log.cleaner.backoff.ms": 500, "log.cleaner.dedupe.buffer.size": 1 << 21}
        spec = self.spec("a:1,b:1,c:1", backend="netns", links={"default": "20ms"}, settings=cleaning, users=["user"])
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            encrypt_replication(kafka)
            self.topics(kafka).create("large", [[1, 2, 3]], **TWO_RACKS)
            self.topics(kafka).create("small", [[2, 3, 1]], **TWO_RACKS)
            self.topics(kafka).create("table", [[1, 2]], **TWO_RACKS, **COMPACTED)
            load: dict[str, Any] = {"rate": 10, "duration": RECORDS / 10, "close_seconds": SECONDS}
            atomic: dict[str, Any] = {"transaction_records": TRANSACTION_RECORDS, "abort_every": ABORT_EVERY}
            large: dict[str, Any] = load | atomic | {"size": 30_000, "compressibility": 0.5, "ready_seconds": SECONDS}
            keyed: dict[str, Any] = {"keys": "round-robin", "key_count": KEYS}
            producers = [
                self.producer(kafka, "large", "large", properties={"compression.type": "gzip"}, **large),
                self.producer(kafka, "small", "small", properties={"compression.type": "lz4"}, **load),
                self.producer(kafka, "table", "table", properties={"compression.type": "gzip"}, **large, **keyed),
            ]
            wait_for("streams", lambda: kafka.metric(STREAMS) >= 4, SECONDS)
            wait_for("compaction", partial(has_gaps, kafka), SECONDS, every=1)
            reassign(kafka.kafka, "table", {0: [1, 2, 3]}, SECONDS)
            sent = [producer.finish(3 * SECONDS) for producer in producers]

            assert all(kafka.logged(node, "reused direct buffers") for node in ("b1", "c1"))
            for records in sent:
                expect.all_acknowledged(records, RECORDS)
            wait_same_bytes(kafka, "large-0")
            wait_same_bytes(kafka, "small-0")
            wait_for("equal replicas of table", partial(compare_compacted, kafka), SECONDS, at_once=AssertionError)

            # Only the markers that a follower has read from its buffers tell it which transactions were aborted.
            committed = [row["seq"] for row in self.read(kafka, "large", committed=True)]
            assert 0 < len(committed) < len(self.read(kafka, "large"))
            reassign(kafka.kafka, "large", {0: [3, 1, 2]}, SECONDS)
            lead(kafka.kafka, "large", [0], SECONDS)
            assert [row["seq"] for row in self.read(kafka, "large", committed=True)] == committed


def encrypt_replication(kafka: KafkaRacks) -> None:
    """Restarts the brokers with the secure listener between them."""
    settings = {
        "inter.broker.listener.name": "SECURE",
        "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "super.users": "User:ANONYMOUS;User:b",
        "listener.name.secure.plain.sasl.jaas.config": LOGIN,
        "listener.name.secure.plain.connections.max.reauth.ms": "8000",
        "listener.name.secure.ssl.truststore.type": "PEM",
        "listener.name.secure.ssl.truststore.location": str(trust_file(kafka.kafka.folder)),
    }
    names = ["a1", "b1", "c1"]
    kafka.kafka.stop(names)
    for node in map(kafka.node, names):
        node.host.write(node.properties_file, node.host.read(node.properties_file) + to_text(settings))
    kafka.kafka.start(names)


def table(kafka: KafkaRacks, broker: int) -> dict[int, Row]:
    """The records and markers of a replica by offset, without the batch checksums, which cleaning changes."""
    logs = settled_segments(kafka.broker(broker), "table-0")
    return {row["offset"]: row | {"batch_crc": 0} for data in logs for row in rows_of(data)}


def has_gaps(kafka: KafkaRacks) -> bool:
    """True once the leader has compacted some records away."""
    offsets = table(kafka, 1).keys()
    return bool(offsets) and len(offsets) + KEYS < max(offsets)


def compare_compacted(kafka: KafkaRacks) -> bool | Pending:
    """Each replica compacts at its own pace. They must agree on the offsets that they share, and on the last ones."""
    leader, *followers = (table(kafka, broker) for broker in (1, 2, 3))
    for follower in followers:
        different = [offset for offset in leader.keys() & follower.keys() if leader[offset] != follower[offset]]
        assert not different, f"the replicas differ at {sorted(different)}"
    tails = [sorted(copy)[-TRANSACTION_RECORDS:] for copy in (leader, *followers)]
    return tails[0] == tails[1] == tails[2] or Pending(f"last offsets {tails}")
