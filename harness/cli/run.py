"""`rackspan run`: the main job, from the build to the page."""

import json
import sys
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Annotated, Literal

import typer

from harness.backends.network.link_measurement import DelaysNotHeld
from harness.backends.network.netns_support import attempt
from harness.benchmark import workload
from harness.benchmark.search import Search
from harness.benchmark.workload import Workload
from harness.cli import report
from harness.cli.measured import require_measured
from harness.cli.network_rights import acquire_network_rights
from harness.cli.options import BlockOption, ReportFolderOption, ResultsOption, RoundsOption, WarmupOption
from harness.cli.output import ConsoleProgress, err, out
from harness.cli.system_packages import BUILD, NETWORKS, install
from harness.cli.test import report_failures
from harness.common import junit_report
from harness.common.errors import Exit, usage_error
from harness.common.paths import output_root
from harness.common.progress import Progress
from harness.distribution.build import build
from harness.spec.cluster_spec import parse
from harness.test_runner import test_stages
from harness.test_runner.stage_list import plan_stages
lazy from harness.benchmark.outage import THREE_RACKS, Stretches, run_outage
lazy from harness.benchmark.power_loss import real_disks, run_power_cut
lazy from harness.benchmark.run import run_bench
lazy from harness.benchmark.site_loss import run_site_loss
lazy from harness.benchmark.stock_twin import running_pair
lazy from harness.cli.judge import judge_build

FAR_RACK, PAUSED_FOLLOWER, ONE_PRODUCER = "far-rack", "paused-follower", "one-producer"
# Records per second of each producer of the outage. More would make two clusters queue for two CPUs.
OUTAGE_RATE = 20.0
# Of the outage of a trial run: as many records as its page needs.
TRIAL_RATE = 14.0
# Seconds of each stage of the site loss, and of the load before the power cut.
LOSS_SECONDS = 3.0
# As many rounds as a verdict needs, and as many records as a p99 needs.
SHORT_ROUNDS, SHORT_SECONDS, SHORT_WARMUP = 6, 3.4, 15.0
# Seconds of warm-up in turns that suffice without the optimizing compiler.
QUICK_TURNS = 12.0
# Seconds of warm-up of all modes at once, and rounds that may replace invalid ones.
QUICK_WARMUP, SPARE_ROUNDS = 4.0, 2
# Both comparisons get their 10,000 records per mode from a higher rate. One producer sends them in few requests, and
# they are small enough that stock Kafka keeps up with batches of the default size.
FAR_RATE, FAR_SECONDS = 421.0, 4.0
ONE_PRODUCER_RATE, ONE_PRODUCER_SIZE, ONE_PRODUCER_SECONDS, ONE_PRODUCER_WARMUP = 1123.0, 64, 1.5, 4.0
# Stock Kafka answers one request of a connection in each round trip. The search tries the settings that keep requests
# from queueing there. The producers start from Kafka's default linger.ms.
ONE_PRODUCER_SETTLE, ONE_PRODUCER_SETTINGS = 0.6, {"linger.ms": "5"}
ONE_PRODUCER_SEARCH = {
    "settings": {"max.in.flight.requests.per.connection": [1], "linger.ms": [0, 110], "batch.size": ["128k"]},
    "seconds": 1,
    "passes": 1,
}


def comparisons() -> tuple[Workload, Workload]:
    """acks=min.insync.replicas beside acks=all: with one rack far away, and with a follower that is paused."""
    paused = workload.load(PAUSED_FOLLOWER).changed(rounds=SHORT_ROUNDS, seconds=SHORT_SECONDS, warmup=SHORT_WARMUP)
    return workload.load(FAR_RACK), paused


def shortened() -> tuple[Workload, Workload, Workload]:
    """The two comparisons and the one with stock Kafka, with the lengths that the main job can afford."""
    far, paused = comparisons()
    far = far.model_copy(update={"load": far.load.model_copy(update={"rate": FAR_RATE})})
    assert paused.fault is not None
    modes = [mode for mode in paused.modes if mode.role != "least"]
    paused = paused.model_copy(update={"modes": modes, "fault": paused.fault.model_copy(update={"recover": 1})})
    one = workload.load(ONE_PRODUCER).with_control()
    load = {"rate": ONE_PRODUCER_RATE, "size": ONE_PRODUCER_SIZE, "settings": ONE_PRODUCER_SETTINGS}
    search = Search.model_validate(ONE_PRODUCER_SEARCH)
    one = one.model_copy(update={"load": one.load.model_copy(update=load), "search": search})
    return (
        _with_blocks(far, seconds=FAR_SECONDS, warmup=QUICK_WARMUP),
        _with_blocks(paused),
        _with_blocks(one, seconds=ONE_PRODUCER_SECONDS, settle=ONE_PRODUCER_SETTLE, warmup=ONE_PRODUCER_WARMUP),
    )


def _with_blocks(given: Workload, **lengths: float) -> Workload:
    blocks = given.blocks.model_copy(update={"spare": min(given.blocks.spare, SPARE_ROUNDS), **lengths})
    return given.model_copy(update={"blocks": blocks, "profiler": given.profiler.model_copy(update={"rounds": 0})})


def on_jvm(given: Workload, jvm: Literal["quick", "full"]) -> Workload:
    """The workload with those JVM flags.

    The optimizing compiler needs several minutes at these rates, so `full` would still be compiling during the
    measurement. With `quick`, compilation ends in the warm-up, and network delays dominate the latency either way.
    """
    turns = min(given.blocks.warmup_in_turns, QUICK_TURNS) if jvm == "quick" else given.blocks.warmup_in_turns
    cluster = given.cluster.model_copy(update={"jvm": jvm})
    blocks = given.blocks.model_copy(update={"warmup_in_turns": turns})
    return given.model_copy(update={"cluster": cluster, "blocks": blocks})


