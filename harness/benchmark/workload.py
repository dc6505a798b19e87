"""Workloads of the benchmark: which cluster, which modes, how they take turns, what is broken meanwhile. Pure data."""

from collections.abc import Container
from itertools import count, cycle, islice
from pathlib import Path
from typing import Literal

from pydantic import Field, ValidationInfo, field_validator, model_validator

from harness.backends.host import Capability
from harness.backends.registry import BACKENDS
from harness.benchmark.load_plan import Consumers, Load
from harness.benchmark.modes import Mode, kind_of
from harness.benchmark.scale import Size
from harness.benchmark.search import Search
from harness.benchmark.workload_sections import BlockFault, Blocks, Limits, Profiler, Ramp, Stalls, TopicPlan
from harness.common.errors import environment_error, usage_error
from harness.common.paths import project_root
from harness.common.validation import read_yaml, validated
from harness.input_files.errors import InvalidValue, unknown
from harness.input_files.located import overlaid
from harness.input_files.models import Strict
from harness.load.command import topic_names
from harness.spec.cluster_spec import ClusterSpec, DistributionName, Name
from harness.spec.kafka_settings import reject_on_stock
from harness.spec.links import LinkState, resolve
from harness.spec.replica_assignment import assignment
from harness.spec.topology import Node, plan

SHIPPED = project_root() / "campaigns"
OWN_CLIENT = "own"


