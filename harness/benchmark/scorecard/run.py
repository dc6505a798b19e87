"""Runs the sections of the scorecard: each warms up new clusters, searches for settings, and measures in rounds."""

import math
import os
import random
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import asdict, dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import Any

from harness.benchmark.calm import wait_until_calm
from harness.benchmark.campaign import Scorecard, Section
from harness.benchmark.scorecard import loads, tuning
from harness.benchmark.scorecard.failovers import Failovers
from harness.benchmark.scorecard.flush import measure_flush
from harness.benchmark.scorecard.grid import BLOCKS, Grid, Variant
from harness.benchmark.scorecard.loads import Load
from harness.benchmark.scorecard.notes import record_sample, record_search, surviving
from harness.benchmark.scorecard.price import Headline, measure_price, undelayed_side
from harness.benchmark.scorecard.relay import measure_relay
from harness.benchmark.scorecard.side import UNFLUSHED, Side
from harness.benchmark.scorecard.warm_up import warm_until_steady
from harness.benchmark.search import Found, Settings, best_of, named
from harness.common.progress import Progress
from harness.run_folder.run_folder import RunFolder
from harness.spec.rackspan_level import at_level

_OTHER_DISTANCES_MS = (2, 100)
_SHARES_OF_PEAK = (0.1, 0.3, 0.6, 0.9)
_IDLE_CORES, _MOST_HALVINGS = 0.5, 5
_FINDS_DISTANCE_S = 12  # a follower of Rackspan looks for a distant leader every 10 s


def run_scorecard(runs: Path, plan: Scorecard, seed: int | None, campaign: dict[str, Any], progress: Progress) -> Path:
    """Returns the run folder. A section that fails is noted there, and the next one runs."""
    seed = random.SystemRandom().randrange(1 << 31) if seed is None else seed
    spec = {"workload": {"record": "histogram", **asdict(plan)}, "campaign": campaign, "backend": plan.backend}
    spec |= {"conditions": [UNFLUSHED] if set(plan.sections) - {"flush", "failover"} else []}
    with RunFolder.create(runs, plan.name, kind=plan.name, seed=seed, spec=spec) as run:
        for number, section in enumerate(plan.sections, 1):
            progress.note(f"section {number} of {len(plan.sections)}: {section}")
            with surviving(run, progress, f"section {section}"):
                _run_section(section, Grid(run, plan, progress))
    return run.path


def _run_section(section: Section, grid: Grid) -> None:
    match section:
        case "headline":
            Headline(grid).measure_all()
        case "price":
            measure_price(grid)
        case "relay":
            measure_relay(grid)
        case "flush":
            measure_flush(grid)
        case "failover":
            Failovers(grid.run, grid.plan, grid.progress).measure_all()
        case _:
            _run_searches(section, grid)


def _run_searches(section: Section, grid: Grid) -> None:
    with ExitStack() as stack:

        def start(kind: str, **changes: Any) -> Side:
            return stack.enter_context(undelayed_side(grid, kind, **changes))

        rounds = Rounds(grid.run, grid.plan, start("rackspan"), start("stock"), grid.progress)
        match section:
            case "no-delay":
                replace(rounds, level_2=start("rackspan", name="scorecard-level-2", **at_level(2))).measure_no_delay()
            case "ordinary":
                rounds.measure_all()
            case "curves":
                rounds.measure_other_distances()
            case "transactions":
                retrying = start("stock", name="scorecard-retries", settings=tuning.RETRIES)
                replace(rounds, retrying=retrying).measure_transactions()


