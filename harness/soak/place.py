"""The cluster and the topic that the faults of a cycle are injected into."""

from dataclasses import dataclass, field

from harness.cluster.kafka_cluster import KafkaCluster
from harness.run_folder.run_folder import RunFolder
from harness.soak.disk_copies import Kept
from harness.soak.pace import Pace


@dataclass(frozen=True)
class FaultPlace:
    """The place of faults: a cluster, the run that records them, the topic under load and its min.insync.replicas."""

    cluster: KafkaCluster
    run: RunFolder
    topic: str
    min_replicas: int
    bulk: Pace | None = None  # only in a saturated cycle
    min_racks: int = 0
    kept: list[Kept] = field(default_factory=list)  # after each power cut of all racks

    def wait_in_sync(self) -> None:
        """Lets all replicas catch up. Raises WaitTimeout."""
        if self.bulk:
            self.bulk.rest()
        self.cluster.wait_in_sync()
