"""Disks that stall together or briefly move no leader, as on stock Kafka. These tests need root."""

from ducktape.mark import matrix

from harness.common.wait import pause, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.file_system import disk_hung, disk_slowed, disks_of, repair_disks
from system_tests.lib import outages, printed
from system_tests.lib.base import RackTest
from system_tests.lib.mounted_disks import mount_brokers, needs_disks, wait_warning
from system_tests.lib.outages import EVERY_ORDER, SECONDS, TWO_RACKS
from system_tests.lib.prometheus import Prometheus, needs_prometheus
from system_tests.lib.shared_faults import PRODUCERS, SETTINGS, leaders
from system_tests.lib.writers import Writers

_SETTINGS = SETTINGS | {"broker.session.timeout.ms": 12000}  # A restarted broker may wait for its session to expire.
# A busy machine must not make a broker silent for this long. A disk is hung after five times that.
_EARLY = {"broker.early.fencing.timeout.ms": 2500}
_HUNG_S = 15.0
_LATE_S = 3.0


class StalledDisks(RackTest):
    """Three racks with a broker each, on ext4 and XFS."""

    @needs_disks("ext4")
    @matrix(stock=[True, False])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_shared_stall_moves_no_leader(self, stock: bool) -> None:
        """Producers with acks=1 or without idempotence would show a move as lost or duplicated records."""
        settings = _SETTINGS if stock else _SETTINGS | _EARLY
        spec = self.spec("a:1,b:1,c:1", distribution="stock" if stock else "", settings=settings)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            mount_brokers(kafka)
            writers = []
            for topic, (mode, idempotence) in PRODUCERS.items():
                writers.append(
                    Writers(self, kafka, {"enable.idempotence": idempotence, "request.timeout.ms": "120000"})
                )
                writers[-1].add(topic, EVERY_ORDER, mode, **({"min_insync_replicas": 2} if stock else TWO_RACKS))
            for first in ("a1", ["b1", "c1"]):
                _wait_healthy(kafka, writers)
                before = leaders(kafka)
                with disk_hung(kafka.kafka, "brokers", events=self.run):
                    pause(_HUNG_S)
                    repair_disks(kafka.kafka, first)
                    pause(_LATE_S)
                _wait_healthy(kafka, writers)
                assert leaders(kafka) == before, f"leaders moved after {first} had recovered first"
            for each in writers:
                each.finish()

    @needs_disks("ext4")
    @needs_prometheus
    def test_slow_disk_is_named_and_drained(self) -> None:
        """Nothing moves until the operator runs the command that `status` prints."""
        with self.racks(self.spec("a:1,b:1,c:1", settings=_SETTINGS | _EARLY), outages.ALLOWED, shared=False) as kafka:
            mount_brokers(kafka)
            prometheus = Prometheus(self.test_context, kafka)
            prometheus.start()
            writers = Writers(self, kafka)
            writers.add("orders", EVERY_ORDER, "all", **TWO_RACKS)
            _wait_healthy(kafka, [writers])
            before = leaders(kafka)
            with disk_slowed(kafka.kafka, "b1", events=self.run):
                code, text = wait_warning(kafka, "slow-directory", disks_of(kafka.kafka, "b1")[0].directory)
                assert code == 1
                wait_for("the alert", lambda: "RackspanLogDirectorySlow b" in prometheus.firing(), SECONDS)
                assert leaders(kafka) == before
                command = text.partition("run: ")[2] + f" --state-file {kafka.node('a1').host.root}/drain.json"
                printed.run(kafka.node("a1"), command, "drain")
                wait_for("the drain", lambda: 2 not in leaders(kafka).values(), SECONDS)
                writers.wait_writable()
            wait_warning(kafka, "slow-directory")
            prometheus.end()
            writers.finish()


def _wait_healthy(kafka: KafkaRacks, writers: list[Writers]) -> None:
    for each in writers:
        each.wait_writable()
    kafka.kafka.wait_in_sync(SECONDS)
