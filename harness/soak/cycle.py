"""One evaluated run: load on a topic of its own, faults, healing, and everything read back for the checker."""

from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from typing import Any

from harness.admin.cluster_defaults import default_of
from harness.admin.topics import MIN_RACKS, MIN_REPLICAS, Topics
from harness.backends.host import ProcessState
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.common.wait import Pending, WaitTimeout, wait_for
from harness.load.client import LoadClient
from harness.load.command import Produce
from harness.load.load_clients import LoadClients, load_clients
from harness.load.resident import ResidentClient
from harness.recording.metadata_timeline import read_timeline
from harness.recording.observer import Observer
from harness.run_folder.run_folder import RunFolder
from harness.soak.compared_replicas import file_and_compare
from harness.soak.disk_copies import LEADER_ONLY, Kept, note_disk_checks
from harness.soak.equal_logs import Cleanup
from harness.soak.leaders import NeedsOperator
from harness.soak.place import FaultPlace
from harness.soak.saturation import ROLLING, Saturation, cleaned_topics, create_cleaned, saturated
from harness.soak.variants import Variant

# Short transactions share their requests to the coordinator and their marker requests, and one is always ending.
SHORT_TRANSACTION_PRODUCERS = 11
_CLEANUPS: tuple[Cleanup, ...] = ("", "delete", "compact")  # of a cycle's topic and its `cleaned_topics`


class WritesStalled(RackspanError):
    """A producer did not continue after the healing. The run folder has what could still be read."""

    def __init__(self, cause: WaitTimeout, run: Path) -> None:
        super().__init__(cause.what, observed=cause.observed, do=cause.do, code=cause.code)
        self.run = run


def run_cycle(
    runs: Path,
    name: str,
    cluster: KafkaCluster,
    resident: ResidentClient,
    story: Callable[[FaultPlace], None],
    *,
    seed: int,
    assignment: Sequence[Sequence[int]],
    min_racks: int,
    min_replicas: int = 2,
    rate: float = 100,
    reported: dict[str, Any] | None = None,
    progress: Progress | None = None,
    saturation: Saturation | None = None,
    variant: Variant = "",
) -> Path:
    """Writes to a new topic while `story` plays, heals, reads all, and returns the run folder.

    Two producers with acks=all: one repeats until its records are in, one never repeats and so knows which are not.
    Twelve write in transactions and abort some, unless two brokers share a rack and the cluster's default requires no
    racks: the topic of the transactions' states could then lose what both had acknowledged. Where the distribution has
    acks=min.insync.replicas, another one with these repeats, and at level 2 of rackspan.version the transactions have
    them too: below it, they may lose records.
    With `saturation`, segments roll, and two more topics get the load of `harness.soak.saturation`.
    The `variant` adds a producer with acks=1, or requires one rack and has no writes that would start an electable set.
    `min_racks` 0: the topic gets no such setting, as the stock distribution has none. Raises RackspanError.
    """
    progress = progress or Progress()
    min_racks = 1 if variant == "one rack" else min_racks
    settings = {MIN_REPLICAS: min_replicas} | ({MIN_RACKS: min_racks} if min_racks else {})
    settings |= ROLLING if saturation else {}
    enough = min(100, max(20, int(rate)))
    names = [name, *(cleaned_topics(name) if saturation else ())]
    spec = {"cluster": cluster.state.spec.model_dump(), "topic": name, "rate": rate, **settings, **(reported or {})}
    with RunFolder.create(runs, name, kind="other", seed=seed, spec=spec) as run:
        distribution = cluster.distribution
        run.update(versions=distribution.versions("distribution"), patches=distribution.patches)
        topics = Topics(cluster.bootstrap)
        topics.create(name, assignment, **{key.replace(".", "_"): value for key, value in settings.items()})
        if saturation:
            create_cleaned(cluster, run, name, assignment, settings)
        cluster.wait_in_sync()
        kept: list[Kept] = []
        with load_clients(run, resident) as load, Observer(run, name, len(assignment), lambda: _bootstrap(cluster)):
            with ExitStack() as more:
                with progress.step("saturating load" if saturation else "load"):
                    producers = _start(load, cluster, name, rate, variant)
                    bulk = None
                    if saturation:
                        limit, transactions = saturation.bandwidth, _allows_transactions(cluster)
                        bulk = more.enter_context(
                            saturated(cluster, load, name, rate, limit, transactions=transactions)
                        )
                    moves_on(producers[0], 0, enough)
                try:
                    story(FaultPlace(cluster, run, name, min_replicas, bulk, min_racks, kept))
                except NeedsOperator:
                    read_timeline(cluster, run, names)
                    raise
            cluster.wait_in_sync()
            stall = None
            try:
                with run.phase("healed"), progress.step("writes after healing"):
                    moves_on(producers[0], _acked(producers[0]), enough)
                    commits(*producers)
            except WaitTimeout as e:
                stall = e
            try:
                load.stop()
                with progress.step("replicas read"):
                    for topic, cleanup in zip(names, _CLEANUPS, strict=False):
                        file_and_compare(cluster, run, topic, assignment, cleanup)
                    # Last: by now the high watermark has come to the end of the logs.
                    load.read_back(name, cluster, "read_committed")
                    if saturation:
                        load.read_back(cleaned_topics(name)[1], cluster, "read_committed")
            except RackspanError as e:
                if stall is None:
                    raise
                progress.note(f"after the stall, not everything could be read: {e.what}")
        note_disk_checks(run, name, kept)
        with progress.step("metadata log read"):
            read_timeline(cluster, run, names)
        if stall:
            raise WritesStalled(stall, run.path)
    return run.path


