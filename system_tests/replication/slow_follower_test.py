"""Planned moves of a leader wait until a slow in-sync follower has the records that were acknowledged with acks=1."""

from collections.abc import Callable
from functools import partial

from harness.admin.reassignment import lead, reassign, submit
from harness.common.wait import wait_for
from harness.faults.network import bandwidth_limited
from harness.recording.segments import end_offset
from system_tests.lib import expect, values
from system_tests.lib.base import RackTest
from system_tests.lib.electable_set import is_led
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS
from system_tests.lib.reassignments import cancelled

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
                    values.write(kafka, topic, "first", 1, acks="1")  # This write waits for the controller.
                    values.fill(kafka, topic, RECORDS - 1, BYTES, acks="1")
                    assert end_offset(kafka.broker(2), topic) < RECORDS / 2, "the follower does not lag"
                    move()
                wait_for(f"broker 2 to lead {topic}", partial(is_led, kafka, topic, 2), SECONDS)
                kept[topic] = end_offset(kafka.broker(2), topic)
            assert kept == dict.fromkeys(moves, RECORDS), f"of {RECORDS} records, the moves have kept {kept}"

    @needs_networks
    def test_a_cancellation_waits_for_the_records(self) -> None:
        """It removes broker 1, which the reassignment has added. Broker 3 is down, so the reassignment cannot end."""
        spec = self.spec("q:0,a:1,b:1,c:1", backend="netns", profile="kafka-defaults")
        with self.racks(spec, [expect.OVERTAKEN, expect.NEW_REPLICA], shared=False) as kafka:
            cluster = kafka.kafka
            self.topics(kafka).create("orders", [[2]], min_insync_replicas=1, min_insync_racks=1)
            cluster.stop("c1")
            submit(cluster, "orders", {0: [1, 2, 3]})
            kafka.wait_in_sync("orders", {1, 2}, SECONDS)
            lead(cluster, "orders", [0])
            with bandwidth_limited(cluster, "b1", BANDWIDTH, events=self.run):
                values.write(kafka, "orders", "first", 1, acks="1")
                values.fill(kafka, "orders", RECORDS - 1, BYTES, acks="1")
                assert end_offset(kafka.broker(2), "orders") < RECORDS / 2, "the follower does not lag"
                cancelled(kafka, "orders", [1, 2, 3])
            wait_for("broker 2 to lead", partial(is_led, kafka, "orders", 2), SECONDS)
            kept = end_offset(kafka.broker(2), "orders")
            assert kept == RECORDS, f"of {RECORDS} records, the cancellation has kept {kept}"
