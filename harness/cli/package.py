"""`rackspan package`: writes the Debian package and the bill of materials of a distribution."""

from typing import Annotated

import typer

from harness.cli.output import ConsoleProgress, out
from harness.cli.system_packages import BUILD, DEBIAN, install
from harness.distribution.build import package as package_all


def package(
    distribution: Annotated[
        str,
        typer.Option(metavar="NAME", help="Build to package: rackspan, stock, or the name of a custom broker."),
    ] = "rackspan",
) -> None:
    """Build the Debian package and the bill of materials next to the archive, and print their paths."""
    progress = ConsoleProgress()
    install([*BUILD, DEBIAN], progress)
    for file in package_all(progress, distribution):
        out.print(str(file), markup=False)