@dataclass(frozen=True)
class Rounds:
    """The clusters of a section. `retrying` is stock Kafka with `tuning.RETRIES`."""

    run: RunFolder
    plan: Scorecard
    ours: Side
    stock: Side
    progress: Progress
    level_2: Side | None = None
    retrying: Side | None = None
    # The winners of the searches so far, by load and distance.
    _best: dict[tuple[str, int], list[Variant]] = field(default_factory=dict)

    def measure_all(self) -> None:
        """The loads at 20 ms. Light ones come first, for the JIT compiler's sake, and those that add topics last."""
        self._warm_until_quiet(loads.WARM_UP)
        for load in (loads.ORDINARY, loads.CONSUMER, loads.LIMIT, loads.PEAK):
            self._compare_or_note(load)
        self._trace_curves(loads.RTT_MS)
        self._compare_or_note(self._with_idle_cores(loads.BUSY))
        self._compare_or_note(loads.IDLE)

    def measure_no_delay(self) -> None:
        self._warm_until_quiet(loads.WARM_UP.at_distance(0))
        self.compare(loads.NO_DELAY)

    def measure_other_distances(self) -> None:
        """Only the curves, which need no CPU time."""
        for rtt_ms in _OTHER_DISTANCES_MS:
            self._warm_up(loads.WARM_UP.at_distance(rtt_ms), self._sides, self.plan.warmup / 3)
            self._trace_curves(rtt_ms)

    def measure_transactions(self) -> None:
        self._warm_until_quiet(loads.JOBS_WARM_UP)
        rtt_ms = 0
        for load in loads.EXACTLY_ONCE:
            if load.rtt_ms != rtt_ms:
                rtt_ms = load.rtt_ms
                self._warm_up(
                    loads.MANY_JOBS.at_distance(rtt_ms), [self.ours], min(self.plan.warmup, _FINDS_DISTANCE_S)
                )
            self._compare_or_note(load)

    def compare(self, load: Load) -> None:
        """Each round has one block of each variant. Both sides also run with the client settings of either winner."""
        self._warm_until_quiet(load)
        winners = self._search(load)
        variants = [Variant(self.ours), Variant(self.stock), *winners]
        variants += [Variant(side, tuning.of_clients(each.settings)) for each in winners for side in self._pair]
        distinct = [each for place, each in enumerate(variants) if each not in variants[:place]]
        roles = [(each.role, each) for each in distinct]
        roles += [("level-2", Variant(self.level_2))] if self.level_2 else []
        if load.tuned_for and load.patience and not self.plan.is_smoke_test:
            for _, variant in reversed(roles):  # the search's settings have made the JVMs compile again
                self._wait_for_compilers(variant, replace(load, patience=load.patience / 2))
        with ExitStack() as stack:
            modes = [(role, stack.enter_context(each.side.under(load, each.settings))) for role, each in roles]
            modes.append(("control", modes[distinct.index(winners[0])][1]))
            wait_until_calm(0.3, math.ceil(self.plan.warmup / 2), seconds=1)
            Grid(self.run, self.plan, self.progress).take_turns(load, modes, self.plan.rounds)

    def _compare_or_note(self, load: Load) -> None:
        with surviving(self.run, self.progress, f"load {load.name}"):
            self.compare(load)

    @property
    def _pair(self) -> tuple[Side, Side]:
        return self.stock, self.ours

    @property
    def _sides(self) -> list[Side]:
        return [side for side in (self.ours, self.stock, self.level_2, self.retrying) if side]

    def _warm_up(self, load: Load, sides: Sequence[Side], seconds: float) -> None:
        for side in sides:
            label = f"{side.cluster.name} warmed up at {load.rtt_ms} ms"
            with self.progress.step(label), side.under(load, recorded=False) as loaded:
                loaded.warm_up(seconds)

    def _warm_until_quiet(self, load: Load) -> None:
        for side in self._sides if load.patience else ():
            self._wait_for_compilers(Variant(side), load)

    def _wait_for_compilers(self, variant: Variant, load: Load) -> None:
        limit_s = load.patience * self.plan.warmup
        warm_until_steady(self.run, self.progress, variant.side, load, variant.settings, limit_s)

    def _search(self, load: Load) -> list[Variant]:
        """The best variants of stock Kafka and Rackspan. Each search runs once, and also tries the other's winner."""

        def variant(side: Side, settings: Settings) -> Variant:
            is_retrying = tuning.RETRIES.keys() <= settings.keys()
            return Variant(self.retrying if is_retrying and self.retrying else side, settings)

        def cost(side: Side, settings: dict[str, str]) -> float:
            label = f"{load.name} at {load.rtt_ms} ms: {side.name} tries {named(settings)}"
            with surviving(self.run, self.progress, label, expected=bool(settings)), self.progress.step(label):
                return _cost(load, self._unrecorded_block(variant(side, settings), load))
            return math.inf

        def search(side: Side) -> Found:
            steps = tuning.steps(load, side.name)
            return best_of(tuning.as_one(steps) if self.plan.is_smoke_test else steps, partial(cost, side))

        key = (load.name, load.rtt_ms)
        if load.tuned_for and key not in self._best:
            own, best = [search(side) for side in self._pair], []
            for side, found, other in zip(self._pair, own, reversed(own), strict=True):
                final = tuning.challenged(found, other.settings, partial(cost, side))
                record_search(self.run, load.name, side.name, load.rtt_ms, final)
                best.append(variant(side, final.settings))
            self._best[key] = best
        return self._best.get(key) or [Variant(side) for side in self._pair]

    def _unrecorded_block(self, variant: Variant, load: Load) -> dict[str, Any]:
        with variant.side.under(load, variant.settings, recorded=False) as loaded:
            return loaded.block(next(BLOCKS), 0.75 * load.length * self.plan.seconds)

    def _with_idle_cores(self, load: Load) -> Load:
        """The load at the highest of its rate and its halves at which Rackspan leaves half a core idle."""
        assert load.produce is not None
        self._wait_for_compilers(Variant(self.ours), load)
        rate = load.produce.rate
        for _ in range(0 if self.plan.is_smoke_test else _MOST_HALVINGS):
            with self.progress.step(f"{load.name}: idle cores at {rate:,.0f} records/s"):
                busy = self._unrecorded_block(Variant(self.ours), load.at_rate(rate))["cpu_busy"]
            if (1 - busy) * (os.cpu_count() or 1) >= _IDLE_CORES:
                break
            rate = math.ceil(rate / 2)
        return load.at_rate(rate)

    def _trace_curves(self, rtt_ms: int) -> None:
        """Each variant runs at shares of its own peak. The lowest rate is at most that of the ordinary load."""
        ordinary, peak = (load.at_distance(rtt_ms) for load in (loads.ORDINARY, loads.PEAK))
        assert ordinary.produce is not None
        tuned_peak, ours_tuned = self._search(peak)
        variants = {
            "rackspan": Variant(self.ours),
            "rackspan-tuned": ours_tuned,
            "stock": Variant(self.stock),
            "tuned": self._search(ordinary)[0],
            "tuned-peak": tuned_peak,
        }
        for role, variant in _without_untuned(variants).items():
            label = f"curve of {role} at {rtt_ms} ms"
            with surviving(self.run, self.progress, label, expected=True), self.progress.step(label):
                highest = self._unrecorded_block(variant, peak)["acked_per_s"]
                rates = [max(1, round(share * highest)) for share in _SHARES_OF_PEAK]
                rates[0] = min(rates[0], ordinary.produce.rate)
                for number, rate in enumerate(rates[:1] if self.plan.is_smoke_test else rates):
                    with variant.side.under(loads.CURVE.at_distance(rtt_ms).at_rate(rate), variant.settings) as loaded:
                        observed = loaded.block(next(BLOCKS), self.plan.seconds)
                    record_sample(self.run, loads.CURVE.name, role, number, observed)


def _without_untuned(variants: dict[str, Variant]) -> dict[str, Variant]:
    """Leaves out the tuned roles for which no setting helped."""
    return {role: variant for role, variant in variants.items() if variant.settings or "tuned" not in role}


def _cost(load: Load, observed: dict[str, Any]) -> float:
    if load.tuned_for == "throughput":
        return 1 / observed["acked_per_s"] if observed["acked_per_s"] else math.inf
    figure = {"commits": "cycle_s", "output": "consumed_p50_us"}.get(load.tuned_for or "", "p50_us")
    return float(observed[figure] or math.inf)
