"""A preferred leader outside the electable set is elected while acks=min.insync.replicas is written."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

from harness.admin.reassignment import lead, reassign
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.spec.profiles import TIMEOUTS_ONLY
from system_tests.lib import acks, expect
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.electable_set import electable_set, is_led
from system_tests.lib.outages import SECONDS, TWO_RACKS

# Broker 4 never gets enough bytes for an early response, so each of its fetches takes 300 ms.
SLOW = {"c1": {"settings": {"replica.fetch.min.bytes": 1_000_000, "replica.fetch.wait.max.ms": 300}}}
# Replicas of each topic at first, and with the new preferred leader. Broker 2 shares the rack of broker 1, so a set
# with both is larger than necessary. Broker 4 is too slow to be chosen for a set.
MOVES = {"same-rack": ([1, 2, 3], [2, 1, 3]), "slow": ([1, 3, 4], [4, 1, 3])}


class PreferredLeader(RackTest):
    """Brokers 1 and 2 are in rack a, broker 3 is in rack b and broker 4 is in rack c."""

    def test_elected_on_request(self) -> None:
        """A preferred election succeeds and loses no record."""
        with self.preferred_replicas_changed({"auto.leader.rebalance.enable": False}) as kafka:
            for topic in MOVES:
                lead(kafka.kafka, topic, [0])

    def test_elected_by_balancing(self) -> None:
        """The controller's periodic balancing moves the leaders without a request."""
        with self.preferred_replicas_changed({"leader.imbalance.check.interval.seconds": 2}) as kafka:
            for topic, (_, wanted) in MOVES.items():
                wait_for(f"broker {wanted[0]} to lead {topic}", partial(is_led, kafka, topic, wanted[0]), SECONDS)

    @contextmanager
    def preferred_replicas_changed(self, settings: dict[str, object]) -> Iterator[KafkaRacks]:
        """Reorders the replicas of topics under load. After the block, checks the leaders and every record."""
        spec = self.spec("a:2,b:1,c:1", settings={**PATIENT, **TIMEOUTS_ONLY, **settings}, nodes=SLOW)
        with self.racks(spec, [expect.OVERTAKEN], shared=False) as kafka:
            producers = {}
            for topic, (first, _) in MOVES.items():
                self.topics(kafka).create(topic, [first], **TWO_RACKS)
                producers[topic] = self.producer(
                    kafka, topic, topic, acks=acks.QUORUM, rate=100, delivery_timeout_ms=240000, close_seconds=60
                )
            for topic in MOVES:
                wait_for(f"the electable set of {topic} to be 1 and 3", partial(is_near, kafka, topic), SECONDS)
            for topic, (_, wanted) in MOVES.items():
                reassign(kafka.kafka, topic, {0: wanted})
            yield kafka
            moved = self.run.event("note", "leaders moved", "point", {})
            for topic, producer in producers.items():
                acks.wait_acknowledged(producer, moved, 100)
                assert is_led(kafka, topic, MOVES[topic][1][0]) is True, f"the preferred leader of {topic} did not stay"
                sent = producer.end()
                expect.all_acknowledged(sent, len(sent))
                read = self.read(kafka, topic)
                expect.once_each([sent], read)
                expect.in_order(read)


def is_near(kafka: KafkaRacks, topic: str) -> bool:
    """Checks whether the electable set consists of brokers 1 and 3."""
    return electable_set(kafka, topic).members == {1, 3}
