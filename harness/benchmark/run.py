"""A benchmark: modes of writing take turns on one cluster, in blocks (measuring in pairs of blocks)."""

import random
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, nullcontext
from pathlib import Path
from typing import Any

from harness.admin.reassignment import lead
from harness.benchmark import changed_settings, fetch_logs
from harness.benchmark.calm import wait_until_calm
from harness.benchmark.client_library import client_library
from harness.benchmark.earlier_runs import earlier_runs
from harness.benchmark.leader_moves import LeaderMoves
from harness.benchmark.mode_run import ModeClients, ModeRun, consumed_by_groups, current_leaders, for_mode, start_mode
from harness.benchmark.modes import ClusterKey, Mode
from harness.benchmark.plan import fault_first, planned, take_turns, warmups
from harness.benchmark.profiling import profile
from harness.benchmark.stalls import stall_seed, stalled
from harness.benchmark.tuner import Tuner
from harness.benchmark.validity import late, reasons, saturated, too_late
from harness.benchmark.workload import Workload
from harness.benchmark.workload_sections import BlockFault, Limits, Ramp
from harness.cluster.kafka_cluster import KafkaCluster
from harness.common.cpu_usage import CpuTicks
from harness.common.progress import Progress
from harness.common.wait import pause
from harness.distribution import published
from harness.distribution.known_settings import known_settings
from harness.distribution.locate import find
from harness.faults.process import nodes_down
from harness.load.client import acked_per_second
from harness.load.load_clients import load_clients, priority
from harness.recording import awaited_sets, follower_fetches
from harness.run_folder.run_folder import RunFolder
from harness.spec import kafka_settings
from harness.spec.cluster_spec import ClusterSpec
from harness.spec.profiles import TIMEOUTS_ONLY
from harness.spec.rackspan_level import at_level

__all__ = ["beyond", "cluster_spec", "create_run", "measure", "run_bench"]

_RTT_SAMPLES, _RTT_ROUNDS = 15, 4
_CALM, _CALM_SAMPLES = 0.5, 12  # share of the processors; at most a minute
_TURNED_OFF = (
    "the benchmark sets {} to keep the paused follower in the ISR, so acks=all waits longer than with Rackspan's "
    "defaults. Set `fault.keep_in_isr: false` to measure the defaults."
)


