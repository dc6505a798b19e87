"""What a workload will take and what it can show, known before it starts. Pure."""

import math

from harness.benchmark.existing_workload import ExistingWorkload
from harness.benchmark.workload import Workload
from harness.common.errors import usage_error

# The analysis needs so many rounds or trials for an interval, and so many records of a mode for these percentiles.
VERDICT_ROUNDS, RECORDS_FOR = 6, {"p50": 200, "p99": 10_000}
# Typical seconds on a small machine.
_NODE_START_S, _CLIENT_START_S, _TURN_S, _RESTART_S = 3.0, 2.0, 0.3, 20.0
_MANY_CLIENTS_S = 0.2  # more for each producer and consumer of several topics or groups
PROFILER_WARMUP_S, PROFILER_SETTLE_S = 1.5, 0.2
_PROFILER_S = 1.5  # for each broker: to start and stop its recording, and to read it
_MAX_RECORDS = 53_000_000  # of a load client's record file, which is mapped as a whole
_LONG_S = 1e7  # a client that counts needs no room for its records


def block_seconds(workload: Workload) -> float:
    """The length of one mode's turn; of a ramp, if it reaches its last rate."""
    plan, fault = workload.blocks, workload.fault
    if workload.ramp:
        return _TURN_S + plan.settle + len(workload.ramp.rates) * (plan.settle + plan.seconds)
    broken = plan.settle + fault.seconds + fault.recover + (_RESTART_S if fault.how == "kill" else 0) if fault else 0
    return _TURN_S + plan.settle + plan.seconds + broken


def seconds(workload: Workload) -> float:
    """The expected length of a run without spare rounds."""
    plan, modes, spec = workload.blocks, len(workload.modes), workload.cluster
    nodes = 0 if isinstance(workload, ExistingWorkload) else sum(spec.racks.values()) + spec.controllers
    clusters = len({mode.cluster_key for mode in workload.modes})
    before = clusters * (nodes * _NODE_START_S + plan.warmup_in_turns) + modes * _CLIENT_START_S + plan.warmup
    before += modes * _MANY_CLIENTS_S * workload.size.clients if workload.has_many_clients else 0
    profiled = {mode.cluster_key for mode in workload.profiled_modes} if profiled_rounds(workload) else set()
    after = len(workload.profiled_modes) * _profiled_seconds(workload) + len(profiled) * nodes * _PROFILER_S
    return before + _search_seconds(workload) + plan.rounds * modes * block_seconds(workload) + after


def profiled_rounds(workload: Workload) -> int:
    """The rounds with a profiler. By default there are none where no difference can become clear."""
    if workload.profiler.rounds is not None:
        return workload.profiler.rounds
    is_here = not isinstance(workload, ExistingWorkload) and workload.cluster.backend in ("local", "netns")
    return 2 if is_here and workload.blocks.rounds >= VERDICT_ROUNDS else 0


def _profiled_seconds(workload: Workload) -> float:
    """The time for which a mode sends to profiled brokers. One more block is for the phases of requests."""
    rounds = profiled_rounds(workload)
    return rounds and 2 * PROFILER_WARMUP_S + (rounds + 1) * (PROFILER_SETTLE_S + workload.profiler.seconds)


def _search_seconds(workload: Workload) -> float:
    plan, search = workload.blocks, workload.search
    if search is None:
        return 0
    searches = sum(mode.tuned and mode.role not in ("control", "stock-control") for mode in workload.modes)
    each = _CLIENT_START_S + plan.settle + (search.seconds or plan.seconds)
    return searches * (plan.warmup + search.most_tries * each)


def schedule_seconds(workload: Workload) -> float:
    """A length for the load clients' schedules that outlasts the plan, also on a slow machine.

    Raises RackspanError (exit code 2) if a record file cannot hold the plan.
    """
    if workload.record == "histogram":
        return _LONG_S
    plan = workload.blocks
    sending = plan.warmup + plan.warmup_in_turns + (plan.rounds + plan.spare) * block_seconds(workload)
    sending += _profiled_seconds(workload)
    rate = max([workload.load.rate, *(mode.background.rate for mode in workload.modes if mode.background)])
    if 1.1 * sending * rate > _MAX_RECORDS:
        raise usage_error(
            f"workload {workload.name} has too many records to keep each one",
            observed=f"up to {1.1 * sending * rate:,.0f} for a mode, and the limit is {_MAX_RECORDS:,}",
            do="set `record: histogram`, or lower the rate or the length",
        )
    return min(2 * sending + 600, _MAX_RECORDS / rate)


def announcement(workload: Workload, trials: int = 1) -> str:
    """One line with the duration of all trials, and whether they can reach a verdict."""
    plan = workload.blocks
    spare = trials * plan.spare * len(workload.modes) * block_seconds(workload)
    length = f"about {math.ceil(trials * seconds(workload) / 60)} min"
    length += f", and up to {math.ceil(spare / 60)} min more for invalid blocks" if spare else ""
    return f"{workload.name}: {len(workload.modes)} modes, {length}; {_outlook(workload, trials)}"


def _outlook(workload: Workload, trials: int) -> str:
    plan = workload.blocks
    records = math.inf if workload.ramp else plan.rounds * plan.seconds * workload.load.rate
    needs = [] if any(mode.recorded_role == "control" for mode in workload.modes) else ["a control"]
    # Only goals are evaluated over trials.
    if plan.rounds < VERDICT_ROUNDS and trials < VERDICT_ROUNDS:
        needs.append(f"{VERDICT_ROUNDS} rounds, not {plan.rounds}")
    if records < RECORDS_FOR["p50"]:
        needs.append(f"{RECORDS_FOR['p50']} records for each mode, not {records:,.0f}")
    if needs:
        return f"no verdict is possible, because that needs {' and '.join(needs)}"
    if records < RECORDS_FOR["p99"]:
        return f"a verdict is possible for p50; p99 needs {RECORDS_FOR['p99']:,} records per mode, not {records:,.0f}"
    return "a verdict is possible" + (" for goals over the trials" if plan.rounds < VERDICT_ROUNDS else "")
