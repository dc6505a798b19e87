"""Transactions of librdkafka: single ones, a running series with group offsets, and checks of their outcomes."""

import threading
from collections import Counter
from contextlib import closing
from typing import Self

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Producer, TopicPartition

from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.steered_service import Row
from system_tests.lib import expect
from system_tests.lib.base import RackTest

SECONDS = 120.0
TRANSACTION_LOG = "__transaction_state"
LONGEST_TIMEOUT = {"transaction.timeout.ms": "900000"}  # the default of transaction.max.timeout.ms
_KEYS = 11


def begun(kafka: KafkaRacks, name: str, *topics: str) -> Producer:
    """A producer whose open transaction has one acknowledged record in each topic. Raises KafkaException."""
    producer = Producer(
        {"bootstrap.servers": kafka.bootstrap, "transactional.id": name, "log_level": 0, **LONGEST_TIMEOUT}
    )
    producer.init_transactions(SECONDS)
    producer.begin_transaction()
    for topic in topics:
        producer.produce(topic, b"value")
    assert producer.flush(SECONDS) == 0, "not acknowledged"
    return producer


def ended(producer: Producer, seconds: float) -> str:
    """The error of a commit, "" if there is none. After "_TIMED_OUT", another call continues the same commit."""
    try:
        producer.commit_transaction(seconds)
    except KafkaException as e:
        return str(e.args[0].name())
    return ""


def expect_committed(test: RackTest, kafka: KafkaRacks, topic: str, records: int) -> list[Row]:
    """Waits until a transactional consumer sees that many records, asserts that it sees no more, and returns them."""
    expect.arrives(
        f"{records} records in {topic}", lambda: len(test.read(kafka, topic, committed=True)) >= records, SECONDS
    )
    rows = test.read(kafka, topic, committed=True)
    assert len(rows) == records, f"{len(rows)} committed records in {topic}, not {records}"
    return rows


class Transactions:
    """Runs until its block ends. Each transaction writes its number to every partition, and every third is aborted.

    It also stores that number as the offset of one partition, and writes a tombstone. Keys repeat.
    """

    def __init__(self, bootstrap: str, topic: str, partitions: int, size: int = 20_000) -> None:
        self._topic, self._partitions, self._size = topic, partitions, size
        self._client = {"bootstrap.servers": bootstrap, "log_level": 0, "reconnect.backoff.max.ms": 1000}
        self._committed: list[int] = []
        self._stopping = threading.Event()

    def __enter__(self) -> Self:
        """Starts the first transaction."""
        threading.Thread(target=self._run, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        """Does not wait for the last transaction: librdkafka can block for good once it has lost all brokers."""
        self.stop()

    def stop(self) -> None:
        """Starts no further transaction."""
        self._stopping.set()

    def wait_commits(self, count: int) -> None:
        """Waits until this many transactions are committed. Raises WaitTimeout."""
        wait_for(f"{count} commits", lambda: len(self._committed) >= count or Pending(str(self._committed)), SECONDS)

    def expect_outcomes(self) -> None:
        """Asserts that transactions are atomic, and that the committed ones are visible with their offsets."""
        self._producer()  # Fences the thread's producer and ends its transaction.
        places = [TopicPartition(self._topic, p, OFFSET_BEGINNING) for p in range(self._partitions)]
        seen: Counter[int] = Counter()
        ended: set[int | None] = set()
        with closing(self._consumer()) as consumer:
            consumer.assign(places)

            def read() -> bool:
                for record in consumer.consume(100_000, 0.2):
                    if (error := record.error()) and error.code() == KafkaError._PARTITION_EOF:
                        ended.add(record.partition())
                    elif not error and (value := record.value()):
                        seen[int(value)] += 1
                return len(ended) == self._partitions

            expect.arrives(f"the end of {self._topic}", read, SECONDS)
            offsets = wait_for("the group's offsets", lambda: consumer.committed(places, SECONDS), SECONDS)
        assert not (lost := set(self._committed) - set(seen)), f"committed transactions are lost: {lost}"
        assert all(n % 3 and copies == self._partitions for n, copies in seen.items()), f"aborted or partial: {seen}"
        latest = {self._offset_partition(n): n for n in sorted(seen)}
        assert {o.partition: o.offset for o in offsets if o.offset >= 0} == latest, (offsets, latest)

    def _offset_partition(self, number: int) -> int:
        return number // 3 % self._partitions

    def _consumer(self) -> Consumer:
        own = {"group.id": self._topic, "enable.auto.commit": False, "enable.partition.eof": True}
        return Consumer(self._client | own)

    def _producer(self) -> Producer:
        producer = Producer(self._client | {"transactional.id": self._topic, "retry.backoff.ms": 20})
        producer.init_transactions(SECONDS)
        producer.list_topics(self._topic, SECONDS)
        return producer

    def _run(self) -> None:
        with closing(self._consumer()) as consumer:
            group = consumer.consumer_group_metadata()
        producer, number = self._producer(), 0
        while not self._stopping.wait(0.02):
            number += 1
            try:
                producer.begin_transaction()
                for partition in range(self._partitions):
                    producer.produce(self._topic, str(number).ljust(self._size), str(number % _KEYS), partition)
                    producer.produce(self._topic, None, str(number * 7 % _KEYS), partition)
                offset = TopicPartition(self._topic, self._offset_partition(number), number)
                producer.send_offsets_to_transaction([offset], group, SECONDS)
                producer.flush(SECONDS)
                if number % 3:
                    producer.commit_transaction(SECONDS)
                    self._committed.append(number)
                else:
                    producer.abort_transaction(SECONDS)
            except KafkaException:
                if not self._stopping.is_set():
                    producer = self._producer()