def run_bench(
    runs: Path,
    workload: Workload,
    *,
    seed: int | None = None,
    campaign: dict[str, Any] | None = None,
    progress: Progress | None = None,
) -> Path:
    """Brings the clusters up, measures every mode in every round, and returns the run folder.

    The order of the modes is shuffled by `seed` in one round and turned round in the next; the manifest has it, and the
    rest of the plan, before anything starts. `campaign` is kept in the manifest: runs of one campaign are reported on
    together. Raises RackspanError; the run folder is then marked failed.
    """
    progress = progress or Progress()
    for version in filter(published.is_version, workload.distributions):
        published.assemble(version, progress)
    kinds = enumerate({mode.cluster_key: mode for mode in workload.modes}.values())
    specs = {m.cluster_key: for_mode(cluster_spec(workload, *m.cluster, number, m.broker), m) for number, m in kinds}
    turned_off = {name: value for mode in workload.modes for name, value in _turned_off(workload, mode).items()}
    named = ", ".join(f"{name}={value}" for name, value in turned_off.items())
    warnings = [_TURNED_OFF.format(named)] if turned_off else []
    for warning in warnings:
        progress.note(f"warning: {warning}")
    changed = changed_settings.rows("brokers", turned_off, "keeps the paused follower in the ISR")
    changed += [*changed_settings.of_cluster(workload.cluster), *changed_settings.of_producers(workload)]
    described = {"campaign": campaign or {}, "warnings": warnings, "changed_settings": changed}
    with create_run(runs, workload, seed, campaign, progress) as run, ExitStack() as stack:
        seed = int(run.manifest["seed"])
        clusters = {kind: stack.enter_context(KafkaCluster.running(s, progress=progress)) for kind, s in specs.items()}
        run.update(
            spec=_reported(workload, clusters) | described,
            versions={k: v for (kind, *_), c in clusters.items() for k, v in c.distribution.versions(kind).items()},
            patches=list(dict.fromkeys(name for c in clusters.values() for name in c.distribution.patches)),
        )
        load = stack.enter_context(load_clients(run))
        for cluster in clusters.values():
            cluster.progress = Progress()  # one line a block is enough
        tuner = Tuner(workload, progress)
        with tuner.starting(run, f"{len(workload.modes) * workload.topic.count} topics created and clients started"):
            mode_runs = [start_mode(workload, m, clusters[m.cluster_key], load, seed, tuner) for m in workload.modes]
            for cluster in clusters.values():
                cluster.wait_in_sync()
        moves = LeaderMoves(lambda: current_leaders(mode_runs))
        measure(run, workload, mode_runs, seed, progress, moves.check)
        warnings += moves.warnings()
        run.update(spec=run.manifest["spec"] | {"warnings": warnings})
        warnings += profile(run, workload, mode_runs, progress)
        run.update(spec=run.manifest["spec"] | {"warnings": warnings})
        with progress.step("clients stopped"):
            consumed = consumed_by_groups(workload, load.stop())
        run.update(spec=run.manifest["spec"] | {"consumed": consumed})
        if workload.oracle:
            with progress.step("follower fetches collected"):
                for cluster in clusters.values():
                    fetch_logs.collect(run, cluster, [m for m in mode_runs if m.cluster is cluster])
    return run.path


def create_run(
    runs: Path, workload: Workload, seed: int | None, campaign: dict[str, Any] | None, progress: Progress
) -> RunFolder:
    """Creates the run folder with the plan of the benchmark, and with a random seed if none is given."""
    seed = random.SystemRandom().randrange(1 << 31) if seed is None else seed
    if foreign := sorted(workload.producer_setting_names - kafka_settings.types("producer").keys()):
        progress.note(f"warning: not known as producer settings, and passed on for plugins: {', '.join(foreign)}")
    name = f"bench-{workload.name}"
    plan = planned(workload, seed, earlier_runs(runs, name, str((campaign or {}).get("id", ""))))
    return RunFolder.create(runs, name, kind="bench", seed=seed, plan=plan)


def measure(
    run: RunFolder,
    workload: Workload,
    mode_runs: Sequence[ModeClients],
    seed: int,
    progress: Progress,
    after_block: Callable[[int], None] = lambda round_number: None,
) -> None:
    """Warms the modes up and runs all rounds. Faults and broker measurements apply only to a `ModeRun`."""
    for places, seconds in warmups(workload):
        sending = [mode_runs[place] for place in places]
        named = "all modes" if len(sending) > 1 else sending[0].mode.shown
        with progress.step(f"{named} warmed up for {seconds:.4g} s"):
            _warm_up(run, sending, workload, seed, seconds)

    def turn(block: int, number: int, mode: int) -> list[str]:
        invalid = _turn(run, workload, mode_runs[mode], block, number, seed, progress)
        after_block(number)
        return invalid

    take_turns(workload.blocks, len(mode_runs), seed, turn)


