"""The scorecard's failover trials, and the needless fencings that are the price of short timeouts."""

from __future__ import annotations

import math
from dataclasses import asdict, dataclass, field
from itertools import count

from harness.benchmark.campaign import Scorecard
from harness.benchmark.search import Found, Settings, named
from harness.common.progress import Progress
from harness.experiments.failover_stalls import Stalls, stalls
from harness.experiments.needless_fencings import PAUSES, count_fencings
from harness.run_folder.run_folder import RunFolder
from harness.scorecard.loads import RTT_MS
from harness.scorecard.notes import record_sample, record_search, surviving
from harness.scorecard.tuning import SESSIONS

# Timeouts decide the stalls of stock Kafka, so they vary little.
_ROUNDS_PER_TRIAL = {"rackspan": 1, "tuned": 3, "stock": 6}


@dataclass
class Failovers:
    """Each trial has a new cluster. All trials of a distribution run at half of the peak that its first one found."""

    run: RunFolder
    plan: Scorecard
    progress: Progress
    _rates: dict[str, float] = field(default_factory=dict)
    _trials: count[int] = field(default_factory=lambda: count(1))

    def measure_all(self) -> None:
        variants: dict[str, Settings] = {"rackspan": {}, "stock": {}, "tuned": self._best_sessions()}
        for number in range(self.plan.rounds):
            for role, settings in variants.items():
                if number % _ROUNDS_PER_TRIAL[role] == 0 and (found := self._trial(role, settings)):
                    observed = {"rtt_ms": RTT_MS, "settings": settings, **asdict(found)}
                    record_sample(self.run, "failover", role, number, observed)
        for role, settings in variants.items():
            label = f"pauses of {role}"
            with surviving(self.run, self.progress, label, expected=bool(settings)), self.progress.step(label):
                pauses = PAUSES[2:4] if self.plan.is_smoke_test else PAUSES
                fencings = count_fencings(_distribution(role), settings, pauses, self._build(role))
                observed = {"rtt_ms": RTT_MS, "settings": settings, "fencings": fencings}
                record_sample(self.run, "pauses", role, 0, observed)

    def _build(self, role: str) -> str | None:
        return self.plan.distribution if role == "rackspan" else None

    def _best_sessions(self) -> Settings:
        """The timeouts with the shortest stalls. Too short a session fails its trial, as healthy brokers are fenced."""
        *candidates, fallback = SESSIONS
        tries = []
        for settings in [] if self.plan.is_smoke_test else candidates:
            found = self._trial("tuned", settings)
            tries.append((settings, found.rack_s + found.controller_rack_s if found else math.inf))
        best = min([(fallback, math.inf), *tries], key=lambda each: each[1])[0]
        record_search(self.run, "failover", "stock", RTT_MS, Found(best, tries))
        return best

    def _trial(self, role: str, settings: Settings) -> Stalls | None:
        distribution, number = _distribution(role), next(self._trials)
        label = f"failover trial {number}, of {distribution}" + (f" with {named(settings)}" if settings else "")
        with surviving(self.run, self.progress, label, expected=bool(settings)), self.progress.step(label):
            logs = self.run.logs / f"failover-{number}-{role}"
            found = stalls(distribution, self._rates.get(distribution), logs, settings, self._build(role))
            self._rates[distribution] = found.rate
            return found
        return None


def _distribution(role: str) -> str:
    return "rackspan" if role == "rackspan" else "stock"
