"""The beginning and the end of clusters: brought up, brought up again from kept data, taken down, removed."""

import contextlib
import re
from collections.abc import Collection, Iterator
from pathlib import Path

from harness.backends.base import end_processes
from harness.backends.local import LocalBackend
from harness.backends.registry import BACKENDS
from harness.cluster import cluster_folders, node_operations, security, storage
from harness.cluster.cluster_folders import alone, names
from harness.cluster.disk_image import DiskImage, images, obstacle
from harness.cluster.dynamic_defaults import ensure_defaults
from harness.cluster.members import Members, each
from harness.cluster.node import KafkaNode, count_of
from harness.common.errors import RackspanError, environment_error, usage_error
from harness.common.only_as_default import ONLY_AS_DEFAULT
from harness.common.own_files import not_ours
from harness.common.paths import BLOCKS, claim_block, clusters_folder, release_block
from harness.common.progress import Progress
from harness.distribution.known_settings import cluster_defaults, known_settings
from harness.distribution.locate import Distribution, anchored, find
from harness.spec import cluster_state, kafka_settings
from harness.spec.cluster_spec import KRAFT_VERSION, NAME, ClusterSpec
from harness.spec.rackspan_level import FEATURE
from harness.spec.topology import plan


class AlreadyUp(RackspanError):
    """`up` was called for a cluster that exists."""

    def __init__(self, name: str) -> None:
        super().__init__(
            f"cluster {name!r} already exists",
            observed="it was started earlier",
            do=f"see `rackspan status {name}`, or remove it with `rackspan down {name}`",
        )
        self.name = name


def up(spec: ClusterSpec, seconds: float, progress: Progress, *, tied: bool) -> Members:
    """Brings a new cluster up and waits until every node is ready.

    `tied`: where the backend can, the cluster ends with this process, however that ends.

    What an interrupted run left under the same name is ended first; kept data is used again. A node that fails is left
    as it is, with its error; Ctrl-C ends everything. Raises RackspanError, also if the cluster is up already.
    """
    folder = clusters_folder() / spec.name
    BACKENDS[spec.backend].at(folder).prepare()
    with alone(spec.name):
        old = cluster_state.load(folder)
        if old is not None and old.phase in ("up", "failed"):
            raise AlreadyUp(spec.name)
        if old is not None and old.phase == "kept":
            return _up_again(Members(folder, old, progress), spec, seconds, tied)
        if old is not None or folder.exists():
            with progress.step("leftovers of an interrupted run removed"):
                _erase(folder, old)
        distribution = find(spec.distribution)
        spec = _with_supported_quorum(spec)
        _check_settings(spec, distribution, progress)
        _check_disks(spec)
        cluster_folders.create(folder)
        block = _claim(folder, spec)
        state = cluster_state.State(
            spec=with_absolute_paths(spec),
            distribution=str(distribution.home),
            block=block,
            cluster_id=storage.random_id(),
        )
        state.nodes = {node.name: cluster_state.NodeRecord() for node in plan(spec, block).nodes}
        state.save(folder)
        members = Members(folder, state, progress)
        with _erased_if_interrupted(members):
            _begin(members, seconds)
        if not tied:
            members.backend.let_go()
        return members


def open_cluster(name: str, progress: Progress | None = None) -> Members:
    """The cluster of that name. Raises RackspanError (exit code 2) if there is none."""
    state = cluster_state.load(clusters_folder() / name) if re.fullmatch(NAME, name) else None
    if state is None:
        raise usage_error(
            f"cluster {name!r} not found",
            observed=f"clusters: {', '.join(names()) or 'none'}",
            do=f"start it with `rackspan up --name {name}`, or choose another cluster",
        )
    return Members(clusters_folder() / name, state, progress)


def down(members: Members, *, keep_data: bool = False) -> None:
    """Ends a cluster. With `keep_data` nodes shut down cleanly and the folder stays for the next `up`."""
    with alone(members.name):
        if not keep_data:
            _erase(members.folder, members.state)
            return
        members.reload()
        node_operations.stop(members, members.select("all"), node_operations.STOP_SECONDS)
        members.backend.suspend()
        for image in images(members.folder):
            image.unmount()
        members.enter_phase("kept")


