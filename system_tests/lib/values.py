"""Small text records in partition 0 of a topic, for tests that compare whole logs, and filler records."""

import shlex
from collections.abc import Sequence

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Message, Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from harness.cluster.node import KafkaNode
from harness.common.wait import Pending, WaitTimeout, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib.outages import SECONDS


def write(
    kafka: KafkaRacks, topic: str, tag: str, count: int, *, acks: str = "all", key: str | None = None
) -> list[str]:
    """Writes records named TAG-NUMBER, one per batch, and returns them once all are acknowledged.

    Records with a key are not idempotent, because compaction would keep an empty batch for their producer.
    """
    values = [f"{tag}-{number}" for number in range(count)]
    _send(kafka, topic, [(key, value, 0) for value in values], acks, is_idempotent=acks == "all" and key is None)
    return values


def fill(kafka: KafkaRacks, topic: str, count: int, size: int, partitions: int = 1, *, acks: str = "all") -> int:
    """Writes records of one batch each, and returns their size. Every second one has the same key."""
    value = "\0" * size
    records = [(f"{number if number % 2 else 0:06}", value, number % partitions) for number in range(count)]
    _send(kafka, topic, records, acks, is_idempotent=acks == "all")
    return count * size


def _send(
    kafka: KafkaRacks, topic: str, records: Sequence[tuple[str | None, str, int]], acks: str, *, is_idempotent: bool
) -> None:
    """Writes each key and value to its partition in a batch of its own."""
    errors: list[KafkaError | None] = []
    settings = {"acks": acks, "enable.idempotence": is_idempotent, "batch.num.messages": 1}
    producer = Producer({"bootstrap.servers": kafka.bootstrap, "log_level": 0, **settings})
    for key, value, partition in records:
        producer.produce(topic, value, key, partition, on_delivery=lambda error, _: errors.append(error))
    producer.flush(SECONDS)
    assert errors == [None] * len(records), f"{topic}: {len(errors)} of {len(records)} responses, errors: {set(errors)}"


def read(kafka: KafkaRacks, topic: str) -> list[str]:
    """Returns the records from the log start to the high watermark. Raises WaitTimeout."""
    settings = {"group.id": "unused", "enable.auto.commit": False, "enable.partition.eof": True}
    consumer = Consumer({"bootstrap.servers": kafka.bootstrap, "log_level": 0, **settings})
    values: list[str] = []

    def at_end() -> bool | Pending:
        messages: list[Message] = consumer.consume(1000, 0.2)
        values.extend((message.value() or b"").decode() for message in messages if message.error() is None)
        errors = [error for message in messages if (error := message.error())]
        return any(error.code() == KafkaError._PARTITION_EOF for error in errors) or Pending(f"{values[-1:]} {errors}")

    try:
        consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
        wait_for(f"the end of {topic}", at_end, SECONDS, every=0.01)
    finally:
        consumer.close()
    return values


def expect_logs(kafka: KafkaRacks, logs: dict[str, list[str]]) -> None:
    """Each topic has exactly these records. A new leader may need a moment to show the last ones."""
    for topic, expected in logs.items():

        def read_all(topic: str = topic, expected: list[str] = expected) -> tuple[list[str]] | Pending:
            found = read(kafka, topic)
            is_early = len(found) < len(expected) and found == expected[: len(found)]
            return Pending(f"{len(found)} of {len(expected)}") if is_early else (found,)

        try:
            (found,) = wait_for(f"the records of {topic}", read_all, SECONDS / 4)
        except WaitTimeout as e:
            raise AssertionError(str(e)) from e
        assert found == expected, f"{topic} has {found} instead of {expected}"


def in_data_dir(node: KafkaNode, command: str) -> str:
    """Runs a shell command in a node's data directory, and returns its output. Raises RackspanError."""
    return node.host.run(["sh", "-c", f"cd {shlex.quote(node.data_dir)} && {command}"])


def delete(kafka: KafkaRacks, offsets: dict[str, int]) -> None:
    """Deletes the records below an offset of each topic."""
    admin = AdminClient({"bootstrap.servers": kafka.bootstrap, "log_level": 0})
    wanted = [TopicPartition(topic, 0, offset) for topic, offset in offsets.items()]
    for deletion in admin.delete_records(wanted, request_timeout=SECONDS).values():
        deletion.result(SECONDS)
