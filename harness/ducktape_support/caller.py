"""The folder and the PYTHONPATH of whoever runs system tests, and the command line that repeats a test from there."""

import os
import shlex
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path

from harness.common.installation import is_installed
from harness.common.paths import project_root


def own_python_path() -> list[str]:
    """The entries of PYTHONPATH as the caller wrote them, without the project, which `./rackspan` adds."""
    given = os.environ.get("PYTHONPATH")
    return [entry for entry in given.split(os.pathsep) if entry != str(project_root())] if given else []


def command_line(symbol: str, options: Sequence[str]) -> str:
    """The shell command that runs a test from the current folder. A relative `symbol` starts at the project."""
    file, mark, test = symbol.partition("::")
    named = shlex.quote(_short_path(project_root() / file) + mark + test)
    quoted = named if named.startswith("'") else f"'{named}'"  # programs that read this line expect the quotes
    words = " ".join([shlex.quote(_program()), "test", quoted, *map(shlex.quote, options)])
    path = own_python_path()
    return f"PYTHONPATH={shlex.quote(os.pathsep.join(path))} {words}" if path else words


def _program() -> str:
    if not is_installed():
        return "./rackspan" if Path.cwd() == project_root() else str(project_root() / "rackspan")
    script, on_path = Path(sys.executable).with_name("rackspan"), shutil.which("rackspan")
    return "rackspan" if not script.exists() or (on_path and script.samefile(on_path)) else str(script)


def _short_path(file: Path) -> str:
    if file.is_relative_to(project_root() / "system_tests"):
        in_project = file.relative_to(project_root())
        if not in_project.exists():  # `rackspan test` then looks in the project
            return str(in_project)
    relative = os.path.relpath(file)
    return min(f"./{relative}" if relative.startswith("-") else relative, str(file), key=len)
