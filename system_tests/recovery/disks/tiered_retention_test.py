"""A leader that has just started keeps the records of a tiered topic that are within retention.bytes."""

import tempfile
from pathlib import Path

from confluent_kafka import Producer

from harness.common.wait import Pending, pause, wait_for
from system_tests.lib.base import RackTest
from system_tests.lib.tiered import tiered_settings

MIB = 1 << 20
RECORDS, RECORD_BYTES = 60, 100_000
SECONDS = 120.0
ONE_BROKER = {
    "min.insync.racks": 1,
    "rlmm.config.remote.log.metadata.topic.replication.factor": 1,
    "rlmm.config.remote.log.metadata.topic.min.isr": 1,
}


class TieredRetention(RackTest):
    """About 6 MiB are in both tiers, and the retention is 8 MiB."""

    def test_uploaded_segments_count_once_after_a_restart(self) -> None:
        """Without uploads, no other task tells the new leader which segments are remote, so there is no race."""
        with tempfile.TemporaryDirectory(prefix="rackspan-tiered-") as store:
            spec = self.spec("a:1", settings=tiered_settings(store) | ONE_BROKER)
            with self.racks(spec, shared=False) as kafka:
                tiered = {"remote_storage_enable": "true", "segment_bytes": MIB, "retention_bytes": 8 * MIB}
                self.topics(kafka).create("events", [[1]], **tiered)
                producer = Producer({"bootstrap.servers": kafka.bootstrap, "batch.size": RECORD_BYTES})
                for _ in range(RECORDS):
                    producer.produce("events", bytes(RECORD_BYTES))
                assert producer.flush(SECONDS) == 0

                def uploaded() -> bool | Pending:
                    count = len(list(Path(store).rglob("*.log")))
                    return count >= 5 or Pending(f"{count} segments")

                wait_for("the closed segments to be uploaded", uploaded, SECONDS)
                topic = ("--entity-type", "topics", "--entity-name", "events")
                kafka.tool("kafka-configs.sh", "--alter", *topic, "--add-config", "remote.log.copy.disable=true")
                kafka.kafka.stop("a1")
                kafka.kafka.start("a1")

                def loaded() -> bool | Pending:
                    lines = kafka.logged("a1", "Initialized for all the 1 assigned user-partitions")
                    return len(lines) >= 2 or Pending(str(lines))

                wait_for("the remote metadata to be loaded again", loaded, SECONDS)
                pause(5)  # several rounds of expiration
                start = kafka.tool("kafka-get-offsets.sh", "--topic", "events", "--time", "earliest")
                assert start.strip() == "events:0:0", start
