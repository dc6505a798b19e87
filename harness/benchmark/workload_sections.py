"""The sections of a workload that describe its topics, disturbances, blocks and limits. Pure data."""

from itertools import pairwise
from typing import Literal

from pydantic import Field, field_validator

from harness.benchmark.scale import MOST_PARTITIONS, MOST_PRODUCERS
from harness.input_files.models import Strict
from harness.input_files.values import Milliseconds, Seconds, Share
from harness.spec.kafka_settings import TopicSettings


class TopicPlan(Strict):
    """The topics, which are the same for every mode."""

    count: int = Field(1, ge=1, le=MOST_PRODUCERS, description="topics of each mode, which share its rate")
    partitions: int = Field(1, ge=1, le=MOST_PARTITIONS)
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


class Profiler(Strict):
    """Rounds after the measured ones, in which the brokers are profiled, without faults and stalls."""

    rounds: int | None = Field(None, ge=0, le=100, description="by default 2 if a verdict is possible, otherwise 0")
    seconds: Seconds = Field(3, gt=0, le=60, description="length of each block")
    above: float = Field(1, ge=1, description="profile only if the modes differ by this factor, where that is known")


class Limits(Strict):
    """Limits of a valid block: beyond one of these it measures the machine rather than Kafka."""

    send_lag_p99_ms: Milliseconds = Field(10, gt=0)
    cpu_busy: Share = Field(0.9, gt=0, le=1)
    steal: Share = Field(0.05, ge=0, le=1)
    rtt_off: Share = Field(0.10, gt=0, le=1, description="share by which a measured round-trip time may be off")
    keep_noisy: bool = Field(True, description="if most blocks exceed these limits, report them, without a verdict")
