"""The Go and the Node that the newest clients need. Those of Debian 12 are too old, so conda-forge supplies others."""

from __future__ import annotations

import re
import shutil
import subprocess
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from harness.common.progress import Progress
from harness.distribution.packages import cached_programs, conda_programs


@dataclass(frozen=True)
class Toolchain:
    """A program, the argument that prints its version, the lowest version that will do, and its conda-forge package."""

    program: str
    version_argument: str
    minimum: tuple[int, ...]
    package: str

    @property
    def missing(self) -> str:
        """The reason to skip a client that needs it."""
        return f"{self.program} {'.'.join(map(str, self.minimum))} or later is not installed"

    def installed(self) -> Path | None:
        """The program of an earlier download, or the one on PATH if it is recent enough."""
        if folder := cached_programs(self.program, (self.package,)):
            return folder / self.program
        found = shutil.which(self.program)
        return Path(found) if found and _version(found, self.version_argument) >= self.minimum else None

    def install(self, progress: Progress) -> Path:
        """Downloads the program unless it is installed. Raises RackspanError (exit code 4)."""
        return self.installed() or conda_programs(self.program, (self.package,), progress) / self.program


GO = Toolchain("go", "version", (1, 26), "go-nocgo=1.26.3")
NODE = Toolchain("node", "--version", (22, 22), "nodejs=24.16.0")


@cache
def _version(program: str, argument: str) -> tuple[int, ...]:
    printed = subprocess.run([program, argument], stdin=subprocess.DEVNULL, capture_output=True, text=True).stdout
    found = re.search(r"(\d+)\.(\d+)", printed)
    return tuple(map(int, found.groups())) if found else ()
