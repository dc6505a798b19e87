"""Translates a workload file of the OpenMessaging Benchmark into a workload of ours. Pure data.

Such a file describes only the load. The cluster and the modes, which that benchmark takes from a driver file, are fixed
here; a campaign can change them.
"""

import re
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Literal

from pydantic import BaseModel, Field

from harness.benchmark.load_plan import Load
from harness.benchmark.modes import QUORUM
from harness.benchmark.scale import MOST_RATE, OPTION, Size
from harness.benchmark.workload_sections import Blocks
from harness.common.errors import usage_error
from harness.common.validation import validated
from harness.input_files.models import Strict

_PAGE = "docs/reference/input-files.md"
_OWN_KEYS = {"apiVersion", "modes", "parts"}
_MARKS = {"partitionsPerTopic", "messageSize", "producersPerTopic", "producerRate", "testDurationMinutes"}
_ROUNDS = 10
_KEYS = {"NO_KEY": "none", "KEY_ROUND_ROBIN": "round-robin", "RANDOM_NANO": "uniform"}  # both have 10,000 keys
# A ramp is meant to saturate the machine.
_RAMP_STEPS, _RAMP_LIMITS = 12, {"send_lag_p99_ms": 50, "cpu_busy": 1, "steal": 0.25}
_CLUSTER = {"racks": "a:1,b:1,c:1", "controllers": 1, "profile": "kafka-defaults", "jvm": "full", "metrics": False}
# These loads write gigabytes a minute, and all replicas share one disk.
_KEPT_BYTES, _LEAST_SEGMENT_BYTES = 256 << 20, 1 << 20
_FREQUENT_RETENTION = {"log.retention.check.interval.ms": 5000}


@dataclass(frozen=True)
class Target:
    """Where a workload is to run: on an existing cluster, on stock Kafka, and scaled down to so many cores."""

    is_existing: bool = False
    is_stock: bool = False
    cores: int | None = None


class _File(Strict):
    """The keys and defaults of that benchmark."""

    name: str = ""
    topics: int = Field(ge=1)
    partitionsPerTopic: int = Field(ge=1)
    keyDistributor: Literal["NO_KEY", "KEY_ROUND_ROBIN", "RANDOM_NANO"] = "NO_KEY"
    messageSize: int = Field(ge=1)
    useRandomizedPayloads: bool = False
    randomBytesRatio: float = Field(0, ge=0, le=1)
    randomizedPayloadPoolSize: int = Field(0, ge=0)
    payloadFile: str | None = None
    subscriptionsPerTopic: int = Field(0, ge=0)
    consumerPerSubscription: int = Field(0, ge=0)
    producersPerTopic: int = Field(ge=1)
    producerRate: int = Field(0, ge=0)
    consumerBacklogSizeGB: int = Field(0, ge=0)
    backlogDrainRatio: float = Field(1, ge=0, le=1)
    testDurationMinutes: int = Field(ge=1)
    warmupDurationMinutes: int = Field(1, ge=0)

    @property
    def size(self) -> Size:
        readers = (self.subscriptionsPerTopic, self.consumerPerSubscription)
        groups, members = readers if all(readers) else (0, 1)
        return Size(self.producerRate, self.topics, self.partitionsPerTopic, self.producersPerTopic, groups, members)


def translated(path: Path, data: object, target: Target) -> object:
    """The data of our workload for a file of the OpenMessaging Benchmark, and any other data unchanged.

    Raises RackspanError (exit code 2).
    """
    if not isinstance(data, dict) or _OWN_KEYS & data.keys():
        return data
    if "driverClass" in data:
        raise usage_error(
            f"{path} is not a workload",
            observed="it is a driver file of the OpenMessaging Benchmark",
            do=f"pass a workload file of that benchmark, and see {_PAGE} for where a driver's settings go",
        )
    if not _MARKS & data.keys():
        return data
    do = f"correct this workload of the OpenMessaging Benchmark; {_PAGE} lists its keys"
    file = validated(_File, data, where=str(path), what="workload", begin=do, do=do)
    if changes := _changes(file):
        raise usage_error(
            f"{path} is an OpenMessaging Benchmark workload that `rackspan bench` cannot express",
            observed=f"it has {_listed({key: getattr(file, key) for key in changes})}",
            do=f"write {_listed(changes)} instead",
        )
    size = file.size if target.cores is None else file.size.fitted(file.messageSize, target.cores)
    if excesses := size.excesses():
        raise usage_error(
            f"{path} is too large for `rackspan bench`",
            observed=f"this OpenMessaging Benchmark workload has {' and '.join(excesses)}",
            do=f"add {OPTION} to fit it to this machine, or lower these values in the file",
        )
    return _workload(path, file, size, target)


