"""Settings for tiered storage with the local remote store of Kafka's tests."""

from harness.judge.kafka_tests.classes import artifacts
from system_tests.lib.base import PATIENT

TIERED = {"remote_storage_enable": "true", "segment_bytes": 1 << 20, "local_retention_bytes": 1}


def tiered_settings(store: str) -> dict[str, object]:
    """Broker settings for a remote store in this folder."""
    (plugin,) = (artifact.file for artifact in artifacts("test") if artifact.name == "kafka-storage")
    return {
        **PATIENT,
        "min.insync.racks": 2,
        "remote.log.storage.system.enable": "true",
        "remote.log.storage.manager.class.name": "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
        "remote.log.storage.manager.class.path": str(plugin),
        "remote.log.metadata.manager.listener.name": "PLAINTEXT",
        "remote.log.manager.task.interval.ms": 1000,
        "rsm.config.dir": store,
        "rlmm.config.remote.log.metadata.topic.num.partitions": 3,
        "log.initial.task.delay.ms": 5000,  # Kafka's first retention check must not overtake its cleaner's start
        "log.retention.check.interval.ms": 1000,
        "replica.fetch.stream.min.rtt.ms": 0,
    }
