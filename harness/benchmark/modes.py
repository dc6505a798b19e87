"""The modes of a workload: the ways to write that a benchmark compares."""

from typing import Annotated, Literal

from pydantic import AfterValidator, BeforeValidator, Field

from harness.common.errors import RackspanError
from harness.distribution.locate import KINDS, find
from harness.distribution.published import is_version
from harness.input_files.errors import InvalidValue, unknown
from harness.input_files.models import Strict
from harness.input_files.values import as_text
from harness.spec.cluster_spec import DistributionName, JvmOption, NodeSettings
from harness.spec.kafka_settings import ProducerSettings, TopicSettings, reject_on_stock

Role = Literal["candidate", "baseline", "control", "least", "stock", "stock-control", "unaffected", "other"]
# Distribution, level, broker settings, JVM options, TLS.
ClusterKey = tuple[str, int | None, tuple[tuple[str, str], ...], tuple[str, ...], bool]
QUORUM = "min.insync.replicas"
_ACKS = {"0": "0", "1": "1", "all": "all", "-1": "all", QUORUM: QUORUM, "-2": QUORUM}
_SET_BY_BENCHMARK = ("bootstrap.servers", "key.serializer", "value.serializer")
_SET_FOR_CONSUMERS = frozenset(
    {"bootstrap.servers", "key.deserializer", "value.deserializer", "client.id", "group.id", "group.instance.id"}
    | {"enable.auto.commit", "auto.offset.reset"}
)


def kind_of(distribution: str) -> str:
    """`rackspan` or `stock`: what a distribution was built on. Empty if that is unknown or not built yet."""
    if distribution in ("", *KINDS):
        return distribution
    try:
        return "stock" if is_version(distribution) else find(distribution).kind
    except RackspanError:
        return ""


def _acks(value: str) -> str:
    found = _ACKS.get(value.strip().lower())
    if found is None:
        raise ValueError(unknown(value, list(_ACKS), "acks value"))
    return found


def _reject_own(settings: dict[str, str]) -> dict[str, str]:
    for name in settings:
        if name == "acks":
            raise InvalidValue([name], "set `acks` as a key of each mode")
        if name == "transactional.id":
            raise InvalidValue([name], "set `transaction_records` as a key of the mode")
        if name in _SET_BY_BENCHMARK:
            raise InvalidValue([name], "the benchmark sets this itself")
    return settings


def _reject_own_of_consumers(settings: dict[str, str]) -> dict[str, str]:
    for name in sorted(_SET_FOR_CONSUMERS & settings.keys()):
        raise InvalidValue([name], "the benchmark sets this itself")
    return settings


ConsumerSettings = Annotated[
    dict[str, Annotated[str, BeforeValidator(as_text)]], AfterValidator(_reject_own_of_consumers)
]
Acks = Annotated[str, AfterValidator(_acks)]
LoadSettings = Annotated[ProducerSettings, AfterValidator(_reject_own)]


class Background(Strict):
    """A second producer that writes whenever its mode does. Its latency is not compared."""

    acks: Acks = "all"
    rate: float = Field(gt=0, le=100_000, description="records per second")
    swaps: bool = Field(False, description="a block counts only if a member of an electable set was replaced in it")
    own_topic: bool = Field(False, description="it writes to a topic of its own, placed as the mode's, not to that")


class Mode(Strict):
    """One way to write: a distribution, an acks value, topic settings."""

    name: str = Field(pattern="^[a-z][a-z0-9-]{0,30}$", description="names its topic and its client")
    role: Role = Field(
        "other",
        description="candidate is compared with baseline; control: the baseline once more; least: acks=1, the least "
        "that a write can take; stock: the baseline on the unpatched distribution, beside which a "
        "workload without `fault` and `oracle` needs no candidate; stock-control: that once more; "
        "unaffected: the candidate on a topic without replicas on the brokers that the fault takes away: as much "
        "processor time is free, and nothing is broken",
    )
    label: str = Field("", description="how the report calls it; by default made of the values below")
    distribution: DistributionName = Field(
        "rackspan",
        description="rackspan, stock, a custom build, a Kafka version or an unpacked folder; by default the cluster's",
    )
    level: int | None = Field(
        None, ge=1, description="level of rackspan.version of its cluster; by default that of a new cluster"
    )
    acks: Acks = "all"
    topic: TopicSettings = Field(default_factory=dict, description="settings of its topic, over the workload's")
    broker: NodeSettings = Field(default_factory=dict, description="settings of its brokers, over the cluster's")
    settings: LoadSettings = Field(default_factory=dict, description="settings of its producers, over the load's")
    consumer: ConsumerSettings = Field(default_factory=dict, description="settings of its consumers")
    transaction_records: int | None = Field(None, ge=1, le=1_000_000, description="records in each transaction")
    tls: bool = Field(False, description="its clients connect over SASL_SSL, to brokers with an authorizer")
    jvm_options: tuple[JvmOption, ...] = Field((), description="options of its brokers' JVMs, after the cluster's")
    tuned: bool = Field(False, description="its producers also get the best settings of the workload's `search`")
    background: Background | None = None

    def check_distribution(self, path: tuple[str | int, ...]) -> None:
        """Raises InvalidValue if the mode, which is at `path` in its file, asks stock Kafka for a Rackspan feature."""
        if self.kind != "stock":
            return
        for key, settings in (("topic", self.topic), ("broker", self.broker)):
            reject_on_stock(settings, (*path, key), "remove it, or use `distribution: rackspan`")
        if self.level is not None:
            raise InvalidValue((*path, "level"), "stock Kafka has no feature rackspan.version")
        if self.needs_patched_client:
            raise InvalidValue((*path, "acks"), f"stock Kafka does not support acks={QUORUM}")

    @property
    def kind(self) -> str:
        """`rackspan` or `stock`: what its distribution was built on. Empty if that is unknown or not built yet."""
        return kind_of(self.distribution)

    @property
    def needs_patched_client(self) -> bool:
        """True if a producer of it has an acks value that only Rackspan knows."""
        return QUORUM in (self.acks, self.background and self.background.acks)

    @property
    def recorded_role(self) -> str:
        """Its role, which no other mode has; the name of one that has no role of its own."""
        return self.name if self.role == "other" else self.role

    @property
    def cluster(self) -> tuple[str, int | None]:
        """Distribution and level of its cluster."""
        return self.distribution, self.level

    @property
    def cluster_key(self) -> ClusterKey:
        """Modes with the same key share a cluster."""
        return self.distribution, self.level, tuple(sorted(self.broker.items())), self.jvm_options, self.tls

    @property
    def topics(self) -> tuple[str, ...]:
        """Its topic, then that of its background producer where this has its own."""
        # No mode has a dot in its name.
        return (self.name, f"{self.name}.background") if self.background and self.background.own_topic else (self.name,)

    @property
    def needs_swaps(self) -> bool:
        """True if a block of it without a swap in an electable set has not measured what it is for."""
        return self.background is not None and self.background.swaps

    @property
    def shown(self) -> str:
        """Name of the mode in reports."""
        level = [] if self.level is None else [f"level {self.level}"]
        settings = [
            f"{k}={v}" for own in (self.topic, self.broker, self.settings, self.consumer) for k, v in own.items()
        ]
        settings += [*self.jvm_options, "TLS" if self.tls else ""]
        settings += [f"transactions of {self.transaction_records}" if self.transaction_records else ""]
        parts = [self.distribution, *level, f"acks={self.acks}", *settings, "tuned" if self.tuned else ""]
        return self.label or " ".join(filter(None, parts))
