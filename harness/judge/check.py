"""The two builds that are compared, and the result of one check."""

from dataclasses import dataclass, field

from harness.common.junit_report import Case, State
from harness.distribution.locate import Distribution, find


@dataclass(frozen=True)
class Build:
    """A distribution and its name in sentences."""

    label: str
    distribution: Distribution

    @classmethod
    def named(cls, name: str) -> Build:
        """Raises RackspanError if there is no such distribution."""
        found = find(name)
        labels = {"rackspan": "Rackspan", "stock": "stock Kafka"}
        return cls(labels.get(name) or (found.version if "/" in name else name), found)

    @property
    def home(self) -> str:
        """Its folder. Unlike its name, this still selects the same jars if the user rebuilds during a run."""
        return str(self.distribution.home)

    @property
    def min_racks(self) -> int:
        """The min.insync.racks of its topics, or 0 if it has no such setting."""
        return 2 if self.distribution.kind == "rackspan" else 0


@dataclass(frozen=True)
class Result:
    """`summary` is a clause such as "3 of 40 tests failed". `details` name tests, anomalies and logs.

    A check is "skipped" if it had nothing to check, or an earlier failure made it pointless.
    """

    state: State
    summary: str
    details: list[str] = field(default_factory=list)
    tests: list[Case] = field(default_factory=list)

    def cases(self, name: str) -> list[Case]:
        """The check's tests, and the check itself."""
        return [*self.tests, Case("check", name, self.state, message="\n".join([self.summary, *self.details]))]
