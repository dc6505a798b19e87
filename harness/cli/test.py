"""`rackspan test`: everything that must hold, chosen stages of it, or some system tests."""

import os
import random
import textwrap
import time
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Annotated

import typer

from harness.cli.output import ConsoleProgress, err, out, table
from harness.cli.system_packages import (
    BACKENDS,
    BROWSER,
    BUILD,
    DEBIAN_CHECKS,
    DEBIAN_TESTS,
    FILE_SYSTEMS,
    GIT,
    KCAT,
    NETWORKS,
    PROCESSES,
    PROMETHEUS,
    SHELLCHECK,
    install,
)
from harness.common import junit_report, seeds
from harness.common.errors import Exit, environment_error, usage_error
from harness.common.installation import is_installed
from harness.common.junit_report import results_folder
from harness.common.paths import project_root
from harness.distribution.build import archive_spark_classes, build, fetch_object_store, gradle
from harness.ducktape_support.kafkatest.run import SUMMARY
from harness.ducktape_support.kafkatest.settings import Settings, has_kafkatest
from harness.ducktape_support.options import Options
from harness.ducktape_support.session import failures, left_out, read_report
from harness.ducktape_support.suites import CLIENT_TESTS, chosen_tests, include
from harness.load.third_party_clients.prepare import prepare
from harness.test_runner import stage_list, stage_selection, test_stages, test_times
from harness.test_runner.changed_files import changed_files
from harness.test_runner.named_tests import Request
from harness.test_runner.second_attempts import flaky
from harness.test_runner.shards import SHARDS, THIRDS, Shard, named_third
from harness.test_runner.stage_list import (
    ACKS_TESTS,
    CLEAN_ROOT,
    COMPILED,
    SAFETY_STAGES,
    SYSTEM_TESTS,
    ListedStage,
)


