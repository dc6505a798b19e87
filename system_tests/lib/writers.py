"""Several topics that are written throughout a test, and the check that they keep their acknowledged records."""

import time
from collections.abc import Iterable, Sequence
from functools import partial

from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.ducktape_support.load_service import Acks, LoadService
from system_tests.lib import acks, expect
from system_tests.lib.base import RackTest

SECONDS = 120.0
_RATE = 4  # records per second and partition
_RECORDS = 3  # acknowledgements that show that a partition accepts writes


class Writers:
    """One idempotent Java producer for each topic. Methods that take topics use all of them if none is named."""

    def __init__(
        self, test: RackTest, kafka: KafkaRacks, properties: dict[str, str] | None = None, rate: int = _RATE
    ) -> None:
        # A rebootstrap would drop the metadata while all brokers are down, and send() would time out without it.
        self._properties = {"retry.backoff.ms": "500", "metadata.recovery.strategy": "none"} | (properties or {})
        self._test = test
        self._kafka = kafka
        self._rate = rate
        self._partitions: dict[str, int] = {}
        self._producers: dict[str, LoadService] = {}

    def add(self, topic: str, assignment: Sequence[Sequence[int]], mode: str, **settings: object) -> None:
        """Creates a topic and starts its producer with that value of acks. Settings have `_` for `.`."""
        self._test.topics(self._kafka).create(topic, assignment, **settings)
        self._partitions[topic] = len(assignment)
        self._producers[topic] = self._test.producer(
            self._kafka,
            topic,
            topic,
            acks=mode,
            rate=self._rate * len(assignment),
            delivery_timeout_ms=900_000,
            close_seconds=60,
            properties=self._properties,
        )

    def wait_writable(self, *topics: str) -> None:
        """Waits until every partition has acknowledged records that were sent after this call. Raises WaitTimeout."""
        since = time.time_ns()
        for topic in self._named(topics):
            wait_for(f"{topic} to accept writes", partial(self._acknowledged, topic, since), SECONDS, every=0.3)

    def pause(self, *topics: str) -> None:
        """Stops sending and waits for the responses to all records sent so far. Raises WaitTimeout."""
        for topic in self._named(topics):
            self._producers[topic].process.pause()
        for topic in self._named(topics):
            acks.wait_answered(self._producers[topic])

    def resume(self, *topics: str) -> None:
        """Continues sending."""
        for topic in self._named(topics):
            self._producers[topic].process.resume()

    def records(self, topic: str, since_ns: int = 0) -> Acks:
        """Returns the records sent to a topic so far, or those due since that time."""
        return self._producers[topic].records(since_ns)

    def finish(self) -> None:
        """Stops the producers and checks that each record is in its log once, at the offset it was acknowledged for."""
        sent = {topic: producer.end() for topic, producer in self._producers.items()}
        for topic, records in sent.items():
            try:
                expect.once_each([records], self._test.read(self._kafka, topic))
                expect.all_acknowledged(records, len(records))
            except AssertionError as e:
                e.add_note(f"topic: {topic}")
                raise

    def _named(self, topics: Iterable[str]) -> list[str]:
        return list(topics) or list(self._producers)

    def _acknowledged(self, topic: str, since_ns: int) -> bool | Pending:
        found = [row["partition"] for row in self.records(topic, since_ns).ok]
        late = [p for p in range(self._partitions[topic]) if found.count(p) < _RECORDS]
        return Pending(f"partitions {late} do not") if late else True
