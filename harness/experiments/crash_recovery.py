"""Time until every partition has a leader after all brokers crashed, compared with stock Kafka.

    python -m harness.experiments.crash_recovery [--partitions 2000] [--rounds 2] [--json FILE]

Three racks have one broker each. Every partition has a replica in each rack and min.insync.replicas=2. On Rackspan it
also has min.insync.racks=2 and is written as with acks=-2, so it has an electable set. All brokers are killed with
SIGKILL under load and started again. The clock starts when the last broker has finished log recovery. Each round uses a
new cluster of each distribution. Prints a table.
"""

from __future__ import annotations

import argparse
import re
import sys
import time
from collections.abc import Sequence
from dataclasses import asdict, dataclass
from datetime import datetime
from pathlib import Path
from typing import Any

from confluent_kafka import KafkaError, Message, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, OffsetSpec  # type: ignore[attr-defined]  # it exports them implicitly

from harness.admin.topics import Topics
from harness.benchmark.cpu_usage import CpuTicks
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common import markdown
from harness.common.errors import RackspanError
from harness.common.process_tree import end_on_signals
from harness.common.wait import Pending, pause, wait_for
from harness.experiments.printed_table import print_table
from harness.spec.cluster_spec import ClusterSpec

GOAL = 15.0  # seconds
SECONDS = 600.0
OURS, STOCK = "rackspan", "stock"
PER_TOPIC = 100
_ORDERS = ([1, 2, 3], [2, 3, 1], [3, 1, 2])
_PROTECTED = {"min_insync_racks": 2, "acks_all_scope": "min.insync.replicas"}
_PASSES = 3  # records for each partition
_FENCED_S = 12.0  # above broker.session.timeout.ms, so that no leader from before the crash is left in the metadata
_LOADED = re.compile(r"^\[([\d-]+ [\d:,]+)\] INFO Loaded \d+ logs in ", re.MULTILINE)

Partition = tuple[str, int]


@dataclass(frozen=True)
class Recovery:
    """One recovery. Times are seconds after the last broker finished log recovery.

    `leaders_s`: every partition had a leader. `served_s`: every leader had returned its end offset. `short`: partitions
    that ended below an acknowledged offset. `cpu_busy`: load of the machine from the restart on, 0 to 1.
    """

    distribution: str
    round: int
    leaders_s: float
    served_s: float
    short: int
    cpu_busy: float


def spec(distribution: str) -> ClusterSpec:
    """Returns a cluster of three brokers and one controller with Kafka's default timeouts."""
    return ClusterSpec.model_validate(
        {
            "name": "crash-recovery",
            "distribution": distribution,
            "racks": "a:1,b:1,c:1",
            "controllers": 1,
            "profile": "kafka-defaults",
            "metrics": False,
            "heap": {"broker": "1g", "controller": "512m"},
        }
    )


def create_topics(cluster: KafkaCluster, partitions: int) -> list[Partition]:
    """Creates topics with that many partitions in total and returns the partitions. Raises KafkaException."""
    topics = Topics(cluster.bootstrap, seconds=SECONDS)
    settings = _PROTECTED if cluster.distribution.patches else {}
    created = []
    for first in range(0, partitions, PER_TOPIC):
        numbers = range(min(PER_TOPIC, partitions - first))
        topics.create(f"topic-{first}", [_ORDERS[n % 3] for n in numbers], min_insync_replicas=2, **settings)
        created += [(f"topic-{first}", n) for n in numbers]
    cluster.wait_in_sync(SECONDS)
    return created


def write_and_crash(cluster: KafkaCluster, partitions: Sequence[Partition]) -> dict[Partition, int]:
    """Writes to every partition and kills all brokers during a last pass. Returns the acknowledged end offsets."""
    ends: dict[Partition, int] = {}

    def record_response(error: KafkaError | None, message: Message) -> None:
        if error is None:
            where = (str(message.topic()), message.partition() or 0)
            ends[where] = max(ends.get(where, 0), (message.offset() or 0) + 1)

    timeout = {"message.timeout.ms": int(SECONDS * 1000)}
    producer = Producer({"bootstrap.servers": cluster.bootstrap, "acks": "all", "log_level": 0, **timeout})
    for _ in range(_PASSES):
        producer.flush(SECONDS)
        for topic, number in partitions:
            producer.produce(topic, bytes(100), partition=number, on_delivery=record_response)
    producer.poll(SECONDS)
    cluster.kill("brokers")
    producer.purge()
    producer.flush(10)
    if len(ends) < len(partitions):
        raise RackspanError(
            "cannot write to every partition",
            observed=f"{len(ends)} of {len(partitions)} acknowledged a record",
            do="use fewer partitions, or a machine with less load",
        )
    return ends


