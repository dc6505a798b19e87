"""A stock Kafka cluster that runs next to the cluster of an outage and suffers the same faults at the same time."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass, field, replace

from harness.admin.topics import Topics
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import usage_error
from harness.common.progress import Progress
from harness.load.client import LoadClient
from harness.load.command import Produce
from harness.load.load_clients import LoadClients, load_clients, resident_of
from harness.load.resident import ResidentClient
from harness.run_folder.run_folder import RunFolder
from harness.spec.cluster_spec import ClusterSpec
from harness.spec.profiles import short_sessions

PRODUCER = "stock"
EVENT = "stock-comparison"
SHORT_PRODUCER = "stock-short-sessions"


@dataclass(frozen=True)
class Side:
    """A running cluster, and the process of its producers."""

    cluster: KafkaCluster
    resident: ResidentClient


@dataclass(frozen=True)
class Pair:
    """Two clusters that differ only in their distribution. Several scenes can use them in turn."""

    rackspan: Side
    stock: Side


@dataclass(frozen=True)
class StockTwin:
    """The stock cluster and its clients, which use the stock client library and record into the same run."""

    cluster: KafkaCluster
    resident: ResidentClient
    load: LoadClients
    run: RunFolder
    # The broker settings in which it differs from the cluster that it is compared with.
    settings: Mapping[str, str] = field(default_factory=dict)

    def topic_of(self, topic: str) -> str:
        """Its name for a topic of the other cluster."""
        return f"{topic_of(topic)}-tuned" if self.settings else topic_of(topic)

    def create(self, topic: str, replicas: Sequence[Sequence[int]]) -> None:
        """Creates a topic that requires two replicas, the nearest that stock Kafka has to requiring two racks."""
        Topics(self.cluster.bootstrap).create(topic, replicas, min_insync_replicas=2)

    def start_like(self, produce: Produce, name: str = PRODUCER) -> LoadClient:
        """Starts a producer with the same settings, and notes that the report is to compare the two."""
        tuning = {"settings": dict(self.settings)} if self.settings else {}
        self.run.event("note", EVENT, "point", {"producer": name, "compared_with": produce.producer, **tuning})
        copy = replace(produce, producer=name, bootstrap=self.cluster.bootstrap, topic=self.topic_of(produce.topic))
        return self.load.start(copy, self.cluster)


def topic_of(topic: str) -> str:
    """The name of a topic on the stock cluster. It differs because a run identifies records by topic."""
    return f"{topic}-{PRODUCER}"


def stock_spec(spec: ClusterSpec) -> ClusterSpec:
    """A stock cluster with the layout and timeouts of `spec`. Raises RackspanError (exit code 2)."""
    if spec.backend != "local":
        observed = f"backend {spec.backend}"
        raise usage_error(
            "cannot run a stock cluster next to the outage", observed=observed, do="use the local backend"
        )
    return spec.model_copy(update={"name": f"{spec.name[:34]}-stock", "distribution": "stock", "metrics": False})


@contextmanager
def running_side(spec: ClusterSpec, progress: Progress) -> Iterator[Side]:
    """Runs a cluster during the block. Raises RackspanError."""
    with KafkaCluster.running(spec, progress=progress) as cluster, resident_of(cluster) as resident:
        yield Side(cluster, resident)


@contextmanager
def running_pair(spec: ClusterSpec, progress: Progress) -> Iterator[Pair]:
    """Runs the cluster and its stock twin during the block. Raises RackspanError."""
    twin = stock_spec(spec)
    with running_side(spec, progress) as ours, running_side(twin, progress) as stock:
        ours.cluster.progress = stock.cluster.progress = Progress()  # a scene reports its steps once for both
        yield Pair(ours, stock)


@contextmanager
def stock_twin(
    spec: ClusterSpec, run: RunFolder, progress: Progress, running: Side | None = None
) -> Iterator[StockTwin]:
    """Runs the stock twin of `spec` during the block, unless it is `running` already. Raises RackspanError."""
    with (
        nullcontext(running) if running else running_side(stock_spec(spec), progress) as side,
        load_clients(run, side.resident) as load,
    ):
        run.update(versions=run.manifest["versions"] | side.cluster.distribution.versions("stock"))
        side.cluster.progress = Progress()  # its later steps repeat those of the other cluster
        yield StockTwin(side.cluster, side.resident, load, run)


@contextmanager
def short_session_twin(spec: ClusterSpec, run: RunFolder, progress: Progress) -> Iterator[StockTwin]:
    """Runs a stock twin of `spec` with short broker sessions during the block. Raises RackspanError."""
    sessions = short_sessions()
    changes = {"name": f"{spec.name[:34]}-short", "settings": spec.settings | sessions}
    with (
        running_side(stock_spec(spec).model_copy(update=changes), progress) as side,
        load_clients(run, side.resident) as load,
    ):
        side.cluster.progress = Progress()
        yield StockTwin(side.cluster, side.resident, load, run, sessions)


def in_each(clusters: Sequence[KafkaCluster], action: Callable[[KafkaCluster], object]) -> None:
    """Applies the action to all clusters at the same time."""
    with ThreadPoolExecutor(len(clusters)) as pool:
        others = [pool.submit(action, cluster) for cluster in clusters[1:]]
        action(clusters[0])
        for other in others:
            other.result()
