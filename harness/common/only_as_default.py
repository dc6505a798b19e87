"""The settings that brokers ignore in server.properties, and that a cluster therefore sets as dynamic defaults."""

ONLY_AS_DEFAULT = frozenset(
    {
        "min.insync.replicas",
        "min.insync.racks",
        "min.insync.racks.strict.placement",
        "min.insync.replicas.inconsistent.action",
        "acks.all.scope",
        "flush.before.ack",
    }
)
