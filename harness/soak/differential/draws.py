"""The workload and the operations of each draw, which follow from the seed and the draw's number. Pure."""

import random
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cache
from itertools import cycle, islice, product

BLOCK = 30  # draws that together cover every value below
CLIENTS = ("java", "java tuned", "librdkafka", "librdkafka tuned")
LOADS = ("trickle", "steady", "steady", "saturating", "saturating")
SIZES = (100, 1000, 10_000, 100_000, 999_000)  # librdkafka's default limit of 1 MB includes the headers
PARTITIONS = (1000, 100, 100, *(1, 3, 12) * 9)
ROUND_TRIPS = ((0, 0), (2, 2), (20, 20), (50, 50), (100, 100), (2, 100))
CONSUMERS = ("leader", "follower", "old data")
EXTRAS = ("short-lived producers", "transactions", "compaction", "TLS")
RESTART, MOVES, REASSIGNMENT = "rolling restart", "leader moves", "throttled reassignment"
THROTTLE, QUOTA, PAUSES, NARROW = "forgotten throttle", "quota", "short pauses", "narrow link"
_SHORT = (MOVES, REASSIGNMENT, THROTTLE, QUOTA, PAUSES, NARROW)
# The harmless events of system_tests/actions.md that need no disks of their own. Those with conditions come first.
OUTAGE, LINKS = "pause during an outage", "links return in turn"
SHARED_PAUSE, LEADER_PAUSE = "nodes resume in turn", "leader pause"
CONTROLLER_PAUSE, CONTROLLER_CRASH = "controller pause", "controller crash"
EVENTS = (OUTAGE, LINKS, SHARED_PAUSE, LEADER_PAUSE, CONTROLLER_PAUSE, CONTROLLER_CRASH)
# Producers that do not wait for replication, and the faults of their leader that stock Kafka survives without a loss.
WEAK_ACKS = {"acks=1": "1", "acks=0": "0"}
SHORT_CUT, LONG_PAUSE = "short cut", "long leader pause"
SILENCES = (SHORT_CUT, LONG_PAUSE)
OPERATIONS = (RESTART, *_SHORT, *EVENTS, *SILENCES)
# Records and bytes per second. Stock Kafka replicates a steady load over 100 ms with room to catch up.
_MOST = {"trickle": (5, 400_000), "steady": (500, 400_000), "saturating": (3000, 100_000_000)}


@dataclass(frozen=True)
class Draw:
    """`round_trips_ms` holds the time between racks a and b, and the time from both to rack c."""

    seed: int
    number: int
    client: str
    load: str
    size: int
    partitions: int
    round_trips_ms: tuple[int, int]
    consumer: str
    extras: tuple[str, ...]
    operations: tuple[str, ...]

    @property
    def rate(self) -> float:
        """The records per second that the main producer offers."""
        records, volume = _MOST[self.load]
        return min(records, volume / self.size)

    @property
    def saturates(self) -> bool:
        return self.load == "saturating"

    @property
    def is_tuned(self) -> bool:
        return self.client.endswith("tuned")

    @property
    def weak_acks(self) -> list[str]:
        """The values of acks of the further producers that do not wait for replication."""
        return [acks for extra, acks in WEAK_ACKS.items() if extra in self.extras]

    def topic(self, role: str = "main") -> str:
        return f"draw-{self.number}-{role}"

    def __str__(self) -> str:
        workload = [
            self.client,
            self.load,
            f"{self.size:,} B",
            f"{self.partitions:,} partition{'s' * (self.partitions > 1)}",
            f"{'/'.join(map(str, dict.fromkeys(self.round_trips_ms)))} ms",
            f"reads {self.consumer}",
            *self.extras,
        ]
        return f"{', '.join(workload)}; {', then '.join(self.operations) or 'no operation'}"


# New clusters load classes and create internal topics, which fills the cores. This has no fault to adapt to.
WARM_UP = Draw(0, 0, "java", "trickle", 1000, 3, (2, 2), "follower", ("transactions", "compaction", "TLS"), ())


def draw_of(seed: int, number: int) -> Draw:
    """The draw of that number, starting at 1."""
    block, index = divmod(number - 1, BLOCK)
    return _block(seed, block)[index]


@cache
def _block(seed: int, block: int) -> list[Draw]:
    rng = random.Random(f"{seed}/{block}")
    while True:
        draws = _deal(rng, seed, block * BLOCK + 1)
        if all(_suits(name, draw) for draw in draws for name in draw.operations):
            return _with_weak_acks(rng, _with_events(rng, draws))


def _suits(operation: str, draw: Draw) -> bool:
    if operation in (
        RESTART,
        OUTAGE,
    ):  # A restarted broker need not catch up on a saturated link, in stock Kafka either.
        return not draw.saturates and draw.partitions <= 100
    # The cut of a broker that leads everything looks like its isolation, which moves its leaders on purpose.
    return operation != LINKS or draw.partitions >= 3


def _with_events(rng: random.Random, draws: list[Draw]) -> list[Draw]:
    """Each event ends two draws. Draws without an operation stay so, and elections would hide a needless one."""
    free = [draw for draw in draws if draw.operations and draw.operations[0] not in (RESTART, MOVES)]
    rng.shuffle(free)
    events: dict[Draw, str] = {}
    for event in EVENTS:
        for draw in [draw for draw in free if draw not in events and _suits(event, draw)][:2]:
            events[draw] = event
    return [replace(draw, operations=(*draw.operations, events[draw])) if draw in events else draw for draw in draws]


def _with_weak_acks(rng: random.Random, draws: list[Draw]) -> list[Draw]:
    """Each weak mode meets each silence, in draws without an election or an event. Lighter loads come first."""
    taken = {RESTART, MOVES, *EVENTS}
    free = [draw for draw in draws if draw.operations and taken.isdisjoint(draw.operations)]
    rng.shuffle(free)
    free.sort(key=lambda draw: draw.saturates)
    changed = {
        draw: replace(draw, extras=(*draw.extras, extra), operations=(*draw.operations, silence))
        for draw, (extra, silence) in zip(free, product(WEAK_ACKS, SILENCES), strict=False)
    }
    return [changed.get(draw, draw) for draw in draws]


def _deal(rng: random.Random, seed: int, first: int) -> list[Draw]:
    """Values are dealt like cards, so that none is missed. Every client meets every short operation."""

    def deck[T](values: Sequence[T]) -> list[T]:
        return rng.sample(list(islice(cycle(values), BLOCK)), BLOCK)

    pairs = deck([*product(("", *_SHORT), CLIENTS), *product([RESTART], rng.sample(CLIENTS, 2))])
    loads, sizes, partitions = deck(LOADS), deck(SIZES), deck(PARTITIONS)
    round_trips, consumers = deck(ROUND_TRIPS), deck(CONSUMERS)
    extras = {name: deck((True, False, False, False)) for name in EXTRAS}
    return [
        Draw(
            seed,
            first + i,
            client,
            loads[i],
            sizes[i],
            partitions[i],
            round_trips[i],
            consumers[i],
            tuple(name for name in EXTRAS if extras[name][i]),
            _sequence(rng, operation),
        )
        for i, (operation, client) in enumerate(pairs)
    ]


def _sequence(rng: random.Random, first: str) -> tuple[str, ...]:
    if not first:
        return ()
    # Leader moves need every replica in sync, which another operation may have ended.
    second = rng.choice([name for name in _SHORT if name not in (first, MOVES)])
    return (first, second) if rng.random() < 1 / 3 else (first,)
