"""What the meters of brokers and the router's counters say about the relay."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from harness.cluster.node import KafkaNode
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.metrics import scrape, total
from harness.spec.links import interface
from system_tests.lib.outages import SECONDS

RACK_BYTES = "kafka_server_ReplicaManager_RackBytesInPerSec_total"
RELAYED_BYTES = "kafka_server_ReplicaManager_RelayBytesInPerSec_total"
FALLBACKS = "kafka_server_ReplicaManager_RelayFallbacksPerSec_total"
_WINDOW_BYTES = 2500
_SHARE = 0.8  # The brokers of a rack are not read at the same moment.


@dataclass(frozen=True)
class Traffic:
    """Bytes of records that followers have received from other racks, and from relays."""

    crossed: float
    relayed: float

    def __sub__(self, earlier: Traffic) -> Traffic:
        return Traffic(self.crossed - earlier.crossed, self.relayed - earlier.relayed)


def traffic(*brokers: KafkaNode) -> Traffic:
    """The sum for these brokers since they started."""
    samples = [sample for broker in brokers for sample in scrape(broker.node)]
    crossed = sum(s.value for s in samples if s.name == RACK_BYTES and s.labels["from_rack"] != s.rack)
    return Traffic(crossed, total(samples, RELAYED_BYTES))


def fallbacks(broker: KafkaNode) -> Counter[str]:
    """The fallbacks of a broker since it started, by reason."""
    return +Counter({s.labels["reason"]: int(s.value) for s in scrape(broker.node) if s.name == FALLBACKS})


def wait_relayed(brokers: Sequence[KafkaNode]) -> None:
    """Waits for a period in which records enter the rack of these brokers once. All of them must follow the load."""
    before, last = traffic(*brokers), "no records have arrived"

    def probe() -> bool | Pending:
        nonlocal before, last
        now = traffic(*brokers)
        window = now - before
        if window.crossed < _WINDOW_BYTES:
            return Pending(last)
        before, last = now, str(window)
        return window.relayed >= _SHARE * (len(brokers) - 1) * window.crossed or Pending(last)

    wait_for(f"{', '.join(broker.name for broker in brokers)} to use a relay", probe, SECONDS, every=1.5)


def wait_unserved(kafka: KafkaRacks, mate: str, relay: str) -> None:
    """Waits until the mate warns that the other broker answers, but does not relay."""
    warning = f"WARN .*Broker {kafka.node(relay).node.id} does not relay"
    wait_for(f"{mate} to warn about {relay}", lambda: kafka.logged(mate, warning, ["server.log"]), SECONDS, every=1)


def entered(kafka: KafkaRacks, rack: str) -> int:
    """The bytes that the router of a netns cluster has sent into a rack. The test runs in the router's network."""
    bridge = interface(list(kafka.spec.racks), rack)
    rows = (line.split(":") for line in Path("/proc/thread-self/net/dev").read_text().splitlines())
    return next(int(row[1].split()[8]) for row in rows if row[0].strip() == bridge)
