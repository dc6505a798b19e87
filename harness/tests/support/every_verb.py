"""Imports every verb of the command, which otherwise loads each when it is used."""

import typer

from harness.cli.app import app

VERBS = dict(typer.main.get_group(app).commands)
