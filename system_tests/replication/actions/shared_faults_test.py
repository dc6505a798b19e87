"""Faults that hit every broker and end in turn move no leader and cost no record, as on stock Kafka."""

from collections.abc import Callable, Sequence
from functools import partial

from ducktape.mark import matrix

from harness.common.wait import pause
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.network import cut
from harness.faults.process import nodes_down
from system_tests.lib import networks, outages
from system_tests.lib.base import RackTest
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.shared_faults import PRODUCERS, SETTINGS, leaders
from system_tests.lib.writers import Writers

ASSIGNMENT = [[1, 3, 4], [3, 4, 1], [4, 1, 3]]
# A busy machine must not pause one broker for as long as the timeout, which would be no false alarm.
EARLY = {"broker.early.fencing.timeout.ms": 3000}
SHARED_S = 6.0
LATE_S = 5.0  # beyond the early timeout


class SharedFaults(RackTest):
    """Brokers 1, 3 and 4 have the replicas, in racks a, b and c. Broker 2 in rack a has none."""

    @matrix(stock=[True, False])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_no_leader_moves(self, stock: bool) -> None:
        """Producers with acks=1 or without idempotence would show a move as lost or duplicated records."""
        has_links = networks.can_be_had()
        spec = self.spec(
            "q:0,a:2,b:1,c:1",
            distribution="stock" if stock else "",
            profile="kafka-defaults",
            backend="netns" if has_links else "local",
            settings=SETTINGS if stock else SETTINGS | EARLY,
        )
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            writers = [self.writer(kafka, topic, stock) for topic in PRODUCERS]
            check = partial(expect_no_move, kafka, writers)
            check("brokers resume in turn", lambda: self.pause_together(kafka, ["a2", "b1", "c1"], "a1"))
            check("all nodes resume in turn", lambda: self.pause_together(kafka, ["ctrl-1", "rack:a", "c1"], "b1"))
            check("the controller pauses", lambda: self.pause_alone(kafka, "ctrl-1"))
            if has_links:
                check("links return in turn", lambda: self.cut_all_links(kafka))

            # A planned move can lose or repeat these records on stock Kafka too, so none is in flight.
            for each in writers:
                each.pause()
            kafka.kafka.wait_in_sync(SECONDS)
            kafka.kafka.stop("c1")
            for each in writers:
                each.resume()
            check("a broker pauses while another rack is down", lambda: self.pause_alone(kafka, "a1"))
            for each in writers:
                each.finish()

    def writer(self, kafka: KafkaRacks, topic: str, stock: bool) -> Writers:
        """Creates one of the topics and starts its producer."""
        mode, idempotence = PRODUCERS[topic]
        writers = Writers(self, kafka, {"enable.idempotence": idempotence, "request.timeout.ms": "120000"})
        writers.add(topic, ASSIGNMENT, mode, **({"min_insync_replicas": 2} if stock else TWO_RACKS))
        return writers

    def pause_together(self, kafka: KafkaRacks, first: list[str], last: str) -> None:
        """Pauses nodes at the same moment, and resumes one of them late."""
        names = [node.name for node in kafka.kafka.select(first)]
        with nodes_down(kafka.kafka, [*names, last], how="pause", events=self.run):
            pause(SHARED_S)
            kafka.kafka.resume(names)
            pause(LATE_S)

    def pause_alone(self, kafka: KafkaRacks, node: str) -> None:
        """Pauses one node for longer than the early timeout."""
        with nodes_down(kafka.kafka, node, how="pause", events=self.run):
            pause(LATE_S)

    def cut_all_links(self, kafka: KafkaRacks) -> None:
        """Cuts every link between brokers, and heals those of rack a last."""
        with cut(kafka.kafka, "a", "b", events=self.run), cut(kafka.kafka, "a", "c", events=self.run):
            with cut(kafka.kafka, "b", "c", events=self.run):
                pause(LATE_S)
            pause(LATE_S - 1)


def expect_no_move(kafka: KafkaRacks, writers: Sequence[Writers], name: str, fault: Callable[[], None]) -> None:
    """Plays a fault under load, and compares the leaders once every partition accepts writes again."""
    for each in writers:
        each.wait_writable()
    before = leaders(kafka)
    fault()
    for each in writers:
        each.wait_writable()
    for topic in PRODUCERS:
        kafka.wait_in_sync(topic, {node.node.id for node in kafka.running()} - {2}, SECONDS)
    after = leaders(kafka)
    assert after == before, f"leaders moved when {name}: from {before} to {after}"
