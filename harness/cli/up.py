"""`rackspan up`: starts a cluster."""

from pathlib import Path
from typing import Annotated

import typer

from harness.backends.registry import BACKENDS
from harness.cli.output import ConsoleProgress, err, out, table
from harness.cli.status import show
from harness.cli.system_packages import JAVA, NETWORKS, install
from harness.cluster import monitoring
from harness.cluster.kafka_cluster import KafkaCluster
from harness.cluster.lifecycle import AlreadyUp, differences
from harness.cluster.waits import READY_SECONDS
from harness.common.errors import Exit, usage_error
from harness.common.validation import read_yaml
from harness.distribution.known_settings import cluster_defaults, known_settings
from harness.distribution.locate import find
from harness.faults.settings import put
from harness.input_files.located import overlaid
from harness.spec import cluster_spec as specs
from harness.spec import inventory
from harness.spec.topology import plan

_DEFAULTS = specs.parse({})
_RACKS = ",".join(f"{rack}:{brokers}" for rack, brokers in _DEFAULTS.racks.items())


def up(
    file: Annotated[
        Path | None,
        typer.Option(
            "--file",
            "-f",
            metavar="FILE",
            help="Cluster spec as YAML; - reads standard input. The options below override its keys.",
            show_default="no file",
        ),
    ] = None,
    racks: Annotated[
        str | None, typer.Option(metavar="RACK:COUNT,...", help="Number of brokers in each rack.", show_default=_RACKS)
    ] = None,
    name: Annotated[
        str | None,
        typer.Option(
            "--name", "--cluster", "-c", metavar="NAME", help="Name of the cluster.", show_default=_DEFAULTS.name
        ),
    ] = None,
    distribution: Annotated[
        str | None,
        typer.Option(
            metavar="rackspan|stock|NAME|FOLDER",
            help="Kafka distribution or custom build that the nodes run.",
            show_default=_DEFAULTS.distribution,
        ),
    ] = None,
    controllers: Annotated[
        int | None,
        typer.Option(metavar="COUNT", help="Number of controllers.", show_default=str(_DEFAULTS.controllers)),
    ] = None,
    backend: Annotated[
        str | None,
        typer.Option(metavar="|".join(BACKENDS), help="Where the nodes run.", show_default=_DEFAULTS.backend),
    ] = None,
    hosts: Annotated[
        Path | None,
        typer.Option(
            "--inventory",
            metavar="FILE",
            help="Machines for the ssh backend, as YAML or ducktape JSON.",
            show_default="no machines",
        ),
    ] = None,
    link: Annotated[
        list[str] | None,
        typer.Option(
            "--link",
            metavar="RACK-RACK=RTT",
            help="Round-trip time between two racks, such as a-c=20ms; default=2ms applies to all other pairs. "
            "May be repeated.",
            show_default="no delay",
        ),
    ] = None,
    setting: Annotated[
        list[str] | None,
        typer.Option(
            "--set",
            metavar="KEY=VALUE",
            help="Setting for all brokers. It also replaces a cluster-wide default of the same name. May be repeated.",
            show_default="from the spec",
        ),
    ] = None,
    monitored: Annotated[
        bool,
        typer.Option("--monitoring", help="Also start Prometheus with the alert rules. It stops with the cluster."),
    ] = False,
    wait: Annotated[
        float, typer.Option(metavar="SECONDS", help="Time to wait until the cluster is ready.")
    ] = READY_SECONDS,
    dry_run: Annotated[
        bool, typer.Option("--dry-run", help="Print the nodes that the cluster would have, and start nothing.")
    ] = False,
    schema: Annotated[
        bool, typer.Option("--schema", help="Print the JSON schema of the cluster spec, and start nothing.")
    ] = False,
) -> None:
    """Start a cluster and wait until it is ready. Data kept by `down --keep-data` is reused."""
    if schema:
        out.print(specs.json_schema(), markup=False)
        return
    given = {"racks": racks, "name": name, "distribution": distribution, "controllers": controllers, "backend": backend}
    options: dict[str, object] = {key: value for key, value in given.items() if value is not None}
    if hosts:
        options["hosts"] = inventory.load(hosts)
    settings = dict(_pair(text, "--set", "min.insync.racks=2") for text in setting or ())
    links = dict(_pair(text, "--link", "a-b=2ms") for text in link or ())
    spec = _spec(file, options, {"broker": settings, "links": links})
    if dry_run:
        columns = ("NODE", "RACK", "ROLE", "ID", "ADDRESS", "HEAP")
        nodes = plan(spec).nodes
        out.print(table(columns, [(n.name, n.rack, n.role, n.id, n.endpoint, n.heap) for n in nodes]))
        return
    if monitored:
        monitoring.program(spec)
    progress = ConsoleProgress()
    install([JAVA, *([NETWORKS] if spec.backend == "netns" else [])], progress)
    shared = {key: spec.broker[key] for key in settings}
    defaults = cluster_defaults(shared, known_settings(find(spec.distribution))) if shared else {}
    try:
        cluster = KafkaCluster.up(spec, seconds=wait, progress=progress)
    except AlreadyUp:
        existing = KafkaCluster.open(spec.name)
        asked = {*options, *(["broker"] if settings else []), *(["links"] if links else [])}
        unmet = [key for key in differences(spec, existing.state.spec) if file or key in asked]
        is_asked = "distribution" not in unmet and (file or distribution)
        if is_asked and (build := find(spec.distribution)).custom_name and build != existing.distribution:
            unmet.append(f"the build, which is {existing.distribution.version} and not {build.version}")
        unmet += ["monitoring"] if monitored and not (existing.folder / "monitoring").exists() else []
        if unmet:
            raise usage_error(
                f"cluster {spec.name!r} already exists with a different spec",
                observed=f"it differs in {', '.join(unmet)}",
                do=f"remove it with `rackspan down {spec.name}`, or choose another --name",
            ) from None
        status = existing.status()
        err.print(f"cluster {spec.name!r} already exists:")
        show(status)
        raise typer.Exit(Exit.OK if status.health == "healthy" else Exit.FAILED) from None
    for key, value in defaults.items():  # a new cluster has some of its own, which win over server.properties
        if key not in spec.cluster_defaults:
            put(cluster, "", key, value)
    if monitored:
        with progress.step("Prometheus ready"):
            err.print(f"monitoring: {monitoring.start(cluster)}/alerts", markup=False)
    out.print(cluster.bootstrap)
    if cluster.name == specs.parse({}).name:
        err.print(f"next: rackspan status, rackspan stop rack:{cluster.plan.brokers[0].rack}, rackspan down")
    else:
        err.print(f"next: rackspan status {cluster.name}, rackspan down {cluster.name}")


def _spec(file: Path | None, replaced: dict[str, object], added: dict[str, dict[str, str]]) -> specs.ClusterSpec:
    """Returns the spec in the file, with some keys `replaced` and with entries `added` to others."""
    data = read_yaml(file, "spec") if file else {}
    if isinstance(data, dict):
        data = overlaid(data, replaced)
        for key, entries in added.items():
            if entries and isinstance(data.get(key, {}), dict):
                data[key] = overlaid(data.get(key, {}), entries)
    return specs.parse(data, where=str(file) if file else "the spec")


def _pair(text: str, option: str, example: str) -> tuple[str, str]:
    key, equals, value = text.partition("=")
    if not equals or not key:
        raise usage_error(
            f"invalid {option} {text}", observed="expected KEY=VALUE", do=f"use the form {option} {example}"
        )
    return key.strip(), value.strip()
