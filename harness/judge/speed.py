"""The benchmarks that compare a build with its base."""

from __future__ import annotations

from typing import Any, Literal

from harness.benchmark.workload import OWN_CLIENT, Workload, checked
from harness.judge.check import Build
from harness.spec.rackspan_level import formatted_level

# Many short blocks, so that all modes of a round meet the same disturbances. A median needs 200 records in each block,
# and p99 needs 10,000 in all.
_LATENCY: dict[str, Any] = {
    "name": "latency",
    "about": "A producer writes with acks=all at a steady rate, and a consumer reads its records.",
    "load": {"rate": 311, "size": 200},
    "consume": True,
    "blocks": {"rounds": 33, "spare": 0, "seconds": 1, "settle": 0.05, "warmup": 5, "warmup_in_turns": 12},
}
_THROUGHPUT: dict[str, Any] = {
    "name": "throughput",
    "about": "A producer writes with acks=all as fast as the brokers respond.",
    "load": {"rate": 100, "size": 200, "unanswered_kib": 1024},
    # The second step is full speed. A busy machine must not end a block at the first.
    "ramp": {"rates": [100, 10_000_000], "answered": 0.1},
    "blocks": {"rounds": 12, "spare": 0, "seconds": 1, "settle": 0.15, "warmup": 0, "warmup_in_turns": 8},
}
# No block is discarded because the machine was busy. The control measures that noise instead.
_LIMITS = {"cpu_busy": 1, "steal": 1, "send_lag_p99_ms": 60_000}
# At full speed the brokers would otherwise fill a small disk.
_TOPIC = {
    "min.insync.replicas": 2,
    "segment.bytes": 32 << 20,
    "retention.bytes": 32 << 20,
    "file.delete.delay.ms": 1000,
}
# No smaller difference can become clear, so it needs no explanation.
_PROFILED_FROM = 1.07
_BROKER = {"log.retention.check.interval.ms": 5000}


def benchmarks(build: Build, base: Build, jvm: Literal["quick", "full"]) -> list[Workload]:
    """Latency and throughput, each with CPU time.

    The control has a cluster of its own, because two clusters of one build differ more than two topics of one cluster.
    """

    def mode(name: str, role: str, of: Build, label: str, home: str) -> dict[str, Any]:
        topic: dict[str, object] = {"min.insync.racks": of.min_racks} if of.min_racks else {}
        if build.min_racks != base.min_racks and formatted_level({}, of.distribution.patches) >= 4:
            topic["flush.before.ack"] = False  # like the side that is built on stock Kafka
        return {"name": name, "role": role, "label": label, "distribution": home, "topic": topic}

    shared = {
        "cluster": {
            "racks": "a:1,b:1,c:1",
            "controllers": 1,
            "profile": "kafka-defaults",
            "jvm": jvm,
            "metrics": False,
            "broker": _BROKER,
        },
        "topic": {"leaders": ["a"], "partitions": 3, "settings": _TOPIC},
        "modes": [
            mode("build", "candidate", build, build.label, build.home),
            mode("base", "baseline", base, base.label, base.home),
            # Modes share a cluster only if they spell its distribution alike.
            mode("again", "control", base, f"{base.label} once more", f"{base.home}/."),
        ],
        "client": OWN_CLIENT,  # a patch may change the client too
        "profiler": {"seconds": 2, "above": _PROFILED_FROM},
        "record": "histogram",
        "limits": _LIMITS,
    }
    # A report lists the earlier runs of the same name, which concern only the same build.
    digest = build.distribution.digest[:8]
    return [checked(shared | own | {"name": f"{own['name']}-{digest}"}, own["name"]) for own in (_LATENCY, _THROUGHPUT)]
