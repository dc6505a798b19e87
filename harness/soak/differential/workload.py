"""The topics and clients of a draw.

Beside the main producer, a small one writes to the first partition, and another to a topic that is otherwise quiet.
They show what the main load does to other users of the cluster.
"""

from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from typing import Any

from harness.admin.topics import Topics
from harness.cluster import security
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.wait import wait_for
from harness.load.command import Produce
from harness.load.load_clients import LoadClients
from harness.run_folder.run_folder import RunFolder
from harness.soak.differential.brokers import file_replicas
from harness.soak.differential.draws import QUOTA, Draw
from harness.soak.differential.rdkafka import ANY_PARTITION, DRAIN_SECONDS, Reader, Writer

USER = "client"
MAIN, SMALL, QUIET, TENANT, COMPACTED = "main", "small", "quiet", "tenant", "compacted"
TRANSACTIONAL = "transactional"
BACKLOG_BYTES = 12 << 20  # that a saturating producer keeps unanswered
_REPLICAS = ([1, 2, 3], [2, 3, 1], [3, 1, 2])
_IDEMPOTENT = {"enable.idempotence": True}
_KEYS = 50
_OLD_SECONDS = 8


def replicas_of(partition: int) -> list[int]:
    return _REPLICAS[partition % len(_REPLICAS)]


def create_topics(cluster: KafkaCluster, draw: Draw) -> None:
    """Creates the topics and waits until every broker has their logs. Raises WaitTimeout, KafkaException."""
    roles: dict[str, dict[str, object]] = {MAIN: {"segment_bytes": 4 << 20}, QUIET: {}}
    if QUOTA in draw.operations:
        roles[TENANT] = {}
    if "compaction" in draw.extras:
        roles[COMPACTED] = {"cleanup_policy": "compact", "segment_ms": 1000, "min_cleanable_dirty_ratio": 0.01}
    logs = []
    for role, settings in roles.items():
        partitions = range(draw.partitions if role == MAIN else 1)
        Topics(cluster.bootstrap).create(draw.topic(role), [replicas_of(p) for p in partitions], **settings)
        logs += [Path(n.data_dir, f"{draw.topic(role)}-{p}") for n in cluster.select("brokers") for p in partitions]
    wait_for("the logs of the new topics", lambda: all(log.exists() for log in logs), 300)
    cluster.wait_in_sync()


def rdkafka_settings(cluster: KafkaCluster, draw: Draw, *, tuned: bool = False) -> dict[str, Any]:
    settings: dict[str, Any] = {"bootstrap.servers": cluster.bootstrap, "log_level": 0}
    if "TLS" in draw.extras:
        settings |= {
            "bootstrap.servers": cluster.plan.secure_bootstrap,
            "security.protocol": "SASL_SSL",
            "ssl.ca.location": str(security.trust_file(cluster.folder)),
            "sasl.mechanism": "PLAIN",
            "sasl.username": USER,
            "sasl.password": security.password(cluster.folder, USER),
        }
    return {**settings, **_IDEMPOTENT, "linger.ms": 20} if tuned else settings


