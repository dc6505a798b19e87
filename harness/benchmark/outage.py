"""An outage of a topic that requires two of three racks: one rack fails, then a second, and both return.

Writes continue after the first failure and are rejected after the second, until min.insync.racks is lowered. A stock
cluster can suffer the same faults at the same time, for comparison.
"""

import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager, nullcontext
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from harness.admin.topics import MIN_RACKS, Topics
from harness.benchmark.changed_settings import of_cluster, of_producers
from harness.benchmark.stock_twin import (
    PRODUCER,
    SHORT_PRODUCER,
    Pair,
    StockTwin,
    in_each,
    running_side,
    short_session_twin,
    stock_spec,
    stock_twin,
)
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.cpu_usage import CpuTicks
from harness.common.progress import Progress
from harness.common.wait import Pending, pause, wait_for
from harness.faults.process import heal, reported
from harness.load.client import LoadClient
from harness.load.command import Produce
from harness.load.load_clients import LoadClients, load_clients
from harness.load.resident import ResidentClient
from harness.recording import predicted_losses
from harness.recording.metrics import Sampler
from harness.run_folder.run_folder import RunFolder
from harness.spec.cluster_spec import ClusterSpec, parse
from harness.spec.replica_assignment import assignment
from harness.spec.topology import Plan

TOPIC = "orders"
RACKS = ("a", "b")
LOST_RACK = "b"
NEEDED = 2
# Fails before LOST_RACK, while the other two racks still satisfy the topic.
SPARE_RACK = "c"
# Rack a alone satisfies min.insync.replicas=2, so only the rack requirement rejects writes. It also holds the
# controller, because a quorum with one voter in each rack does not survive the loss of two.
THREE_RACKS = {"name": "outage", "racks": "a:2,b:2,c:1", "controllers": 1}
_WARM_UP = "warm-up"


@dataclass(frozen=True)
class Stretches:
    """Seconds that each part lasts once its condition holds."""

    steady: float = 6  # also the time with one of three racks lost
    refused: float = 7
    lowered: float = 5
    restored: float = 5
    warm_up: float = 10


def topic_racks(plan: Plan) -> tuple[str, ...]:
    """The racks that hold the topic: three if the controller quorum survives the loss of two, otherwise two."""
    surviving = [n for n in plan.controllers if n.rack not in (LOST_RACK, SPARE_RACK)]
    has_spare = any(n.rack == SPARE_RACK for n in plan.brokers)
    return (*RACKS, SPARE_RACK) if has_spare and 2 * len(surviving) > len(plan.controllers) else RACKS


