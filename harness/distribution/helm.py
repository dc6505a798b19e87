"""The Helm program that the tests use, and the chart."""

import shutil
import subprocess
from pathlib import Path

from harness.common.errors import RackspanError
from harness.common.paths import project_root
from harness.common.progress import Progress
from harness.distribution.packages import cached_programs, conda_programs

CONFIG = project_root() / "kafka-patch" / "dist" / "config"
CHART = CONFIG / "kubernetes" / "chart"
_PACKAGES = ("kubernetes-helm=4.2.0",)


def install_helm(progress: Progress) -> Path:
    """The pinned Helm. Raises RackspanError (exit code 4)."""
    return conda_programs("helm", _PACKAGES, progress) / "helm"


def installed_helm() -> Path | None:
    """The pinned Helm if it needs no download, or else the one on PATH."""
    if folder := cached_programs("helm", _PACKAGES):
        return folder / "helm"
    return Path(found) if (found := shutil.which("helm")) else None


def render(helm: Path, *options: str, values: str = "", chart: Path = CHART) -> str:
    """The output of `helm template` with these options and the text of a values file. Raises RackspanError."""
    command = [str(helm), "template", "kafka", str(chart), "--values=-", *options]
    done = subprocess.run(command, input=values, capture_output=True, text=True)
    if done.returncode:
        raise RackspanError("cannot render the chart", observed=done.stderr.strip(), do="correct it or its values")
    return done.stdout
