"""`bench --distribution`: a campaign in which another build runs wherever Rackspan would."""

from dataclasses import replace
from pathlib import Path

from pydantic import ValidationError

from harness.benchmark.campaign import AnyPart, Campaign
from harness.benchmark.modes import Mode
from harness.benchmark.workload import Workload
from harness.common.errors import usage_error
from harness.distribution.locate import KINDS, find
from harness.distribution.published import is_version
from harness.input_files.errors import InvalidValue

RACKSPAN = "rackspan"


def on_build(campaign: Campaign, name: str) -> Campaign:
    """A copy that runs the distribution `name` in place of Rackspan.

    Raises RackspanError if the build is missing, lacks what a part needs, or would not run at all.
    """
    if name == RACKSPAN:
        return campaign
    kind = find(name).kind
    parts = tuple(_part_on(part, name, kind) for part in campaign.parts)
    if parts == campaign.parts and not any(runs_build(part, name) for part in parts):
        raise usage_error(
            f"--distribution {name} has no effect on {campaign.name}",
            observed="no mode runs Rackspan, because each names another distribution",
            do="remove the option, or the key `distribution` of the modes that are to run this build",
        )
    return replace(campaign, parts=parts)


def runs_build(part: AnyPart, name: str) -> bool:
    """Returns True if a node of the part runs the distribution of that name."""
    if not isinstance(part, Workload):
        return part.distribution == name
    return name in [*(m.distribution for m in part.modes), *(n.distribution for n in part.cluster.nodes.values())]


def require_built(workload: Workload) -> None:
    """Raises RackspanError (exit code 4) if a mode names a custom build or a folder that does not exist."""
    for name in set(workload.distributions) - {"", *KINDS}:
        if not is_version(name):
            find(name)


def described(name: str) -> dict[str, str]:
    """The build as the report names it."""
    build = find(name)
    return {"name": build.custom_name or Path(name).name, "version": build.version, "kind": build.kind}


def _part_on(part: AnyPart, name: str, kind: str) -> AnyPart:
    if isinstance(part, Workload):
        return _workload_on(part, name)
    if kind != RACKSPAN:
        raise usage_error(
            f"the scenario {part.name} cannot run on {name}",
            observed=f"it needs min.insync.racks, and {name} is stock Kafka or built on it",
            do="use a build on Rackspan, or a workload without Rackspan's settings",
        )
    return replace(part, distribution=name)


def _workload_on(workload: Workload, name: str) -> Workload:
    cluster, changed = workload.cluster, {"distribution": name}
    modes = [_mode_on(mode, name) if mode.distribution == RACKSPAN else mode for mode in workload.modes]
    nodes = {key: n.model_copy(update=changed) if n.distribution == RACKSPAN else n for key, n in cluster.nodes.items()}
    copy = workload.model_copy(update={"modes": modes, "cluster": cluster.model_copy(update={"nodes": nodes})})
    try:
        return Workload.model_validate(copy)  # of an instance, only the checks of the whole workload run
    except ValidationError as e:
        cause = e.errors()[0]["ctx"]["error"]
        assert isinstance(cause, InvalidValue)
        raise usage_error(
            f"workload {workload.name} cannot run on {name}",
            observed=f"{'.'.join(map(str, cause.path))}: {cause}",
            do="change the workload, or use another build; a build on stock Kafka has none of Rackspan's features",
        ) from None


def _mode_on(mode: Mode, name: str) -> Mode:
    """A label that the file gives does not say which build ran, so the name is added."""
    label = f"{mode.label} ({described(name)['name']})" if mode.label else ""
    return mode.model_copy(update={"distribution": name, "label": label})
