"""A benchmark on a cluster that the harness did not start. It only creates, writes and deletes topics of its own."""

import os
import re
import secrets
import tempfile
import zipfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any

from harness.benchmark.changed_settings import of_producers
from harness.benchmark.existing_workload import ExistingWorkload
from harness.benchmark.leader_moves import LeaderMoves
from harness.benchmark.mode_run import ModeClients, client_jvm, consumed_by_groups, producers
from harness.benchmark.modes import QUORUM, Mode
from harness.benchmark.run import create_run, measure
from harness.benchmark.tuner import Tuner
from harness.common.errors import usage_error
from harness.common.progress import Progress
from harness.distribution.locate import Distribution, find
from harness.input_files import limits
from harness.load.client import LoadClient
from harness.load.command import Produce
from harness.load.load_clients import LoadClients, load_clients, priority
from harness.load.own_topics import OwnTopics
from harness.spec.rackspan_level import FEATURE

TOPIC_PREFIX = "rackspan-bench-"
_ADDRESS = re.compile(r"(?:\w+://)?(?:[\w.-]+|\[[\w:.%]+\]):(\d{1,5})")
# Settings for which the load client has a value of its own; a workload can change them, a command config cannot.
_OVERRIDDEN = ("acks", "buffer.memory", "linger.ms", "max.block.ms", "key.serializer", "value.serializer")
_MIN_REPLICAS = "min.insync.replicas"
_PLACED_APART = (
    "the cluster did not accept an explicit replica assignment and placed each topic itself, so a difference between "
    "modes may be a difference between brokers."
)


@dataclass
class ExistingCluster:
    """The address of a cluster and the file with its client properties. Raises RackspanError (exit code 2).

    `left` collects the topics that runs could not delete, each with the reason. `jars` are added to the class path of
    every client, for login modules and other plugins.
    """

    bootstrap: str
    command_config: Path | None = None
    left: dict[str, str] = field(default_factory=dict)
    jars: Sequence[Path] = ()

    def __post_init__(self) -> None:
        addresses = [_ADDRESS.fullmatch(address.strip()) for address in self.bootstrap.split(",")]
        if not all(address and 0 < int(address[1]) < 65536 for address in addresses):
            raise usage_error(
                "--bootstrap-server is not valid",
                observed="an address with credentials" if "@" in self.bootstrap else repr(self.bootstrap),
                do="give HOST:PORT, or several separated by commas",
            )
        for jar in self.jars:
            if ":" in str(jar) or not (jar.is_file() and zipfile.is_zipfile(jar)):
                raise usage_error(
                    f"cannot use the client jar {jar}",
                    observed="its path has a colon" if ":" in str(jar) else "it is not a readable jar file",
                    do="give the path of one jar with each --client-jar",
                )
        file = self.command_config
        if file is not None and not (os.access(file, os.R_OK) and file.is_file()):
            raise usage_error(
                f"cannot read the command config {file}",
                observed="it is not a readable regular file" if os.access(file, os.F_OK) else "no such file",
                do="give the path of a properties file; a pipe does not work, because each client reads it",
            )
        try:
            if file is not None and b"\0" in limits.read_bytes(file, limits.SETTINGS_BYTES):
                raise ValueError("it is binary or UTF-16, so Kafka's clients would ignore its settings")
        except (OSError, ValueError) as e:
            do = "give a file that has only client properties, saved as for Kafka's tools"
            raise usage_error(f"cannot read the command config {file}", observed=str(e), do=do) from e


@dataclass(frozen=True)
class _Connected:
    """What a cluster says about itself. `name` is its id, and `distribution` has the client library for it."""

    name: str
    racks: dict[str, str]
    level: int

    @property
    def kind(self) -> str:
        return "rackspan" if self.level else "stock"

    @property
    def distribution(self) -> Distribution:
        return find(self.kind)


