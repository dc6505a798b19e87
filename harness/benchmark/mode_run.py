"""A mode of a benchmark at work: its topic and its clients."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import cycle, islice
from pathlib import Path
from typing import Any

from confluent_kafka import KafkaException

from harness.admin.topics import Topics
from harness.benchmark.changed_settings import buffer_kib
from harness.benchmark.client_library import Client, client_library
from harness.benchmark.forecast import schedule_seconds
from harness.benchmark.modes import Mode
from harness.benchmark.traffic import Traffic
from harness.benchmark.tuner import Tuner
from harness.benchmark.workload import Workload
from harness.cluster import security
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError
from harness.common.jvm_flags import QUICK
from harness.load.client import LoadClient, wait_answered, wait_consumed
from harness.load.command import Produce
from harness.load.load_clients import LoadClients, priority
from harness.recording import electable_sets
from harness.spec.cluster_spec import ClusterSpec
from harness.spec.topology import SECURE_PORT

_JVM = {"quick": QUICK, "full": ("-XX:+UseSerialGC",)}
_HEAP_MIB, _RAMP_HEAP_MIB = 256, 640  # beyond what a mode can do, producers' buffers are full
_FETCHED_MIB, _CLIENT_MIB = 256, 2  # heap for the backlog of all consumers, and for each client
_READY_S, _READY_S_PER_CLIENT = 30, 0.5
_USER = "bench"
_PAUSED_S = 120  # a producer notices a pause only when its transaction has begun or ended
_HERE = ("local", "netns")  # backends whose processes are those of this machine


class ModeClients:
    """A mode and its clients, on any cluster. The first client is measured; a second one is the background producer."""

    mode: Mode
    clients: tuple[LoadClient, ...]

    @property
    def client(self) -> LoadClient:
        """The client that is measured."""
        return self.clients[0]

    def resume(self) -> None:
        """Lets its clients send."""
        for client in self.clients:
            client.resume()

    def pause(self) -> None:
        """Lets its clients send no more."""
        for client in self.clients:
            client.pause(_PAUSED_S if self.mode.transaction_records else 10)

    def wait_answered(self) -> None:
        """Waits until the paused clients have all their answers: the next mode must not share with their backlog."""
        for client in self.clients:
            wait_answered(client)
        if "consumed" in self.client.totals():
            wait_consumed(self.client)

    def require_acknowledged(self) -> None:
        """Raises RackspanError if every record that one of its clients has sent so far failed."""
        for totals in (client.totals() for client in self.clients):
            if totals["errors"] and not totals["acked"]:
                raise RackspanError(
                    f"every record of mode {self.mode.name} was rejected",
                    observed=", ".join(f"{records:,} {error}" for error, records in totals["errors"].items()),
                    do="set `load.keys` if the brokers compact topics by default"
                    if "INVALID_RECORD" in totals["errors"]
                    else "check the topic and producer settings of the mode, and that this user may write",
                )


@dataclass(frozen=True)
class ModeRun(ModeClients):
    """A mode with the cluster it writes to and its clients, warm and paused while others are measured.

    `topics` asks no broker that a fault takes away. `topic_names` are those that it writes to.
    """

    mode: Mode
    cluster: KafkaCluster
    topics: Topics
    clients: tuple[LoadClient, ...]
    replicas: int
    topic_names: tuple[str, ...] = ()

    @property
    def is_here(self) -> bool:
        """True if its nodes are processes of this machine."""
        return self.cluster.backend.name in _HERE

    def swaps(self, from_ns: int, until_ns: int) -> int:
        """The number of swaps in the electable sets of its topics between two times, ns since the epoch."""
        ids = {self.topics.id(topic) for topic in self.topic_names}
        swapped = electable_sets.swaps(electable_sets.changes(self.cluster))
        return sum(change.topic_id in ids and from_ns <= change.t_ns < until_ns for change in swapped)

    def pids(self) -> list[int] | None:
        """The processes that work only for this mode and its neighbours on the same cluster; None where they are not
        this machine's.
        """
        clients = [client.wait_line("started", 60)["pid"] for client in self.clients]
        return [*clients, *self._pids_of("all")] if self.is_here else None

    def broker_pids(self) -> list[int]:
        """The brokers that run, without their controllers; none where they are not this machine's processes."""
        return self._pids_of("brokers") if self.is_here else []

    def traffic(self) -> Traffic | None:
        """A reading for all its clients; None where no router connects the racks."""
        if self.cluster.backend.name != "netns":
            return None
        return Traffic.now(self.cluster, self.topic_names, sum(client.totals()["acked"] for client in self.clients))

    def _pids_of(self, nodes: str) -> list[int]:
        processes = [node.look()[0] for node in self.cluster.select(nodes)]
        return [process.pid for process in processes if process is not None]


def current_leaders(mode_runs: Sequence[ModeRun]) -> dict[str, list[int]]:
    """The leader of each partition by topic, or nothing if a cluster does not respond."""
    clusters = {mode_run.mode.cluster_key: mode_run.cluster for mode_run in mode_runs}
    try:
        partitions = [partition for cluster in clusters.values() for partition in cluster.view().partitions]
    except RackspanError:
        return {}
    leaders: dict[str, list[int]] = {topic: [] for mode_run in mode_runs for topic in mode_run.topic_names}
    for partition in sorted(partitions, key=lambda each: each.partition):
        if partition.topic in leaders:
            leaders[partition.topic].append(partition.leader)
    return leaders


def for_mode(spec: ClusterSpec, mode: Mode) -> ClusterSpec:
    """The spec with the JVM options of the mode, and with a user who may do everything if the mode has TLS."""
    changes: dict[str, Any] = {"jvm_options": (*spec.jvm_options, *mode.jvm_options)}
    if mode.tls:
        changes["users"] = tuple(dict.fromkeys((*spec.users, _USER)))
        changes["settings"] = {"allow.everyone.if.no.acl.found": "true"} | spec.settings
    return spec.model_copy(update=changes)


