"""The clients of one failover trial, and the times at which each of them made progress."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from typing import Any

from harness.benchmark.load_clients import resident_of
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.paths import project_root
from harness.experiments.failover_faults import COMMITS, READS, SLOWEST_WRITE, TRANSACTIONS, TUNED, WRITES
from harness.load.client import LoadClient
from harness.load.command import Consume, Produce, Read, java_command, load_jar
from harness.load.process import LoadProcess
from harness.load.records import read_acks, read_reads
from harness.load.resident import JVM
from harness.third_party_clients.registry import named

TOPIC, TRANSACTION_TOPIC = "orders", "payments"
# Records per second. A gap is measured with an error of one interval. A follower's fetch costs time for each of its
# partitions, so with many partitions a higher rate saturates two cores.
RATE, MANY_PARTITIONS_RATE, TRANSACTION_RATE = 50, 15, 10
_FILL_RATE, _FILL_LIMIT_S = 1000, 600
_DELIVERY_TIMEOUT_MS = 120_000
_WRITER = "writer"

Row = dict[str, Any]


class Clients:
    """Starts the clients that the measures need. They use the cluster's own client library and end with `stack`."""

    def __init__(self, cluster: KafkaCluster, measures: Mapping[str, object], folder: Path, stack: ExitStack) -> None:
        self._cluster = cluster
        self._folder = folder
        self._stack = stack
        self._resident = stack.enter_context(resident_of(cluster))
        self._records: dict[str, Callable[[], list[Row]]] = {}
        self._events: dict[str, Callable[[], list[int]]] = {}
        if WRITES in measures:
            self._java_producer(WRITES, self._produce(_WRITER, TOPIC, RATE))
        if SLOWEST_WRITE in measures:
            self._java_producer(SLOWEST_WRITE, self._produce(_WRITER, TOPIC, MANY_PARTITIONS_RATE))
        if READS in measures:
            consumer = self._run(Consume("readers", cluster.bootstrap, TOPIC).args(), "reader")
            self._events[READS] = lambda: event_times(consumer, event="polled")
            self._events[COMMITS] = lambda: event_times(consumer, event="committed")
        if TRANSACTIONS in measures:
            produce = self._produce("transactions", TRANSACTION_TOPIC, TRANSACTION_RATE)
            produce = replace(produce, transaction_records=1, properties={"max.block.ms": "60000"})
            producer = self._run(produce.args(), produce.producer)
            self._events[TRANSACTIONS] = lambda: event_times(producer, outcome="COMMITTED")
        for key in TUNED.keys() & measures.keys():
            self._tuned_producer(key)

    def progress(self, measure: str) -> list[int]:
        """The times of the acknowledgements, polls or commits of a measure, in nanoseconds since the epoch."""
        if measure in self._events:
            return self._events[measure]()
        return sorted(row["done_ns"] for row in self.records(measure) if row["result"] == "OK")

    def records(self, measure: str) -> list[Row]:
        """The records of a producer, as rows of a run folder's acks table."""
        return self._records[measure]()

    def lost(self, bootstrap: str) -> int:
        """The number of acknowledged records that the topic lacks, read through these brokers."""
        rows = [row for records in self._records.values() for row in records()]
        read = Read(bootstrap, TOPIC, self._folder / "reads")
        self._run(read.args(), "read-back").finish(120)
        kept = {(row["producer"], row["seq"]) for row in read_reads(read.out).to_pylist()}
        return sum(row["result"] == "OK" and (row["producer"], row["seq"]) not in kept for row in rows)

    def _produce(self, name: str, topic: str, rate: float) -> Produce:
        out = self._folder / f"{name}.bin"
        return Produce(name, self._cluster.bootstrap, topic, out, rate=rate, control=True, ready_seconds=120)

    def _run(self, args: list[str], name: str) -> LoadClient:
        return self._stack.enter_context(self._resident.run(args, self._folder / f"{name}.log"))

    def _java_producer(self, measure: str, produce: Produce, client: LoadClient | None = None) -> None:
        (client or self._run(produce.args(), produce.producer)).wait_line("started", 120)
        self._records[measure] = lambda: read_acks(produce.out).to_pylist()

    def _tuned_producer(self, key: str) -> None:
        library, log = named(key), self._folder / f"{key}.log"
        if library.language == "Java":
            produce = replace(self._produce(key, TOPIC, RATE), properties=TUNED[key])
            command = java_command(load_jar(), library.distribution.home / "libs", produce.args(), jvm=JVM)
            self._java_producer(key, produce, self._stack.enter_context(LoadProcess(command, log)))
            return
        command = ["produce" if word == "VERB" else word for word in library.command]
        command += ["--bootstrap", self._cluster.bootstrap, "--topic", TOPIC, "--producer", key, "--rate", str(RATE)]
        command += ["--records", str(RATE * 3600), "--delivery-timeout-ms", str(_DELIVERY_TIMEOUT_MS)]
        command += [word for name, value in TUNED[key].items() for word in ("--setting", f"{name}={value}")]
        client = self._stack.enter_context(LoadProcess(command, log, cwd=project_root()))
        client.wait_line("started", 120)
        self._records[key] = lambda: [line for line in list(client.lines) if line["event"] == "record"]


def fill(cluster: KafkaCluster, partitions: int, folder: Path) -> None:
    """Writes one record to each partition, and so waits until the brokers have created all replicas."""
    produce = Produce(
        "filler",
        cluster.bootstrap,
        TOPIC,
        folder / "filler.bin",
        rate=_FILL_RATE,
        duration=partitions / _FILL_RATE,
        ready_seconds=_FILL_LIMIT_S,
        close_seconds=_FILL_LIMIT_S,
    )
    with resident_of(cluster) as resident, resident.run(produce.args(), folder / "filler.log") as client:
        client.finish(_FILL_LIMIT_S)


def event_times(client: LoadClient, **wanted: str) -> list[int]:
    """The times of the status lines that have these values."""
    return [line["t_ns"] for line in list(client.lines) if wanted.items() <= line.items()]