def cycle_producers(bootstrap: str, topic: str, rate: float, level: int) -> list[Produce]:
    """The producers of a cycle on a cluster at that level of rackspan.version; all start paused."""
    plain = Produce("patient", bootstrap, topic, Path(), rate=rate, start_paused=True, close_seconds=40)
    patient = replace(plain, delivery_timeout_ms=120_000)
    made = [patient, replace(plain, producer="no-retry", delivery_timeout_ms=5000, retries=0)]
    in_transactions = replace(patient, producer="transactional", transaction_records=20, abort_every=5)
    if level < 1:
        return [*made, in_transactions]
    quorum = replace(patient, producer="quorum", acks="min.insync.replicas", idempotence=True)
    return [*made, quorum, replace(in_transactions, acks=quorum.acks if level >= 2 else "all")]


def short_transactions(transactional: Produce) -> list[Produce]:
    """Further producers like that one, with transactions of two to five records."""
    rate = max(5.0, transactional.rate / 10)
    return [
        replace(transactional, producer=f"short-{n}", rate=rate, transaction_records=2 + n % 4, abort_every=3 + n % 5)
        for n in range(SHORT_TRANSACTION_PRODUCERS)
    ]


def _start(load: LoadClients, cluster: KafkaCluster, topic: str, rate: float, variant: Variant) -> list[LoadClient]:
    requested = cycle_producers(cluster.bootstrap, topic, rate, 0 if variant == "one rack" else cluster.formatted_level)
    if _allows_transactions(cluster):
        requested += short_transactions(requested[-1])
    else:
        requested = [produce for produce in requested if not produce.transaction_records]
    if variant == "acks=1":
        requested.append(replace(requested[0], producer=LEADER_ONLY, acks="1", idempotence=False))
    started = [load.start(produce, cluster) for produce in requested]
    for process in started:
        process.resume()
    return started


def _allows_transactions(cluster: KafkaCluster) -> bool:
    brokers = cluster.plan.brokers
    if len({node.rack for node in brokers}) == len(brokers):
        return True
    return int(default_of(cluster.alive_brokers(), MIN_RACKS) or 1) > 1


def _bootstrap(cluster: KafkaCluster) -> str:
    """All brokers but paused ones, which accept a client and then keep it waiting."""
    brokers = cluster.select("brokers")
    return ",".join(n.node.endpoint for n in brokers if n.look()[1] is not ProcessState.PAUSED)


def moves_on(client: LoadClient, before: int, more: int = 100) -> None:
    """Waits until the client has at least that many acknowledgements more. Raises WaitTimeout."""

    def probe() -> bool | Pending:
        now = _acked(client)
        return now >= before + more or Pending(f"{now} acknowledged, {before} before")

    wait_for(f"{more} acknowledgements", probe, 120)


def commits(client: LoadClient, *others: LoadClient) -> None:
    """Waits until each client that writes in transactions has committed one that it began after now.

    Raises WaitTimeout.
    """
    transactional = [c for c in (client, *others) if c.wait_line("started", 0)["transaction_records"]]
    before = [_committed(c) for c in transactional]

    def probe() -> bool | Pending:
        more = [_committed(c) - count for c, count in zip(transactional, before, strict=True)]
        # The first one may be under way.
        return all(count >= 2 for count in more) or Pending(f"{more} more")

    wait_for("two commits of each producer", probe, 120)


def _committed(client: LoadClient) -> int:
    return sum(1 for line in client.lines if line["event"] == "transaction" and line["outcome"] == "COMMITTED")


def _acked(client: LoadClient) -> int:
    return next((int(line["acked"]) for line in reversed(client.lines) if line["event"] == "second"), 0)
