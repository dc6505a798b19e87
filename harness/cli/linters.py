"""Runs Checkstyle on Java files or shellcheck on shell scripts, and installs the tool if it is missing.

python -m harness.cli.linters {checkstyle,shellcheck} [FILE...]
"""

import argparse
import os
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from harness.cli.output import ConsoleProgress
from harness.cli.system_packages import BUILD, GIT, SHELLCHECK, Need, install
from harness.common.errors import Exit, RackspanError, environment_error, usage_error
from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.test_runner.linters import EXEMPT, LINTERS, files_to_check

_NEEDS: dict[str, Sequence[Need]] = {"checkstyle": BUILD, "shellcheck": (GIT, SHELLCHECK)}


def check(name: str, named: Sequence[Path], progress: Progress) -> Exit:
    """Checks the named files, or else all that are not exempt. Raises RackspanError for a file of the wrong kind."""
    linter = LINTERS[name]
    if wrong := [str(file) for file in named if not (file.is_file() and linter.accepts(file))]:
        raise usage_error(
            f"{name} cannot check {', '.join(wrong)}",
            observed="no such file, or a file in another language",
            do="pass Java files for checkstyle and shell scripts for shellcheck",
        )
    install(_NEEDS[name], progress)
    if not all(need.present() for need in _NEEDS[name]):
        if os.environ.get("CI"):
            raise environment_error(
                f"{name} is not installed", observed="CI is set, so it is required", do="install it"
            )
        return Exit.OK
    files = [file.resolve() for file in named] or files_to_check(linter, project_root())
    failed = bool(files) and subprocess.run([*linter.command(progress), *map(str, files)]).returncode != 0
    print(f"{name}: {len(files)} file(s) checked, {'problems found' if failed else 'no problems'}")
    return Exit.FAILED if failed else Exit.OK


def main(arguments: Sequence[str] | None = None) -> int:
    """Runs a linter from the command line; exit code 1 if it finds a problem."""
    parser = argparse.ArgumentParser(prog="python -m harness.cli.linters", description="check Java or shell sources")
    parser.add_argument("linter", choices=LINTERS)
    parser.add_argument("files", nargs="*", type=Path, help=f"default: all files that {EXEMPT} does not list")
    options = parser.parse_args(arguments)
    try:
        return int(check(options.linter, options.files, ConsoleProgress()))
    except RackspanError as e:
        print(e, file=sys.stderr)
        return int(e.code)


if __name__ == "__main__":
    sys.exit(main())
