"""The exactly-once job of the load client's command `cycles`, with librdkafka and its older transaction protocol."""

import time
from collections.abc import Mapping
from contextlib import closing

from confluent_kafka import Consumer, Producer, TopicPartition

from harness.benchmark.scorecard.loads import Topic

_RECORD = bytes(1000)
_WAIT_S = 120.0


class RdkafkaJob:
    """Its connections use the network of the thread that creates it. All methods raise KafkaException."""

    def __init__(self, name: str, bootstrap: str, topic: Topic, settings: Mapping[str, str]) -> None:
        common = {"bootstrap.servers": bootstrap, "log_level": 0}
        with closing(Consumer({**common, "group.id": name})) as consumer:
            self._group = consumer.consumer_group_metadata()
        self._topic = topic
        self._offset = 0
        self._producer = Producer({**common, "transactional.id": name, **settings})
        self._producer.init_transactions(_WAIT_S)
        # Otherwise the first record waits for librdkafka's next periodic look at unknown topics.
        self._producer.list_topics(topic.name, _WAIT_S)

    def time_cycles(self, seconds: float) -> float:
        """Commits for so long; returns the mean seconds of a cycle. No earlier markers delay the first, so it is left
        out.
        """
        deadline = time.monotonic() + seconds
        self._cycle()
        began, cycles = time.monotonic(), 0
        while not cycles or time.monotonic() < deadline:
            self._cycle()
            cycles += 1
        return (time.monotonic() - began) / cycles

    def close(self) -> None:
        """Ends the client's threads."""
        del self._producer

    def _cycle(self) -> None:
        producer, topic = self._producer, self._topic
        producer.begin_transaction()
        for partition in range(topic.partitions):
            producer.produce(topic.name, _RECORD, partition=partition)
        self._offset += 1
        producer.send_offsets_to_transaction([TopicPartition(topic.name, 0, self._offset)], self._group, _WAIT_S)
        producer.commit_transaction(_WAIT_S)
