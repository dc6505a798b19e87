"""A cluster of the scorecard with its clients, and the measurement of one block."""

import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from itertools import count
from pathlib import Path
from typing import Any, Protocol

from harness.admin.reassignment import lead
from harness.admin.topics import MIN_RACKS, MIN_REPLICAS, Topics
from harness.benchmark.scorecard.events import write_events
from harness.benchmark.scorecard.loads import INTERNAL_TOPICS, RTT_MS, Load, Topic
from harness.benchmark.scorecard.rdkafka_job import RdkafkaJob
from harness.benchmark.scorecard.tuning import FETCHERS, NO_FLUSH, OF_TOPICS, RELAY, of_clients
from harness.benchmark.search import Settings
from harness.benchmark.traffic import Traffic
from harness.cluster.disk_image import images
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.cpu_usage import CpuTicks, compiler_seconds
from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.common.wait import Pending, pause, wait_for
from harness.distribution.locate import find
from harness.load.client import LoadClient, acked_per_second, wait_answered
from harness.load.command import Cycles, Streams
from harness.load.load_clients import LoadClients, load_clients
from harness.load.resident import ResidentClient, resident_client
from harness.run_folder.run_folder import RunFolder
from harness.spec.cluster_spec import ClusterSpec, parse
from harness.spec.profiles import KERNEL_BUFFERS

_RACKS = ("a", "b", "c")  # unless a section has others
_BROKER = {
    MIN_REPLICAS: 2,
    **KERNEL_BUFFERS,
    # The peak load would otherwise fill the disk.
    "log.segment.bytes": 32 << 20,
    "log.retention.bytes": 32 << 20,
    "log.retention.check.interval.ms": 10_000,
    "log.segment.delete.delay.ms": 5000,
}
UNFLUSHED = (
    "Like stock Kafka, Rackspan does not flush here (flush.before.ack=false), "
    "except in the failovers and the rows on the flush."
)
_SETTLE_S = 0.3
_FINDS_RELAY_S = 1.1  # an idle follower probes its relay after one fetch, and offers it in the next
_RTT_SAMPLES, _RTT_ROUNDS = 10, 4
_SCHEDULE_S = 1e7  # longer than any run
_WAIT_S = 120
# Names of producers, jobs and topics are unique in a run.
_NUMBERS = count(1)


def broker_settings(distribution: str) -> dict[str, Any]:
    """With these, Rackspan requires two racks, and so flushes."""
    return _BROKER | ({} if distribution == "stock" else {MIN_RACKS: 2})


def spec_of(distribution: str, build: str | None = None, **changes: Any) -> ClusterSpec:
    """The cluster, with other values for some keys. `build` runs in place of the distribution that it was built on.

    Stock Kafka does not flush, so Rackspan opts out.
    """
    return parse(
        {
            "name": f"scorecard-{distribution}",
            "distribution": build or distribution,
            "backend": "netns",
            "racks": dict.fromkeys(_RACKS, 1),
            "controllers": 1,
            "links": {"default": f"{RTT_MS}ms"},
            "profile": "kafka-defaults",
            "jvm": "full",
            "heap": {"broker": "1g"},
            "metrics": False,
            "broker": broker_settings(distribution) | ({} if distribution == "stock" else NO_FLUSH),
        }
        | changes
    )


class Job(Protocol):
    """Exactly-once jobs that commit only on request."""

    def time_cycles(self, seconds: float) -> float:
        """Commits for so long; returns the mean seconds of a cycle."""


