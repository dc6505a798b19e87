"""`rackspan image`: makes the container image of a distribution."""

from typing import Annotated

import typer

from harness.backends.docker import engine
from harness.cli.output import ConsoleProgress, out
from harness.cli.system_packages import JAVA, install
from harness.common.errors import usage_error
from harness.distribution import container_image as images
from harness.distribution.locate import find

_BUILDS = "rackspan|stock|NAME|FOLDER"


def image(
    distribution: Annotated[
        str | None,
        typer.Argument(metavar=_BUILDS, help="Distribution or custom build for the image.", show_default="rackspan"),
    ] = None,
    option: Annotated[
        str | None,
        typer.Option("--distribution", metavar=_BUILDS, help="The same as the argument.", show_default="rackspan"),
    ] = None,
) -> None:
    """Build the container image of a distribution and print its name. No registry is needed."""
    named = {name for name in (distribution, option) if name is not None} or {"rackspan"}
    if len(named) > 1:
        raise usage_error(
            "an image holds one distribution", observed=f"{distribution} and {option} were named", do="name only one"
        )
    found, progress = find(named.pop()), ConsoleProgress()
    install([JAVA], progress)
    out.print(images.make(engine(), found, progress), markup=False)
