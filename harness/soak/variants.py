"""The kinds of load that cycles have in turn. Pure."""

from collections.abc import Sequence
from typing import Literal

from harness.soak.schedule import MINIMUMS, ScheduledFault

Variant = Literal["", "one rack", "acks=1"]
WORDS: dict[Variant, str] = {"one rack": "a topic that requires one rack", "acks=1": "a producer with acks=1"}


def variant_of(cycle: int, faults: Sequence[ScheduledFault], *, one_broker_each: bool) -> Variant:
    """Every third cycle has each, because both turn off parts of level 3 that the other cycles test.

    With one broker in each rack, min.insync.replicas=2 promises as much as two racks, unless a fault changes a minimum
    or needs the flush.
    """
    if cycle % 3 == 0:
        return "acks=1"
    keeps_minimums = not any(fault.what in ("degrade", "blackout", *MINIMUMS) for fault in faults)
    return "one rack" if cycle % 3 == 2 and one_broker_each and keeps_minimums else ""
