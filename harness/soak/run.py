"""A soak: one cluster, cycle after cycle of load and seeded faults, each evaluated while the next one runs."""

import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from harness.admin.cluster_defaults import set_default
from harness.admin.topics import MIN_RACKS, Topics
from harness.cluster.disk_image import FileSystem
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.errors import RackspanError, usage_error
from harness.common.progress import Progress
from harness.distribution.locate import find
from harness.load.load_clients import resident_of
from harness.load.resident import ResidentClient
from harness.soak.checker_process import CheckerProcess, checker_version
from harness.soak.compared_replicas import comparisons_in
from harness.soak.cycle import WritesStalled, run_cycle
from harness.soak.disk_copies import disk_checks_in
from harness.soak.disks import complete_racks, is_mounted, mount_all
from harness.soak.inject import act
from harness.soak.internal_logs import compare_internal_logs
from harness.soak.leaders import NeedsOperator
from harness.soak.parts import carried_on
from harness.soak.place import FaultPlace
from harness.soak.relay import ENABLE, RelayCounters, for_relay
from harness.soak.results import Cycle, Soak, words
from harness.soak.saturation import BROKER_SETTINGS, Saturation, cleaned_topics
from harness.soak.schedule import EMULATED, EVERYWHERE, TOMBSTONES, Kind, ScheduledFault, schedule, without_degrades
from harness.soak.tombstones import CLEANER_SETTINGS
from harness.soak.variants import WORDS, Variant, variant_of
from harness.spec.cluster_spec import ClusterSpec
from harness.spec.rackspan_level import formatted_level
from harness.spec.replica_assignment import assignment

__all__ = ["DEGRADES", "faults_of", "play", "run_soak"]

DEGRADES = "degrade.patch"  # of a distribution that knows min.insync.racks.degrade


def run_soak(
    runs: Path,
    out: Path,
    spec: ClusterSpec,
    *,
    cycles: int,
    seed: int,
    rate: float = 100,
    min_racks: int = 2,
    first: int = 1,
    kinds: Sequence[Kind] = EVERYWHERE,
    faults_per_cycle: int = 1,
    progress: Progress | None = None,
    file_systems: Sequence[FileSystem] = (),
    saturation: Saturation | None = None,
    script: Sequence[Sequence[ScheduledFault]] = (),
    relay: bool = False,
) -> Soak:
    """Runs the cycles and writes soak.json and soak.md anew after each; ends early when one is not ok.

    The faults follow from `seed`, the number of the cycle, `kinds` and `faults_per_cycle`, so that `first` replays one,
    or carries on the soak that `out` holds. While a cycle is evaluated the next one runs already.
    A `script` names the faults of each cycle instead.
    With `file_systems`, each node gets a real one, which needs root. With `relay`, followers copy from their
    rack-mates. Raises RackspanError.
    """
    progress = progress or Progress()
    options: dict[str, Any] = {"seed": seed, "min_racks": min_racks, "rate": rate, "faults_per_cycle": faults_per_cycle}
    saturation = saturation or Saturation()
    strain = {"disks": ",".join(file_systems), "saturate": saturation.share, "bandwidth": saturation.bandwidth}
    strain["profile"] = "" if spec.profile == "fast-failover" else spec.profile
    strain["directories"] = spec.disks.count if spec.disks.count > 1 else 0
    options |= {name: value for name, value in strain.items() if value} | ({"relay": "on"} if relay else {})
    spec = for_relay(spec) if relay else spec
    soak = carried_on(out, options | {"kinds": [f"{what}:{whom}" for what, whom in kinds]} | _tested(spec), first)
    protected = min_racks > 1 and DEGRADES in find(spec.distribution).patches
    kinds = kinds if protected else _for_unprotected_topics(kinds)
    with (
        KafkaCluster.running(_with_settings(spec, saturation, kinds), progress=progress) as cluster,
        resident_of(cluster) as resident,
        _evaluating(out) as evaluate,
        _logs_kept_on_failure(cluster, soak, out),
    ):
        if file_systems:
            mount_all(cluster, file_systems, emulated=any(what in EMULATED for what, _ in kinds))
        if protected:  # for the transaction log, which has to survive the same faults
            cluster.backend.enter()
            set_default(cluster.alive_brokers(), MIN_RACKS, str(min_racks))
        counters = RelayCounters(cluster) if relay else None
        if relay:
            cluster.backend.enter()
            set_default(cluster.alive_brokers(), ENABLE, "true")
        quiet, cluster.progress = cluster.progress, Progress()  # one line a step of a cycle is enough
        waiting: _Waiting | None = None
        for number in range(first, first + cycles):
            faults = list(script[number - 1]) if script else faults_of(cluster, seed, number, kinds, faults_per_cycle)
            one_each = max(spec.racks.values()) == 1
            variant = variant_of(number, faults, one_broker_each=one_each) if protected and not script else ""
            load = f", with {WORDS[variant]}" if variant else ""
            progress.note(f"cycle {number} of seed {seed}{load}: {', then '.join(map(words, faults))}")
            stuck: Cycle | None = None
            try:
                run = play(
                    runs,
                    cluster,
                    resident,
                    number,
                    faults,
                    seed=seed,
                    rate=rate,
                    min_racks=min_racks,
                    progress=progress,
                    saturation=saturation if saturation.includes(number) else None,
                    counters=counters,
                    variant=variant,
                )
            except NeedsOperator as e:
                stuck = Cycle.stuck(number, e.run, faults, e.partitions)
            except WritesStalled as e:  # Lost records can stop producers, and are then the finding to report.
                with suppress(RackspanError):
                    stuck = Cycle(number, e.run.name, faults, evaluate(e.run).result())
                if stuck is None or not stuck.verdict["counts"]:
                    raise
            finally:
                if waiting is not None:
                    _evaluated(soak, out, waiting, progress)
            if stuck is not None:
                _add(soak, out, stuck, progress)
            if not soak.good:
                break
            # The next faults may take more than a promise bears: an electable set would wait for its members.
            name = f"cycle-{number}"
            for topic in (name, *(cleaned_topics(name) if saturation.includes(number) else ())):
                Topics(cluster.bootstrap).delete(topic)
            waiting = _Waiting(number, run, faults, evaluate(run), counters.take() if counters else None, variant)
        else:
            if waiting is not None:
                _evaluated(soak, out, waiting, progress)
                with progress.step("replicas of internal topics compared"):
                    soak.cycles[-1].add_internal_logs(compare_internal_logs(cluster))
                soak.write(out)
        cluster.progress = quiet
    return soak


