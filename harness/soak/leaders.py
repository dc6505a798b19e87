"""The availability check of a soak: partitions get their leaders back without an operator."""

from collections.abc import Collection
from time import monotonic

from harness.common.errors import RackspanError
from harness.common.wait import Pending, WaitTimeout, wait_for
from harness.soak.place import FaultPlace

# Far above the 15 s that a recovery may take: a soak looks for partitions that never recover, also on a busy machine.
LEADER_SECONDS = 60.0


class NeedsOperator(RackspanError):
    """Partitions stay without a leader although the replicas that they need are back."""

    def __init__(self, partitions: list[str], run: str, seconds: float) -> None:
        super().__init__(
            f"no leader was elected within {seconds:.0f} s",
            observed=f"without a leader: {', '.join(partitions)}",
            do=f"read the events and the partitions of run {run}, and the log of the controller",
        )
        self.partitions = partitions
        self.run = run


def wait_for_leaders(place: FaultPlace, only: Collection[str] | None = None, seconds: float = LEADER_SECONDS) -> None:
    """Waits until all partitions, or `only` these (as orders-0), have a leader, and records how long that took.

    Raises NeedsOperator, or WaitTimeout if no broker answers.
    """
    waiting: list[str] = []

    def led() -> bool | Pending:
        waiting.clear()
        found = sorted(f"{p.topic}-{p.partition}" for p in place.cluster.view().leaderless)
        waiting.extend(name for name in found if only is None or name in only)
        return Pending(", ".join(waiting)) if waiting else True

    started = monotonic()
    try:
        wait_for("every partition to have a leader", led, seconds, every=0.3)
    except WaitTimeout as e:
        if not waiting:
            raise
        place.run.event("fault", "needs an operator", "point", {"partitions": waiting})
        raise NeedsOperator(waiting, place.run.path.name, seconds) from e
    place.run.event("fault", "leaders elected", "point", {"seconds": round(monotonic() - started, 1)})
