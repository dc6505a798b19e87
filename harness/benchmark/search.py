"""The search for the best settings: its plan in a workload, and the order in which settings are tried. Pure."""

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Annotated, Literal

from pydantic import BeforeValidator, Field, TypeAdapter, ValidationError

from harness.benchmark.modes import LoadSettings
from harness.input_files.errors import InvalidValue
from harness.input_files.models import Strict
from harness.input_files.values import Seconds

Settings = Mapping[str, str]
# Alternatives of which at most one applies.
Step = Sequence[Settings]
Objective = Literal["p50", "p99", "throughput"]
# A smaller gain does not replace the best settings so far, because one block cannot tell it from noise.
MARGIN = 0.03
_MOST_VALUES = 20
_SETTINGS: TypeAdapter[dict[str, str]] = TypeAdapter(LoadSettings)


def _as_texts(settings: object) -> object:
    if not isinstance(settings, dict):
        return settings
    return {str(name): _texts(str(name), values) for name, values in settings.items()}


def _texts(name: str, values: object) -> list[str]:
    if not isinstance(values, list) or not 1 <= len(values) <= _MOST_VALUES:
        raise InvalidValue([name], f"expected a list of 1 to {_MOST_VALUES} values to try, such as [0, 25]")
    try:
        return list(dict.fromkeys(_SETTINGS.validate_python({name: value})[name] for value in values))
    except ValidationError as e:
        raise InvalidValue([name], e.errors()[0]["msg"].removeprefix("Value error, ")) from None


class Search(Strict):
    """The producer settings that each mode with `tuned: true` tries before the rounds begin."""

    objective: Objective = Field("p50", description="the lowest p50 or p99 latency, or the highest throughput")
    settings: Annotated[dict[str, list[str]], BeforeValidator(_as_texts)] = Field(
        min_length=1, max_length=20, description="the values to try, by setting"
    )
    seconds: Seconds | None = Field(None, gt=0, le=3600, description="of each try; by default those of a block")
    passes: int = Field(2, ge=1, le=10, description="at most so many passes over all settings")

    @property
    def steps(self) -> list[Step]:
        """One step for each setting."""
        return [[{name: value} for value in values] for name, values in self.settings.items()]

    @property
    def most_tries(self) -> int:
        """An upper bound of the tries of one mode."""
        sizes = [len(values) for values in self.settings.values()]
        return min(1 + self.passes * sum(sizes), math.prod(size + 1 for size in sizes))


@dataclass(frozen=True)
class Found:
    """The winner of a search, which is empty if no change helped, and all tries with their costs."""

    settings: dict[str, str]
    tries: list[tuple[dict[str, str], float]]


def best_of(steps: Sequence[Step], cost: Callable[[dict[str, str]], float], passes: int = 1) -> Found:
    """Starts without changes, and keeps the cheapest alternative of each step while it tries the next step.

    A cost is positive, and infinite for a failed try. No combination is tried twice. The winner's cost is biased by its
    selection, so it has to be measured again.
    """
    costs: dict[frozenset[tuple[str, str]], float] = {}
    tries = []

    def cost_of(choices: Sequence[Settings]) -> float:
        settings = _merged(choices)
        key = frozenset(settings.items())
        if key not in costs:
            costs[key] = cost(settings)
            tries.append((settings, costs[key]))
        return costs[key]

    best: list[Settings] = [{} for _ in steps]
    cost_of(best)
    for _ in range(passes):
        for number, step in enumerate(steps):
            challenger = min(([*best[:number], choice, *best[number + 1 :]] for choice in ({}, *step)), key=cost_of)
            if cost_of(challenger) < (1 - MARGIN) * cost_of(best):
                best = challenger
    return Found(_merged(best), tries)


def _merged(choices: Sequence[Settings]) -> dict[str, str]:
    return {name: value for choice in choices for name, value in choice.items()}


def named(settings: Settings) -> str:
    """The settings as text for a progress line."""
    return ", ".join(f"{name}={value}" for name, value in settings.items()) or "no change"
