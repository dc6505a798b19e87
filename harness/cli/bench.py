"""`rackspan bench`: compares modes of writing on real clusters, from the campaign to the report."""

import json
import math
import os
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated, Any

import typer

from harness.backends.registry import BACKENDS
from harness.benchmark import campaign as campaigns
from harness.benchmark import forecast, other_build
from harness.benchmark import workload as workloads
from harness.benchmark.campaign import AnyPart, Campaign, Outage, Scorecard
from harness.benchmark.existing_workload import ExistingWorkload
from harness.benchmark.scale_down import described, scaled_down, size_warning
from harness.benchmark.scorecard.forecast import expected_seconds
from harness.benchmark.workload import Workload
from harness.cli import report
from harness.cli.measured import require_measured
from harness.cli.network_rights import acquire_network_rights
from harness.cli.options import BlockOption, ReportFolderOption, RoundsOption, WarmupOption
from harness.cli.output import ConsoleProgress, err, out
from harness.cli.system_packages import BUILD, JAVA, NETWORKS, install
from harness.common.errors import Exit, RackspanError, usage_error
from harness.common.paths import output_root
from harness.distribution.build import gradle
from harness.distribution.locate import find
from harness.load.command import load_jar
from harness.spec.cluster_spec import parse
lazy from harness.benchmark import power_loss, site_loss
lazy from harness.benchmark.existing_cluster import ExistingCluster, run_existing
lazy from harness.benchmark.outage import Stretches, run_outage
lazy from harness.benchmark.run import run_bench
lazy from harness.benchmark.scorecard.run import run_scorecard
lazy from harness.benchmark.stock_twin import running_pair

_SCENARIO_S = 120


def complete_workload(incomplete: str) -> list[str]:
    return [name for name in workloads.shipped() if name.startswith(incomplete)]


def bench(
    workload: Annotated[
        str,
        typer.Argument(
            metavar="WORKLOAD",
            help="Name of a workload or campaign in campaigns/, or the path of a YAML file.",
            autocompletion=complete_workload,
        ),
    ],
    to: ReportFolderOption = None,
    rounds: RoundsOption = None,
    block: BlockOption = None,
    warmup: WarmupOption = None,
    backend: Annotated[
        str | None,
        typer.Option(metavar="|".join(BACKENDS), help="Where the nodes run.", show_default="from the workload"),
    ] = None,
    seed: Annotated[
        int | None,
        typer.Option(metavar="NUMBER", help="Random seed for the order of the modes.", show_default="random"),
    ] = None,
    bootstrap_server: Annotated[
        str | None,
        typer.Option(
            metavar="HOST:PORT",
            help="Measure this existing cluster, on temporary topics and without faults.",
            show_default="a new cluster",
        ),
    ] = None,
    command_config: Annotated[
        Path | None,
        typer.Option(
            metavar="FILE",
            help="Client properties for the existing cluster, such as TLS and SASL, as for Kafka's tools.",
            show_default="none",
        ),
    ] = None,
    client_jar: Annotated[
        list[Path] | None,
        typer.Option(
            metavar="FILE",
            help="A jar for the clients of the existing cluster, such as a login module. Can be repeated.",
            show_default="none",
        ),
    ] = None,
    no_control: Annotated[
        bool,
        typer.Option("--no-control", help="Do not add a second run of the baseline, which every verdict needs."),
    ] = False,
    distribution: Annotated[
        str | None,
        typer.Option(
            metavar="NAME|FOLDER",
            help="Run this build wherever Rackspan would run. Modes on stock Kafka stay on it.",
            show_default="rackspan",
        ),
    ] = None,
    scale_down: Annotated[
        bool,
        typer.Option("--scale-down", help="Lower the rate, topics, partitions and clients to fit this machine."),
    ] = False,
    dry_run: Annotated[
        bool, typer.Option("--dry-run", help="Check the workload, print its size and duration, and start nothing.")
    ] = False,
) -> None:
    """Benchmark producer modes on a real cluster, in alternating blocks, and write a report."""
    own = {"backend": backend, "distribution": distribution}
    target = _existing(bootstrap_server, command_config, own, client_jar or [])
    cores = len(os.sched_getaffinity(0))
    on_stock = distribution not in (None, other_build.RACKSPAN) and find(str(distribution)).kind == "stock"
    model = ExistingWorkload if target else Workload
    chosen = campaigns.load(workload, model, on_stock=on_stock, cores=cores if scale_down else None)
    chosen = scaled_down(chosen, cores) if scale_down else chosen
    chosen = chosen.changed(rounds=rounds, seconds=block, warmup=warmup).on(backend)
    chosen = chosen if distribution is None else other_build.on_build(chosen, distribution)
    to = to or output_root() / "build" / "bench" / chosen.name
    report.check_folder(to)
    chosen = chosen if no_control else chosen.with_controls()
    progress = ConsoleProgress()
    if dry_run:
        _announce(chosen, progress, cores, in_detail=True)
        return
    backends = {part.cluster.backend if isinstance(part, Workload) else part.backend for part in chosen.parts}
    install([JAVA, *([NETWORKS] if "netns" in backends else [])], progress)
    if target:
        _build_clients(progress)
    elif "netns" in backends:
        acquire_network_rights()
    _announce(chosen, progress, cores)
    runs, failed = _parts(chosen, seed, progress, target, distribution)
    for line in failed:
        err.print(f"not measured: {line}", markup=False)
    page = report.write(runs, to, progress)
    reported = json.loads(page.with_name("report.json").read_text(encoding="utf-8"))
    lines = [line for run in reported["runs"] for line in [*run["findings"], *run["warnings"]]]
    for line in [*lines, *(line for trials in reported["trials"] for line in trials["findings"])]:
        err.print(line, markup=False)
    out.print(str(page), markup=False)
    if target and target.left:
        raise RackspanError(
            "the benchmark could not delete its topics",
            observed="; ".join(f"{name}: {reason}" for name, reason in target.left.items()),
            do="delete them with `kafka-topics.sh --delete`",
        )
    require_measured(reported, page)
    if failed:
        raise typer.Exit(Exit.FAILED)