def compare(runs: Path, far: Workload, paused: Workload, progress: Progress) -> Path:
    """Runs `far` and returns the run folder. A machine without networks, or one that does not hold their delays, runs
    `paused`. Raises RackspanError.
    """

    folder = _with_delays(runs, far, "comparing with a paused follower instead", progress)
    return folder or run_bench(runs, paused, progress=progress)


def _with_delays(runs: Path, distant: Workload, otherwise: str, progress: Progress) -> Path | None:
    """Runs a workload that needs network delays and returns its folder. Without them, notes `otherwise`."""

    reason = attempt().skip_reason
    if not reason:
        try:
            return run_bench(runs, distant, progress=progress)
        except DelaysNotHeld as e:
            reason = e.brief
    progress.note(f"cannot simulate a distant rack here ({reason}); {otherwise}")
    return None


def run(
    to: ReportFolderOption = None,
    results: ResultsOption = None,
    rounds: RoundsOption = None,
    block: BlockOption = None,
    warmup: WarmupOption = None,
    jvm: Annotated[
        Literal["quick", "full"] | None,
        typer.Option(
            metavar="quick|full",
            help="JVM flags for the latency comparison: full enables all JIT optimizations and needs a --warmup of "
            "several minutes; quick is for a smoke test, and also runs the outage with fewer records.",
            show_default="the JVM flags of quick, and all records",
        ),
    ] = None,
    distribution: Annotated[
        str,
        typer.Option(
            metavar="NAME|FOLDER",
            help="Judge this custom build instead: run its tests and a load with faults, and compare its speed with "
            "the build that it was made from. Exits with 1 if it fails a check or is clearly slower.",
        ),
    ] = "rackspan",
    against: Annotated[
        str | None,
        typer.Option(
            metavar="NAME|FOLDER",
            help="Compare the speed of --distribution with this build.",
            show_default="the build that it was made from",
        ),
    ] = None,
    workloads: Annotated[
        list[str] | None,
        typer.Option(
            "--workload",
            metavar="FILE",
            help="Also compare the speed of --distribution under each mode of this workload. Can be repeated.",
            show_default="none",
        ),
    ] = None,
    skip_tests: Annotated[
        bool, typer.Option("--skip-tests", help="Only measure and report, without the tests of the outage plan.")
    ] = False,
) -> None:
    """Build, run the outage tests and the latency comparisons on real clusters, and write the report."""
    to = to or output_root() / "build" / "report"
    folder = (results or junit_report.results_folder()).resolve()
    with_lengths = partial(Workload.changed, rounds=rounds, seconds=block, warmup=warmup)
    judges = distribution != "rackspan" or against is not None
    if skip_tests and (judges or results):
        observed = "a verdict needs its tests" if judges else "--results is the folder of those tests"
        raise usage_error("--skip-tests cannot be used here", observed=observed, do="leave out --skip-tests")
    if judges:
        judge_build(distribution, against, jvm or "quick", with_lengths, to, folder, workloads or [])
        return
    if workloads:
        do = "add --distribution, or measure the workload with `rackspan bench`"
        raise usage_error("--workload needs a build to judge", observed="no --distribution", do=do)

    far, paused, one_producer = (on_jvm(with_lengths(w), jvm or "quick") for w in shortened())
    report.check_folder(to)
    if results:
        junit_report.start(folder)
    elif not skip_tests:
        junit_report.forget_latest()  # The command may restart for its rights, and then has another folder.
    progress = ConsoleProgress()
    install([*BUILD, NETWORKS], progress)
    build(progress)
    acquire_network_rights()
    plan = None
    if not skip_tests:
        stages = test_stages.run(plan_stages(junit_report.start(folder)), folder / "logs", progress, extra=1)
        junit_report.write(folder, test_stages.suites(stages))
        plan = test_stages.total(stages)
    rate = TRIAL_RATE if jvm == "quick" else OUTAGE_RATE
    # With Kafka's default timeouts, so that stock Kafka stalls for as long as it does in production.
    spec = parse(THREE_RACKS | {"profile": "kafka-defaults"} | real_disks())
    stretches = (
        Stretches(steady=4, refused=6, lowered=3, restored=3, warm_up=7) if block is None else Stretches(*[block] * 4)
    )
    if warmup is not None:
        stretches = replace(stretches, warm_up=min(warmup, stretches.warm_up))
    with running_pair(spec, progress) as pair:
        outage = run_outage(
            report.runs_folder(), pair=pair, short_sessions=True, rate=rate, stretches=stretches, progress=progress
        )
        loss = run_site_loss(report.runs_folder(), pair, rate=rate, seconds=block or LOSS_SECONDS, progress=progress)
        cut = run_power_cut(report.runs_folder(), pair, rate=rate, seconds=block or LOSS_SECONDS, progress=progress)
    runs = [loss, cut, outage, compare(report.runs_folder(), far, paused, progress)]
    if beside_stock := _with_delays(report.runs_folder(), one_producer, "skipping the stock comparison", progress):
        runs.append(beside_stock)
    page = report.write(runs, to, progress)
    reported = json.loads(page.with_name("report.json").read_text(encoding="utf-8"))
    answers = [question["answer"] for question in reported["questions"]]
    for line in (*answers, *reported["headline"], *reported["warnings"]):
        err.print(line, markup=False)
    report_failures(folder)
    err.print(f"outage plan: {'skipped' if plan is None else plan}", markup=False)
    out.print(str(page), markup=False)
    if plan is not None and plan.failed:
        print(f"the outage plan failed; see {folder}", file=sys.stderr)
        raise typer.Exit(Exit.FAILED)
    require_measured(reported, page)