def test(
    suites: Annotated[
        list[str] | None,
        typer.Argument(metavar="SUITE", help="Suites or paths of system tests.", show_default="the default stages"),
    ] = None,
    stage: Annotated[
        list[str] | None,
        typer.Option(metavar="NAME", help="Run only this stage; can be repeated.", show_default="the default stages"),
    ] = None,
    full: Annotated[
        bool, typer.Option("--full", help="Also run the long stages and the long tests of the other stages.")
    ] = False,
    show: Annotated[bool, typer.Option("--list", help="List the stages and run nothing.")] = False,
    jobs: Annotated[
        int,
        typer.Option(min=1, metavar="COUNT", help="Number of stages to run in parallel, regardless of load."),
    ] = 2,
    extra: Annotated[
        int,
        typer.Option(min=0, metavar="COUNT", help="Number of additional stages to run while the CPUs are idle."),
    ] = 2,
    safety: Annotated[
        bool,
        typer.Option(
            "--safety",
            help="Run the main tests of recovery, replication, failover, upgrades, disks and two sites instead.",
        ),
    ] = False,
    shard: Annotated[
        str | None,
        typer.Option(
            metavar="NUMBER|commit|today",
            help=f"Run one of the {SHARDS} shards of longer tests instead.",
            show_default="none",
        ),
    ] = None,
    changed: Annotated[
        bool, typer.Option("--changed", help="Run the default and safety stages that depend on changed files.")
    ] = False,
    since: Annotated[
        str | None,
        typer.Option(
            metavar="COMMIT", help="Like --changed, compared with this commit.", show_default="the upstream branch"
        ),
    ] = None,
    seed: Annotated[
        int | None,
        typer.Option(min=0, metavar="NUMBER", help="Seed of random tests.", show_default="0; new with --full"),
    ] = None,
    third: Annotated[
        str | None,
        typer.Option(
            metavar="NUMBER|commit|today", help="Run only this third of --safety and --shard.", show_default="all"
        ),
    ] = None,
    distribution: Annotated[
        str | None,
        typer.Option(
            metavar="rackspan|stock|NAME|FOLDER",
            help="Build under test. Without SUITE, run the suite any_broker, and plan if it is built on Rackspan.",
            show_default="rackspan",
        ),
    ] = None,
    repeat: Annotated[
        int | None, typer.Option(min=1, metavar="COUNT", help="Run each system test this often.", show_default="1")
    ] = None,
    parameters: Annotated[
        str | None,
        typer.Option(metavar="JSON", help="Arguments for the system tests.", show_default="each test's own"),
    ] = None,
    globals_: Annotated[
        str | None,
        typer.Option("--globals", metavar="JSON|FILE", help="Globals of ducktape.", show_default="none"),
    ] = None,
    racks: Annotated[
        bool,
        typer.Option("--racks", help="Give the brokers of Kafka's own tests racks, and topics min.insync.racks=2."),
    ] = False,
    old_kafka: Annotated[
        list[Path] | None,
        typer.Option(
            metavar="FOLDER",
            help="An unpacked older release for Kafka's own tests; can be repeated.",
            show_default="assembled from Maven Central",
        ),
    ] = None,
    parallel: Annotated[
        int | None,
        typer.Option(
            min=1,
            metavar="COUNT",
            help="Number of Kafka's own tests to run in parallel.",
            show_default="as cores and memory allow",
        ),
    ] = None,
) -> None:
    """Run the default tests, selected stages, or selected system tests. Failures are listed first."""
    folder = results_folder()
    changed = changed or since is not None
    in_parts = safety or shard is not None
    if in_parts and (full or changed):
        raise usage_error(
            "--safety and --shard cannot be combined with --full or --changed",
            observed="these options select different sets of stages",
            do="run them as separate commands",
        )
    if third is not None and not in_parts:
        raise usage_error("--third has nothing to divide", observed=f"--third {third}", do="add --safety or --shard")
    if suites and (stage or full or show or in_parts or changed):
        raise usage_error(
            "system tests and stages cannot be combined",
            observed=f"system tests: {' '.join(suites)}",
            do="pass either system tests or stages",
        )
    for_kafkatest = Settings(racks, old_kafka or (), parallel)
    request = Request(suites or [], distribution, Options(repeat, parameters, globals_), for_kafkatest)
    suites = request.checked_suites(with_stages=bool(stage or full or show or in_parts or changed))
    if not suites and is_installed():
        raise usage_error(
            "no system tests were named",
            observed="an installed Rackspan has the system tests, but not the project's other test stages",
            do="name a suite such as `smoke` or a test file of your own, or run `./rackspan test` in a checkout",
        )
    named = chosen_tests(suites)
    progress = ConsoleProgress()
    if suites:
        request.options.with_configured(progress)  # reports problems of ducktape's configuration before the build
    _set_seed(seed, full, progress)
    if in_parts:
        listed = _parts(folder, safety, shard, third, progress)
    else:
        listed = [] if suites else stage_list.all_stages(folder, full)
    chosen = stage_list.select(listed, stage or [], full)
    if changed:
        chosen = _for_changes(folder, listed, chosen, since, progress, with_system_tests=not (stage or full))
    if show:
        _list(chosen if changed or stage else listed)
        return
    junit_report.start(folder)
    if changed and not chosen:
        junit_report.write(folder, {})
        out.print("no selected stage depends on a changed file")
        return
    if not suites:
        # Container images often set this. The stages start Python hundreds of times, and each would compile anew.
        os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    begin = time.monotonic()
    whole = not (suites or stage or in_parts)
    _prepare([item.name for item in chosen], named, full=full or shard is not None, checks=whole, progress=progress)
    ready = time.monotonic()
    wanted = [request.stage(suites, folder)] if suites else [item.stage() for item in chosen]
    if tested := request.describe_build():
        progress.note(tested)
    results = test_stages.run(wanted, folder / "logs", progress, jobs, extra)
    times = test_times.write(folder, results, ready - begin, time.monotonic() - ready)
    junit = junit_report.write(folder, test_stages.suites(results))
    report_failures(folder)
    if (folder / SUMMARY).is_file():
        err.print((folder / SUMMARY).read_text(encoding="utf-8").rstrip(), markup=False)
    if whole and not full and not changed:
        err.print(stage_list.skipped_without_full(listed), markup=False)
    err.print(f"durations of the stages and the slowest tests: {times}", markup=False)
    err.print(f"JUnit XML: {junit}", markup=False)
    counts = test_stages.total(results)
    if tested:
        err.print(tested, markup=False)
    out.print(str(counts))
    if counts.failed:
        raise typer.Exit(Exit.FAILED)
    if not counts.passed:
        raise environment_error(
            "no test was run", observed="all selected tests were skipped", do=f"see the reasons in {folder / 'logs'}"
        )


