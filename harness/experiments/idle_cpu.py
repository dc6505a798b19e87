"""CPU time of an idle cluster, compared with stock Kafka.

    python -m harness.experiments.idle_cpu [--rounds 6] [--seconds 8] [--partitions 200] [--set KEY=VALUE] [--json FILE]

Two clusters run side by side and are measured during the same periods. Each has two racks that are 20 ms apart, with
one broker each, and one controller. The Rackspan topic requires both racks. No client is connected. Prints the CPU time
per second of the brokers and of the controller.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import asdict, dataclass
from pathlib import Path
from statistics import median
from typing import Any

from harness.admin.topics import Topics
from harness.benchmark.cpu_usage import CpuTicks
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common import markdown
from harness.common.errors import RackspanError
from harness.common.process_tree import end_on_signals
from harness.common.wait import pause
from harness.experiments.printed_table import print_table
from harness.spec.cluster_spec import ClusterSpec

VARIANTS = ("stock", "rackspan")
ROLES = ("brokers", "controllers")


@dataclass(frozen=True)
class Usage:
    """The CPU time of all nodes of one role in one round, in milliseconds per second."""

    variant: str
    role: str
    round: int
    ms_per_s: float


def spec(variant: str, settings: Mapping[str, str]) -> ClusterSpec:
    """The cluster of the `round-trips` campaign at 20 ms. Only Rackspan's brokers get the settings."""
    return ClusterSpec.model_validate(
        {
            "name": f"idle-cpu-{variant}",
            "distribution": variant,
            "backend": "netns",
            "racks": {"a": 1, "b": 1},
            "controllers": 1,
            "links": {"a-b": "20ms"},
            "profile": "kafka-defaults",
            "metrics": False,
            "jvm": "full",
            "broker": dict(settings) if variant == "rackspan" else {},
        }
    )


def _create_topic(cluster: KafkaCluster, variant: str, partitions: int) -> None:
    cluster.backend.enter()
    racks = {"min_insync_racks": 2} if variant == "rackspan" else {}
    assignment = [[1, 2] if index % 2 == 0 else [2, 1] for index in range(partitions)]
    Topics(cluster.bootstrap).create("idle", assignment, min_insync_replicas=2, **racks)
    cluster.wait_in_sync()


def _pids(cluster: KafkaCluster, role: str) -> list[int]:
    processes = [node.look()[0] for node in cluster.select(role)]
    return [process.pid if process else -1 for process in processes]


def measure_round(pids: Mapping[tuple[str, str], Sequence[int]], number: int, seconds: float) -> list[Usage]:
    """Measures the processes of each variant and role for that long. Raises RackspanError if one has ended."""
    every = [pid for some in pids.values() for pid in some if pid > 0]
    begin, before = time.monotonic(), CpuTicks.now(every)
    pause(seconds)
    elapsed, after = time.monotonic() - begin, CpuTicks.now(every)
    usages = []
    for (variant, role), some in pids.items():
        used = before.seconds_of(some, after)
        if used is None:
            raise RackspanError(
                "cannot measure the idle CPU time",
                observed=f"one of the {role} of {variant} is not running",
                do="run it again, and check the machine's free memory if it fails again",
            )
        usages.append(Usage(variant, role, number, 1000 * used / elapsed))
    return usages


def run(rounds: int, seconds: float, warmup: float, partitions: int, settings: Mapping[str, str]) -> list[Usage]:
    """Starts both clusters and measures all rounds. Raises RackspanError."""
    with ExitStack() as stack:
        clusters = {v: stack.enter_context(KafkaCluster.running(spec(v, settings))) for v in VARIANTS}
        for variant, cluster in clusters.items():
            _create_topic(cluster, variant, partitions)
        pause(warmup)
        pids = {(variant, role): _pids(cluster, role) for variant, cluster in clusters.items() for role in ROLES}
        return [usage for number in range(rounds) for usage in measure_round(pids, number, seconds)]


def summary(usages: Sequence[Usage]) -> str:
    """A table of the medians, with the ratios of the same rounds."""
    rows = []
    for role in ROLES:
        stock, own = ([u.ms_per_s for u in usages if (u.variant, u.role) == (v, role)] for v in VARIANTS)
        ratios = [b / a for a, b in zip(stock, own, strict=True)]
        spread = f"{min(ratios):.2f} to {max(ratios):.2f}"
        rows.append((role, f"{median(stock):.1f}", f"{median(own):.1f}", f"{median(ratios):.2f}", spread))
    return markdown.table(("CPU ms/s", "stock", "Rackspan", "ratio", "range over rounds"), rows, right=range(1, 5))


def _positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"expected a positive whole number, but got '{text}'")
    return int(text)


def _setting(text: str) -> tuple[str, str]:
    key, equals, value = text.partition("=")
    if not key or not equals:
        raise argparse.ArgumentTypeError(f"expected KEY=VALUE, but got '{text}'")
    return key, value


def main(arguments: Sequence[str] | None = None) -> int:
    """Measures, prints the table and returns the exit code."""
    end_on_signals()
    parser = argparse.ArgumentParser(prog="python -m harness.experiments.idle_cpu", description=__doc__)
    parser.add_argument("--rounds", type=_positive, default=6, metavar="COUNT")
    parser.add_argument("--seconds", type=_positive, default=8, help="length of a round")
    parser.add_argument("--warmup", type=_positive, default=20, metavar="SECONDS", help="wait before the first round")
    parser.add_argument("--partitions", type=_positive, default=200, metavar="COUNT")
    parser.add_argument(
        "--set", type=_setting, action="append", default=[], metavar="KEY=VALUE", help="a setting of Rackspan's brokers"
    )
    parser.add_argument("--json", type=Path, metavar="FILE", help="write each round to this file")
    options = parser.parse_args(arguments)

    def measured() -> tuple[list[dict[str, Any]], str]:
        usages = run(options.rounds, options.seconds, options.warmup, options.partitions, dict(options.set))
        return [asdict(usage) for usage in usages], summary(usages)

    return print_table(measured, options.json)


if __name__ == "__main__":
    sys.exit(main())
