"""The size of a workload: its limits, what a machine can carry, and scaling it down to that. Pure."""

from dataclasses import asdict, dataclass, replace

OPTION = "--scale-down"
# The limits of one mode, whose clients share a process. Partitions and clients count over all its topics.
MOST_RATE, MOST_PARTITIONS, MOST_PRODUCERS, MOST_CONSUMERS = 100_000, 1000, 100, 300
# What a core carries beside three brokers and the idle clients of the other modes. Records count when they are written
# and each time that they are read. At these rates, most records have a request of their own.
_RECORDS_PER_CORE, _BYTES_PER_CORE, _PARTITIONS_PER_CORE, _CLIENTS_PER_CORE = 1000, 4 << 20, 50, 8
_NAMES = {
    "rate": "records per second",
    "topics": "topics",
    "partitions": "partitions per topic",
    "producers": "producers per topic",
    "groups": "consumer groups per topic",
    "members": "consumers per group",
}


@dataclass(frozen=True)
class Size:
    """The load of one mode. `rate` is that of all topics; it is 0 if the workload finds its own."""

    rate: float
    topics: int
    partitions: int
    producers: int
    groups: int
    members: int

    @property
    def clients(self) -> int:
        """The producers and consumers of all topics."""
        return self.topics * (self.producers + self.groups * self.members)

    def excesses(self) -> list[str]:
        """The totals that no workload may have, each with its limit."""
        totals = (
            (self.rate, "records per second", MOST_RATE),
            (self.topics * self.partitions, "partitions", MOST_PARTITIONS),
            (self.topics * self.producers, "producers", MOST_PRODUCERS),
            (self.topics * self.groups * self.members, "consumers", MOST_CONSUMERS),
        )
        return [f"{total:,.0f} {what} (the limit is {most:,})" for total, what, most in totals if total > most]

    def fitted(self, record_bytes: int, cores: int) -> Size:
        """The nearest size that so many cores can carry. Groups and topics are kept in preference to what each has."""
        partitions = min(_PARTITIONS_PER_CORE * cores, MOST_PARTITIONS)
        producers, consumers = (min(_CLIENTS_PER_CORE * cores, most) for most in (MOST_PRODUCERS, MOST_CONSUMERS))
        groups = min(self.groups, consumers)
        topics = min(self.topics, partitions, producers, consumers // max(1, groups))
        records = min(_RECORDS_PER_CORE * cores, _BYTES_PER_CORE * cores // record_bytes) // (1 + groups)
        return replace(
            self,
            rate=min(self.rate, max(1, records), MOST_RATE),
            topics=topics,
            partitions=min(self.partitions, partitions // topics),
            producers=min(self.producers, producers // topics),
            groups=groups,
            members=min(self.members, consumers // (topics * max(1, groups))),
        )

    def changes(self, to: Size) -> str:
        """The differences as text, such as `topics from 100 to 32`; empty if there are none."""
        pairs = ((_NAMES[name], old, getattr(to, name)) for name, old in asdict(self).items())
        return ", ".join(f"{name} from {old:,.10g} to {new:,.10g}" for name, old, new in pairs if old != new)
