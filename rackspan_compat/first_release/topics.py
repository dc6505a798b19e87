"""`Topics` for the system tests of the first release."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from functools import partial

from harness.admin import topics
from harness.common.wait import WaitTimeout, wait_for


class Topics(topics.Topics):
    """Admin operations whose `create` also waits for the leaders.

    In the first release each producer started a JVM, which gave the leaders that time. Producers now start at once, and
    one that does not retry would get NOT_LEADER_OR_FOLLOWER.
    """

    def create(self, name: str, assignment: Sequence[Sequence[int]], **settings: object) -> None:
        """Creates a topic, and returns without an error even if a leader does not respond. Raises KafkaException."""
        super().create(name, assignment, **settings)
        with suppress(WaitTimeout):
            for partition in range(len(assignment)):
                wait_for(f"the leader of {name}-{partition}", partial(self._is_served, name, partition), self._seconds)

    def _is_served(self, name: str, partition: int) -> bool:
        self.high_watermark(name, partition)  # raises until the leader has its log
        return True
