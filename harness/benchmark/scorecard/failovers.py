"""The scorecard's failover trials, and the false alarms that are the price of short timeouts."""

import math
import time
from dataclasses import asdict, dataclass, field
from itertools import count

from harness.benchmark.campaign import Scorecard
from harness.benchmark.scorecard.failover_stalls import Stalls, stalls
from harness.benchmark.scorecard.loads import RTT_MS
from harness.benchmark.scorecard.needless_fencings import PAUSES, count_false_alarms
from harness.benchmark.scorecard.notes import record_sample, record_search, surviving
from harness.benchmark.scorecard.tuning import BEST_SESSIONS, SESSIONS
from harness.benchmark.search import Found, Settings, named
from harness.common.progress import Progress
from harness.run_folder.run_folder import RunFolder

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
                if number % _ROUNDS_PER_TRIAL[role] == 0:
                    self._recorded_trial(role, settings, number)
        self._pause(variants)

    def measure_known(self, deadline: float) -> None:
        """One trial of each variant, without a search. Rackspan gets more while they end before the monotonic time."""
        began = time.monotonic()
        self._recorded_trial("rackspan", {}, 0)
        trial_s = time.monotonic() - began
        self._recorded_trial("stock", {}, 0)
        for sessions in BEST_SESSIONS[-1:] if self.plan.is_smoke_test else BEST_SESSIONS:
            if self._recorded_trial("tuned", sessions, 0):
                break
        self._pause({"rackspan": {}, "stock": {}, "tuned": sessions})
        for number in range(1, math.ceil(self.plan.rounds / 2)):
            if time.monotonic() + trial_s < deadline:
                self._recorded_trial("rackspan", {}, number)

    def _recorded_trial(self, role: str, settings: Settings, number: int) -> bool:
        if found := self._trial(role, settings):
            record_sample(self.run, "failover", role, number, {"rtt_ms": RTT_MS, "settings": settings, **asdict(found)})
        return found is not None

    def _pause(self, variants: dict[str, Settings]) -> None:
        for role, settings in variants.items():
            label = f"pauses of {role}"
            with surviving(self.run, self.progress, label, expected=bool(settings)), self.progress.step(label):
                pauses = PAUSES[2:4] if self.plan.is_smoke_test else PAUSES
                found = count_false_alarms(_distribution(role), settings, pauses, self._build(role))
                record_sample(self.run, "pauses", role, 0, {"rtt_ms": RTT_MS, "settings": settings, **asdict(found)})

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
