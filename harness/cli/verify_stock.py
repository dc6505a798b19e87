"""`rackspan verify-stock`: runs upstream's own tests on the official jars and on the patched ones."""

from dataclasses import replace
from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from harness.cli.options import FormatOption
from harness.cli.output import ConsoleProgress, Format, data, err, out, table
from harness.cli.system_packages import BUILD, install
from harness.common import junit_report
from harness.common.errors import Exit, RackspanError, usage_error
from harness.common.own_files import require_own
from harness.common.paths import locked, project_root
from harness.distribution.build import build
from harness.distribution.locate import find
from harness.judge.kafka_tests.classes import JarClasses, Selection, artifacts, matching, selection
from harness.judge.kafka_tests.custom_comparison import plan_comparison
from harness.judge.kafka_tests.pipelining import PIPELINING_LEVEL, pipelining_jar
from harness.judge.kafka_tests.start_level import start_level_jar
from harness.judge.kafka_tests.tables import COLUMNS, SIGNATURES, Row, Table
from harness.judge.kafka_tests.variants import Variant
from harness.judge.kafka_tests.verify import batches, verify
from harness.spec.rackspan_level import formatted_level

# Roles of locked artifacts beside the distribution's own jars.
_ROLES = ("test", "junit", "kerberos")


class Tier(StrEnum):
    """The extent of a verification: minutes, or hours."""

    QUICK = "quick"
    FULL = "full"


def verify_stock(
    classes: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="CLASS",
            help="Test classes, such as PartitionTest, or patterns of qualified names, such as 'kafka.cluster.*'.",
            show_default="the classes of --tier",
        ),
    ] = None,
    tier: Annotated[
        Tier | None,
        typer.Option(
            metavar="quick|full",
            help="Set of classes to run: quick takes minutes; full takes hours and resumes after an interruption.",
            show_default="quick, or for a custom --distribution the tests of the classes that it changes",
        ),
    ] = None,
    patched: Annotated[
        str | None,
        typer.Option(
            metavar="rackspan|FOLDER",
            help="The patched distribution, with Kafka's published tests and the known differences of Rackspan.",
            show_default="rackspan",
        ),
    ] = None,
    stock: Annotated[
        str | None,
        typer.Option(
            metavar="stock|FOLDER",
            help="The distribution to compare it with.",
            show_default="stock, or the base of a custom --distribution",
        ),
    ] = None,
    level: Annotated[
        int | None,
        typer.Option(
            min=0,
            metavar="LEVEL",
            help="Initial level of rackspan.version for test clusters on the patched jars.",
            show_default="the level of new clusters",
        ),
    ] = None,
    fresh: Annotated[
        bool, typer.Option("--fresh", help="Rerun classes that already have stored results for these jars.")
    ] = False,
    to: Annotated[
        Path | None,
        typer.Option(
            "--out",
            metavar="FOLDER",
            help="Folder for upstream.md, upstream.json and junit.xml.",
            show_default="the --store folder",
        ),
    ] = None,
    store: Annotated[
        Path | None,
        typer.Option(
            metavar="FOLDER",
            help="Folder for stored results. Only one verification can use it at a time.",
            show_default="build/upstream",
        ),
    ] = None,
    jobs: Annotated[
        int,
        typer.Option(
            min=1, metavar="COUNT", help="Number of batches to run in parallel. Each uses one JVM per distribution."
        ),
    ] = 1,
    carry: Annotated[
        Path | None,
        typer.Option(
            metavar="FILE",
            help="An earlier upstream.json. Classes that it lists as passed on these jars are skipped.",
            show_default="no file",
        ),
    ] = None,
    form: FormatOption = Format.TABLE,
    pipelining: Annotated[
        bool,
        typer.Option(
            "--pipelining", help="Use read-ahead, fetch streams and pipelined transactions in the test clusters."
        ),
    ] = False,
    stock_on_failure: Annotated[
        bool,
        typer.Option(
            "--stock-on-failure",
            help="Run a class on stock only if it fails on the patched jars. This saves nearly half of the work, "
            "but misses tests that only the patched jars skip.",
        ),
    ] = False,
    distribution: Annotated[
        str | None,
        typer.Option(
            metavar="NAME|FOLDER",
            help="A custom build to compare with its base. Tests that its patches change run in their new version.",
            show_default="rackspan",
        ),
    ] = None,
) -> None:
    """Run Kafka's own tests on stock and patched jars. Fails if a test passes only on stock."""
    store = (store or project_root() / "build" / "upstream").absolute()
    require_own(to or store, SIGNATURES)
    if distribution and patched:
        raise usage_error(
            "two patched distributions",
            observed=f"--distribution {distribution} and --patched {patched}",
            do="leave out --patched",
        )
    results = junit_report.start(to, "--out")
    progress = ConsoleProgress()
    install(BUILD, progress)
    build(progress)
    patched = distribution or patched or "rackspan"
    ours = find(patched)
    is_custom = bool(distribution and ours.custom_name)
    base = find(stock or (ours.kind if is_custom else "stock"))
    usual = formatted_level({}, ours.patches)
    level = usual if level is None else level
    _check_level(level, usual, patched, pipelining)
    chosen = selection(level)
    if distribution and (ours.kind, base.kind) != ("rackspan", "stock"):
        chosen = replace(chosen, differs={})  # The list compares Rackspan with stock.
    tests = artifacts(*_ROLES, *(["moretests"] if is_custom else []))
    jars = JarClasses(a.file for a in tests if a.name.startswith("kafka") or a.file.name.endswith("-test.jar"))
    names, absent = _names(jars, chosen, classes, tier)
    front = None
    if is_custom:
        progress.note(f"patched is {ours.version}, and stock is {base.version}")
        plan = plan_comparison(ours, names if classes or tier else None, store, progress)
        names, front, absent = plan.names, plan.front, absent | plan.left_out
        chosen = replace(chosen, rewritten=plan.rewritten)
    elif pipelining:
        front = pipelining_jar(ours.home / "libs", store / "pipelining.jar")
    elif level != usual:
        front = start_level_jar(level, ours.home / "libs", store / f"start-level-{level}.jar")
    left, right = Variant("stock", base, tests, store), Variant("patched", ours, tests, store, front)
    result = Table(jars={"stock": left.digest, "patched": right.digest}, classes=[], skipped=absent)
    if carry is not None:
        carried = Table.read(carry).carried(result.jars, names)
        result.classes = [row for row in carried if stock_on_failure or not row.patched_only]
        progress.note(f"{len(result.classes)} of {len(names)} class results reused from {carry}")
    known = {row.name for row in result.classes}
    with locked(store / "lock", busy="Kafka's tests are already running"):
        if fresh:
            for variant in (left, right):
                variant.forget(names)
        wanted = batches([n for n in names if n not in known], jars, chosen)
        for comparisons in verify(left, right, wanted, chosen, progress, jobs, stock_on_failure=stock_on_failure):
            # Without any test it is a base of other classes.
            found = [Row.of(c) for c in comparisons if c.stock.tests or c.patched.tests or c.failure]
            result.classes = sorted([*result.classes, *found], key=lambda r: r.name)
            result.write(to or store, finished=False)  # after each batch: it may be interrupted
            for line in [line for row in found for line in (*row.errors, row.failure) if line]:
                err.print(f"  {line}", markup=False)
    if not result.classes:
        raise RackspanError(
            "no tests found", observed=f"no tests in {', '.join(names[:5])}", do="pass classes that contain tests"
        )
    result.write(to or store)
    junit_report.write(results, result.suites())
    _report(result, form, pipelining)


