"""The file of gates: what a report must show for a change to pass, as YAML; every key is checked when it is read."""

from pathlib import Path
from typing import Literal

from pydantic import Field, field_validator, model_validator

from harness.input_files import reader
from harness.input_files.errors import InputError, InvalidValue
from harness.input_files.models import Strict, validate
from spark_analysis.errors import USAGE, AnalysisError
from spark_analysis.statistics.verdict_words import BEYOND, FLOOR_MET, GOAL_MET, IMPROVED, REGRESSED, WITHIN_NOISE

_VERDICTS = {"ratio": (IMPROVED, REGRESSED), "goal": (GOAL_MET, FLOOR_MET, BEYOND)}
_REMOVED_KINDS = {"void": "invalid", "left out": "skipped"}
_BOUNDS = ("at_most", "at_least")
# The keys that each kind of gate evaluates, apart from name, of, verdict and unknown.
_KEYS = {
    "ratio": ("run", "mode", "quantile", "part", *_BOUNDS),
    "goal": ("run", "goal"),
    "lost": ("run", *_BOUNDS),
    "invalid": ("run", *_BOUNDS),
    "skipped": _BOUNDS,
}


class Gate(Strict):
    """One requirement on every run of a name. A bound is about the full 95 % interval, made wider by the noise of the
    run, not about its middle: all of it must lie inside.
    """

    name: str = Field(min_length=1, description="the requirement, as text")
    of: Literal["ratio", "goal", "lost", "invalid", "skipped"]
    run: str = Field(
        "*", description="name of the runs it is about, with * and ?; each must have the value, unless it is * alone"
    )
    goal: str = Field("", pattern=r"^(P\d)?$", description="of a goal: its id")
    mode: str = Field("candidate", description="of a ratio: role of the mode that is compared with the baseline")
    quantile: str = Field("p99", pattern=r"^p\d\d(\.\d{1,2})?$", description="of a ratio: its percentile")
    part: Literal["quiet", "fault"] = Field("quiet", description="of a ratio: before or during the fault")
    at_most: float | None = None
    at_least: float | None = None
    verdict: list[str] = Field(default_factory=list, description="the verdicts that pass")
    unknown: Literal["missed", "met"] = Field("missed", description="outcome where the report has no value")

    @model_validator(mode="after")
    def _fits(self) -> Gate:
        known = _VERDICTS.get(self.of, ())
        for verdict in self.verdict:
            if verdict == WITHIN_NOISE and self.of == "ratio":
                raise InvalidValue(
                    ["verdict"],
                    f"any noisy run is `{WITHIN_NOISE}`; replace the verdict by bounds, such as `at_most: 1.1` and "
                    "`at_least: 0.91`",
                )
            if verdict not in known:
                raise ValueError(f"{self.of} has no verdict {verdict!r}; known: {', '.join(known) or 'none'}")
        if self.of == "goal" and not self.goal:
            raise ValueError("a goal needs its id, as `goal: P2`")
        if self.of != "goal" and self.at_most is None and self.at_least is None and not self.verdict:
            raise ValueError("nothing is demanded: give at_most, at_least or verdict")
        return self

    @field_validator("of", mode="before")
    @classmethod
    def _current_kind(cls, value: object) -> object:
        if isinstance(value, str) and value.lower() in _REMOVED_KINDS:
            raise ValueError(f"`{value}` was removed; write `of: {_REMOVED_KINDS[value.lower()]}`")
        return value

    @field_validator("goal", mode="before")
    @classmethod
    def _upper_case(cls, value: object) -> object:
        return value.upper() if isinstance(value, str) else value

    @field_validator("mode", "quantile", "verdict", mode="before")
    @classmethod
    def _lower_case(cls, value: object) -> object:
        if isinstance(value, list):
            return [item.lower() if isinstance(item, str) else item for item in value]
        return value.lower() if isinstance(value, str) else value

    @model_validator(mode="after")
    def _keys_apply(self) -> Gate:
        for key in (*_KEYS["ratio"], "goal"):
            if key not in _KEYS[self.of] and getattr(self, key) != Gate.model_fields[key].default:
                raise InvalidValue([key], f"this key has no effect with `of: {self.of}`; remove it")
        return self


class Gates(Strict):
    """A file of gates."""

    apiVersion: Literal["rackspan/v1"] = "rackspan/v1"
    gates: list[Gate] = Field(min_length=1)


def load(path: Path) -> Gates:
    """Returns the gates in a YAML file. Raises AnalysisError (exit code 2) with the line and cause of each problem."""
    try:
        return validate(
            Gates,
            reader.read(path, "gates"),
            where=str(path),
            what="gate file",
            begin="begin with `gates:` and a list, as docs/results/gates.yaml does",
            do="correct it; docs/reference/input-files.md describes the keys",
        )
    except InputError as e:
        raise AnalysisError(e.what, observed=e.observed, do=e.do, code=USAGE) from None
