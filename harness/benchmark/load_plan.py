"""The load of a workload: rate, values and keys of the records that every mode sends, and their consumers."""

from pathlib import Path
from typing import Any, Literal

from pydantic import Field, model_validator

from harness.benchmark.modes import LoadSettings
from harness.benchmark.scale import MOST_CONSUMERS, MOST_PRODUCERS, MOST_RATE
from harness.input_files.errors import InvalidValue
from harness.input_files.located import overlaid, place_of
from harness.input_files.models import Strict
from harness.input_files.values import Bytes, Kibibytes, Share

_LARGEST_FILE = 64 << 20  # each load client holds the file in its heap


class Load(Strict):
    """Records per second, bytes of a value. Open loop: no record waits for the answer of another one."""

    rate: float = Field(gt=0, le=MOST_RATE)
    size: Bytes = Field(200, ge=64, le=1_000_000)
    arrivals: Literal["fixed", "poisson"] = Field(
        "fixed",
        description="due times evenly spaced, or of a Poisson process drawn by the run's seed, with the same gaps for "
        "all modes of a round: even spacing can stay in step with the followers' fetches",
    )
    connections: int = Field(
        1,
        ge=1,
        le=MOST_PRODUCERS,
        description="producers of each topic: below level 3 a broker answers one request of a connection at a "
        "time, so each must send seldom enough that its records do not wait for one another",
    )
    unanswered_kib: Kibibytes | None = Field(
        None,
        ge=64,
        le=1_000_000,
        description="makes it a closed loop: each producer waits while so much of what it sent has no answer, as "
        "kafka-producer-perf-test does at full speed",
    )
    settings: LoadSettings = Field(default_factory=dict, description="settings of the producers of all modes")
    compressibility: Share = Field(0, ge=0, le=1, description="share of each value that is zeros, not random bytes")
    payload_file: str | None = Field(None, description="values are its lines in turn; relative to the workload's file")
    keys: Literal["none", "uniform", "skewed", "round-robin"] | None = Field(
        None, description="by default none, or uniform if a topic is compacted"
    )
    key_count: int = Field(10_000, ge=1, le=2_000_000_000, description="number of different keys")
    spread: Literal["round-robin", "sticky"] | None = Field(
        None,
        description="partitions in turn, or by the producer's partitioner; by default in turn, if nothing needs that",
    )

    @model_validator(mode="before")
    @classmethod
    def _anchor_payload_file(cls, data: Any) -> Any:
        if not isinstance(data, dict) or not isinstance(data.get("payload_file"), str):
            return data
        place, anchored = place_of(data, ["payload_file"]), overlaid(data, {})
        folder = Path(place.file).parent if place else Path()
        anchored["payload_file"] = str(folder.absolute() / data["payload_file"])
        return anchored

    @model_validator(mode="after")
    def _records_fit(self) -> Load:
        if self.key_count != Load.model_fields["key_count"].default and self.keys in (None, "none"):
            raise InvalidValue(["key_count"], "it needs `keys`: uniform, skewed or round-robin")
        if self.payload_file is None:
            return self
        for key in ("size", "compressibility"):
            if getattr(self, key) != Load.model_fields[key].default:
                raise InvalidValue([key], "the lines of `payload_file` decide this; remove one of the two")
        if problem := _unusable(Path(self.payload_file)):
            raise InvalidValue(["payload_file"], f"{self.payload_file} {problem}")
        return self


class Consumers(Strict):
    """The consumer groups of each topic. Every group reads every record."""

    groups: int = Field(1, ge=1, le=MOST_CONSUMERS)
    members: int = Field(1, ge=1, le=MOST_CONSUMERS, description="consumers of each group")
    share: bool = Field(False, description="they are share groups, which need Kafka 4.2")


def _unusable(file: Path) -> str:
    try:
        if not file.is_file():
            return "does not exist, or is not a regular file"
        if file.stat().st_size > _LARGEST_FILE:
            return f"is larger than {_LARGEST_FILE >> 20} MiB; use a sample of it"
        return "" if file.read_bytes().strip(b"\r\n") else "has no lines"
    except OSError as e:
        return f"cannot be read: {e.strerror}"
