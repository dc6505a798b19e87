"""Translates a workload file of the OpenMessaging Benchmark into a workload of ours. Pure data.

Such a file describes only the load. The cluster and the modes, which that benchmark takes from a driver file, are fixed
here; a campaign can change them.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any, Literal

from pydantic import BaseModel, Field

from harness.benchmark.load_plan import Load
from harness.benchmark.modes import QUORUM
from harness.benchmark.workload import Blocks, TopicPlan
from harness.common.errors import usage_error
from harness.common.validation import Strict, validated

_PAGE = "docs/reference/input-files.md"
_OWN_KEYS = {"apiVersion", "modes", "parts"}
_MARKS = {"partitionsPerTopic", "messageSize", "producersPerTopic", "producerRate", "testDurationMinutes"}
_ROUNDS = 10
_FIRST_RATE = 10_000  # at which that benchmark starts its search if producerRate is 0
_CLUSTER = {"racks": "a:1,b:1,c:1", "controllers": 1, "profile": "kafka-defaults", "jvm": "full", "metrics": False}
# These loads write gigabytes a minute, and all replicas share one disk.
_KEPT_BYTES, _LEAST_SEGMENT_BYTES = 256 << 20, 1 << 20
_FREQUENT_RETENTION = {"log.retention.check.interval.ms": 5000}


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
    def consumers(self) -> int:
        return self.subscriptionsPerTopic * self.consumerPerSubscription


def translated(path: Path, data: object, *, existing: bool) -> object:
    """The data of our workload for a file of the OpenMessaging Benchmark, and any other data unchanged.

    `existing` asks for a workload without a cluster. Raises RackspanError (exit code 2).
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
            do=f"write {_listed(changes)} instead{_instead_of_rate(file)}",
        )
    return _workload(path, file, existing)


def _limits(model: type[BaseModel], key: str) -> tuple[int, int]:
    """The lowest and highest whole value of a key of our workloads."""
    bounds = model.model_fields[key].metadata
    lowest = next((bound.ge for bound in bounds if hasattr(bound, "ge")), 1)
    return int(lowest), next(int(bound.le) for bound in bounds if hasattr(bound, "le"))


def _nearest(value: int, model: type[BaseModel], key: str) -> int:
    lowest, highest = _limits(model, key)
    return max(lowest, min(value, highest))


def _changes(file: _File) -> dict[str, int]:
    """The keys whose values our workloads cannot express, each with the nearest value that they can."""
    nearest = {
        "topics": 1,
        "partitionsPerTopic": _nearest(file.topics * file.partitionsPerTopic, TopicPlan, "partitions"),
        "messageSize": _nearest(file.messageSize, Load, "size"),
        "producersPerTopic": _nearest(file.topics * file.producersPerTopic, Load, "connections"),
        "producerRate": _nearest(file.producerRate or _FIRST_RATE, Load, "rate"),
        "consumerBacklogSizeGB": 0,
        "testDurationMinutes": min(file.testDurationMinutes, _ROUNDS * _limits(Blocks, "seconds")[1] // 60),
        "warmupDurationMinutes": min(file.warmupDurationMinutes, _limits(Blocks, "warmup")[1] // 60),
    }
    if file.consumers:
        nearest |= {"subscriptionsPerTopic": 1, "consumerPerSubscription": 1}
    return {key: value for key, value in nearest.items() if value != getattr(file, key)}


def _listed(values: dict[str, int]) -> str:
    *others, last = (f"`{key}: {value}`" for key, value in values.items())
    return f"{', '.join(others)} and {last}" if others else last


def _instead_of_rate(file: _File) -> str:
    is_search = not 0 < file.producerRate <= _limits(Load, "rate")[1]
    return ", or find the highest rate with a `ramp`, as campaigns/knee.yaml does" if is_search else ""


def _workload(path: Path, file: _File, existing: bool) -> dict[str, Any]:
    load: dict[str, Any] = {"rate": file.producerRate, "size": file.messageSize, "connections": file.producersPerTopic}
    load["keys"] = "none" if file.keyDistributor == "NO_KEY" else "uniform"
    load["compressibility"] = round(1 - file.randomBytesRatio, 6) if file.useRandomizedPayloads else 0
    candidate = "1" if existing else QUORUM  # an existing cluster may be stock Kafka
    workload = {
        "name": _name(path),
        "about": _about(path, file),
        "topic": {"partitions": file.partitionsPerTopic},
        "load": load,
        "modes": [
            {"name": "one" if existing else "minisr", "role": "candidate", "acks": candidate},
            {"name": "all", "role": "baseline", "acks": "all"},
        ],
        "consume": file.consumers > 0,
        "record": "histogram",
        "blocks": {
            "rounds": _ROUNDS,
            "seconds": 60 * file.testDurationMinutes / _ROUNDS,
            "warmup": 60 * file.warmupDurationMinutes,
        },
    }
    return workload if existing else workload | _own_cluster(file)


def _own_cluster(file: _File) -> dict[str, Any]:
    kept = max(_KEPT_BYTES // file.partitionsPerTopic, _LEAST_SEGMENT_BYTES)
    settings = {"min.insync.replicas": 2, "min.insync.racks": 2}
    settings |= {"segment.bytes": kept, "retention.bytes": kept, "file.delete.delay.ms": 1000}
    return {
        "cluster": _CLUSTER | {"settings": _FREQUENT_RETENTION},
        "topic": {"partitions": file.partitionsPerTopic, "leaders": ["a", "b", "c"], "settings": settings},
    }


def _name(path: Path) -> str:
    return "-".join(["omb", *re.findall("[a-z0-9]+", path.stem.lower())])[:40].rstrip("-")


def _about(path: Path, file: _File) -> str:
    """Says where the load comes from, and how it differs from that of the OpenMessaging Benchmark."""
    text = f'The load is that of the OpenMessaging Benchmark workload "{file.name or path.name}".'
    if file.payloadFile and not file.useRandomizedPayloads:
        text += " Random bytes replace its payloadFile."
    if file.keyDistributor == "KEY_ROUND_ROBIN":
        text += " Keys are drawn at random, not in turn."
    return text
