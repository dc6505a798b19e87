"""A producer that writes as fast as it is acknowledged, and the check that the log holds each record once."""

import threading
from collections import Counter
from collections.abc import Sequence
from contextlib import closing
from typing import Self

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Message, Producer, TopicPartition

from harness.common.wait import Pending, wait_for

SECONDS = 180.0
BACKLOG = 8


class BulkProducer:
    """A librdkafka producer that keeps BACKLOG records of one partition unanswered until its block ends.

    Each record is a request. With idempotence, librdkafka sends no batch while five records are in flight, so batches
    of many records would never overlap.
    """

    def __init__(self, bootstrap: str, topic: str, partition: int, size: int, *, idempotent: bool = True) -> None:
        self.topic, self.partition = topic, partition
        self.keys: list[bytes] = []
        self.acknowledged = 0
        self.errors: Counter[str] = Counter()
        self._value = bytes(size)
        settings = {"enable.idempotence": idempotent, "batch.num.messages": 1}
        self._producer = Producer({"bootstrap.servers": bootstrap, "log_level": 0, **settings})
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._send, daemon=True)

    def __enter__(self) -> Self:
        """Starts to send."""
        self._thread.start()
        return self

    def __exit__(self, failure: type[BaseException] | None, *_: object) -> None:
        """Stops sending, and waits for the responses unless the test has failed."""
        self.stop()
        self._producer.flush(0 if failure else SECONDS)

    def stop(self) -> None:
        """Sends no new records. Those that are unanswered are still retried."""
        self._stopping.set()
        self._thread.join()

    def wait_progress(self) -> None:
        """Waits until a record that is sent after this call is acknowledged. Raises WaitTimeout."""
        sent = len(self.keys)
        wait_for(
            f"{self.topic}-{self.partition} to accept writes",
            lambda: self.acknowledged > sent or Pending(f"{self.acknowledged} of {sent}, errors: {self.errors}"),
            SECONDS,
        )

    def _send(self) -> None:
        while not self._stopping.is_set():
            while len(self.keys) - self.acknowledged < BACKLOG:
                self.keys.append(f"{id(self)}-{len(self.keys)}".encode())
                self._producer.produce(self.topic, self._value, self.keys[-1], self.partition, on_delivery=self._count)
            self._producer.poll(0.05)

    def _count(self, error: KafkaError | None, _: Message) -> None:
        if error:
            self.errors[error.name()] += 1
        else:
            self.acknowledged += 1


def expect_once_in_order(bootstrap: str, producers: Sequence[BulkProducer]) -> None:
    """Asserts that every record of the stopped producers was acknowledged, and is in the log once and in order."""
    logs = {place: _read_keys(bootstrap, *place) for place in {(p.topic, p.partition) for p in producers}}
    for producer in producers:
        name, sent = f"{producer.topic}-{producer.partition}", set(producer.keys)
        assert producer.acknowledged == len(sent), f"{name}: {producer.acknowledged} of {len(sent)}, {producer.errors}"
        read = [key for key in logs[producer.topic, producer.partition] if key in sent]
        lost, duplicated = len(sent) - len(set(read)), len(read) - len(set(read))
        assert read == producer.keys, f"{name}: {lost} lost and {duplicated} duplicated of {len(sent)}, or reordered"


def _read_keys(bootstrap: str, topic: str, partition: int) -> list[bytes | None]:
    settings = {"group.id": "unused", "enable.auto.commit": False, "fetch.queue.backoff.ms": 10, "log_level": 0}
    keys: list[bytes | None] = []
    with closing(Consumer({"bootstrap.servers": bootstrap, **settings})) as consumer:
        _, end = consumer.get_watermark_offsets(TopicPartition(topic, partition), SECONDS)
        consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING)])
        while len(keys) < end:
            records = consumer.consume(min(1000, end - len(keys)), SECONDS)
            assert records, f"{topic}-{partition}: read only {len(keys)} of {end} records"
            keys += [record.key() for record in records if not record.error()]
    return keys
