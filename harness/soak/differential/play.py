"""One draw on one cluster, recorded in a run folder."""

import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import asdict
from pathlib import Path

from harness.admin.topics import Topics
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.wait import pause, wait_for
from harness.load.load_clients import load_clients
from harness.load.resident import ResidentClient
from harness.recording.metadata_timeline import read_timeline
from harness.run_folder.run_folder import RunFolder
from harness.soak.differential import operations
from harness.soak.differential.brokers import LogSizes, live_heap_bytes
from harness.soak.differential.draws import Draw
from harness.soak.differential.workload import QUIET, Workload, create_topics

WARM_UP_SECONDS = 2
LOAD_SECONDS = 10  # or as long as the operations take
_SAMPLED_PARTITIONS = 6


def play(runs: Path, cluster: KafkaCluster, resident: ResidentClient, draw: Draw, meet: Callable[[], None]) -> Path:
    """Returns the run folder. `meet` waits for the other cluster, so that both are measured under the same noise."""
    _delete_topics(cluster)
    spec = {"cluster": cluster.state.spec.model_dump(), "draw": asdict(draw)}
    sampled = [(draw.topic(QUIET), 0), *((draw.topic(), p) for p in range(min(draw.partitions, _SAMPLED_PARTITIONS)))]
    with RunFolder.create(runs, f"draw-{draw.number}-{cluster.name}", seed=draw.seed, spec=spec) as run:
        run.update(versions=cluster.distribution.versions("distribution"), patches=cluster.distribution.patches)
        operations.shape_links(cluster, draw)
        create_topics(cluster, draw)
        with load_clients(run, resident) as load, ExitStack() as clients:
            workload = Workload(cluster, draw, load)
            workload.warm_up(clients)
            meet()
            workload.start(clients)
            pause(WARM_UP_SECONDS)
            with LogSizes(cluster, run, sampled), run.phase("load"):
                end = time.monotonic() + LOAD_SECONDS
                for name in draw.operations:
                    with run.phase(name):
                        operations.ACTIONS[name](cluster, draw, run)
                    meet()
                pause(max(0, end - time.monotonic()))
            meet()
            operations.heal(cluster, draw)
            workload.stop()
            cluster.wait_in_sync()
            workload.file(run)
        run.event("note", "live-heap", "point", {"node": "a1", "bytes": live_heap_bytes(cluster.node("a1"))})
        read_timeline(cluster, run, [draw.topic(), draw.topic(QUIET)])
    return run.path


def _delete_topics(cluster: KafkaCluster) -> None:
    """A repeated draw uses the same names again, so the earlier logs must be gone."""
    for topic in {p.topic for p in cluster.view().partitions if p.topic.startswith("draw-")}:
        Topics(cluster.bootstrap).delete(topic)
    folders = [Path(node.data_dir) for node in cluster.select("brokers")]
    wait_for("the earlier topics to be deleted", lambda: not any(any(f.glob("draw-*[0-9]")) for f in folders), 300)