def _set_seed(seed: int | None, full: bool, progress: ConsoleProgress) -> None:
    if seed is None and full and seeds.VARIABLE not in os.environ:
        seed = random.randint(1, seeds.LARGEST)
    if seed is not None:
        if seed > seeds.LARGEST:
            raise usage_error("--seed is too large", observed=str(seed), do=f"pass a number up to {seeds.LARGEST}")
        os.environ[seeds.VARIABLE] = str(seed)
        progress.note(f"random tests use seed {seed}; repeat them with --seed {seed}")


def _parts(
    folder: Path, safety: bool, shard: str | None, third: str | None, progress: ConsoleProgress
) -> list[ListedStage]:
    """The stages of --safety and --shard, which replace the default ones."""
    today = datetime.now(UTC).date()
    number = None if third is None else named_third(third, today, progress)
    if number is not None:
        progress.note(f"third {number} of {THIRDS}; repeat it with --third {number}")
    stages = stage_selection.safety_stages(folder, number) if safety else []
    if shard is not None:
        chosen = replace(Shard.named(shard, today, progress), third=number)
        progress.note(f"shard {chosen.number} of {SHARDS}; repeat it with --shard {chosen.number}")
        stages += stage_selection.shard_stages(folder, chosen)
    return [replace(item, default=True) for item in stages]


def _for_changes(
    folder: Path,
    listed: list[ListedStage],
    chosen: list[ListedStage],
    since: str | None,
    progress: ConsoleProgress,
    *,
    with_system_tests: bool,
) -> list[ListedStage]:
    """The chosen stages that changed files touch, optionally with the safety stages and the changed system tests."""
    install([GIT], progress)
    files = changed_files(project_root(), since)
    if with_system_tests:
        safety = [item for item in listed if item.name in SAFETY_STAGES]
        chosen = [*chosen, *safety, *stage_selection.changed_system_tests(folder, files)]
    if others := [item.name for item in stage_selection.touched(listed, files) if item not in chosen]:
        progress.note(f"also affected, and run by --changed --full: {', '.join(others)}")
    return stage_selection.touched(chosen, files)


def _prepare(stages: list[str], tests: list[Path], *, full: bool, checks: bool, progress: ConsoleProgress) -> None:
    """Installs and brings up to date what the tests run on; with `checks` also looks at patches and jars."""
    of_kafka = has_kafkatest(tests)
    clients = {ACKS_TESTS, SYSTEM_TESTS} & set(stages) or include(tests, CLIENT_TESTS)
    needs = [*BUILD, NETWORKS, *((KCAT,) if clients else ()), *((SHELLCHECK,) if "shellcheck" in stages else ())]
    needs += [PROCESSES] if of_kafka or "harness" in stages else []
    of_harness = {"harness", "harness clusters"} & set(stages)
    needs += [*(BACKENDS if of_harness else ()), *((BROWSER,) if "analysis" in stages else ())]
    needs += [FILE_SYSTEMS] if full or SAFETY_STAGES.keys() & stages else []
    watched = of_harness or {ACKS_TESTS, SYSTEM_TESTS} & set(stages) or include(tests, "operations")
    packaged = {"patch tool", COMPILED, CLEAN_ROOT} & set(stages)
    needs += [*((DEBIAN_TESTS,) if packaged else ()), *(DEBIAN_CHECKS if packaged - {"patch tool"} else ())]
    install([*needs, *((PROMETHEUS,) if watched else ())], progress)
    build(progress)
    if clients:
        prepare(progress)
    if full and "analysis" in stages:
        fetch_object_store(progress)
    if checks:
        archive_spark_classes(progress)
        gradle(["checkPatches"], "patches: strict apply, headers, no context, round trip", progress)
        gradle(["checkChanges"], "jars: identical to the official ones except for the listed classes", progress)


def _list(listed: list[ListedStage]) -> None:
    rows = [
        (
            item.name,
            "yes" if item.default else "no",
            item.only_full,
            textwrap.fill(" ".join(item.covers), 90, break_on_hyphens=False),
        )
        for item in listed
    ]
    out.print(table(("STAGE", "BY DEFAULT", "ADDED BY --full", "DEPENDS ON"), rows))


def report_failures(folder: Path) -> None:
    """Prints the system tests below a results folder that failed or were left out, and each flaky test."""
    for report in sorted(folder.glob("**/system/*/*/report.json")):
        if "latest" not in report.parts:
            for line in (*failures(read_report(report)), *left_out(report.parent)):
                err.print(line, markup=False)
    for log in sorted(folder.glob("logs/*.log")):
        for name in flaky(log):
            err.print(f"FLAKY {name}\n  passed at the second attempt; log: {log}", markup=False)
