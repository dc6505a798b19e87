"""The cluster spec: what a user declares, validated before anything is started."""

import json
import os
import re
from pathlib import Path
from typing import Annotated, Literal

import yaml
from pydantic import AfterValidator, BeforeValidator, Field, ValidationInfo, field_validator, model_validator

from harness.common.only_as_default import ONLY_AS_DEFAULT
from harness.common.validation import read_yaml, validated
from harness.input_files.errors import InvalidValue, quoted, unknown
from harness.input_files.models import Strict
from harness.input_files.values import as_text, size
from harness.spec.disks import Disks
from harness.spec.inventory import Machine, assign
from harness.spec.kafka_settings import RACKSPAN_ONLY, BrokerSettings, is_stored, reject_on_stock
from harness.spec.links import Link, resolve
from harness.spec.node_names import broker_names, controller_names, rack_label
from harness.spec.profiles import Profile
from harness.spec.rackspan_level import FEATURE

__all__ = [
    "DOCKER_RACKS",
    "HEAP",
    "KRAFT_VERSION",
    "NAME",
    "OWN_KEYS",
    "RACK",
    "ClusterSpec",
    "DistributionName",
    "Heap",
    "HeapSize",
    "Name",
    "NodeOverride",
    "NodeSettings",
    "Settings",
    "json_schema",
    "load",
    "parse",
    "parse_racks",
]

NAME = r"[a-z]([a-z0-9-]{0,38}[a-z0-9])?"
RACK = r"(?=.*[A-Za-z0-9])[A-Za-z0-9_/][A-Za-z0-9_./-]{0,49}"
HEAP = r"[1-9][0-9]{0,6}[mg]"
DOCKER_RACKS = 10  # of one cluster; 50 clusters then fit in the range of addresses
KRAFT_VERSION = "kraft.version"
_FIRST_DYNAMIC_METADATA_VERSION = 21  # 3.9-IV0

# Keys that follow from the plan of the cluster; a spec that sets them would contradict it.
OWN_KEYS = frozenset(
    {
        "node.id",
        "broker.id",
        "process.roles",
        "broker.rack",
        "listeners",
        "advertised.listeners",
        "controller.listener.names",
        "controller.quorum.voters",
        "controller.quorum.bootstrap.servers",
        "inter.broker.listener.name",
        "listener.security.protocol.map",
        "log.dir",
        "log.dirs",
        "metadata.log.dir",
    }
)

# Keys that the SASL_SSL listener of a spec with `users` sets.
_KEYS_OF_USERS = re.compile(
    r"authorizer\.class\.name|super\.users|config\.providers(\.file\.class)?"
    r"|listener\.name\.secure\.(sasl\.enabled\.mechanisms|plain\.sasl\.jaas\.config|ssl\.keystore\.(type|location))"
)

Settings = dict[str, str]


def _reject_own(settings: Settings) -> Settings:
    for name in sorted(OWN_KEYS & settings.keys()):
        raise InvalidValue([name], "this setting is derived from the cluster's layout and cannot be set")
    return settings


def _heap(value: object) -> str:
    """Returns a size such as `1G`, `512 MB` or `1.5GiB` in the form of -Xmx."""
    text = str(as_text(value))
    if re.fullmatch(HEAP, text):
        return text
    megabytes = (size(text) or 0) / 1024**2
    if megabytes != int(megabytes) or not 1 <= megabytes < 10**7:
        raise ValueError(f"expected whole megabytes with a unit, such as 512m or 2g, not {quoted(text)}")
    return f"{megabytes // 1024}g" if "m" not in text.lower() and megabytes % 1024 == 0 else f"{megabytes}m"


def _name(name: str) -> str:
    if not re.fullmatch(NAME, name):
        raise ValueError(
            f"expected up to 40 lower-case letters, digits and '-', starting with a letter, not {quoted(name)}"
        )
    return name


def _rack(rack: str) -> str:
    if not re.fullmatch(RACK, rack):
        raise ValueError(
            f"rack name {quoted(rack)} must have up to 50 ASCII letters, digits, '_', '/', '.' and '-', "
            "and must not start with '.' or '-'"
        )
    return rack


def _jvm_option(option: str) -> str:
    if not option.startswith("-"):
        raise ValueError(f"expected one option that starts with '-', such as -XX:+UseZGC, not {quoted(option)}")
    return option


def _distribution(name: str) -> str:
    if name.lower() in ("rackspan", "stock") and not Path(name).exists():
        return name.lower()
    return os.path.expanduser(name)  # noqa: PTH111  # Path would turn ./stock into stock


Name = Annotated[str, AfterValidator(_name), Field(json_schema_extra={"pattern": f"^{NAME}$"})]
HeapSize = Annotated[str, BeforeValidator(_heap)]
DistributionName = Annotated[str, AfterValidator(_distribution)]
JvmOption = Annotated[str, AfterValidator(_jvm_option)]
NodeSettings = Annotated[BrokerSettings, AfterValidator(_reject_own)]


