"""The benchmarks that compare a build with its base."""

from typing import Any, Literal

from harness.benchmark.campaign import merged
from harness.benchmark.workload import OWN_CLIENT, Workload, checked
from harness.input_files.located import overlaid
from harness.judge.check import Build
from harness.spec.rackspan_level import formatted_level

# Many short blocks, so that all modes of a round meet the same disturbances. A median needs 200 records in each block,
# and p99 needs 10,000 in all.
_LATENCY: dict[str, Any] = {
    "name": "latency",
    "about": "A producer writes with acks=all at a steady rate, and a consumer reads its records.",
    "load": {"rate": 311, "size": 200},
    "consume": True,
    "profiler": {"seconds": 2},
    "blocks": {"rounds": 33, "spare": 0, "seconds": 1, "settle": 0.05, "warmup": 5, "warmup_in_turns": 12},
}
_THROUGHPUT: dict[str, Any] = {
    "name": "throughput",
    "about": "A producer writes with acks=all as fast as the brokers respond.",
    "load": {"rate": 100, "size": 200, "unanswered_kib": 1024},
    # At full speed no smaller difference can become clear, so it needs no explanation.
    "profiler": {"seconds": 2, "above": 1.07},
    # The second step is full speed. A busy machine must not end a block at the first.
    "ramp": {"rates": [100, 10_000_000], "answered": 0.1},
    "blocks": {"rounds": 12, "spare": 0, "seconds": 1, "settle": 0.15, "warmup": 0, "warmup_in_turns": 8},
}
# Each is a sentence, keys of the workload and keys of its modes. Loads with the same cluster follow each other.
_FURTHER: dict[str, tuple[str, dict[str, Any], dict[str, Any]]] = {
    "transactions": (
        "A producer commits ten transactions a second, and a consumer reads the committed records.",
        {},
        {"transaction_records": 31, "settings": {"retry.backoff.ms": 10}},
    ),
    **{
        f"{protocol}-groups": (
            f"A group with the protocol `{protocol}` reads the records, and commits its offsets ten times a second.",
            {"consumers": {"members": 1}},
            {"consumer": {"group.protocol": protocol, "auto.commit.interval.ms": 100}},
        )
        for protocol in ("consumer", "classic")
    },
    "share-groups": (
        "A share group of two members reads the records.",
        {"consumers": {"members": 2, "share": True}},
        {},
    ),
    "compaction": (
        "A producer writes to a topic whose segments are compacted twice a second.",
        {},
        {
            "topic": {"cleanup.policy": "compact", "segment.ms": 500, "min.cleanable.dirty.ratio": 0.01},
            "broker": {"log.cleaner.backoff.ms": 100},
        },
    ),
    "tls": ("The clients connect over SASL_SSL to brokers with an authorizer.", {}, {"tls": True}),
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
_BROKER = {"log.retention.check.interval.ms": 5000}
_INHERITED = {"cluster", "topic", "client", "profiler", "record", "limits", "blocks"}
_OF_VERDICT = {"name", "role", "label", "distribution", "topic"}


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
        "record": "histogram",
        "limits": _LIMITS,
    }
    # A report lists the earlier runs of the same name, which concern only the same build.
    digest = build.distribution.digest[:8]
    return [checked(shared | own | {"name": f"{own['name']}-{digest}"}, own["name"]) for own in (_LATENCY, _THROUGHPUT)]


def further_benchmarks(latency: Workload, digest: str) -> list[Workload]:
    """The latency with each feature that the plain benchmarks do not use."""
    plain = {key: _LATENCY[key] for key in ("load", "consume")}
    return [
        varied(latency, plain | data | {"about": about}, mode, f"{name}-{digest}", name)
        for name, (about, data, mode) in _FURTHER.items()
    ]


def varied(like: Workload, data: dict[str, Any], mode: dict[str, Any], name: str, where: str) -> Workload:
    """The workload `data`, in which the three builds of `like` take turns with the keys of `mode`.

    The sections that it leaves out are those of `like`. Raises RackspanError (exit code 2).
    """
    written = overlaid(like.model_dump(include=_INHERITED, exclude_unset=True), data)
    sides = [side.model_dump(include=_OF_VERDICT) for side in like.modes]
    # The verdict's topic settings fit only its own topic.
    sides = [side | {"topic": {}} for side in sides] if "topic" in data else sides
    own = {key: value for key, value in mode.items() if key not in ("name", "role", "label")}
    return checked(overlaid(written, {"name": name, "modes": [merged(side, own) for side in sides]}), where)
