"""Devices stop or slow down while their page caches still take writes. These tests need root."""

from harness.common.wait import pause
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.file_system import at_speed, flushes_hung, repair_disks
from harness.spec.disks import Speed
from system_tests.lib import acks, outages
from system_tests.lib.base import RackTest
from system_tests.lib.bulk import BulkProducer, expect_once_in_order
from system_tests.lib.mounted_disks import needs_disks
from system_tests.lib.outages import EVERY_ORDER, SECONDS, TWO_RACKS
from system_tests.lib.shared_faults import SETTINGS, leaders
from system_tests.lib.writers import Writers

_DISKS = {"file_system": "ext4", "write_latency": "0.5ms"}
# A busy machine must not make a broker silent for this long. A flush is hung after 1.5 times that, or after 5 times
# that if flushes have stalled shortly before.
_SETTINGS = SETTINGS | {"broker.early.fencing.timeout.ms": 2000}
_FAULT_S, _LATE_S = 6.0, 1.5


class HungFlush(RackTest):
    """Three racks with a broker each. No timeout of Kafka expires."""

    @needs_disks("ext4", emulated=True)
    def test_only_a_single_hung_device_moves_leaders(self) -> None:
        """All devices hang, all are slow, and one is at each of its limits. Then only that of broker 2 hangs."""
        spec = self.spec("a:1,b:1,c:1", settings=_SETTINGS, disks=_DISKS)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka, {"request.timeout.ms": "120000"})
            writers.add("all", EVERY_ORDER, "all", **TWO_RACKS)
            writers.add("quorum", EVERY_ORDER, acks.QUORUM, **TWO_RACKS)
            self.topics(kafka).create("bulk", [[2, 1, 3]], **TWO_RACKS)
            self._false_alarms(kafka, writers)
            with flushes_hung(kafka.kafka, "b1", events=self.run):
                writers.wait_writable()  # where it has led, and where it has followed
            kafka.kafka.wait_in_sync(SECONDS)
            writers.wait_writable()
            writers.finish()

    def _false_alarms(self, kafka: KafkaRacks, writers: Writers) -> None:
        writers.wait_writable()
        before = leaders(kafka)

        def expect_unmoved(after: str) -> None:
            writers.wait_writable()
            kafka.kafka.wait_in_sync(SECONDS)
            assert leaders(kafka) == before, f"leaders moved after {after}"

        with at_speed(kafka.kafka, "b1", Speed(iops=20)):
            pause(_FAULT_S)
        expect_unmoved("a limit of IOPS")
        with (
            at_speed(kafka.kafka, "b1", Speed(bandwidth=2 << 20)),
            BulkProducer(kafka.bootstrap, "bulk", 0, 500_000) as bulk,
        ):
            pause(_FAULT_S)
        expect_unmoved("a limit of bandwidth")
        with at_speed(kafka.kafka, "brokers", Speed(write_latency=700)):
            pause(_FAULT_S)
        expect_unmoved("slow writes on all devices")
        with flushes_hung(kafka.kafka, "brokers", events=self.run):
            pause(_FAULT_S)
            repair_disks(kafka.kafka, "a1")
            pause(_LATE_S)
        expect_unmoved("a hang of all devices")
        expect_once_in_order(kafka.bootstrap, [bulk])  # last, because its consumer creates a topic
