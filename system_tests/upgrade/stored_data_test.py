"""The data of every release opens in this build after a full stop (docs/operations/upgrade-rackspan.md)."""

from confluent_kafka import Consumer, TopicPartition

from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib import expect, outages, values
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.releases import COMMITS, UNVERSIONED, every_release, release
from system_tests.lib.transactions import begun

RACKS = "a:2,b:1"
REPLICAS = [[1, 2, 3]]
RACK_A = {1, 2}
GROUP = "job"

Logs = dict[str, list[str]]


class StoredData(RackTest):
    """Two brokers in rack a and one in rack b. Every topic requires both racks."""

    @every_release
    def test_records_and_guarantee_survive_a_full_stop(self, version: str) -> None:
        """Rack b stops first, and misses the writes of a degrade. In the end all replicas are equal."""
        spec = self.spec(RACKS, distribution=str(release(COMMITS[version]).home), settings=PATIENT)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            cluster, has_degrades = kafka.kafka, version != UNVERSIONED
            logs = self.write(kafka) | self.transact(kafka)
            cluster.stop("b1")
            if has_degrades:
                outages.degrade(self.topics(kafka), "degraded", "1h")
                end = outages.degrade_end(self.topics(kafka), "degraded")
                logs["degraded"] += values.write(kafka, "degraded", "one-rack", 10)
            cluster.stop(["a1", "a2", "ctrl-1"])

            cluster.start("all", distribution=self.spec(RACKS).distribution)
            cluster.wait_in_sync(SECONDS)
            # A new producer with the same id aborts the transaction that is still open.
            logs["payments"] += self.end_transaction(kafka, "open", "upgraded", commit=True)
            values.expect_logs(kafka, logs)
            assert committed_offset(kafka) == 1
            assert "dropped" not in {p.topic for p in cluster.view().partitions}

            cluster.stop("b1")
            self.expect_rejected(kafka, "orders")
            if has_degrades:
                assert outages.degrade_end(self.topics(kafka), "degraded") == end
                logs["degraded"] += values.write(kafka, "degraded", "still-one-rack", 10)
                kafka.tool("kafka-racks.sh", "restore", "degraded", seconds=SECONDS)
            self.expect_rejected(kafka, "degraded")

            cluster.start("b1")
            cluster.wait_in_sync(SECONDS)
            logs["orders"] += values.write(kafka, "orders", "upgraded", 10)
            values.expect_logs(kafka, {topic: logs[topic] for topic in ("orders", "degraded")})
            kafka.tool("kafka-racks.sh", "verify", seconds=SECONDS)

    def write(self, kafka: KafkaRacks) -> Logs:
        """Writes records, and deletes some of them and two topics. Returns what remains."""
        topics = self.topics(kafka)
        for topic in ("dropped", "renewed"):
            topics.create(topic, REPLICAS, **TWO_RACKS)
            values.write(kafka, topic, "deleted", 20)
            topics.delete(topic)
        logs = {}
        for topic in ("orders", "trimmed", "degraded", "renewed"):
            topics.create(topic, REPLICAS, **TWO_RACKS)
            logs[topic] = values.write(kafka, topic, topic, 10)
        values.delete(kafka, {"trimmed": 4})
        return logs | {"trimmed": logs["trimmed"][4:]}

    def transact(self, kafka: KafkaRacks) -> Logs:
        """Commits a transaction, aborts one and leaves one open. Returns the committed records."""
        self.topics(kafka).create("payments", REPLICAS, **TWO_RACKS)
        committed = self.end_transaction(kafka, "job", "committed", commit=True, offset=1)
        self.end_transaction(kafka, "job", "aborted", commit=False, offset=2)
        begun(kafka, "open", "payments")
        return {"payments": committed}

    def end_transaction(self, kafka: KafkaRacks, name: str, value: str, *, commit: bool, offset: int = 0) -> list[str]:
        """Runs a transaction with one record, and with the group's offset unless that is 0."""
        producer = begun(kafka, name)
        producer.produce("payments", value)
        if offset:
            group = _consumer(kafka).consumer_group_metadata()
            producer.send_offsets_to_transaction([TopicPartition("orders", 0, offset)], group, SECONDS)
        assert producer.flush(SECONDS) == 0, "not acknowledged"
        (producer.commit_transaction if commit else producer.abort_transaction)(SECONDS)
        return [value]

    def expect_rejected(self, kafka: KafkaRacks, topic: str) -> None:
        """The topic has enough replicas in sync, and rejects writes because they are in one rack."""
        kafka.wait_in_sync(topic, RACK_A)
        expect.all_ended_with(self.produce(kafka, f"rejected-{topic}", topic, 3, retries=0), 3, expect.REFUSED)


def committed_offset(kafka: KafkaRacks) -> int:
    """Returns the group's offset of the topic `orders`."""
    (found,) = _consumer(kafka).committed([TopicPartition("orders", 0)], SECONDS)
    return found.offset


def _consumer(kafka: KafkaRacks) -> Consumer:
    return Consumer({"bootstrap.servers": kafka.bootstrap, "group.id": GROUP, "log_level": 0})
