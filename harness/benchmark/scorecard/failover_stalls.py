"""Three stalls of the official Java client on one cluster whose racks are 20 ms apart.

All faults hit the rack that has the active controller at first. Its broker hangs, then the rack is killed, and after a
restart it is killed again. In this order the limits on repeated early fencing do not apply, because the second fault
meets a new controller and the third a new process. The surviving nodes stay warm.
"""

import shutil
import sys
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, replace
from datetime import datetime
from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory

import pyarrow as pa
import pyarrow.compute as pc

from harness.admin.reassignment import lead, reassign
from harness.admin.topics import Topics
from harness.benchmark.scorecard.failover_spec import OURS, STOCK, failover_spec
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError, usage_error
from harness.common.wait import Pending, pause, wait_for
from harness.distribution.locate import find
from harness.load.client import LoadClient, acked_per_second
from harness.load.command import Produce, Read
from harness.load.records import read_acks, read_reads
from harness.load.resident import ResidentClient, resident_client
from harness.spec.cluster_spec import ClusterSpec, parse
from harness.spec.profiles import KERNEL_BUFFERS

RTT, PARTITIONS, RECORD_BYTES = "20ms", 24, 1000
TOPIC, TRANSACTION_TOPIC, TRANSACTION_RATE = "orders", "payments", 10
SECOND = 1_000_000_000
# Seconds after which a stall counts as endless. Stock Kafka may need 45 s to shrink an ISR.
LIMIT_S = 75.0
# A stall counts as over once the client has made progress for this long after it.
_SETTLED_S = 3.0
# Kafka's defaults, where the load client has others.
_LINGER_MS, _CLIENT = 5, {"max.block.ms": "60000", "buffer.memory": str(32 << 20)}
_WARM_UP_S, _WARM_UP_TRANSACTIONS = 6.0, 40
# The load continues for this long after writes have resumed, which includes the fencing of the former leader.
_AFTER_S = 1.5
# Each look at the records takes CPU time from the cluster.
_POLL_S = 2.5
_SET_UP_S = 180.0
_ACKNOWLEDGED = pc.field("result") == "OK"


@dataclass(frozen=True)
class Stalls:
    """The seconds of one trial, and the records per second during its kills.

    `transaction_s` is the longest time between two commits while a follower hangs. The others are the latency of the
    slowest write when a rack that leads a third of the partitions is killed, without and with the active controller.
    """

    transaction_s: float
    rack_s: float
    controller_rack_s: float
    rate: float


def stalls(
    distribution: str,
    rate: float | None,
    folder: Path,
    settings: Mapping[str, str] | None = None,
    build: str | None = None,
) -> Stalls:
    """Runs one trial with `rate` records per second during the kills, and leaves the logs in `folder`.

    Without a rate it takes half of the peak that it measures on its own cluster. `settings` apply to all nodes.
    `build` runs in place of the distribution that it was built on.
    Raises RackspanError if an acknowledged record is missing, a fault did not happen, or a stall did not end.
    """
    if distribution not in (OURS, STOCK) or (rate is not None and rate <= 0):
        raise usage_error(
            "cannot measure the stalls",
            observed=f"distribution {distribution!r} at {rate} records/s",
            do=f"name {OURS} or {STOCK}, and a positive rate",
        )
    folder.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        distant = distant_spec(distribution, settings, build)
        cluster = stack.enter_context(KafkaCluster.running(distant, seconds=_SET_UP_S))
        stack.callback(_keep_logs, cluster, folder)
        scratch = Path(stack.enter_context(TemporaryDirectory(prefix="rackspan-failover-")))
        resident = stack.enter_context(resident_client(scratch, find(STOCK).home / "libs"))
        return _Trial(cluster, resident, folder).run(rate)


def distant_spec(distribution: str, settings: Mapping[str, str] | None = None, build: str | None = None) -> ClusterSpec:
    """Three racks, each with a broker and a controller, whose kernel sizes the socket buffers."""
    near = failover_spec(distribution, "a:1,b:1,c:1", controllers=3)
    broker = near.broker | KERNEL_BUFFERS
    changes = {"name": "failover-stalls", "links": {"default": RTT}, "broker": broker, "settings": dict(settings or {})}
    return parse(near.model_dump() | changes | {"distribution": build or distribution})


