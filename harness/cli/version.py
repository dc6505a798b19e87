"""`rackspan --version`."""

import tomllib
from typing import Any

import typer

from harness.common.paths import project_root


def version() -> str:
    """Versions of Rackspan and of the Kafka that its patches are for."""
    project = _toml("pyproject.toml")["project"]
    base = _toml("kafka-patch/upstream.toml")
    return f"rackspan {project['version']}, based on {base['name']} {base['version']}"


def print_version(requested: bool) -> None:
    """Prints the versions and ends the command, if requested."""
    if requested:
        print(version())
        raise typer.Exit


def _toml(path: str) -> dict[str, Any]:
    return tomllib.loads((project_root() / path).read_text(encoding="utf-8"))