class Workload:
    """The clients of a draw. The Java producers connect at once, but send nothing before `start`."""

    def __init__(self, cluster: KafkaCluster, draw: Draw, load: LoadClients) -> None:
        self._cluster, self._draw, self._load = cluster, draw, load
        self._java = [load.start(produce, cluster) for produce in _java_producers(cluster, draw)]
        self._writers = _writers(cluster, draw)
        reading = rdkafka_settings(cluster, draw) | ({"client.rack": "b"} if draw.consumer == "follower" else {})
        self._readers = {
            MAIN: Reader(draw.topic(), reading, draw.partitions, _OLD_SECONDS if draw.consumer == "old data" else 0),
            QUIET: Reader(draw.topic(QUIET), reading),
        }

    def warm_up(self, stack: ExitStack) -> None:
        """Starts the lesser clients and waits for their first records, which can take long. They end with the stack."""
        writers = [stack.enter_context(writer) for writer in self._writers if writer.name != MAIN]
        stack.enter_context(self._readers[QUIET]).wait_read({0: 0})
        wait_for("the first responses", lambda: all(writer.answered for writer in writers), DRAIN_SECONDS)

    def start(self, stack: ExitStack) -> None:
        """Starts the main load."""
        for client in (self._readers[MAIN], *(writer for writer in self._writers if writer.name == MAIN)):
            stack.enter_context(client)
        for producer in self._java:
            producer.resume(DRAIN_SECONDS)

    def stop(self) -> None:
        """Waits for the response to every record. Raises RackspanError."""
        for writer in self._writers:
            writer.pause()
        for producer in self._java:
            producer.stop(2 * DRAIN_SECONDS)
        for writer in self._writers:
            writer.finish()

    def file(self, run: RunFolder) -> None:
        """Files what was sent, stored and read. Raises RackspanError."""
        for writer in self._writers:
            if writer.name == COMPACTED:
                run.event("note", "compaction", "point", self._check_compaction(writer))
            else:
                writer.file(run)
        for reader in self._readers.values():
            reader.wait_read(file_replicas(self._cluster, run, reader.topic, reader.partitions))
            reader.file(run)
        if "transactions" in self._draw.extras:
            self._load.read_back(self._draw.topic(), self._cluster, "read_committed")

    def _check_compaction(self, writer: Writer) -> dict[str, int]:
        """The checker would take compacted records for lost ones. Only the last one of each key has to remain."""
        acknowledged = [row for row in writer.rows if row["result"] == "OK"]
        with Reader(writer.topic, rdkafka_settings(self._cluster, self._draw)) as reader:
            reader.wait_read({0: Topics(self._cluster.bootstrap).high_watermark(writer.topic) - 1})
        written, read = ({row["seq"] % _KEYS: row["seq"] for row in rows} for rows in (acknowledged, reader.rows))
        return {
            "acknowledged": len(acknowledged),
            "failed": len(writer.rows) - len(acknowledged),
            "remaining": len(reader.rows),
            "lost": sum(read.get(key, -1) < seq for key, seq in written.items()),
        }


def _writers(cluster: KafkaCluster, draw: Draw) -> list[Writer]:
    idempotent = rdkafka_settings(cluster, draw) | _IDEMPOTENT
    writers = [
        Writer(SMALL, draw.topic(), idempotent, rate=5, window=1),
        Writer(QUIET, draw.topic(QUIET), idempotent, rate=1.3, window=1),  # longer gaps than a fetch waits
    ]
    if draw.client.startswith("librdkafka"):
        settings = rdkafka_settings(cluster, draw, tuned=draw.is_tuned)
        # This client queues small requests without a limit, and a long queue of them takes minutes to drain.
        window = min(BACKLOG_BYTES // draw.size, 5 + int(draw.rate))
        writers.append(Writer(MAIN, draw.topic(), settings, draw.rate, draw.size, window, ANY_PARTITION))
    writers += [
        Writer(f"acks-{acks}", draw.topic(), rdkafka_settings(cluster, draw) | {"acks": acks}, rate=50)
        for acks in draw.weak_acks
    ]
    if "short-lived producers" in draw.extras:
        writers += [
            Writer(f"short-lived-{n}", draw.topic(), idempotent, rate=100, partition=ANY_PARTITION, lifetime=10)
            for n in range(3)
        ]
    if "compaction" in draw.extras:
        writers.append(Writer(COMPACTED, draw.topic(COMPACTED), idempotent, rate=50, keys=_KEYS))
    return writers


def _java_producers(cluster: KafkaCluster, draw: Draw) -> list[Produce]:
    # The load client has its own defaults for these settings and for linger.ms. These are Kafka's.
    settings = {"max.block.ms": "60000", "buffer.memory": str(32 << 20)}
    bootstrap = cluster.bootstrap
    if "TLS" in draw.extras:
        bootstrap = cluster.plan.secure_bootstrap
        settings |= security.client_properties(cluster.folder, USER)
    plain = Produce(MAIN, bootstrap, draw.topic(), Path(), duration=900, linger_ms=5, properties=settings)
    plain = replace(plain, start_paused=True, close_seconds=DRAIN_SECONDS)
    producers = []
    if draw.client.startswith("java"):
        own = {"client.id": MAIN} | ({"linger.ms": "20", "batch.size": str(256 << 10)} if draw.is_tuned else {})
        own |= {"buffer.memory": str(BACKLOG_BYTES)} if draw.saturates else {}
        producers.append(replace(plain, rate=draw.rate, size=draw.size, properties=settings | own))
    if "transactions" in draw.extras:
        producers.append(replace(plain, producer=TRANSACTIONAL, rate=20, transaction_records=10, abort_every=3))
    return producers
