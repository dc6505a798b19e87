"""`rackspan build`: builds the distributions and the load client, or a custom broker."""

from pathlib import Path
from typing import Annotated

import typer

from harness.cli.output import ConsoleProgress, err, out
from harness.cli.system_packages import BUILD, install
from harness.common import junit_report
from harness.common.errors import RackspanError, usage_error
from harness.distribution.build import build as build_all
from harness.distribution.build import build_custom
from harness.distribution.locate import KINDS, find


def build(
    patches: Annotated[
        Path | None,
        typer.Option(
            metavar="FOLDER",
            help="Build a custom broker with the patches and libraries of this folder. Needs --name.",
            show_default="no extra patches",
        ),
    ] = None,
    name: Annotated[
        str | None,
        typer.Option(
            "--name",
            metavar="NAME",
            help="Name of the custom broker. It appears in the version, and selects the build as a distribution.",
            show_default="no custom broker",
        ),
    ] = None,
    on: Annotated[
        str | None,
        typer.Option(
            metavar="BASE",
            help="What the patches apply to: rackspan, or stock for Apache Kafka without Rackspan's patches.",
            show_default="rackspan",
        ),
    ] = None,
    skip_tests: Annotated[
        bool, typer.Option("--skip-tests", help="Do not run the tests that the patches add or change.")
    ] = False,
) -> None:
    """Build the Rackspan and stock distributions and the load client if their sources changed, or a custom broker."""
    if (patches is None) != (name is None):
        raise usage_error(
            "a custom broker needs both --patches and --name",
            observed=f"only {'--name' if patches is None else '--patches'} was given",
            do="run for example `rackspan build --patches my-patches --name acme`",
        )
    if on is not None and (patches is None or on not in KINDS):
        raise usage_error(
            f"cannot build on {on}",
            observed="--patches was not given" if patches is None else f"--on takes {' or '.join(KINDS)}",
            do="run for example `rackspan build --patches my-patches --name acme --on stock`",
        )
    if skip_tests and patches is None:
        raise usage_error(
            "--skip-tests has nothing to skip", observed="--patches was not given", do="leave out --skip-tests"
        )
    if patches is not None and not patches.is_dir():
        raise usage_error(
            f"no patches in {patches}", observed="it is not a folder", do="name a folder of *.patch files"
        )
    progress = ConsoleProgress()
    install(BUILD, progress)
    if patches is not None and name is not None:
        results = None if skip_tests else junit_report.start()
        out.print(str(build_custom(name, patches, progress, on or "rackspan")), markup=False)
        if results:
            _test_patches(name, results, progress)
        return
    build_all(progress)
    for kind in KINDS:
        out.print(str(find(kind).home), markup=False)


def _test_patches(name: str, results: Path, progress: ConsoleProgress) -> None:
    """Runs the tests in the patches of a custom build. Raises RackspanError if one fails or does not compile."""
    from harness.judge.kafka_tests.edits import has_tests  # here, as every command would wait for these imports
    from harness.judge.kafka_tests.patch_tests import run_patch_tests

    custom, result = find(name), None
    if has_tests(custom.custom_patches):
        build_all(progress)  # A failed test is repeated on the base.
        result = run_patch_tests(custom, results, progress)
    junit_report.write(results, {"Tests in the patches": result.cases() if result else []})
    if result is None:
        return
    for line in result.lines():
        err.print(line, markup=False)
    if not result.ok:
        raise RackspanError(
            f"{name} was built, but the tests in its patches failed",
            observed=result.summary(),
            do=f"correct the patches and build again; see {result.log}",
        )
    err.print(f"tests in the patches: {result.summary()}", markup=False)
