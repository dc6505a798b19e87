"""Logs lose records in the middle, at the end or at the start, and no acknowledged record is lost with them."""

import shlex
from functools import partial

from confluent_kafka import TopicPartition
from confluent_kafka.admin import AdminClient

from harness.cluster.node import KafkaNode
from harness.common.wait import wait_for
from harness.faults.power import JOURNAL, SEGMENT_LIST
from system_tests.lib import acks, expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.electable_set import is_led
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.writers import Writers

# Rolled segments stay above the stored recovery point, and log start offsets are stored at a clean shutdown only.
SETTINGS = {**acks.CALM, "log.initial.task.delay.ms": 3_600_000}


class ShrinkingLogs(RackTest):
    """Broker 1 has the damaged log. It leads at the end, when the records are read."""

    def test_a_hole_and_a_lost_tail_are_fetched_again(self) -> None:
        """No machine reboots. Either loss ends the proof of an intact disk, and chown does not."""
        with self.racks(self.spec("a:1,b:1", settings=SETTINGS), outages.ALLOWED, shared=False) as kafka:
            node = kafka.node("a1")
            writers = Writers(self, kafka)
            writers.add("rolling", [[1, 2]], "all", segment_ms=500, **TWO_SITES)
            wait_for("four segments", partial(succeeds, node, "test $(ls rolling-0/*.log | wc -l) -ge 4"), SECONDS)
            hole = "truncate --size=0 $(ls rolling-0/*.log | sed -n 2p)"
            hole += f" && rm -f rolling-0/{SEGMENT_LIST}"  # As if that segment had not been flushed.
            tail = "truncate --size=-10 $(find rolling-0/*.log -size +0 | tail -n 1)"
            for damage in (hole, tail):
                writers.wait_writable()
                outages.crash(kafka, "b1")
                outages.crash(kafka, "a1")
                assert succeeds(node, f"{damage} && rm -f {JOURNAL}")  # A replay could repair the damage.
                kafka.kafka.start("a1")
                outages.expect_no_leader(kafka, "rolling")
                kafka.kafka.start("b1")
            writers.wait_writable()
            wait_for("the set-aside segments to go", partial(succeeds, node, "test ! -e rolling-0/set-aside"), SECONDS)

            outages.crash(kafka, "b1")
            outages.crash(kafka, "a1")
            assert succeeds(node, "chown -R $(id -u) .")
            kafka.kafka.start("a1")
            wait_for("broker 1 to lead alone", partial(is_led, kafka, "rolling", 1), SECONDS)
            kafka.kafka.start("b1")
            writers.wait_writable()
            writers.finish()

    def test_an_emptied_log_returns_after_an_unclean_election(self) -> None:
        """Its log start is above the new records. It has to fetch them, and to keep them over a crash."""
        with self.racks(self.spec("a:1,b:1", settings=SETTINGS), outages.ALLOWED, shared=False) as kafka:
            topics = self.topics(kafka)
            topics.create("orders", [[1, 2]], **TWO_SITES)
            outages.degrade(topics, "orders", "1h")
            kafka.kafka.stop("b1")
            expect.all_acknowledged(self.produce(kafka, "old", "orders", 40), 40)
            admin = AdminClient({"bootstrap.servers": kafka.bootstrap, "log_level": 0})
            for deletion in admin.delete_records([TopicPartition("orders", 0, 40)]).values():
                deletion.result(SECONDS)
            kafka.kafka.stop("a1")
            kafka.kafka.start("b1")
            kafka.tool("kafka-leader-election.sh", "--election-type=unclean", "--topic=orders", "--partition=0")
            wait_for("broker 2 to lead", partial(is_led, kafka, "orders", 2), SECONDS)
            new = self.produce(kafka, "new", "orders", 20)
            expect.all_acknowledged(new, 20)

            kafka.kafka.start("a1")
            kafka.wait_in_sync("orders")
            kafka.kafka.stop("b1")
            outages.crash(kafka, "a1")
            kafka.kafka.start(["a1", "b1"])
            wait_for("broker 1 to lead", partial(is_led, kafka, "orders", 1), SECONDS)
            kafka.wait_in_sync("orders")
            expect.once_each([new], self.read(kafka, "orders"))


def succeeds(node: KafkaNode, command: str) -> bool:
    """Runs a shell command in the data directory."""
    return node.host.shell(f"cd {shlex.quote(node.data_dir)} && {command}").code == 0