def cluster_spec(
    workload: Workload, distribution: str, level: int | None, number: int, broker: Mapping[str, str] | None = None
) -> ClusterSpec:
    """The workload's cluster with the distribution, level and broker settings of some modes; they run side by side.

    Its name has a prefix, because a benchmark replaces an existing cluster of the same name.
    """
    distribution = published.located(distribution)
    stem = workload.cluster.name if "name" in workload.cluster.model_fields_set else workload.name
    changes: dict[str, Any] = {"name": f"bench-{number}-{stem}"[:40].rstrip("-"), "distribution": distribution}
    changes["broker"] = {**workload.cluster.broker, **(broker or {})}
    if workload.holds_follower:
        # A block is valid only if the paused follower stays in the ISR.
        unset = known_settings(find(distribution)).keys() - workload.cluster.settings.keys()
        changes["broker"] = {name: value for name, value in TIMEOUTS_ONLY.items() if name in unset} | changes["broker"]
    if level is not None:
        changes["features"] = workload.cluster.features | at_level(level)["features"]
    if workload.oracle:
        changes["debug"] = [*workload.cluster.debug, *follower_fetches.LOGGERS, *awaited_sets.LOGGERS]
    return workload.cluster.model_copy(update=changes)


def _turned_off(workload: Workload, mode: Mode) -> dict[str, str]:
    """The broker settings of a mode's cluster that the workload does not name."""
    settings = cluster_spec(workload, mode.distribution, mode.level, 0, mode.broker).broker
    return {name: value for name, value in settings.items() if name not in workload.cluster.broker | mode.broker}


def _reported(workload: Workload, clusters: Mapping[ClusterKey, KafkaCluster]) -> dict[str, Any]:
    """The manifest's spec for the analysis: the workload with all defaults, with the level of rackspan.version of each
    mode's cluster, and the racks of the brokers.
    """
    brokers = {str(n.id): n.broker_rack for c in clusters.values() for n in c.plan.brokers}
    modes = [
        {
            **m.model_dump(),
            "label": m.shown,
            "role": m.recorded_role,
            "kind": clusters[m.cluster_key].distribution.kind,
            "client": client_library(workload, m).version,
            "level": clusters[m.cluster_key].formatted_level,
            "cluster_defaults": clusters[m.cluster_key].state.spec.cluster_defaults,
        }
        for m in workload.modes
    ]
    backend = next(iter(clusters.values())).backend.name
    return {
        "workload": {**workload.model_dump(mode="json"), "modes": modes},
        "keys": workload.key_distribution,
        "scale": workload.scale,
        "replicas": workload.replicas(next(iter(clusters.values())).plan.brokers),
        "broker_racks": brokers,
        "rtt_ms": workload.rtt_ms(),
        "backend": backend,
        "client_niceness": priority(),
    }


def _warm_up(run: RunFolder, mode_runs: list[ModeClients], workload: Workload, seed: int, seconds: float) -> None:
    """The modes at once: compiled code and filled caches are wanted here, not numbers. A closed loop goes as fast as it
    is going to be measured: what it cannot send leaves no backlog. Followers are stalled as they will be.
    """
    rates = workload.ramp.rates if workload.ramp and workload.load.unanswered_kib else []
    for mode_run in mode_runs:
        run.event("phase", "warmup", "begin", {"mode": mode_run.mode.shown, "producer": mode_run.mode.name})
        if rates:
            mode_run.client.set_rate(rates[-1])
        mode_run.resume()
    with ExitStack() as stack:
        for cluster in {m.mode.cluster_key: m.cluster for m in mode_runs if isinstance(m, ModeRun)}.values():
            stack.enter_context(stalled(cluster, workload.stalls, stall_seed(seed, 0, "warmup")))
        pause(seconds)
    for mode_run in mode_runs:
        mode_run.pause()
        if rates:
            mode_run.client.set_rate(rates[0])
        run.event("phase", "warmup", "end", {"mode": mode_run.mode.shown, "producer": mode_run.mode.name})
    for mode_run in mode_runs:
        mode_run.wait_answered()
        mode_run.require_acknowledged()