def _limits(model: type[BaseModel], key: str) -> tuple[int, int]:
    """The lowest and highest whole value of a key of our workloads."""
    bounds = model.model_fields[key].metadata
    lowest = next((bound.ge for bound in bounds if hasattr(bound, "ge")), 1)
    return int(lowest), next(int(bound.le) for bound in bounds if hasattr(bound, "le"))


def _changes(file: _File) -> dict[str, int]:
    """The keys whose values no scale can express, each with the nearest value that our workloads can."""
    smallest, largest = _limits(Load, "size")
    nearest = {
        "messageSize": max(smallest, min(file.messageSize, largest)),
        "consumerBacklogSizeGB": 0,
        "testDurationMinutes": min(file.testDurationMinutes, _ROUNDS * _limits(Blocks, "seconds")[1] // 60),
        "warmupDurationMinutes": min(file.warmupDurationMinutes, _limits(Blocks, "warmup")[1] // 60),
    }
    return {key: value for key, value in nearest.items() if value != getattr(file, key)}


def _listed(values: dict[str, int]) -> str:
    *others, last = (f"`{key}: {value}`" for key, value in values.items())
    return f"{', '.join(others)} and {last}" if others else last


def _workload(path: Path, file: _File, size: Size, target: Target) -> dict[str, Any]:
    rates = [] if size.rate else _ramp_rates(file)
    load: dict[str, Any] = {"rate": size.rate or rates[0], "size": file.messageSize, "connections": size.producers}
    load |= {"keys": _KEYS[file.keyDistributor], "spread": "sticky"}
    load["compressibility"] = round(1 - file.randomBytesRatio, 6) if file.useRandomizedPayloads else 0
    is_stock = target.is_existing or target.is_stock  # an existing cluster may be stock Kafka
    workload: dict[str, Any] = {
        "name": _name(path),
        "about": _about(path, file),
        "topic": {"count": size.topics, "partitions": size.partitions},
        "load": load,
        "modes": [
            {"name": "one" if is_stock else "minisr", "role": "candidate", "acks": "1" if is_stock else QUORUM},
            {"name": "all", "role": "baseline", "acks": "all"},
        ],
        "record": "histogram",
        "blocks": {
            "rounds": _ROUNDS,
            "seconds": 60 * file.testDurationMinutes / _ROUNDS / max(1, len(rates)),
            "warmup": 60 * file.warmupDurationMinutes,
        },
    }
    if size.groups:
        workload["consumers"] = {"groups": size.groups, "members": size.members}
    if rates:
        workload |= {"ramp": {"rates": rates, "times": 100}, "limits": _RAMP_LIMITS}
    if size != file.size:
        workload["scaled_from"] = file.size
    if not target.is_existing:
        workload["cluster"] = _CLUSTER | {"settings": _FREQUENT_RETENTION}
        workload["topic"] |= {"leaders": ["a", "b", "c"], "settings": _topic_settings(size, is_stock)}
    return workload


def _ramp_rates(file: _File) -> list[float]:
    """Doubling rates, from one that a single core can carry."""
    first = replace(file.size, rate=MOST_RATE).fitted(file.messageSize, cores=1).rate
    return [first * 2**step for step in range(_RAMP_STEPS)]


def _topic_settings(size: Size, is_stock: bool) -> dict[str, int]:
    kept = max(_KEPT_BYTES // (size.topics * size.partitions), _LEAST_SEGMENT_BYTES)
    settings = {"min.insync.replicas": 2} | ({} if is_stock else {"min.insync.racks": 2})
    return settings | {"segment.bytes": kept, "retention.bytes": kept, "file.delete.delay.ms": 1000}


def _name(path: Path) -> str:
    return "-".join(["omb", *re.findall("[a-z0-9]+", path.stem.lower())])[:40].rstrip("-")


def _about(path: Path, file: _File) -> str:
    """Says where the load comes from, and how it differs from that of the OpenMessaging Benchmark."""
    sentences = [f'The load is that of the OpenMessaging Benchmark workload "{file.name or path.name}".']
    if file.payloadFile and not file.useRandomizedPayloads:
        sentences.append("Random bytes replace its payloadFile.")
    if file.useRandomizedPayloads and file.randomizedPayloadPoolSize:
        sentences.append("Each value has new random bytes, instead of one of randomizedPayloadPoolSize values.")
    if not file.producerRate:
        sentences.append("Its producerRate is 0, so the rate doubles until the producers fall behind.")
    unused = ["payloadFile"] if file.useRandomizedPayloads else ["randomBytesRatio", "randomizedPayloadPoolSize"]
    unused += ["backlogDrainRatio", *([] if file.size.groups else ["subscriptionsPerTopic", "consumerPerSubscription"])]
    if given := [key for key in unused if getattr(file, key) != _File.model_fields[key].default]:
        sentences.append(f"As in that benchmark, its other keys leave these without effect: {', '.join(given)}.")
    return " ".join(sentences)