def longest_gap(times: Sequence[int], fault_ns: int, now_ns: int) -> float | None:
    """The longest gap between ascending times that ends after the fault, in seconds. None until it is over."""
    length, end = max((b - a, b) for a, b in pairwise([*times, now_ns]) if b > fault_ns)
    return round(length / SECOND, 3) if now_ns - end >= _SETTLED_S * SECOND else None


def longest_latency(acks: pa.Table, fault_ns: int) -> float:
    """Seconds of the slowest record that was pending after the fault. Raises RackspanError if any record failed."""
    if failed := acks.filter(~_ACKNOWLEDGED):
        raise RackspanError(
            f"{len(failed):,} of {len(acks):,} records were not acknowledged",
            observed=f"results {failed['result'].unique().to_pylist()}",
            do="read the producer's log",
        )
    late = acks.filter(pc.field("done_ns") > fault_ns)
    return round(int((late["done_ns"].to_numpy() - late["due_ns"].to_numpy()).max()) / SECOND, 3)


def require_kept(acks: pa.Table, reads: pa.Table) -> None:
    """Raises RackspanError if an acknowledged record was not read back."""
    keys = ["producer", "seq"]
    if lost := acks.filter(_ACKNOWLEDGED).select(keys).join(reads.select(keys), keys, join_type="left anti"):
        raise RackspanError(
            f"{len(lost):,} acknowledged records are missing",
            observed=f"among them {lost.slice(0, 1).to_pylist()[0]}",
            do="keep the trial's logs and report the loss",
        )