def _turn(
    run: RunFolder, workload: Workload, mode_run: ModeClients, number: int, pair: int, seed: int, progress: Progress
) -> list[str]:
    """Returns why the block is invalid."""
    mode, plan = mode_run.mode, workload.blocks
    own = _on_own_cluster(mode_run)
    if own:
        own.cluster.backend.enter()
    data = {"block": number, "pair": pair, "mode": mode.shown, "role": mode.recorded_role, "producer": mode.name}
    total = plan.rounds * len(workload.modes)
    place = f"block {number + 1} of {total}" if number < total else f"block {number + 1}, replacing an invalid one"
    with progress.step(f"{place}, round {pair + 1}: {mode.shown}"):
        mode_run.resume()
        settled = time.monotonic() + plan.settle
        data |= _links(own.cluster) if own else {}
        pause(max(0.0, settled - time.monotonic()))
        if workload.ramp is not None:
            invalid = _ramp(run, workload, workload.ramp, mode_run, data, seed)
        elif workload.fault is None or own is None:
            invalid = _quiet(run, workload, mode_run, data, seed)
        elif fault_first(pair, seed):
            invalid = _broken(run, workload, workload.fault, own, data, seed)
            _rest(workload, mode_run)
            mode_run.resume()
            pause(plan.settle)
            invalid = invalid + _quiet(run, workload, mode_run, data, seed)
        else:
            invalid = _quiet(run, workload, mode_run, data, seed)
            pause(plan.settle)  # what was due last in the part above has its answer before something breaks
            invalid = invalid + _broken(run, workload, workload.fault, own, data, seed)
        _rest(workload, mode_run)
    for reason in dict.fromkeys(invalid):
        progress.note(f"  invalid: {reason}")
    return invalid


def _on_own_cluster(mode_run: ModeClients) -> ModeRun | None:
    return mode_run if isinstance(mode_run, ModeRun) else None


def _quiet(run: RunFolder, workload: Workload, mode_run: ModeClients, data: dict[str, Any], seed: int) -> list[str]:
    part = {**data, "part": "quiet"}
    invalid: list[str] = _part(run, workload, mode_run, part, workload.blocks.seconds, seed)["invalid"]
    return invalid


def _rest(workload: Workload, mode_run: ModeClients) -> None:
    """Pauses the mode; everything has its answer, and what was broken is as before."""
    mode_run.pause()
    mode_run.wait_answered()
    if workload.fault is not None and isinstance(mode_run, ModeRun):
        _healed(workload, mode_run)


def _broken(
    run: RunFolder, workload: Workload, fault: BlockFault, mode_run: ModeRun, data: dict[str, Any], seed: int
) -> list[str]:
    names = [n.name for n in workload.faulted(mode_run.cluster.plan.brokers)]
    with nodes_down(mode_run.cluster, names, how=fault.how, events=run, name=f"{fault.how} {fault.target}"):
        invalid: list[str] = _part(run, workload, mode_run, {**data, "part": "fault"}, fault.seconds, seed)["invalid"]
    pause(fault.recover)
    return invalid


def _healed(workload: Workload, mode_run: ModeRun) -> None:
    """All is as it was before the fault: replicas in sync, and led from where they shall be."""
    mode_run.cluster.wait_in_sync()
    if workload.fault is not None and workload.fault.how == "kill" and mode_run.is_here:
        wait_until_calm(_CALM, _CALM_SAMPLES)  # a broker that starts takes the processors of the next block
    if workload.leaders_fail:
        for mode in [m for m in workload.modes if m.cluster_key == mode_run.mode.cluster_key]:
            for topic in workload.topics_of(mode):
                lead(mode_run.cluster, topic, range(workload.topic.partitions))


def _ramp(
    run: RunFolder, workload: Workload, ramp: Ramp, mode_run: ModeClients, data: dict[str, Any], seed: int
) -> list[str]:
    """One rate after the other, until one is beyond what the mode can do. Returns why any of them is invalid."""
    first: dict[str, Any] = {}
    invalid: list[str] = []
    for rate in ramp.rates:
        mode_run.client.set_rate(rate)
        pause(workload.blocks.settle)
        step = {**data, "part": f"rate-{rate:.10g}", "rate": rate}
        reported = _part(run, workload, mode_run, step, workload.blocks.seconds, seed, first)
        first = first or reported
        invalid += reported["invalid"]
        if reported["beyond"]:
            break
    mode_run.client.set_rate(ramp.rates[0])
    return invalid


