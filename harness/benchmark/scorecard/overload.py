"""Early fencings and rejected writes in a cluster that is overloaded but healthy.

    python -m harness.benchmark.scorecard.overload [--seconds 1800] [--busy-processes COUNT] [--seed 1] [--json FILE]
                                           [--controllers 1]

The CPUs are saturated, every link between racks loses 1 % of its packets, brokers pause for up to 500 ms and
controllers for up to 5 s. Timeouts are Kafka's defaults. The producer does not retry, so every rejection is counted.
Needs network namespaces.
"""

import argparse
import json
import os
import random
import signal
import subprocess
import sys
import tempfile
import threading
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import asdict, dataclass
from functools import partial
from itertools import combinations
from pathlib import Path

from harness.admin.topics import Topics
from harness.benchmark.scorecard.failover_spec import OURS, failover_spec
from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.node import KafkaNode
from harness.common import markdown
from harness.common.atomic_files import write_aside
from harness.common.cpu_usage import CpuTicks
from harness.common.errors import RackspanError
from harness.common.own_files import require_own
from harness.common.process_tree import end_on_signals, end_with_parent
from harness.common.wait import pause
from harness.load.command import Produce
from harness.load.load_clients import resident_of
from harness.load.records import read_acks
from harness.recording.metrics import scrape, total

TOPIC, RATE, LOSS = "orders", 20, "1%"
# By role: the longest pause, and the range of the times between two pauses of a node, in seconds.
PAUSES = {"brokers": (0.5, (1.0, 9.0)), "controllers": (5.0, (10.0, 50.0))}
_CONTROLLER, _BROKER = "kafka_controller_KafkaController_", "kafka_server_ReplicaManager_"
_PROGRESS_S = 60
_EARLY_ELECTION = "(io.rackspan.quorum.EarlyElection)"


@dataclass(frozen=True)
class Outcome:
    """What a run did to the cluster, and how the cluster reacted. `records` counts the records by result.

    `early_elections` counts the fetch timeouts that voters ended early. It is None with a single controller.
    """

    seconds: int
    cpu_busy: float
    pauses: dict[str, int]
    early_fencings: int
    handovers: int
    early_removals: int
    records: dict[str, int]
    early_elections: int | None = None

    @property
    def failed_records(self) -> int:
        """The number of records that were not acknowledged."""
        return sum(count for result, count in self.records.items() if result != "OK")

    def table(self) -> str:
        """The outcome as a Markdown table."""
        rows = [
            ("seconds", f"{self.seconds:,}"),
            ("CPUs busy", f"{self.cpu_busy:.0%}"),
            *((f"pauses of {role}", f"{count:,}") for role, count in self.pauses.items()),
            ("early fencings (goal 0)", str(self.early_fencings)),
            ("handovers (goal 0)", str(self.handovers)),
            ("early ISR removals", f"{self.early_removals:,}"),
            ("records acknowledged", f"{self.records.get('OK', 0):,}"),
            ("records not acknowledged (goal 0)", f"{self.failed_records:,}"),
        ]
        if self.early_elections is not None:
            rows.append(("early elections (goal 0)", str(self.early_elections)))
        return markdown.table(("measure", "value"), rows, right=[1])


def run(seconds: int, busy_processes: int, seed: int, controllers: int = 1) -> Outcome:
    """Starts a cluster and overloads it for that long. Raises RackspanError."""
    changes = {"name": "overload", "metrics": True, "controllers": controllers}
    measured = failover_spec(OURS, "q:0,a:1,b:1,c:1", controllers=1).model_copy(update=changes)
    with (
        KafkaCluster.running(measured) as cluster,
        tempfile.TemporaryDirectory(prefix="rackspan-overload-") as folder,
        resident_of(cluster) as resident,
    ):
        Topics(cluster.bootstrap).create(TOPIC, [[1, 2, 3], [2, 3, 1], [3, 1, 2]] * 2)
        cluster.wait_in_sync()
        produce = Produce(
            "writer",
            cluster.bootstrap,
            TOPIC,
            Path(folder, "records"),
            RATE,
            2 * seconds + 600,
            retries=0,
            control=True,
            idempotence=False,
        )
        with resident.run(produce.args(), Path(folder, "writer.log")) as producer:
            producer.wait_line("started", 120)
            before = CpuTicks.now()
            pauses = _overload(cluster, seconds, busy_processes, seed)
            cpu_busy = before.until(CpuTicks.now())["cpu_busy"]
            producer.stop(120)
        samples = [sample for node in cluster.select("all") for sample in scrape(node.node)]
        return Outcome(
            seconds,
            cpu_busy,
            pauses,
            int(total(samples, _CONTROLLER + "EarlyFencingCount")),
            int(total(samples, _CONTROLLER + "IsolatedLeaderHandoverCount")),
            int(total(samples, _BROKER + "EarlyIsrRemovalsPerSec_total")),
            dict(Counter(read_acks(produce.out)["result"].to_pylist())),
            _count_early_elections(cluster) if controllers > 1 else None,
        )


