"""Commits have the guarantee of their strictest topic, whatever the internal topics require."""

from contextlib import closing

from confluent_kafka import Consumer, Producer, TopicPartition

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.rack import rack_down
from harness.spec.profiles import TIMEOUTS_ONLY
from system_tests.lib import expect
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.kafka_racks import ask
from system_tests.lib.outages import TWO_SITES
from system_tests.lib.transactions import SECONDS, TRANSACTION_LOG, begun, ended, expect_committed

REJECTIONS = "kafka_server_ReplicaManager_StrictCommitRejectionsPerSec_total"
SETTINGS = {**PATIENT, **TIMEOUTS_ONLY, "transaction.state.log.num.partitions": 1, "offsets.topic.num.partitions": 1}
OFFSETS = "__consumer_offsets"
WAITING = "_TIMED_OUT"
OBSERVED_S = 3.0  # many retries of the client


class StrictCommit(RackTest):
    """Two sites. Broker 1 leads everything."""

    def test_a_commit_waits_for_the_racks_of_its_strictest_topic(self) -> None:
        """The log is degraded. One commit is appended while the lost site still counts as in sync."""
        with self.racks(self.spec("a:1,b:1", settings=SETTINGS), shared=False) as kafka:
            topics = self.topics(kafka)
            topics.create(TRANSACTION_LOG, [[1, 2]], cleanup_policy="compact", **TWO_SITES)
            for topic in ("clicks", "payments", "orders"):
                topics.create(topic, [[1, 2]], **TWO_SITES)
            degrade(kafka, "clicks", TRANSACTION_LOG)
            assert not ended(begun(kafka, "healthy", "payments"), SECONDS), "both sites are in sync"
            assert kafka.metric(REJECTIONS) == 0

            in_flight, aborted = begun(kafka, "in-flight", "payments"), begun(kafka, "aborted", "payments")
            mixed, orders = begun(kafka, "mixed", "clicks", "payments"), begun(kafka, "orders", "orders")
            with rack_down(kafka.kafka, "b", events=self.run):
                assert ended(in_flight, 1) == WAITING
                kafka.wait_in_sync(TRANSACTION_LOG, {1}, SECONDS)
                assert not ended(begun(kafka, "degraded", "clicks"), SECONDS), "a degraded topic must commit"
                expect.refusal(lambda: aborted.abort_transaction(OBSERVED_S))
                expect_waiting(in_flight, mixed, orders)
                assert kafka.metric(REJECTIONS) > 0
                assert kafka.logged("a1", r"includes topics that require more: \[payments\]")

                degrade(kafka, "orders")
                assert not ended(orders, SECONDS), "the commit must follow the degrade of its topic"
                expect_committed(self, kafka, "orders", 1)

            for producer in (in_flight, mixed):
                assert not ended(producer, SECONDS), "the commit must follow the return of the site"
            aborted.abort_transaction(SECONDS)
            expect_committed(self, kafka, "payments", 3)
            expect_committed(self, kafka, "clicks", 2)

    def test_only_the_topic_requires_racks(self) -> None:
        """Its transactions and offsets wait for the other site or a degrade. Those of other topics continue."""
        with self.racks(self.spec("a:1,b:1", settings=SETTINGS), shared=False) as kafka:
            topics = self.topics(kafka)
            for topic in (TRANSACTION_LOG, OFFSETS):
                topics.create(topic, [[1, 2]], cleanup_policy="compact", min_insync_replicas=1)
            topics.create("clicks", [[1, 2]], min_insync_replicas=1)
            topics.create("payments", [[1, 2]], **TWO_SITES)
            commit_offset(kafka, "payments", 1)
            assert not ended(with_offset(kafka, begun(kafka, "healthy", "payments"), "clicks"), SECONDS)
            strict = with_offset(kafka, begun(kafka, "strict", "payments"), "clicks")

            with rack_down(kafka.kafka, "b", events=self.run):
                for topic in (TRANSACTION_LOG, OFFSETS, "clicks", "payments"):
                    kafka.wait_in_sync(topic, {1}, SECONDS)
                expect_waiting(strict)
                expect.refusal(lambda: commit_offset(kafka, "payments", 2))
                commit_offset(kafka, "clicks", 2)
                assert not ended(with_offset(kafka, begun(kafka, "plain", "clicks"), "clicks"), SECONDS)

                degrade(kafka, "--affected")
                assert not ended(strict, SECONDS), "the commit must follow the degrade"
                commit_offset(kafka, "payments", 3)
                expect_committed(self, kafka, "payments", 2)


def consumer(kafka: KafkaRacks) -> Consumer:
    """A consumer that only commits offsets."""
    return Consumer({"bootstrap.servers": kafka.bootstrap, "group.id": "readers", "log_level": 0})


def commit_offset(kafka: KafkaRacks, topic: str, offset: int) -> None:
    """Commits the offset of the topic's partition. Raises KafkaException."""
    with closing(consumer(kafka)) as client:
        client.commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)


def with_offset(kafka: KafkaRacks, producer: Producer, topic: str) -> Producer:
    """Adds an offset of the topic to the producer's transaction."""
    with closing(consumer(kafka)) as client:
        producer.send_offsets_to_transaction([TopicPartition(topic, 0, 1)], client.consumer_group_metadata(), SECONDS)
    return producer


def degrade(kafka: KafkaRacks, *topics: str) -> None:
    """Lowers the topics to one rack, and waits until broker 1 applies that."""
    gauge = "kafka_server_ReplicaManager_DegradedMinRackIsrPartitionCount"
    before = kafka.metric(gauge)
    code, answer = ask(kafka, "degrade", *topics, "--to", "1", "--for", "1h", "--reason", "site b is unreliable")
    assert code == 0, answer
    wait_for("the degrade", lambda: kafka.metric(gauge) == before + len(topics), SECONDS)


def expect_waiting(*producers: Producer) -> None:
    """Asserts that none of the commits is acknowledged."""
    errors = [ended(producer, OBSERVED_S) for producer in producers]
    assert errors == [WAITING] * len(producers), f"a commit was acknowledged in one site, or failed: {errors}"