def _part(
    run: RunFolder,
    workload: Workload,
    mode_run: ModeClients,
    data: dict[str, Any],
    seconds: float,
    seed: int,
    first: dict[str, Any] | None = None,
) -> dict[str, Any]:
    """Measures for so long; returns what was observed. `first` is what was observed at a ramp's first rate."""
    own = _on_own_cluster(mode_run)
    pids, brokers = (own.pids(), own.broker_pids()) if own else (None, [])
    traffic = own.traffic() if own and data["part"] != "fault" else None
    before = CpuTicks.now(pids)
    begun_ns = run.event("phase", "block", "begin", data)
    begun = mode_run.client.begin(f"{data['block']}/{data['part']}")
    drawn = stall_seed(seed, data["pair"], data["part"])
    with stalled(own.cluster, workload.stalls, drawn) if own else nullcontext(dict[str, Any]()) as stalls:
        pause(seconds)
    after = CpuTicks.now(pids)
    observed: dict[str, Any] = {**before.until(after), **stalls}
    if brokers:
        observed["brokers_cpu_s"] = before.seconds_of(brokers, after)
    if own and data["part"] == "fault":
        observed |= {"isr": min(map(own.topics.in_sync, own.topic_names)), "replicas": own.replicas}
    ended = mode_run.client.end()
    ended_mono_ns = time.monotonic_ns()  # counting swaps reads the metadata log, which is no part of the block
    rate, acked = acked_per_second(begun, ended), ended["acked"] - begun["acked"]
    observed |= {"acked": acked, "acked_per_s": round(rate, 1), "lag_p99_us": ended["lag_p99_us"]}
    observed |= {name: ended[name] for name in ("p50_us", "consumed_p50_us") if name in ended}
    observed["compression_rate"] = round(mode_run.client.compression_rate(), 4)
    if own and traffic and (later := own.traffic()):
        observed["bytes"] = traffic.until(later, own.replicas)
    if workload.ramp is not None:
        observed["p99_us"] = ended["p99_us"]
        observed["beyond"] = beyond(workload.ramp, workload.limits, data["rate"], observed, first or observed)
    if own and workload.counts_swaps:
        observed["swaps"] = own.swaps(begun_ns, begun_ns + round(seconds * 1e9))
    observed["invalid"] = reasons(workload, data | observed)
    observed["saturated"] = saturated(workload.limits, observed)
    run.event("phase", "block", "end", {**data, **observed}, mono_ns=ended_mono_ns)
    observed["invalid"] += late(workload, observed)
    return observed


def beyond(ramp: Ramp, limits: Limits, rate: float, observed: dict[str, Any], first: dict[str, Any]) -> str:
    """The reason why a rate is beyond what a mode can do; empty where it is not."""
    if observed["acked_per_s"] < ramp.answered * rate:
        return f"{observed['acked_per_s']:,.0f} of {rate:,.0f} records per second were acknowledged"
    if behind := too_late(limits, observed["lag_p99_us"]):
        return behind
    if observed["p99_us"] and first["p99_us"] and observed["p99_us"] > ramp.times * first["p99_us"]:
        return f"p99 was {observed['p99_us'] / 1000:,.1f} ms, {first['p99_us'] / 1000:,.1f} ms at the first rate"
    return ""


def _links(cluster: KafkaCluster) -> dict[str, Any]:
    """The largest share by which measured round-trip times between racks are off; nothing without delays."""
    if not cluster.state.spec.links:
        return {}
    observed = cluster.links.tune(_RTT_SAMPLES, _RTT_ROUNDS)
    if not observed:
        return {}
    return {"rtt_off": round(max(s.off for s in observed), 3), "rtt": [s.as_dict() for s in observed]}
