"""One of the two clusters of the scorecard. It serves all loads, so its JVMs warm up only once."""

from __future__ import annotations

import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from itertools import combinations, count
from pathlib import Path
from typing import Any

from harness.admin.topics import MIN_RACKS, MIN_REPLICAS, Topics
from harness.benchmark.cpu_usage import CpuTicks, compiler_seconds
from harness.benchmark.load_clients import LoadClients, load_clients
from harness.benchmark.mode_run import wait_answered
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.common.wait import pause
from harness.distribution.locate import find
from harness.load.client import LoadClient, acked_per_second
from harness.load.command import Copy
from harness.load.resident import ResidentClient, resident_client
from harness.run_folder.run_folder import RunFolder
from harness.scorecard.loads import INTERNAL_TOPICS, RTT_MS, Load, Topic
from harness.spec.cluster_spec import ClusterSpec, parse
from harness.spec.profiles import KERNEL_BUFFERS

_RACKS = ("a", "b", "c")
_BROKER = {
    MIN_REPLICAS: 2,
    **KERNEL_BUFFERS,
    # The peak load would otherwise fill the disk.
    "log.segment.bytes": 32 << 20,
    "log.retention.bytes": 32 << 20,
    "log.retention.check.interval.ms": 10_000,
    "log.segment.delete.delay.ms": 5000,
}
_SETTLE_S = 0.7
_SCHEDULE_S = 1e7  # longer than any run


def spec_of(distribution: str) -> ClusterSpec:
    return parse(
        {
            "name": f"scorecard-{distribution}",
            "distribution": distribution,
            "backend": "netns",
            "racks": dict.fromkeys(_RACKS, 1),
            "controllers": 1,
            "links": {"default": f"{RTT_MS}ms"},
            "profile": "kafka-defaults",
            "jvm": "full",
            "heap": {"broker": "1g"},
            "metrics": False,
            "broker": _BROKER | ({} if distribution == "stock" else {MIN_RACKS: 2}),
        }
    )


