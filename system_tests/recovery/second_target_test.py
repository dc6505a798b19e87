"""A reassignment that waits for a broker gets a second target."""

from contextlib import closing
from functools import partial

from kafka import KafkaAdminClient, TopicPartition

from harness.admin.reassignment import submit, wait_reassigned
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from system_tests.lib import acks, expect
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.writers import Writers

ORIGINAL, FIRST_TARGET = [1, 2], [1, 3]
SECOND_TARGETS = {"replaced": [1, 4], "extended": [1, 3, 4], "cancelled": [1, 3, 4]}


class SecondTarget(RackTest):
    """Brokers 3 and 4 are in rack c. Broker 3, which the first target adds, is down."""

    def test_replicas_of_the_first_target_still_count_as_added(self) -> None:
        """A target without broker 3 completes. A target with it waits for it and keeps the original replicas, and a
        cancellation returns to them.
        """
        allowed = [expect.OVERTAKEN, expect.NEW_REPLICA]
        with self.racks(self.spec("a:1,b:1,c:2", settings=PATIENT), allowed, shared=False) as kafka:
            writers = Writers(self, kafka)
            for topic in SECOND_TARGETS:
                # A reassignment cannot be cancelled while an added replica is in the electable set.
                writers.add(topic, [ORIGINAL], "all" if topic == "cancelled" else acks.QUORUM, **TWO_RACKS)
            writers.wait_writable()
            kafka.kafka.stop("c1")
            for topic, target in SECOND_TARGETS.items():
                submit(kafka.kafka, topic, {0: FIRST_TARGET})
                submit(kafka.kafka, topic, {0: target})
            wait_reassigned(kafka.kafka, "replaced", {0: SECOND_TARGETS["replaced"]})
            for topic in ("extended", "cancelled"):
                wait_for(f"broker 4 to be in sync for {topic}", partial(is_in_sync, kafka, topic, 4), SECONDS)

            with closing(KafkaAdminClient(bootstrap_servers=kafka.kafka.alive_brokers())) as admin:
                ongoing = {
                    where.topic: (sorted(found["adding_replicas"]), found["removing_replicas"])
                    for where, found in admin.list_partition_reassignments().items()
                }
                assert ongoing == dict.fromkeys(("extended", "cancelled"), ([3, 4], [2])), ongoing
                errors = admin.alter_partition_reassignments({TopicPartition("cancelled", 0): None})
                assert not any(errors.values()), errors
            wait_reassigned(kafka.kafka, "cancelled", {0: ORIGINAL})

            kafka.kafka.start("c1")
            wait_reassigned(kafka.kafka, "extended", {0: SECOND_TARGETS["extended"]})
            writers.wait_writable()
            writers.finish()


def is_in_sync(kafka: KafkaRacks, topic: str, broker: int) -> bool | Pending:
    """Checks whether a broker is in the ISR of the topic's only partition."""
    isr = kafka.in_sync(topic)[0]
    return broker in isr or Pending(f"ISR {sorted(isr)}")