def remove(name: str) -> bool:
    """Ends and removes a cluster, or what is left of one; False if there was nothing. Raises RackspanError."""
    if not re.fullmatch(NAME, name):
        raise usage_error(
            f"{name!r} is not the name of a cluster",
            observed=f"clusters: {', '.join(names()) or 'none'}",
            do="pass a name that `rackspan ls` shows",
        )
    folder = clusters_folder() / name
    with alone(name):
        if not folder.exists():
            return False
        try:
            state = cluster_state.load(folder)
        except RackspanError:
            state = None  # an unreadable state must not keep its processes alive
        _erase(folder, state)
    return True


def differences(one: ClusterSpec, other: ClusterSpec) -> list[str]:
    """The keys in which two specs differ."""
    theirs = dict(with_absolute_paths(other))
    return [key for key, value in with_absolute_paths(one) if value != theirs[key]]


def _up_again(members: Members, spec: ClusterSpec, seconds: float, tied: bool) -> Members:
    if with_absolute_paths(members.state.spec) not in map(with_absolute_paths, (spec, _with_supported_quorum(spec))):
        raise usage_error(
            f"cluster {spec.name!r} already has data from a different spec",
            observed="its data was kept when it was stopped",
            do=f"start it unchanged with `rackspan start all`, or remove it with `rackspan down {spec.name}`",
        )
    chosen = members.all()
    members.want(chosen, "running")
    node_operations.make_network(members)
    node_operations.start(members, chosen, seconds)
    _set_defaults(members)
    if not tied:
        members.backend.let_go()
    members.enter_phase("up")
    return members


def _begin(members: Members, seconds: float) -> None:
    nodes = members.all()
    node_operations.know_jvm(nodes)  # before storage is formatted
    node_operations.make_network(members)
    with members.progress.step(f"storage of {count_of(nodes)} formatted"):
        each(nodes, KafkaNode.write_config)
        security.provide(members.folder, members.plan, nodes)
        storage.format_cluster(nodes, members.state.cluster_id, members.state.spec.features)
        each(members.select("brokers"), _create_disks)
    members.want(nodes, "running")
    try:
        node_operations.form_quorum(members, seconds)
        node_operations.start(members, nodes, seconds)
        _set_defaults(members)
    except RackspanError:
        members.enter_phase("failed")
        raise
    members.enter_phase("up")


def _check_disks(spec: ClusterSpec) -> None:
    """Raises RackspanError (exit code 4) if this process cannot mount the spec's disks."""
    disks = spec.disks
    if disks.file_system != "folder" and (reason := obstacle(disks.file_system, emulated=bool(disks.speed))):
        do = "run as root with e2fsprogs or xfsprogs installed, or remove `disks` from the spec"
        raise environment_error(f"cannot mount the disks of cluster {spec.name!r}", observed=reason, do=do)


def _create_disks(broker: KafkaNode) -> None:
    disks = broker.plan.spec.disks
    if disks.file_system != "folder":
        for directory in broker.log_dirs:
            DiskImage(Path(directory)).create(disks.file_system, disks.size, disks.speed)


def _with_supported_quorum(spec: ClusterSpec) -> ClusterSpec:
    """Asks for a static quorum if a node's distribution has no other. Raises RackspanError if one is missing."""
    used = [find(name) for name in (spec.distribution, *(n.distribution for n in spec.nodes.values())) if name]
    if all(distribution.has_dynamic_quorums for distribution in used):
        return spec
    return spec.model_copy(update={"features": {KRAFT_VERSION: 0} | spec.features})


