"""All racks lose power at once, on real file systems, with the default flushing. These tests need root."""

from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

from harness.cluster.node import KafkaNode
from harness.common.wait import pause, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import Acks
from harness.faults.file_system import at_speed
from harness.faults.power import lose_unflushed, power_cut
from harness.recording.log_errors import Allowed
from harness.recording.segment_files import log_folder
from harness.recording.segments import stored
from harness.spec.disks import Speed
from system_tests.lib import acks, expect, outages, values
from system_tests.lib.base import RackTest
from system_tests.lib.mounted_disks import mount_brokers, needs_disks
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.transactions import Transactions
from system_tests.lib.verify import verify, wait_in_sync
from system_tests.lib.writers import Writers

_ASSIGNMENT = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]
_ROLLING = {"segment_bytes": 1 << 20, "segment_ms": 2000, **TWO_RACKS}
# Frequent checkpoints make the brokers trust the rolled segments after the cut.
_SETTINGS = {
    "log.flush.offset.checkpoint.interval.ms": 1000,
    "log.initial.task.delay.ms": 3000,
    "log.cleaner.backoff.ms": 500,
}
_BULK = {"rate": 200, "size": 10_000, "unanswered_kib": 1000, "delivery_timeout_ms": 900_000, "close_seconds": 60}
_WITH_CACHE = Speed(flush_latency=0.2)
_SLOW, _SLOW_S = Speed(write_latency=60, flush_latency=30), 1.0  # An early acknowledgement is far ahead of this disk.
_ALLOWED = (
    *outages.ALLOWED,
    Allowed("Could not find offset index file", "the broker has a segment with an unflushed time index recovered"),
)


class Flush(RackTest):
    """Each broker's disks are read before it can copy from another, because one copy would hide a missing flush."""

    @needs_disks("ext4", emulated=True)
    def test_each_of_two_racks_keeps_every_record(self) -> None:
        """The slow disk is that of the leader of one partition, and of the follower of the other."""
        spec = self.spec("a:1,b:1", disks={"file_system": "ext4", **_WITH_CACHE.model_dump()})
        with self.racks(spec, _ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka, rate=50)
            writers.add("orders", [[1, 2], [2, 1]], "all", **TWO_RACKS)
            writers.wait_writable()
            with self._power_cut(kafka, ["b1"]):
                sent = writers.records("orders")
                expect_copies(recovered_copies(kafka, ["orders"]), "orders", sent, 2)
            writers.wait_writable()
            writers.finish()

    @needs_disks("ext4", emulated=True)
    def test_a_power_cut_in_all_racks_loses_nothing(self) -> None:
        """Records, transactions, group offsets, compacted keys and a new topic survive a cut just after a roll.

        Each broker has two directories. Rack b uses XFS where that is installed.
        """
        spec = self.spec("a:1,b:1,c:1", controllers=3, settings=_SETTINGS, disks={"count": 2})
        with self.racks(spec, _ALLOWED, shared=False) as kafka:
            mount_brokers(kafka, speed=_WITH_CACHE)
            topics, writers = self.topics(kafka), Writers(self, kafka, rate=10)
            topics.create("transactions", _ASSIGNMENT, **_ROLLING)
            with Transactions(kafka.bootstrap, "transactions", len(_ASSIGNMENT)) as transactions:
                writers.add("quorum", _ASSIGNMENT, acks.QUORUM, **_ROLLING)
                compacted = self._compact(kafka)
                transactions.wait_commits(6)
                writers.wait_writable()
                topics.create("new", _ASSIGNMENT, **_ROLLING | {"min_insync_replicas": 3})
                keep_metadata = {"metadata.recovery.strategy": "none"}
                bulk = self.producer(kafka, "new", "new", "", "", properties=keep_metadata, **_BULK)
                wait_for("acknowledgements", lambda: len(bulk.records().ok) >= 200, SECONDS, every=0.5)
                compacted += values.write(kafka, "keys", "last", 1, key="last")
                with self._power_cut(kafka, ["b1", "c1"], rolling="new-0"):
                    transactions.stop()
                    quorum, new = writers.records("quorum"), bulk.records()
                    copies = recovered_copies(kafka, ["quorum", "new"])
                    expect_copies(copies, "quorum", quorum, 2)
                    expect_copies(copies, "new", new, 3)  # So each file system has kept them all.
            wait_in_sync(kafka)
            sent = bulk.end()
            writers.finish()
            expect.once_each([sent], self.read(kafka, "new"))
            transactions.expect_outcomes()
            values.expect_logs(kafka, {"keys": compacted})
            wait_in_sync(kafka)
            verify(kafka, 0)

    @contextmanager
    def _power_cut(self, kafka: KafkaRacks, slow: Sequence[str], rolling: str = "") -> Iterator[None]:
        """Cuts the power while some disks are slow, and just after that log has rolled on broker 1."""
        with ExitStack() as cut:
            with at_speed(kafka.kafka, slow, _SLOW):
                pause(_SLOW_S)
                if rolling:
                    wait_for_roll(Path(log_folder(kafka.node("a1"), rolling)))
                cut.enter_context(power_cut(kafka.kafka, "all", events=self.run))
            yield

    def _compact(self, kafka: KafkaRacks) -> list[str]:
        """Returns the values that all brokers keep. Each segment holds one record."""
        settings = {"cleanup_policy": "compact", "internal_segment_bytes": 100, "min_cleanable_dirty_ratio": 0}
        self.topics(kafka).create("keys", _ASSIGNMENT[:1], **settings, **TWO_RACKS)
        keys = ("first", "again", "again", "active")
        written = [values.write(kafka, "keys", f"v{n}", 1, key=key)[0] for n, key in enumerate(keys)]
        for node in kafka.running():
            wait_for(f"a compaction on {node.name}", partial(_is_compacted, node), SECONDS)
        return [written[0], *written[2:]]


def _is_compacted(node: KafkaNode) -> bool:
    return any("keys 0 3" in node.host.read(f"{each}/cleaner-offset-checkpoint") for each in node.log_dirs)


def wait_for_roll(folder: Path) -> None:
    """Returns as soon as a log has a new segment."""
    before = set(folder.glob("*.log"))
    wait_for("a new segment", lambda: set(folder.glob("*.log")) - before, SECONDS, every=0.005)


def recovered_copies(kafka: KafkaRacks, topics: Sequence[str]) -> Counter[tuple[str, int]]:
    """Counts the brokers by topic and record. Each starts alone, replays its journal, and loses power again."""
    copies: Counter[tuple[str, int]] = Counter()
    for node in kafka.kafka.select("brokers"):
        kafka.kafka.start([node.name, "controllers"])
        copies.update({(t, r.seq) for t in topics for p in range(len(_ASSIGNMENT)) for r in stored(node, t, p)})
        kafka.kafka.kill(node.name)
        lose_unflushed(node)
    return copies


def expect_copies(copies: Counter[tuple[str, int]], topic: str, sent: Acks, least: int) -> None:
    """Asserts that each acknowledged record is on that many brokers."""
    few = [row["seq"] for row in sent.ok if copies[topic, row["seq"]] < least]
    assert not few, f"{len(few)} acknowledged records of {topic} are on fewer than {least} disks: {few[:5]}"
