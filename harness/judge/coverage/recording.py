"""The coverage of one verdict: it wraps the checks, and chooses the benchmarks."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, nullcontext
from pathlib import Path
from typing import Any

from confluent_kafka import KafkaException

from harness.benchmark.workload import Workload
from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.distribution.locate import Distribution
from harness.judge.coverage.collector import Collector, collecting
from harness.judge.coverage.loads import UntimedLoads
from harness.judge.coverage.patches import FAULTS, TESTS, PatchCoverage, sources_of

__all__ = ["FAULTS", "TESTS", "Recording", "recording"]


class Recording:
    """Without changed lines that can run, it loads no agent and tries no load."""

    def __init__(self, build: Distribution, collector: Collector | None) -> None:
        self._patches = PatchCoverage(build, collector.methods if collector else [])
        self._collector = None if self._patches.is_all_timed else collector

    @contextmanager
    def of(self, check: str) -> Iterator[None]:
        """Counts what runs during the block for TESTS or FAULTS. Raises RackspanError."""
        with self._collector.attached() if self._collector else nullcontext():
            yield
        self._patches.add_check(check, self._collector.take() if self._collector else [])

    @contextmanager
    def of_benchmark(self, name: str) -> Iterator[None]:
        """Counts what runs during the block for a benchmark. Raises RackspanError."""
        if self._collector:
            self._collector.take()
        with self._collector.attached() if self._collector else nullcontext():
            yield
        self._patches.add_benchmark(name, self._collector.take() if self._collector else [])

    def choose_benchmarks(
        self,
        always: Sequence[Workload],
        further: Sequence[Workload],
        progress: Progress,
        on_failure: Callable[[Workload, RackspanError | KafkaException], None],
    ) -> list[Workload]:
        """Returns `always`, and each of `further` that runs changed code which no earlier benchmark runs."""
        chosen = list(always)
        if self._collector is None:
            return chosen
        with self._collector.attached(), UntimedLoads(self._collector) as loads:
            for workload in (*always, *further):
                if workload in further and self._patches.is_all_timed:
                    break
                try:
                    with progress.step(f"lines of the load {workload.name.rpartition('-')[0]} recorded"):
                        methods = loads.run(workload)
                except (RackspanError, KafkaException) as e:
                    on_failure(workload, e)
                    continue
                if workload in further and self._patches.adds_code(methods):
                    chosen.append(workload)
                if workload in chosen:
                    self._patches.add_benchmark(workload.name, methods)
        return chosen

    def rows(self) -> list[dict[str, Any]]:
        """One row for each patch, for the run's manifest."""
        return self._patches.rows()


@contextmanager
def recording(build: Distribution, log: Path) -> Iterator[Recording]:
    """Raises RackspanError."""
    sources = sources_of(build)
    with collecting(build, sources, log) if sources else nullcontext() as collector:
        yield Recording(build, collector)
