"""All racks lose power at once, on real file systems, while brokers flush every append. This test needs root."""

from __future__ import annotations

from collections import Counter
from pathlib import Path

from harness.cluster.disk_image import obstacle
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import Acks
from harness.faults.file_system import mount_disks
from harness.faults.power import power_cut
from harness.recording.log_errors import Allowed
from harness.recording.segments import stored
from system_tests.lib import acks, expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.mounted_disks import needs_disks
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.transactions import Transactions
from system_tests.lib.verify import verify, wait_in_sync
from system_tests.lib.writers import Writers

_FLUSH = ("--alter", "--entity-type", "brokers", "--entity-default", "--add-config", "log.flush.interval.messages=1")
_ASSIGNMENT = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]
_ROLLING = {"segment_bytes": 1 << 20, "segment_ms": 2000, **TWO_RACKS}
# Frequent checkpoints make the brokers trust the rolled segments after the cut.
_CHECKPOINTS = {"log.flush.offset.checkpoint.interval.ms": 1000, "log.initial.task.delay.ms": 9000}
_BULK = {"rate": 200, "size": 10_000, "unanswered_kib": 1000, "delivery_timeout_ms": 900_000, "close_seconds": 60}
_ALLOWED = (
    *outages.ALLOWED,
    Allowed("Could not find offset index file", "the broker has a segment with an unflushed time index recovered"),
)


class Flush(RackTest):
    """Three racks, each with a broker and a controller. Rack b uses XFS where that is installed, the others ext4."""

    @needs_disks("ext4")
    def test_a_power_cut_in_all_racks_loses_nothing(self) -> None:
        """Records, transactions, group offsets and a new topic survive a cut just after a segment was rolled."""
        spec = self.spec("a:1,b:1,c:1", controllers=3, profile="kafka-defaults", settings=_CHECKPOINTS)
        with self.racks(spec, _ALLOWED, shared=False) as kafka:
            kafka.tool("kafka-configs.sh", *_FLUSH)
            kafka.kafka.stop("all")
            mount_disks(kafka.kafka, ["rack:a", "rack:c"], "ext4")
            mount_disks(kafka.kafka, "rack:b", "ext4" if obstacle("xfs") else "xfs")
            kafka.kafka.start("all")
            topics, writers = self.topics(kafka), Writers(self, kafka)
            topics.create("transactions", _ASSIGNMENT, **_ROLLING)
            with Transactions(kafka.bootstrap, "transactions", len(_ASSIGNMENT)) as transactions:
                writers.add("quorum", _ASSIGNMENT, acks.QUORUM, **_ROLLING)
                transactions.wait_commits(6)
                writers.wait_writable()
                topics.create("new", _ASSIGNMENT, **_ROLLING | {"min_insync_replicas": 3})
                keep_metadata = {"metadata.recovery.strategy": "none"}
                bulk = self.producer(kafka, "new", "new", "", "", properties=keep_metadata, **_BULK)
                wait_for("acknowledgements", lambda: len(bulk.records().ok) >= 400, SECONDS, every=0.5)
                wait_for_roll(Path(kafka.node("a1").data_dir, "new-0"))
                with power_cut(kafka.kafka, "all", events=self.run):
                    transactions.stop()
                    expect_copies(kafka, "quorum", writers.records("quorum"), 2)
                    expect_copies(kafka, "new", bulk.records(), 3)  # So each file system has kept them all.
            wait_in_sync(kafka)
            sent = bulk.end()
            writers.finish()
            expect.once_each([sent], self.read(kafka, "new"))
            transactions.expect_outcomes()
            wait_in_sync(kafka)
            verify(kafka, 0)


def wait_for_roll(folder: Path) -> None:
    """Returns as soon as a log has a new segment."""
    before = set(folder.glob("*.log"))
    wait_for("a new segment", lambda: set(folder.glob("*.log")) - before, SECONDS, every=0.005)


def expect_copies(kafka: KafkaRacks, topic: str, sent: Acks, least: int) -> None:
    """Reads the disks of the stopped brokers, because one surviving copy would hide a replica that did not flush."""
    brokers = kafka.kafka.select("brokers")
    copies = Counter(r.seq for node in brokers for p in range(len(_ASSIGNMENT)) for r in stored(node, topic, p))
    few = [row["seq"] for row in sent.ok if copies[row["seq"]] < least]
    assert not few, f"{len(few)} acknowledged records of {topic} are on fewer than {least} disks: {few[:5]}"
