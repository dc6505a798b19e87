"""Waiting for a cluster: nodes ready, replicas in sync, everything healthy."""

from collections.abc import Sequence
from contextlib import suppress

from harness.backends.host import ProcessState
from harness.cluster.members import Members, Targets
from harness.cluster.node import KafkaNode, count_of, names_of
from harness.cluster.readiness import NodeFailed, ready
from harness.common.errors import RackspanError
from harness.common.wait import Pending, WaitTimeout, wait_for

READY_SECONDS = 300.0
_FIRST_COMMIT_SECONDS = 60.0
_COMMITTED = "finished catching up to the current high water mark"
_EVERY = 0.3  # seconds: each look makes new connections, which costs nodes and harness processor time


def wait_ready(members: Members, targets: Targets, seconds: float) -> None:
    """Waits until brokers are registered and unfenced and controllers follow their leader. Raises RackspanError."""
    chosen = members.select(targets)
    members.backend.enter()
    with members.progress.step(f"{count_of(chosen)} ready") as update:
        try:
            wait_for(
                f"{names_of(chosen)} to be ready",
                lambda: ready(chosen, members.view),
                seconds,
                every=_EVERY,
                at_once=NodeFailed,
                update=update,
            )
        except RackspanError:
            members.note_errors(chosen)
            raise


def wait_first_commit(members: Members, controllers: Sequence[KafkaNode], seconds: float) -> None:
    """Waits until a controller logs that it has committed metadata, or exits. `wait_ready` reports failures."""

    def decided(node: KafkaNode) -> bool:
        return node.look()[1] is ProcessState.GONE or _COMMITTED in node.host.read(f"{node.logs_dir}/server.log")

    # A user's distribution may not log that line.
    with members.progress.step("first controller election"), suppress(WaitTimeout):
        limit = min(seconds, _FIRST_COMMIT_SECONDS)
        wait_for("the first commit", lambda: any(map(decided, controllers)), limit, every=_EVERY)


def wait_in_sync(members: Members, seconds: float) -> None:
    """Waits until every partition has a leader and all its replicas in sync. Raises WaitTimeout."""

    def in_sync() -> bool | Pending:
        now = members.view()
        late = now.under_replicated
        return Pending(f"{len(late)} partitions under-replicated, first {late[0]}") if late else not now.leaderless

    with members.progress.step("all replicas in sync") as update:
        wait_for("all replicas in sync", in_sync, seconds, every=_EVERY, update=update)


def wait_healthy(members: Members, seconds: float) -> None:
    """Waits until all nodes serve and all replicas are in sync. Raises WaitTimeout that names what is missing."""

    def healthy() -> bool | Pending:
        now = members.status()
        return now.health == "healthy" or Pending("; ".join(now.reasons))

    with members.progress.step("cluster healthy") as update:
        wait_for(f"cluster {members.name} to be healthy", healthy, seconds, every=_EVERY, update=update)