def _with_settings(spec: ClusterSpec, saturation: Saturation, kinds: Sequence[Kind]) -> ClusterSpec:
    # The checker needs the whole metadata log, and a controller with a new disk would start from a snapshot.
    controller = {"metadata.log.max.snapshot.interval.ms": "0"} if spec.controllers >= 3 else {}
    broker = CLEANER_SETTINGS if any(what in TOMBSTONES for what, _ in kinds) else {}
    broker = broker | (BROKER_SETTINGS if saturation.share else {})
    return spec.model_copy(update={"controller": controller | spec.controller, "broker": broker | spec.broker})


def _for_unprotected_topics(kinds: Sequence[Kind]) -> Sequence[Kind]:
    """The kinds that need no minimum of racks. Raises RackspanError (exit code 2) if there is none."""
    if left := without_degrades(kinds):
        return left
    raise usage_error(
        "the soak has no fault to inject",
        observed=f"these need min.insync.racks above 1: {', '.join(dict.fromkeys(what for what, _ in kinds))}",
        do="use the rackspan distribution with --min-racks 2, or choose other --faults",
    )


@contextmanager
def _logs_kept_on_failure(cluster: KafkaCluster, soak: Soak, out: Path) -> Iterator[None]:
    """Copies the logs of all nodes into `out` if the soak fails, because they are removed with the cluster."""
    good = False
    try:
        yield
        good = soak.good
    finally:
        logs = out / time.strftime("logs-%Y%m%dT%H%M%SZ", time.gmtime())
        for node in () if good else cluster.select("all"):
            logs.mkdir(exist_ok=True)
            with suppress(RackspanError):  # the failure itself matters more
                node.host.fetch(node.logs_dir, str(logs / node.name))


