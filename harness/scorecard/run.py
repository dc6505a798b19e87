"""Runs the sections of the scorecard: each warms up new clusters, searches for settings, and measures in rounds."""

from __future__ import annotations

import math
import os
import random
import time
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import asdict, dataclass, field, replace
from itertools import count
from pathlib import Path
from typing import Any

from harness.benchmark.calm import wait_until_calm
from harness.benchmark.campaign import Scorecard, Section
from harness.benchmark.plan import order
from harness.benchmark.search import Settings, best_of, named
from harness.common.progress import Progress
from harness.run_folder.run_folder import RunFolder
from harness.scorecard import loads, tuning
from harness.scorecard.failovers import Failovers
from harness.scorecard.loads import Load
from harness.scorecard.notes import record_sample, record_search, surviving
from harness.scorecard.side import Side, running_side
from harness.spec.rackspan_level import at_level

_OTHER_DISTANCES_MS = (2, 100)
_SHARES_OF_PEAK = (0.1, 0.3, 0.6, 0.9)
_IDLE_CORES, _MOST_HALVINGS = 0.5, 5
# The compilers are quiet if they take less than this share of the brokers' other CPU time, twice in a row.
_QUIET_SHARE, _QUIET_S = 0.05, 4.0
_FINDS_DISTANCE_S = 12  # a follower of Rackspan looks for a distant leader every 10 s
_BLOCKS = count()


def run_scorecard(runs: Path, plan: Scorecard, seed: int | None, campaign: dict[str, Any], progress: Progress) -> Path:
    """Returns the run folder. A section that fails is noted there, and the next one runs."""
    seed = random.SystemRandom().randrange(1 << 31) if seed is None else seed
    spec = {"workload": {"record": "histogram", **asdict(plan)}, "campaign": campaign, "backend": plan.backend}
    with RunFolder.create(runs, plan.name, kind=plan.name, seed=seed, spec=spec) as run:
        for number, section in enumerate(plan.sections, 1):
            progress.note(f"section {number} of {len(plan.sections)}: {section}")
            with surviving(run, progress, f"section {section}"):
                _run_section(section, run, plan, progress)
    return run.path


