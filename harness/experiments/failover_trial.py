"""One trial of the failover benchmark: a new cluster, steady load, one fault, and the stalls that follow it."""

from __future__ import annotations

import tempfile
import time
from collections.abc import Sequence
from contextlib import ExitStack
from itertools import pairwise
from pathlib import Path

from harness.admin.topics import Topics
from harness.benchmark.cpu_usage import CpuTicks
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.wait import Pending, pause, wait_for
from harness.experiments.failover_clients import TOPIC, TRANSACTION_TOPIC, Clients, Row, fill
from harness.experiments.failover_faults import READS, SLOWEST_WRITE, TRANSACTIONS, Fault, spec
from harness.experiments.failover_table import LIMIT_S, Trial

SECOND = 1_000_000_000
# A stall counts as over once the client has made progress for this long after it.
SETTLED_S = 3.0
_QUIET_S = 3.0
_WARM_UP_EVENTS = 60
_SET_UP_S = 600.0


def longest_gap(times: Sequence[int], fault_ns: int, now_ns: int) -> float | None:
    """The longest gap between ascending times that ends after the fault, in seconds. None until it is over."""
    length, end = max((b - a, b) for a, b in pairwise([*times, now_ns]) if b > fault_ns)
    return round(length / SECOND, 3) if now_ns - end >= SETTLED_S * SECOND else None


def slowest_write(records: Sequence[Row], fault_ns: int, now_ns: int) -> float | None:
    """The longest latency of a record that was pending after the fault, in seconds.

    None until that record was acknowledged some time ago. A record that failed stays pending.
    """
    spans = [(row["due_ns"], row["done_ns"] if row["result"] == "OK" else now_ns) for row in records]
    length, end = max(((done - due, done) for due, done in spans if done > fault_ns), default=(0, now_ns))
    return round(length / SECOND, 3) if now_ns - end >= SETTLED_S * SECOND else None


def measure(fault: Fault, distribution: str, number: int, partitions: int) -> Trial:
    """Runs one trial. `partitions` applies to the fault with many partitions. Raises RackspanError.

    Each trial has its own cluster, because the controller fences no broker early twice within ten minutes.
    """
    with (
        KafkaCluster.running(spec(fault, distribution), seconds=_SET_UP_S) as cluster,
        tempfile.TemporaryDirectory(prefix="rackspan-failover-") as folder,
        ExitStack() as stack,
    ):
        rack = cluster.select("controller")[0].node.rack if fault.victim == "controller" else "a"
        _create_topics(cluster, fault, rack, partitions)
        if SLOWEST_WRITE in fault.goals:
            fill(cluster, partitions, Path(folder))
            cluster.wait_in_sync(_SET_UP_S)
        clients = Clients(cluster, fault.goals, Path(folder), stack)
        wait_for("the clients to warm up", lambda: _has_progressed(clients, fault), _SET_UP_S, every=1)
        cluster.wait_in_sync(_SET_UP_S)
        before = CpuTicks.now()
        pause(_QUIET_S)
        load = before.until(CpuTicks.now())

        fault_ns = time.time_ns()
        _inject(cluster, fault, rack)
        stalls = _wait_for_stalls(clients, fault, fault_ns)
        lost = None
        if None not in stalls.values():
            reachable = [n for n in cluster.plan.brokers if n.rack != rack or fault.how == "cut"]
            lost = clients.lost(",".join(n.endpoint for n in reachable))
        return Trial(fault.name, distribution, number, stalls, lost, load["cpu_busy"], load["steal"])


def _create_topics(cluster: KafkaCluster, fault: Fault, rack: str, partitions: int) -> None:
    """Places the leaders in the rack, or outside it for a follower's fault. Many partitions are led by all racks."""
    order = [n.id for n in sorted(cluster.plan.brokers, key=lambda n: (n.rack == rack) == (fault.victim == "follower"))]
    topics = Topics(cluster.bootstrap, seconds=_SET_UP_S)
    count = partitions if SLOWEST_WRITE in fault.goals else 1
    topics.create(TOPIC, [order[n % len(order) :] + order[: n % len(order)] for n in range(count)])
    if READS in fault.goals:
        topics.create("__consumer_offsets", [order], cleanup_policy="compact")
    if TRANSACTIONS in fault.goals:
        topics.create("__transaction_state", [order], cleanup_policy="compact")
        topics.create(TRANSACTION_TOPIC, [order])
    cluster.wait_in_sync(_SET_UP_S)


def _has_progressed(clients: Clients, fault: Fault) -> bool | Pending:
    counts = {name: len(clients.progress(name)) for name in fault.goals}
    return min(counts.values()) >= _WARM_UP_EVENTS or Pending(str(counts))


def _inject(cluster: KafkaCluster, fault: Fault, rack: str) -> None:
    """Nothing is healed, because the cluster is removed after the trial."""
    nodes = [n.name for n in cluster.plan.nodes if n.rack == rack]
    if fault.how == "pause":
        cluster.pause(nodes)
    elif fault.how == "kill":
        cluster.kill(nodes)
    elif fault.how == "dark":
        for node in nodes:
            cluster.links.disconnect(node)
    else:
        for other in {n.rack for n in cluster.plan.brokers} - {rack}:
            cluster.links.cut(rack, other)


def _wait_for_stalls(clients: Clients, fault: Fault, fault_ns: int) -> dict[str, float | None]:
    """The longest stall of each measure, once all are over. One that has not ended within the limit is None."""
    while True:
        pause(1)
        now = time.time_ns()
        stalls = {
            name: slowest_write(clients.records(name), fault_ns, now)
            if name == SLOWEST_WRITE
            else longest_gap(clients.progress(name), fault_ns, now)
            for name in fault.goals
        }
        if None not in stalls.values() or now - fault_ns > (LIMIT_S + SETTLED_S) * SECOND:
            return stalls
