"""The bytes that one record costs, from the counters that a block recorded."""

from collections.abc import Mapping
from typing import Any


def bytes_per_record(counted: Mapping[str, Any] | None) -> dict[str, float]:
    """The bytes between all racks in both directions, and on the disk of one replica. Empty without a record."""
    if not counted or not counted["records"]:
        return {}
    return {
        "between_racks": sum(counted["into_racks"].values()) / counted["records"],
        "on_disk": counted["on_disk"] / counted["replicas"] / counted["records"],
    }