class Workload(Strict):
    """A benchmark, with all defaults filled in."""

    apiVersion: Literal["rackspan/v1"] = "rackspan/v1"
    name: Name
    about: str = Field("", description="one sentence for the report")
    cluster: ClusterSpec = Field(
        description="a cluster spec; a mode may change its distribution, level and broker settings"
    )
    topic: TopicPlan
    load: Load
    modes: list[Mode] = Field(min_length=2, max_length=100)
    client: DistributionName | None = Field(
        None, description="the distribution whose client library all modes use, or `own` for that of each mode"
    )
    control: bool = Field(True, description="`rackspan bench` measures the baseline twice if no mode is the control")
    blocks: Blocks = Blocks()  # type: ignore[call-arg]
    profiler: Profiler = Profiler()  # type: ignore[call-arg]
    search: Search | None = None
    fault: BlockFault | None = None
    stalls: Stalls | None = None
    ramp: Ramp | None = None
    consumers: Consumers | None = None
    consume: bool = Field(False, description="each client reads its topic as well: from due until a consumer had it")
    record: Literal["records", "histogram"] = Field(
        "records", description="keep every record, or counts of latencies by block: for long campaigns"
    )
    oracle: bool = Field(False, description="log when followers' fetches arrive: what an ideal quorum would have done")
    limits: Limits = Limits()  # type: ignore[call-arg]
    scaled_from: Size | None = Field(None, description="its size before `rackspan bench --scale-down`")

    @model_validator(mode="before")
    @classmethod
    def _consumers_consume(cls, data: object) -> object:
        return (
            overlaid({"consume": True}, data) if isinstance(data, dict) and data.get("consumers") is not None else data
        )

    @field_validator("modes")
    @classmethod
    def _inherit_distribution(cls, modes: list[Mode], info: ValidationInfo) -> list[Mode]:
        if "cluster" not in info.data:  # it is invalid, which is reported
            return modes
        inherited = {"distribution": info.data["cluster"].distribution}
        return [m if "distribution" in m.model_fields_set else m.model_copy(update=inherited) for m in modes]

    @model_validator(mode="after")
    def _topic_fits_cluster(self) -> Workload:
        racks = self.cluster.racks
        for rack in self.topic.leaders:
            if rack not in racks:
                raise InvalidValue(["topic", "leaders"], unknown(rack, list(racks), "rack"))
            if not racks[rack]:
                raise InvalidValue(["topic", "leaders"], f"rack {rack} has no brokers")
        replicas, brokers = self.topic.replication, sum(racks.values())
        if replicas > brokers:
            raise InvalidValue(["topic", "replication"], f"{replicas} replicas need as many brokers, not {brokers}")
        return self

    @model_validator(mode="after")
    def _modes_fit(self) -> Workload:
        roles: list[str] = [m.role for m in self.modes]
        names, labels = [m.name for m in self.modes], [m.shown for m in self.modes]
        for key, values in (("name", names), ("label", labels), ("role", roles)):
            for number, value in enumerate(values):
                if value in values[:number] and (key, value) != ("role", "other"):
                    raise InvalidValue(["modes", number], f"two modes have the {key} {value!r}")
        # Distributions are compared with the same modes on both, and stock has no candidate.
        of_distributions = "stock" in roles and not (self.fault or self.oracle)
        for role in ("baseline",) if of_distributions else ("candidate", "baseline"):
            if role not in roles:
                raise InvalidValue(["modes"], f"exactly one must have the role {role!r}, not 0")
        if self.fault is None and "unaffected" in roles:
            raise InvalidValue(["modes"], "the role 'unaffected' needs a `fault`")
        return self

    @model_validator(mode="after")
    def _distributions_fit(self) -> Workload:
        if self.cluster.distribution not in ("rackspan", *(m.distribution for m in self.modes)):
            raise InvalidValue(["cluster", "distribution"], "no mode uses it, because each names its own; remove it")
        shared = {
            ("cluster", "settings"): self.cluster.settings,
            ("cluster", "broker"): self.cluster.broker,
            ("cluster", "controller"): self.cluster.controller,
            ("topic", "settings"): self.topic.settings,
        }
        for number, mode in enumerate(self.modes):
            mode.check_distribution(("modes", number))
            if mode.needs_patched_client and self.client not in (None, OWN_CLIENT) and kind_of(self.client) == "stock":
                raise InvalidValue(["client"], f"mode {mode.name} has an acks value that stock Kafka's client rejects")
            for path, settings in shared.items() if mode.kind == "stock" else ():
                reject_on_stock(settings, path, f"mode {mode.name} runs stock Kafka, so set it in the other modes")
        return self

    @model_validator(mode="after")
    def _faults_fit_cluster(self) -> Workload:
        brokers = plan(self.cluster).brokers
        if self.fault is not None:
            targets = [*(n.name for n in brokers), *dict.fromkeys(f"rack:{n.rack}" for n in brokers)]
            if self.fault.target not in targets:
                raise InvalidValue(["fault", "target"], unknown(self.fault.target, targets, "broker or rack"))
            led = ", ".join(n.name for n in self.faulted(brokers) if n.rack in self.topic.leaders)
            if led and any(m.role == "unaffected" for m in self.modes):
                raise InvalidValue(["modes"], f"{led} leads partitions; no topic is unaffected by the fault")
            if led and self.fault.how == "pause":
                raise InvalidValue(["fault", "target"], f"{led} leads partitions; only followers can be paused")
        following = [n.name for n in brokers if n.rack not in self.topic.leaders]
        for name in self.stalls.nodes if self.stalls else ():
            if name not in following:
                raise InvalidValue(["stalls", "nodes"], unknown(name, following, "follower"))
        return self

    @model_validator(mode="after")
    def _recording_fits(self) -> Workload:
        if self.record == "histogram" and (self.fault or self.oracle):
            raise InvalidValue(["record"], "histogram keeps no single records, which `fault` and `oracle` need")
        if any(m.background for m in self.modes) and (self.consume or self.record == "histogram"):
            raise InvalidValue(["modes"], "a `background` producer needs `record: records` and no `consume`")
        if self.load.arrivals == "poisson" and self.load.unanswered_kib is not None:
            raise InvalidValue(["load", "arrivals"], "a closed loop (`unanswered_kib`) cannot have Poisson arrivals")
        if self.ramp is not None and self.record != "histogram":
            raise InvalidValue(["ramp"], "a ramp needs `record: histogram`")
        return self

    @model_validator(mode="after")
    def _keys_fit(self) -> Workload:
        if self.load.keys == "none" and self._is_compacted():
            raise InvalidValue(["load", "keys"], "a compacted topic rejects records without a key")
        if self.load.spread == "round-robin" and self._needs_partitioner():
            raise InvalidValue(["load", "spread"], "keys and `partitioner.*` settings would have no effect; remove it")
        return self

    @model_validator(mode="after")
    def _clients_fit(self) -> Workload:
        for number, mode in enumerate(self.modes):
            if mode.consumer and not self.consume:
                raise InvalidValue(["modes", number, "consumer"], "nothing is consumed; set `consume` or `consumers`")
            if mode.transaction_records and self.consumers and self.consumers.share:
                cause = "share groups would read records before their commit; remove `consumers.share`"
                raise InvalidValue(["modes", number, "transaction_records"], cause)
            has_one_producer = self.topic.count == self.load.connections == 1
            if mode.transaction_records and (mode.acks in ("0", "1") or not has_one_producer):
                cause = "transactions need one topic, one connection, and an acks value that waits for followers"
                raise InvalidValue(["modes", number, "transaction_records"], cause)
        return self

    @model_validator(mode="after")
    def _size_fits(self) -> Workload:
        if self.consumers and not self.consume:
            raise InvalidValue(["consume"], "`consumers` needs it; remove one of the two")
        if self.oracle and self.topic.count > 1:
            raise InvalidValue(["topic", "count"], "`oracle` needs a single topic")
        if excesses := self.size.excesses():
            raise InvalidValue(["topic"], f"the topics of a mode have {' and '.join(excesses)}")
        return self

    @property
    def distributions(self) -> list[str]:
        """The distributions of its modes and of its client."""
        client = [] if self.client in (None, OWN_CLIENT) else [self.client]
        return list(dict.fromkeys([*(mode.distribution for mode in self.modes), *client]))

    @property
    def profiled_modes(self) -> list[Mode]:
        """All modes but the controls."""
        return [mode for mode in self.modes if mode.role not in ("control", "stock-control")]

    @property
    def size(self) -> Size:
        """The size of each mode. A ramp and a closed loop find their own rate."""
        rate = 0 if self.ramp or self.load.unanswered_kib else self.load.rate
        readers = (self.consumers.groups, self.consumers.members) if self.consumers else (int(self.consume), 1)
        return Size(rate, self.topic.count, self.topic.partitions, self.load.connections, *readers)

    @property
    def has_many_clients(self) -> bool:
        """True with several topics or with consumer groups, for which a load client needs more time and memory."""
        return self.consumers is not None or self.topic.count > 1

    @property
    def scale(self) -> str:
        """A sentence on how it was scaled down; empty if it was not."""
        changes = self.scaled_from.changes(self.size) if self.scaled_from else ""
        return changes and f"The workload was scaled down to fit the machine: {changes}."

    def topics_of(self, mode: Mode) -> dict[str, int]:
        """All topics that a mode writes to, each with its number. Topics of the same number are placed alike."""
        measured = {name: number for number, name in enumerate(topic_names(mode.name, self.topic.count))}
        return measured | dict.fromkeys(mode.topics, 0)

    @property
    def spread(self) -> str:
        """How all modes choose a partition: round-robin, or sticky, which leaves it to the producer's partitioner."""
        return self.load.spread or ("sticky" if self._needs_partitioner() else "round-robin")

    def _needs_partitioner(self) -> bool:
        """A partitioner has no effect on records that name their partition."""
        named = any(name.startswith("partitioner.") for name in self.producer_setting_names)
        return named or self.key_distribution != "none"

    @model_validator(mode="after")
    def _search_fits(self) -> Workload:
        tuned = [number for number, mode in enumerate(self.modes) if mode.tuned]
        if tuned and self.search is None:
            raise InvalidValue(["modes", tuned[0], "tuned"], "it needs a `search` with the settings to try")
        if self.search and not tuned:
            raise InvalidValue(["search"], "no mode uses it; give one `tuned: true`")
        if self.search and self.search.objective == "throughput" and self.load.unanswered_kib is None:
            raise InvalidValue(["search", "objective"], "throughput needs a closed loop; set `load.unanswered_kib`")
        return self

    @property
    def producer_setting_names(self) -> set[str]:
        """The producer settings that the load, a mode or the search names."""
        searched = self.search.settings if self.search else {}
        return {*self.load.settings, *searched, *(name for mode in self.modes for name in mode.settings)}

    def _is_compacted(self) -> bool:
        defaults = self.cluster.settings | self.cluster.broker
        settings = [defaults | mode.broker | self.topic.settings | mode.topic for mode in self.modes]
        return any("compact" in each.get("cleanup.policy", each.get("log.cleanup.policy", "")) for each in settings)

    @property
    def key_distribution(self) -> str:
        """The keys of all modes: none, uniform, skewed or round-robin."""
        return self.load.keys or ("uniform" if self._is_compacted() else "none")

    @property
    def holds_follower(self) -> bool:
        """True if a paused follower is to stay in the ISR."""
        return self.fault is not None and self.fault.how == "pause" and self.fault.keep_in_isr

    def with_control(self) -> Workload:
        """A copy that measures the baseline a second time, unless it does so already or declines it."""
        if not self.control or any(mode.recorded_role == "control" for mode in self.modes):
            return self
        baseline = next(mode for mode in self.modes if mode.role == "baseline")
        taken = {text for mode in self.modes for text in (mode.name, mode.shown)}
        ends = (f"-{number}" if number > 1 else "" for number in count(1))
        names = ({"name": f"again{end}", "label": f"{baseline.shown} once more{end}"} for end in ends)
        free = next(named for named in names if taken.isdisjoint(named.values()))
        return self.model_copy(update={"modes": [*self.modes, baseline.model_copy(update=free | {"role": "control"})]})

    def faulted(self, brokers: tuple[Node, ...]) -> list[Node]:
        """The brokers that the fault takes away."""
        if self.fault is None:
            return []
        return [n for n in brokers if self.fault.target in (n.name, f"rack:{n.rack}")]

    @property
    def leaders_fail(self) -> bool:
        """True if the fault takes away leaders, so that other replicas become leaders."""
        return any(n.rack in self.topic.leaders for n in self.faulted(plan(self.cluster).brokers))

    @property
    def counts_swaps(self) -> bool:
        """True if each block counts the swaps of its electable sets: of all modes, so that all bear the cost of it."""
        return any(m.needs_swaps for m in self.modes)

    def replicas(self, brokers: tuple[Node, ...], without: Container[int] = (), topic: int = 0) -> list[list[int]]:
        """Replicas of each partition, leader first, racks in turn; fewer where some brokers shall have none.

        The turns continue from one `topic` number to the next.
        """
        leading = {n.id for n in brokers if n.rack in self.topic.leaders}
        placed = [ids[: self.topic.replication] for ids in assignment(brokers) if ids[0] in leading]
        kept = [[broker for broker in ids if broker not in without] for ids in placed]
        return list(islice(cycle(kept), topic * self.topic.partitions, (topic + 1) * self.topic.partitions))

    def on(self, backend: str) -> Workload:
        """A copy for another backend. Raises RackspanError (exit code 4) if that one cannot do what it needs."""
        known = BACKENDS.get(backend)
        if known is None:
            raise usage_error(
                f"backend {backend!r} not found", observed=unknown(backend, list(BACKENDS), "backend"), do="name one"
            )
        if self.cluster.links and Capability.DELAY not in known.capabilities:
            able = [name for name, kind in BACKENDS.items() if Capability.DELAY in kind.capabilities]
            raise environment_error(
                f"workload {self.name} cannot run on the backend {backend}",
                observed=f"it requires delays between racks, and {backend} has none",
                do=f"run it with --backend {' or '.join(able)}",
            )
        return self.model_copy(update={"cluster": self.cluster.model_copy(update={"backend": backend})})

    def rtt_ms(self) -> dict[str, float]:
        """Round-trip times from the first leading rack to the others, as declared; empty where none are."""
        if not self.cluster.links:
            return {}
        racks, own = list(self.cluster.racks), self.topic.leaders[0]
        state = LinkState(racks=racks, links=resolve(self.cluster.links, racks))
        return {rack: state.link(own, rack).ms for rack in racks if rack != own}

    def changed(self, *, rounds: int | None, seconds: float | None, warmup: float | None) -> Workload:
        """A copy with other lengths; faults and tries then last as long as a block, and there are no spare rounds."""
        given = {"rounds": rounds, "seconds": seconds, "warmup": warmup, "spare": None if rounds is None else 0}
        given["warmup_in_turns"] = None if warmup is None else 0
        blocks = self.blocks.model_copy(update={k: v for k, v in given.items() if v is not None})
        fault = self.fault
        if fault is not None and seconds is not None:
            fault = fault.model_copy(update={"seconds": seconds})
        search = self.search
        if search is not None and seconds is not None:
            search = search.model_copy(update={"seconds": None})
        return self.model_copy(update={"blocks": blocks, "fault": fault, "search": search})


