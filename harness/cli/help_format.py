"""The format of `--help`: plain text in panels.

Typer's own panels need Rich, which takes longer to import than all the rest.
"""

from collections.abc import Mapping
from typing import Any

from typer.core import TyperArgument, TyperCommand, TyperGroup, TyperOption

# Panels of `rackspan --help`, in this order.
CLUSTERS = "Clusters"
NODES = "Nodes and faults"
EXPERIMENTS = "Experiments and reports"
MAINTAINERS = "For maintainers"


class Command(TyperCommand):
    """A verb."""

    def format_options(self, ctx: Any, formatter: Any) -> None:
        _write(_parameters(self, ctx), formatter)


class Group(TyperGroup):
    """A verb with verbs of its own."""

    def format_options(self, ctx: Any, formatter: Any) -> None:
        _write({**_parameters(self, ctx), **self.summaries()}, formatter)

    def summaries(self) -> Mapping[str, Mapping[str, str]]:
        """The first paragraph of each verb's help, by panel and name."""
        panels: dict[str, dict[str, str]] = {}
        for name, verb in self.commands.items():
            if isinstance(verb, Command | Group):
                panels.setdefault(str(verb.rich_help_panel), {})[name] = summary(verb)
        return panels


def summary(verb: Command | Group) -> str:
    """The first paragraph of a verb's help, on one line."""
    return " ".join((verb.help or "").partition("\n\n")[0].split())


def _parameters(verb: Command | Group, ctx: Any) -> dict[str, dict[str, str]]:
    panels: dict[str, dict[str, str]] = {"Arguments": {}, "Options": {}}
    for parameter in verb.get_params(ctx):
        if isinstance(parameter, TyperArgument):  # Typer would print the name of a Python type, such as <str>.
            parameter.display_type_rich = lambda ctx: None  # type: ignore[method-assign]
        if isinstance(parameter, TyperArgument | TyperOption) and (record := parameter.get_help_record(ctx)):
            panel = parameter.rich_help_panel or ("Options" if isinstance(parameter, TyperOption) else "Arguments")
            panels.setdefault(panel, {})[record[0]] = record[1]
    return panels


def _write(panels: Mapping[str, Mapping[str, str]], formatter: Any) -> None:
    for title, rows in panels.items():
        if rows:
            with formatter.section(title):
                formatter.write_dl(list(rows.items()))