def logs_loaded_at(server_log: str) -> float | None:
    """Returns when a broker last finished log recovery, in seconds since the epoch, or None if its log does not say."""
    times = _LOADED.findall(server_log)
    return datetime.strptime(times[-1], "%Y-%m-%d %H:%M:%S,%f").astimezone().timestamp() if times else None


def measure(distribution: str, number: int, partitions: int) -> Recovery:
    """Crashes and restarts a new cluster once. Raises RackspanError."""
    with KafkaCluster.running(spec(distribution)) as cluster:
        ends = write_and_crash(cluster, create_topics(cluster, partitions))
        pause(_FENCED_S)
        brokers, restarted, before = cluster.select("brokers"), time.time(), CpuTicks.now()
        for broker in brokers:
            broker.start()
        admin = AdminClient({"bootstrap.servers": cluster.bootstrap, "log_level": 0, "reconnect.backoff.max.ms": 500})
        wait_for("every partition to have a leader", lambda: _all_led(admin, partitions), SECONDS, every=0.5)
        led = time.time()
        found = wait_for("every leader to return its end offset", lambda: _end_offsets(admin, list(ends)), SECONDS)
        served, busy = time.time(), before.until(CpuTicks.now())["cpu_busy"]

        def last_loaded() -> float | Pending:
            times = [logs_loaded_at(b.host.read(f"{b.logs_dir}/server.log")) or 0.0 for b in brokers]
            return max(times) if min(times) > restarted else Pending("a broker has not finished log recovery")

        loaded = wait_for("log recovery", last_loaded, SECONDS, every=1)
        short = sum(found[where] < end for where, end in ends.items())
        return Recovery(distribution, number, round(led - loaded, 2), round(served - loaded, 2), short, busy)


def _all_led(admin: AdminClient, partitions: int) -> bool | Pending:
    topics = admin.list_topics(timeout=10).topics.values()
    led = sum(p.leader >= 0 for topic in topics for p in topic.partitions.values())
    return led == partitions or Pending(f"{led} of {partitions}")


def _end_offsets(admin: AdminClient, partitions: Sequence[Partition]) -> dict[Partition, int]:
    latest = OffsetSpec.latest()  # type: ignore[no-untyped-call]
    found = admin.list_offsets({TopicPartition(*where): latest for where in partitions}, request_timeout=30)
    return {(where.topic, where.partition): int(future.result().offset) for where, future in found.items()}


def summary(recoveries: Sequence[Recovery]) -> str:
    """Returns a table with one row for each recovery. The goal applies to Rackspan only."""
    rows = [
        (r.distribution, str(r.round + 1), f"{r.leaders_s:.1f}", f"{r.served_s:.1f}", str(r.short), f"{r.cpu_busy:.0%}")
        for r in recoveries
    ]
    heads = ("distribution", "round", "all leaders (s)", "all served (s)", "partitions with loss", "CPU load")
    judged = [(*row, _verdict(r)) for row, r in zip(rows, recoveries, strict=True)]
    return markdown.table((*heads, f"goal of {GOAL:.0f} s"), judged, right=(1, 2, 3, 4, 5))


def _verdict(recovery: Recovery) -> str:
    if recovery.distribution == STOCK:
        return ""
    return "met" if recovery.leaders_s <= GOAL and not recovery.short else "missed"


def run(partitions: int, rounds: int) -> list[Recovery]:
    """Measures both distributions in each round, in alternating order. Raises RackspanError."""
    recoveries = []
    for number in range(rounds):
        for distribution in (OURS, STOCK) if number % 2 == 0 else (STOCK, OURS):
            recoveries.append(measure(distribution, number, partitions))
            print(f"round {number + 1} of {rounds}: {distribution} {recoveries[-1].leaders_s:.1f} s", file=sys.stderr)
    return recoveries


def main(arguments: Sequence[str] | None = None) -> int:
    """Measures and prints the table. Exit codes are those of the rackspan command."""
    end_on_signals()
    parser = argparse.ArgumentParser(prog="python -m harness.experiments.crash_recovery", description=__doc__)
    parser.add_argument("--partitions", type=int, default=2000, metavar="COUNT")
    parser.add_argument("--rounds", type=int, default=2, metavar="COUNT")
    parser.add_argument("--json", type=Path, metavar="FILE", help="write each recovery to this file")
    options = parser.parse_args(arguments)
    if min(options.partitions, options.rounds) < 1:
        parser.error("--partitions and --rounds must be at least 1")

    def measured() -> tuple[list[dict[str, Any]], str]:
        recoveries = run(options.partitions, options.rounds)
        return [asdict(r) for r in recoveries], summary(recoveries)

    return print_table(measured, options.json)


if __name__ == "__main__":
    sys.exit(main())
