"""Named trials on one cluster under a light load, and the checks that follow all of them."""

import time
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from harness.backends.host import Process
from harness.cluster.dynamic_defaults import ensure_defaults
from harness.cluster.node import KafkaNode
from harness.common.wait import Pending, wait_for
from harness.ducktape_support.kafka_service import KafkaRacks
from harness.recording.metadata_timeline import records
from harness.spec.cluster_spec import ClusterSpec
from system_tests.lib import expect
from system_tests.lib.base import RackTest
from system_tests.lib.outages import SECONDS, TWO_RACKS
from system_tests.lib.writers import Writers
from system_tests.replication.relay import meters

ENABLE = "replica.fetch.relay.enable"
LAG = "replica.early.removal.lag.ms"
ON = {ENABLE: "true"}
# A busy machine pauses no broker for that long. A relay then counts as silent after 800 ms, which is the most.
RAISED_LIMITS = {LAG: "3000", "broker.early.fencing.timeout.ms": "5000"}
DEFAULT_LIMITS = {LAG: "250", "broker.early.fencing.timeout.ms": "1000"}
SECOND_DIRECTORY = "second"  # beside a broker's data directory
_SETTINGS = {"auto.leader.rebalance.enable": False, "replica.fetch.backoff.ms": 200, **RAISED_LIMITS}
_RATE = 8  # records per second and partition


class RelayTest(RackTest):
    """A test whose result holds the fallbacks and the longest wait of each trial."""

    sampled_s = 60.0

    def cluster(self, racks: str, settings: dict[str, Any], **more: Any) -> ClusterSpec:
        """A cluster with Kafka's own timeouts and the raised limits."""
        return self.spec(racks, profile="kafka-defaults", settings=_SETTINGS | settings, **more)


@dataclass(frozen=True)
class _Period:
    name: str
    begin_ns: int
    end_ns: int
    may_leave: frozenset[int]


class Trials:
    """The load has acks=all, and every broker of `rack` has a replica of each of its partitions."""

    def __init__(
        self, test: RackTest, kafka: KafkaRacks, rack: str, properties: dict[str, str] | None = None, rate: int = _RATE
    ) -> None:
        self.writers = Writers(test, kafka, properties, rate)
        self.figures: dict[str, dict[str, Any]] = {}
        self._test, self._kafka = test, kafka
        self._rack = [broker.name for broker in kafka.plan.brokers if broker.rack == rack]
        self._topics: list[str] = []
        self._periods: list[_Period] = []
        self._counted: dict[Process | None, Counter[str]] = {}

    def load(self, topic: str, assignment: Sequence[Sequence[int]], **settings: object) -> None:
        """Creates a topic that requires two racks, and writes to it until `finish`."""
        self.writers.add(topic, assignment, "all", **TWO_RACKS, **settings)
        self._topics.append(topic)

    @contextmanager
    def trial(self, name: str, may_leave: Collection[int] = (), *, relayed: bool = True) -> Iterator[None]:
        """After the block, all replicas must return to the ISR, and with `relayed` the relay must be in use again.

        `finish` checks that no broker except those of `may_leave` has left an ISR meanwhile.
        """
        begin_ns = time.time_ns()
        try:
            with self._test.run.phase(name):
                yield
                self._kafka.kafka.wait_in_sync(SECONDS)
                self.writers.wait_writable()
                if relayed:
                    meters.wait_relayed(self._kafka.kafka.select(self._rack))
        except Exception as e:
            e.add_note(f"trial: {name}; earlier trials: {self.figures}")
            raise
        self._periods.append(_Period(name, begin_ns, time.time_ns(), frozenset(may_leave)))
        waits = [r["done_ns"] - r["due_ns"] for t in self._topics for r in self.writers.records(t, begin_ns).ok]
        self.figures[name] = {"fallbacks": self._new_fallbacks(), "longest_wait_ms": max(waits) // 1_000_000}
        self._test.logger.info(f"trial {name}: {self.figures[name]}")

    def _new_fallbacks(self) -> dict[str, int]:
        new: Counter[str] = Counter()
        for broker in self._kafka.running():
            process, now = broker.look()[0], meters.fallbacks(broker)
            new += now - self._counted.get(process, Counter())
            self._counted[process] = now
        return dict(new)

    def expect_no_fallback(self, *names: str) -> None:
        """Asserts that these trials had no fallback, except for silence, which a busy machine can cause."""
        found = {name: self.figures[name]["fallbacks"] for name in names}
        needless = {name: reasons for name, reasons in found.items() if reasons.keys() - {"silent"}}
        assert not needless, f"needless fallbacks: {needless}"

    def finish(self, unequal: Collection[str] = ()) -> dict[str, dict[str, Any]]:
        """Checks the load's records, the replicas of all topics but `unequal`, and the ISRs. Returns the figures."""
        self.writers.finish()
        for p in self._kafka.kafka.view().partitions:
            if p.topic not in unequal:
                wait_equal(self._kafka, f"{p.topic}-{p.partition}", p.replicas)
        departures, wrong = list(_departures(self._kafka)), {}
        for period in self._periods:
            left = {broker for t_ns, broker in departures if period.begin_ns <= t_ns <= period.end_ns}
            self.figures[period.name]["left_isr"] = sorted(left)
            if left - period.may_leave:
                wrong[period.name] = sorted(left - period.may_leave)
        assert not wrong, f"healthy brokers left an ISR: {wrong}; all trials: {self.figures}"
        return self.figures


def _departures(kafka: KafkaRacks) -> Iterator[tuple[int, int]]:
    """The time and the broker of each removal from an ISR. Polling would miss the short ones."""
    isrs: dict[tuple[str, int], set[int]] = {}
    for record in records(kafka.kafka):
        if record.kind in ("PARTITION_RECORD", "PARTITION_CHANGE_RECORD") and record.data.get("isr") is not None:
            partition, isr = (record.data["topicId"], record.data["partitionId"]), set(record.data["isr"])
            yield from ((record.t_ns, broker) for broker in isrs.get(partition, isr) - isr)
            isrs[partition] = isr


def set_defaults(kafka: KafkaRacks, settings: dict[str, str]) -> None:
    """Changes settings of all nodes without a restart."""
    ensure_defaults(kafka.kafka.alive_brokers(), settings)


def wait_out_of_sync(kafka: KafkaRacks, broker: int) -> None:
    """Waits until a broker is in no ISR. Raises WaitTimeout."""
    wait_for(f"broker {broker} to leave", lambda: not kafka.kafka.view().replicas_of(broker)[0], SECONDS, every=0.5)


def segment_files(broker: KafkaNode, log: str) -> list[Path]:
    """The segments of a log such as `orders-0`, in order, from either log directory."""
    directories = (Path(broker.data_dir), Path(broker.host.root, SECOND_DIRECTORY))
    return sorted(file for directory in directories for file in directory.glob(f"{log}/*.log"))


def log_bytes(broker: KafkaNode, log: str) -> bytes:
    """The contents of all local segments of a log."""
    return b"".join(file.read_bytes() for file in segment_files(broker, log))


def wait_equal(kafka: KafkaRacks, log: str, brokers: Sequence[int]) -> None:
    """Waits until these replicas are equal byte for byte. Raises AssertionError."""

    def probe() -> bool | Pending:
        copies = {broker: log_bytes(kafka.broker(broker), log) for broker in brokers}
        return len(set(copies.values())) == 1 or Pending(f"sizes { ({b: len(copy) for b, copy in copies.items()}) }")

    expect.arrives(f"the replicas of {log} to be equal", probe, SECONDS / 2, every=0.5)
