"""The published limits: conditions in which level 3 is known to be slower than stock Kafka, and by how much. Pure.

`PUBLISHED` equals the table "Timing limits" in docs/reference/guarantees.md.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from harness.soak.differential.draws import NARROW, Draw
from harness.soak.differential.margins import TIMED_FIGURES, Finding

_DURATIONS = tuple(figure for figure in TIMED_FIGURES if figure.endswith(" s"))
_LISTS = ("extras", "operations")


@dataclass(frozen=True)
class Limit:
    """`figure` may be `factor` times the baseline's in the draws whose fields have the values in `when`.

    A draw may have further extras and operations. Only a duration can have a limit, never a count of records.
    """

    when: Mapping[str, Any]
    figure: str
    factor: float

    def __post_init__(self) -> None:
        if self.figure not in _DURATIONS:
            raise ValueError(f"{self.figure!r} cannot have a limit: choose one of {', '.join(_DURATIONS)}")

    @property
    def condition(self) -> str:
        values = {name: " and ".join(value) if name in _LISTS else value for name, value in self.when.items()}
        return "; ".join(f"{name}: {value}" for name, value in values.items())

    def applies_to(self, draw: Draw, figure: str) -> bool:
        return figure == self.figure and all(
            set(value) <= set(getattr(draw, name)) if name in _LISTS else value == getattr(draw, name)
            for name, value in self.when.items()
        )

    def allows(self, finding: Finding) -> bool:
        return finding.candidate <= round(finding.baseline * self.factor, 6)

    def __str__(self) -> str:
        return f"{self.factor:g} x baseline ({self.condition})"


PUBLISHED = (
    Limit({"load": "saturating", "operations": (NARROW,)}, "longest wait s", 2.5),
    Limit({"load": "saturating", "operations": (NARROW,)}, "follower lag s", 4),
    Limit({"load": "saturating", "size": 999_000, "operations": (NARROW,)}, "read delay s", 2),
)
