"""A librdkafka job with default settings continues after the loss of its group coordinator's site."""

import threading
from concurrent.futures import Future
from contextlib import ExitStack

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

from harness.common.wait import pause, wait_for
from harness.faults.rack import rack_down
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.kafka_racks import ask
from system_tests.lib.outages import TWO_SITES
from system_tests.lib.transactions import SECONDS, TRANSACTION_LOG, begun, ended, expect_committed

TOPIC, OFFSETS = "orders", "__consumer_offsets"
SETTINGS = {**PATIENT, "transaction.state.log.num.partitions": 1, "offsets.topic.num.partitions": 1}
SETTINGS |= {"auto.leader.rebalance.enable": False}
CLOSED = "looks up its group coordinator again"
SLOW_S = 5.0  # longer than the broker waits


class LostCoordinator(RackTest):
    """Broker 2 in site b is the group coordinator, and broker 1 in site a leads everything else."""

    def test_the_job_finds_the_next_group_coordinator(self) -> None:
        """It loses one connection for that, and none for being slow to commit."""
        with self.racks(self.spec("a:1,b:1", settings=SETTINGS), shared=False) as kafka, ExitStack() as stack:
            topics = self.topics(kafka)
            topics.create(TRANSACTION_LOG, [[1, 2]], cleanup_policy="compact", **TWO_SITES)
            topics.create(OFFSETS, [[2, 1]], cleanup_policy="compact", **TWO_SITES)
            topics.create(TOPIC, [[1, 2]], **TWO_SITES)
            consumer = Consumer({"bootstrap.servers": kafka.bootstrap, "group.id": "job", "log_level": 0})
            stack.callback(consumer.close)
            producer = begun(kafka, "job", TOPIC)
            commit_slowly(producer, consumer, 1)
            assert not kafka.logged("a1", CLOSED)

            with rack_down(kafka.kafka, "b", events=self.run):
                wait_for("the job to forget broker 2", lambda: 2 not in producer.list_topics(TOPIC, 5).brokers, SECONDS)
                code, answer = ask(kafka, "degrade", "--affected", "--to", "1", "--for", "1h", "--reason", "b is down")
                assert code == 0, answer
                for offset in (2, 3):
                    producer.begin_transaction()
                    producer.produce(TOPIC, b"value")
                    assert producer.flush(SECONDS) == 0, "not acknowledged"
                    commit_slowly(producer, consumer, offset)
                assert len(kafka.logged("a1", CLOSED, ["server.log"])) == 1
                expect_committed(self, kafka, TOPIC, 3)
                assert consumer.committed([TopicPartition(TOPIC, 0)], SECONDS)[0].offset == 3


def commit_slowly(producer: Producer, consumer: Consumer, offset: int) -> None:
    """Adds an offset, in a thread because a call that hangs ignores its timeout. Commits after a pause."""
    added: Future[None] = Future()
    group = consumer.consumer_group_metadata()

    def add() -> None:
        try:
            producer.send_offsets_to_transaction([TopicPartition(TOPIC, 0, offset)], group, SECONDS)
            added.set_result(None)
        except KafkaException as e:
            added.set_exception(e)

    threading.Thread(target=add, daemon=True).start()
    wait_for("send_offsets_to_transaction to return", added.done, SECONDS)
    added.result()
    pause(SLOW_S)
    assert not ended(producer, SECONDS)