class Side:
    """A cluster and the process of its clients, which has no delay to any broker."""

    def __init__(self, cluster: KafkaCluster, run: RunFolder, resident: ResidentClient, clients: LoadClients) -> None:
        self.name = cluster.distribution.kind
        self.cluster = cluster
        self.fetchers = 1
        self.relays = False
        self._run = run
        self._resident = resident
        self._clients = clients
        self._created: set[Topic] = set()
        self._topic_settings: dict[tuple[str, str], str | None] = {}

    def set_fetchers(self, fetchers: int) -> None:
        """Kafka accepts at most a doubling or a halving at a time."""
        while self.fetchers != fetchers:
            self.fetchers = max(self.fetchers // 2, min(fetchers, 2 * self.fetchers))
            self._set_on_brokers(FETCHERS, self.fetchers)

    def set_relay(self, enabled: bool) -> None:
        self._set_on_brokers(RELAY, str(enabled).lower())
        self.relays = enabled
        pause(_FINDS_RELAY_S if enabled else 0)

    def configure_topic(self, topic: Topic, settings: Settings) -> None:
        """Applies a variant's flush settings."""
        for name in OF_TOPICS:
            if (value := settings.get(name)) != self._topic_settings.get((topic.name, name)):
                self._topics().unset(topic.name, name) if value is None else self._topics().set(topic.name, name, value)
                self._topic_settings[topic.name, name] = value

    def written_bytes(self) -> int:
        """Writes back the brokers' own file systems, and returns the bytes that they have written; 0 without any."""
        return sum(image.written_bytes() for image in images(self.cluster.folder))

    def restore_leaders(self, topic: Topic) -> None:
        """An overload can have moved them. Raises RackspanError."""
        self.cluster.backend.enter()
        lead(self.cluster, topic.name, range(topic.partitions))

    def broker_pids(self) -> list[int]:
        """Raises RackspanError if a broker has exited."""
        processes = [node.look()[0] for node in self.cluster.select("brokers")]
        if not all(processes):
            raise _failed(f"on {self.cluster.name}", "a broker has exited")
        return [process.pid for process in processes if process]

    @contextmanager
    def under(self, load: Load, settings: Settings | None = None, *, recorded: bool = True) -> Iterator[Loaded]:
        """Sets the delays, creates the topics and starts the clients, paused. Raises RackspanError.

        `settings` are those of a variant. The latencies of `recorded` clients go into the run folder.
        """
        settings = settings or {}
        rtt_ms = load.stock_rtt_ms if self.name == "stock" else load.rtt_ms
        self._set_distance(rtt_ms)
        name = f"{next(_NUMBERS)}-{load.name}"
        if load.copied_to:  # the applications of several variants run at the same time
            topic, copied_to = (replace(each, name=f"{each.name}-{name}") for each in (load.topic, load.copied_to))
            load = replace(load, topic=topic, copied_to=copied_to)
        for each in (load.topic, load.copied_to, *(INTERNAL_TOPICS if load.jobs or load.copied_to else ())):
            self._create(each)
        self.cluster.backend.enter()
        self.cluster.wait_in_sync(300)
        with ExitStack() as stack:
            own = of_clients(settings)
            job = self._start_jobs(stack, name, load, own)
            producer = self._start_producer(stack, name, load, {} if load.copied_to else own, recorded)
            loaded = Loaded(self, load, rtt_ms, producer, job, settings)
            if load.copied_to:
                with loaded.sending():  # the first transaction has to find its coordinators
                    pause(_SETTLE_S)
            yield loaded
            if producer:
                producer.stop(_WAIT_S)

    def _set_on_brokers(self, name: str, value: object) -> None:
        change = partial(self._topics().set_broker, name=name, value=value)
        with ThreadPoolExecutor(len(self.cluster.plan.brokers)) as pool:
            list(pool.map(change, [broker.id for broker in self.cluster.plan.brokers]))

    def _set_distance(self, rtt_ms: int) -> None:
        """Raises RackspanError if the machine cannot hold a long delay, except in a smoke test."""
        links, pairs = self.cluster.links, self.cluster.links.state.pairs()
        if links.state.link(*pairs[0]).ms == rtt_ms:
            return
        for one, other in pairs:
            links.set_delay(one, other, f"{rtt_ms}ms")
        self.cluster.backend.enter()
        if rtt_ms >= RTT_MS and self.cluster.state.spec.jvm == "full":
            links.check(_RTT_SAMPLES)
        elif rtt_ms:
            links.tune(_RTT_SAMPLES, _RTT_ROUNDS)

    def _start_jobs(self, stack: ExitStack, name: str, load: Load, settings: Settings) -> Job | None:
        bootstrap, topic = self.cluster.bootstrap, load.topic
        if load.jobs and load.client == "librdkafka":
            return stack.enter_context(closing(RdkafkaJob(name, bootstrap, topic, settings)))
        if load.copied_to:
            args = Streams(name, bootstrap, topic.name, load.copied_to.name, settings).args()
        elif load.jobs:
            args = Cycles(name, bootstrap, topic.name, load.jobs, settings).args()
        else:
            return None
        client = stack.enter_context(self._resident.run(args, self._run.logs / f"{name}-job.log"))
        client.wait_line("started", _WAIT_S)
        return client if load.jobs else None

    def _start_producer(
        self, stack: ExitStack, name: str, load: Load, settings: Settings, recorded: bool
    ) -> LoadClient | None:
        if load.produce is None:
            return None
        produce = replace(
            load.produce,
            producer=name,
            bootstrap=self.cluster.bootstrap,
            topic=load.topic.name,
            duration=_SCHEDULE_S,
            start_paused=True,
            histogram=True,
            properties={**load.produce.properties, **settings},
            payload_file=self._events if load.compressible else None,
            consume_from=load.copied_to.name if load.copied_to else None,
        )
        if not recorded:
            return stack.enter_context(self._clients.unrecorded(produce, self.cluster))
        client = self._clients.start(produce, self.cluster)
        stack.callback(client.kill)  # after a failure, it must not load the next block
        return client

    @cached_property
    def _events(self) -> Path:
        return write_events(self._resident.folder / "events.jsonl")

    def _create(self, topic: Topic | None) -> None:
        if topic and topic not in self._created:
            policy = "compact" if topic in INTERNAL_TOPICS else "delete"
            self._topics().create(topic.name, topic.assignment, cleanup_policy=policy)
            self._topics().wait_served(topic.name, topic.partitions, 300)
            self._created.add(topic)

    def _topics(self) -> Topics:
        self.cluster.backend.enter()  # the other clusters have the same addresses in networks of their own
        return Topics(self.cluster.bootstrap, seconds=_WAIT_S)


@dataclass(frozen=True)
class Loaded:
    """A side with the clients of one load, and the settings of one variant."""

    side: Side
    load: Load
    rtt_ms: int
    producer: LoadClient | None
    job: Job | None
    settings: Settings = field(default_factory=dict)

    @contextmanager
    def sending(self) -> Iterator[None]:
        """Lets the producer send during the block, and then waits for all responses and copies."""
        self._configure_brokers()
        if self.producer:
            self.producer.resume(_WAIT_S)
        yield
        if self.producer:
            self.producer.pause(_WAIT_S)
            wait_answered(self.producer)
            wait_for("the consumer", partial(_has_consumed, self.producer), _WAIT_S, every=0.02, at_once=RackspanError)

    def warm_up(self, seconds: float) -> None:
        """Applies the load for so long."""
        with self.sending():
            self._work(seconds)

    def block(self, number: int, seconds: float) -> dict[str, Any]:
        """Measures for so long. Latencies go into the histogram of that number. Raises RackspanError.

        Bytes count from the first send to the last response, so that no record is counted in part.
        """
        producer = self.producer
        self._configure_brokers()
        written = self.side.written_bytes()  # No block inherits dirty pages.
        before, began = self._traffic(), time.monotonic()
        with self.sending():
            pause(_SETTLE_S + 6 * self.rtt_ms / 1000 if producer else 0)  # five requests can queue on a connection
            if producer:
                producer.begin(f"{number}/{self.load.name}")
            observed = self.usage(seconds)
        took = time.monotonic() - began
        if before and (after := self._traffic()):
            observed["bytes"] = before.until(after, len(self.load.topic.replicas[0]))
            if written:
                observed["written_bytes"] = self.side.written_bytes() - written
            if self.load.lumpy:
                observed["acked_per_s"] = observed["bytes"]["records"] / took
        if producer:
            ended = producer.end()  # after the last responses, so that the percentiles include the slowest records
            if ended["errors"]:
                raise _failed(f"the load {self.load.name} on {self.side.name}", f"records failed: {ended['errors']}")
            observed |= {name: ended[name] for name in ("p50_us", "p99_us", "consumed_p50_us")}
        return {"block": number, "rtt_ms": self.rtt_ms, "settings": dict(self.settings), **observed}

    def usage(self, seconds: float) -> dict[str, Any]:
        """The CPU time and rate of the next seconds, and the cycle of any jobs. The producer must be `sending`."""
        pids = self.side.broker_pids()
        compiled = compiler_seconds(pids)
        first = self.producer.totals(_WAIT_S) if self.producer else None
        began, before = time.monotonic(), CpuTicks.now(pids)
        cycle_s = self._work(seconds)
        after, took = CpuTicks.now(pids), time.monotonic() - began
        rate = (
            {"acked_per_s": acked_per_second(first, self.producer.totals(_WAIT_S))} if first and self.producer else {}
        )
        jit_s = sum(used - compiled.get(thread, 0) for thread, used in compiler_seconds(pids).items())
        cpu_s = before.seconds_of(pids, after)
        if cpu_s is None:
            raise _failed(f"on {self.side.cluster.name}", "a broker has exited")
        used = {"seconds": took, "brokers_cpu_s": cpu_s - jit_s, "jit_cpu_s": jit_s, "cycle_s": cycle_s}
        return before.until(after) | used | rate

    def _configure_brokers(self) -> None:
        """Applies the variant's dynamic settings."""
        for topic in (self.load.topic, *(INTERNAL_TOPICS if self.load.jobs else ())):
            self.side.configure_topic(topic, self.settings)
        fetchers, relays = int(self.settings.get(FETCHERS, 1)), RELAY in self.settings
        if (fetchers, relays) != (self.side.fetchers, self.side.relays):
            self.side.set_fetchers(fetchers)
            if relays != self.side.relays:
                self.side.set_relay(relays)
            pause(5 * self.rtt_ms / 1000)  # new fetchers connect and open their sessions

    def _traffic(self) -> Traffic | None:
        """None unless a producer alone writes."""
        if self.producer is None or self.load.copied_to:
            return None
        return Traffic.now(self.side.cluster, [self.load.topic.name], self.producer.totals(_WAIT_S)["acked"])

    def _work(self, seconds: float) -> float | None:
        if self.job:
            return self.job.time_cycles(seconds)
        pause(seconds)
        return None


def _has_consumed(producer: LoadClient) -> bool | Pending:
    totals = producer.totals(_WAIT_S)
    left = totals["acked"] - totals.get("consumed", totals["acked"])
    return left <= 0 or Pending(f"{left} records have not arrived")


def _failed(what: str, observed: str) -> RackspanError:
    advice = "check the free memory and disk space, and run it again"
    return RackspanError(f"cannot measure {what}", observed=observed, do=advice)


@contextmanager
def running_side(
    distribution: str, run: RunFolder, progress: Progress, build: str | None = None, **changes: Any
) -> Iterator[Side]:
    """All sides use the official client. `changes` are keys of the cluster spec. Raises RackspanError."""
    with (
        KafkaCluster.running(
            spec_of(distribution, build, **changes), seconds=2 * _WAIT_S, progress=progress
        ) as cluster,
        tempfile.TemporaryDirectory(prefix="rackspan-scorecard-") as folder,
        resident_client(Path(folder), find("stock").home / "libs") as resident,
        load_clients(run, resident) as clients,
    ):
        cluster.progress = Progress()
        run.update(
            versions=run.manifest["versions"] | cluster.distribution.versions(distribution),
            patches=list(dict.fromkeys([*run.manifest["patches"], *cluster.distribution.patches])),
        )
        yield Side(cluster, run, resident, clients)