def load(name: str) -> Workload:
    """A shipped workload by name, or one in a file. Raises RackspanError (exit code 2)."""
    path, data = document(name)
    return checked(data, str(path))


def document(name: str) -> tuple[Path, object]:
    """The file of a shipped workload or campaign by name, or of any by path, and what it says.

    Raises RackspanError (exit code 2).
    """
    path = SHIPPED / f"{name}.yaml" if name in shipped() else Path(name)
    if not is_yaml(path) and not path.is_file():
        raise usage_error(
            f"workload {name!r} not found",
            observed=unknown(name, shipped(), "workload"),
            do="name one of them, or the path of a YAML file",
        )
    return path, read_yaml(path, "workload")


def is_yaml(path: Path) -> bool:
    """Returns True if the file name ends in .yaml or .yml, in any letter case."""
    return path.suffix.lower() in (".yaml", ".yml")


def checked(data: object, where: str, model: type[Workload] = Workload) -> Workload:
    """The workload that a file or a part of a campaign describes. Raises RackspanError (exit code 2)."""
    no_cluster = model is Workload and isinstance(data, dict) and "cluster" not in data
    fix = "add a `cluster`, or name an existing one with --bootstrap-server" if no_cluster else "correct it"
    return validated(
        model,
        data,
        where=where,
        what="workload",
        begin="begin with `apiVersion: rackspan/v1`, `name:` and `cluster:`, as the files in campaigns/ do",
        do=f"{fix}; docs/reference/input-files.md describes the keys",
    )


def shipped() -> list[str]:
    """Names of the workloads and campaigns that come with the project."""
    return sorted(p.stem for p in SHIPPED.glob("*.yaml"))
