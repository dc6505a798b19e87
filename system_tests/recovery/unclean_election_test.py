"""An unclean election picks the longest log among the live replicas, not the first replica of the assignment."""

from functools import partial

from harness.common.wait import wait_for
from harness.faults.new_disk import replace_disk
from system_tests.lib import acks, outages
from system_tests.lib.base import RackTest
from system_tests.lib.electable_set import is_led
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.writers import Writers

UNCLEAN = "unclean.leader.election.enable"
SETTINGS = {**acks.CALM, "unclean.leader.election.interval.ms": 1000}
TOPICS = ("requested", "automatic", "only-empty")


class UncleanElection(RackTest):
    """Broker 1 is first in every assignment and returns with an empty disk. Broker 3 stays down."""

    def test_the_longest_log_wins_over_an_empty_disk(self) -> None:
        """Broker 2 has all records and is elected, on request or by the setting. Where only the empty disk is alive,
        the setting elects no replica, and the partition recovers when broker 3 returns.
        """
        with self.racks(self.spec("a:2,b:1", settings=SETTINGS), outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("requested", [[1, 2, 3]], acks.QUORUM, **TWO_SITES)
            writers.add("automatic", [[1, 2, 3]], "all", **TWO_SITES)
            writers.add("only-empty", [[1, 3]], "all", **TWO_SITES)
            writers.wait_writable()
            writers.pause()
            self.wait_metric(kafka, acks.ABOVE_RECORDS, 0)
            # Broker 2 leaves while two racks are in sync, so it is not eligible although it has every record.
            kafka.kafka.stop("a2")
            for topic in TOPICS:
                kafka.wait_in_sync(topic, {1, 3})
            outages.crash(kafka, "a1", "b1")
            replace_disk(kafka.node("a1"))
            kafka.kafka.start(["a1", "a2"])
            outages.expect_no_leader(kafka, *TOPICS)

            for topic in ("automatic", "only-empty"):
                self.topics(kafka).set(topic, UNCLEAN, "true")
            kafka.tool("kafka-leader-election.sh", "--election-type=unclean", "--topic=requested", "--partition=0")
            outages.wait_leaders(kafka, "requested", "automatic")
            for topic in ("requested", "automatic"):
                assert is_led(kafka, topic, 2) is True, f"{topic}: {is_led(kafka, topic, 2)}"
            outages.expect_no_leader(kafka, "only-empty")

            kafka.kafka.start("b1")
            wait_for("broker 3 to lead", partial(is_led, kafka, "only-empty", 3), SECONDS)
            writers.resume()
            writers.wait_writable()
            writers.finish()
