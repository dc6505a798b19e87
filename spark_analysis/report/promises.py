"""The promise of an acknowledgement in each acks mode, and what such a record survives (docs/reference/acks.md)."""

from collections.abc import Mapping, Sequence
from itertools import accumulate
from typing import Any

EARLY = ("min.insync.replicas", "-2")
_REPLICAS, RACKS, _SCOPE = "min.insync.replicas", "min.insync.racks", "acks.all.scope"
ELECTABLE_SETS = 2  # the level from which on partitions have them
STOCK = "stock"  # the distribution that knows nothing of racks


def topic_settings(workload: Mapping[str, Any], mode: Mapping[str, Any]) -> dict[str, Any]:
    """The settings that are in force for the topic of a mode: its own over the workload's, and on stock no racks."""
    settings = {**mode.get("cluster_defaults", {}), **workload["topic"]["settings"], **mode["topic"]}
    if mode.get("kind", mode.get("distribution")) == STOCK:
        settings.pop(RACKS, None)
    return settings


def required(settings: Mapping[str, Any]) -> tuple[int, int]:
    """The in-sync replicas and the racks that the settings of a topic require."""
    replicas, racks = (int(settings.get(name, 1)) for name in (_REPLICAS, RACKS))
    return replicas, racks


def waits(acks: str) -> bool:
    """True if the answer waits for any follower."""
    return acks not in ("0", "1")


def is_early(acks: str, settings: Mapping[str, Any]) -> bool:
    """True if the answer comes before every in-sync replica has the record."""
    return acks in EARLY or (acks == "all" and settings.get(_SCOPE) in EARLY)


def may_lag(acks: str, settings: Mapping[str, Any], level: int | None) -> bool:
    """True if a replica that lacks the record may be elected. From level 2 of rackspan.version on, only members of the
    electable set are; None, as in runs that do not say it, is a lower one.
    """
    return is_early(acks, settings) and (level or 1) < ELECTABLE_SETS


def has_set(mode: Mapping[str, Any]) -> bool:
    """True for a mode with acks=min.insync.replicas at a level of rackspan.version that has electable sets."""
    return mode.get("acks") in EARLY and (mode.get("level") or 1) >= ELECTABLE_SETS


def promise(acks: str, settings: Mapping[str, Any], level: int | None = None) -> str:
    """The promise of an acknowledgement, with the settings of the topic and the level of rackspan.version; empty where
    the settings are not known.
    """
    required = ", ".join(f"{name}={settings[name]}" for name in (_REPLICAS, RACKS) if name in settings)
    if not required:
        return ""
    if is_early(acks, settings):
        how = f"acks={acks}" if acks in EARLY else "acks=all, acks.all.scope=min.insync.replicas"
        if may_lag(acks, settings, level):
            return (
                f"{how} ({required}): that many in-sync replicas had the record; "
                "it is lost if a lagging replica becomes leader."
            )
        return f"{how} ({required}): every electable replica had the record; it survives leader changes and crashes."
    if acks == "all":
        return f"acks=all ({required}): all in-sync replicas had the record; it survives leader changes and crashes."
    return ""


def survives(
    acks: str, settings: Mapping[str, Any], level: int | None = None, layouts: Sequence[Sequence[int]] = ()
) -> str:
    """The loss, disks included, that a record survives after its acknowledgement, in any election and at least.

    `layouts` has the replicas in each rack, largest first, for each partition. With them, a minimum of replicas can
    imply a minimum of racks.
    """
    replicas, racks = required(settings)
    spanned = [1 + sum(held < replicas for held in accumulate(sizes[:-1])) for sizes in layouts]
    racks = max(racks, min(spanned, default=1))
    if not waits(acks) or (replicas < 2 and racks < 2):
        return "no broker"
    lost = _some(racks - 1, "rack") if racks > 1 else _some(replicas - 1, "broker")
    if layouts and replicas > racks > 1:
        lost += f" or {_some(replicas - 1, 'broker')}"
    return f"{lost}, unless a lagging replica is elected" if may_lag(acks, settings, level) else lost


def _some(number: int, what: str) -> str:
    return f"any {what}" if number == 1 else f"any {number} {what}s"
