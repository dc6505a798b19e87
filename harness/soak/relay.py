"""A soak with the relay on: its settings, its counters across restarts, and the broker that relays now."""

from collections import Counter
from contextlib import suppress
from typing import Any

from harness.backends.host import Process, ProcessState
from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.members import each
from harness.cluster.node import KafkaNode
from harness.common.errors import RackspanError, usage_error
from harness.common.wait import Pending, wait_for
from harness.recording.metrics import scrape, total
from harness.spec.cluster_spec import ClusterSpec

ENABLE = "replica.fetch.relay.enable"
_COPIED = "kafka_server_ReplicaManager_RelayBytesInPerSec_total"
_FALLBACKS = "kafka_server_ReplicaManager_RelayFallbacksPerSec_total"
_BYTES = ""  # the key of the copied bytes among the reasons for fallbacks
_RESUME_SECONDS = 120.0  # far above the pause after a fallback, because a saturated broker serves its metrics slowly


def require_relay(spec: ClusterSpec, min_racks: int, level: int) -> None:
    """Raises RackspanError (exit code 2) if no follower of this soak could use a relay."""
    for lacks, observed, do in (
        (max(spec.racks.values()) < 2, "no rack has two brokers", "use --racks q:0,a:2,b:2"),
        (min_racks < 2, f"min.insync.racks is {min_racks or 'not set'}", "use --min-racks 2"),
        (level < 3, f"rackspan.version is {level}", "use the rackspan distribution at --level 3"),
    ):
        if lacks:
            raise usage_error("--relay would have no effect", observed=observed, do=do)


def for_relay(spec: ClusterSpec) -> ClusterSpec:
    """The cluster with metrics, and with internal topics on all brokers, so that their replicas have rack-mates."""
    brokers = str(sum(spec.racks.values()))
    factors = {f"{topic}.replication.factor": brokers for topic in ("offsets.topic", "transaction.state.log")}
    return spec.model_copy(update={"metrics": True, "broker": factors | spec.broker})


class RelayCounters:
    """Sums the meters of all brokers. A broker that dies takes along what it has counted since the last sample."""

    def __init__(self, cluster: KafkaCluster) -> None:
        self._cluster = cluster
        self._last: dict[tuple[str, Process | None], Counter[str]] = {}
        self._sums: Counter[str] = Counter()

    def sample(self) -> None:
        """Adds the increase since the last sample. A broker that does not answer is counted by a later one."""
        self._cluster.backend.enter()
        # All at once, because a saturated broker takes many seconds to answer.
        self._sums = sum(each(self._cluster.select("brokers"), self._increase), self._sums)

    def _increase(self, node: KafkaNode) -> Counter[str]:
        process, state = node.look()
        if state is ProcessState.RUNNING:
            with suppress(RackspanError):
                now, before = _meters(node), self._last.get((node.name, process), Counter())
                self._last[node.name, process] = now
                return now - before
        return Counter()

    def take(self) -> dict[str, Any]:
        """The bytes that followers have copied from relays since the last call, and their fallbacks by reason."""
        self.sample()
        sums, self._sums = self._sums, Counter()
        return {"bytes": sums.pop(_BYTES, 0), "fallbacks": dict(sorted(sums.items()))}


def busiest_relay(cluster: KafkaCluster, rack: str) -> str:
    """Waits until the brokers of a rack copy from each other, and names the one that copies least. Raises WaitTimeout.

    Without the wait, a fault could find the rack still fetching from the leaders after the previous one.
    """
    cluster.backend.enter()
    nodes = [node for node in cluster.select("brokers") if node.node.rack == rack]
    first: dict[str, int] = {}

    def relaying() -> str | Pending:
        now = dict(each(nodes, lambda node: (node.name, _meters(node)[_BYTES])))
        copied = {name: size - first.setdefault(name, size) for name, size in now.items()}
        return min(copied, key=copied.__getitem__) if any(copied.values()) else Pending("no broker copies from another")

    return wait_for(f"a relay in rack {rack} to be used", relaying, _RESUME_SECONDS, every=0.5)


def _meters(node: KafkaNode) -> Counter[str]:
    samples = scrape(node.node)
    counts = Counter({sample.labels["reason"]: int(sample.value) for sample in samples if sample.name == _FALLBACKS})
    counts[_BYTES] = int(total(samples, _COPIED))
    return counts
