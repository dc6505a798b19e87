"""The verbs of the command. Each is imported when it is used, because all of them together take a second."""

import importlib
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any

import typer

from harness.cli import help_format
from harness.cli.help_format import CLUSTERS, EXPERIMENTS, MAINTAINERS, NODES

# The first paragraph of each verb's help, by panel. A test compares them with the verbs.
SUMMARIES = {
    CLUSTERS: {
        "doctor": "Check this machine's prerequisites. Exits with 4 if a required one is missing.",
        "up": "Start a cluster and wait until it is ready. Data kept by `down --keep-data` is reused.",
        "ls": "List your clusters on this machine.",
        "status": "Show the nodes of a cluster. Exits with 1 if the cluster is not healthy.",
        "logs": "Print the console output of nodes, including the server log and fatal errors.",
        "exec": "Run a command in a node's folder, with the Kafka tools on PATH and NODE, RACK, ADDRESS and BOOTSTRAP "
        "set.",
        "env": 'Print shell exports: eval "$(rackspan env)" adds the Kafka tools to PATH and sets BOOTSTRAP.',
        "down": "Stop a cluster and delete its data. Succeeds even if the cluster does not exist.",
    },
    NODES: {
        "start": "Start stopped nodes and wait until they are ready.",
        "stop": "Shut nodes down cleanly. Brokers hand over leadership first.",
        "kill": "Kill nodes (SIGKILL) to simulate a crash.",
        "pause": "Pause nodes (SIGSTOP). Their connections stay open, but they do not respond.",
        "resume": "Resume paused nodes (SIGCONT).",
        "fault": "Inject, list and heal faults.",
    },
    EXPERIMENTS: {
        "run": "Build, run the outage tests and the latency comparisons on real clusters, and write the report.",
        "bench": "Benchmark producer modes on a real cluster, in alternating blocks, and write a report.",
        "soak": "Run cycles of load and faults, read every replica after each cycle, and check for lost acknowledged "
        "records.",
        "report": "Write an HTML report from run folders: rejected and acknowledged records, latency and outages.",
        "check": "Check run folders for lost acknowledged records. Exits with 1 if any were lost, or 3 if a log was "
        "not read.",
    },
    MAINTAINERS: {
        "build": "Build the Rackspan and stock distributions and the load client if their sources changed, or a custom "
        "broker.",
        "package": "Build the Debian package and the bill of materials next to the archive, and print their paths.",
        "image": "Build the container image of a distribution and print its name. No registry is needed.",
        "test": "Run the default tests, selected stages, or selected system tests. Failures are listed first.",
        "verify-stock": "Run Kafka's own tests on stock and patched jars. Fails if a test passes only on stock.",
        "verify-base": "Build the patches on other Kafka versions, and run Kafka's PartitionTest and a rack outage "
        "test on each.",
        "patch": "List, apply, rebuild and check the patches of the distribution.",
    },
}
_PANELS = {name: panel for panel, verbs in SUMMARIES.items() for name in verbs}


class Root(help_format.Group):
    """The command itself, which lists its verbs without importing them."""

    def __init__(self, **arguments: Any) -> None:
        arguments["commands"] = _Verbs()
        super().__init__(**arguments)

    def summaries(self) -> Mapping[str, Mapping[str, str]]:
        return SUMMARIES


class _Verbs(Mapping[str, Any]):
    def __getitem__(self, name: str) -> Any:
        return _load(name, _PANELS[name])

    def __iter__(self) -> Iterator[str]:
        return iter(_PANELS)

    def __len__(self) -> int:
        return len(_PANELS)


@cache
def _load(name: str, panel: str) -> Any:
    """A verb is the function or the group of its name, in the module of its name. Those for nodes share a module."""
    member = "execute" if name == "exec" else name.replace("-", "_")
    module = importlib.import_module(f"harness.cli.{'nodes' if panel == NODES and name != 'fault' else member}")
    verb = getattr(module, member)
    parent = typer.Typer(rich_markup_mode=None)
    if isinstance(verb, typer.Typer):
        parent.add_typer(verb, name=name, rich_help_panel=panel)
    else:
        settings = module.SETTINGS if name == "exec" else None
        parent.command(name, cls=help_format.Command, rich_help_panel=panel, context_settings=settings)(verb)
    return typer.main.get_group(parent).commands[name]
