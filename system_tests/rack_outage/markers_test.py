"""The markers of a transaction that ends in an outage: refused, tried again at a measured pace, and written at last."""

import time

from confluent_kafka import KafkaError, Producer

from harness.common.wait import Pending, pause, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.rack import rack_down
from harness.spec.rackspan_level import at_level
from system_tests.lib import expect, wire
from system_tests.lib.acks import CALM
from system_tests.lib.base import RackTest
from system_tests.lib.transactions import TRANSACTION_LOG, begun, ended

INTERNAL = {
    "transaction.state.log.replication.factor": 2,
    "transaction.state.log.min.isr": 1,
    "transaction.state.log.num.partitions": 1,
}
MARKERS = "WriteTxnMarkers"
PAUSE_MS = 100  # between two attempts
LOOK_S, SECONDS = 3.0, 60.0


class Markers(RackTest):
    """One broker a rack; the topic requires both, the transaction log has its own minimum of one."""

    def test_refused_markers_are_sent_again_at_a_pace_and_end_the_transaction(self) -> None:
        """The transaction is prepared in the outage; its end is written when the rack is back, and the record once."""
        with self.racks(self.spec("a:1,b:1", settings=CALM | INTERNAL), shared=False) as kafka:
            topics = self.topics(kafka)
            topics.create(
                TRANSACTION_LOG, [[1, 2]], cleanup_policy="compact", min_insync_replicas=1, min_insync_racks=1
            )
            topics.create("t", [[1, 2]], min_insync_replicas=1, min_insync_racks=2)
            topics.create("free", [[1]])
            wait_for("a coordinator", lambda: transact(kafka, "first", "free"), SECONDS)
            producer = begun(kafka, "second", "t")
            with rack_down(kafka.kafka, "b", events=self.run):
                kafka.wait_in_sync("t", {1})
                error = ended(producer, 5)
                assert error in ("", "_TIMED_OUT"), f"the end of the transaction is refused: {error}"
                wait_for(
                    "a marker to be refused", lambda: refused(kafka) or Pending(str(kafka.errors(MARKERS))), SECONDS
                )
                before, began = refused(kafka), time.monotonic()
                pause(LOOK_S)
                attempts = refused(kafka) - before
                most = (time.monotonic() - began) * 1000 / PAUSE_MS + 1
                self.run.event("note", "markers", data={"refused": attempts, "at most": most})
                assert 0 < attempts <= most, f"{attempts} attempts, at most {most:.0f} are wanted"
                assert self.read(kafka, "t", committed=True) == []
            kafka.wait_in_sync("t", seconds=SECONDS)
            if error:
                assert not ended(producer, SECONDS), "the transaction does not end"
            expect.arrives("the record", lambda: self.read(kafka, "t", committed=True), SECONDS)
            assert len(self.read(kafka, "t", committed=True)) == 1

    def test_a_marker_waits_for_a_partition_without_a_leader(self) -> None:
        """Also at level 0. Stock Kafka takes such a partition for deleted, and completes without its marker."""
        with self.racks(self.spec("a:1,b:1", settings=CALM | INTERNAL, **at_level(0)), shared=False) as kafka:
            topics = self.topics(kafka)
            topics.create("offline", [[2]])
            topics.create("free", [[1]])
            wait_for("a coordinator", lambda: transact(kafka, "first", "free"), SECONDS)
            kafka.wait_in_sync("__transaction_state", seconds=SECONDS)
            producer = begun(kafka, "second", "offline")
            producer.produce("free", b"second")
            assert producer.flush(SECONDS) == 0, "not acknowledged"
            with rack_down(kafka.kafka, "b", events=self.run):
                wait_for("no leader", lambda: has_no_leader(producer, "offline"), SECONDS)
                assert not ended(producer, SECONDS), "the transaction is not committed"
                wait_for("the other marker", lambda: len(self.read(kafka, "free", committed=True)) == 2, SECONDS)
            kafka.wait_in_sync("offline", seconds=SECONDS)
            expect.arrives("the record", lambda: self.read(kafka, "offline", committed=True), SECONDS)
            assert len(self.read(kafka, "offline", committed=True)) == 1

    def test_a_request_whose_last_marker_has_no_replica_is_answered(self) -> None:
        """Stock Kafka sends no response if the earlier markers are already written, as with a single replica."""
        with self.racks(self.spec("a:1")) as kafka:
            self.topics(kafka).create("here", [[1]])
            errors = wire.abort_markers(kafka.bootstrap, ["here", "deleted"])
            assert errors == {"here": 0, "deleted": KafkaError.UNKNOWN_TOPIC_OR_PART}, errors


def has_no_leader(client: Producer, topic: str) -> bool:
    """True if a broker reports that the topic's partition has no leader."""
    return bool(client.list_topics(topic, timeout=5).topics[topic].partitions[0].leader == -1)


def refused(kafka: KafkaRacks) -> int:
    """Requests with markers that were refused since the test began."""
    return sum(kafka.errors(MARKERS).values())


def transact(kafka: KafkaRacks, name: str, topic: str) -> bool:
    """True if a transaction can be committed."""
    return not ended(begun(kafka, name, topic), SECONDS)
