"""Consumers leave a leader that was replaced behind a cut link, and return to one that had only lost the quorum."""

from collections.abc import Iterator
from contextlib import closing, contextmanager

from confluent_kafka import Consumer, TopicPartition

from harness.common.wait import Pending, pause, wait_for
from harness.distribution.locate import find
from harness.ducktape_support.consume_service import ConsumeService
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.network import cut
from harness.faults.process import nodes_down
from harness.load.command import Consume
from system_tests.lib import expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS

TOPIC, OFFSETS = "orders", "__consumer_offsets"
SETTINGS = {"offsets.topic.num.partitions": 1}
REFERRED = "Referring idle consumers"
RECORDS = 20
REFERRALS_S = 4.0


class StrandedConsumers(RackTest):
    """A Java and a librdkafka consumer are connected only to broker 1. No wait is as long as metadata.max.age.ms."""

    @needs_networks
    def test_consumers_find_the_successor(self) -> None:
        """They still reach broker 1, which hears of nothing."""
        with self.consuming() as kafka, cut(kafka.kafka, "a", events=self.run):
            self.write_and_wait(kafka, "behind-the-cut")

    @needs_networks
    def test_consumers_return_from_a_dead_follower(self) -> None:
        """Without a controller, the loss of a follower looks like a cut."""
        with self.consuming() as kafka:
            with nodes_down(kafka.kafka, "rack:q", events=self.run):
                kafka.kafka.kill("c1")
                wait_for("a referral", lambda: kafka.logged("a1", REFERRED), SECONDS)
                pause(REFERRALS_S)
            self.write_and_wait(kafka, "without-the-follower")
            kafka.kafka.start("c1")

    @contextmanager
    def consuming(self) -> Iterator[KafkaRacks]:
        """Starts the cluster and the consumers, which must also read the records written after the block."""
        spec = self.spec("q:0,a:1,b:1,c:1", backend="netns", profile="kafka-defaults", settings=SETTINGS)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            self.topics(kafka).create(OFFSETS, [[1, 2, 3]], cleanup_policy="compact", **TWO_RACKS)
            self.topics(kafka).create(TOPIC, [[1, 2, 3]], **TWO_RACKS)
            leader = kafka.node("a1").node.endpoint
            self.java = ConsumeService(self.test_context, find("stock"), Consume("java", leader, TOPIC), self.run)
            self.java.start()
            self.written = 0
            self.received: list[int | None] = []
            settings = {"bootstrap.servers": leader, "group.id": "librdkafka", "enable.auto.commit": False}
            with closing(Consumer(settings)) as self.librdkafka:
                self.librdkafka.assign([TopicPartition(TOPIC, 0, 0)])
                self.write_and_wait(kafka, "before")
                yield kafka
                kafka.wait_in_sync(TOPIC, seconds=SECONDS)
                self.write_and_wait(kafka, "after")
            self.java.stop()

    def write_and_wait(self, kafka: KafkaRacks, name: str) -> None:
        """Writes some records, and waits until both consumers have all."""
        through_b = {"bootstrap.servers": kafka.node("b1").node.endpoint}
        sent = self.produce(kafka, name, TOPIC, RECORDS, delivery_timeout_ms=120000, properties=through_b)
        expect.all_acknowledged(sent, RECORDS)
        self.written += RECORDS

        def have_all() -> bool | Pending:
            self.received += [record.offset() for record in self.librdkafka.consume(RECORDS, 0.1) if not record.error()]
            counts = {"Java": self.java.last.get("consumed", 0), "librdkafka": len(self.received)}
            return min(counts.values()) >= self.written or Pending(str(counts))

        wait_for(f"both consumers to have {self.written} records", have_all, SECONDS)
        assert self.received == list(range(self.written))
