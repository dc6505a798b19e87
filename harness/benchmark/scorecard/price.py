"""The sections with fixed settings. `headline` has the README's figures, and `price` the loads that no search has."""

import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from typing import Any

from harness.benchmark.scorecard import forecast, loads, tuning
from harness.benchmark.scorecard.failovers import Failovers
from harness.benchmark.scorecard.grid import Grid, Variant
from harness.benchmark.scorecard.loads import Load
from harness.benchmark.scorecard.notes import surviving
from harness.benchmark.scorecard.relay import measure_relay
from harness.benchmark.scorecard.side import Side, running_side

# The shares of the plan's rounds for effects far above the noise.
_HALF, _THIRD = 1 / 2, 1 / 3


@contextmanager
def undelayed_side(grid: Grid, kind: str, **changes: Any) -> Iterator[Side]:
    """A cluster that has no delay until its first load sets one, so that Rackspan adapts to no other distance."""
    common: dict[str, Any] = {"links": {"default": "0ms"}} | ({"jvm": "quick"} if grid.plan.is_smoke_test else {})
    build = grid.plan.distribution if kind == "rackspan" else kind
    with running_side(kind, grid.run, grid.progress, build, **(common | changes)) as side:
        yield side


def measure_price(grid: Grid) -> None:
    """The loads go by rising distance, as in the headline."""
    with undelayed_side(grid, "rackspan") as ours, undelayed_side(grid, "stock") as stock:
        grid.warm_up(loads.WARM_UP.at_distance(0), [Variant(ours), Variant(stock)], loads.WARM_UP.patience)
        for load in (loads.PEAK_NO_DELAY, loads.NEAR, loads.EVENTS):
            grid.compare(load, [ours, stock], tuning.KNOWN[load.name])


class Headline:
    """One pair of clusters takes all steady loads, by rising distance. Its parts are those of `forecast.HEADLINE`."""

    def __init__(self, grid: Grid) -> None:
        self._grid = grid
        self._began = time.monotonic()
        self._ends = forecast.headline_ends(grid.plan)

    def measure_all(self) -> None:
        grid = self._grid
        grid.progress.note("forecast: " + ", ".join(f"{part} until {_clock(s)}" for part, s in self._ends.items()))
        with surviving(grid.run, grid.progress, "the steady loads"), ExitStack() as stack:
            ours, stock = (stack.enter_context(undelayed_side(grid, kind)) for kind in ("rackspan", "stock"))
            self._measure_writes(ours, stock)
            with self._part("transactions"):
                self._measure_transaction(ours, stock)
        with self._part("relay"):
            measure_relay(grid, _HALF)
        with self._part("failover"):
            Failovers(grid.run, grid.plan, grid.progress).measure_known(self._began + self._ends["failover"])

    def _measure_writes(self, ours: Side, stock: Side) -> None:
        grid, untuned = self._grid, [Variant(ours), Variant(stock)]

        def compare(load: Load, length: float, patience: float, share: float = 1) -> None:
            grid.compare(replace(load, length=length, patience=patience), [ours, stock], tuning.KNOWN[load.name], share)

        with self._part("warm-up"):
            grid.warm_up(loads.WARM_UP.at_distance(0), untuned, 1.2)
        with self._part("0 and 2 ms"):
            compare(loads.NO_DELAY, 1, 0.25)
            compare(loads.PEAK_NO_DELAY, 1, 0.3)
            compare(loads.NEAR, 0.75, 0.1, _HALF)
        with self._part("20 and 40 ms"):
            grid.warm_up(loads.WARM_UP, untuned, 0.3)
            compare(loads.ORDINARY, 0.75, 0.15)
            compare(loads.PEAK, 1, 0.2)
            compare(loads.EVENTS, 0.75, 0.15, _HALF)

    def _measure_transaction(self, ours: Side, stock: Side) -> None:
        grid, load = self._grid, replace(loads.TRANSACTION, length=1)
        # Round trips decide this cycle, so a cluster without the optimizing compiler is warm soonest.
        with undelayed_side(grid, "stock", name="scorecard-retries", settings=tuning.RETRIES, jvm="quick") as retrying:
            variants = [Variant(ours), Variant(stock), Variant(retrying, tuning.BEST_TRANSACTION)]
            # Many jobs warm the code. Rackspan's followers would stop streaming without delay.
            grid.warm_up(loads.JOBS_WARM_UP.at_distance(loads.EVENTS.rtt_ms), variants[:1], 0.06)
            grid.warm_up(loads.JOBS_WARM_UP, variants[1:], 0.1)
            grid.warm_up(load, variants, 0.04)
            grid.measure(load, [*variants, Variant(ours, tuning.of_clients(tuning.BEST_TRANSACTION))], _THIRD)

    @contextmanager
    def _part(self, name: str) -> Iterator[None]:
        grid = self._grid
        with surviving(grid.run, grid.progress, name):
            yield
        grid.progress.note(
            f"{name}: done at {_clock(time.monotonic() - self._began)}, forecast {_clock(self._ends[name])}"
        )


def _clock(seconds: float) -> str:
    return f"{seconds // 60:.0f}:{seconds % 60 // 1:02.0f}"
