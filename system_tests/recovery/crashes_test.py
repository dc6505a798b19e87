"""Partitions get a leader after crashes without an operator, and the leader has every acknowledged record."""

from harness.faults.new_disk import replace_disk
from harness.faults.power import lose_unflushed
from system_tests.lib import acks, outages
from system_tests.lib.base import RackTest
from system_tests.lib.outages import EVERY_ORDER, TWO_RACKS, TWO_SITES
from system_tests.lib.writers import Writers

# Brokers 1 and 2 are in rack a, so an electable set that spans two racks is broker 3 and one of them.
RACKS = "a:2,b:1"
BROKERS = ["a1", "a2", "b1"]


class Crashes(RackTest):
    """Producers with acks=all and acks=min.insync.replicas write throughout. No test requests an election."""

    def test_an_empty_disk_is_not_elected(self) -> None:
        """A leader and the other member of its electable set crash, then the last broker. The leader loses its disk."""
        with self.racks(self.spec(RACKS, settings=acks.CALM), outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
            writers.add("all", EVERY_ORDER, "all", **TWO_RACKS)
            writers.wait_writable()
            outages.crash(kafka, "a1", "b1")
            outages.crash(kafka, "a2")
            replace_disk(kafka.node("a1"))
            kafka.kafka.start(BROKERS)
            outages.wait_leaders(kafka)
            writers.wait_writable()
            writers.finish()

    def test_two_brokers_and_then_the_whole_cluster_crash(self) -> None:
        """All disks stay intact. The second crash includes the controller."""
        with self.racks(self.spec(RACKS, settings=acks.CALM), outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
            writers.add("all", EVERY_ORDER, "all", **TWO_RACKS)
            writers.add("quorum-without-racks", EVERY_ORDER, acks.QUORUM, min_insync_replicas=2)
            writers.wait_writable()
            for crashed in (["a1", "b1"], [*BROKERS, "ctrl-1"]):
                outages.crash(kafka, *crashed)
                kafka.kafka.start(crashed)
                outages.wait_leaders(kafka)
                writers.wait_writable()
                kafka.kafka.wait_in_sync()
            writers.finish()

    def test_a_degraded_site_restarts_alone(self) -> None:
        """Rack b stays down. The brokers of rack a crash twice with intact disks and lead again each time."""
        with self.racks(self.spec(RACKS, settings=acks.CALM), outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("one-copy", [[1, 3], [3, 2]], "all", **TWO_SITES)
            writers.add("two-copies", EVERY_ORDER, "all", **TWO_RACKS)
            writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
            writers.wait_writable()
            writers.pause()
            kafka.kafka.stop("b1")
            for topic in ("one-copy", "two-copies", "quorum"):
                outages.degrade(self.topics(kafka), topic, "1h")
            writers.resume()
            writers.wait_writable()
            for _ in range(2):
                outages.crash(kafka, "a1", "a2")
                kafka.kafka.start(["a1", "a2"])
                outages.wait_leaders(kafka)
                writers.wait_writable()
            kafka.kafka.start("b1")
            kafka.kafka.wait_in_sync()
            writers.finish()

    def test_a_broker_that_lost_records_returns_first(self) -> None:
        """The last leader's disk ignores flushes, loses power and runs alone. A second crash does not make it look
        intact, and a restart of the controller does not end the wait.
        """
        with self.racks(self.spec(RACKS, settings=acks.CALM), outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
            writers.add("all", EVERY_ORDER, "all", **TWO_RACKS)
            writers.add("two-sites", [[1, 3]], "all", **TWO_SITES)
            writers.wait_writable()
            outages.crash(kafka, "a2", "b1")
            outages.crash(kafka, "a1")
            assert lose_unflushed(kafka.node("a1"), "torn", flushed_too=True).cuts, "no record was removed"
            kafka.kafka.start("a1")
            outages.expect_no_leader(kafka, "quorum", "all", "two-sites")
            outages.crash(kafka, "a1", "ctrl-1")
            kafka.kafka.start(["a1", "ctrl-1"])
            outages.expect_no_leader(kafka, "quorum", "all", "two-sites")
            kafka.kafka.start(["a2", "b1"])
            outages.wait_leaders(kafka)
            writers.wait_writable()
            writers.finish()