class Heap(Strict):
    """Heap sizes of the JVMs, with unit: 512m, 2g."""

    broker: HeapSize = "512m"
    controller: HeapSize = "256m"


class NodeOverride(Strict):
    """The differences of one node.

    `rack: ""` gives a broker no broker.rack at all; it stays in the rack it is placed in. `distribution` is for a node
    that runs another one than the cluster, as in an upgrade.
    """

    rack: str | None = None
    settings: NodeSettings = Field(default_factory=dict)
    heap: HeapSize | None = None
    distribution: DistributionName | None = None

    @field_validator("rack")
    @classmethod
    def _rack_or_none(cls, rack: str | None) -> str | None:
        return rack and _rack(rack)


class ClusterSpec(Strict):
    """A cluster: racks with their brokers, controllers, the distribution, settings."""

    apiVersion: Literal["rackspan/v1"] = "rackspan/v1"
    name: Name = Field("rackspan", description="names the cluster's folder and its state")
    distribution: DistributionName = Field(
        "rackspan", description="rackspan, stock, a custom build, or the path of an unpacked distribution"
    )
    racks: dict[str, int] = Field(
        default_factory=lambda: {"a": 2, "b": 2, "c": 2}, description='brokers per rack; also as text: "a:2,b:2,c:2"'
    )
    backend: Literal["local", "netns", "ssh", "docker"] = Field(
        default="local",
        description="local: processes on loopback addresses; netns: hosts with networks of their own; "
        "ssh: the machines of an inventory; docker: containers",
    )
    hosts: tuple[Machine, ...] = Field(
        default=(), description="machines for the backend ssh; `--inventory FILE` reads them from a file"
    )
    links: dict[str, Link] = Field(
        default_factory=dict,
        description='round-trip times between racks, as {default: 2ms, a-c: {rtt: 20ms, jitter: 1ms, loss: "0.1%"}}',
    )
    fast_reconnect: bool = Field(
        True,
        description="on netns, cap TCP's retransmission time at 1 s and report disconnected hosts as unreachable; "
        "false keeps Linux's backoff and drops packets silently, as in a real outage",
    )
    controllers: int = Field(3, ge=1, le=9, description="dealt over the racks in turn")
    profile: Profile = Field("fast-failover", description="fault-detection times: tuned for tests, or Kafka's own")
    jvm: Literal["quick", "full"] = Field(
        "quick", description="quick: fast start, first compiler only; full: all of it"
    )
    jvm_options: tuple[JvmOption, ...] = Field((), description="further options of the brokers' JVMs")
    metrics: bool = Field(True, description="run the JMX exporter in every node")
    settings: NodeSettings = Field(default_factory=dict, description="server.properties of every node")
    broker: NodeSettings = Field(default_factory=dict, description="server.properties of the brokers")
    controller: NodeSettings = Field(default_factory=dict, description="server.properties of the controllers")
    debug: list[Annotated[str, Field(pattern=r"^[\w.$]+(=[\w ]+)?$")]] = Field(
        default_factory=list,
        description="Kafka loggers whose debug lines brokers write to logs/debug.log; LOGGER=TEXT for those of its "
        "trace lines that contain a text",
    )
    users: tuple[Annotated[str, Field(pattern="^[a-z][a-z0-9]{0,19}$")], ...] = Field(
        default=(),
        description="brokers also listen on port 9094 over SASL_SSL, for these users and with access control; "
        "who comes without encryption may do everything",
    )
    features: dict[str, int] = Field(
        default_factory=dict,
        description="feature levels given when storage is formatted; kraft.version 0 gives a static controller quorum",
    )
    heap: Heap = Heap()
    disks: Disks = Disks()
    nodes: dict[str, NodeOverride] = Field(default_factory=dict, description="overrides by node name")

    @field_validator("links", mode="before")
    @classmethod
    def _links_from_text(cls, value: object) -> object:
        """A link given as text alone is a round-trip time."""
        if not isinstance(value, dict):
            return value
        return {str(key): link if isinstance(link, dict | Link) else {"rtt": link} for key, link in value.items()}

    @field_validator("racks", mode="before")
    @classmethod
    def _racks_from_text(cls, value: object) -> object:
        if isinstance(value, list):
            raise ValueError("expected the number of brokers for each rack, such as {a: 2, b: 2}, not a list")
        return parse_racks(value) if isinstance(value, str) else value

    @field_validator("racks")
    @classmethod
    def _racks_in_range(cls, racks: dict[str, int]) -> dict[str, int]:
        if not 1 <= len(racks) <= 200:
            raise ValueError(f"expected 1 to 200 racks, not {len(racks)}")
        labels: dict[str, str] = {}
        for rack, brokers in racks.items():
            try:
                other = labels.setdefault(rack_label(_rack(rack)), rack)
            except ValueError as e:
                raise InvalidValue([rack], str(e)) from None
            if other != rack:
                raise InvalidValue([rack], f"its brokers would have the same names as those of rack {other!r}")
            if not 0 <= brokers <= 99:
                raise InvalidValue([rack], f"expected 0 to 99 brokers, not {brokers}")
        if sum(racks.values()) == 0:
            raise ValueError("no rack has a broker")
        return racks

    @model_validator(mode="after")
    def _links_fit_racks(self) -> ClusterSpec:
        try:
            resolve(self.links, list(self.racks))
        except ValueError as e:
            raise InvalidValue(["links"], str(e)) from None
        if self.links and self.backend != "netns":
            raise InvalidValue(["links"], f"the backend {self.backend} cannot delay packets; use `backend: netns`")
        if self.backend == "docker" and len(self.racks) > DOCKER_RACKS:
            raise InvalidValue(["racks"], f"the backend docker supports {DOCKER_RACKS} racks, not {len(self.racks)}")
        return self

    @model_validator(mode="after")
    def _disks_fit_backend(self) -> ClusterSpec:
        if self.disks.file_system != "folder" and self.backend not in ("local", "netns"):
            raise InvalidValue(["disks"], f"the backend {self.backend} cannot mount disks; use local or netns")
        return self

    @model_validator(mode="after")
    def _hosts_fit_nodes(self) -> ClusterSpec:
        if self.hosts and self.backend != "ssh":
            raise InvalidValue(["hosts"], f"the backend {self.backend} creates its own hosts; use `backend: ssh`")
        if self.backend == "ssh":
            if not self.hosts:
                raise InvalidValue(["backend"], "the backend ssh needs machines; give `--inventory FILE`")
            try:
                assign(self.racks, self.controllers, self.hosts)
            except ValueError as e:
                raise InvalidValue(["hosts"], str(e)) from None
        return self

    @model_validator(mode="after")
    def _overrides_fit_nodes(self) -> ClusterSpec:
        controllers = controller_names(self.controllers)
        nodes = dict.fromkeys(broker_names(self.racks) + controllers)
        for name, override in self.nodes.items():
            if name not in nodes:
                raise InvalidValue(["nodes", name], unknown(name, list(nodes), "node"))
            if name in controllers and override.rack is not None:
                raise InvalidValue(["nodes", name], "a controller has no broker.rack")
        return self

    @model_validator(mode="after")
    def _settings_take_effect(self, info: ValidationInfo) -> ClusterSpec:
        if is_stored(info):
            return self
        given: dict[tuple[str, ...], Settings] = {
            (key,): getattr(self, key) for key in ("settings", "broker", "controller")
        }
        given |= {("nodes", name, "settings"): node.settings for name, node in self.nodes.items()}
        for path, settings in given.items():
            for name in settings:
                if self.users and _KEYS_OF_USERS.fullmatch(name):
                    raise InvalidValue([*path, name], "`users` sets this already; remove one of them")
            if path[0] != "nodes" and self.distribution == "stock":
                reject_on_stock(settings, path, "remove it, or use `distribution: rackspan`")
        return self

    @property
    def cluster_defaults(self) -> Settings:
        """The settings of the spec that become dynamic defaults. At level 0 a cluster accepts only Kafka's own."""
        names = ONLY_AS_DEFAULT - RACKSPAN_ONLY if self.features.get(FEATURE) == 0 else ONLY_AS_DEFAULT
        return {name: value for name, value in (self.settings | self.broker).items() if name in names}

    @property
    def has_static_quorum(self) -> bool:
        """True if the feature levels rule out a dynamic controller quorum."""
        first = _FIRST_DYNAMIC_METADATA_VERSION
        return self.features.get(KRAFT_VERSION) == 0 or self.features.get("metadata.version", first) < first

    def to_yaml(self) -> str:
        """The spec as YAML, every default written out."""
        return yaml.safe_dump(self.model_dump(), sort_keys=False)


