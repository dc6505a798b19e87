"""The expected length of a scorecard on two idle cores."""

from itertools import accumulate

from harness.benchmark.campaign import Scorecard, Section

# Seconds for starts and searches, the number of warm-ups, and for each round the fixed seconds and the blocks.
_Cost = tuple[float, float, float, float]
# The failover ends with as many further trials as fit, which make up for an error of the forecast.
HEADLINE: dict[str, _Cost] = {
    "warm-up": (55, 2.4, 0, 0),
    "0 and 2 ms": (20, 1.3, 3.5, 6.25),
    "20 and 40 ms": (30, 1.6, 13, 13.5),
    "transactions": (35, 0.4, 4, 1),
    "relay": (50, 0.4, 8, 5.5),
    "failover": (330, 0, 10, 0),
}
_SECTIONS: dict[Section, list[_Cost]] = {
    "no-delay": [(40, 16, 2, 6)],
    "ordinary": [(330, 20, 20, 32)],
    "curves": [(340, 1.3, 0, 0)],
    "transactions": [(400, 17, 26, 52)],
    "failover": [(300, 0, 113, 0)],
    "price": [(60, 15, 11, 23)],
    "relay": [(50, 0.4, 16, 11)],
    "flush": [(100, 12, 50, 32)],
    "headline": list(HEADLINE.values()),
}


def expected_seconds(plan: Scorecard) -> float:
    return sum(_seconds(plan, cost) for name in plan.sections for cost in _SECTIONS[name])


def headline_ends(plan: Scorecard) -> dict[str, float]:
    """The seconds from the start of the headline section to the end of each of its parts."""
    return dict(zip(HEADLINE, accumulate(_seconds(plan, cost) for cost in HEADLINE.values()), strict=True))


def _seconds(plan: Scorecard, cost: _Cost) -> float:
    once, warm_ups, fixed, blocks = cost
    return once + warm_ups * plan.warmup + plan.rounds * (fixed + blocks * plan.seconds)