@dataclass(frozen=True)
class _ExistingModeRun(ModeClients):
    mode: Mode
    clients: tuple[LoadClient, ...]


def run_existing(
    runs: Path,
    workload: ExistingWorkload,
    target: ExistingCluster,
    *,
    seed: int | None = None,
    campaign: dict[str, Any] | None = None,
    progress: Progress | None = None,
) -> Path:
    """Measures every mode in every round on new topics, deletes these, and returns the run folder.

    Raises RackspanError. There is a run folder only if the topics could be created.
    """
    progress = progress or Progress()
    prefix = f"{TOPIC_PREFIX}{secrets.token_hex(6)}-"
    with _own_topics(target, progress) as topics:
        cluster = _connect(topics, target, progress)
        replication = _checked_replication(workload, cluster)
        versions = cluster.distribution.versions("client")
        with progress.step(f"topics {prefix}* created"):
            created = {
                name: topics.create(
                    prefix + name, workload.topic.partitions, replication, workload.topic.settings | mode.topic, number
                )
                for mode in workload.modes
                for name, number in workload.topics_of(mode).items()
            }
        policies = [topic["settings"].get("cleanup.policy", "") for topic in created.values()]
        if workload.load.keys is None and any("compact" in policy for policy in policies):  # the cluster's default
            workload = workload.model_copy(update={"load": workload.load.model_copy(update={"keys": "uniform"})})
        moves = LeaderMoves(topics.leaders, prefix)
        # The clients end before the topics are deleted: a broker may create a topic again for a producer.
        with create_run(runs, workload, seed, campaign, progress) as run, load_clients(run) as load:
            spec = _reported(workload, cluster, created) | {"campaign": campaign or {}}
            run.update(spec=spec | {"bootstrap": target.bootstrap, "topic_prefix": prefix}, versions=versions)
            seed = int(run.manifest["seed"])
            tuner = Tuner(workload, progress)
            with tuner.starting(run, f"{len(workload.modes)} clients started"):
                mode_runs = [_start(tuner, mode, target, cluster, load, prefix, seed) for mode in workload.modes]
            measure(run, workload, mode_runs, seed, progress, moves.check)
            run.update(spec=run.manifest["spec"] | {"warnings": [*spec["warnings"], *moves.warnings()]})
            with progress.step("clients stopped"):
                consumed = consumed_by_groups(workload, load.stop())
            run.update(spec=run.manifest["spec"] | {"consumed": consumed})
    return run.path


@contextmanager
def _own_topics(target: ExistingCluster, progress: Progress) -> Iterator[OwnTopics]:
    """The admin process. Its log is not kept, because libraries may print parts of the command config."""
    with tempfile.TemporaryDirectory(prefix="rackspan-topics-") as folder:
        libs = find("stock").home / "libs"
        topics = OwnTopics(target.bootstrap, target.command_config, libs, Path(folder, "topics.log"), target.jars)
        try:
            with topics:
                yield topics
        finally:
            target.left |= topics.left
            for name, reason in topics.left.items():
                progress.note(f"warning: cannot delete the topic {name}: {reason}")


def _connect(topics: OwnTopics, target: ExistingCluster, progress: Progress) -> _Connected:
    with progress.step(f"connected to {target.bootstrap}"):
        found = topics.cluster()
    if "transactional.id" in found["settings"]:
        raise usage_error(
            f"cannot use the command config {target.command_config}",
            observed="it sets transactional.id, and the benchmark does not write in transactions",
            do="pass a copy of the file without that setting",
        )
    if overridden := [name for name in _OVERRIDDEN if name in found["settings"]]:
        progress.note(f"warning: the benchmark overrides {', '.join(overridden)} of {target.command_config}")
    return _Connected(found["id"], found["racks"], found["features"].get(FEATURE, 0))


