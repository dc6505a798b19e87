"""Fetch streams between this build and a release that does not pack their messages."""

from __future__ import annotations

from system_tests.lib import outages
from system_tests.lib.base import PATIENT, RackTest
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import EVERY_ORDER, SECONDS, TWO_RACKS
from system_tests.lib.releases import FOURTH, needs_release, release
from system_tests.lib.streams import STREAMS, wait_same_bytes
from system_tests.lib.writers import Writers


class MixedStreams(RackTest):
    """Three racks, 20 ms apart. Every broker leads and follows."""

    @needs_release(FOURTH)
    @needs_networks
    def test_an_older_broker_streams_in_both_roles(self) -> None:
        """All six streams run, and no follower finds a leader's response unusable."""
        older = str(release(FOURTH).home)
        spec = self.spec("a:1,b:1,c:1", backend="netns", links={"default": "20ms"}, settings=PATIENT)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            kafka.kafka.stop("a1")
            kafka.kafka.start("a1", distribution=older)
            writers = Writers(self, kafka)
            writers.add("orders", EVERY_ORDER, "all", **TWO_RACKS)
            self.wait_metric(kafka, STREAMS, 6, SECONDS)
            writers.wait_writable()
            writers.finish()
            assert not kafka.logged("brokers", "the leader (does not serve streams|returned)|Closing the fetch stream")
            for partition in range(len(EVERY_ORDER)):
                wait_same_bytes(kafka, f"orders-{partition}")
