"""Leaders that change during a benchmark, which then compares brokers as well as modes."""

from collections.abc import Callable

_NAMED = 5


class LeaderMoves:
    """Compares the leaders after each block with those before it. `read` returns nothing if they are unknown."""

    def __init__(self, read: Callable[[], dict[str, list[int]]], prefix: str = "") -> None:
        self._read = read
        self._prefix = prefix
        self._leaders = read()
        self._unknown = int(not self._leaders)
        self._moves: list[str] = []

    def check(self, round_number: int) -> None:
        """Notes the changes since the last check; rounds count from 0."""
        now = self._read()
        self._unknown += not now
        for topic, leaders in now.items():
            for partition, (old, new) in enumerate(zip(self._leaders.get(topic, ()), leaders, strict=False)):
                if old != new:
                    name = f"{topic.removeprefix(self._prefix)}-{partition}"
                    self._moves.append(f"{name} from {_broker(old)} to {_broker(new)} in round {round_number + 1}")
        self._leaders |= now

    def warnings(self) -> list[str]:
        """Sentences for the report; none if every leader stayed."""
        found = [f"the leaders could not be read {self._unknown} time(s), and may have moved."] if self._unknown else []
        if self._moves:
            named = ", ".join(self._moves[:_NAMED]) + (" and others" if self._moves[_NAMED:] else "")
            found.append(f"{len(self._moves)} leader(s) moved during the run, which affects latency: {named}.")
        return found


def _broker(leader: int) -> str:
    return f"broker {leader}" if leader >= 0 else "no leader"
