"""The cluster on which stalls and needless failovers are measured."""

from harness.spec.cluster_spec import ClusterSpec, parse

OURS, STOCK = "rackspan", "stock"


def failover_spec(distribution: str, racks: str, controllers: int) -> ClusterSpec:
    """A cluster with Kafka's default timeouts and Linux's TCP backoff. Only Rackspan requires two racks."""
    broker = {"min.insync.replicas": 2, "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1}
    return parse(
        {
            "name": "failover",
            "distribution": distribution,
            "racks": racks,
            "controllers": controllers,
            "backend": "netns",
            "fast_reconnect": False,
            "profile": "kafka-defaults",
            "metrics": False,
            "broker": broker | ({"min.insync.racks": 2} if distribution == OURS else {}),
        }
    )