def _tested(spec: ClusterSpec) -> dict[str, Any]:
    """The cluster that a soak tests, and the checker that evaluates it."""
    distribution = find(spec.distribution)
    return {
        "distribution": distribution.version,
        "build": distribution.digest,
        "level": formatted_level(spec.features, distribution.patches),
        "backend": spec.backend,
        "racks": ",".join(f"{rack}:{brokers}" for rack, brokers in spec.racks.items()),
        "controllers": spec.controllers,
        "checker": checker_version(),
    } | ({"links": {pair: str(link) for pair, link in spec.links.items()}} if spec.links else {})


@dataclass
class _Waiting:
    """A cycle that was played and waits for its verdict."""

    number: int
    run: Path
    faults: list[ScheduledFault]
    verdict: Future[dict[str, Any]]
    relayed: dict[str, Any] | None
    variant: Variant


def _evaluated(soak: Soak, out: Path, cycle: _Waiting, progress: Progress) -> None:
    """Waits for the verdict and writes it down. Raises RackspanError."""
    if not cycle.verdict.done():
        with progress.step(f"cycle {cycle.number} evaluated"):
            cycle.verdict.result()
    relayed = {"relay": cycle.relayed} if cycle.relayed else {}
    variant = {"variant": cycle.variant} if cycle.variant else {}
    done = Cycle(cycle.number, cycle.run.name, cycle.faults, cycle.verdict.result() | relayed | variant)
    done.add_compared_bytes(comparisons_in(cycle.run))
    done.add_disk_checks(disk_checks_in(cycle.run))
    _add(soak, out, done, progress)


def _add(soak: Soak, out: Path, cycle: Cycle, progress: Progress) -> None:
    soak.cycles.append(cycle)
    soak.write(out)
    for line in cycle.lines():
        progress.note(f"cycle {cycle.number}: {line}")


@contextmanager
def _evaluating(out: Path) -> Iterator[Callable[[Path], Future[dict[str, Any]]]]:
    """A function that hands a run folder to the checker, and gives what will be its verdict."""
    with CheckerProcess(out) as evaluate, ThreadPoolExecutor(max_workers=1) as turns:
        yield lambda run: turns.submit(evaluate.verdict, run)


def faults_of(
    cluster: KafkaCluster, seed: int, number: int, kinds: Sequence[Kind] = EVERYWHERE, per_cycle: int = 1
) -> list[ScheduledFault]:
    """The faults of one cycle on this cluster."""
    brokers = cluster.plan.brokers
    racks = list(dict.fromkeys(n.rack for n in brokers))
    faults = schedule(seed, number, racks, [n.name for n in brokers], kinds, per_cycle)
    if shared := [rack for rack in racks if cluster.state.spec.racks[rack] > 1]:
        misplaced = [f for f in faults if f.whom == "relay" and f.target not in shared]
        faults = [replace(f, target=shared[number % len(shared)]) if f in misplaced else f for f in faults]
    if complete := complete_racks(cluster.state.spec):
        faults = [replace(f, target=complete[number % len(complete)]) if f.what == "lose_rack" else f for f in faults]
    return [replace(f, tail="none") for f in faults] if is_mounted(cluster) else faults


def play(
    runs: Path,
    cluster: KafkaCluster,
    resident: ResidentClient,
    number: int,
    faults: Sequence[ScheduledFault],
    *,
    seed: int,
    min_racks: int,
    min_replicas: int = 2,
    rate: float = 100,
    progress: Progress | None = None,
    saturation: Saturation | None = None,
    counters: RelayCounters | None = None,
    variant: Variant = "",
) -> Path:
    """One cycle with these faults, one after another, on a topic with a partition led by each broker; its run folder.

    Raises RackspanError.
    """
    progress = progress or Progress()

    def story(place: FaultPlace) -> None:
        for fault in faults:
            if counters:
                counters.sample()
            with progress.step(words(fault)):
                act(place, fault)

    return run_cycle(
        runs,
        f"cycle-{number}",
        cluster,
        resident,
        story,
        seed=seed,
        assignment=assignment(cluster.plan.brokers),
        min_racks=min_racks,
        min_replicas=min_replicas,
        rate=rate,
        reported={"cycle": number, "faults": [f.plain() for f in faults]},
        progress=progress,
        saturation=saturation,
        variant=variant,
    )
