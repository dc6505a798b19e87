"""Recovery completes although the cluster changes while the controller waits for replicas."""

from harness.admin.reassignment import submit, wait_reassigned
from harness.common.wait import pause
from harness.faults.new_disk import replace_disk
from harness.spec.profiles import TIMEOUTS_ONLY
from system_tests.lib import acks, expect, outages
from system_tests.lib.base import RackTest
from system_tests.lib.outages import TWO_RACKS, TWO_SITES
from system_tests.lib.writers import Writers

# Broker 2 waits for more bytes than are ever written, so it is alive and falls out of sync.
LAGGING = {
    "replica.fetch.min.bytes": 10_000_000,
    "replica.fetch.wait.max.ms": 200_000,
    "replica.lag.time.max.ms": 240_000,
    "replica.socket.timeout.ms": 240_000,
}


class Interruptions(RackTest):
    """No test requests an election."""

    def test_a_live_replica_dies_before_it_reports(self) -> None:
        """The only in-sync replica returns intact while a lagging replica hangs. It leads once that one is fenced."""
        nodes = {"a2": {"settings": LAGGING}}
        settings = {**acks.CALM, **TIMEOUTS_ONLY, "broker.session.timeout.ms": 30000}
        spec = self.spec("a:2,b:1", settings=settings, nodes=nodes)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            writers = Writers(self, kafka)
            writers.add("orders", [[1, 2, 3]], "all", **TWO_SITES)
            kafka.wait_in_sync("orders", {1, 3})
            writers.wait_writable()
            writers.pause()
            kafka.kafka.stop("b1")
            kafka.kafka.kill("a1")
            pause(24)  # of the session of broker 1, so that broker 2 is still registered when broker 1 is back
            kafka.kafka.kill("a2")
            kafka.kafka.start("a1")
            outages.wait_leaders(kafka)
            kafka.kafka.start("b1")
            writers.resume()
            writers.wait_writable()
            writers.finish()

    def test_controller_failover_and_reassignments(self) -> None:
        """Both replicas of each topic crash, and broker 1 loses its disk. Broker 3, which reassignments add before and
        during the outage, stays down until the partitions have recovered under another controller.
        """
        allowed = [*outages.ALLOWED, expect.LEFT_BEFORE_CONNECTED]
        with self.racks(self.spec("a:1,b:1,c:1", controllers=3, settings=acks.CALM), allowed, shared=False) as kafka:
            writers = Writers(self, kafka)
            topics = {"moved-before": acks.QUORUM, "moved-during": "all"}
            for topic, mode in topics.items():
                writers.add(topic, [[1, 2]], mode, **TWO_RACKS)
            writers.wait_writable()
            kafka.kafka.stop("c1")
            submit(kafka.kafka, "moved-before", {0: [1, 3]})
            outages.crash(kafka, "a1", "b1")
            replace_disk(kafka.node("a1"))
            kafka.kafka.start("a1")
            submit(kafka.kafka, "moved-during", {0: [1, 3]})
            outages.expect_no_leader(kafka, *topics)

            (active,) = kafka.kafka.select("controller")
            kafka.kafka.kill(active.name)
            kafka.kafka.start("b1")
            outages.wait_leaders(kafka)
            writers.wait_writable()
            kafka.kafka.start([active.name, "c1"])
            for topic in topics:
                wait_reassigned(kafka.kafka, topic, {0: [1, 3]})
            writers.wait_writable()
            writers.finish()
