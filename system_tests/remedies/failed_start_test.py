"""The remedies under "A node does not start" in docs/operations/outage.md."""

from __future__ import annotations

import re
import shlex

from ducktape.mark import matrix

from harness.recording.log_files import METADATA
from system_tests.lib import expect, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.failed_starts import EXITS, start_fails


class FailedStart(RackTest):
    """One broker, which has the only copy of the records, and one controller in a dynamic quorum."""

    @matrix(stock=[False, True])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_files_that_a_power_cut_has_emptied(self, stock: bool) -> None:
        """The broker loses its metadata log, which only stops stock Kafka, and the controller its bootstrap file."""
        spec = self.spec("a:1", distribution="stock" if stock else "", settings=PATIENT)
        with self.racks(spec, [*outages.ALLOWED, EXITS], shared=False) as kafka:
            self.topics(kafka).create("orders", [[1]])
            sent = self.produce(kafka, "before", "orders")
            expect.all_acknowledged(sent, 20)
            broker, controller = kafka.node("a1"), kafka.node("ctrl-1")

            kafka.kafka.kill(broker.name)
            metadata = f"{broker.data_dir}/{METADATA}"
            assert broker.host.shell(f"truncate --size 0 {shlex.quote(metadata)}/*.log").code == 0
            if stock:
                start_fails(kafka, broker.name, "Expected to be Follower")
                broker.host.remove(f"{metadata}/quorum-state")
            kafka.kafka.start(broker.name)

            kafka.kafka.kill(controller.name)
            bootstrap = f"{controller.data_dir}/bootstrap.checkpoint"
            controller.host.write(bootstrap, "")
            start_fails(kafka, controller.name, "No FeatureLevelRecord")
            controller.host.remove(bootstrap)
            kafka.kafka.start(controller.name)
            kafka.kafka.wait_in_sync()
            expect.once_each([sent], self.read(kafka, "orders"))
            level = "kraft.version.*FinalizedVersionLevel: 1" if stock else "rackspan.version.*FinalizedVersionLevel: 3"
            assert re.search(level, kafka.tool("kafka-features.sh", "describe"))
