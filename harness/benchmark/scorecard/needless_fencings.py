"""Counts the fencings and leader moves that occur because a node pauses, as for a garbage collection."""

import signal
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Literal

from harness.admin.topics import Topics
from harness.benchmark.scorecard.failover_stalls import distant_spec
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.wait import pause
from harness.load.command import Produce
from harness.load.load_clients import resident_of
from harness.recording.metadata_timeline import Record, records

_TOPIC, _RATE = "orders", 100
_WARM_UP_S, _AFTER_S, _WAIT_S = 4.0, 1.0, 180.0
_FENCE = 1  # in a BrokerRegistrationChangeRecord
_OF_PARTITIONS = ("PARTITION_RECORD", "PARTITION_CHANGE_RECORD")
_NO_LEADER, _SAME_LEADER = -1, -2


@dataclass(frozen=True)
class Pause:
    """Each broker in turn, or the active controller, pauses for so long."""

    target: Literal["brokers", "controller"]
    seconds: float

    @property
    def label(self) -> str:
        return f"{'each of 3 brokers' if self.target == 'brokers' else 'the active controller'}, {self.seconds:g} s"


PAUSES = (*(Pause("brokers", s) for s in (0.4, 0.8, 1.6)), *(Pause("controller", s) for s in (0.8, 1.6)))


@dataclass(frozen=True)
class FalseAlarms:
    """By the label of each pause: the brokers that were fenced, and the times that a partition lost its leader."""

    fencings: dict[str, int]
    leader_moves: dict[str, int]


def count_false_alarms(
    distribution: str, settings: Mapping[str, str], pauses: Sequence[Pause] = PAUSES, build: str | None = None
) -> FalseAlarms:
    """Applies the pauses to a new cluster with six partitions under a light load. Raises RackspanError."""
    with (
        KafkaCluster.running(distant_spec(distribution, settings, build), seconds=_WAIT_S) as cluster,
        TemporaryDirectory(prefix="rackspan-pauses-") as folder,
        resident_of(cluster) as resident,
    ):
        Topics(cluster.bootstrap).create(_TOPIC, [[1, 2, 3], [2, 3, 1], [3, 1, 2]] * 2)
        produce = Produce("writer", cluster.bootstrap, _TOPIC, Path(folder, "records"), _RATE, control=True)
        with resident.run(produce.args(), Path(folder, "writer.log")) as producer:
            producer.wait_line("started", _WAIT_S)
            pause(_WARM_UP_S)
            cluster.wait_healthy(_WAIT_S)
            periods = {each.label: _apply(cluster, each) for each in pauses}
        return false_alarms(records(cluster), periods)


def false_alarms(log: Sequence[Record], periods: Mapping[str, tuple[int, int]]) -> FalseAlarms:
    """Counts the records of the metadata log within each period."""

    def by_period(times: Sequence[int]) -> dict[str, int]:
        return {label: sum(begin <= t_ns < end for t_ns in times) for label, (begin, end) in periods.items()}

    return FalseAlarms(by_period([each.t_ns for each in log if _is_fencing(each)]), by_period(_leader_moves(log)))


def _leader_moves(log: Sequence[Record]) -> list[int]:
    """A record can name the same leader again. A move through a time without a leader counts once."""
    leaders: dict[tuple[str, int], int] = {}
    times = []
    for record in log:
        if record.kind in _OF_PARTITIONS and (new := record.data.get("leader", _SAME_LEADER)) != _SAME_LEADER:
            key = (record.data["topicId"], record.data["partitionId"])
            if leaders.get(key, _NO_LEADER) not in (_NO_LEADER, new):
                times.append(record.t_ns)
            leaders[key] = new
    return times


def _apply(cluster: KafkaCluster, planned: Pause) -> tuple[int, int]:
    """Returns the period from the first pause until the cluster has recovered from the last, in ns since the epoch."""
    begin_ns = time.time_ns()
    for node in cluster.select(planned.target):
        try:
            node.signal(signal.SIGSTOP)
            pause(planned.seconds)
        finally:
            node.signal(signal.SIGCONT)
        pause(_AFTER_S)
        cluster.wait_healthy(_WAIT_S)
    return begin_ns, time.time_ns()


def _is_fencing(record: Record) -> bool:
    return record.kind == "BROKER_REGISTRATION_CHANGE_RECORD" and record.data.get("fenced") == _FENCE
