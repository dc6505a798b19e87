"""Load on a cluster of a lab, recorded as a run folder and judged by the checker."""

import os
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any, Protocol

import pyarrow as pa

from harness.admin.topics import Topics
from harness.cluster.node import METADATA
from harness.common.progress import Progress
from harness.load.client import LoadClient
from harness.load.load_clients import ClientTarget, LoadClients, load_clients
from harness.load.resident import resident_client
from harness.recording.metadata_timeline import timeline
from harness.recording.observer import Observer
from harness.recording.readback import read_back
from harness.recording.replica_logs import BrokerLogs, file_replicas
from harness.run_folder.run_folder import RunFolder, arrow_schema
from harness.soak.checker_process import CheckerProcess
from harness.soak.cycle import commits, cycle_producers, moves_on
from system_tests.labs.stage import expect

RATE = 10  # records per second of each producer
LEVEL = 4
RACKS = 2  # the cluster default of every installation; topics here do not set it
_PATIENT = ("patient", "quorum")
# These rules of the checker have nothing to evaluate unless a partition rejects writes, which most phases must avoid.
_SHORTAGE_RULES = {"aborted-write", "ack-under-racks", "ack-under-replicas"}

Assignment = Sequence[Sequence[int]]


class Cluster(ClientTarget, Protocol):
    """A cluster with one broker in each rack, whose disks this machine can read."""

    @property
    def bootstrap(self) -> str:
        """The bootstrap servers."""

    @property
    def brokers(self) -> Mapping[int, str]:
        """The name of each broker by id."""

    @property
    def controllers(self) -> Mapping[int, str]:
        """The name of each controller by id."""

    def log_dir(self, node: str, /) -> Path:
        """The log directory of the node with this name."""


@dataclass
class Load:
    """The producers of a run by name, and the replicas of its topics."""

    cluster: Cluster
    run: RunFolder
    clients: LoadClients
    producers: dict[str, LoadClient] = field(default_factory=dict)
    topics: dict[str, Assignment] = field(default_factory=dict)
    required_rules: set[str] = field(default_factory=set)  # for a phase that causes a shortage on purpose

    def create_topic(self, topic: str, assignment: Assignment, **settings: object) -> None:
        """Creates a topic that the checker will judge."""
        topics = Topics(self.cluster.bootstrap)
        topics.create(topic, assignment, **settings)
        topics.wait_served(topic, len(assignment), 300)
        self.topics[topic] = assignment

    def start(self, topic: str, names: Mapping[str, str]) -> None:
        """Starts producers of the soak, each under a new name."""
        for produce in cycle_producers(self.cluster.bootstrap, topic, RATE, LEVEL):
            if name := names.get(produce.producer):
                requested = replace(produce, producer=name, ready_seconds=55)
                self.producers[name] = self.clients.start(requested, self.cluster)
                self.producers[name].resume(60)

    def wait_for_writes(self) -> None:
        """Waits for new acknowledgements with both kinds of acks, and for new commits. Raises WaitTimeout."""
        for name in _PATIENT:
            moves_on(self.producers[name], self.producers[name].totals(60)["acked"], 5 * RATE)
        commits(*self.producers.values())

    def rejected(self, producer: str) -> int:
        """How many records of a producer were rejected for too few racks or replicas."""
        errors = self.producers[producer].totals(60)["errors"]
        return sum(count for error, count in errors.items() if error.startswith("NOT_ENOUGH"))


