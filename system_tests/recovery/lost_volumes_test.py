"""The last leader of a topic that requires one rack returns with less than it had, and is not elected."""

from ducktape.mark import matrix

from harness.faults.new_disk import replace_disk
from harness.spec.rackspan_level import at_level
from system_tests.lib import acks, outages, values
from system_tests.lib.base import RackTest

# A copy over the files keeps their inodes, as a snapshot of the volume does.
_BACK_UP = "rm -rf ../backup && mkdir ../backup && cp -a --parents .rackspan_* *-checkpoint orders-0 ../backup"
_COPY_BACK = "cp -a ../backup/. ."


class LostVolumes(RackTest):
    """Broker 2 has crashed with all records before broker 1 goes down. No machine reboots."""

    @matrix(level=[0, 3])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_only_an_intact_volume_leads_alone(self, level: int) -> None:
        """The volume stays, goes back after a crash, goes back after a clean shutdown, and is replaced."""
        spec = self.spec("a:1,b:1", settings=acks.CALM, **at_level(level))
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            self.topics(kafka).create("orders", [[1, 2]], min_insync_replicas=2)
            node = kafka.node("a1")
            written = values.write(kafka, "orders", "first", 5)
            for event in ("intact", "crashed", "stopped", "replaced"):
                values.in_data_dir(node, _BACK_UP)
                written += values.write(kafka, "orders", event, 5)
                outages.crash(kafka, "b1")
                (kafka.kafka.stop if event == "stopped" else kafka.kafka.kill)("a1")
                if event == "replaced":
                    replace_disk(node)
                elif event != "intact":
                    values.in_data_dir(node, _COPY_BACK)
                kafka.kafka.start("a1")
                if event == "intact":
                    outages.wait_leaders(kafka, "orders")
                else:
                    outages.expect_no_leader(kafka, "orders")
                kafka.kafka.start("b1")
                kafka.kafka.wait_in_sync(outages.SECONDS)
                values.expect_logs(kafka, {"orders": written})
