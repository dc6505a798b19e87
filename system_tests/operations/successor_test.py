"""Brokers find the successor of a silent controller without waiting for their fetches to time out."""

from harness.faults.process import nodes_down
from system_tests.lib import expect
from system_tests.lib.base import RackTest
from system_tests.lib.outages import TWO_RACKS
from system_tests.lib.writers import Writers

ASSIGNMENT = [[1, 2], [2, 1]]
# Much longer than the test waits. With the default, a broker is late only when it asks the silent controller again.
BROKER = {"controller.quorum.request.timeout.ms": 900000}


class Successor(RackTest):
    """Two brokers and three controllers, with Kafka's session timeout."""

    def test_brokers_follow_the_next_controller(self) -> None:
        """Each broker learns of a topic that is created meanwhile, and stays in sync."""
        spec = self.spec("a:1,b:1,c:0", controllers=3, profile="kafka-defaults", broker=BROKER)
        with self.racks(spec, [expect.OVERTAKEN, expect.LEFT_BEFORE_CONNECTED], shared=False) as kafka:
            writers = Writers(self, kafka, {})
            writers.add("orders", ASSIGNMENT, "all", **TWO_RACKS)
            writers.wait_writable()
            with nodes_down(kafka.kafka, "controller", how="pause", events=self.run):
                writers.add("later", ASSIGNMENT, "all", **TWO_RACKS)
                writers.wait_writable()
            writers.finish()