def _names(
    jars: JarClasses, chosen: Selection, patterns: list[str] | None, tier: Tier | None
) -> tuple[list[str], dict[str, str]]:
    """The classes to run, and those of the tier that cannot run, with the reason."""
    skipped = {n: why for n in jars.tests if (why := chosen.reason_to_skip(n))}
    names = [n for n in jars.tests if n not in skipped]
    if unknown := [pattern for pattern in patterns or () if not matching(names, [pattern])]:
        raise usage_error(
            "test class not found",
            observed=f"nothing matches {' '.join(unknown)} among {len(jars.tests)} classes",
            do="pass a class, such as PartitionTest, or a pattern, such as 'kafka.cluster.*'",
        )
    if patterns or tier is not Tier.FULL:
        return matching(names, patterns or chosen.quick), {}
    return names, skipped


def _check_level(level: int, usual: int, patched: str, pipelining: bool) -> None:
    if level > usual or (level < usual and patched != "rackspan"):
        raise usage_error(
            f"invalid level {level} of rackspan.version",
            observed=f"{patched} has levels 0 to {usual}",
            do="choose one of them, without --patched and --distribution",
        )
    if pipelining and (level < PIPELINING_LEVEL or patched != "rackspan"):
        raise usage_error(
            f"--pipelining needs Rackspan at level {PIPELINING_LEVEL}",
            observed=f"{patched} at level {level}",
            do="leave out --level, --patched and --distribution",
        )


def _report(result: Table, form: Format, pipelining: bool) -> None:
    """Prints the table, and raises if the verification failed."""
    if form is Format.TABLE:
        out.print(table(COLUMNS, [row.cells() for row in result.classes]))
        out.print(result.summary(), markup=False)
    else:
        data(result.data(), form)
    if any(row.errors for row in result.classes):
        raise typer.Exit(Exit.FAILED)
    if any(row.failure for row in result.classes):
        raise typer.Exit(Exit.TIMEOUT)
    if pipelining and not any(row.used for row in result.classes):
        raise RackspanError(
            "--pipelining had no effect",
            observed="no test used read-ahead, a fetch stream or a pipelined transaction",
            do="pass classes that write to a cluster, or --tier full",
        )
