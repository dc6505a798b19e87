"""A soak with the relay on: its settings, its counters across restarts, and the broker that relays now."""

from collections import Counter
from collections.abc import Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from typing import Any

from harness.backends.host import Process, ProcessState
from harness.cluster.kafka_cluster import KafkaCluster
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
        nodes = self._cluster.select("brokers")
        looks = {node.name: node.look() for node in nodes}
        for name, answer in _ask_all([node for node in nodes if looks[node.name][1] is ProcessState.RUNNING]).items():
            with suppress(RackspanError):
                now, key = answer.result(), (name, looks[name][0])
                self._sums += now - self._last.get(key, Counter())
                self._last[key] = now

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
        now = {name: answer.result()[_BYTES] for name, answer in _ask_all(nodes).items()}
        copied = {name: size - first.setdefault(name, size) for name, size in now.items()}
        return min(copied, key=copied.__getitem__) if any(copied.values()) else Pending("no broker copies from another")

    return wait_for(f"a relay in rack {rack} to be used", relaying, _RESUME_SECONDS, every=0.5)


def _ask_all(nodes: Sequence[KafkaNode]) -> dict[str, Future[Counter[str]]]:
    """The finished requests for the meters, by node. They overlap, because a saturated broker takes many seconds."""
    with ThreadPoolExecutor(max(1, len(nodes))) as pool:
        return {node.name: pool.submit(_meters, node) for node in nodes}


def _meters(node: KafkaNode) -> Counter[str]:
    samples = scrape(node.node)
    counts = Counter({sample.labels["reason"]: int(sample.value) for sample in samples if sample.name == _FALLBACKS})
    counts[_BYTES] = int(total(samples, _COPIED))
    return counts
