"""The procedures of docs/operations/backup.md for one broker and for a whole cluster."""

from collections.abc import Mapping

from ducktape.mark import matrix

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import Acks, LoadService
from harness.recording.log_errors import Allowed
from harness.recording.segments import stored
from system_tests.lib import acks, backups, expect, outages, transactions, values
from system_tests.lib.base import RackTest
from system_tests.lib.outages import SECONDS, TWO_RACKS

_ASSIGNMENT = [[1, 2, 3], [2, 3, 1], [3, 1, 2]]
_ROLLING = {"segment_bytes": 1 << 20, "segment_ms": 2000}
_ALLOWED = (
    *outages.ALLOWED,
    Allowed("Could not find offset index file", "a segment was copied without a complete index, and is recovered"),
)


class Backup(RackTest):
    """Racks with a broker each. All backups are copies of running nodes."""

    def test_a_restored_broker_waits_for_the_complete_replicas(self) -> None:
        """The last leader goes back to a snapshot without a reboot, while the other brokers are down."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=acks.CALM), _ALLOWED, shared=False) as kafka:
            self.topics(kafka).create("orders", _ASSIGNMENT, **TWO_RACKS)
            sent = [self._write(kafka, "before", "orders")]
            backups.back_up(kafka.node("b1"), "backup")
            sent.append(self._write(kafka, "after", "orders"))
            outages.crash(kafka, "a1", "c1")
            outages.crash(kafka, "b1")
            backups.restore_snapshot(kafka.node("b1"), "backup")
            kafka.kafka.start("b1")
            outages.expect_no_leader(kafka, "orders")
            kafka.kafka.start("all")
            self._expect_records(kafka, {"orders": sent})

    @matrix(first=["controllers", "brokers"])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_a_cluster_is_restored_from_backups_that_are_seconds_apart(self, first: str) -> None:
        """Producers write throughout. Between the backups, a topic is created and leaders move."""
        spec = self.spec("a:1,b:1,c:1", controllers=3, settings=acks.CALM)
        with self.racks(spec, _ALLOWED, shared=False) as kafka:
            topics = self.topics(kafka)
            topics.create("orders", _ASSIGNMENT, **TWO_RACKS, **_ROLLING)
            topics.create("one-rack", _ASSIGNMENT, min_insync_replicas=2, **_ROLLING)
            producers = {name: self.producer(kafka, name, name, rate=50) for name in ("orders", "one-rack")}
            kept = {name: [_acknowledged(producer, 100)] for name, producer in producers.items()}
            last = "brokers" if first == "controllers" else "controllers"
            for node in kafka.kafka.select(first):
                backups.back_up(node, "backup")
            topics.create("between", _ASSIGNMENT, **TWO_RACKS)
            kafka.kafka.stop("a1")
            between = self._write(kafka, "between", "between")
            for node in kafka.kafka.select(last):
                backups.back_up(node, "backup")
            topics.create("later", [[2, 3]])
            for producer in producers.values():
                producer.end()

            kafka.kafka.kill("all")
            nodes = kafka.kafka.select("all")
            for node in nodes:
                backups.restore(node, "backup")
            source = backups.newest(nodes)
            assert source.node.role + "s" == last
            backups.give_metadata(source, nodes)
            kafka.kafka.start("all")
            kafka.kafka.wait_in_sync(SECONDS)
            assert {p.topic for p in kafka.kafka.view().partitions} == {"orders", "one-rack", "between"}
            kept["between"] = [between] if last == "brokers" else []
            for name, sent in kept.items():
                sent.append(self._write(kafka, f"restored-{name}", name))
            self._expect_records(kafka, kept)

    def test_a_partition_on_the_root_of_a_volume_is_copied_later_than_the_transaction_log(self) -> None:
        """A new transactional id works. The backup skips lost+found, which only root may read."""
        single = {"transaction.state.log.replication.factor": 1, "transaction.state.log.min.isr": 1}
        with self.racks(self.spec("a:1", settings=single), _ALLOWED, shared=False) as kafka:
            node = kafka.node("a1")
            self.topics(kafka).create("orders", [[1]])
            values.in_data_dir(node, "mkdir -m 0 lost+found")
            _commit(kafka, "job")
            values.expect_logs(kafka, {"orders": ["value"]})
            backups.back_up(node, "backup")
            values.in_data_dir(node, "rmdir lost+found")
            for _ in range(3):
                _commit(kafka, "job")
            values.expect_logs(kafka, {"orders": ["value"] * 4})
            backups.copy_later(node, "backup", "orders-0")
            kafka.kafka.kill(node.name)
            backups.restore(node, "backup")
            assert "lost+found" not in values.in_data_dir(node, "ls")
            kafka.kafka.start(node.name)
            _commit(kafka, "restored-job")
            values.expect_logs(kafka, {"orders": ["value"] * 5})

    def _write(self, kafka: KafkaRacks, name: str, topic: str) -> Acks:
        sent = self.produce(kafka, name, topic, 30)
        expect.all_acknowledged(sent, 30)
        return sent

    def _expect_records(self, kafka: KafkaRacks, sent: Mapping[str, list[Acks]]) -> None:
        """Consumers read each record once, and all replicas store the same records."""
        kafka.kafka.wait_in_sync(SECONDS)
        for topic, records in sent.items():
            expect.once_each(records, self.read(kafka, topic))
            for partition in range(len(_ASSIGNMENT)):
                a, b, c = (stored(node, topic, partition) for node in kafka.kafka.select("brokers"))
                assert a == b == c, f"the replicas of {topic}-{partition} differ"


def _commit(kafka: KafkaRacks, transactional_id: str) -> None:
    transactions.begun(kafka, transactional_id, "orders").commit_transaction(SECONDS)


def _acknowledged(producer: LoadService, least: int) -> Acks:
    wait_for("acknowledgements", lambda: len(producer.records().ok) >= least, SECONDS, every=0.3)
    return producer.records()
