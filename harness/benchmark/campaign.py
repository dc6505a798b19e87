"""Campaigns: several workloads, or the outage, one after the other, reported on one page. Pure data.

A workload's own file is a campaign of one part.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import cache, partial
from pathlib import Path
from typing import Any, Literal, get_args

from pydantic import Field, model_validator

from harness.benchmark import openmessaging, workload
from harness.benchmark.workload import Workload
from harness.common.errors import RackspanError, usage_error
from harness.common.validation import validated
from harness.input_files.errors import InvalidValue, unknown
from harness.input_files.located import overlaid, place_of
from harness.input_files.models import Strict
from harness.spec.cluster_spec import Name

Section = Literal["no-delay", "ordinary", "curves", "transactions", "failover", "price", "relay", "flush", "headline"]

_MOST_TRIALS = 1000  # of all parts together


class Part(Strict):
    """One workload of a campaign, with what is different about it here, or the outage scenario."""

    scenario: Literal["outage", "site-loss", "power-cut", "scorecard"] | None = Field(
        None,
        description="outage: measures rejected writes and when they resume; site-loss, power-cut: count lost records; "
        "scorecard: compares ordinary loads and failovers with stock Kafka",
    )
    sections: list[Section] = Field(
        default_factory=list, description="the sections of a scorecard; default: all but headline"
    )
    workload: str = Field("", description="a shipped workload, or a path relative to the campaign's folder")
    modes: list[str] = Field(default_factory=list, description="the modes to run; default: all")
    times: int = Field(1, ge=1, le=_MOST_TRIALS, description="number of trials, each on a new cluster")
    change: dict[str, Any] = Field(
        default_factory=dict, description="overrides for workload keys; nested mappings are merged"
    )

    @model_validator(mode="after")
    def _one(self) -> Part:
        if bool(self.workload) == bool(self.scenario) or (self.scenario and (self.modes or self.change)):
            raise ValueError("give either `workload`, optionally with `modes` and `change`, or `scenario` alone")
        if self.sections and self.scenario != "scorecard":
            raise ValueError("only the scenario scorecard has `sections`")
        if "headline" in self.sections and len(set(self.sections)) > 1:
            raise ValueError("the section headline repeats loads of the others, so it needs a part of its own")
        return self


class _File(Strict):
    apiVersion: Literal["rackspan/v1"] = "rackspan/v1"
    name: Name
    about: str = Field("", description="one sentence that describes the campaign")
    parts: list[Part] = Field(min_length=1, max_length=100)

    @model_validator(mode="after")
    def _few_trials(self) -> _File:
        if (trials := sum(part.times for part in self.parts)) > _MOST_TRIALS:
            raise InvalidValue(["parts"], f"{trials:,} trials exceed the limit of {_MOST_TRIALS:,}")
        return self


@dataclass(frozen=True)
class Outage:
    """The scenario of that name; `seconds` is the length of its stretches, None for its own."""

    name: str = "outage"
    backend: str = "local"
    seconds: float | None = None
    distribution: str = "rackspan"

    def changed(self, *, rounds: int | None, seconds: float | None, warmup: float | None) -> Outage:
        """A copy with stretches of that length; it has neither rounds nor a warm-up."""
        return self if seconds is None else replace(self, seconds=seconds)

    def on(self, backend: str | None) -> Outage:
        """A copy for another backend. Raises RackspanError (exit code 2) if the scenario cannot run on it."""
        if self.name in ("site-loss", "power-cut") and backend not in (None, "local"):
            raise usage_error(
                f"{self.name} needs the local backend", observed=f"backend {backend}", do="remove --backend"
            )
        return self if backend is None else replace(self, backend=backend)


@dataclass(frozen=True)
class Scorecard:
    """The scenario of that name; `seconds` is the length of a block."""

    name: str = "scorecard"
    backend: str = "netns"
    rounds: int = 6
    seconds: float = 2
    warmup: float = 60
    sections: tuple[Section, ...] = tuple(name for name in get_args(Section) if name != "headline")
    distribution: str = "rackspan"

    @property
    def is_smoke_test(self) -> bool:
        """With one round, the JVMs start fast, each search tries one alternative, and each curve has one point."""
        return self.rounds == 1

    def changed(self, *, rounds: int | None, seconds: float | None, warmup: float | None) -> Scorecard:
        """A copy with the lengths that are given."""
        warmup = self.warmup if warmup is None else warmup
        return replace(self, rounds=rounds or self.rounds, seconds=seconds or self.seconds, warmup=warmup)

    def on(self, backend: str | None) -> Scorecard:
        """Raises RackspanError (exit code 2) for another backend than its own."""
        if backend not in (None, self.backend):
            raise usage_error("scorecard needs the netns backend", observed=f"backend {backend}", do="remove --backend")
        return self


AnyPart = Workload | Outage | Scorecard


@dataclass(frozen=True)
class Campaign:
    """The input of `rackspan bench`: workloads in their order, a run folder each."""

    name: str
    parts: tuple[AnyPart, ...]

    def changed(self, *, rounds: int | None, seconds: float | None, warmup: float | None) -> Campaign:
        """A copy with other lengths in every part."""
        parts = tuple(w.changed(rounds=rounds, seconds=seconds, warmup=warmup) for w in self.parts)
        return replace(self, parts=parts)

    def with_controls(self) -> Campaign:
        """A copy in which every workload has a control, unless it declines one."""
        return replace(self, parts=tuple(p.with_control() if isinstance(p, Workload) else p for p in self.parts))

    def on(self, backend: str | None) -> Campaign:
        """A copy for another backend, or for those that its parts name; each must be able to do what its part needs.

        Raises RackspanError (exit code 4).
        """
        parts = (p.on(backend or p.cluster.backend) if isinstance(p, Workload) else p.on(backend) for p in self.parts)
        return replace(self, parts=tuple(parts))


def load(name: str, model: type[Workload] = Workload, *, on_stock: bool = False, cores: int | None = None) -> Campaign:
    """A shipped campaign or workload by name, or one in a file; `model` is the kind of its workloads.

    An OpenMessaging workload is translated for stock Kafka if `on_stock`, and scaled down to `cores` if they are given.
    Raises RackspanError (exit code 2).
    """
    target = openmessaging.Target(model is not Workload, on_stock, cores)
    read = cache(partial(_document, target=target))  # Many parts can name one file.
    path, data = read(name)
    if not isinstance(data, dict) or "parts" not in data:
        only = workload.checked(data, str(path), model)
        return Campaign(only.name, (only,))
    file = validated(
        _File,
        data,
        where=str(path),
        what="campaign",
        begin="begin with `apiVersion: rackspan/v1`, `name:` and `parts:`, as campaigns/near-far.yaml does",
        do="correct it; docs/reference/input-files.md describes the keys",
    )
    parts = [(part.times, _part(path, data, number, part, model, read)) for number, part in enumerate(file.parts)]
    return Campaign(file.name, tuple(one for times, one in parts for _ in range(times)))


def _document(name: str, target: openmessaging.Target) -> tuple[Path, object]:
    path, data = workload.document(name)
    return path, openmessaging.translated(path, data, target)


def _part(
    campaign: Path,
    written: dict[str, Any],
    number: int,
    part: Part,
    model: type[Workload],
    read: Callable[[str], tuple[Path, object]],
) -> AnyPart:
    where = f"parts.{number} of {campaign}"
    place = place_of(written, ["parts", number])
    line = f"line {place.line}: " if place else ""
    if part.scenario is not None and model is not Workload:
        observed = f"{line}no fault is injected into an existing cluster"
        raise usage_error(f"{where} is not valid", observed=observed, do="remove it, or run without --bootstrap-server")
    if part.scenario is not None:
        if part.scenario != "scorecard":
            return Outage(part.scenario)
        return Scorecard(sections=tuple(dict.fromkeys(part.sections))) if part.sections else Scorecard()
    by_path = workload.is_yaml(Path(part.workload))
    path, data = read(str(campaign.parent / part.workload) if by_path else part.workload)
    if isinstance(data, dict) and "parts" in data:
        raise usage_error(
            f"{where} is not valid", observed=f"{line}{path.name} is a campaign itself", do="list its workloads instead"
        )
    base = workload.checked(data, str(path), model)  # says what is wrong with the file itself before any change
    assert isinstance(data, dict)
    if part.modes:
        names = [mode.name for mode in base.modes]
        for name in part.modes:
            if name not in names:
                observed = f"{line}modes: {unknown(name, names, 'mode')}"
                raise usage_error(f"{where} is not valid", observed=observed, do="name modes of that workload")
        chosen = [mode for mode, name in zip(data["modes"], names, strict=True) if name in part.modes]
        data = overlaid(data, {"modes": chosen})
    try:
        # Unlike part.change, the data of the file knows its lines.
        return workload.checked(merged(data, written["parts"][number].get("change", {})), where, model)
    except RackspanError as e:
        raise usage_error(e.what, observed=e.observed, do=f"correct the part's changes to workload {base.name}") from e


def merged(base: Mapping[str, Any], change: Mapping[str, Any]) -> dict[str, Any]:
    """`base` with the values of `change`; mappings in both are merged in the same way."""
    out = overlaid(base, change)
    for key, value in change.items():
        if isinstance(value, dict) and isinstance(base.get(key), dict):
            out[key] = merged(base[key], value)
    return out
