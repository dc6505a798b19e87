"""A follower that stays in sync and serves clients, but fetches only when the test releases it.

Its fetch requests wait for more bytes than a test writes. A large record in a separate topic completes them. Unlike a
paused broker, it does not stall clients that connect to it.
"""

from collections.abc import Callable, Sequence
from typing import Any

from confluent_kafka import KafkaError, Producer

from harness.admin.topics import Topics
from harness.common.wait import Pending, wait_for
from system_tests.lib import acks

SECONDS = 60.0
_MIN_BYTES = 400_000
_FETCH = {
    "replica.fetch.min.bytes": _MIN_BYTES,
    "replica.fetch.wait.max.ms": 220_000,
    "replica.socket.timeout.ms": 230_000,
}


def holding(*nodes: str, settings: dict[str, object] | None = None) -> dict[str, Any]:
    """Returns the fields of a cluster spec in which these brokers are held, with further settings for all nodes."""
    return {"settings": {**acks.LASTING, **(settings or {})}, "nodes": {n: {"settings": _FETCH} for n in nodes}}


class HeldFollower:
    """Controls one broker of a `holding` spec. Create it before any other topic that the broker follows.

    It does not release flushed topics, because they have fetchers of their own.
    """

    def __init__(self, bootstrap: str, topics: Topics, broker: int, leaders: Sequence[int]) -> None:
        self._topic = f"release-{broker}"
        self._partitions = range(len(leaders))
        topics.create(self._topic, [[leader, broker] for leader in leaders], min_insync_replicas=1)
        self._producer = Producer({"bootstrap.servers": bootstrap, "acks": "all", "linger.ms": 0, "log_level": 0})

    def release(self) -> None:
        """Completes one fetch from each leader, and waits until the follower has sent its next fetch."""
        errors: list[KafkaError | None] = []
        for partition in self._partitions:
            self._producer.produce(
                self._topic, bytes(_MIN_BYTES), partition=partition, on_delivery=lambda error, _: errors.append(error)
            )
        self._producer.flush(SECONDS)
        assert errors == [None] * len(self._partitions), f"the follower was not released: {errors}"

    def release_until[T](self, what: str, probe: Callable[[], T | Pending], seconds: float = SECONDS) -> T:
        """Releases the follower repeatedly until the probe has a result. Raises WaitTimeout."""

        def released() -> T | Pending:
            self.release()
            return probe()

        return wait_for(what, released, seconds, every=0.3)
