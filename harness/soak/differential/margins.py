"""How much worse than the baseline each figure may be. Pure.

Counts have fixed margins. Those of timed figures follow from a control, in which the baseline plays against itself.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace

from harness.soak.differential.draws import Draw
from harness.soak.differential.operations import ELECTION_COUNTS, PAUSE_COUNTS

# The greatest factor between the two sides of a control, by kind of load and figure.
Noise = Mapping[str, Mapping[str, float]]

SATURATING, LIGHTER = "saturating loads", "lighter loads"
CONTROL_DRAWS = 5  # of a kind of load, below which a control says too little
# The greatest difference of a few draws is an estimate, which other draws of the same build would often exceed.
_HEADROOM = 1.5
_UNDER_REPLICATED = "under-replicated s"
# Early removal takes a paused follower out on purpose, until it has caught up.
_SECONDS_PER_PAUSE = 1.5


@dataclass(frozen=True)
class Margin:
    """The limit is the baseline times `factor`, plus `slack`. A busy machine can distort a figure that `is_timed`."""

    factor: float
    slack: float
    is_timed: bool = False
    is_minimum: bool = False


@dataclass(frozen=True)
class Finding:
    """A figure beyond its limit."""

    figure: str
    candidate: float
    baseline: float
    limit: float
    is_timed: bool

    def __str__(self) -> str:
        return f"{self.figure}: {self.candidate:g}, compared with {self.baseline:g} (limit {self.limit:g})"


@dataclass(frozen=True)
class _Timed:
    """A difference below `resolution` never counts. However noisy the control is, no margin exceeds `widest`."""

    resolution: float
    widest: Margin

    def margin(self, noise: float | None) -> Margin:
        if noise is None:
            return self.widest
        factor = 1 + _HEADROOM * (noise - 1)
        if self.widest.is_minimum:
            tight = replace(self.widest, factor=1 / factor, slack=-self.resolution)
            return tight if tight.factor > self.widest.factor else self.widest
        factor = min(factor, self.widest.factor)
        return replace(self.widest, factor=factor, slack=factor * self.resolution)


_LATENCY = _Timed(0.01, Margin(2, 0.1, is_timed=True))
_TIMED = {
    _UNDER_REPLICATED: _Timed(1, Margin(1.5, 2, is_timed=True)),
    "follower lag s": _Timed(0.5, Margin(2, 2, is_timed=True)),  # two samples
    "longest wait s": _Timed(0.5, Margin(2, 2, is_timed=True)),
    "main producer median s": _LATENCY,
    "small producer median s": _LATENCY,
    "quiet topic median s": _LATENCY,
    "transactional median s": _LATENCY,
    "read delay s": _LATENCY,
    "MB/s": _Timed(0.1, Margin(0.5, 0, is_timed=True, is_minimum=True)),  # one record of the largest size
}
TIMED_FIGURES = tuple(_TIMED)


def kind_of(draw: Draw) -> str:
    """Saturating loads vary far more, and must not widen the margins of the others."""
    return SATURATING if draw.saturates else LIGHTER


def controlled(draws: Iterable[Draw]) -> list[Draw]:
    """The draws whose kind of load occurs often enough for a control."""
    found = list(draws)
    kinds = [kind_of(draw) for draw in found]
    return [draw for draw in found if kinds.count(kind_of(draw)) >= CONTROL_DRAWS]


def noise_of(control: Mapping[Draw, tuple[Mapping[str, float], Mapping[str, float]]]) -> Noise:
    """The factors with which either side of every draw would pass against the other."""
    noise: dict[str, dict[str, float]] = {}
    for draw in controlled(control):
        one, other = control[draw]
        factors = noise.setdefault(kind_of(draw), {})
        for figure, timed in _TIMED.items():
            if figure in one and figure in other:
                low, high = sorted((one[figure], other[figure]))
                factors[figure] = max(factors.get(figure, 1), round(high / (low + timed.resolution), 3))
    return noise


def timed_margins(noise: Mapping[str, float]) -> dict[str, Margin]:
    """The margins for the noise of one kind of load. A figure without any gets its widest margin."""
    return {figure: timed.margin(noise.get(figure)) for figure, timed in _TIMED.items()}


def margins(draw: Draw, noise: Noise | None = None) -> dict[str, Margin]:
    pauses = sum(PAUSE_COUNTS.get(name, 0) for name in draw.operations)
    elections = sum(ELECTION_COUNTS.get(name, 0) for name in draw.operations)
    timed = timed_margins((noise or {}).get(kind_of(draw), {}))
    shrunk = timed[_UNDER_REPLICATED]
    return {
        "lost records": Margin(0, 0),
        "lost unreplicated records": Margin(1, 0),  # those that the producer's acks allow to be lost
        "other anomalies": Margin(0, 0),
        "failed records": Margin(1, 0),
        # In stock Kafka, an election may or may not catch one request at each of the three leaders.
        "duplicated batches": Margin(1, elections * min(3, draw.partitions)),
        "MB over quota": Margin(1, 2),  # two requests
        "live heap MB": Margin(1.25, 25),  # the budget for recent batches
        "leader changes": Margin(1, 0, is_timed=True),  # a starved broker can be fenced early
        **timed,
        _UNDER_REPLICATED: replace(shrunk, slack=shrunk.slack + _SECONDS_PER_PAUSE * pauses),
    }


def compare(
    draw: Draw, candidate: Mapping[str, float], baseline: Mapping[str, float], noise: Noise | None = None
) -> list[Finding]:
    """The figures in which the candidate is worse. Loss and anomalies count even without figures of the baseline."""
    findings = []
    for figure, margin in margins(draw, noise).items():
        if figure in candidate and (figure in baseline or margin.factor == 0):
            ours, theirs = candidate[figure], baseline.get(figure, 0)
            limit = round(theirs * margin.factor + margin.slack, 3)
            if ours < limit if margin.is_minimum else ours > limit:
                findings.append(Finding(figure, ours, theirs, limit, margin.is_timed))
    return findings
