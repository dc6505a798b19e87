"""The degrade in a topic's described settings, where min.insync.racks shows the declared value."""

import re

DEGRADE = "min.insync.racks.degrade"
_LOWERED = re.compile(r"to=(\d+),from=")


def settings_in_force(degrade: str | None) -> dict[str, str]:
    """The topic's own settings that this described value of the degrade stands for; none if it is not degraded."""
    found = _LOWERED.match(degrade or "")
    return {"min.insync.racks": found[1], DEGRADE: found.string} if found else {}
