"""A replica that is away for longer than delete.retention.ms still gets every tombstone and transaction marker."""

from harness.cluster.node import KafkaNode
from harness.recording.segment_files import settled_segments
from harness.soak.missed_deletions import MissedDeletions
from system_tests.lib import outages
from system_tests.lib.base import RackTest
from system_tests.lib.upgrades import RESTARTS

# The last marker of a producer stays until its id has expired.
_SETTINGS = {
    "log.cleaner.backoff.ms": 200,
    "producer.id.expiration.ms": 1000,
    "producer.id.expiration.check.interval.ms": 200,
}


class Tombstones(RackTest):
    """Broker 1 is away, and leads at the end."""

    def test_an_outage_outlasts_the_retention_of_tombstones_and_markers(self) -> None:
        """The others restart and lead in turn. Broker 1 keeps its log, and all three purge once it is back."""
        spec = self.spec("a:1,b:1,c:1", settings=_SETTINGS)
        with self.racks(spec, (*outages.ALLOWED, *RESTARTS), shared=False) as kafka:
            cluster = kafka.kafka
            missed = MissedDeletions(cluster, "users", [1, 2, 3], transactions=True)
            missed.begin(min_insync_replicas=1)
            cluster.stop("a1")
            missed.end()
            for name in ("b1", "c1"):
                missed.compact(cluster.select(["b1", "c1"]))
                cluster.stop(name)
                cluster.start(name)
            cluster.start("a1")
            cluster.wait_in_sync()
            missed.verify()
            for node in cluster.select("brokers"):
                assert node.host.shell(f"grep -q 'has to copy users-0' {node.logs_dir}/server.log").code == 1
            missed.compact(cluster.select("brokers"))
            assert not [node.name for node in cluster.select("brokers") if _has_tombstone(node)]


def _has_tombstone(node: KafkaNode) -> bool:
    return any(b"deleted" in segment for segment in settled_segments(node, "users-0"))
