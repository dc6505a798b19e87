"""Replication, min.insync.replicas, failover and transactions as Apache Kafka defines them."""

from confluent_kafka import Producer

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import Acks
from harness.ducktape_support.reuse import last_of_its_cluster
from harness.faults.process import nodes_down
from harness.recording.segments import stored
from system_tests.lib import expect
from system_tests.lib.base import PATIENT, RackTest

SECONDS = 60


class Basics(RackTest):
    """Three brokers, and no setting, metric or tool of Rackspan."""

    def test_acknowledged_records_are_on_every_replica(self) -> None:
        """Consumers read each record once and in order, and all replicas store the same log."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=PATIENT)) as kafka:
            self.topics(kafka).create("plain", [[1, 2, 3], [2, 3, 1], [3, 1, 2]], min_insync_replicas=3)
            self.require_read_once(kafka, "plain", [self.write(kafka, "plain", "plain", 300)])
            for partition in range(3):
                logs = [stored(kafka.broker(broker), "plain", partition) for broker in (1, 2, 3)]
                assert len(logs[0]) == 100 and logs[0] == logs[1] == logs[2], f"logs of {[*map(len, logs)]} records"

    def test_acknowledged_records_survive_a_killed_leader(self) -> None:
        """Writes continue where two replicas suffice, and are rejected where three are required."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=PATIENT), [expect.REPLICAS_REFUSED]) as kafka:
            self.topics(kafka).create("two", [[1, 2, 3]], min_insync_replicas=2)
            self.topics(kafka).create("three", [[2, 1, 3]], min_insync_replicas=3)
            sent = [self.write(kafka, "before", "two", 100)]
            with nodes_down(kafka.kafka, "a1", events=self.run):
                for topic in ("two", "three"):
                    kafka.wait_in_sync(topic, {2, 3}, SECONDS)
                sent.append(self.write(kafka, "during", "two", 100))
                rejected = self.produce(kafka, "rejected", "three", 10, retries=0)
                expect.all_ended_with(rejected, 10, expect.FEW_REPLICAS)
            for topic in ("two", "three"):
                kafka.wait_in_sync(topic, seconds=SECONDS)
            self.require_read_once(kafka, "two", sent)
            assert stored(kafka.broker(1), "two") == stored(kafka.broker(2), "two"), "the old leader has another log"
            expect.none_of(rejected, self.read(kafka, "three"))

    @last_of_its_cluster
    def test_consumers_see_only_committed_transactions(self) -> None:
        """An aborted transaction between two committed ones is stored, and skipped with read_committed."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=PATIENT)) as kafka:
            self.topics(kafka).create("orders", [[1, 2, 3]], min_insync_replicas=2)
            producer = Producer({"bootstrap.servers": kafka.bootstrap, "transactional.id": "orders", "log_level": 0})
            producer.init_transactions(SECONDS)
            for value in (b"first", b"aborted", b"last"):
                producer.begin_transaction()
                producer.produce("orders", value)
                assert producer.flush(SECONDS) == 0, f"{value!r} was not sent"
                (producer.abort_transaction if value == b"aborted" else producer.commit_transaction)(SECONDS)
            # Each transaction is one record and one marker, which is written after the response.
            wait_for("the last marker", lambda: self.topics(kafka).high_watermark("orders") == 6, SECONDS)
            assert [row["offset"] for row in self.read(kafka, "orders")] == [0, 2, 4]
            assert [row["offset"] for row in self.read(kafka, "orders", committed=True)] == [0, 4]

    def write(self, kafka: KafkaRacks, name: str, topic: str, count: int) -> Acks:
        """Sends records with acks=all, and requires that all are acknowledged."""
        sent = self.produce(kafka, name, topic, count, rate=500)
        expect.all_acknowledged(sent, count)
        return sent

    def require_read_once(self, kafka: KafkaRacks, topic: str, sent: list[Acks]) -> None:
        """Requires that a consumer reads each acknowledged record once and in order."""
        read = self.read(kafka, topic)
        expect.once_each(sent, read)
        expect.in_order(read)
