"""Models of events and manifests, as far as the analysis cannot do without: the keys that it reads, and their types.

The contract file has all that is noted; keys that are not named here are not looked at.
"""

from typing import Annotated, Any, Literal

from pydantic import BaseModel, ConfigDict, Field, ValidationError

Int = Annotated[int, Field(ge=-(1 << 63), lt=1 << 63)]
Int32 = Annotated[int, Field(ge=-(1 << 31), lt=1 << 31)]


class _Read(BaseModel):
    model_config = ConfigDict(strict=True)


class _Place(_Read):
    topic: str
    partition: Int


class _Replica(_Place):
    node: str
    end_offset: Int


class _Producer(_Read):
    producer: str
    acks: str | int = ""
    idempotence: bool | None = None
    retries: Int | None = None
    size: Int = 0
    transaction_records: Int | None = None
    abort_every: Int | None = None


class _Anchored(_Producer):
    """With the times at which the clocks of its machine were read together."""

    mono_ns: Int
    anchor_mono_ns: Int
    anchor_epoch_ns: Int


class _PartitionsRead(_Read):
    complete: bool = True
    level: Int = 0
    recreated: dict[str, Int] = {}


class _ReadBack(_Read):
    topic: str
    complete: bool
    end_offsets: dict[Annotated[str, Field(pattern=r"^\d+$")], Int]
    isolation: str | None = None


class _Setup(_Read):
    topic: str
    label: str
    stock: bool
    settings: dict[str, Any]
    producers: list[str]


class _ObserverFailed(_Read):
    topic: str
    error: str


class _Degrade(_Read):
    topic: str
    promised: Int
    begin_ns: Int
    end_ns: Int


class _Degrades(_Read):
    degrades: list[_Degrade]


class _Range(_Place):
    begin: Int = Field(alias="from")
    to: Int | None


class _Ledger(_Read):
    ranges: list[_Range]


class _Transaction(_Read):
    topic: str
    producer: str
    first: Int
    last: Int
    outcome: str


class _Transactions(_Read):
    transactions: list[_Transaction]


class _Cut(_Place):
    flushed: Int
    end: Int


class _Lost(_Read):
    node: str
    logs: list[_Cut]


class _Bytes(_Read):
    records: Int
    into_racks: dict[str, Int] = Field(min_length=1)
    on_disk: Int
    replicas: Int32 = Field(gt=0)


class _Block(_Read):
    producer: str
    mode: str
    role: str
    block: Int32
    pair: Int32
    part: str = ""
    cpu_busy: float | None = None
    steal: float | None = None
    cpu_own: float | None = None
    rtt_off: float | None = None
    brokers_cpu_s: float | None = None
    compression_rate: float | None = None
    isr: Int32 | None = None
    stalls: Int32 | None = None
    swaps: Int32 | None = None
    acked: Int | None = None
    invalid: list[str] | None = None
    saturated: str | None = None
    bytes: _Bytes | None = None


class _Profiled(_Read):
    role: str
    pair: Int32
    part: str
    acked: Int


class _Sample(_Read):
    load: str
    role: str
    round: Int32
    rtt_ms: float
    block: Int32 | None = None
    seconds: float = Field(default=1, gt=0)
    brokers_cpu_s: float = 0
    acked_per_s: float = 0
    cycle_s: float | None = None
    rate: Int = 0
    transaction_s: float = 0
    rack_s: float = 0
    controller_rack_s: float = 0
    fencings: dict[str, Int] = {}
    leader_moves: dict[str, Int] = {}
    settings: dict[str, str] = {}
    size: Int = 0
    bytes: _Bytes | None = None


class _WarmUp(_Read):
    load: str
    side: Literal["rackspan", "stock"]
    rtt_ms: float
    seconds: float
    steady: bool
    jit_cpu_s: float
    brokers_cpu_s: float = Field(gt=0)


class _Fallbacks(_Read):
    after: str
    count: Int | None


class _Search(_Read):
    load: str
    side: Literal["rackspan", "stock"]
    rtt_ms: float
    best: dict[str, str]
    tries: list[Any]


class _Failure(_Read):
    text: str
    expected: bool


class _Event(_Read):
    t_ns: Int
    mono_ns: Int
    kind: str
    name: str
    state: str
    data: dict[str, Any]


class _Features(_Read):
    level: Int = Field(default=1, alias="rackspan.version")


class _Cluster(_Read):
    features: _Features = _Features()


class _Spec(_Read):
    cluster: _Cluster = _Cluster()


class _Clock(_Read):
    epoch_ns: Int
    mono_ns: Int
    ended_mono_ns: Int = 0


class _Manifest(_Read):
    clock: _Clock
    spec: _Spec


_NOTES: dict[str, type[_Read]] = {
    "replica": _Replica,
    "producer": _Producer,
    "partitions-read": _PartitionsRead,
    "read-back": _ReadBack,
    "observer-failed": _ObserverFailed,
    "degrades": _Degrades,
    "ledger": _Ledger,
    "sample": _Sample,
    "warm-up": _WarmUp,
    "fallbacks": _Fallbacks,
    "search": _Search,
    "failure": _Failure,
    "setup": _Setup,
    "transactions": _Transactions,
}


def event_problems(row: Any) -> str:
    """Names the errors of an event; "" if nothing is."""
    return _problems(_Event, row) or _problems(_of(row), row["data"], "data.")


def manifest_problems(manifest: Any) -> str:
    """Names the errors inside the values of a manifest; "" if nothing is."""
    return _problems(_Manifest, manifest)


def _of(row: dict[str, Any]) -> type[_Read]:
    """The model of the data of an event."""
    if (row["kind"], row["name"]) == ("phase", "block"):
        return _Block
    if (row["kind"], row["name"], row["state"]) == ("phase", "profile", "end"):
        return _Profiled
    if row["kind"] != "note":
        return _Lost if "logs" in row["data"] else _Read
    if row["name"] == "producer" and "anchor_mono_ns" in row["data"]:
        return _Anchored
    return _NOTES.get(row["name"], _Read)


def _problems(model: type[_Read], data: Any, before: str = "") -> str:
    try:
        model.model_validate(data)
    except ValidationError as e:
        errors = e.errors(include_url=False)
        return "; ".join(f"{before}{'.'.join(map(str, one['loc']))}: {one['msg']}" for one in errors)
    return ""
