"""Workloads of the benchmark: which cluster, which modes, how they take turns, what is broken meanwhile. Pure data."""

from __future__ import annotations

from collections.abc import Container
from itertools import count, cycle, islice, pairwise
from pathlib import Path
from typing import Literal

from pydantic import Field, ValidationInfo, field_validator, model_validator

from harness.backends import BACKENDS
from harness.benchmark.load_plan import Load as Load
from harness.benchmark.modes import Background as Background
from harness.benchmark.modes import Mode as Mode
from harness.benchmark.modes import Role as Role
from harness.benchmark.search import Search
from harness.common.errors import environment_error, usage_error
from harness.common.paths import project_root
from harness.common.validation import Strict, read_yaml, unknown, validated
from harness.hosts.host import Capability
from harness.spec.cluster_spec import ClusterSpec, Name
from harness.spec.kafka_settings import TopicSettings, reject_on_stock
from harness.spec.links import LinkState, resolve
from harness.spec.replica_assignment import assignment
from harness.spec.topology import Node, plan
from yaml_input.errors import InvalidValue
from yaml_input.values import Milliseconds, Seconds, Share

SHIPPED = project_root() / "campaigns"


class TopicPlan(Strict):
    """The topic, which is the same for every mode."""

    partitions: int = Field(1, ge=1, le=1000)
    idle_partitions: int = Field(0, ge=0, le=5000, description="of an unused topic of each mode but the control")
    replication: int = Field(3, ge=1, le=9)
    leaders: list[str] = Field(min_length=1, description="racks whose brokers lead")
    settings: TopicSettings = Field(default_factory=dict)


class BlockFault(Strict):
    """A fault of some brokers in every block; `recover`: how long a mode keeps sending after it is healed."""

    how: Literal["pause", "kill"]
    target: str = Field(description="a broker such as c1, or a rack such as rack:c")
    seconds: Seconds = Field(20, gt=0, le=600)
    recover: Seconds = Field(3, ge=0, le=600)
    keep_in_isr: bool = Field(
        True, description="a paused follower must stay in the ISR, so early removal and early fencing are turned off"
    )


class Stalls(Strict):
    """Followers that hang for a moment, each at random times of its own, in all that is measured."""

    nodes: list[str] = Field(min_length=1, description="brokers that only follow")
    seconds: Seconds = Field(0.05, gt=0, le=10)
    every: Seconds = Field(gt=0, le=3600, description="mean seconds from the end of one stall of a node to its next")


class Ramp(Strict):
    """Each block goes through these rates, from the first that is beyond what its mode can do on not further.

    Beyond: fewer than `answered` of the records due are answered meanwhile, the p99 latency is above `times` that of
    the first rate, or the send lag above the workload's limit.
    """

    rates: list[float] = Field(min_length=2, description="records per second, rising; each lasts blocks.seconds")
    answered: Share = Field(0.9, gt=0, le=1)
    times: float = Field(10, gt=1)

    @field_validator("rates")
    @classmethod
    def _rising(cls, value: list[float]) -> list[float]:
        if value[0] <= 0 or any(b <= a for a, b in pairwise(value)):
            raise ValueError("each rate must be above the one before")
        return value


class Blocks(Strict):
    """Seconds: `seconds` are measured, `settle` before them and both warm-ups before all are not."""

    rounds: int = Field(10, ge=1, le=1000, description="in each round every mode has one block")
    spare: int = Field(4, ge=0, le=1000, description="at most so many rounds more, one for each with an invalid block")
    seconds: Seconds = Field(20, gt=0, le=3600)
    settle: Seconds = Field(1, ge=0, le=600)
    warmup: Seconds = Field(20, ge=0, le=3600, description="all modes at once")
    warmup_in_turns: Seconds = Field(0, ge=0, le=3600, description="then each cluster so long, one mode at a time")


class Limits(Strict):
    """Limits of a valid block: beyond one of these it measures the machine rather than Kafka."""

    send_lag_p99_ms: Milliseconds = Field(10, gt=0)
    cpu_busy: Share = Field(0.9, gt=0, le=1)
    steal: Share = Field(0.05, ge=0, le=1)
    rtt_off: Share = Field(0.10, gt=0, le=1, description="share by which a measured round-trip time may be off")
    keep_noisy: bool = Field(True, description="if most blocks exceed these limits, report them, without a verdict")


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
    control: bool = Field(True, description="`rackspan bench` measures the baseline twice if no mode is the control")
    blocks: Blocks = Blocks()  # type: ignore[call-arg]
    search: Search | None = None
    fault: BlockFault | None = None
    stalls: Stalls | None = None
    ramp: Ramp | None = None
    consume: bool = Field(False, description="each client reads its topic as well: from due until a consumer had it")
    record: Literal["records", "histogram"] = Field(
        "records", description="keep every record, or counts of latencies by block: for long campaigns"
    )
    oracle: bool = Field(False, description="log when followers' fetches arrive: what an ideal quorum would have done")
    limits: Limits = Limits()  # type: ignore[call-arg]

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
        return self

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
        """The keys of all modes: none, uniform or skewed."""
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

    def replicas(self, brokers: tuple[Node, ...], without: Container[int] = ()) -> list[list[int]]:
        """Replicas of each partition, leader first, racks in turn; fewer where some brokers shall have none."""
        leading = {n.id for n in brokers if n.rack in self.topic.leaders}
        placed = [ids[: self.topic.replication] for ids in assignment(brokers) if ids[0] in leading]
        kept = [[broker for broker in ids if broker not in without] for ids in placed]
        return list(islice(cycle(kept), self.topic.partitions))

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