def run_outage(
    runs: Path,
    *,
    spec: ClusterSpec | None = None,
    rate: float = 100,
    stretches: Stretches | None = None,
    campaign: dict[str, Any] | None = None,
    progress: Progress | None = None,
    with_stock: bool = False,
    pair: Pair | None = None,
    short_sessions: bool = False,
) -> Path:
    """Brings a cluster up, takes racks away under load, and returns the run folder; about 70 s.

    Three producers with acks=all differ in patience: one waits through the outage, one gives a record up after 3 s, one
    never retries and so shows every refusal as it comes. `with_stock` adds a stock cluster with the same
    producers, and needs the local backend. With a `pair`, its clusters are used instead of new ones.
    `short_sessions` adds another stock cluster, with short broker sessions and the first producer, for the first fault.
    Raises RackspanError; the run folder is then marked failed.
    """
    progress = progress or Progress()
    spec = pair.rackspan.cluster.state.spec if pair else spec or parse(THREE_RACKS)
    if with_stock:
        stock_spec(spec)  # fails before anything starts
    times = stretches or Stretches()
    described: dict[str, Any] = {
        "cluster": spec.model_dump(),
        "topic": TOPIC,
        MIN_RACKS: NEEDED,
        "rate": rate,
        "stretches": vars(times),
        "changed_settings": [*of_cluster(spec), *of_producers()],
    }
    described["campaign"] = campaign or {}
    with (
        RunFolder.create(runs, "outage", kind="outage", spec=described) as run,
        nullcontext(pair.rackspan) if pair else running_side(spec, progress) as side,
        load_clients(run, side.resident) as load,
        ExitStack() as stack,
        ExitStack() as first_fault,
    ):
        cluster, resident = side.cluster, side.resident
        run.update(versions=cluster.distribution.versions("distribution"), patches=cluster.distribution.patches)
        racks = topic_racks(cluster.plan)
        # An admin client remembers one broker; were that in a lost rack, a change would wait for it in vain.
        topics = Topics(",".join(n.endpoint for n in cluster.plan.brokers if n.rack not in racks[1:]))
        replicas = assignment([n for n in cluster.plan.brokers if n.rack in racks])
        for topic in (TOPIC, _WARM_UP):
            topics.create(topic, replicas, min_insync_racks=NEEDED, min_insync_replicas=2)
        twin = stock_twin(spec, run, progress, pair.stock if pair else None)
        stock = stack.enter_context(twin) if with_stock or pair else None
        is_tuned = stock and short_sessions and SPARE_RACK in racks
        tuned = first_fault.enter_context(short_session_twin(spec, run, progress)) if is_tuned else None
        twins = [each for each in (stock, tuned) if each]
        for each in twins:
            for topic in (each.topic_of(TOPIC), _WARM_UP):
                each.create(topic, replicas)
            each.cluster.wait_in_sync()
        cluster.wait_in_sync()
        with progress.step("effects of rack losses predicted"):
            predicted_losses.record(cluster, run, [TOPIC])
        # Before the warm-up, because the first scrapes of a broker cost the most CPU time.
        sampler = Sampler(cluster.plan.brokers, run)
        sampler.start()
        stack.callback(sampler.stop)
        with progress.step("brokers and client warmed up"), ExitStack() as warming:
            warming.enter_context(_warming_up(resident, cluster, run, 3 * rate))
            for each in twins:
                warming.enter_context(_warming_up(each.resident, each.cluster, run, 3 * rate))
            pause(times.warm_up)
        with progress.step("producers started"):
            witness = _start(load, cluster, rate, stock, tuned)
        clusters = [cluster, *(each.cluster for each in twins)]

        def retire_tuned() -> None:
            if tuned:
                tuned.load.stop()
                tuned.load.read_back(tuned.topic_of(TOPIC), tuned.cluster)
                clusters.remove(tuned.cluster)
                first_fault.close()

        _story(clusters, topics, run, witness, times, progress, retire_tuned)
        with progress.step("producers stopped"):
            load.stop()
            if stock:
                stock.load.stop()
        with progress.step("topic read back"):
            rows = load.read_back(TOPIC, cluster)
            rows += stock.load.read_back(stock.topic_of(TOPIC), stock.cluster) if stock else 0
        progress.note(f"{rows} records read back")
    return run.path


@contextmanager
def _warming_up(resident: ResidentClient, cluster: KafkaCluster, run: RunFolder, rate: float) -> Iterator[None]:
    """Writes to a separate topic during the block, from the producers' JVM. These records are not part of the run."""
    with tempfile.TemporaryDirectory(prefix="rackspan-warm-up-") as folder:
        produce = Produce(_WARM_UP, cluster.bootstrap, _WARM_UP, Path(folder, "records"), rate=rate, control=True)
        with resident.run(produce.args(), run.logs / f"{_WARM_UP}-{cluster.name}.log") as client:
            client.wait_line("started", 60)
            yield
            client.stop(60)


@contextmanager
def _losing_racks(
    clusters: Sequence[KafkaCluster], run: RunFolder, progress: Progress
) -> Iterator[Callable[[str], None]]:
    """Yields a function that kills a rack in each cluster. Unlike nested `rack_down` blocks, this restarts all racks
    together.
    """
    lost: dict[str, dict[str, Any]] = {}

    def lose(rack: str) -> None:
        data = lost[f"rack_down {rack}"] = reported(clusters[0], f"rack:{rack}")[1] | {"how": "kill"}
        run.event("fault", f"rack_down {rack}", "begin", data)
        in_each(clusters, lambda cluster: cluster.kill(data["nodes"]))

    try:
        yield lose
    finally:
        for name, data in lost.items():
            run.event("fault", name, "end", data)
        with progress.step("racks restarted"):
            in_each(clusters, lambda cluster: heal(cluster, [node for data in lost.values() for node in data["nodes"]]))
        for name, data in lost.items():
            run.event("fault", f"{name} healed", "point", data)


