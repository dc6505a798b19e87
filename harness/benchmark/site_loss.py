"""The loss of a site, on Rackspan and on stock Kafka at the same time.

A topic has two replicas in each of two sites. The brokers of one site hang and fall out of sync. Then the other site,
which has the leaders, loses its disks. The controller is not affected.
"""

from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from harness.admin.reassignment import elect_uncleanly
from harness.admin.topics import MIN_RACKS, MIN_REPLICAS, Topics
from harness.benchmark.changed_settings import of_cluster, of_producers
from harness.benchmark.stock_twin import EVENT, Pair, Side, in_each
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.progress import Progress
from harness.common.wait import Pending, pause, wait_for
from harness.faults.new_disk import replace_disk
from harness.load.client import LoadClient
from harness.load.command import Produce
from harness.load.load_clients import LoadClients, load_clients
from harness.recording.metadata_timeline import read_timeline
from harness.recording.replica_logs import read_replicas
from harness.run_folder.run_folder import RunFolder
from harness.spec.replica_assignment import assignment

NAME = "site-loss"
HUNG_SITE, LOST_SITE = "a", "b"
TWO_SITES = {"name": NAME, "racks": "c:0,a:2,b:2", "controllers": 1, "profile": "kafka-defaults", "metrics": False}
_WAIT_S = 120


@dataclass(frozen=True)
class Setup:
    """A distribution with topic settings. `name` is that of its topic, and begins those of its producers."""

    name: str
    label: str
    stock: bool
    settings: dict[str, int]


STOCK = Setup("stock", "Stock Kafka", True, {MIN_REPLICAS: 2})
CAREFUL_STOCK = Setup("stock-3", f"Stock Kafka with {MIN_REPLICAS}=3", True, {MIN_REPLICAS: 3})
RACKSPAN = Setup("rackspan", "Rackspan", False, {MIN_REPLICAS: 2, MIN_RACKS: 2})


def run_site_loss(
    runs: Path,
    pair: Pair,
    *,
    careful: bool = False,
    rate: float = 100,
    seconds: float = 10,
    campaign: dict[str, Any] | None = None,
    progress: Progress | None = None,
) -> Path:
    """Plays the scene on two running clusters and returns the run folder. Raises RackspanError.

    Each stage lasts `seconds` once its condition holds. `careful` adds stock Kafka with min.insync.replicas=3.
    """
    progress = progress or Progress()
    setups = [STOCK, *([CAREFUL_STOCK] if careful else []), RACKSPAN]
    ours = pair.rackspan.cluster
    sites = {n.id: n for n in ours.plan.brokers if n.rack in (HUNG_SITE, LOST_SITE)}
    replicas = [ids for ids in assignment(list(sites.values())) if sites[ids[0]].rack == LOST_SITE]
    spec = {"cluster": ours.state.spec.model_dump(), "rate": rate, "seconds": seconds, "campaign": campaign or {}}
    spec["changed_settings"] = [*of_cluster(ours.state.spec), *of_producers()]
    versions = ours.distribution.versions("distribution") | pair.stock.cluster.distribution.versions("stock")
    with RunFolder.create(runs, NAME, kind="outage", spec=spec, versions=versions) as run, ExitStack() as stack:
        run.update(patches=ours.distribution.patches)
        sides = {setup.name: pair.stock if setup.stock else pair.rackspan for setup in setups}
        loads = {name: stack.enter_context(load_clients(run, side.resident)) for name, side in sides.items()}
        with progress.step("two sites: topics created and producers started"):
            clients = {s.name: start_setup(run, s, sides[s.name], loads[s.name], replicas, rate) for s in setups}
        _story(run, pair, setups, clients, seconds, progress)
        with progress.step("topics read back"):
            for load in loads.values():
                load.stop()
            for topic, load in loads.items():
                read_replicas(sides[topic].cluster, run, topic, dict(enumerate(replicas)))
                load.read_back(topic, sides[topic].cluster)
            # With the replicas and these timelines, `rackspan check` can show the history of each lost record.
            in_each(
                [ours, pair.stock.cluster],
                lambda cluster: read_timeline(
                    cluster, run, [t for t, side in sides.items() if side.cluster is cluster]
                ),
            )
    return run.path


