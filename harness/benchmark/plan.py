"""The plan of a run: its rounds, modes and endpoints, written into the run folder before anything starts. Pure."""

import math
import random
from collections import Counter
from collections.abc import Callable, Sequence
from typing import Any

from harness.benchmark.workload import Workload
from harness.benchmark.workload_sections import Blocks

# The quantiles (per thousand) that a run is about: of the candidate, or without one of stock.
PRIMARY = (500, 990)
_WARMUP_TURN = 30  # seconds of a cluster at most: none has been idle for long at the first block


def planned(workload: Workload, seed: int, earlier: Sequence[dict[str, Any]]) -> dict[str, Any]:
    """The manifest's `plan`; `earlier` are runs of the same benchmark whose results could be known already."""
    parts = ["quiet"] if workload.fault is None else ["quiet", "fault"]
    if workload.ramp is not None:
        parts = [f"rate-{rate:.10g}" for rate in workload.ramp.rates]
    plan, names = workload.blocks, [m.name for m in workload.modes]
    rows = order(plan.rounds + plan.spare, len(names), seed)
    role = "candidate" if any(m.role == "candidate" for m in workload.modes) else "stock"
    endpoints = [
        {"mode": role, "against": "baseline", "part": part, "per_thousand": q} for part in parts for q in PRIMARY
    ]
    return {
        "rounds": plan.rounds,
        "spare": plan.spare,
        "seed": seed,
        "modes": [{"name": m.name, "role": m.recorded_role, "label": m.shown} for m in workload.modes],
        "parts": parts,
        "endpoints": [] if workload.ramp is not None else endpoints,
        "order": [[names[mode] for mode in row] for row in rows],
        "fault_first": [n for n in range(len(rows)) if fault_first(n, seed)] if workload.fault else [],
        "earlier": list(earlier),
    }


def warmups(workload: Workload) -> list[tuple[list[int], float]]:
    """The steps of the warm-up: the modes that send, by their place in the workload, and for how many seconds.

    All modes at once may leave the JIT compiler no processor, and warm a cluster the more, the more modes it has.
    In turns, each cluster has the load of a block for the same time.
    """
    plan, modes = workload.blocks, workload.modes
    sharing = Counter(mode.cluster_key for mode in modes)
    rounds = math.ceil(plan.warmup_in_turns / _WARMUP_TURN)
    turns = [
        ([place], plan.warmup_in_turns / rounds / sharing[mode.cluster_key])
        for _ in range(rounds)
        for place, mode in enumerate(modes)
    ]
    at_once = [(list(range(len(modes))), plan.warmup)] if plan.warmup else []
    return at_once + turns


def order(rounds: int, modes: int, seed: int) -> list[list[int]]:
    """The modes of every round in their order: every second round has those of the one before backwards."""
    shuffled = random.Random(seed)
    row = list(range(modes))
    found: list[list[int]] = []
    for number in range(rounds):
        if number % 2 == 0:
            shuffled.shuffle(row)
        found.append(row[:] if number % 2 == 0 else row[::-1])
    return found


def fault_first(number: int, seed: int) -> bool:
    """True if the blocks of a round have their fault before their quiet part: every second round, which by seed."""
    return (number + seed) % 2 == 1


def take_turns(plan: Blocks, modes: int, seed: int, turn: Callable[[int, int, int], list[str]]) -> None:
    """Runs as many rounds as requested, and one more for each with an invalid block, up to the number of spare ones.

    `turn` measures one block (its number, its round, its mode) and returns why it is invalid.
    """
    complete = 0
    for number, row in enumerate(order(plan.rounds + plan.spare, modes, seed)):
        if complete == plan.rounds:
            return
        invalid = [turn(number * modes + place, number, mode) for place, mode in enumerate(row)]
        complete += not any(invalid)