def _count_early_elections(cluster: KafkaCluster) -> int:
    logs = [Path(node.logs_dir, "server.log") for node in cluster.select("controllers")]
    logs += [rolled for log in logs for rolled in log.parent.glob(f"{log.name}.*")]
    return sum(log.read_text(errors="replace").count(_EARLY_ELECTION) for log in logs)


def _overload(cluster: KafkaCluster, seconds: int, busy_processes: int, seed: int) -> dict[str, int]:
    """Applies all disturbances for that long, and returns the number of pauses by role."""
    for one, other in combinations(sorted({node.rack for node in cluster.plan.nodes}), 2):
        cluster.links.set_loss(one, other, LOSS)
    ended = threading.Event()
    with ExitStack() as stack:
        for _ in range(busy_processes):
            command = [sys.executable, "-c", "while True: pass"]
            busy = subprocess.Popen(command, preexec_fn=partial(end_with_parent, signal.SIGKILL))
            stack.enter_context(busy)
            stack.callback(busy.kill)
        pool = stack.enter_context(ThreadPoolExecutor(len(cluster.plan.nodes)))
        stack.callback(ended.set)
        counts = {
            role: [pool.submit(_pause_repeatedly, node, role, seed, ended) for node in cluster.select(role)]
            for role in PAUSES
        }
        for passed in range(0, seconds, _PROGRESS_S):
            print(f"overloaded for {passed} of {seconds} s", file=sys.stderr)
            pause(min(_PROGRESS_S, seconds - passed))
    return {role: sum(count.result() for count in of_role) for role, of_role in counts.items()}


def _pause_repeatedly(node: KafkaNode, role: str, seed: int, ended: threading.Event) -> int:
    drawn, count = random.Random(f"{seed}-{node.name}"), 0
    longest, between = PAUSES[role]
    while not ended.wait(drawn.uniform(*between)):
        try:
            count += node.signal(signal.SIGSTOP)
            ended.wait(drawn.uniform(0, longest))
        finally:
            node.signal(signal.SIGCONT)
    return count


def main(arguments: Sequence[str] | None = None) -> int:
    """Runs the experiment, prints the table and returns the exit code."""
    end_on_signals()
    parser = argparse.ArgumentParser(prog="python -m harness.benchmark.scorecard.overload", description=__doc__)
    parser.add_argument("--seconds", type=int, default=1800)
    parser.add_argument(
        "--busy-processes", type=int, default=os.cpu_count() or 1, metavar="COUNT", help="default: one for each CPU"
    )
    parser.add_argument("--seed", type=int, default=1, help="of the pauses")
    parser.add_argument("--controllers", type=int, choices=(1, 3, 5), default=1, help="elections need at least 3")
    parser.add_argument("--json", type=Path, metavar="FILE", help="write the outcome to this file")
    options = parser.parse_args(arguments)
    if options.seconds < 1 or options.busy_processes < 0:
        parser.error("--seconds must be at least 1, and --busy-processes at least 0")
    try:
        if options.json:  # It may be empty, or JSON with the indentation that is written below.
            require_own(options.json.parent, {options.json.name: r'\A(\Z|\{\n ")'}, "--json")
        outcome = run(options.seconds, options.busy_processes, options.seed, options.controllers)
    except RackspanError as e:
        print(e, file=sys.stderr)
        return int(e.code)
    if options.json:
        write_aside(options.json, json.dumps(asdict(outcome), indent=1) + "\n")
    print(outcome.table())
    return 0


if __name__ == "__main__":
    sys.exit(main())