class Side:
    """A cluster and the process of its clients, which has no delay to any broker."""

    def __init__(self, cluster: KafkaCluster, run: RunFolder, resident: ResidentClient, clients: LoadClients) -> None:
        self.name = cluster.state.spec.distribution
        self.cluster = cluster
        self.fetchers = 1
        self._run = run
        self._resident = resident
        self._clients = clients
        self._created: set[Topic] = set()
        self._producers = count(1)

    def set_fetchers(self, fetchers: int) -> None:
        """Kafka accepts at most a doubling or a halving at a time."""
        while self.fetchers != fetchers:
            self.fetchers = max(self.fetchers // 2, min(fetchers, 2 * self.fetchers))
            for broker in self.cluster.plan.brokers:
                self._topics().set_broker(broker.id, "num.replica.fetchers", self.fetchers)

    @contextmanager
    def under(self, load: Load) -> Iterator[Loaded]:
        """Sets the delays, creates the topics and starts the clients, paused. Raises RackspanError."""
        rtt_ms = load.stock_rtt_ms if self.name == "stock" else load.rtt_ms
        for one, other in combinations(_RACKS, 2):
            self.cluster.links.set_delay(one, other, f"{rtt_ms}ms")
        for topic in (load.topic, *((load.copied_to, *INTERNAL_TOPICS) if load.copied_to else ())):
            self._create(topic)
        self.cluster.backend.enter()
        self.cluster.wait_in_sync(300)
        with ExitStack() as stack:
            producer, job = self._start_producer(load), None
            if load.copied_to:
                copy = Copy("copy", self.cluster.bootstrap, load.topic.name, load.copied_to.name)
                job = stack.enter_context(self._resident.run(copy.args(), self._run.logs / f"{self.name}-copy.log"))
                job.wait_line("started", 120)
            yield Loaded(self, load, rtt_ms, producer, job)
            for client in filter(None, (producer, job)):
                client.stop(60)

    def _start_producer(self, load: Load) -> LoadClient | None:
        if load.produce is None:
            return None
        produce = replace(
            load.produce,
            producer=f"{self.name}-{next(self._producers)}-{load.name}",
            bootstrap=self.cluster.bootstrap,
            topic=load.topic.name,
            duration=_SCHEDULE_S,
            start_paused=True,
            histogram=True,
        )
        return self._clients.start(produce, self.cluster)

    def _create(self, topic: Topic) -> None:
        if topic not in self._created:
            policy = "compact" if topic in INTERNAL_TOPICS else "delete"
            self._topics().create(topic.name, topic.assignment, cleanup_policy=policy)
            self._topics().wait_served(topic.name, topic.partitions, 300)
            self._created.add(topic)

    def _topics(self) -> Topics:
        self.cluster.backend.enter()  # the other cluster has the same addresses in a network of its own
        return Topics(self.cluster.bootstrap, seconds=120)


@dataclass(frozen=True)
class Loaded:
    """A side with the clients of one load."""

    side: Side
    load: Load
    rtt_ms: int
    producer: LoadClient | None
    job: LoadClient | None

    @contextmanager
    def sending(self) -> Iterator[None]:
        if self.producer:
            self.producer.resume()
        yield
        if self.producer:
            self.producer.pause()
            wait_answered(self.producer)

    def block(self, number: int, seconds: float) -> dict[str, Any]:
        """Measures for so long. Latencies go into the histogram of that number. Raises RackspanError."""
        processes = [node.look()[0] for node in self.side.cluster.select("brokers")]
        pids = [process.pid for process in processes if process]
        with self.sending():
            pause(_SETTLE_S)
            first_commit = self._next_commit() if self.job else None
            begun = self.producer.begin(f"{number}/{self.load.name}") if self.producer else None
            compiled, began, before = compiler_seconds(pids), time.monotonic(), CpuTicks.now(pids)
            pause(seconds)
            after, took = CpuTicks.now(pids), time.monotonic() - began
            ended = self.producer.end() if self.producer else None
            jit_s = sum(used - compiled.get(thread, 0) for thread, used in compiler_seconds(pids).items())
            cycle_s = _cycle_seconds(first_commit, self._next_commit()) if first_commit else None
        cpu_s = before.seconds_of(pids, after)
        if cpu_s is None or len(pids) < len(processes):
            raise self._failed("a broker has exited")
        observed = {"seconds": took, "brokers_cpu_s": cpu_s - jit_s, "jit_cpu_s": jit_s, "cycle_s": cycle_s}
        if begun and ended:
            if ended["errors"]:
                raise self._failed(f"records failed: {ended['errors']}")
            observed |= {"acked_per_s": acked_per_second(begun, ended), "p99_us": ended["p99_us"]}
        return {"block": number, "rtt_ms": self.rtt_ms, **before.until(after), **observed}

    def _next_commit(self) -> dict[str, Any]:
        """A busy job prints its status right after a commit, so whole cycles lie between two such lines."""
        assert self.job is not None
        commits, deadline = self.job.lines[-1]["commits"], time.monotonic() + 60
        while time.monotonic() < deadline:
            line = self.job.wait_line("second", 60, len(self.job.lines))
            if line["commits"] > commits:
                return line
        raise self._failed("no transaction was committed for 60 s")

    def _failed(self, observed: str) -> RackspanError:
        what = f"cannot measure the load {self.load.name} on {self.side.name}"
        return RackspanError(what, observed=observed, do="check the free memory and disk space, and run it again")


def _cycle_seconds(first: dict[str, Any], last: dict[str, Any]) -> float:
    return float((last["t_ns"] - first["t_ns"]) / 1e9 / (last["commits"] - first["commits"]))


@contextmanager
def running_side(distribution: str, run: RunFolder, progress: Progress) -> Iterator[Side]:
    """Both sides use the official client. Raises RackspanError."""
    with (
        KafkaCluster.running(spec_of(distribution), progress=progress) as cluster,
        tempfile.TemporaryDirectory(prefix="rackspan-scorecard-") as folder,
        resident_client(Path(folder), find("stock").home / "libs") as resident,
        load_clients(run, resident) as clients,
    ):
        cluster.progress = Progress()
        run.update(
            versions=run.manifest["versions"] | cluster.distribution.versions(distribution),
            patches=[*run.manifest["patches"], *cluster.distribution.patches],
        )
        yield Side(cluster, run, resident, clients)
