"""Names of nodes, from racks and counts."""

import re
from collections.abc import Mapping


def rack_label(rack: str) -> str:
    """Returns the rack's name in a form that is safe in file and host names: `dc1/Rack_2` becomes `dc1-rack-2`."""
    return re.sub("[^a-z0-9-]", "-", rack.lower()).strip("-")


def broker_name(rack: str, number: int) -> str:
    """Returns `a1` for rack a, with a dash before the number if the rack's name ends with a digit."""
    label = rack_label(rack)
    return f"{label}-{number}" if label[-1].isdigit() else f"{label}{number}"


def controller_name(number: int) -> str:
    """`ctrl-1` for the first controller."""
    return f"ctrl-{number}"


def broker_names(racks: Mapping[str, int]) -> list[str]:
    """Brokers rack by rack."""
    return [broker_name(rack, n) for rack, count in racks.items() for n in range(1, count + 1)]


def controller_names(controllers: int) -> list[str]:
    """Controllers by number."""
    return [controller_name(n) for n in range(1, controllers + 1)]
