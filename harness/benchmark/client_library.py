"""The client library of each mode. By default all modes share one, so that only the brokers differ."""

from dataclasses import dataclass
from pathlib import Path

from harness.benchmark.modes import Mode
from harness.benchmark.workload import OWN_CLIENT, Workload
from harness.distribution.locate import Distribution, find
from harness.distribution.published import located

# What the load client needs beside Kafka's client. Not every Kafka version has them.
_LIBRARIES = ("HdrHistogram-*.jar", "argparse4j-*.jar", "jackson-core-*.jar")


@dataclass(frozen=True)
class Client:
    """The name of a cluster, and the distribution whose client library writes to it."""

    name: str
    distribution: Distribution

    @property
    def jars(self) -> list[Path]:
        """The libraries of the load client that this distribution lacks."""
        lacking = [name for name in _LIBRARIES if not any(self.distribution.home.glob(f"libs/{name}"))]
        return [jar for name in lacking for jar in find("stock").home.glob(f"libs/{name}")]


def client_library(workload: Workload, mode: Mode) -> Distribution:
    """The workload's `client`. Without one, the first build on Rackspan among the modes, or else the candidate's build.

    The stock build stands in for a Kafka that was not built here. Raises RackspanError.
    """
    if workload.client is not None:
        return find(located(mode.distribution if workload.client == OWN_CLIENT else workload.client))
    first = min(workload.modes, key=lambda each: (each.kind != "rackspan", each.role != "candidate"))
    found = find(located(first.distribution))
    return found if (found.home / "rackspan.json").is_file() else find("stock")