def start_setup(
    run: RunFolder,
    setup: Setup,
    side: Side,
    load: LoadClients,
    replicas: list[list[int]],
    rate: float,
    twin: str = RACKSPAN.name,
) -> list[LoadClient]:
    """Starts a producer that retries as by default, and one that shows every rejection. Both are paused.

    `twin` is the name of the set-up that a stock one is compared with.
    """
    cluster = side.cluster
    Topics(cluster.bootstrap).create(setup.name, replicas, **setup.settings)
    cluster.wait_in_sync()
    plain = Produce(setup.name, cluster.bootstrap, setup.name, Path(), rate=rate, start_paused=True, close_seconds=40)
    requested = [plain, replace(plain, producer=f"{setup.name}-no-retry", retries=0)]
    names = [produce.producer for produce in requested]
    described = {"topic": setup.name, "label": setup.label, "stock": setup.stock, "settings": setup.settings}
    run.event("note", "setup", "point", described | {"producers": names})
    for name in names if setup.stock else ():
        run.event("note", EVENT, "point", {"producer": name, "compared_with": name.replace(setup.name, twin)})
    return [load.start(produce, cluster) for produce in requested]


def _story(
    run: RunFolder,
    pair: Pair,
    setups: Sequence[Setup],
    clients: dict[str, list[LoadClient]],
    seconds: float,
    progress: Progress,
) -> None:
    clusters, stock = [pair.rackspan.cluster, pair.stock.cluster], pair.stock.cluster
    hung, lost = ([n.name for n in stock.plan.brokers if n.rack == site] for site in (HUNG_SITE, LOST_SITE))
    everyone = [client for of_setup in clients.values() for client in of_setup]
    hangs, loses = f"site {HUNG_SITE} hangs", f"site {LOST_SITE} loses its disks"
    with progress.step(f"steady for {seconds:g} s"):
        for client in everyone:
            client.resume()
        wait_acknowledged(everyone)
        pause(seconds)
    with progress.step(f"{hangs} and falls out of sync"):
        run.event("fault", hangs, "begin", {"nodes": hung, "how": "pause", "label": hangs})
        in_each(clusters, lambda cluster: cluster.pause(hung))
        in_each(clusters, lambda cluster: _wait_alone(cluster, LOST_SITE))
        wait_acknowledged(clients[STOCK.name])
        pause(seconds)
    with progress.step(f"{loses}, site {HUNG_SITE} takes over"):
        run.event("fault", loses, "begin", {"nodes": lost, "how": "disk replaced", "label": loses})
        in_each(clusters, lambda cluster: cluster.kill(lost))
        for node in (node for cluster in clusters for node in cluster.select(lost)):
            replace_disk(node)
        run.event("fault", hangs, "end", {"nodes": hung, "label": f"site {HUNG_SITE} resumes"})
        in_each(clusters, lambda cluster: cluster.resume(hung))
        _wait_alone(stock, HUNG_SITE)
        # The best that an operator can do. Left alone, stock Kafka elects a broker with an empty disk when it returns.
        for setup in setups:
            if setup.stock and elect_uncleanly(stock, setup.name):
                run.event("note", "unclean-election", "point", {"topic": setup.name})
        wait_acknowledged(clients[STOCK.name])
    with progress.step(f"site {LOST_SITE} returns with empty disks"):
        run.event("fault", loses, "end", {"nodes": lost, "label": f"site {LOST_SITE} restarts"})
        in_each(clusters, lambda cluster: cluster.start(lost))
        wait_acknowledged(everyone)
        pause(seconds)
        for client in everyone:
            client.pause()
        in_each(clusters, KafkaCluster.wait_in_sync)


def _wait_alone(cluster: KafkaCluster, site: str) -> None:
    """Waits until the brokers of this site are unfenced, and those of the other one are fenced."""
    wanted = {n.id for n in cluster.plan.brokers if n.rack == site}

    def probe() -> bool | Pending:
        found = {broker for broker, rack in cluster.view().racks.items() if rack in (HUNG_SITE, LOST_SITE)}
        return found == wanted or Pending(f"unfenced brokers: {sorted(found)}")

    wait_for(f"only site {site} of {cluster.name} to be unfenced", probe, _WAIT_S, every=0.5)


def wait_acknowledged(clients: Sequence[LoadClient]) -> None:
    """Waits for a new acknowledgement to each client."""
    before = [client.totals()["acked"] for client in clients]

    def probe() -> bool | Pending:
        totals = [client.totals() for client in clients]
        waiting = [now for now, acked in zip(totals, before, strict=True) if now["acked"] == acked]
        return not waiting or Pending(f"none for {waiting[0]['producer']}, whose errors are {waiting[0]['errors']}")

    wait_for("new acknowledgements", probe, _WAIT_S)
