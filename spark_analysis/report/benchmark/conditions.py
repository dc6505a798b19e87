"""The conditions of a benchmark beyond its rate: values, keys, measured compression, and the racks of its replicas."""

from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import PurePath
from statistics import median
from typing import Any


def compression(events: Sequence[Mapping[str, Any]], modes: Sequence[Mapping[str, Any]]) -> list[dict[str, Any]]:
    """For each mode that recorded it, the factor by which its producers compressed their batches."""
    blocks = [e["data"] for e in events if e["name"] == "block" and e["data"].get("compression_rate")]
    return [
        {"role": mode["role"], "mode": mode["label"], "factor": 1 / median(rates)}
        for mode in modes
        if (rates := [block["compression_rate"] for block in blocks if block["role"] == mode["role"]])
    ]


def build_findings(spec: Mapping[str, Any]) -> list[str]:
    """Sentences on how Rackspan ran: the conditions that the run states, and any build that took its place."""
    stated = list(spec.get("conditions", ()))
    build = (spec.get("campaign") or {}).get("build")
    if not build:
        return stated
    base = "Rackspan" if build["kind"] == "rackspan" else "stock Kafka"
    named = f"{build['name']} ({build['version']}, based on {base})"
    return [f"The build {named} ran wherever this page says Rackspan.", *stated]


def findings(spec: Mapping[str, Any], compressed: Sequence[Mapping[str, Any]]) -> list[str]:
    """Sentences on the records; none for runs that did not record their kind."""
    if "keys" not in spec:
        return []
    load = spec["workload"]["load"]
    values = f"{load['size']:,} random bytes"
    if load["payload_file"]:
        values = f"the lines of {PurePath(load['payload_file']).name}"
    elif load["compressibility"]:
        values = f"{load['size']:,} bytes, {100 * load['compressibility']:.3g} % zeros and otherwise random"
    keys = "no keys" if spec["keys"] == "none" else f"{load['key_count']:,} {spec['keys']} keys"
    factors = "; ".join(f"{row['factor']:.2f} to 1 with {row['mode']}" for row in compressed)
    if all(row["factor"] == 1 for row in compressed):
        factors = "none" if compressed else "unknown"
    keys += " and Kafka's sticky partitioner" if spec["keys"] == "none" and load.get("spread") == "sticky" else ""
    found = [f"Values are {values}, with {keys}. Measured compression in the producers: {factors}."]
    if spec.get("consumed") and not _unread(spec):
        found.append("Every consumer group read every acknowledged record.")
    return found + _flushing(spec["workload"])


def _flushing(workload: Mapping[str, Any]) -> list[str]:
    """A sentence if only some of the modes flush."""
    flushed = [mode["label"] for mode in workload.get("modes", ()) if _flushes(workload, mode)]
    others = [mode["label"] for mode in workload.get("modes", ()) if mode["label"] not in flushed]
    if not flushed or not others:
        return []
    return [f"Only some modes flush before they acknowledge: {'; '.join(flushed)}. These do not: {'; '.join(others)}."]


def _flushes(workload: Mapping[str, Any], mode: Mapping[str, Any]) -> bool:
    of_topics = workload.get("topic", {}).get("settings", {})
    settings = {**mode.get("cluster_defaults", {}), **of_topics, **mode.get("topic", {})}
    if settings.get("flush.messages") == "1":
        return True
    by_racks = int(settings.get("min.insync.racks", 1)) > 1
    is_on = str(settings.get("flush.before.ack") or by_racks).lower() == "true"
    return is_on and (mode.get("level") or 0) >= 4 and mode.get("acks") not in ("0", "1")


def warnings(spec: Mapping[str, Any]) -> list[str]:
    """Sentences on a workload that was scaled down, and on consumer groups that missed records."""
    return [*([spec["scale"]] if spec.get("scale") else []), *_unread(spec)]


def _unread(spec: Mapping[str, Any]) -> list[str]:
    return [
        f"A consumer group of mode {row['producer']} read only {least:,} of {row['acked']:,} acknowledged records."
        for row in spec.get("consumed", [])
        if (least := min(row["consumed_by_group"])) < row["acked"]
    ]


def replicas_by_rack(spec: Mapping[str, Any], mode: Mapping[str, Any]) -> list[list[int]]:
    """For each different partition of a mode, its number of replicas in each rack; nothing if a rack is unknown.

    Where the assignment was not recorded, every broker counts as a replica, which never overstates the racks spanned.
    """
    racks = spec.get("broker_racks") or {}
    partitions = mode.get("replicas") or spec.get("replicas") or [list(racks)]
    counted = [Counter(racks.get(str(broker)) for broker in replicas) for replicas in partitions]
    if not all(each and all(each) for each in counted):
        return []
    return [list(sizes) for sizes in sorted({tuple(sorted(each.values(), reverse=True)) for each in counted})]