def with_absolute_paths(spec: ClusterSpec) -> ClusterSpec:
    """Returns the spec with absolute paths, because later commands may run in another folder."""
    nodes = {
        name: node.model_copy(update={"distribution": anchored(node.distribution)}) if node.distribution else node
        for name, node in spec.nodes.items()
    }
    hosts = tuple(
        m.model_copy(update={"key": str(Path(m.key).expanduser().absolute())}) if m.key else m for m in spec.hosts
    )
    return spec.model_copy(update={"distribution": anchored(spec.distribution), "nodes": nodes, "hosts": hosts})


def require_features(distribution: Distribution, names: Collection[str]) -> None:
    """Raises RackspanError (exit code 2) if a build of stock Kafka lacks one of Rackspan's settings or its feature."""
    wanted = (
        sorted({*kafka_settings.RACKSPAN_ONLY, FEATURE}.intersection(names)) if distribution.kind == "stock" else []
    )
    # The user's own patch may have added the setting.
    if missing := [name for name in wanted if name == FEATURE or name not in known_settings(distribution)]:
        raise usage_error(
            f"Rackspan is needed for {', '.join(missing)}",
            observed=f"{distribution.version} does not have Rackspan's patches",
            do="leave that out, or use the distribution rackspan or a custom build on it",
        )


def _check_settings(spec: ClusterSpec, distribution: Distribution, progress: Progress) -> None:
    """Rejects a cluster default that the distribution does not have, and warns of settings that may have no effect."""
    if not any(node.distribution for node in spec.nodes.values()):
        require_features(distribution, [*spec.features, *spec.settings, *spec.broker, *spec.controller])
    is_current = distribution.kind == "rackspan" and (spec.distribution == "rackspan" or distribution.custom_name)
    if spec.cluster_defaults.keys() & kafka_settings.RACKSPAN_ONLY and not is_current:
        cluster_defaults(spec.cluster_defaults, known_settings(distribution))
    given = [spec.settings, spec.broker, spec.controller, *(node.settings for node in spec.nodes.values())]
    foreign = sorted({name for settings in given for name in settings if not kafka_settings.is_known(name)})
    if foreign:
        progress.note(f"warning: not known as Kafka settings, and passed on for plugins: {', '.join(foreign)}")
    if idle := sorted(ONLY_AS_DEFAULT & (spec.settings | spec.broker).keys() - spec.cluster_defaults.keys()):
        progress.note(f"warning: not enforced, because the cluster starts at rackspan.version 0: {', '.join(idle)}")
    for name, node in spec.nodes.items():
        if static := sorted(ONLY_AS_DEFAULT & node.settings.keys()):
            progress.note(
                f"warning: {', '.join(static)} goes only into the server.properties of {name}, where a cluster default "
                "overrides it; put it under `broker` to set that default"
            )


def _set_defaults(members: Members) -> None:
    defaults = members.state.spec.cluster_defaults
    if defaults:
        members.backend.enter()
        ensure_defaults(members.alive_brokers(), defaults)


@contextlib.contextmanager
def _erased_if_interrupted(members: Members) -> Iterator[None]:
    try:
        yield
    except BaseException as e:
        if not isinstance(e, RackspanError):
            _erase(members.folder, members.state)
        raise


def _erase(folder: Path, state: cluster_state.State | None) -> None:
    """Ends every process of the cluster and removes its folder; safe to repeat, needs no readable state."""
    if folder.exists() and not cluster_folders.is_own(folder):
        raise not_ours(folder, "RACKSPAN_HOME")
    if state is not None:
        state.phase = "ending"
        if folder.exists():
            state.save(folder)
    for image in images(folder):
        image.thaw()
    for kind in [BACKENDS[state.spec.backend]] if state else BACKENDS.values():
        kind.at(folder).take_down()
    end_processes(folder, LocalBackend())
    for image in images(folder):
        image.unmount()
    if folder.exists():
        cluster_folders.delete(folder)
    if state is not None:
        release_block(folder, state.block)


def _claim(folder: Path, spec: ClusterSpec) -> int:
    """A block of addresses, for a backend whose clusters share a network; else 0."""
    if spec.backend == "local":
        return claim_block(folder, {b: plan(spec, b).listeners for b in BLOCKS})
    return claim_block(folder) if spec.backend == "docker" else 0
