"""Events that must not make a healthy relay look failed for long, or shrink the ISR."""

import os
from typing import Any

from ducktape.mark import matrix

from harness.admin.reassignment import lead, reassign
from harness.cluster.node import KafkaNode
from harness.common.wait import pause
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.network import bandwidth_limited, delay
from harness.faults.process import nodes_down
from system_tests.lib import outages
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.values import fill
from system_tests.replication.relay import meters
from system_tests.replication.relay.trials import (
    DEFAULT_LIMITS,
    LAG,
    ON,
    RelayTest,
    Trials,
    segment_files,
    wait_out_of_sync,
)

ALL = [1, 2, 3, 4]
IN_SITE_A = [ALL, [2, 1, 3, 4]]  # The two leaders choose different relays, so 3 and 4 copy from each other.
IN_SITE_B = [[3, 4, 1, 2], [4, 3, 1, 2]]
IN_BOTH_SITES = [[3, 4, 1, 2], [1, 2, 3, 4]]
HOLD_S = 10


class RelayFalseAlarms(RelayTest):
    """Two sites of two brokers, 20 ms apart."""

    @needs_networks
    @matrix(limits=["raised", "default"])  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_the_relay_stays_in_use(self, limits: str) -> dict[str, Any]:
        """A busy machine exceeds the default lag limit, so fallbacks and removals are then only counted."""
        is_strict = limits == "raised"
        spec = self.cluster("a:2,b:2", ON if is_strict else ON | {LAG: DEFAULT_LIMITS[LAG]}, backend="netns")
        starved = [] if is_strict else ALL
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            cluster, topics, trials = kafka.kafka, self.topics(kafka), Trials(self, kafka, "b")
            cluster.links.set_delay("a", "b", "20ms")
            with trials.trial("cold start", starved):
                trials.load("orders", IN_SITE_A)
            with trials.trial("steady", starved):
                topics.create("bulk", IN_SITE_A, **TWO_RACKS)
                pause(HOLD_S)
            with trials.trial("saturated link", starved), bandwidth_limited(cluster, "a1", "4mbit", events=self.run):
                fill(kafka, "bulk", 8, 250_000)
            with trials.trial("lossy link", starved), delay(cluster, "a", "b", "20ms", loss="2%", events=self.run):
                pause(HOLD_S)
            with trials.trial("large cold read", starved):
                self._fill_from_disk(kafka)
            with trials.trial("leaders in both sites", starved):
                _lead(kafka, IN_BOTH_SITES)
                meters.wait_relayed(cluster.select(["a1", "a2"]))
            with trials.trial("leader changes", starved):
                for assignment in (IN_SITE_A, IN_BOTH_SITES, [ALL, ALL]):
                    _lead(kafka, assignment)
                    trials.writers.wait_writable()
            with trials.trial("paused mate", starved or [3]), nodes_down(cluster, "b1", how="pause", events=self.run):
                wait_out_of_sync(kafka, 3)
                trials.writers.wait_writable()
            healthy = list(trials.figures)
            for broker in map(kafka.broker, ALL):
                with trials.trial(f"restart of {broker.name}", starved or [broker.node.id]):
                    cluster.stop(broker.name)
                    cluster.start(broker.name)
            figures = trials.finish()
            if is_strict:
                trials.expect_no_fallback(*healthy, "restart of a1", "restart of a2")
            return figures

    @needs_networks
    def test_records_of_the_next_leader_are_no_mismatch(self) -> dict[str, Any]:
        """A relay that takes over writes other records at the offsets for which its mate still has references."""
        with self.racks(self.cluster("a:2,b:2", ON, backend="netns"), outages.ALLOWED, shared=False) as kafka:
            trials = Trials(self, kafka, "b", rate=200, properties={"retry.backoff.ms": "10"})
            kafka.kafka.links.set_delay("a", "b", "20ms")
            with trials.trial("cold start"):
                self.topics(kafka).create("idle", IN_SITE_A + IN_SITE_B, **TWO_RACKS)  # keeps the fetchers running
                trials.load("orders", IN_SITE_A)
            with trials.trial("leader changes"):
                for assignment in [IN_SITE_B, IN_SITE_A, IN_SITE_B[::-1], IN_SITE_A] * 3:
                    _lead(kafka, assignment)
                    trials.writers.wait_writable()
            figures = trials.finish()
            trials.expect_no_fallback("leader changes")
            return figures

    def _fill_from_disk(self, kafka: KafkaRacks) -> None:
        """A new replica copies a log that neither its leader nor its relay has in the page cache."""
        self.topics(kafka).create("cold", [[1, 4]], segment_bytes=16 << 20, **TWO_RACKS)
        size = fill(kafka, "cold", 60, 900_000)
        for broker in (1, 4):
            _evict(kafka.broker(broker), "cold-0")
        before = meters.traffic(kafka.broker(3))
        reassign(kafka.kafka, "cold", {0: [1, 4, 3]})
        self.logger.info(f"a cold log of {size} bytes: {meters.traffic(kafka.broker(3)) - before}")


def _lead(kafka: KafkaRacks, assignment: list[list[int]]) -> None:
    reassign(kafka.kafka, "orders", dict(enumerate(assignment)))
    lead(kafka.kafka, "orders", range(len(assignment)), SECONDS)


def _evict(broker: KafkaNode, log: str) -> None:
    for segment in segment_files(broker, log):
        with segment.open("rb") as file:
            os.fsync(file.fileno())
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