@contextmanager
def judged_load(cluster: Cluster, name: str, out: Path, progress: Progress, *, planned: bool) -> Iterator[Load]:
    """Writes to a new topic during the block, and then has the checker judge all replicas. Raises RackspanError.

    `planned` work must also reject no write, and keep enough racks in sync throughout.
    """
    libs, topics = cluster.distribution.home / "libs", Topics(cluster.bootstrap)
    with RunFolder.create(out / "runs", name) as run, resident_client(run.logs / "client", libs) as resident:
        topic = run.path.name
        with load_clients(run, resident) as clients:
            load = Load(cluster, run, clients)
            brokers = sorted(cluster.brokers)
            load.create_topic(topic, [brokers[first:] + brokers[:first] for first in range(len(brokers))])
            with Observer(run, topic, len(brokers), lambda: cluster.bootstrap):
                with progress.step("load started"):
                    load.start(topic, {each: each for each in (*_PATIENT, "no-retry", "transactional")})
                    load.wait_for_writes()
                yield load
                with progress.step("writes afterwards"):
                    load.wait_for_writes()
                    rejected = load.rejected("no-retry")
                    summaries = dict(zip(load.producers, clients.stop(), strict=True))
        with progress.step("replicas and metadata log read"):
            for each, assignment in load.topics.items():
                _read_replicas(cluster, run, each, assignment)
            read_back(cluster.bootstrap, topic, run, 300, committed=True)
            states = _read_timeline(cluster, run, set(load.topics))
    with progress.step("checked"), CheckerProcess(out / name) as checker:
        verdict = checker.verdict(run.path)
    untried = set(verdict["untried"]) - (_SHORTAGE_RULES - load.required_rules)
    expect(
        not (verdict["counts"] or verdict["unread"] or untried),
        f"a full check of {run.path} without anomalies",
        verdict,
    )
    expect({state["min_racks"] for state in states} == {RACKS}, f"min.insync.racks={RACKS} by default", states[-1])
    errors = {producer: summary["errors"] for producer, summary in summaries.items() if summary["errors"]}
    progress.note(f"{name}: {verdict['totals']['acknowledged']} acknowledged, none lost; errors: {errors or 'none'}")
    if planned:
        # A producer that never retries still fails when a leader moves.
        expect(not rejected and errors.keys() <= {"no-retry"}, "no rejected write", errors)
        narrow = [state for state in states if state["isr_racks"] < RACKS]
        expect(not narrow, f"{RACKS} racks in sync throughout", narrow[:3])
    for each in load.topics:
        topics.delete(each)


def _read_replicas(cluster: Cluster, run: RunFolder, topic: str, assignment: Assignment) -> None:
    def segments(log_dir: Path, log: str) -> list[bytes]:
        return [file.read_bytes() for file in sorted((log_dir / log).glob("*.log"))]

    logs = {id_: BrokerLogs(name, partial(segments, cluster.log_dir(name))) for id_, name in cluster.brokers.items()}
    alike = file_replicas(logs, run, topic, dict(enumerate(assignment)), 300)
    expect(alike, f"the replicas of {topic} to reach the same end offset", f"the notes `replica` in {run.path}")


def _read_timeline(cluster: Cluster, run: RunFolder, topics: set[str]) -> list[dict[str, Any]]:
    """Files the states of the topics' partitions from the longest metadata log, and returns them."""
    logs = {pod: sorted((cluster.log_dir(pod) / METADATA).glob("*.log")) for pod in cluster.controllers.values()}
    pod = max(logs, key=lambda name: sum(file.stat().st_size for file in logs[name]))
    files = ",".join(file.name for file in logs[pod])
    command = [cluster.distribution.script("kafka-dump-log.sh"), "--cluster-metadata-decoder", "--files", files]
    variables = {"LOG_DIR": str(run.logs.absolute()), "KAFKA_JVM_PERFORMANCE_OPTS": "-XX:TieredStopAtLevel=1"}
    done = subprocess.run(command, cwd=logs[pod][0].parent, env=os.environ | variables, capture_output=True, text=True)
    expect(done.returncode == 0, f"a readable metadata log on {pod}", done.stderr[-1000:])
    states, _, level, recreated = timeline(done.stdout, topics)
    run.add_partitions(pa.Table.from_pylist(states, arrow_schema("partitions")), pod)
    note = {"node": pod, "complete": int(logs[pod][0].stem) == 0, "level": level, "recreated": recreated}
    run.event("note", "partitions-read", "point", note)
    return states