def start_mode(
    workload: Workload, mode: Mode, cluster: KafkaCluster, load: LoadClients, seed: int, tuner: Tuner | None = None
) -> ModeRun:
    """Creates the topics of a mode, lets the tuner choose its settings, and starts its clients, paused.

    Raises RackspanError.
    """
    broken = {n.id for n in workload.faulted(cluster.plan.brokers)}
    # A client that asks a paused broker for metadata waits for it: it never hears of one before it is warm.
    bootstrap = ",".join(n.endpoint for n in cluster.plan.brokers if n.id not in broken)
    placed = partial(workload.replicas, cluster.plan.brokers, broken if mode.role == "unaffected" else set())
    replicas = placed()
    cluster.backend.enter()  # another cluster may have a network of its own with the same addresses
    topics = Topics(bootstrap)
    assignments = {topic: placed(number) for topic, number in workload.topics_of(mode).items()}
    if workload.topic.idle_partitions and mode.role != "control":  # a control must not burden the baseline's cluster
        assignments[f"{mode.name}.idle"] = list(islice(cycle(replicas), workload.topic.idle_partitions))
    for topic, assignment in assignments.items():
        try:
            topics.create(topic, assignment, **(workload.topic.settings | mode.topic))
        except KafkaException as e:
            raise RackspanError(
                f"cannot create the topic of mode {mode.name}",
                observed=str(e.args[0].str()),
                do="check `topic.settings` of the workload and `topic` of the mode",
            ) from e
    leader = cluster.node(next(n.name for n in cluster.plan.brokers if n.id == replicas[0][0]))
    jvm = client_jvm(workload, cluster.state.spec.jvm)
    client = Client(cluster.name, client_library(workload, mode))
    options: dict[str, Any] = {"jvm": jvm, "nice": priority(), "beside": leader, "jars": client.jars}

    def wanted(of: Mode) -> list[Produce]:
        if not of.tls:
            return producers(workload, of, bootstrap, seed)
        secure = ",".join(f"{n.address}:{SECURE_PORT}" for n in cluster.plan.brokers if n.id not in broken)
        file = security.client_file(cluster.folder, _USER)
        return [replace(produce, command_config=file) for produce in producers(workload, of, secure, seed)]

    if tuner and mode.tuned:
        cluster.wait_in_sync()
        start = partial(load.unrecorded, cluster=client, **options)
        mode = tuner.tuned(mode, wanted(mode)[0], start)
    clients = tuple(load.start(produce, client, **options) for produce in wanted(mode))
    return ModeRun(mode, cluster, topics, clients, min(map(len, replicas)), tuple(workload.topics_of(mode)))


def client_jvm(workload: Workload, kind: str) -> tuple[str, ...]:
    """The JVM options of a load client; `kind` is quick or full."""
    heap = _RAMP_HEAP_MIB if workload.ramp else _HEAP_MIB
    if workload.has_many_clients:
        size = workload.size
        buffers = size.topics * size.producers * buffer_kib(workload) >> 10
        heap = max(heap, _HEAP_MIB + buffers + _FETCHED_MIB + _CLIENT_MIB * size.clients)
    return (*_JVM[kind], f"-Xmx{heap}m")


def consumed_by_groups(workload: Workload, summaries: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
    """For each mode, the records that were acknowledged and that each group consumed; nothing without groups."""
    keys = ("producer", "acked", "consumed_by_group")
    return [{key: summary[key] for key in keys} for summary in summaries] if workload.consumers else []


def producers(workload: Workload, mode: Mode, bootstrap: str, seed: int) -> list[Produce]:
    """The producer of a mode that is measured, and its background producer where it has one."""
    consumers, is_many = workload.consumers, workload.has_many_clients
    buffer = {"buffer.memory": str(buffer_kib(workload) << 10)} if is_many else {}
    measured = Produce(
        mode.name,
        bootstrap,
        mode.name,
        Path(),
        rate=workload.ramp.rates[0] if workload.ramp else workload.load.rate,
        duration=schedule_seconds(workload),
        arrivals=workload.load.arrivals,
        seed=seed,
        size=workload.load.size,
        acks=mode.acks,
        connections=workload.load.connections,
        unanswered_kib=workload.load.unanswered_kib,
        spread=workload.spread,
        start_paused=True,
        close_seconds=20,
        histogram=workload.record == "histogram",
        consume=workload.consume,
        properties=buffer | workload.load.settings | mode.settings,
        transaction_records=mode.transaction_records,
        consumer_properties=({"isolation.level": "read_committed"} if mode.transaction_records else {}) | mode.consumer,
        compressibility=workload.load.compressibility,
        payload_file=Path(workload.load.payload_file) if workload.load.payload_file else None,
        keys=workload.key_distribution,
        key_count=workload.load.key_count,
        topic_count=workload.topic.count,
        groups=consumers.groups if consumers else None,
        members=consumers.members if consumers else None,
        share=bool(consumers and consumers.share),
        ready_seconds=_READY_S + (_READY_S_PER_CLIENT * workload.size.clients if is_many else 0),
    )
    if mode.background is None:
        return [measured]
    acks, rate = mode.background.acks, mode.background.rate
    name, topic = f"{mode.name}-background", mode.topics[-1]
    # Another seed: with the same one both would draw their gaps from the same numbers.
    count = 1 if mode.background.own_topic else workload.topic.count
    plain = replace(measured, transaction_records=None)
    return [
        measured,
        replace(plain, producer=name, topic=topic, topic_count=count, acks=acks, rate=rate, seed=seed + 1),
    ]
