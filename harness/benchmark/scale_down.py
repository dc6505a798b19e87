"""`bench --scale-down`: workloads made small enough for a machine, and the sentences that state their size. Pure."""

from dataclasses import replace

from harness.benchmark.campaign import Campaign
from harness.benchmark.scale import OPTION
from harness.benchmark.workload import Workload
from harness.common.errors import usage_error

_MARGIN = 3  # a scaled load leaves CPU time to spare, so only a multiple of it deserves a warning


def scaled_down(campaign: Campaign, cores: int) -> Campaign:
    """A copy whose workloads fit so many cores. Raises RackspanError (exit code 2) if it has only scenarios."""
    if not any(isinstance(part, Workload) for part in campaign.parts):
        observed = "it has only scenarios, whose loads are fixed"
        raise usage_error(f"{OPTION} has no effect on {campaign.name}", observed=observed, do="remove the option")
    return replace(campaign, parts=tuple(_fitted(p, cores) if isinstance(p, Workload) else p for p in campaign.parts))


def _fitted(workload: Workload, cores: int) -> Workload:
    size = workload.size.fitted(workload.load.size, cores)
    if size == workload.size:
        return workload
    load = {"rate": size.rate or workload.load.rate, "connections": size.producers}
    consumers = workload.consumers
    changes = {
        "topic": workload.topic.model_copy(update={"count": size.topics, "partitions": size.partitions}),
        "load": workload.load.model_copy(update=load),
        "consumers": consumers and consumers.model_copy(update={"groups": size.groups, "members": size.members}),
        "scaled_from": workload.scaled_from or workload.size,
    }
    return workload.model_copy(update=changes)


def size_warning(workload: Workload, cores: int) -> str:
    """A sentence if the machine is probably too small for the workload, otherwise nothing."""
    size, record_bytes = workload.size, workload.load.size
    if size.fitted(record_bytes, _MARGIN * cores) == size:
        return ""
    changes = size.changes(size.fitted(record_bytes, cores))
    return f"{workload.name} may overload {cores} core(s); {OPTION} would lower {changes}"


def described(workload: Workload) -> str:
    """The size of each mode in one sentence."""
    size = workload.size
    rate = f"{size.rate:,.10g} records per second" if size.rate else "at its highest rate"
    readers = (
        f"{size.groups} consumer group(s) of {size.members}" if workload.consumers else f"{size.groups} consumer(s)"
    )
    each = f"{size.partitions:,} partition(s), {size.producers} producer(s) and {readers}"
    return f"Each mode writes {rate} to {size.topics} topic(s), each with {each}."
