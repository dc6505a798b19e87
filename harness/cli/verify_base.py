"""`rackspan verify-base`: the patches on other bases than the product's, from the build to an outage."""

from typing import Annotated

import typer

from harness.cli.options import ResultsOption
from harness.cli.output import ConsoleProgress, err, out
from harness.cli.system_packages import BUILD, install
from harness.common import junit_report
from harness.common.errors import Exit, usage_error
from harness.common.paths import project_root
from harness.distribution.build import gradle
from harness.distribution.locate import find
from harness.ducktape_support.session import run_suite

# What the patches change most, and the only one of upstream's tests that is worth its time on every change.
UPSTREAM = "kafka.cluster.PartitionTest"
OUTAGE = "system_tests/rack_outage/rack_down_test.py"
_PORT = "port the patches first, as 'Moving the base' in kafka-patch/README.md describes"


def verify_base(
    bases: Annotated[
        list[str] | None,
        typer.Argument(metavar="BASE", help="Versions of Kafka in kafka-patch/bases.", show_default="all of them"),
    ] = None,
    results: ResultsOption = None,
) -> None:
    """Build the patches on other Kafka versions, and run Kafka's PartitionTest and a rack outage test on each."""
    progress = ConsoleProgress()
    known = sorted(p.parent.name for p in (project_root() / "kafka-patch" / "bases").glob("*/upstream.toml"))
    for base in bases or []:
        if base not in known:
            observed, do = (f"known: {', '.join(known)}", "choose one of them") if known else ("known: none", _PORT)
            raise usage_error(f"base {base} not found", observed=observed, do=do)
    if not known:
        raise usage_error("no base to verify", observed="kafka-patch/bases has no port", do=_PORT)
    folder = junit_report.start(results).resolve()
    suites: dict[str, list[junit_report.Case]] = {}
    install(BUILD, progress)
    failed = False
    gradle(["loadClient"], "build: load client", progress)
    for base in bases or known:
        tasks = ["checkPatches", "checkChanges", "upstreamTests", f"-Pclasses={UPSTREAM}"]
        gradle(tasks, f"{base}: patches, build, changed classes, {UPSTREAM.rpartition('.')[2]}", progress, base)
        distribution = find("rackspan", project_root() / "build" / "bases" / base / "dist")
        outage = run_suite([OUTAGE], folder / "system", {"distribution": str(distribution.home)}, progress, attempts=2)
        err.print("\n".join(outage.lines()), markup=False)
        suites[base] = [junit_report.Case(UPSTREAM, "all tests", "passed"), *outage.cases()]
        failed = failed or bool(outage.failed) or outage.code != Exit.OK
        out.print(str(distribution.home), markup=False)
    junit_report.write(folder, suites)
    if failed:
        raise typer.Exit(Exit.FAILED)
