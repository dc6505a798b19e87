"""A stock Kafka cluster that runs next to the cluster of an outage and suffers the same faults at the same time."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace

from harness.admin.topics import Topics
from harness.benchmark.load_clients import LoadClients, load_clients, resident_of
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.progress import Progress
from harness.load.client import LoadClient
from harness.load.command import Produce
from harness.load.resident import ResidentClient
from harness.run_folder.run_folder import RunFolder
from harness.spec.cluster_spec import ClusterSpec

PRODUCER = "stock"
EVENT = "stock-comparison"


@dataclass(frozen=True)
class StockTwin:
    """The stock cluster and its clients, which use the stock client library and record into the same run."""

    cluster: KafkaCluster
    resident: ResidentClient
    load: LoadClients
    run: RunFolder

    def create(self, topic: str, replicas: Sequence[Sequence[int]]) -> None:
        """Creates a topic that requires two replicas, the nearest that stock Kafka has to requiring two racks."""
        Topics(self.cluster.bootstrap).create(topic, replicas, min_insync_replicas=2)

    def start_like(self, produce: Produce) -> LoadClient:
        """Starts a producer with the same settings, and notes that the report is to compare the two."""
        self.run.event("note", EVENT, "point", {"producer": PRODUCER, "compared_with": produce.producer})
        copy = replace(produce, producer=PRODUCER, bootstrap=self.cluster.bootstrap, topic=topic_of(produce.topic))
        return self.load.start(copy, self.cluster)


def topic_of(topic: str) -> str:
    """The name of a topic on the stock cluster. It differs because a run identifies records by topic."""
    return f"{topic}-{PRODUCER}"


@contextmanager
def stock_twin(spec: ClusterSpec, run: RunFolder, progress: Progress) -> Iterator[StockTwin]:
    """Runs a stock cluster with the layout and timeouts of `spec` during the block. Raises RackspanError."""
    stock = spec.model_copy(update={"name": f"{spec.name[:34]}-stock", "distribution": "stock", "metrics": False})
    with (
        KafkaCluster.running(stock, progress=progress) as cluster,
        resident_of(cluster) as resident,
        load_clients(run, resident) as load,
    ):
        run.update(versions=run.manifest["versions"] | cluster.distribution.versions("stock"))
        cluster.progress = Progress()  # its later steps repeat those of the other cluster
        yield StockTwin(cluster, resident, load, run)
