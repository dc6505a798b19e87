"""The procedure of docs/operations/two-sites.md for a site that will not return."""

from concurrent.futures import ThreadPoolExecutor

from harness.common.wait import wait_for
from harness.faults.new_disk import wait_voters_missed
from system_tests.lib import expect, outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.new_disks import format_new_disk
from system_tests.lib.outages import SECONDS, TWO_SITES
from system_tests.lib.site_operator import Operator
from system_tests.lib.upgrades import RESTARTS
from system_tests.lib.writers import Writers

TOPIC = "orders"
THROTTLED = "follower.replication.throttled.replicas"


class GiveUp(RackTest):
    """Sites a and b have the topic, and broker 3 in site c is new. Each site has a controller."""

    def test_a_new_site_takes_over(self) -> None:
        """The first run has a throttle with which it cannot finish, and a second one raises it."""
        settings = {**PATIENT, "replica.fetch.max.bytes": 1024}  # A throttle lets the first fetch pass.
        spec = self.spec("a:1,b:1,c:1", controllers=3, profile="kafka-defaults", settings=settings)
        with self.racks(spec, [*outages.ALLOWED, *RESTARTS, expect.NEW_REPLICA], shared=False) as kafka:
            a, writers, topics = Operator(kafka, "a1"), Writers(self, kafka), self.topics(kafka)
            writers.add(TOPIC, [[1, 2], [2, 1]], "all", **TWO_SITES)
            writers.wait_writable()
            self.produce(kafka, "backlog", TOPIC, 400, size=1000)
            a.expect(2, *a.documented("replace-rack"))
            kafka.kafka.kill("rack:b")
            a.wait(0, "Degraded 1 topic", *a.documented("degrade"))
            writers.wait_writable()

            controller = kafka.node("ctrl-2")
            format_new_disk(kafka, controller)
            wait_voters_missed(kafka.kafka, [controller])
            kafka.kafka.start(controller.name)
            with ThreadPoolExecutor() as pool:
                slow = pool.submit(a.expect, 0, "replace-rack", "b", "--with", "c", "--throttle", "1")
                wait_for("the throttle", lambda: topics.own(TOPIC, THROTTLED) == "00:3,01:3" or slow.done(), SECONDS)
                assert "2 partitions" in a.expect(0, *a.documented("replace-rack"), "--dry-run")
                assert not slow.done(), slow.result()
                a.expect(0, *a.documented("replace-rack"))
                slow.result()
            a.expect(0, *a.documented("restore"))
            a.wait(0, "2 partitions", *a.documented("ledger"))

            status = a.wait(0, "2 brokers in racks a, c", "status")
            assert "down" not in status, status
            assert sorted(p.replicas for p in kafka.kafka.view().partitions) == [(1, 3), (3, 1)]
            assert topics.own(TOPIC, THROTTLED) is None
            writers.wait_writable()
            writers.finish()
