"""`rackspan build`: builds the distributions and the load client, or a custom broker."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated

import typer

from harness.cli.output import ConsoleProgress, out
from harness.cli.system_packages import BUILD, install
from harness.common.errors import usage_error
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
    if patches is not None and not patches.is_dir():
        raise usage_error(
            f"no patches in {patches}", observed="it is not a folder", do="name a folder of *.patch files"
        )
    progress = ConsoleProgress()
    install(BUILD, progress)
    if patches is not None and name is not None:
        out.print(str(build_custom(name, patches, progress, on or "rackspan")), markup=False)
        return
    build_all(progress)
    for kind in KINDS:
        out.print(str(find(kind).home), markup=False)
