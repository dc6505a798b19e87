"""`rackspan run`: the main job, from the build to the page."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Annotated, Any, Literal

import typer

from harness.benchmark import workload
from harness.benchmark.workload import Workload
from harness.cli import report
from harness.cli.options import BlockOption, ReportFolderOption, ResultsOption, RoundsOption, WarmupOption
from harness.cli.output import ConsoleProgress, err, out
from harness.cli.system_packages import BUILD, NETWORKS, install
from harness.cli.test import report_failures, results_folder
from harness.common.errors import Exit
from harness.common.paths import output_root
from harness.common.progress import Progress
from harness.distribution.build import build
from harness.network.link_measurement import DelaysNotHeld
from harness.network.netns_support import attempt
from harness.spec.cluster_spec import parse
from harness.test_runner import test_stages
from harness.test_runner.stage_list import plan_stages

FAR_RACK, PAUSED_FOLLOWER = "far-rack", "paused-follower"
# Of the outage of a trial run: as many nodes and records as its page needs.
TRIAL = {"name": "outage", "racks": "a:2,b:2,c:1", "controllers": 1}
TRIAL_RATE = 30.0
# As many rounds as a verdict needs, and as many records as a p99 needs.
SHORT_ROUNDS, SHORT_SECONDS, SHORT_WARMUP = 6, 4.0, 15.0


def comparisons() -> tuple[Workload, Workload]:
    """acks=min.insync.replicas beside acks=all: with one rack far away, and with a follower that is paused."""
    paused = workload.load(PAUSED_FOLLOWER).changed(rounds=SHORT_ROUNDS, seconds=SHORT_SECONDS, warmup=SHORT_WARMUP)
    return workload.load(FAR_RACK), paused


def compare(runs: Path, far: Workload, paused: Workload, progress: Progress) -> Path:
    """Runs `far` and returns the run folder. A machine without networks, or one that does not hold their delays, runs
    `paused`. Raises RackspanError.
    """
    from harness.benchmark.run import run_bench  # here, as every command would wait for what it imports

    reason = attempt().skip_reason
    if not reason:
        try:
            return run_bench(runs, far, progress=progress)
        except DelaysNotHeld as e:
            reason = e.brief
    progress.note(f"cannot simulate a distant rack here ({reason}); comparing with a paused follower instead")
    return run_bench(runs, paused, progress=progress)


def run(
    to: ReportFolderOption = None,
    results: ResultsOption = None,
    rounds: RoundsOption = None,
    block: BlockOption = None,
    warmup: WarmupOption = None,
    jvm: Annotated[
        Literal["quick", "full"],
        typer.Option(
            metavar="quick|full",
            help="JVM flags for the latency comparison: full enables all JIT optimizations; quick is for a smoke test, "
            "and also runs the outage with fewer nodes and records.",
        ),
    ] = "full",
) -> None:
    """Build, run the outage tests and the latency comparison on real clusters, and write the report."""
    from harness.benchmark.outage import Stretches, run_outage  # as in `compare`

    def with_options(given: Workload) -> Workload:
        compared = given.changed(rounds=rounds, seconds=block, warmup=warmup)
        return compared.model_copy(update={"cluster": compared.cluster.model_copy(update={"jvm": jvm})})

    far, paused = map(with_options, comparisons())
    progress = ConsoleProgress()
    install([*BUILD, NETWORKS], progress)
    build(progress)
    folder = (results or results_folder()).resolve()
    plan = test_stages.total(test_stages.run(plan_stages(folder), folder / "logs", progress, extra=1))
    trial: dict[str, Any] = {"spec": parse(TRIAL), "rate": TRIAL_RATE} if jvm == "quick" else {}
    stretches = None if block is None else Stretches(*[block] * 4)
    runs = [
        run_outage(report.runs_folder(), stretches=stretches, progress=progress, **trial),
        compare(report.runs_folder(), far, paused, progress),
    ]
    page = report.write(runs, to or output_root() / "build" / "report", progress)
    reported = json.loads(page.with_name("report.json").read_text(encoding="utf-8"))
    for line in (reported["verdict"]["text"], *reported["headline"], *reported["promises"]):
        err.print(line, markup=False)
    report_failures(folder)
    err.print(f"outage plan: {plan}", markup=False)
    out.print(str(page), markup=False)
    if plan.failed:
        print(f"the outage plan failed; see {folder}", file=sys.stderr)
        raise typer.Exit(Exit.FAILED)
