"""The expected length of a scorecard on two idle cores."""

from __future__ import annotations

from harness.benchmark.campaign import Scorecard, Section

# Seconds for starts and searches, the number of warm-ups, and for each round the fixed seconds and the blocks.
_SECTIONS: dict[Section, tuple[float, float, float, float]] = {
    "no-delay": (40, 16, 2, 6),
    "ordinary": (310, 17, 16, 26),
    "curves": (280, 1.3, 0, 0),
    "transactions": (380, 16, 20, 40),
    "failover": (300, 0, 113, 0),
}


def expected_seconds(plan: Scorecard) -> float:
    return sum(
        once + warm_ups * plan.warmup + plan.rounds * (fixed + blocks * plan.seconds)
        for once, warm_ups, fixed, blocks in (_SECTIONS[name] for name in plan.sections)
    )
