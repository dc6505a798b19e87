"""The upgrade from the release without a feature level (docs/operations/upgrade-rackspan.md)."""

from harness.admin.cluster_defaults import default_of
from harness.admin.topics import MIN_RACKS
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.spec.cluster_spec import ClusterSpec
from system_tests.lib import acks, expect, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.releases import COMMITS, UNVERSIONED, needs_release, release
from system_tests.lib.upgrades import level
from system_tests.lib.writers import Writers

FIRST = COMMITS[UNVERSIONED]
REPLICAS = [[1, 2, 3]]


class UnversionedUpgrade(RackTest):
    """Topic `stored` has its own min.insync.racks=2, and `static` takes it from the brokers' server.properties."""

    @needs_release(FIRST)
    def test_a_full_stop_upgrade_keeps_the_guarantee(self) -> None:
        """All nodes stop, and start from this distribution."""
        with self.racks(self.old_cluster(), outages.ALLOWED, shared=False) as kafka:
            writers = self.write(kafka)
            kafka.kafka.stop("brokers")
            kafka.kafka.stop("controllers")
            kafka.kafka.start("all", distribution=self.spec("a:1").distribution)
            kafka.kafka.wait_in_sync()
            self.is_at_level_1(kafka, writers)

    def old_cluster(self) -> ClusterSpec:
        """Two brokers in rack a and one in rack b."""
        nodes = {name: {"settings": {MIN_RACKS: 2}} for name in ("a1", "a2", "b1")}
        return self.spec("a:2,b:1", distribution=str(release(FIRST).home), settings=PATIENT, nodes=nodes)

    def write(self, kafka: KafkaRacks) -> Writers:
        """Creates the topics, and starts producers of the old release that run until the end."""
        self.topics(kafka).create("stored", REPLICAS, min_insync_replicas=2, min_insync_racks=2)
        self.topics(kafka).create("static", REPLICAS, min_insync_replicas=2)
        writers = Writers(self, kafka)
        writers.add("quorum", REPLICAS, acks.QUORUM, min_insync_replicas=2)
        writers.wait_writable()
        assert default_of(kafka.bootstrap.split(","), MIN_RACKS) is None
        return writers

    def one_rack_is_rejected(self, kafka: KafkaRacks) -> None:
        """Stops rack b, finds that both topics reject writes, and starts it again."""
        kafka.kafka.stop("b1")
        for topic in ("stored", "static"):
            kafka.wait_in_sync(topic, {1, 2})
            expect.all_ended_with(self.produce(kafka, f"rejected-{topic}", topic, 5, retries=0), 5, expect.REFUSED)
        kafka.kafka.start("b1")
        kafka.kafka.wait_in_sync()

    def is_at_level_1(self, kafka: KafkaRacks, writers: Writers) -> None:
        """The controller raises the level by itself, and no write of the running producer has failed."""
        wait_for("the controller to raise the level", lambda: level(kafka) == 1, 120)
        assert default_of(kafka.bootstrap.split(","), MIN_RACKS) == "2"
        self.one_rack_is_rejected(kafka)
        writers.wait_writable()
        writers.finish()
