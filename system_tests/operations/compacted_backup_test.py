"""The restores of docs/operations/backup.md do not bring back a key that a tombstone has deleted."""

from confluent_kafka import Producer

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib import backups, outages, values
from system_tests.lib.base import RackTest
from system_tests.lib.outages import SECONDS
from system_tests.lib.upgrades import RESTARTS
from system_tests.lib.verify import wait_in_sync

_KEY = "the-deleted-key"
_CHECKPOINT = "cleaner-offset-checkpoint"
_SETTINGS = {"log.cleaner.backoff.ms": 200}
_COMPACTED = {"cleanup_policy": "compact", "segment_ms": 1, "min_cleanable_dirty_ratio": 0, "delete_retention_ms": 0}
_ALLOWED = (*outages.ALLOWED, *RESTARTS)


class CompactedBackup(RackTest):
    """The topic users is compacted as often as possible, and keeps its tombstones for one compaction."""

    def test_the_backup_of_a_broker_is_older_than_the_retention_of_tombstones(self) -> None:
        """The leader no longer has the tombstone, so the replica starts over. Another topic has only that replica."""
        with self.racks(self.spec("a:1,b:1", settings=_SETTINGS), _ALLOWED, shared=False) as kafka:
            self.topics(kafka).create("users", [[1, 2]], **_COMPACTED)
            self.topics(kafka).create("single", [[2]], **_COMPACTED)
            kept = {topic: values.write(kafka, topic, "kept", 1, key="kept") for topic in ("users", "single")}
            values.write(kafka, "users", "deleted", 1, key=_KEY)
            backups.back_up(kafka.node("b1"), "backup")
            _write_tombstone(kafka)
            _compact_tombstone_away(kafka)

            kafka.kafka.stop("b1")
            backups.restore(kafka.node("b1"), "backup")
            kafka.kafka.start("b1")
            wait_in_sync(kafka)
            kafka.kafka.stop("a1")
            found = {topic: _live_values(kafka, topic) for topic in kept}
            assert found == kept, found

    def test_a_log_is_compacted_between_its_copy_and_that_of_the_checkpoint(self) -> None:
        """The checkpoint calls a part of the log clean that still has both the key's value and its tombstone."""
        with self.racks(self.spec("a:1", settings=_SETTINGS), _ALLOWED, shared=False) as kafka:
            node, topics = kafka.node("a1"), self.topics(kafka)
            topics.create("users", [[1]], min_compaction_lag_ms=3_600_000, **_COMPACTED)
            values.write(kafka, "users", "deleted", 1, key=_KEY)
            _write_tombstone(kafka)
            kept = values.write(kafka, "users", "kept", 1, key="kept")
            backups.back_up(node, "backup")
            topics.unset("users", "min.compaction.lag.ms")
            wait_for("a compaction", lambda: "users 0 2" in values.in_data_dir(node, f"cat {_CHECKPOINT}"), SECONDS)
            backups.copy_later(node, "backup", _CHECKPOINT)

            kafka.kafka.stop(node.name)
            backups.restore(node, "backup")
            kafka.kafka.start(node.name)
            _compact_tombstone_away(kafka)
            found = _live_values(kafka, "users")
            assert found == kept, found


def _write_tombstone(kafka: KafkaRacks) -> None:
    producer = Producer({"bootstrap.servers": kafka.bootstrap, "log_level": 0})
    producer.list_topics("users", SECONDS)
    producer.produce("users", None, _KEY)
    assert producer.flush(SECONDS) == 0


def _compact_tombstone_away(kafka: KafkaRacks) -> None:
    def is_gone() -> bool:
        values.write(kafka, "users", "filler", 1, key="filler")  # The cleaner works only on a log with new segments.
        return "" not in values.read(kafka, "users")

    wait_for("the removal of the tombstone", is_gone, SECONDS, every=0.5)


def _live_values(kafka: KafkaRacks, topic: str) -> list[str]:
    return [value for value in values.read(kafka, topic) if not value.startswith("filler")]
