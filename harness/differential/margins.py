"""How much worse than the baseline each figure may be. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from harness.differential.draws import NARROW, Draw
from harness.differential.operations import ELECTION_COUNTS, HOLD_SECONDS, PAUSE_COUNTS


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


def margins(draw: Draw) -> dict[str, Margin]:
    pauses = sum(PAUSE_COUNTS.get(name, 0) for name in draw.operations)
    elections = sum(ELECTION_COUNTS.get(name, 0) for name in draw.operations)
    # A known limit: a leader cannot tell a follower that takes seconds to receive one response from a paused one.
    starved = HOLD_SECONDS if draw.saturates and NARROW in draw.operations else 0
    latency = Margin(2, 0.1, is_timed=True)
    return {
        "lost records": Margin(0, 0),
        "other anomalies": Margin(0, 0),
        "failed records": Margin(1, 0),
        # In stock Kafka, an election may or may not catch one request at each of the three leaders.
        "duplicated batches": Margin(1, elections * min(3, draw.partitions)),
        "MB over quota": Margin(1, 2),  # two requests
        "live heap MB": Margin(1.25, 25),  # the budget for recent batches
        # Early removal takes a paused follower out on purpose, until it has caught up.
        "under-replicated s": Margin(1.5, 2 + 1.5 * pauses + starved, is_timed=True),
        "follower lag s": Margin(2, 2, is_timed=True),
        "longest wait s": Margin(2, 2, is_timed=True),
        "main producer median s": latency,
        "small producer median s": latency,
        "quiet topic median s": latency,
        "read delay s": latency,
        "MB/s": Margin(0.5, 0, is_timed=True, is_minimum=True),
    }


def compare(draw: Draw, candidate: Mapping[str, float], baseline: Mapping[str, float]) -> list[Finding]:
    """The figures in which the candidate is worse. Loss and anomalies count even without figures of the baseline."""
    findings = []
    for figure, margin in margins(draw).items():
        if figure in candidate and (figure in baseline or margin.factor == 0):
            ours, theirs = candidate[figure], baseline.get(figure, 0)
            limit = round(theirs * margin.factor + margin.slack, 3)
            if ours < limit if margin.is_minimum else ours > limit:
                findings.append(Finding(figure, ours, theirs, limit, margin.is_timed))
    return findings
