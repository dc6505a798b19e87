"""The two clusters of a campaign. Each is driven by its own process, so that their clients do not delay each other."""

import multiprocessing
import signal
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from multiprocessing.connection import Connection
from pathlib import Path

from confluent_kafka import KafkaException
from kafka.errors import KafkaError

from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import Exit, RackspanError
from harness.common.progress import Progress
from harness.common.wait import describe
from harness.distribution.locate import find
from harness.load.resident import resident_client
from harness.soak.differential.draws import Draw
from harness.soak.differential.operations import place_coordinators, prepare
from harness.soak.differential.play import play
from harness.spec.cluster_spec import ClusterSpec


@dataclass(frozen=True)
class Side:
    """A cluster and the pipe to its driver, which sends None to wait for the other side, and finally its result."""

    cluster: KafkaCluster
    pipe: Connection


@contextmanager
def running_side(spec: ClusterSpec, runs: Path, progress: Progress) -> Iterator[Side]:
    """Raises RackspanError."""
    context = multiprocessing.get_context("spawn")
    with (
        KafkaCluster.running(spec, progress=progress) as cluster,
        tempfile.TemporaryDirectory(prefix="rackspan-draws-") as scratch,
    ):
        prepare(cluster)
        place_coordinators(cluster)
        ours, theirs = context.Pipe()
        driver = context.Process(target=_drive, args=(spec.name, runs, scratch, theirs))
        with ours:
            with theirs:
                driver.start()
            try:
                yield Side(cluster, ours)
            finally:
                driver.kill()
                driver.join()


def play_on_all(pipes: Sequence[Connection], draw: Draw) -> list[Path | str]:
    """Returns each side's run folder, or the reason why it did not complete the draw. Raises RackspanError."""
    results: dict[Connection, Path | str] = {}
    try:
        while playing := [pipe for pipe in pipes if pipe not in results]:
            for pipe in playing:
                pipe.send(draw)
            results |= {pipe: result for pipe in playing if (result := pipe.recv()) is not None}
    except (EOFError, ConnectionError) as e:
        raise RackspanError(
            f"draw {draw.number} was cut short",
            observed="the process that drives a cluster exited",
            do="read its error above, and check that the machine has free memory",
            code=Exit.DEFECT,
        ) from e
    return [results[pipe] for pipe in pipes]


def _drive(name: str, runs: Path, scratch: str, pipe: Connection) -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent ends this process, and removes its temporary files
    tempfile.tempdir = scratch
    cluster = KafkaCluster.open(name)
    cluster.backend.enter()

    def meet() -> None:
        pipe.send(None)
        pipe.recv()

    with resident_client(Path(scratch), find("stock").home / "libs") as resident, suppress(EOFError):
        while draw := pipe.recv():
            try:
                pipe.send(play(runs, cluster, resident, draw, meet))
            except (RackspanError, KafkaException, KafkaError, TimeoutError) as e:
                pipe.send(describe(e))
