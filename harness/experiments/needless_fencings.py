"""Counts the brokers that are fenced because a node pauses, as for a garbage collection, and then continues."""

from __future__ import annotations

import signal
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Literal

from harness.admin.topics import Topics
from harness.benchmark.load_clients import resident_of
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.wait import pause
from harness.experiments.failover_stalls import distant_spec
from harness.load.command import Produce
from harness.recording.metadata_timeline import Record, records

_TOPIC, _RATE = "orders", 100
_WARM_UP_S, _AFTER_S, _WAIT_S = 4.0, 1.0, 180.0
_FENCE = 1  # in a BrokerRegistrationChangeRecord


@dataclass(frozen=True)
class Pause:
    """Each broker in turn, or the active controller, pauses for so long."""

    target: Literal["brokers", "controller"]
    seconds: float

    @property
    def label(self) -> str:
        return f"{'each of 3 brokers' if self.target == 'brokers' else 'the active controller'}, {self.seconds:g} s"


PAUSES = (*(Pause("brokers", s) for s in (0.4, 0.8, 1.6)), *(Pause("controller", s) for s in (0.8, 1.6)))


def count_fencings(
    distribution: str, settings: Mapping[str, str], pauses: Sequence[Pause] = PAUSES, build: str | None = None
) -> dict[str, int]:
    """Returns the fencings by the label of each pause, on a new cluster under a light load. Raises RackspanError."""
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
        times = [record.t_ns for record in records(cluster) if _is_fencing(record)]
    return {label: sum(begin <= t_ns < end for t_ns in times) for label, (begin, end) in periods.items()}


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
