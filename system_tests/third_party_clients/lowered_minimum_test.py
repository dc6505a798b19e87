"""An idempotent librdkafka producer writes nothing twice when a minimum is lowered between two requests in flight."""

import logging
import re
from collections import Counter
from functools import partial
from typing import Any

from confluent_kafka import KafkaError, Producer

from harness.common.wait import Pending, wait_for
from harness.recording.segments import end_offset
from system_tests.lib import acks
from system_tests.lib.base import RackTest
from system_tests.lib.held_follower import SECONDS, HeldFollower, holding
from system_tests.third_party_clients.lines import TopicLines, differences

APPENDED, REJECTED, BARRIER = "appended", "rejected", "barrier"
RACKS = "min.insync.racks"


class LoweredMinimum(RackTest):
    """A broker handles the requests of a connection in turn, so a write that waits for a follower delays the rest."""

    def test_no_duplicates(self) -> None:
        """One batch is in the log but unacknowledged. In another topic, the shortage ends between two batches."""
        with self.racks(self.spec("a:1,b:1,c:1", **holding("b1", "c1")), shared=False) as kafka:
            topics = self.topics(kafka)
            lost, slow = (HeldFollower(kafka.bootstrap, topics, broker, [1]) for broker in (2, 3))
            for topic in (APPENDED, REJECTED):
                topics.create(topic, [[1, 2]], min_insync_replicas=1, min_insync_racks=2, flush_before_ack="false")
            topics.create(BARRIER, [[1, 3]], min_insync_replicas=1)
            writer = _Writer(kafka.bootstrap)
            for topic, follower in {APPENDED: lost, REJECTED: lost, BARRIER: slow}.items():
                writer.send(topic)
                follower.release_until(f"the first record of {topic}", writer.answered)

            def wait_appended(topic: str, records: int) -> None:
                wait_for(f"{records} records in {topic}", partial(acks.holds, kafka, 1, topic, records), SECONDS)

            writer.send(APPENDED)
            wait_appended(APPENDED, 2)
            kafka.kafka.stop("b1")
            kafka.wait_in_sync(REJECTED, {1})
            writer.send(BARRIER)
            wait_appended(BARRIER, 2)
            for topic in (REJECTED, BARRIER, REJECTED):
                writer.send(topic)
            slow.release()
            wait_appended(BARRIER, 3)
            assert end_offset(kafka.broker(1), REJECTED) == 1, "the first of the two batches was not rejected"

            topics.set(REJECTED, RACKS, 1)
            self.wait_metric(kafka, "kafka_cluster_Partition_UnderMinRackIsr", 0, topic=REJECTED)
            slow.release()
            wait_appended(REJECTED, 3)
            topics.set(APPENDED, RACKS, 1)
            wait_for("all records to be acknowledged", writer.answered, SECONDS)

            assert not writer.errors, writer.errors
            for topic, sent in writer.sent.items():
                lines = TopicLines(kafka.bootstrap, topic)
                end = end_offset(kafka.broker(1), topic)
                found = wait_for(f"{topic} to be read", partial(_values, lines, end), SECONDS)
                lines.close()
                wanted = [str(number) for number in range(sent)]
                assert found == wanted, f"{topic} has {found}: {differences(found, wanted)}"


def _values(lines: TopicLines, records: int) -> list[str] | Pending:
    found = [value.decode() for _, value in lines.records()]
    return found if len(found) >= records else Pending(f"{found}")


class _Writer(logging.Handler):
    """An idempotent producer that sends one numbered record per request. Its debug log shows when a request is made."""

    def __init__(self, bootstrap: str) -> None:
        super().__init__()
        self.sent: Counter[str] = Counter()
        self.errors: list[str] = []
        self._requested: set[tuple[str, int]] = set()
        logger = logging.Logger("librdkafka")  # private, so that the debug lines reach no other handler
        logger.addHandler(self)
        settings = {"bootstrap.servers": bootstrap, "enable.idempotence": True, "linger.ms": 0, "debug": "msg"}
        timeouts = {"request.timeout.ms": 120_000, "socket.timeout.ms": 150_000}
        self._producer = Producer({**settings, **timeouts, "batch.num.messages": 1, "logger": logger})

    def emit(self, record: logging.LogRecord) -> None:
        """Notes the topic and the message number of each request."""
        if found := re.search(r"(\w+) \[0\]: Produce MessageSet with .*MsgId (\d+)", record.getMessage()):
            self._requested.add((found[1], int(found[2])))

    def send(self, topic: str) -> None:
        """Produces the next record of the topic, and waits until its request is queued on the connection."""
        self._producer.produce(topic, str(self.sent[topic]).encode(), partition=0, on_delivery=self._delivered)
        self.sent[topic] += 1

        def requested() -> bool | Pending:
            self._producer.poll(0.05)
            return (topic, self.sent[topic]) in self._requested or Pending(f"{self._requested}")

        wait_for(f"a request to {topic}", requested, SECONDS)

    def answered(self) -> bool | Pending:
        """Returns True once every record has its response."""
        left = self._producer.flush(0.2)
        return left == 0 or Pending(f"{left} left")

    def _delivered(self, error: KafkaError | None, _: Any) -> None:
        if error is not None:
            self.errors.append(error.name())
