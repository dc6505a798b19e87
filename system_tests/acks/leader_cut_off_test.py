"""A leader is cut off from the controller, and not from its producer and one follower: it does not learn that it leads
no more. What it acknowledges with acks=min.insync.replicas is lost at level 1 of rackspan.version, and kept at level 2.
"""

from contextlib import ExitStack
from itertools import product

from ducktape.mark import matrix

from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.network import cut
from harness.faults.process import nodes_down
from harness.spec.rackspan_level import at_level
from system_tests.lib import acks, expect
from system_tests.lib.base import RackTest
from system_tests.lib.networks import needs_networks

# A follower that is paused for less than a session stays in sync.
SETTINGS = {"broker.session.timeout.ms": 9000, "replica.lag.time.max.ms": 240000}
RECORDS = 50


class LeaderCutOff(RackTest):
    """Broker 1 and the controller are in rack a, which is cut off from the leader and the other follower."""

    @needs_networks
    @matrix(level=[1, 2])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_what_a_former_leader_acknowledges(self, level: int) -> None:
        """Level 1 loses in each trial; level 2 in none, whichever follower is in the set."""
        spec = self.spec("a:1,b:1,c:1", backend="netns", settings=SETTINGS, **at_level(level))
        with self.racks(spec, [expect.OVERTAKEN], shared=False) as kafka:
            trials = product(([2, 1, 3], [3, 1, 2]), (1, 2))
            lost = [self.lost(kafka, level, order, paused=order[place]) for order, place in trials]
        self.logger.info("level %s lost %s", level, lost)
        assert min(lost) >= RECORDS if level == 1 else not any(lost), f"records lost by trial: {lost}"

    def lost(self, kafka: KafkaRacks, level: int, order: list[int], paused: int) -> int:
        """The acknowledged records that one trial loses. The follower that is paused until the cut is not in a set."""
        topic = f"led-by-{order[0]}-without-{paused}"
        self.topics(kafka).create(topic, [order], min_insync_replicas=2, min_insync_racks=2)
        producer = self.producer(kafka, topic, topic, acks=acks.QUORUM, rate=100, delivery_timeout_ms=240000)
        producer.wait_totals("the producer to be warm", lambda t: t["acked"] >= 20)
        with ExitStack() as apart:
            with nodes_down(kafka.kafka, kafka.broker(paused).name, how="pause", events=self.run):
                acks.wait_acknowledged(producer, self.run.event("note", "one follower is left"), RECORDS)
                apart.enter_context(cut(kafka.kafka, "a", events=self.run))
            wait_next_epoch(kafka, "a1", topic)
            if level == 1 or paused == 1:  # else the former leader waits for broker 1, a member
                acks.wait_acknowledged(producer, self.run.event("note", "the leader leads no more"), RECORDS)
        for node in ("b1", "c1"):
            wait_next_epoch(kafka, node, topic)
        kafka.wait_in_sync(topic, {1, 2, 3}, 120)
        acks.wait_acknowledged(producer, self.run.event("note", "healed"), RECORDS)
        sent = producer.end()
        # Readers see what all in-sync replicas have.
        expect.all_acknowledged(self.produce(kafka, f"{topic}-last", topic, 1), 1)
        kept = {(r["producer"], r["seq"]) for r in self.read(kafka, topic)}
        return sum((r["producer"], r["seq"]) not in kept for r in sent.ok)


def wait_next_epoch(kafka: KafkaRacks, node: str, topic: str) -> None:
    """Waits until a broker knows that the first leader epoch is over. An admin client may ask one that does not."""
    line = rf"{topic}-0 .*starts at leader epoch [1-9]"
    wait_for(f"{node} to have another leader epoch", lambda: bool(kafka.logged(node, line, ["state-change.log"])), 120)