def _run_section(section: Section, run: RunFolder, plan: Scorecard, progress: Progress) -> None:
    if section == "failover":
        Failovers(run, plan, progress).measure_all()
        return
    # A cluster has no delay until its first load sets one, so that Rackspan adapts to no other distance.
    common: dict[str, Any] = {"links": {"default": "0ms"}} | ({"jvm": "quick"} if plan.is_smoke_test else {})
    with ExitStack() as stack:

        def start(kind: str, **changes: Any) -> Side:
            build = plan.distribution if kind == "rackspan" else kind
            return stack.enter_context(running_side(kind, run, progress, build, **common, **changes))

        rounds = Rounds(run, plan, start("rackspan"), start("stock"), progress)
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
class _Variant:
    side: Side
    settings: Settings = field(default_factory=dict)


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
    # The winners of the searches so far, by load, distribution and distance.
    _best: dict[tuple[str, str, int], Settings] = field(default_factory=dict)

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

    def compare(self, load: Load) -> dict[str, float]:
        """Each round has one block of each variant. Returns the highest throughput of each."""
        self._warm_until_quiet(load)
        tuned = {"tuned": self._search(load, self.stock), "rackspan-tuned": self._search(load, self.ours)}
        variants = {"rackspan": _Variant(self.ours), "stock": _Variant(self.stock), **_without_untuned(tuned)}
        variants |= {"level-2": _Variant(self.level_2)} if self.level_2 else {}
        if load.tuned_for and load.patience and not self.plan.is_smoke_test:
            for variant in reversed(variants.values()):  # the search's settings have made the JVMs compile again
                self._wait_for_compilers(variant, replace(load, patience=load.patience / 2))
        rates: dict[str, float] = {}
        with ExitStack() as stack:
            loaded = {role: stack.enter_context(v.side.under(load, v.settings)) for role, v in variants.items()}
            modes = [*loaded.items(), ("control", loaded.get("tuned", loaded["stock"]))]
            wait_until_calm(0.3, math.ceil(self.plan.warmup / 2), seconds=1)
            for number, row in enumerate(order(self.plan.rounds, len(modes), self.run.manifest["seed"])):
                with self.progress.step(f"{load.name}: round {number + 1} of {self.plan.rounds}"):
                    for role, each in (modes[place] for place in row):
                        observed = each.block(next(_BLOCKS), load.length * self.plan.seconds)
                        rate = {"rate": round(load.produce.rate)} if load.produce else {}
                        record_sample(self.run, load.name, role, number, observed | rate)
                        rates[role] = max(rates.get(role, 0), observed.get("acked_per_s", 0))
        return rates

    def _compare_or_note(self, load: Load) -> None:
        with surviving(self.run, self.progress, f"load {load.name}"):
            self.compare(load)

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
            self._wait_for_compilers(_Variant(side), load)

    def _wait_for_compilers(self, variant: _Variant, load: Load) -> None:
        """Applies the load until the JIT compilers are quiet. The report shows if they were not."""
        with (
            self.progress.step(f"{load.name}: {variant.side.cluster.name} warmed up") as update,
            variant.side.under(load, variant.settings, recorded=False) as loaded,
            loaded.sending(),
        ):
            deadline, quiet = time.monotonic() + load.patience * self.plan.warmup, 0
            while quiet < 2 and (left := deadline - time.monotonic()) > 0:
                used = loaded.usage(min(_QUIET_S, left))
                quiet = quiet + 1 if used["jit_cpu_s"] < _QUIET_SHARE * used["brokers_cpu_s"] else 0
                update(f"{used['jit_cpu_s']:.2f} s of compilation beside {used['brokers_cpu_s']:.2f} s of work")
        if quiet < 2 and not self.plan.is_smoke_test:
            self.progress.note("its JIT compilers are still busy; a higher --warmup waits longer for them")

    def _search(self, load: Load, side: Side) -> _Variant:
        """The best variant of that side's distribution. Each search runs once."""

        def variant(settings: Settings) -> _Variant:
            is_retrying = tuning.RETRIES.keys() <= settings.keys()
            return _Variant(self.retrying if is_retrying and self.retrying else side, settings)

        def cost(settings: dict[str, str]) -> float:
            label = f"{load.name} at {load.rtt_ms} ms: {side.name} tries {named(settings)}"
            with surviving(self.run, self.progress, label, expected=bool(settings)), self.progress.step(label):
                return _cost(load, self._unrecorded_block(variant(settings), load))
            return math.inf

        steps, key = tuning.steps(load, side.name), (load.name, side.name, load.rtt_ms)
        if steps and key not in self._best:
            found = best_of(tuning.as_one(steps) if self.plan.is_smoke_test else steps, cost)
            record_search(self.run, *key, found)
            self._best[key] = found.settings
        return variant(self._best.get(key, {}))

    def _unrecorded_block(self, variant: _Variant, load: Load) -> dict[str, Any]:
        with variant.side.under(load, variant.settings, recorded=False) as loaded:
            return loaded.block(next(_BLOCKS), 0.75 * load.length * self.plan.seconds)

    def _with_idle_cores(self, load: Load) -> Load:
        """The load at the highest of its rate and its halves at which Rackspan leaves half a core idle."""
        assert load.produce is not None
        self._wait_for_compilers(_Variant(self.ours), load)
        rate = load.produce.rate
        for _ in range(0 if self.plan.is_smoke_test else _MOST_HALVINGS):
            with self.progress.step(f"{load.name}: idle cores at {rate:,.0f} records/s"):
                busy = self._unrecorded_block(_Variant(self.ours), load.at_rate(rate))["cpu_busy"]
            if (1 - busy) * (os.cpu_count() or 1) >= _IDLE_CORES:
                break
            rate = math.ceil(rate / 2)
        return load.at_rate(rate)

    def _trace_curves(self, rtt_ms: int) -> None:
        """Each variant runs at shares of its own peak. The lowest rate is at most that of the ordinary load."""
        ordinary, peak = (load.at_distance(rtt_ms) for load in (loads.ORDINARY, loads.PEAK))
        assert ordinary.produce is not None
        variants = {
            "rackspan": _Variant(self.ours),
            "rackspan-tuned": self._search(peak, self.ours),
            "stock": _Variant(self.stock),
            "tuned": self._search(ordinary, self.stock),
            "tuned-peak": self._search(peak, self.stock),
        }
        for role, variant in _without_untuned(variants).items():
            label = f"curve of {role} at {rtt_ms} ms"
            with surviving(self.run, self.progress, label, expected=True), self.progress.step(label):
                highest = self._unrecorded_block(variant, peak)["acked_per_s"]
                rates = [max(1, round(share * highest)) for share in _SHARES_OF_PEAK]
                rates[0] = min(rates[0], ordinary.produce.rate)
                for number, rate in enumerate(rates[:1] if self.plan.is_smoke_test else rates):
                    with variant.side.under(loads.CURVE.at_distance(rtt_ms).at_rate(rate), variant.settings) as loaded:
                        observed = loaded.block(next(_BLOCKS), self.plan.seconds)
                    record_sample(self.run, loads.CURVE.name, role, number, observed)


def _without_untuned(variants: dict[str, _Variant]) -> dict[str, _Variant]:
    """Leaves out the tuned roles for which no setting helped."""
    return {role: variant for role, variant in variants.items() if variant.settings or "tuned" not in role}


def _cost(load: Load, observed: dict[str, Any]) -> float:
    if load.tuned_for == "throughput":
        return 1 / observed["acked_per_s"] if observed["acked_per_s"] else math.inf
    figure = {"commits": "cycle_s", "output": "consumed_p50_us"}.get(load.tuned_for or "", "p50_us")
    return float(observed[figure] or math.inf)
