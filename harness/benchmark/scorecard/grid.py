"""Measures a load with fixed lists of settings, in rounds of one block for each variant."""

import math
from collections.abc import Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from itertools import count
from typing import Any

from harness.benchmark.campaign import Scorecard
from harness.benchmark.plan import order
from harness.benchmark.scorecard.loads import Load
from harness.benchmark.scorecard.notes import record_sample, surviving
from harness.benchmark.scorecard.side import Loaded, Side
from harness.benchmark.scorecard.tuning import RELAY
from harness.benchmark.scorecard.warm_up import warm_until_steady
from harness.benchmark.search import Settings, named
from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.run_folder.run_folder import RunFolder

# The numbers of blocks are unique in a run.
BLOCKS = count()


@dataclass(frozen=True)
class Variant:
    side: Side
    settings: Settings = field(default_factory=dict)

    @property
    def role(self) -> str:
        """Its role in the run folder. Several variants of a load can share a tuned role."""
        if RELAY in self.settings:
            return "relay"
        if not self.settings:
            return self.side.name
        return "tuned" if self.side.name == "stock" else "rackspan-tuned"


@dataclass(frozen=True)
class Grid:
    """The failure of a warm-up, a variant or a load is noted, and costs no other result."""

    run: RunFolder
    plan: Scorecard
    progress: Progress

    def warm_up(self, load: Load, variants: Sequence[Variant], patience: float) -> None:
        """Warms each variant until it is steady, for at most `patience` times the plan's warm-up."""
        for each in variants:
            with surviving(self.run, self.progress, f"warm-up of {each.side.cluster.name} with {load.name}"):
                warm_until_steady(self.run, self.progress, each.side, load, each.settings, patience * self.plan.warmup)

    def compare(self, load: Load, sides: Sequence[Side], settings: Sequence[Settings], share: float = 1) -> None:
        """Each side runs with each of the settings, after a warm-up with the first."""
        self.warm_up(load, [Variant(side, settings[0]) for side in sides], load.patience)
        self.measure(load, [Variant(side, each) for side in sides for each in settings], share)

    def measure(self, load: Load, variants: Sequence[Variant], share: float = 1) -> None:
        """Runs that share of the plan's rounds."""
        with surviving(self.run, self.progress, f"load {load.name}"), ExitStack() as stack:
            modes = [(each.role, stack.enter_context(each.side.under(load, each.settings))) for each in variants]
            for side in dict.fromkeys(each.side for each in variants):
                side.restore_leaders(load.topic)
            self.take_turns(load, modes, math.ceil(share * self.plan.rounds))

    def take_turns(self, load: Load, modes: Sequence[tuple[str, Loaded]], rounds: int) -> None:
        """Records a block of each role in each round. A variant that fails drops out."""
        failed = set()
        for number, row in enumerate(order(rounds, len(modes), self.run.manifest["seed"])):
            with self.progress.step(f"{load.name}: round {number + 1} of {rounds}"):
                for place in [place for place in row if place not in failed]:
                    role, loaded = modes[place]
                    if observed := self._block(load, role, loaded):
                        record_sample(self.run, load.name, role, number, observed)
                    else:
                        failed.add(place)

    def _block(self, load: Load, role: str, loaded: Loaded) -> dict[str, Any] | None:
        with surviving(self.run, self.progress, f"{load.name} of {role} with {named(loaded.settings)}"):
            rate = {"rate": round(load.produce.rate)} if load.produce else {}
            observed = loaded.block(next(BLOCKS), load.length * self.plan.seconds)
            size = {"size": load.produce.size} if load.produce and not load.compressible else {}
            return observed | rate | size
        if loaded.producer:
            with suppress(RackspanError):
                loaded.producer.pause()  # it must not load the next block
        return None
