"""The settings that the harness chooses in place of Kafka's defaults, as rows for the report. Pure."""

from collections.abc import Container, Mapping

from harness.benchmark.workload import Workload
from harness.spec.cluster_spec import ClusterSpec
from harness.spec.profiles import SMALL_MACHINE, TIMEOUTS, internal_topics

Row = dict[str, str]
_BUFFER_KIB, _ALL_BUFFERS_KIB = 64 << 10, 512 << 10


def rows(of: str, settings: Mapping[str, object], why: str, overridden: Container[str] = ()) -> list[Row]:
    """One row for each setting that the user has not overridden."""
    return [
        {"of": of, "name": name, "value": str(value), "why": why}
        for name, value in settings.items()
        if name not in overridden
    ]


def of_cluster(spec: ClusterSpec) -> list[Row]:
    """The settings that every node of such a cluster starts from."""
    own = spec.settings
    jvm = {"jvm": spec.jvm, "heap.broker": spec.heap.broker, "heap.controller": spec.heap.controller}
    reconnect = {"fast_reconnect": "true"} if spec.backend == "netns" and spec.fast_reconnect else {}
    return [
        *rows("nodes", TIMEOUTS[spec.profile], f"profile {spec.profile}", own),
        *rows("nodes", SMALL_MACHINE, "fits a small machine", own),
        *rows("nodes", internal_topics(sum(spec.racks.values())), "fits the number of brokers", own),
        *rows("JVMs", jvm, "from the cluster spec"),
        *rows("network", reconnect, "TCP retransmits at least once per second"),
    ]


def buffer_kib(workload: Workload) -> int:
    """The buffer of each producer. Many producers get less, so that their process holds them all when they are full."""
    producers = workload.topic.count * workload.load.connections if workload.has_many_clients else 1
    return workload.load.unanswered_kib or min(_BUFFER_KIB, _ALL_BUFFERS_KIB // producers)


def of_producers(workload: Workload | None = None) -> list[Row]:
    """The load client's own producer settings, without those that every mode of the workload sets."""
    given = [set(workload.load.settings | mode.settings) for mode in workload.modes] if workload else [set()]
    own, kib = set.intersection(*given), workload.load.unanswered_kib if workload else None
    buffer = {
        "max.block.ms": 60_000 if kib else 50,
        "buffer.memory": (buffer_kib(workload) if workload else _BUFFER_KIB) << 10,
    }
    return [
        *rows("producers", {"linger.ms": 0}, "each record is sent when it is due", own),
        *rows("producers", buffer, "closed loop" if kib else "a full buffer must not delay the schedule", own),
    ]
