"""A power cut of all racks, on Rackspan and on stock Kafka at the same time. Neither is told to flush."""

from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from typing import Any

from harness.benchmark.changed_settings import of_cluster, of_producers
from harness.benchmark.site_loss import RACKSPAN, STOCK, start_setup, wait_acknowledged
from harness.benchmark.stock_twin import Pair, in_each
from harness.cluster.disk_image import images, obstacle
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.progress import Progress
from harness.common.wait import pause
from harness.faults.power import lose_unflushed, switch_off
from harness.load.load_clients import load_clients
from harness.run_folder.run_folder import RunFolder

NAME = "power-cut"
THREE_RACKS = {"name": NAME, "racks": "a:1,b:1,c:1", "controllers": 1, "profile": "kafka-defaults", "metrics": False}
_CUT = "all racks lose power"
# The site loss may have left its topics on the same clusters.
_STOCK, _RACKSPAN = (replace(setup, name=f"{setup.name}-power") for setup in (STOCK, RACKSPAN))


def real_disks() -> dict[str, Any]:
    """The part of a spec that lets a file system decide what a power cut takes; empty if this process cannot mount."""
    return {} if obstacle("ext4") else {"disks": {"file_system": "ext4"}}


def run_power_cut(
    runs: Path,
    pair: Pair,
    *,
    rate: float = 100,
    seconds: float = 10,
    campaign: dict[str, Any] | None = None,
    progress: Progress | None = None,
) -> Path:
    """Cuts the power of two running clusters after `seconds` of load. Returns the run folder. Raises RackspanError."""
    progress = progress or Progress()
    ours, stock = pair.rackspan.cluster, pair.stock.cluster
    one_each = list({node.rack: node.id for node in ours.plan.brokers}.values())
    replicas = [one_each[first:] + one_each[:first] for first in range(len(one_each))]
    spec = {"cluster": ours.state.spec.model_dump(), "rate": rate, "seconds": seconds, "campaign": campaign or {}}
    spec |= {"scene": NAME, "changed_settings": [*of_cluster(ours.state.spec), *of_producers()]}
    versions = ours.distribution.versions("distribution") | stock.distribution.versions("stock")
    with RunFolder.create(runs, NAME, kind="outage", spec=spec, versions=versions) as run, ExitStack() as stack:
        run.update(patches=ours.distribution.patches)
        sides = [(_STOCK, pair.stock), (_RACKSPAN, pair.rackspan)]
        loads = [stack.enter_context(load_clients(run, side.resident)) for _, side in sides]
        with progress.step(f"power cut: steady for {seconds:g} s"):
            clients = [
                client
                for (setup, side), load in zip(sides, loads, strict=True)
                for client in start_setup(run, setup, side, load, replicas, rate, _RACKSPAN.name)
            ]
            in_each([ours, stock], _write_back)
            for client in clients:
                client.resume()
            wait_acknowledged(clients)
            pause(seconds)
        with progress.step(f"{_CUT}, and restart"):
            nodes = [node.name for node in ours.plan.nodes]
            run.event("fault", _CUT, "begin", {"nodes": nodes, "how": "power cut", "label": _CUT})
            in_each([ours, stock], _cut)
            run.event("fault", _CUT, "end", {"nodes": nodes, "label": "all racks restart"})
            in_each([ours, stock], lambda cluster: cluster.start("all"))
            wait_acknowledged(clients)
            for client in clients:
                client.pause()
            in_each([ours, stock], KafkaCluster.wait_in_sync)
        with progress.step("topics read back"):
            for (setup, side), load in zip(sides, loads, strict=True):
                load.stop()
                load.read_back(setup.name, side.cluster)
    return run.path


def _write_back(cluster: KafkaCluster) -> None:
    """The cut is to take only records, as if the cluster and its topic had been created long ago."""
    for node in cluster.select("brokers"):
        for image in images(cluster.folder, node.name):
            node.host.run(["sync", "--file-system", str(image.directory)])


def _cut(cluster: KafkaCluster) -> None:
    nodes = cluster.select("all")
    switch_off(cluster, nodes)
    for node in nodes:
        lose_unflushed(node)