def _checked_replication(workload: ExistingWorkload, cluster: _Connected) -> int:
    """Returns the replication factor. Raises RackspanError (exit code 2) if the cluster cannot run the workload."""
    what, brokers = f"workload {workload.name} cannot run on this cluster", len(cluster.racks)
    replication = min(workload.topic.replication, brokers)
    if "replication" in workload.topic.model_fields_set and workload.topic.replication > brokers:
        raise usage_error(
            what,
            observed=f"topic.replication is {workload.topic.replication}, and the cluster has {brokers} broker(s)",
            do="lower it or remove it",
        )
    for mode in workload.modes:
        minimum = (workload.topic.settings | mode.topic).get(_MIN_REPLICAS, "1")
        if minimum.isdigit() and int(minimum) > replication:
            raise usage_error(
                what,
                observed=f"mode {mode.name} has {_MIN_REPLICAS}={minimum}, and its topic has {replication} replica(s)",
                do=f"lower {_MIN_REPLICAS}",
            )
        if not cluster.level and QUORUM in (mode.acks, mode.background and mode.background.acks):
            raise usage_error(
                what,
                observed=f"mode {mode.name} has acks={QUORUM}, and the cluster does not have the feature {FEATURE}",
                do="use acks 0, 1 or all",
            )
    return replication


def _start(
    tuner: Tuner,
    mode: Mode,
    target: ExistingCluster,
    cluster: _Connected,
    load: LoadClients,
    prefix: str,
    seed: int,
) -> ModeClients:
    def wanted(of: Mode) -> list[Produce]:
        return [
            replace(produce, topic=prefix + produce.topic, command_config=target.command_config)
            for produce in producers(tuner.workload, of, target.bootstrap, seed)
        ]

    options: dict[str, Any] = {"jvm": client_jvm(tuner.workload, "full"), "nice": priority(), "jars": target.jars}
    mode = tuner.tuned(mode, wanted(mode)[0], partial(load.unrecorded, cluster=cluster, **options))
    return _ExistingModeRun(mode, tuple(load.start(produce, cluster, **options) for produce in wanted(mode)))


def _are_placed_apart(workload: ExistingWorkload, created: dict[str, dict[str, Any]]) -> bool:
    numbers = {name: number for mode in workload.modes for name, number in workload.topics_of(mode).items()}
    first: dict[int, list[list[int]]] = {}
    return any(first.setdefault(numbers[name], each["replicas"]) != each["replicas"] for name, each in created.items())


def _reported(workload: ExistingWorkload, cluster: _Connected, created: dict[str, dict[str, Any]]) -> dict[str, Any]:
    """The manifest's spec for the analysis: the workload with what the cluster made of it."""
    replicas = created[workload.modes[0].name]["replicas"]
    replication = len(replicas[0])
    modes = []
    for mode in workload.modes:
        in_force = dict(created[mode.name]["settings"])
        if _MIN_REPLICAS in in_force:  # a record is never on more brokers than the topic has replicas
            in_force[_MIN_REPLICAS] = str(min(int(in_force[_MIN_REPLICAS]), replication))
        known = {"distribution": cluster.kind, "level": cluster.level, "cluster_defaults": in_force}
        known["replicas"] = created[mode.name]["replicas"]
        modes.append({**mode.model_dump(), "label": mode.shown, "role": mode.recorded_role, **known})
    described = workload.model_dump(mode="json", exclude={"cluster"})
    leaders = sorted({rack for ids in replicas if (rack := cluster.racks.get(str(ids[0])))})
    described["topic"] |= {"leaders": leaders, "replication": replication}
    return {
        "workload": {**described, "modes": modes},
        "broker_racks": cluster.racks,
        "rtt_ms": {},
        "backend": "existing",
        "client_niceness": priority(),
        "cluster_id": cluster.name,
        "replicas": replicas,
        "keys": workload.key_distribution,
        "scale": workload.scale,
        "changed_settings": of_producers(workload),
        "warnings": [_PLACED_APART] if _are_placed_apart(workload, created) else [],
    }
