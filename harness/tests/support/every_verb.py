"""Imports every verb of the command, for a process that forks for each use of it."""

import typer

from harness.cli.app import app

VERBS = dict(typer.main.get_group(app).commands)
