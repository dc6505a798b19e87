"""The faults of the failover benchmark, with their clusters, clients and goals. Pure data."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

from harness.spec.cluster_spec import ClusterSpec, parse

OURS, STOCK = "rackspan", "stock"
WRITES, READS, COMMITS, TRANSACTIONS = "acks=all", "consumer", "offset commit", "transaction"
SLOWEST_WRITE = "slowest write"

# Settings with which other producers leave a dark rack early, by the key of the client.
TUNED: Mapping[str, Mapping[str, str]] = {
    "java-4": {
        "request.timeout.ms": "1500",
        "socket.connection.setup.timeout.ms": "1000",
        "socket.connection.setup.timeout.max.ms": "1000",
    },
    "confluent-kafka": {
        "socket.timeout.ms": "1500",
        "socket.connection.setup.timeout.ms": "1000",
        "enable.idempotence": "true",
    },
    "kafka-python": {"request_timeout_ms": "1500"},
}


@dataclass(frozen=True)
class Fault:
    """One fault of one rack.

    `victim` is the rack of a follower, of the leader, or of both the leader and the active controller. `goals` holds
    the measures, each with its goal in seconds, or as a share of stock's time if `relative`. None is no goal.
    """

    name: str
    title: str
    how: Literal["pause", "kill", "dark", "cut"]
    victim: Literal["follower", "leader", "controller"]
    goals: Mapping[str, float | None] = field(default_factory=dict)
    relative: bool = False
    # Rack q holds the only controller.
    racks: str = "q:0,a:1,b:1,c:1"


_PIPELINE = dict.fromkeys((WRITES, READS, COMMITS, TRANSACTIONS), 0.5)
FAULTS = {
    fault.name: fault
    for fault in (
        Fault("follower-paused", "A follower is paused", "pause", "follower", _PIPELINE),
        Fault("follower-killed", "A follower's rack is killed", "kill", "follower", _PIPELINE),
        Fault("leader-killed", "The leader's rack is killed", "kill", "leader", {WRITES: 2.0}),
        Fault(
            "controller-killed",
            "The rack of the leader and the active controller is killed",
            "kill",
            "controller",
            {WRITES: 4.5},
            racks="a:1,b:1,c:1",
        ),
        Fault("leader-dark", "The leader's rack goes dark", "dark", "leader", {WRITES: 3.0, READS: None}),
        Fault(
            "leader-cut",
            "The leader's rack is cut from the other brokers only",
            "cut",
            "leader",
            {WRITES: 5.0},
            racks="q:0,a:2,b:1,c:1",
        ),
        Fault(
            "many-partitions",
            "A rack is killed, with many partitions",
            "kill",
            "leader",
            {SLOWEST_WRITE: 0.4},
            relative=True,
        ),
        Fault(
            "other-clients",
            "The leader's rack goes dark, with short client timeouts",
            "dark",
            "leader",
            dict.fromkeys(TUNED),
        ),
    )
}


def spec(fault: Fault, distribution: str) -> ClusterSpec:
    """The cluster for a trial: Kafka's default timeouts and Linux's TCP backoff. Only Rackspan requires two racks."""
    broker = {"min.insync.replicas": 2, "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1}
    return parse(
        {
            "name": "failover",
            "distribution": distribution,
            "racks": fault.racks,
            "controllers": 3 if fault.victim == "controller" else 1,
            "backend": "netns",
            "fast_reconnect": False,
            "profile": "kafka-defaults",
            "metrics": False,
            "broker": broker | ({"min.insync.racks": 2} if distribution == OURS else {}),
            "heap": {"broker": "1g", "controller": "512m"} if SLOWEST_WRITE in fault.goals else {},
        }
    )