def _start(
    load: LoadClients, cluster: KafkaCluster, rate: float, stock: StockTwin | None, tuned: StockTwin | None
) -> LoadClient:
    """The producers, sending from the same moment on; returns the one that never retries."""
    plain = Produce("patient", cluster.bootstrap, TOPIC, Path(), rate=rate, start_paused=True, close_seconds=20)
    requested = [
        replace(plain, delivery_timeout_ms=60_000),
        replace(plain, producer="impatient", delivery_timeout_ms=3000),
        replace(plain, producer="no-retry", delivery_timeout_ms=5000, retries=0),
    ]
    started = [load.start(produce, cluster) for produce in requested]
    names = [PRODUCER, *(f"{PRODUCER}-{produce.producer}" for produce in requested[1:])]
    on_stock = list(map(stock.start_like, requested, names, strict=True)) if stock else []
    on_stock += [tuned.start_like(requested[0], SHORT_PRODUCER)] if tuned else []
    for process in [*started, *on_stock]:
        process.resume()
    return started[-1]


def _story(
    clusters: Sequence[KafkaCluster],
    topics: Topics,
    run: RunFolder,
    witness: LoadClient,
    times: Stretches,
    progress: Progress,
    after_first_fault: Callable[[], None],
) -> None:
    cluster = clusters[0]
    with run.phase("steady"), progress.step(f"steady for {times.steady:g} s"):
        _acknowledged(witness, 0)
        ticks = CpuTicks.now()
        pause(times.steady)
    run.update(spec=run.manifest["spec"] | {"cpu_busy": ticks.until(CpuTicks.now())["cpu_busy"]})
    with _losing_racks(clusters, run, progress) as lose:
        if SPARE_RACK in topic_racks(cluster.plan):
            lose(SPARE_RACK)
            with run.phase("one-rack-lost"), progress.step(f"rack {SPARE_RACK} down, writes continue"):
                remaining = sum(n.rack in RACKS for n in cluster.plan.brokers)
                wait_for(f"rack {SPARE_RACK} to leave the ISR", lambda: topics.in_sync(TOPIC) <= remaining, 30)
                for other in clusters:
                    _wait_fenced(other, SPARE_RACK)
                _acknowledged(witness, _total(witness))
                pause(times.steady)
            after_first_fault()
        rejected = _rejected(witness)
        lose(LOST_RACK)
        with run.phase("refused"), progress.step(f"rack {LOST_RACK} down, writes rejected for {times.refused:g} s"):
            wait_for("a write to be rejected with NOT_ENOUGH_RACKS", lambda: _more_rejected(witness, rejected), 30)
            pause(times.refused)
        with run.phase("lowered"), progress.step(f"{MIN_RACKS} lowered to 1, writes resume"):
            before = _total(witness)
            _set(topics, run, NEEDED, 1)
            _acknowledged(witness, before)
            pause(times.lowered)
    with run.phase("recovering"):
        cluster.wait_in_sync()
        run.event("note", "isr-restored", "point", {"topic": TOPIC})
    with run.phase("restored"), progress.step(f"{MIN_RACKS} restored to {NEEDED}"):
        before = _total(witness)
        _set(topics, run, 1, NEEDED)
        _acknowledged(witness, before)
        pause(times.restored)


def _wait_fenced(cluster: KafkaCluster, rack: str) -> None:
    wait_for(
        f"rack {rack} of {cluster.name} to be fenced", lambda: rack not in cluster.view().racks.values(), 30, every=0.5
    )


def _set(topics: Topics, run: RunFolder, old: int, new: int) -> None:
    """Changes min.insync.racks; the event comes first, so that nothing which follows from it can seem to precede it."""
    run.event("config", MIN_RACKS, "point", {"topic": TOPIC, "from": old, "to": new})
    topics.set(TOPIC, MIN_RACKS, new)


def _acknowledged(client: LoadClient, before: int) -> None:
    """Waits until status lines of the client report more acknowledgements than before."""

    def probe() -> bool | Pending:
        now = _total(client)
        return now > before or Pending(f"{now} acknowledged, {before} before")

    wait_for("new acknowledgements", probe, 30)


def _total(client: LoadClient) -> int:
    return next((int(line["acked"]) for line in reversed(client.lines) if line["event"] == "second"), 0)


def _errors(client: LoadClient) -> dict[str, int]:
    return next((line["errors"] for line in reversed(client.lines) if line["event"] == "second"), {})


def _rejected(client: LoadClient) -> int:
    return sum(records for error, records in _errors(client).items() if "NOT_ENOUGH_RACKS" in error)


def _more_rejected(client: LoadClient, before: int) -> bool | Pending:
    return _rejected(client) > before or Pending(f"errors so far: {_errors(client)}")
