"""Upgrades from the release without a feature level, with data that it wrote (docs/operations/upgrade-rackspan.md)."""

from __future__ import annotations

import re

from harness.admin.cluster_defaults import default_of
from harness.admin.topics import MIN_RACKS
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.spec.cluster_spec import ClusterSpec
from system_tests.lib import acks, expect, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.releases import needs_release, release
from system_tests.lib.writers import Writers

UNVERSIONED = "d2a541629b"
REPLICAS = [[1, 2, 3]]


class UnversionedUpgrade(RackTest):
    """Topic `stored` has its own min.insync.racks=2, and `static` takes it from the brokers' server.properties."""

    @needs_release(UNVERSIONED)
    def test_a_rolling_upgrade_keeps_the_guarantee_throughout(self) -> None:
        """Rack b fails while it still runs the old release, and again after the level was raised."""
        with self.racks(self.old_cluster(), outages.ALLOWED, shared=False) as kafka:
            writers = self.write(kafka)
            for name in ("a1", "ctrl-1", "a2"):
                self.upgrade(kafka, name)
            assert not is_raised(kafka)
            self.one_rack_is_rejected(kafka, "mixed")
            writers.wait_writable()
            self.upgrade(kafka, "b1")
            self.is_at_level_1(kafka, writers)

    @needs_release(UNVERSIONED)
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
        return self.spec("a:2,b:1", distribution=str(release(UNVERSIONED).home), settings=PATIENT, nodes=nodes)

    def write(self, kafka: KafkaRacks) -> Writers:
        """Creates the topics, and starts producers of the old release that run until the end."""
        self.topics(kafka).create("stored", REPLICAS, min_insync_replicas=2, min_insync_racks=2)
        self.topics(kafka).create("static", REPLICAS, min_insync_replicas=2)
        writers = Writers(self, kafka)
        writers.add("quorum", REPLICAS, acks.QUORUM, min_insync_replicas=2)
        writers.wait_writable()
        assert default_of(kafka.bootstrap.split(","), MIN_RACKS) is None
        return writers

    def upgrade(self, kafka: KafkaRacks, name: str) -> None:
        """Restarts one node from this distribution."""
        kafka.kafka.stop(name)
        kafka.kafka.start(name, distribution=self.spec("a:1").distribution)
        kafka.kafka.wait_in_sync()

    def one_rack_is_rejected(self, kafka: KafkaRacks, label: str) -> None:
        """Stops rack b, finds that both topics reject writes, and starts it again."""
        kafka.kafka.stop("b1")
        for topic in ("stored", "static"):
            kafka.wait_in_sync(topic, {1, 2})
            expect.all_ended_with(self.produce(kafka, f"{label}-{topic}", topic, 5, retries=0), 5, expect.REFUSED)
        kafka.kafka.start("b1")
        kafka.kafka.wait_in_sync()

    def is_at_level_1(self, kafka: KafkaRacks, writers: Writers) -> None:
        """The controller raises the level by itself, and no write of the running producer has failed."""
        wait_for("the controller to raise the level", lambda: is_raised(kafka), 120)
        assert default_of(kafka.bootstrap.split(","), MIN_RACKS) == "2"
        self.one_rack_is_rejected(kafka, "raised")
        writers.wait_writable()
        writers.finish()


def is_raised(kafka: KafkaRacks) -> bool:
    """True if rackspan.version is at level 1. A broker of the old release does not list the feature."""
    described = kafka.tool("kafka-features.sh", "describe")
    return re.search(r"Feature: rackspan\.version\s.*FinalizedVersionLevel: 1\b", described) is not None
