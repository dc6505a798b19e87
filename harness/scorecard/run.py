"""Runs the loads in alternating blocks, then the failovers, and records each result as a note."""

from __future__ import annotations

import math
import random
from dataclasses import asdict, dataclass, field, replace
from itertools import count
from pathlib import Path
from statistics import median
from typing import Any

from harness.benchmark.calm import wait_until_calm
from harness.benchmark.campaign import Scorecard
from harness.benchmark.plan import order
from harness.common.progress import Progress
from harness.common.wait import pause
from harness.experiments.failover_stalls import stalls
from harness.run_folder.run_folder import RunFolder
from harness.scorecard import loads
from harness.scorecard.loads import Load
from harness.scorecard.side import Loaded, Side, running_side

_FETCHERS = (1, 2, 4, 8)  # with eight, each partition of the ordinary topic has its own
_SHARES_OF_PEAK = (0.1, 0.25, 0.5, 0.75, 0.9)
_WARMUP_RATE = 2000


def run_scorecard(runs: Path, plan: Scorecard, seed: int | None, campaign: dict[str, Any], progress: Progress) -> Path:
    """Returns the run folder. Raises RackspanError; the folder is then marked failed."""
    seed = random.SystemRandom().randrange(1 << 31) if seed is None else seed
    spec = {"workload": {"record": "histogram", **asdict(plan)}, "campaign": campaign, "backend": plan.backend}
    with RunFolder.create(runs, plan.name, kind=plan.name, seed=seed, spec=spec) as run:
        with running_side("rackspan", run, progress) as ours, running_side("stock", run, progress) as stock:
            Rounds(run, plan, ours, stock, progress).measure_all()
        for number in range(math.ceil(plan.rounds / 3)):
            for side in (ours.name, stock.name):
                with progress.step(f"failover trial {number + 1} of {side}"):
                    found = stalls(side, None, run.logs / f"failover-{side}-{number}")
                _record(run, "failover", side, number, {"rtt_ms": loads.RTT_MS, **asdict(found)})
    return run.path


@dataclass(frozen=True)
class Rounds:
    run: RunFolder
    plan: Scorecard
    ours: Side
    stock: Side
    progress: Progress
    _blocks: count[int] = field(default_factory=count)

    def measure_all(self) -> None:
        """Light loads come first: they leave the JIT compiler time to finish. Loads that add topics come last."""
        for load in (loads.PEAK, loads.CONSUMER.at_rate(_WARMUP_RATE)):
            for side in (self.ours, self.stock):
                self._warm_up(side, load)
        for load in (loads.ORDINARY, loads.CONSUMER, loads.LIMIT, loads.NO_DELAY):
            self.compare(load)
        peaks = self.compare(loads.PEAK)
        for side in (self.ours, self.stock):
            self._trace_curve(side, peaks[side.name])
        for load in (loads.TRANSACTION, loads.BUSY, loads.IDLE):
            self.compare(load)

    def _warm_up(self, side: Side, load: Load) -> None:
        """Stock Kafka has no delay here, so both sides handle about the same number of requests."""
        with (
            self.progress.step(f"{side.name} warmed up with the load {load.name}"),
            side.under(replace(load, stock_rtt_ms=0)) as loaded,
            loaded.sending(),
        ):
            pause(self.plan.warmup)

    def compare(self, load: Load) -> dict[str, float]:
        """Each round has one block of Rackspan and two of stock Kafka. Returns each side's median throughput."""
        rates: dict[str, list[float]] = {}
        with self.ours.under(load) as ours, self.stock.under(load) as stock:
            with self.progress.step(f"{load.name}: warmed up"):
                self._prepare(ours, stock)
            modes = (("rackspan", ours), ("stock", stock), ("control", stock))
            for number, row in enumerate(order(self.plan.rounds, len(modes), self.run.manifest["seed"])):
                with self.progress.step(f"{load.name}: round {number + 1} of {self.plan.rounds}"):
                    for role, loaded in (modes[place] for place in row):
                        observed = self._block(loaded)
                        _record(self.run, load.name, role, number, observed)
                        rates.setdefault(loaded.side.name, []).append(observed.get("acked_per_s", 0))
        return {side.name: median(rates[side.name]) for side in (self.ours, self.stock)}

    def _prepare(self, ours: Loaded, stock: Loaded) -> None:
        """Gives stock Kafka its best number of fetchers, and lets Rackspan adapt to the load for about as long."""
        costs = {}
        for fetchers in _FETCHERS if stock.load.tuned_for else ():
            self.stock.set_fetchers(fetchers)
            costs[fetchers] = _cost(stock.load, self._block(stock))
        self.stock.set_fetchers(min(costs, key=costs.__getitem__, default=1))
        with ours.sending():
            pause(self.plan.warmup / 3)  # a follower looks for a distant leader every 10 s
        wait_until_calm(0.3, math.ceil(self.plan.warmup / 2), seconds=1)

    def _trace_curve(self, side: Side, peak: float) -> None:
        for number, share in enumerate(_SHARES_OF_PEAK):
            with (
                self.progress.step(f"{side.name} at {share:.0%} of its peak"),
                side.under(loads.CURVE.at_rate(max(1, round(share * peak)))) as loaded,
            ):
                _record(self.run, loads.CURVE.name, side.name, number, self._block(loaded))

    def _block(self, loaded: Loaded) -> dict[str, Any]:
        observed = loaded.block(next(self._blocks), self.plan.seconds)
        return observed | {"fetchers": loaded.side.fetchers}


def _cost(load: Load, observed: dict[str, Any]) -> float:
    if load.tuned_for == "throughput":
        return -float(observed["acked_per_s"])
    return float(observed["cycle_s" if load.tuned_for == "commits" else "p99_us"] or math.inf)


def _record(run: RunFolder, load: str, role: str, number: int, observed: dict[str, Any]) -> None:
    run.event("note", "sample", "point", {"load": load, "role": role, "round": number, **observed})
