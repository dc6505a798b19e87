"""Runs the load of a benchmark briefly and without timing it, to see which lines it reaches."""

import tempfile
from contextlib import ExitStack
from pathlib import Path

from harness.benchmark.mode_run import for_mode, start_mode
from harness.benchmark.run import cluster_spec
from harness.benchmark.workload import Workload
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.progress import Progress
from harness.common.wait import pause
from harness.judge.coverage.collector import Collector, Method
from harness.load.load_clients import load_clients
from harness.run_folder.run_folder import RunFolder
from harness.spec.cluster_spec import ClusterSpec

_WARM_UP_S, _SECONDS = 1, 3


class UntimedLoads(ExitStack):
    """Runs the candidate mode of one workload after another. Neighbours with the same cluster share it."""

    def __init__(self, collector: Collector) -> None:
        super().__init__()
        self._collector, self._count = collector, 0
        self._running: tuple[ClusterSpec, KafkaCluster] | None = None

    def run(self, workload: Workload) -> list[Method]:
        """What ran during the load, without the start of the cluster and of the clients. Raises RackspanError."""
        self._count += 1
        candidate = next(mode for mode in workload.modes if mode.role == "candidate")
        mode = candidate.model_copy(update={"name": f"load-{self._count}"})
        spec = for_mode(cluster_spec(workload, *mode.cluster, 0, mode.broker), mode)
        cluster = self._cluster(spec.model_copy(update={"name": "judged-coverage"}))
        with (
            tempfile.TemporaryDirectory(prefix="rackspan-coverage-") as folder,
            RunFolder.create(Path(folder), "coverage", kind="bench") as run,
            load_clients(run) as load,
        ):
            mode_run = start_mode(workload, mode, cluster, load, seed=0)
            cluster.wait_in_sync()
            if workload.ramp and workload.load.unanswered_kib:
                mode_run.client.set_rate(workload.ramp.rates[-1])
            for seconds in (_WARM_UP_S, _SECONDS):
                self._collector.take()
                mode_run.resume()
                pause(seconds)
                mode_run.pause()
                mode_run.wait_answered()
            mode_run.require_acknowledged()
            methods = self._collector.take()
            load.stop()
        for topic in mode_run.topic_names:  # Their retention and compaction would count for the next load.
            mode_run.topics.delete(topic)
        return methods

    def _cluster(self, spec: ClusterSpec) -> KafkaCluster:
        if self._running is None or self._running[0] != spec:
            self._running = None
            self.close()
            self._running = spec, self.enter_context(KafkaCluster.running(spec, progress=Progress()))
        return self._running[1]
