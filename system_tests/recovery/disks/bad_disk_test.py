"""Real file systems hang, fail and lose power under producers. These tests need root."""

import time
from pathlib import Path

from harness.cluster.cluster_view import view
from harness.cluster.disk_image import obstacle
from harness.common.wait import wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.file_system import disk_failed, disk_hung, mount_disks
from harness.faults.power import power_cut
from harness.recording.log_errors import Allowed
from system_tests.lib import acks, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.mounted_disks import (
    DISK_FAILED,
    add_second_disk,
    directory_gauge,
    has_hung_page_fault,
    needs_disks,
    wait_warning,
)
from system_tests.lib.outages import EVERY_ORDER, TWO_RACKS
from system_tests.lib.writers import Writers

_ERRORS = "kafka_network_RequestMetrics_Errors_total"
_ALLOWED = (
    *outages.ALLOWED,
    DISK_FAILED,
    Allowed("Could not find offset index file", "a power cut loses files that were never flushed"),
)


class BadDisk(RackTest):
    """Three racks with a broker each. Producers use acks=all and acks=min.insync.replicas."""

    @needs_disks("ext4")
    def test_writes_continue_and_nothing_is_lost(self) -> None:
        """A second disk hangs, fails and is replaced. Then another broker's only disk hangs and loses power."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=PATIENT), _ALLOWED, shared=False) as kafka:
            image = add_second_disk(kafka, "c1")
            writers = self._writers(kafka)
            with disk_hung(kafka.kafka, "c1", events=self.run):
                self._wait_writable(writers, "hung")
                wait_fenced(kafka, "c1")
                if not has_hung_page_fault(kafka.node("c1")):  # That stops the JVM, so it reports nothing.
                    expect_named(kafka, image.directory, "hung-directory", "LogDirectoryHung")
            kafka.kafka.wait_in_sync()
            kafka.try_tool("kafka-leader-election.sh", "--election-type", "preferred", "--all-topic-partitions")
            writers.wait_writable()
            timeouts = kafka.metric(_ERRORS, request="Produce", error="REQUEST_TIMED_OUT")
            with disk_failed(kafka.kafka, "c1", events=self.run):
                self._wait_writable(writers, "failed")
                assert kafka.metric(_ERRORS, request="Produce", error="REQUEST_TIMED_OUT") == timeouts
                expect_named(kafka, image.directory, "failed-directory", "LogDirectoryOffline")
                add_second_disk(kafka, "c1")
            kafka.kafka.wait_in_sync()

            mount_disks(kafka.kafka, "b1", "xfs" if not obstacle("xfs") else "ext4")
            kafka.kafka.wait_in_sync()
            with disk_hung(kafka.kafka, "b1", events=self.run):  # This disk holds the metadata log too.
                wait_fenced(kafka, "b1")
            with power_cut(kafka.kafka, "b1", events=self.run):
                writers.wait_writable()
            kafka.kafka.wait_in_sync()
            writers.finish()

    def _writers(self, kafka: KafkaRacks) -> Writers:
        writers = Writers(self, kafka)
        writers.add("all", EVERY_ORDER, "all", **TWO_RACKS)
        writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
        writers.wait_writable()
        return writers

    def _wait_writable(self, writers: Writers, fault: str) -> None:
        began = time.monotonic()
        writers.wait_writable()
        self.logger.info(f"{fault} disk: all partitions accepted writes after {time.monotonic() - began:.1f} s")


def wait_fenced(kafka: KafkaRacks, name: str) -> None:
    """Asks a1, because a broker with a hung disk does not respond. A second rack is fenced only after a minute."""
    broker, asked = kafka.node(name).node.id, [kafka.node("a1").node.endpoint]
    wait_for(f"{name} to be fenced", lambda: broker not in view(asked).racks, outages.SECONDS, every=0.5)


def expect_named(kafka: KafkaRacks, directory: Path, kind: str, gauge: str) -> None:
    """Waits until `status` names the directory of c1, and checks that the gauge of the alert does."""
    wait_warning(kafka, kind, directory)
    found = directory_gauge(kafka.node("c1"), gauge)
    assert [path for path, value in found.items() if value] == [str(directory)], found