def parse_racks(text: str) -> dict[str, int]:
    """Racks from the short form "a:2,b:2,c:2". Raises ValueError that shows the part it cannot read."""
    racks: dict[str, int] = {}
    for part in text.split(","):
        match = re.fullmatch(rf"({RACK})\s*[:=]\s*([0-9]{{1,2}})", part.strip())
        if match is None:
            raise ValueError(f"cannot read {quoted(part.strip())} as RACK:BROKERS, as in a:2,b:2,c:2")
        if match[1] in racks:
            raise ValueError(f"rack {match[1]} is named twice")
        racks[match[1]] = int(match[2])
    return racks


def parse(data: object, *, where: str = "the spec") -> ClusterSpec:
    """A spec from plain data.

    Raises RackspanError (exit code 2) that names every bad key, and the nearest known one.
    """
    return validated(
        ClusterSpec,
        data,
        where=where,
        what="cluster spec",
        begin="begin with `apiVersion: rackspan/v1` and `racks: {a: 2, b: 2, c: 2}`",
        do="correct it; `rackspan up --schema` prints all keys with their meaning",
    )


def load(path: Path) -> ClusterSpec:
    """A spec from a YAML file; `-` reads standard input. Raises RackspanError (exit code 2)."""
    return parse(read_yaml(path, "spec"), where=str(path))


def json_schema() -> str:
    """The JSON schema of a spec, for editors."""
    return json.dumps(ClusterSpec.model_json_schema(), indent=2)
