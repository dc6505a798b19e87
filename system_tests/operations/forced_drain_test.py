"""The option that `drain` asks for at level 1, where a leader change can lose acks=min.insync.replicas records."""

from harness.common.wait import wait_for
from harness.spec.rackspan_level import FEATURE
from system_tests.lib import outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.outages import EVERY_ORDER, SECONDS, TWO_RACKS
from system_tests.lib.writers import Writers


class ForcedDrain(RackTest):
    """Three racks with a broker each. The producer uses acks=all, as the message requires."""

    def test_a_forced_drain_keeps_the_records(self) -> None:
        """Nothing moves without the option."""
        spec = self.spec("a:1,b:1,c:1", settings=PATIENT, features={FEATURE: 1})
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("orders", EVERY_ORDER, "all", **TWO_RACKS)
            writers.wait_writable()
            drain = ("kafka-racks.sh", "drain", "2", "--state-file", str(kafka.kafka.folder / "drain.json"))
            refused = kafka.try_tool(*drain, seconds=SECONDS)
            assert refused.code == 2 and "add --force if no producer uses them" in refused.err, refused
            assert [list(p.replicas) for p in kafka.kafka.view().partitions] == EVERY_ORDER
            kafka.tool(*drain, "--force", seconds=SECONDS)
            wait_for("the drain", lambda: all(p.leader in (1, 3) for p in kafka.kafka.view().partitions), SECONDS)
            writers.wait_writable()
            writers.finish()
