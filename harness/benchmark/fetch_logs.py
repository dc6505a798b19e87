"""What the brokers of a workload with `oracle` logged about their followers."""

from collections.abc import Sequence

from harness.benchmark.mode_run import ModeRun
from harness.cluster.kafka_cluster import KafkaCluster
from harness.recording import awaited_sets, electable_sets, follower_fetches
from harness.run_folder.run_folder import RunFolder


def collect(run: RunFolder, cluster: KafkaCluster, mode_runs: Sequence[ModeRun]) -> None:
    """Follower fetches of the modes' topics, and what acks=min.insync.replicas waited for."""
    topics = [m.mode.name for m in mode_runs]
    steps = []
    for node in cluster.select("brokers"):
        lines = node.host.read(node.debug_file).splitlines()
        rows = follower_fetches.parse(lines, topics)
        if rows.num_rows:
            run.add_fetches(rows, node.name)
        steps += awaited_sets.parse(lines, topics)
    cluster.backend.enter()
    names = {m.topics.id(m.mode.name): m.mode.name for m in mode_runs}
    sets: dict[tuple[str, int], dict[int, tuple[int, ...] | None]] = {}
    for change in electable_sets.partition_changes(cluster):
        if change.topic_id in names:
            sets.setdefault((names[change.topic_id], change.partition), {})[change.epoch] = change.members
    run.event("note", "awaited-sets", data={"sets": awaited_sets.as_data(awaited_sets.awaited(steps, sets))})
