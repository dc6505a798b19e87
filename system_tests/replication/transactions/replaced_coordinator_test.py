"""A Java job with default settings survives a transaction coordinator that was replaced behind a cut link."""

from harness.common.wait import wait_for
from harness.faults.network import cut
from system_tests.lib import outages
from system_tests.lib.base import RackTest
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.transactions import TRANSACTION_LOG, expect_committed

SOURCE, TARGET, OFFSETS = "orders", "copies", "__consumer_offsets"
SETTINGS = {"transaction.state.log.num.partitions": 1, "offsets.topic.num.partitions": 1}
RECORDS = 5


class ReplacedCoordinator(RackTest):
    """Broker 1 in rack a has only the transaction log. The job keeps reaching it."""

    @needs_networks
    def test_the_job_commits_at_the_successor(self) -> None:
        """The leaders add the job's partitions there, so broker 1 knows of no open transaction."""
        spec = self.spec("q:0,a:1,b:1,c:1", backend="netns", profile="kafka-defaults", settings=SETTINGS)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            topics = self.topics(kafka)
            topics.create(TRANSACTION_LOG, [[1, 2, 3]], cleanup_policy="compact", **TWO_RACKS)
            topics.create(OFFSETS, [[2, 3]], cleanup_policy="compact", **TWO_RACKS)
            for topic in (SOURCE, TARGET):
                topics.create(topic, [[2, 3]], **TWO_RACKS)
            job = self.copy(kafka, "job", SOURCE, TARGET, "all")
            self.produce(kafka, "before", SOURCE, RECORDS)
            expect_committed(self, kafka, TARGET, RECORDS)

            with cut(kafka.kafka, "a", events=self.run):
                loaded = "Completed loading transaction metadata"
                wait_for("a successor", lambda: kafka.logged("b1", loaded) or kafka.logged("c1", loaded), SECONDS)
                self.produce(kafka, "during", SOURCE, RECORDS)
                job.wait_totals("all copies", lambda totals: totals["copied"] == 2 * RECORDS, SECONDS)
            assert job.finish()["aborts"] == 0
            kafka.kafka.wait_healthy(SECONDS)
            expect_committed(self, kafka, TARGET, 2 * RECORDS)
