"""The relay is switched on and off under load, and the router counts what enters the second site."""

from typing import Any

from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.faults.process import nodes_down
from system_tests.lib import outages
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.values import fill
from system_tests.replication.relay import meters
from system_tests.replication.relay.trials import (
    DEFAULT_LIMITS,
    ENABLE,
    ON,
    RelayTest,
    Trials,
    set_defaults,
    wait_out_of_sync,
)

OFF = {ENABLE: "false"}
ASSIGNMENT = [[1, 2, 3, 4], [1, 2, 4, 3]]
BROKERS = ASSIGNMENT[0]
OVERHEAD = 0.2  # headers, references, metadata and the light load, for each byte produced


class RelaySwitch(RelayTest):
    """Two sites of two brokers, 20 ms apart. Broker 1 leads."""

    @needs_networks
    def test_records_cross_once_while_it_is_on(self) -> dict[str, Any]:
        """It also records how long a paused follower delays writes under the default limits, with and without relay."""
        with self.racks(self.cluster("a:2,b:2", {}, backend="netns"), outages.ALLOWED, shared=False) as kafka:
            kafka.kafka.links.set_delay("a", "b", "20ms")
            site, trials = kafka.kafka.select("rack:b"), Trials(self, kafka, "b")
            with trials.trial("off by default", relayed=False):
                self.topics(kafka).create("bulk", ASSIGNMENT, **TWO_RACKS)
                trials.load("orders", ASSIGNMENT)
                self._wait_crossings(kafka, 2)
                assert meters.traffic(*site).relayed == 0
            with trials.trial("on"):
                set_defaults(kafka, ON)
                self._wait_crossings(kafka, 1)
            with trials.trial("off and on again"):
                for _ in range(2):
                    set_defaults(kafka, OFF)
                    self._wait_crossings(kafka, 2)
                    set_defaults(kafka, ON)
                    self._wait_crossings(kafka, 1)
            trials.expect_no_fallback("off by default", "on")

            # A leader is more patient with a broker that has stalled before, so each broker is paused once.
            relay, mate = sorted(site, key=lambda broker: meters.traffic(broker).relayed)
            for name, settings, paused in (("on", ON, relay), ("off", OFF, mate)):
                with trials.trial(f"default limits, {name}", BROKERS, relayed=settings is ON):
                    set_defaults(kafka, DEFAULT_LIMITS | settings)
                    self._wait_crossings(kafka, 1 if settings is ON else 2)
                with (
                    trials.trial(f"paused, {name}", BROKERS, relayed=False),
                    nodes_down(kafka.kafka, paused.name, how="pause", events=self.run),
                ):
                    wait_out_of_sync(kafka, paused.node.id)
                    trials.writers.wait_writable()
            return trials.finish()

    def _wait_crossings(self, kafka: KafkaRacks, copies: int) -> None:
        """Writes bursts until one enters site b that often, by the router's counter and by the brokers' meters."""
        site = kafka.kafka.select("rack:b")

        def probe() -> bool | Pending:
            metered, routed = meters.traffic(*site), meters.entered(kafka, "b")
            produced = fill(kafka, "bulk", 20, 100_000, len(ASSIGNMENT))
            counts = (meters.entered(kafka, "b") - routed, (meters.traffic(*site) - metered).crossed)
            ratios = [round(count / produced, 3) for count in counts]
            self.logger.info(f"bytes that crossed for each byte produced, by router and meters: {ratios}")
            return all(copies <= ratio <= copies + OVERHEAD for ratio in ratios) or Pending(str(ratios))

        wait_for(f"each byte to cross {copies} times", probe, SECONDS, every=1, at_once=AssertionError)
