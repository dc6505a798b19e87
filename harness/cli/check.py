"""`rackspan check`: the checker on run folders whose replicas were read back."""

import os
import subprocess
import sys
from pathlib import Path
from typing import Annotated

import typer

from harness.cli.options import ReportFolderOption, is_url
from harness.cli.output import ConsoleProgress
from harness.cli.report import prepare_object_store
from harness.common.paths import output_root, project_root
from harness.common.subprocesses import ANALYSIS


def check(
    runs: Annotated[
        list[str],
        typer.Argument(
            metavar="RUN...",
            help="Run folders of a soak, as paths or URLs (s3a://BUCKET/FOLDER). "
            "Each must contain the log of every replica.",
        ),
    ],
    to: ReportFolderOption = None,
) -> None:
    """Check run folders for lost acknowledged records. Exits with 1 if any were lost, or 3 if a log was not read."""
    prepare_object_store(runs, ConsoleProgress())
    places = [run if is_url(run) else str(Path(run).absolute()) for run in runs]
    command = [*ANALYSIS, "check", *places]
    command += ["--out", str((to or output_root() / "build" / "check").absolute())]
    done = subprocess.run(command, cwd=project_root(), env={**os.environ, "PYSPARK_PYTHON": sys.executable})
    raise typer.Exit(done.returncode)
