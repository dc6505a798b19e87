"""Workloads for a cluster that the harness did not start: modes differ only in producer and topic settings."""

from collections.abc import Iterable, Iterator
from typing import Any

from pydantic import Field, ValidationInfo, field_validator, model_validator

from harness.benchmark.modes import Mode
from harness.benchmark.workload import Workload
from harness.benchmark.workload_sections import TopicPlan
from harness.input_files.errors import InvalidValue
from harness.input_files.values import BOOLEANS
from harness.spec import kafka_settings
from harness.spec.cluster_spec import ClusterSpec

_Path = tuple[str | int, ...]
_NO_FAULT = "no fault is injected into an existing cluster"
_AS_IT_IS = "an existing cluster is measured as it is"
_NO_LOGS = "the logs of an existing cluster cannot be read"
# Keys that need a cluster of the benchmark's own, with the reason.
_REJECTED: dict[_Path, str] = {
    ("fault",): _NO_FAULT,
    ("stalls",): _NO_FAULT,
    ("cluster",): _AS_IT_IS,
    ("client",): "the client library follows from the existing cluster",
    ("profiler",): "the brokers of an existing cluster cannot be profiled",
    ("oracle",): _NO_LOGS,
    ("consumers", "share"): "no share groups are left on an existing cluster",
    ("topic", "leaders"): "an existing cluster places the replicas itself",
    ("topic", "idle_partitions"): _AS_IT_IS,
    ("limits", "rtt_off"): "no delays are added to an existing cluster",
}
_REJECTED_IN_MODE: dict[_Path, str] = {
    ("distribution",): _AS_IT_IS,
    ("level",): _AS_IT_IS,
    ("jvm_options",): _AS_IT_IS,
    ("tls",): "the security settings for an existing cluster come from --command-config",
    ("transaction_records",): "no transactional ids are left on an existing cluster",
    ("broker",): "the broker settings of an existing cluster are not changed",
    ("background", "swaps"): _NO_LOGS,
}
_REJECTED_ROLES = {"stock": _AS_IT_IS, "stock-control": _AS_IT_IS, "unaffected": _NO_FAULT}


class ExistingTopicPlan(TopicPlan):
    """The topic of each mode. Without `replication` it has three replicas, or one on each broker if there are fewer."""

    leaders: list[str] = Field(default_factory=list)


class ExistingWorkload(Workload):
    """A workload without a `cluster`. The attribute of that name is a placeholder that nothing is started from."""

    cluster: ClusterSpec = Field(default_factory=lambda: ClusterSpec.model_validate({}))
    topic: ExistingTopicPlan = Field(default_factory=lambda: ExistingTopicPlan.model_validate({}))

    @model_validator(mode="before")
    @classmethod
    def _needs_no_own_cluster(cls, data: Any) -> Any:
        for path, reason in _unsupported(data):
            raise InvalidValue(path, f"{reason}; remove this, or run without --bootstrap-server")
        return data

    @field_validator("modes")
    @classmethod
    def _inherit_distribution(cls, modes: list[Mode], info: ValidationInfo) -> list[Mode]:
        """Leaves the distribution, which only the cluster knows, out of the labels."""
        return [mode.model_copy(update={"distribution": ""}) for mode in modes]

    @model_validator(mode="after")
    def _topic_fits_cluster(self) -> ExistingWorkload:
        """The number of brokers is checked after connecting."""
        return self

    @model_validator(mode="after")
    def _has_no_secrets(self) -> ExistingWorkload:
        places: dict[_Path, Iterable[str]] = {("load",): self.load.settings}
        places |= {("search",): self.search.settings} if self.search else {}
        places |= {("modes", number): mode.settings for number, mode in enumerate(self.modes)}
        places = {(*path, "settings"): settings for path, settings in places.items()}
        places |= {("modes", number, "consumer"): mode.consumer for number, mode in enumerate(self.modes)}
        for path, settings in places.items():
            for name in settings:
                if kafka_settings.types("producer").get(name) == "password":
                    cause = "the report shows the workload; put secrets into the file of --command-config"
                    raise InvalidValue((*path, name), cause)
        return self


def _unsupported(data: object) -> Iterator[tuple[_Path, str]]:
    yield from ((path, reason) for path, reason in _REJECTED.items() if _is_set(data, path))
    modes = data.get("modes") if isinstance(data, dict) else None
    for number, mode in enumerate(modes if isinstance(modes, list) else []):
        yield from ((("modes", number, *path), why) for path, why in _REJECTED_IN_MODE.items() if _is_set(mode, path))
        role = str(mode.get("role")).lower() if isinstance(mode, dict) else ""
        if role in _REJECTED_ROLES:
            yield ("modes", number, "role"), _REJECTED_ROLES[role]


def _is_set(data: object, path: _Path) -> bool:
    """Returns True if the path has a value that is neither null nor a switch that is off."""
    for key in path:
        data = data.get(key) if isinstance(data, dict) else None
    is_off = path[-1] in ("oracle", "swaps", "tls", "share") and BOOLEANS.get(str(data).lower()) is False
    return data is not None and not is_off