def _announce(chosen: Campaign, progress: ConsoleProgress, cores: int, *, in_detail: bool = False) -> None:
    """Says what the parts will take. Raises RackspanError (exit code 2) for one that cannot be recorded."""
    total = 0.0
    for number, part in enumerate(chosen.parts):
        total += _expected_seconds(part)
        if isinstance(part, Workload) and part not in chosen.parts[:number]:
            forecast.schedule_seconds(part)
            if in_detail:  # In a real run, a part without its build fails and stops no other part.
                other_build.require_built(part)
            progress.note(forecast.announcement(part, chosen.parts.count(part)))
            for line in filter(None, [part.about, described(part), part.scale] if in_detail else [part.scale]):
                progress.note(line)
            if warning := size_warning(part, cores):
                progress.note(f"warning: {warning}")
    if chosen.parts[1:] or not isinstance(chosen.parts[0], Workload):
        progress.note(f"{chosen.name}: about {math.ceil(total / 60)} min in total")


def _expected_seconds(part: AnyPart) -> float:
    if isinstance(part, Scorecard):
        return expected_seconds(part)
    return _SCENARIO_S + 4 * (part.seconds or 0) if isinstance(part, Outage) else forecast.seconds(part)


def _existing(
    bootstrap: str | None, command_config: Path | None, own: dict[str, str | None], jars: list[Path]
) -> ExistingCluster | None:
    """The cluster that the options name, if any. `own` has the options that need a new cluster.

    Raises RackspanError (exit code 2).
    """
    if bootstrap is None:
        if command_config is not None or jars:
            option, observed = "--client-jar" if jars else "--command-config", "no --bootstrap-server"
            raise usage_error(f"{option} needs an existing cluster", observed=observed, do="give both options")
        return None
    for name in (name for name, value in own.items() if value is not None):
        observed = f"--{name} together with --bootstrap-server"
        raise usage_error(
            f"an existing cluster has no {name} to choose", observed=observed, do="remove one of the options"
        )

    return ExistingCluster(bootstrap, command_config, jars=jars)


def _build_clients(progress: ConsoleProgress) -> None:
    """Builds the clients for an existing cluster if they are missing. This compiles no broker."""
    try:
        find("stock")
        load_jar()
    except RackspanError:
        install(BUILD, progress)
        gradle(["stockDist", "loadClient"], "build: stock distribution, load client", progress)


def _parts(
    chosen: Campaign,
    seed: int | None,
    progress: ConsoleProgress,
    target: ExistingCluster | None = None,
    build: str | None = None,
) -> tuple[list[Path], list[str]]:
    """Runs every part, also after one that fails; returns the run folders of those that ended, and the errors of the
    others.

    Raises RackspanError if none ended.
    """
    total = len(chosen.parts)
    campaign = f"{datetime.now(UTC):%Y%m%dT%H%M%SZ}-{chosen.name}"
    runs, failures = [], []
    for number, part in enumerate(chosen.parts, 1):
        if total > 1:
            progress.note(f"part {number} of {total}: {part.name}")
        place: dict[str, Any] = {"name": chosen.name, "id": campaign, "part": number, "parts": total}
        if build and build != other_build.RACKSPAN and other_build.runs_build(part, build):
            place["build"] = other_build.described(build)
        try:
            # Trials of one workload must not all have the same order.
            own = None if seed is None else seed + chosen.parts[: number - 1].count(part)
            runs.append(_run(part, own, place, progress, target))
        except RackspanError as e:
            failures.append((part.name, e))
    if not runs:
        raise failures[0][1]
    return runs, [f"{name}: {e.brief}" for name, e in failures]


def _run(
    part: AnyPart,
    seed: int | None,
    campaign: dict[str, Any],
    progress: ConsoleProgress,
    target: ExistingCluster | None,
) -> Path:

    if isinstance(part, Scorecard):
        return run_scorecard(report.runs_folder(), part, seed, campaign, progress)
    if isinstance(part, ExistingWorkload):
        assert target is not None
        return run_existing(report.runs_folder(), part, target, seed=seed, campaign=campaign, progress=progress)
    if isinstance(part, Workload):
        return run_bench(report.runs_folder(), part, seed=seed, campaign=campaign, progress=progress)
    if part.name == power_loss.NAME:
        spec = parse(power_loss.THREE_RACKS | power_loss.real_disks() | {"distribution": part.distribution})
        with running_pair(spec, progress) as pair:
            seconds = part.seconds or 10
            return power_loss.run_power_cut(
                report.runs_folder(), pair, seconds=seconds, campaign=campaign, progress=progress
            )
    if part.name == site_loss.NAME:
        with running_pair(parse(site_loss.TWO_SITES | {"distribution": part.distribution}), progress) as pair:
            return site_loss.run_site_loss(
                report.runs_folder(),
                pair,
                careful=True,
                seconds=part.seconds or 10,
                campaign=campaign,
                progress=progress,
            )
    spec = parse({"name": part.name, "backend": part.backend, "distribution": part.distribution})
    stretches = None if part.seconds is None else Stretches(*[part.seconds] * 4)
    return run_outage(report.runs_folder(), spec=spec, stretches=stretches, campaign=campaign, progress=progress)
