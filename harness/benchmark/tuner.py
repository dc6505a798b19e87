"""Carries out the search of a workload, with a new producer for each try. The run's tables contain none of them."""

import math
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass, field, replace
from typing import Any

from harness.benchmark.modes import Mode
from harness.benchmark.search import Search, best_of, named
from harness.benchmark.workload import Workload
from harness.common.errors import RackspanError
from harness.common.progress import Progress
from harness.common.wait import pause
from harness.load.client import LoadClient, LoadClientError, acked_per_second, wait_answered
from harness.load.command import Produce
from harness.run_folder.run_folder import RunFolder

Start = Callable[[Produce], AbstractContextManager[LoadClient]]
_SCHEDULE_S = 1e7  # longer than any try


@dataclass
class Tuner:
    """`results` has one entry for each tuned mode, for the run's manifest."""

    workload: Workload
    progress: Progress
    results: list[dict[str, Any]] = field(default_factory=list)
    _searched: dict[str, dict[str, Any]] = field(default_factory=dict)

    @contextmanager
    def starting(self, run: RunFolder, label: str) -> Iterator[None]:
        """The step in which the modes start. With a search, the tries are its steps, and the run gets their results."""
        with nullcontext() if self.workload.search else self.progress.step(label):
            yield
        if self.results:
            run.update(spec=run.manifest["spec"] | {"search": self.results})

    def tuned(self, mode: Mode, produce: Produce, start: Start) -> Mode:
        """The mode with its best settings. `produce` is its producer without them. Raises RackspanError."""
        search = self.workload.search
        if search is None or not mode.tuned:
            return mode
        # A control must have the settings of the mode that it repeats.
        key = mode.model_dump_json(exclude={"name", "role", "label"})
        if key not in self._searched:
            self._searched[key] = self._search(search, mode, produce, start)
        result = self._searched[key]
        self.results.append({"role": mode.recorded_role, "objective": search.objective, **result})
        return mode.model_copy(update={"label": mode.shown, "settings": mode.settings | result["best"]})

    def _search(self, search: Search, mode: Mode, produce: Produce, start: Start) -> dict[str, Any]:
        blocks, ramp = self.workload.blocks, self.workload.ramp
        rate = ramp.rates[-1] if ramp and search.objective == "throughput" else produce.rate
        plain = replace(produce, rate=rate, duration=_SCHEDULE_S, histogram=True, consume=False)
        tries: list[dict[str, Any]] = []

        def cost(settings: dict[str, str]) -> float:
            value, failure = None, ""
            # The first try also warms up the brokers.
            settle = blocks.settle + (0 if tries else blocks.warmup)
            with self.progress.step(f"{mode.shown}: trying {named(settings)}"):
                try:
                    with start(replace(plain, properties={**plain.properties, **settings})) as client:
                        value = _measure(client, search, settle, search.seconds or blocks.seconds)
                except RackspanError as e:
                    failure = e.brief
            tries.append({"settings": settings, "value": value, "failure": failure})
            if value is None:
                self.progress.note(f"  warning: this try failed: {failure}")
                return math.inf
            return 1 / value if search.objective == "throughput" else value

        best = best_of(search.steps, cost, search.passes).settings
        if all(each["failure"] for each in tries):
            raise RackspanError(
                f"every try of the search for mode {mode.name} failed",
                observed=tries[0]["failure"],
                do="check the topic and producer settings of the mode, and that this user may write",
            )
        self.progress.note(f"{mode.shown}: best {search.objective} with {named(best)}")
        return {"best": best, "tries": tries}


def _measure(client: LoadClient, search: Search, settle: float, seconds: float) -> float:
    """Records per second, or the latency in µs. Raises LoadClientError if a record failed or none was measured."""
    client.resume()
    pause(settle)
    begun = client.begin("0/search")
    pause(seconds)
    rate = acked_per_second(begun, client.totals())
    client.pause()
    wait_answered(client)  # the slowest records count too
    ended = client.end()
    value = rate if search.objective == "throughput" else ended[f"{search.objective}_us"]
    if ended["errors"] or not value:
        observed = ", ".join(f"{records:,} {error}" for error, records in ended["errors"].items())
        raise LoadClientError("records were not acknowledged", observed=observed or "none was", do=f"read {client.log}")
    return float(value)
