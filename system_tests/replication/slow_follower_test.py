"""Planned moves of a leader keep the records that it has acknowledged with acks=1, however far its follower lags."""

from collections.abc import Callable
from functools import partial

from confluent_kafka import KafkaError, Producer

from harness.admin.reassignment import lead, reassign
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.network import bandwidth_limited
from harness.recording.segments import end_offset
from system_tests.lib import expect
from system_tests.lib.base import RackTest
from system_tests.lib.electable_set import is_led
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS

RECORDS, BYTES, BANDWIDTH = 100, 100_000, "8mbit"  # The follower needs 10 s for them.


class SlowFollower(RackTest):
    """Broker 1 leads, and broker 2 follows behind a narrow link. The topics have default settings."""

    @needs_networks
    def test_a_move_waits_for_the_records(self) -> None:
        spec = self.spec("q:0,a:1,b:1", backend="netns", profile="kafka-defaults")
        with self.racks(spec, [expect.OVERTAKEN], shared=False) as kafka:
            cluster, kept = kafka.kafka, {}

            def elect() -> None:
                reassign(cluster, "election", {0: [2, 1]})
                lead(cluster, "election", [0])

            moves: dict[str, Callable[[], None]] = {
                "election": elect,
                "reassignment": lambda: reassign(cluster, "reassignment", {0: [2]}),
                "shutdown": lambda: cluster.stop("a1", seconds=SECONDS),
            }
            for topic, move in moves.items():
                self.topics(kafka).create(topic, [[1, 2]], min_insync_replicas=1, min_insync_racks=1)
                with bandwidth_limited(cluster, "b1", BANDWIDTH, events=self.run):
                    _write(kafka, topic)
                    assert end_offset(kafka.broker(2), topic) < RECORDS / 2, "the follower does not lag"
                    move()
                wait_for(f"broker 2 to lead {topic}", partial(is_led, kafka, topic, 2), SECONDS)
                kept[topic] = end_offset(kafka.broker(2), topic)
            assert kept == dict.fromkeys(moves, RECORDS), f"of {RECORDS} records, the moves have kept {kept}"


def _write(kafka: KafkaRacks, topic: str) -> None:
    errors: list[KafkaError | None] = []
    producer = Producer({"bootstrap.servers": kafka.bootstrap, "acks": 1, "batch.num.messages": 1, "log_level": 0})
    producer.produce(topic, b"", on_delivery=lambda error, _: errors.append(error))
    producer.flush(SECONDS)  # The first write waits for the controller.
    for _ in range(RECORDS - 1):
        producer.produce(topic, bytes(BYTES), on_delivery=lambda error, _: errors.append(error))
    producer.flush(SECONDS)
    assert errors == [None] * RECORDS, f"{topic}: {len(errors)} of {RECORDS} responses, errors: {set(errors)}"
