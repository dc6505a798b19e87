"""A fault of the relay takes only the relay out of the ISR, and its mate continues from the leader."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from ducktape.mark import matrix

from harness.backends.network import blackhole_routes
from harness.cluster.node import KafkaNode
from harness.common.wait import pause, wait_for
from harness.faults.file_system import disk_hung, mount_disks
from harness.faults.process import nodes_down
from harness.recording.metrics import scrape, total
from system_tests.lib import outages
from system_tests.lib.mounted_disks import needs_disks
from system_tests.lib.networks import needs_networks
from system_tests.lib.outages import SECONDS
from system_tests.lib.streams import STREAMS
from system_tests.replication.relay import meters
from system_tests.replication.relay.trials import ON, RelayTest, Trials, wait_out_of_sync

LAYOUTS = {2: "a:3,b:2", 3: "a:1,c:2,b:2"}  # by the number of racks; b has the brokers 4 and 5
ASSIGNMENT = [[1, 2, 3, 4, 5], [3, 1, 2, 4, 5]]
RECONNECT_S = 33  # After 30 s the mate gives up its request to the relay, and connects again.


class RelayFaults(RelayTest):
    """Broker 1 serves ordinary fetches and broker 3 streams. Both choose the same relay in rack b."""

    @needs_networks
    @needs_disks("ext4")
    @matrix(racks=list(LAYOUTS))  # type: ignore[untyped-decorator]  # ducktape has no types
    def test_only_the_relay_leaves(self, racks: int) -> dict[str, Any]:
        """With three racks, the leaders could do without the mate too, so it must not wait for too long."""
        settings = ON | {"replica.fetch.stream.min.rtt.ms": 0}
        nodes = {"a1": {"settings": {"replica.fetch.stream.enable": False}}}
        spec = self.cluster(LAYOUTS[racks], settings, backend="netns", nodes=nodes)
        with self.racks(spec, outages.ALLOWED, shared=False) as kafka:
            cluster, trials = kafka.kafka, Trials(self, kafka, "b")
            with trials.trial("start"):
                trials.load("orders", ASSIGNMENT)
                wait_for("streams", lambda: total(scrape(kafka.broker(3).node), STREAMS) >= 3, SECONDS, every=1)
            assert total(scrape(kafka.broker(1).node), STREAMS) == 0
            relay, mate = sorted(cluster.select("rack:b"), key=lambda broker: meters.traffic(broker).relayed)
            assert meters.traffic(relay).relayed < meters.traffic(mate).relayed / 2, "the leaders have different relays"
            only_relay = [relay.node.id]

            def continue_without_relay() -> None:
                wait_out_of_sync(kafka, relay.node.id)
                trials.writers.wait_writable()

            with trials.trial("killed", only_relay), nodes_down(cluster, relay.name, events=self.run):
                continue_without_relay()
                mount_disks(cluster, relay.name)
            with trials.trial("hung disk", only_relay), disk_hung(cluster, relay.name, events=self.run):
                continue_without_relay()
            with trials.trial("paused", only_relay), nodes_down(cluster, relay.name, how="pause", events=self.run):
                continue_without_relay()
            with trials.trial("cut from other racks", only_relay):
                cluster.links.isolate(relay.name)
                continue_without_relay()
                cluster.links.rejoin(relay.name)
            with trials.trial("cut from its mate"), _cut_between(relay, mate):
                pause(RECONNECT_S)
                trials.writers.wait_writable()
            assert trials.figures["cut from its mate"]["fallbacks"], "the cut had no effect"
            return trials.finish()


@contextmanager
def _cut_between(one: KafkaNode, other: KafkaNode) -> Iterator[None]:
    """Each of the two hosts drops its packets to the other, because traffic within a rack does not pass the router."""
    hosts = {node.name: node.host for node in (one, other)}

    def drop(addresses: dict[str, list[str]]) -> None:
        blackhole_routes.enforce(addresses, lambda name, script: hosts[name].shell(script))

    drop({one.name: [other.node.address], other.name: [one.node.address]})
    try:
        yield
    finally:
        drop({name: [] for name in hosts})
