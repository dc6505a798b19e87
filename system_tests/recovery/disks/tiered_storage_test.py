"""Tiered storage through a rack outage, a recovery and replaced disks, while producers write at full speed."""

import tempfile
from contextlib import ExitStack
from pathlib import PurePath

from harness.admin.reassignment import lead
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.new_disk import disk_replaced
from system_tests.lib import expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.bulk import SECONDS, BulkProducer, expect_once_in_order
from system_tests.lib.outages import TWO_RACKS
from system_tests.lib.tiered import TIERED, tiered_settings

ASSIGNMENT = [[1, 2, 3], [3, 1, 2]]  # one leader in each rack
PARTITIONS = list(range(len(ASSIGNMENT)))
SCOPES: dict[str, dict[str, str]] = {"all": {}, "quorum": {"acks_all_scope": "min.insync.replicas"}}
RECORD_BYTES = 4000


class TieredStorage(RackTest):
    """The remote store is a shared folder, and its metadata is in Kafka's own topic, which also requires two racks."""

    def test_records_survive_an_outage_a_recovery_and_new_disks(self) -> None:
        """Each step begins with segments that exist only in the remote store."""
        with tempfile.TemporaryDirectory(prefix="rackspan-tiered-") as store:
            spec = self.spec("a:2,b:1", settings=tiered_settings(store))
            with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
                for topic, scope in SCOPES.items():
                    self.topics(kafka).create(topic, ASSIGNMENT, **TIERED, **TWO_RACKS, **scope)
                with ExitStack() as stack:
                    producers = [
                        stack.enter_context(BulkProducer(kafka.bootstrap, topic, partition, RECORD_BYTES))
                        for topic in SCOPES
                        for partition in PARTITIONS
                    ]
                    _wait_tiered(kafka, producers)
                    for step in (self._rack_outage, self._crash_of_all_brokers, self._new_disks_in_a_rack):
                        step(kafka)
                        _restore_leaders(kafka)
                        _wait_tiered(kafka, producers)
                    assert kafka.metric("kafka_server_ReplicaManager_FetchStreamCount") > 0
                expect_once_in_order(kafka.bootstrap, producers)
                kafka.tool("kafka-racks.sh", "verify", seconds=SECONDS)

    def _rack_outage(self, kafka: KafkaRacks) -> None:
        outages.crash(kafka, "b1")
        kafka.wait_in_sync("all", {1, 2})
        expect.all_ended_with(self.produce(kafka, "refused", "all", 10, retries=0), 10, expect.REFUSED)
        kafka.kafka.start("b1")

    def _crash_of_all_brokers(self, kafka: KafkaRacks) -> None:
        outages.crash(kafka, "a1", "a2", "b1")
        kafka.kafka.start("brokers")
        outages.wait_leaders(kafka)

    def _new_disks_in_a_rack(self, kafka: KafkaRacks) -> None:
        with disk_replaced(kafka.kafka, ["a1", "a2"], events=self.run):
            kafka.wait_in_sync("all", {3})


def _restore_leaders(kafka: KafkaRacks) -> None:
    kafka.kafka.wait_in_sync(SECONDS)
    for topic in SCOPES:
        lead(kafka.kafka, topic, PARTITIONS, SECONDS)


def _wait_tiered(kafka: KafkaRacks, producers: list[BulkProducer]) -> None:
    """Waits until no broker has a local copy of the records that are acknowledged now."""
    ends = {f"{producer.topic}-{producer.partition}": producer.acknowledged for producer in producers}

    def deleted() -> bool | Pending:
        for node in kafka.running():
            listed = node.host.run(["find", node.data_dir, "-ignore_readdir_race", "-name", "*.log"])
            segments = map(PurePath, listed.splitlines())
            if kept := [str(file) for file in segments if int(file.stem) <= ends.get(file.parent.name, -1)]:
                return Pending(f"{len(kept)} local segments such as {kept[0]}")
        return True

    wait_for("segments to move to the remote store", deleted, SECONDS, every=1)