class _Trial:
    def __init__(self, cluster: KafkaCluster, resident: ResidentClient, folder: Path) -> None:
        self._cluster = cluster
        self._resident = resident
        self._folder = folder
        self._rack = self._controller_rack()
        self._nodes = [node.name for node in cluster.plan.nodes if node.rack == self._rack]
        *self._survivors, self._victim = sorted(cluster.plan.brokers, key=lambda node: node.rack == self._rack)
        self._bootstrap = ",".join(node.endpoint for node in self._survivors)

    def run(self, rate: float | None) -> Stalls:
        order = [node.id for node in (*self._survivors, self._victim)]
        topics = Topics(self._bootstrap, seconds=_SET_UP_S)
        topics.create("__transaction_state", [order], cleanup_policy="compact")
        # Adding the last replica warms the code of an ISR change, so that the stall does not include class loading.
        topics.create(TRANSACTION_TOPIC, [order[:-1]])
        reassign(self._cluster, TRANSACTION_TOPIC, {0: order}, _SET_UP_S)
        self._cluster.wait_in_sync(_SET_UP_S)
        transactions = self._produce("transactions", TRANSACTION_TOPIC, TRANSACTION_RATE, transaction_records=1)
        transaction_s = self._hang_follower(transactions)

        self._cluster.wait_healthy(_SET_UP_S)
        # As in Kafka's own placement, both other racks succeed a leader.
        rotations = [ids[n:] + ids[:n] for ids in (order, order[::-1]) for n in range(len(order))]
        topics.create(TOPIC, rotations * (PARTITIONS // len(rotations)))
        rate = rate or max(1, round(self._measure_peak() / 2))
        first, second = (self._produce(name, TOPIC, rate) for name in ("controller-rack", "rack"))
        controller_rack_s = self._kill_rack(first, with_controller=True)
        self._cluster.start(self._nodes, seconds=_SET_UP_S)
        rack_s = self._kill_rack(second, with_controller=False)

        self._read_back([transactions])
        self._read_back([first, second])
        return Stalls(transaction_s, rack_s, controller_rack_s, rate)

    def _measure_peak(self) -> float:
        self._cluster.wait_in_sync(_SET_UP_S)
        closed_loop = replace(self._produce("peak", TOPIC, 1e6), unanswered_kib=8192, histogram=True, properties={})
        with self._start(closed_loop) as client:
            pause(_WARM_UP_S)
            first = client.totals()
            pause(_WARM_UP_S / 2)
            last = client.totals()
        return acked_per_second(first, last)

    def _hang_follower(self, produce: Produce) -> float:
        with self._start(produce) as client:

            def commits() -> list[int]:
                return [line["t_ns"] for line in list(client.lines) if line.get("outcome") == "COMMITTED"]

            wait_for("transactions to warm up", lambda: len(commits()) >= _WARM_UP_TRANSACTIONS, _SET_UP_S, every=0.5)
            self._cluster.wait_in_sync(_SET_UP_S)
            self._require(self._cluster.view().led_by(self._victim.id) == 0, "its broker had become a leader")
            fault_ns = self._announce(f"pausing {self._victim.name}")
            self._cluster.pause(self._victim.name)
            stall = wait_for(
                "transactions to resume",
                lambda: longest_gap(commits(), fault_ns, time.time_ns()) or Pending("the stall is not over"),
                LIMIT_S,
                every=0.5,
            )
            self._require_out_of_sync()
            self._cluster.resume(self._victim.name)
            client.stop(_SET_UP_S)
        return stall

    def _kill_rack(self, produce: Produce, *, with_controller: bool) -> float:
        self._cluster.wait_in_sync(_SET_UP_S)
        lead(self._cluster, TOPIC, range(PARTITIONS), _SET_UP_S)
        with self._start(produce) as client:
            pause(_WARM_UP_S)
            _wait_for_writes(produce)
            self._cluster.wait_in_sync(_SET_UP_S)
            led, active = self._cluster.view().led_by(self._victim.id), self._controller_rack()
            self._require(led >= PARTITIONS // 3, f"it led only {led} partitions")
            self._require((active == self._rack) == with_controller, f"the active controller was in rack {active}")
            fault_ns = self._announce(f"killing {', '.join(self._nodes)}")
            self._cluster.kill(self._nodes)
            _wait_for_writes(produce)
            pause(_AFTER_S)
            client.stop(_SET_UP_S)
        self._require_out_of_sync()
        return longest_latency(read_acks(produce.out), fault_ns)

    def _read_back(self, producers: Sequence[Produce]) -> None:
        topic = producers[0].topic
        read = Read(self._bootstrap, topic, self._resident.folder / f"{topic}.reads")
        with self._resident.run(read.args(), self._folder / f"read-{topic}.log") as client:
            client.finish(_SET_UP_S)
        require_kept(pa.concat_tables([read_acks(produce.out) for produce in producers]), read_reads(read.out))

    def _produce(self, name: str, topic: str, rate: float, transaction_records: int | None = None) -> Produce:
        return Produce(
            name,
            self._bootstrap,
            topic,
            self._resident.folder / f"{name}.bin",
            rate=rate,
            duration=2 * LIMIT_S,
            size=RECORD_BYTES,
            spread="sticky",
            linger_ms=_LINGER_MS,
            close_seconds=LIMIT_S,
            control=True,
            transaction_records=transaction_records,
            properties=_CLIENT,
        )

    def _start(self, produce: Produce) -> LoadClient:
        client = self._resident.run(produce.args(), self._folder / f"{produce.producer}.log")
        client.wait_line("started", _SET_UP_S)
        return client

    def _controller_rack(self) -> str:
        return self._cluster.select("controller")[0].node.rack

    def _announce(self, fault: str) -> int:
        """Reports a fault with its time, for comparison with the logs, and returns that time."""
        print(f"{datetime.now().astimezone().time().isoformat('milliseconds')} {fault}", file=sys.stderr)
        return time.time_ns()

    def _require_out_of_sync(self) -> None:
        wait_for(
            f"{self._victim.name} to leave every ISR after its fault",
            lambda: self._cluster.view().replicas_of(self._victim.id)[0] == 0,
            LIMIT_S,
            every=0.5,
        )

    def _require(self, holds: bool, otherwise: str) -> None:
        if not holds:
            raise RackspanError(
                f"the fault of rack {self._rack} did not happen as planned",
                observed=otherwise,
                do=f"read the logs in {self._folder}, and repeat the trial on an idle machine or at a lower rate",
            )


def _wait_for_writes(produce: Produce) -> None:
    """Waits until every partition has acknowledged a record that is due from now on."""
    recent = _ACKNOWLEDGED & (pc.field("due_ns") > time.time_ns())

    def written() -> bool | Pending:
        count = len(read_acks(produce.out).filter(recent)["partition"].unique())
        return count == PARTITIONS or Pending(f"{count} of {PARTITIONS} do")

    pause(_POLL_S)
    wait_for("all partitions to acknowledge writes", written, LIMIT_S, every=_POLL_S)


def _keep_logs(cluster: KafkaCluster, folder: Path) -> None:
    for logs in cluster.folder.glob("**/logs"):
        shutil.copytree(logs, folder / logs.parent.name, dirs_exist_ok=True)
