"""Installs and builds the clients that are no Python packages, with the tools of this machine."""

import shutil

from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.distribution.build import gradle

# Gradle task -> the tool it needs beside Gradle, if any. package.json and the Go module files state the versions.
TASKS = {
    "oldJavaClient": "",
    "newJavaClient": "",
    "sparkConnector": "",
    "nodeClient": "npm",
    "goClient": "go",
    "olderGoClient": "go",
}


def prepare(progress: Progress) -> None:
    """Brings all clients up to date. A client that cannot be built is reported and skipped."""
    missing = {tool for tool in TASKS.values() if tool and not shutil.which(tool)}
    for tool in sorted(missing):
        progress.note(f"no {tool} on this machine: install it, or its clients are not run")
    able = [task for task, tool in TASKS.items() if tool not in missing]
    try:
        gradle(["--continue", *able], "third-party clients", progress)
    except RackspanError as e:
        progress.note(f"some clients are not run: {e.observed}")
